package simtest

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// An action is one line of a history. It is skipped if it is impossible, so any subset of a history is one too.
type action struct {
	Do      string
	Seat    int // the author whose latest pull request it concerns
	User    int
	Stack   int
	Variant int

	Fault        string
	At           int // the calls before the fault
	Steps, Order int // as in [world.work]
}

// A request is a command, or a merge that applies.
type request struct {
	verb, user string
	pull       *pull // nil on the server, and on an issue
	issue      int
	releases   []int // that an apply names
	slot       int
	at         moment
	written    time.Time // of a comment
	shown      []string  // the texts that Assize had written in the same place
	used       [slots]bool
	byName     bool // it names the stack, and not its environment
	meetsWork  bool // the server was busy, so a mail that it has already begun may come before the answer
}

// comments are the commands, by action. STACK is optional in those that end with it, except destroy.
var comments = map[string]string{
	"plan": "plan STACK", "apply": "apply STACK", "approve-comment": "approve", "unlock": "unlock STACK", "reset": "reset STACK", "help": "help", "cancel": "cancel",
	"destroy": "destroy STACK", "target": "plan STACK -target=thing.main", "replace": "plan STACK -replace=thing.main",
	"import": "import STACK thing.other id", "state-rm": "state rm STACK thing.old",
	"override": "override --reason urgent", "force-unlock": "force-unlock STACK lock",
	"skip": "skip STACK --reason later", "apply-except": "apply --skip=STACK --",
}

// comment writes a command. key may be "".
func (w *world) comment(p *pull, user, verb, key string, releases ...int) {
	r := &request{verb: verb, user: user, pull: p, slot: noSlot, at: w.nextMoment(), written: w.clock, shown: p.shown, releases: releases}
	if key != "" && strings.Contains(comments[verb], "STACK") {
		r.slot = slotOf(key)
	}
	if verb == "apply-except" {
		r.used[r.slot] = key == p.state().head.stacks[r.slot].key && p.merge == nil
		r.verb, r.slot = "apply", noSlot
	}
	if verb == "apply" && key == "" && (p.merge != nil || !w.OnMerge) {
		w.expectApply(p, user)
	}
	if verb == "cancel" {
		w.expectCancel(p, r)
	}
	r.meetsWork = !w.idle
	w.idle = false
	w.requests = append(w.requests, r)
	operand := key
	// An environment does not count as naming its stack, so only some of the applies use one, and the suggested ones still lead on.
	if w.Environments && verb == "apply" && key != "" && len(w.requests)%2 == 0 {
		operand = "--environment " + environmentOf(r.slot)
	}
	r.byName = r.slot != noSlot && operand == key
	w.addComment(p, forge.Comment{Author: user, Body: "assize " + strings.Replace(comments[verb], "STACK", operand, 1) + formatReleases(releases)})
	w.touchPull(p)
}

func (w *world) approve(p *pull, user string) {
	w.logf("%s approves #%d", user, p.number)
	w.addReview(p, user)
}

func showsCommit(comment string, head *commit) bool {
	return strings.Contains(comment, "Commit `"+head.id[:8]+"`")
}

func showsPlans(comment string) bool {
	return containsAny(comment, "Ready to apply", "not ready to apply", ", ready for review", ", waiting for checks", ", unless overridden")
}

// noteShownPlans remembers the heads whose plans the comment has had.
func (p *pull) noteShownPlans() {
	for _, s := range p.states {
		if showsCommit(p.sticky(), s.value.head) && showsPlans(p.sticky()) {
			p.plansShownOf = maps.Collect(maps.All(p.plansShownOf))
			p.plansShownOf[s.value.head] = true
		}
	}
}

func (w *world) addReview(p *pull, user string) *review {
	for i, a := range p.reviews {
		if w.GitLab && a.user == user && a.dismissed == 0 { // it has to be revoked first
			p.reviews[i].dismissed = w.nextMoment()
		}
	}
	head, shown := p.state().head, p.sticky()
	r := review{user: user, head: head, given: w.nextMoment(), shown: w.listShownPlans(p)}
	if showsCommit(shown, head) {
		r.announcement = shown
		r.plansShown = showsPlans(shown)
	} else {
		r.plansShown = p.plansShownOf[head]
	}
	p.reviews = append(p.reviews, r)
	w.touchPull(p)
	return &p.reviews[len(p.reviews)-1]
}

// reportCheck sends no webhook, because the server subscribes to none for checks.
func (w *world) reportCheck(c *commit, name string, state forge.CheckState) {
	w.logf("%s of %.8s: %s", name, c.id, state)
	results := w.ci[checkName{c.id, name}]
	results.set(w.nextMoment(), state)
	w.ci[checkName{c.id, name}] = results
	w.disturbed = true
}

func subjectOf(branch string) string { return strings.TrimSuffix("push/"+branch, "/"+mainBranch) }

// branchRollout returns what assize rollout show prints for a branch, or nil.
func (w *world) branchRollout(branch string) *hosted.Rollout {
	r, _ := w.db.StoredRollout(context.Background(), w.db.rolloutOf(subjectOf(branch)))
	return r
}

// commandBranch is assize rollout approve, apply or rerun.
func (w *world) commandBranch(branch, user, verb string, releases ...int) bool {
	r := w.branchRollout(branch)
	if r == nil || r.Retired() || r.Stale || r.Busy() || user == stranger {
		return false
	}

	w.logf("%s asks the server to %s %s %v", user, verb, branch, releases)
	c := hosted.Command{Verb: verb}
	if verb != "plan" {
		c.Push = &hosted.PushRequest{Rollout: r.ID, User: v1.Approver{ID: user, Name: user}, Releases: releases}
	}
	w.requests = append(w.requests, &request{verb: verb, user: user, slot: noSlot, at: w.nextMoment(), releases: releases})
	must(w.db.QueueSubject(context.Background(), w.db.repositoryID(), subjectOf(branch), c))
	return true
}

// edit returns a tree with the change that an action asks for.
func (w *world) edit(t tree, a action) tree {
	files := &t.stacks[a.Stack]
	switch {
	case a.Do == "policy":
		t.policy = (t.policy + 1 + a.Variant%2) % 3
	case a.Do == "owners":
		t.moreOwners = !t.moreOwners
	case a.Do == "rule" || a.Do == "direct-rule":
		t.routine = (t.routine + 1 + routine(a.Variant)%(routines-1)) % routines
	case a.Do == "settings":
		t.rules = changeRules(t.rules, a.Variant)
	case a.Do == "move":
		owner := partnerOf(t.stacks[net].owner)
		t.stacks[net].owner, t.stacks[app].owner = owner, owner
	case files.key == "":
		*files = stackFiles{key: slotNames[a.Stack], main: w.newValue(a.Stack, harmless), approvals: a.Variant / 9}
	case a.Do == "stack-settings":
		files.approvals = 1 - files.approvals
	case a.Do == "grant":
		files.grants = w.newValue(a.Stack, harmless)
	case a.Do == "append":
		files.appended |= 1 << (w.newValue(a.Stack, harmless) / 10 % 64)
	case a.Do == "drop-output" || a.Do == "push-drop":
		files.main = w.newValue(a.Stack, dropsOutput)
	case a.Do == "adapt":
		files.main = w.newValue(a.Stack, adapted)
	case a.Do == "remark":
		files.remark = w.newValue(a.Stack, harmless)
	case a.Do == "delete":
		*files = stackFiles{}
	case a.Do == "rename":
		files.key += "2"
	case a.Variant == 4 && files.extra != 0:
		files.extra = 0
	case a.Variant >= 4 && a.Variant <= 6:
		files.extra = w.newValue(a.Stack, harmless)
	case a.Variant <= looksUp && a.Stack != ext:
		files.main = w.newValue(a.Stack, a.Variant)
	default:
		files.main = w.newValue(a.Stack, harmless)
	}
	return t
}

func changeRules(q rules, variant int) rules {
	switch variant % 8 {
	case 0:
		return rules{}
	case 1:
		q.Approvals = 1 - q.Approvals
	case 2:
		q.Owners = !q.Owners
	case 3:
		q.FourEyes = !q.FourEyes
	case 4:
		q.Checks = !q.Checks
	case 5:
		q.Teams = !q.Teams
	case 6:
		q.Mergeable = !q.Mergeable
	case 7:
		q.AllChecks = !q.AllChecks
	}
	return q
}

// perform reports whether the action was possible.
func (w *world) perform(a action) bool {
	needsOwnStack := slices.Contains([]string{"delete", "rename", "stack-settings", "grant", "append", "remark", "drop-output", "push-drop", "adapt"}, a.Do)
	if a.Stack == ext && (!w.Linked || needsOwnStack) || !w.suitsMoves(a) || !w.suitsOutputs(a) {
		return false
	}

	p, user, branch := w.seats[a.Seat], users[a.User], w.branchOf(a.Stack)
	if a.Variant >= 12 { // a change on its way to the environment branch
		branch = mainBranch
	}
	tip, isOpen := w.tip(branch), p != nil && p.state().open
	switch a.Do {
	case "push", "move", "delete", "rename", "policy", "owners", "settings", "stack-settings", "grant", "append", "remark", "rule", "drop-output", "adapt":
		if !isOpen {
			w.seats[a.Seat] = w.openPull(users[a.Seat], branch, w.addCommit(w.edit(tip.tree, a), tip))
			return true
		}
		head := p.state().head
		w.pushPull(p, p.author, w.addCommit(w.edit(head.tree, a), head))
	case "promote":
		if isOpen || !w.EnvBranch || w.tip(envBranch).contains(w.tip(mainBranch)) {
			return false
		}
		w.seats[a.Seat] = w.openPull(users[a.Seat], envBranch, w.tip(mainBranch))
	case "same-commit":
		other := w.seats[(a.Seat+1)%len(w.seats)]
		if isOpen || other == nil {
			return false
		}
		w.seats[a.Seat] = w.openPull(users[a.Seat], otherBranch(other.state().base), other.state().head)
	case "direct-push", "push-drop":
		w.expectKeptPlans([]int{a.Stack}, nil)
		w.pushBranch(branch, w.addCommit(w.edit(tip.tree, a), tip))
		w.noteDirectPush(branch, user)
	case "plan-issue", "approve-issue", "apply-issue", "cancel-issue", "override-issue", "follow-issue", "branch-check":
		return w.performOnIssue(a)
	case "direct-rule":
		w.pushBranch(mainBranch, w.addCommit(w.edit(w.tip(mainBranch).tree, a), w.tip(mainBranch)))
	case "approve-branch", "apply-branch", "plan-branch":
		return w.commandBranch(branch, user, strings.TrimSuffix(a.Do, "-branch"))
	case "promote-issue", "promote-branch", "promote-pull":
		return w.promote(a)
	case "hand-edit":
		return w.editByHand(a.Stack, a.Variant%2 == 1)
	case "early":
		return w.expectEarlyUser(a)
	case "pause", "resume":
		return w.setPause(a.Do == "pause")
	case "follow-branch":
		return w.followBranch(branch)
	case "lock", "release", "drift", "tamper", "wait", "backup", "restore":
		return w.operate(a)
	default:
		return p != nil && w.performOnPull(p, a)
	}
	return true
}

func otherBranch(name string) string {
	if name == mainBranch {
		return envBranch
	}
	return mainBranch
}

func (w *world) performOnPull(p *pull, a action) bool {
	s, user := p.state(), users[a.User]
	switch template := comments[a.Do]; {
	case template != "":
		key := cmp.Or(s.head.stacks[a.Stack].key, slotNames[a.Stack])
		if a.Variant%3 != 1 && a.Do != "destroy" && strings.HasSuffix(template, "STACK") {
			key = ""
		}
		w.comment(p, user, a.Do, key)
	case a.Do == "follow":
		return w.followPull(p)
	case a.Do == "block":
		w.setBlocked(p, !s.blocked)
	case a.Do == ciCheck || a.Do == lintCheck || (a.Do == scanCheck && s.open):
		w.reportCheck(s.head, a.Do, []forge.CheckState{forge.Success, forge.Success, forge.Failure}[a.Variant%3])
	case s.open:
		return w.performOnOpenPull(p, a)
	case a.Do == "reopen" && p.merge == nil:
		w.logf("#%d is reopened", p.number)
		w.changePull(p, func(s *pullState) { s.open = true })
	case a.Do == "revert" && p.merge != nil:
		reverted, _ := mergeTrees(p.merge.tree, p.merge.parent.tree, w.tip(s.base).tree)
		w.seats[a.Seat] = w.openPull(p.author, s.base, w.addCommit(reverted, w.tip(s.base)))
	case a.Do == "late-push" && p.merge != nil:
		p.laterPush = w.addCommit(w.edit(s.head.tree, a), s.head)
		w.logf("the branch of #%d gets %.8s", p.number, p.laterPush.id)
	default:
		return false
	}
	return true
}

func (w *world) performOnOpenPull(p *pull, a action) bool {
	s, user := p.state(), users[a.User]
	switch tip := w.tip(s.base); {
	case a.Do == "approve" && user != p.author:
		w.approve(p, user)
	case a.Do == "request-changes" && user != p.author:
		w.logf("%s requests changes on #%d", user, p.number)
		w.addReview(p, user).objects = true
	case a.Do == "co-push":
		w.pushPull(p, users[a.User%len(w.seats)], w.addCommit(w.edit(s.head.tree, a), s.head))
	case a.Do == "draft":
		w.setDraft(p, !s.draft)
	case a.Do == "rebase":
		w.rebase(p)
	case a.Do == "dismiss" && len(p.reviews) > 0:
		last := &p.reviews[len(p.reviews)-1]
		w.logf("the last review of #%d is dismissed", p.number)
		last.dismissed = cmp.Or(last.dismissed, w.nextMoment())
		w.touchPull(p)
	case a.Do == "force-push" && a.Variant%2 == 1 && !tip.contains(s.head) && !tip.contains(s.head.parent):
		w.pushPull(p, p.author, s.head.parent)
	case a.Do == "force-push":
		w.pushPull(p, p.author, w.addCommit(w.edit(tip.tree, a), tip))
	case a.Do == "revert":
		w.pushPull(p, p.author, w.addCommit(w.mergeBase(s.head, tip).tree, s.head))
	case a.Do == "update":
		return w.updateBranch(p, users[a.User%len(w.seats)])
	case a.Do == "keep-both":
		return w.keepBoth(p)
	case a.Do == "retarget":
		w.logf("#%d now targets %s", p.number, otherBranch(s.base))
		w.changePull(p, func(s *pullState) { s.base = otherBranch(s.base) })
	case a.Do == "abandon":
		return w.abandon(p)
	case a.Do == "close":
		w.logf("#%d is closed", p.number)
		w.changePull(p, func(s *pullState) { s.open = false })
	case a.Do == "merge" && user != stranger:
		return w.mergePull(p, user, a.Variant%2 == 1)
	default:
		return false
	}
	return true
}

func (w *world) setDraft(p *pull, draft bool) {
	w.logf("#%d is a draft: %v", p.number, draft)
	w.changePull(p, func(s *pullState) { s.draft = draft })
}

func (w *world) setBlocked(p *pull, blocked bool) {
	w.logf("branch protection blocks #%d: %v", p.number, blocked)
	w.changePull(p, func(s *pullState) { s.blocked = blocked })
}

// rebase moves the approvals to the new head, as GitHub does. The real client corrects that by the time of the
// push. The model's does so only for the approvals that the server may not have stored.
func (w *world) rebase(p *pull) {
	s := p.state()
	merged, _ := w.mergeCommits(s.head, w.tip(s.base))
	head := w.addCommit(merged, w.tip(s.base))
	for i, r := range p.reviews {
		if w.idle && cmp.Or(r.rebased, r.head) == s.head {
			p.reviews[i].rebased = head
		}
	}
	w.pushPull(p, p.author, head)
}

func (w *world) updateBranch(p *pull, user string) bool {
	head, tip := p.state().head, w.tip(p.state().base)
	if !p.state().open || head.contains(tip) {
		return false
	}
	merged, _ := w.mergeCommits(head, tip)
	w.pushPull(p, user, w.addCommit(merged, head, tip))
	return true
}

// keepBoth resolves a conflict between appended blocks.
func (w *world) keepBoth(p *pull) bool {
	head, tip := p.state().head, w.tip(p.state().base)
	merged, resolved := w.mergeKeepingBoth(head, tip)
	if !resolved || !w.hasConflicts(p, w.moment) {
		return false
	}
	w.pushPull(p, p.author, w.addCommit(merged, head, tip))
	return true
}

func (w *world) setLock(key string, locked bool) bool {
	id := w.serverStacks()[key].Stack
	if id == "" || !w.db.setManualLock(id, locked) {
		return false
	}
	w.logf("the manual lock of %s is %v", key, locked)
	if locked {
		w.manualLocks++
	} else {
		w.manualLocks--
		w.obstructed = w.moment
	}
	return true
}

// operate carries out the actions of operators.
func (w *world) operate(a action) bool {
	switch {
	case a.Do == "lock" || a.Do == "release":
		return w.setLock(slotNames[a.Stack], a.Do == "lock")
	case a.Do == "drift":
		w.logf("a drift check starts")
		must(w.db.QueueSubject(context.Background(), w.db.repositoryID(), v1.RolloutDrift, hosted.Command{Verb: "plan"}))
	case a.Do == "tamper" && w.resources[a.Stack].main != 0:
		w.logf("%s is changed by hand", slotNames[a.Stack])
		w.resources[a.Stack].extra, w.tampered[a.Stack] = w.newValue(a.Stack, harmless), true
	case w.passes > 0:
		return false
	case a.Do == "wait":
		w.awaitPolls()
	case a.Do == "backup":
		w.logf("the server is backed up")
		w.backedUp, w.linkedState = w.moment, w.resources[ext]
		w.wasPaused = w.paused
		w.db.backUp()
	case a.Do == "restore" && w.backedUp != 0:
		w.logf("the server is restored")
		w.passTime(leaseTime)
		w.db.restore()
		w.paused = w.wasPaused
		w.resources[ext] = w.linkedState
		w.restores, w.disturbed = append(w.restores, restoration{w.backedUp, w.nextMoment()}), true
		clear(w.running)
	default:
		return false
	}
	return true
}
