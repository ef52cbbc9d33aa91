package simtest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// The users in this file do only what Assize's texts tell them to.

const roundsMax = 60

func containsAny(text string, parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(text, part) })
}

// operandOf returns the stack that follows a command in a text, or "".
func operandOf(text, command string) string {
	for _, rest := range strings.Split(text, command+" ")[1:] {
		if len(rest) >= 3 && slotOf(rest) != noSlot {
			return rest[:len(rest)-len(strings.TrimLeft(rest[3:], "2"))]
		}
	}
	return ""
}

// correct returns a tree without the code that fails or is forbidden, and whether it had any.
func (w *world) correct(t tree) (tree, bool) {
	faulty := t
	for slot := range t.stacks {
		if files := &t.stacks[slot]; !files.main.is(harmless) && !files.main.is(adapted) {
			files.main = w.newValue(slot, harmless)
		}
		// An output that is gone from the state may have no code that brings it back.
		if up := w.upstreamOf(slot); up != noSlot && w.resources[up].main.breaks(t.stacks[slot]) {
			t.stacks[slot].main = w.newValue(slot, adapted)
		}
	}
	return t, t != faulty
}

// followOperator takes the steps that a text asks of an operator.
func (w *world) followOperator(text string) (acted bool) {
	acted = w.RunApproval && w.approveRuns(text)
	if strings.Contains(text, "assize run recover") {
		for _, id := range w.db.listRuns(run.StageUncertain) {
			w.logf("an interrupted apply is recovered")
			w.db.changeRun(id, func(x *postgres.Run, by run.Actor) { must(x.Recover(by, "checked")) })
			acted = true
		}
	}
	if strings.Contains(text, "assize stack unlock") {
		for _, key := range slices.Sorted(maps.Keys(w.serverStacks())) {
			acted = (strings.Contains(text, "infra-"+key[:3]) && w.setLock(key, false)) || acted
		}
	}
	return acted
}

// followPull takes the next step that a pull request's comment suggests, and reports whether there is one.
func (w *world) followPull(p *pull) bool {
	s := p.state()
	text := p.sticky()
	if last := p.lastComment(); strings.HasPrefix(last.Body, "**Apply refused") && last.Created.After(p.updated) {
		text += last.Body
	}

	switch _, clean := w.mergeCommits(s.head, w.tip(s.base)); {
	case w.followOperator(text):
	case !s.open:
		return p.merge != nil && w.followReview(p, text)
	case (!clean || strings.Contains(text, "merge or rebase")) && w.updateBranch(p, p.author):
	case strings.Contains(text, "rebase onto the default branch") && !s.head.contains(w.tip(mainBranch)):
		merged, _ := w.mergeCommits(s.head, w.tip(mainBranch))
		w.pushPull(p, p.author, w.addCommit(merged, s.head, w.tip(mainBranch)))
	case s.draft && (strings.Contains(text, "ready for review") || w.checkState(s.head, "assize/apply") == forge.Success):
		w.setDraft(p, false)
	case w.checkState(s.head, "assize/apply") == forge.Success:
		return w.mergePull(p, "gus", p.number%2 == 0)
	case strings.Contains(w.checks[checkName{s.head.id, "assize/apply"}].Title, "a branch with another commit"):
		w.pushPull(p, p.author, w.addCommit(s.head.tree, s.head))
	case w.unlockTwin(p):
	case strings.Contains(text, "change its base branch"):
		w.logf("#%d now targets main", p.number)
		w.changePull(p, func(s *pullState) { s.base = mainBranch })
	case strings.Contains(text, "give it its own state"):
		w.pushPull(p, p.author, w.addCommit(w.withoutRenames(s.head.tree, s.base), s.head))
	default:
		if containsAny(text, "Push a fix", "fix the findings", "or keep the outputs", "leaves only the move") {
			if corrected, faulty := w.correct(s.head.tree); faulty {
				w.pushPull(p, p.author, w.addCommit(corrected, s.head))
				return true
			}
			if w.updateBranch(p, p.author) { // the fault may be in the base
				return true
			}
		}
		return w.followCommand(p, text) || w.followReview(p, text)
	}
	return true
}

func (w *world) withoutRenames(t tree, base string) tree {
	for slot, files := range w.tip(base).stacks {
		if key := cmp.Or(files.key, w.tip(mainBranch).stacks[slot].key); key != "" && t.has(slot) {
			t.stacks[slot].key = key
		}
	}
	return t
}

func (w *world) followCommand(p *pull, text string) bool {
	ownLock := operandOf(strings.ReplaceAll(text, "close it, or comment `assize unlock", ""), "assize unlock")
	switch {
	case strings.Contains(text, "no longer contains it") && p.number%2 == 0 && !w.wasRequested("destroy", p, slotOf(ownLock), 0):
		w.comment(p, p.author, "destroy", ownLock)
	case ownLock != "":
		w.comment(p, p.author, "unlock", ownLock)
	case strings.Contains(text, "to hold this change too"):
		w.comment(p, "gus", "skip", operandOf(text, "assize skip"))
	case strings.Contains(text, "to promote the release with this pull request"):
		_, command, _ := strings.Cut(text, "with this pull request, comment `assize plan ")
		keys, _, _ := strings.Cut(command, " --release")
		for key := range strings.FieldsSeq(keys) {
			w.comment(p, p.author, "plan", key, readReleases(text)...)
		}
	case containsAny(text, "to plan the other side", "to preview them"):
		w.comment(p, p.author, "plan", operandOf(text, "assize plan"))
	case strings.Contains(text, "to withdraw the skip"), strings.Contains(text, "without a skip") && strings.Contains(text, " skipped by "):
		w.comment(p, p.author, "reset", "")
	case containsAny(text, "to withdraw the destroy", "to withdraw it", "the base commit has no"):
		w.comment(p, p.author, "reset", operandOf(text, "assize reset"))
	case strings.Contains(text, "the merge would abandon the resources of"):
		w.decideDeletion(p, operandOf(strings.ReplaceAll(text, "`", ""), "abandon the resources of:"))
	case containsAny(text, "omment `assize plan`", "plan again") && !strings.Contains(text, "approve this commit"):
		w.comment(p, p.author, "plan", "")
	default:
		return false
	}
	return true
}

// decideDeletion destroys a deleted stack in every other pull request, unless that has been tried. Otherwise it keeps the resources.
func (w *world) decideDeletion(p *pull, key string) {
	if p.number%2 == 0 && !w.wasRequested("destroy", p, slotOf(key), 0) {
		w.comment(p, p.author, "destroy", key)
	} else {
		w.comment(p, "gus", "skip", key)
	}
}

// followChecks makes a check pass that a text names.
func (w *world) followChecks(c *commit, text string) bool {
	for _, name := range []string{ciCheck, lintCheck, scanCheck} {
		named := containsAny(text, "failed: "+name, "finished: "+name, "check "+name+" failed")
		if named && w.reported(c, name, w.moment) != forge.Success {
			w.reportCheck(c, name, forge.Success)
			return true
		}
	}
	return false
}

// approveRuns meets the approval rule of the runs that a text names.
func (w *world) approveRuns(text string) (acted bool) {
	for _, id := range w.db.listRuns(run.StageNeedsApproval, run.StageNeedsOverride) {
		if plan := w.planOf(w.db.readRun(id)); strings.Contains(text, "assize run approve "+id) && !plan.runApproved {
			w.logf("a run of %s is approved", plan.key)
			w.db.changeRun(id, func(x *postgres.Run, by run.Actor) {
				by.Principal = identity.Principal{Kind: identity.Person, ID: "maintainer"}
				x.Now.Approvers = maps.Clone(x.Now.Approvers)
				x.Now.Approvers[by.ID] = nil
				must(x.Approve(by, x.Now, "", ""))
			})
			plan.runApproved = true
			acted = true
		}
	}
	return acted
}

func (w *world) followReview(p *pull, text string) bool {
	s := p.state()
	switch {
	case w.followChecks(s.head, text):
	case containsAny(text, "meet that rule on the forge", "Meet the forge's requirements") && s.blocked:
		w.setBlocked(p, false)
	case s.open && strings.Contains(text, "get their approval, or dismiss the review") && p.hasObjection(w.moment):
		for _, r := range p.listStandingReviews(w.moment) {
			if r.objects {
				w.approve(p, r.user)
			}
		}
	case s.open && containsAny(text, "request a review", "approve this commit", "requires "+forgeApproval):
		w.approve(p, "fay")
		w.approve(p, "gus")
	case strings.Contains(text, "comment `assize approve` here"):
		w.comment(p, "fay", "approve-comment", "")
		w.comment(p, "dan", "approve-comment", "")
	case strings.Contains(text, "`assize override"):
		w.comment(p, "gus", "override", "")
	case strings.Contains(text, "comment `assize apply`") && !strings.Contains(p.sticky(), "the blockers below"):
		w.comment(p, "gus", "apply", "")
	case strings.Contains(text, "repeat the plan") && !strings.Contains(text, "locked by"):
		w.comment(p, p.author, "plan", "")
	default:
		return false
	}
	return true
}

func (w *world) isPending(branch string) bool {
	status := w.checkState(w.tip(branch), "assize/apply: "+branch)
	return status == forge.Pending || status == forge.Failure
}

// followBranch is [world.followPull] for the rollout that a branch's status links to.
func (w *world) followBranch(branch string) bool {
	r := w.branchRollout(branch)
	tip := w.tip(branch)
	if !w.isPending(branch) || r == nil {
		return false
	}

	text := comment.PullRequest(r.Document()) + report.GateRefusals(r.Document().Refusals)
	if containsAny(text, "Push a fix", "assize run override", "or keep the outputs", "leaves only the move") {
		if corrected, faulty := w.correct(tip.tree); faulty {
			w.nextMoment()
			w.pushBranch(branch, w.addCommit(corrected, tip))
			return true
		}
	}

	switch {
	case w.followOperator(text):
	case w.Issues && w.followIssue(branch):
	case slices.ContainsFunc(w.commits, func(c *commit) bool {
		return w.reported(c, scanCheck, w.moment) == forge.Failure && w.followChecks(c, text)
	}):
	case strings.Contains(text, "assize rollout rerun"):
		return w.commandBranch(branch, "gus", "plan")
	case strings.Contains(text, "locked by"):
		return false
	case strings.Contains(text, "start a run of"):
		w.startRun(operandOf(strings.ReplaceAll(text, "`", ""), "start a run of"))
	case strings.Contains(text, "open a pull request"):
		p := w.openPull("ann", branch, w.addCommit(tip.tree, tip))
		for _, m := range r.Members {
			w.comment(p, p.author, "plan", m.Key, w.listReleases(branch)...)
		}
	case strings.Contains(text, "assize rollout approve"):
		return w.commandBranch(branch, "fay", "approve") && w.commandBranch(branch, "dan", "approve")
	case strings.Contains(text, "--release ") && (len(r.Unapplied()) == 0 || len(r.Blockers) > 0):
		return w.commandBranch(branch, "gus", "apply", w.listReleases(branch)...)
	case strings.Contains(text, "assize rollout apply"):
		return w.commandBranch(branch, "gus", "apply")
	default:
		return false
	}
	return true
}

// followLinkedStack confirms or recovers the run that holds the linked stack, as its page asks.
func (w *world) followLinkedStack() bool {
	for _, id := range w.db.listRuns(run.StageNeedsApproval) {
		if x := w.db.readRun(id); x.Rollout == nil {
			w.logf("the run of the linked stack is confirmed")
			w.planOf(x).requester = "gus"
			w.db.changeRun(id, func(x *postgres.Run, by run.Actor) { must(x.Confirm(by, x.Now, "")) })
			return true
		}
	}
	return false
}

// followAny takes one step, for the oldest pull request that has one. Branches come last.
func (w *world) followAny() bool {
	for _, p := range w.pulls {
		if p.state().open && w.followPull(p) {
			return true
		}
		if !p.state().open && w.followOperator(p.sticky()) {
			return true
		}
		mergeIsReady := p.merge == w.tip(p.state().base) && strings.Contains(p.sticky(), "Ready to apply")
		if w.RunApproval && mergeIsReady && !w.wasRequested("apply", p, noSlot, p.merged) {
			return w.followPull(p) // its replan has waited for the approval rule
		}
	}
	return w.followBranch(mainBranch) || w.followBranch(envBranch) || w.followLinkedStack() || w.breakDeadlock()
}

func unlockAdvice(holder *pull) string {
	return fmt.Sprintf("#%d releases them: merge or close it, or comment `assize unlock ", holder.number)
}

// unlockTwin follows the reply to the latest command if the lock's holder has the same commit.
// That one shares the checks of p, so it cannot be merged first.
func (w *world) unlockTwin(p *pull) bool {
	justAsked := len(w.requests) > 0 && w.requests[len(w.requests)-1].pull == p
	if !justAsked {
		return false
	}
	reply := p.lastComment().Body
	for _, holder := range w.pulls {
		isTwin := holder.state().open && holder.state().head == p.state().head
		if isTwin && strings.Contains(reply, unlockAdvice(holder)) {
			w.comment(holder, holder.author, "unlock", "")
			return true
		}
	}
	return false
}

// breakDeadlock is the last resort of pull requests that wait for each other.
func (w *world) breakDeadlock() bool {
	for _, holder := range w.pulls {
		advice := unlockAdvice(holder)
		if holder.state().open && slices.ContainsFunc(w.pulls, func(p *pull) bool { return p.state().open && strings.Contains(p.sticky(), advice) }) {
			w.comment(holder, holder.author, "unlock", "")
			return true
		}
	}
	return false
}

// finish stops the faults and follows the suggested steps, which must merge and apply everything.
func (w *world) finish() {
	w.logf("the faults stop")
	w.fault = ""
	w.nextApply = ""
	if w.paused {
		w.awaitPolls()
		w.setPause(false)
	}
	if w.endTrial(); w.onTrial {
		w.awaitPolls()
		return
	}

	for range roundsMax {
		w.passTime(7 * time.Second) // within the limit of commands a minute
		if w.disturbed {
			w.awaitPolls()
		} else {
			w.work(0, 0)
		}
		w.passTime(time.Second)
		if w.failed() || !w.followAny() {
			break
		}
	}

	for _, p := range w.pulls {
		if p.state().open {
			w.violate("progress: pull request", "#%d does not finish:\n%s", p.number, p.sticky())
		}
	}
	for slot := range ext {
		branch := w.branchOf(slot)
		isPending := w.isPending(branch) && !w.exempt(lostInRestore, len(w.restores) > 0 && w.branchRollout(branch) == nil)
		if isPending || w.isBehindBranch(slot) {
			w.violate("progress: branch", "%s does not finish:\n%s", branch, comment.PullRequest(cmp.Or(w.branchRollout(branch), &hosted.Rollout{}).Document()))
		}
	}
	for key, s := range w.serverStacks() {
		if s.LockedBy != 0 {
			w.violate("progress: lock", "%d still holds %s", s.LockedBy, key)
		}
	}
	w.checkClosings()
}
