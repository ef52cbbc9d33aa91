package simtest

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// lastApply returns the zero value for a stack that was never applied.
func (w *world) lastApply(slot int) apply {
	for _, a := range slices.Backward(w.applies) {
		if a.slot == slot {
			return a
		}
	}
	return apply{savedPlan: &savedPlan{}}
}

// isUnmerged reports whether the stack's branch has never been given what an apply did.
func (w *world) isUnmerged(a apply) bool {
	return a.pull != nil && (a.pull.merge == nil || a.pull.state().base != w.branchOf(a.slot))
}

func (w *world) checkOnce(a apply) {
	confirmed := a.slot == ext && a.requester != "" // by an operator, who was told of the restore
	if slices.ContainsFunc(w.applies, func(earlier apply) bool { return earlier.savedPlan == a.savedPlan }) && !w.exempt(confirmedRepeat, confirmed) {
		w.violate("once: plan", "a plan of %s is applied again", a.key)
	}
}

// undoesNewerCommit reports whether a merged commit is applied over a later merge or push.
func (w *world) undoesNewerCommit(a apply) bool {
	last := w.lastApply(a.slot)
	files := w.tip(w.branchOf(a.slot)).stacks[a.slot]
	if last.at == 0 {
		return false
	}
	settled := last.pull == nil || (!w.isUnmerged(last) && last.pull.merged < a.decided)
	merged := a.pull == nil || w.OnMerge
	if !settled || !merged {
		return false
	}
	revertsFiles := last.commit.stacks[a.slot] == files && a.commit.stacks[a.slot] != files
	return revertsFiles && w.branches[w.branchOf(a.slot)].at(last.at) == w.tip(w.branchOf(a.slot))
}

// checkKept runs when a plan passes to a later commit, which it belongs to from then on. An apply that
// overtakes the pass makes the plan stale, as it would a new one.
func (w *world) checkKept(x *postgres.Run, overtaken bool) {
	p := w.planOf(x)
	_, rest, _ := strings.Cut(x.Events[len(x.Events)-1].Comment, "commit ")
	p.head = w.lookUp(rest)
	next, err := w.db.StoredRollout(context.Background(), x.Rollout.ID) // a preview keeps its own commits
	must(err)
	head := w.mergeResult(next.MergedWith, p.head)
	w.logf("  the plan of %s is kept for %.8s", p.key, head.id)
	w.count("outcome", "plan kept")
	switch {
	case head.stacks[p.slot] != p.commit.stacks[p.slot] || (p.serial != w.serials[p.slot] && !w.exempt(keptInRace, overtaken)):
		w.violate("truth: kept plan", "%s has changed since its plan", p.key)
	case p.destroys || p.targeted || p.replaces:
		w.violate("consent: kept plan", "the plan of %s has an operation", p.key)
	}
	p.commit = head
	p.runApproved = false // an approval on the server is for one commit
}

// checkApply runs before the apply changes the cloud.
func (w *world) checkApply(a apply) {
	if w.onTrial {
		w.violate("trial: apply", "%s is applied", slotNames[a.slot])
	}
	if a.slot == ext {
		w.checkLinkedApply(a)
		return
	}
	w.countApply(a)
	w.checkConsent(a)
	w.checkOwnership(a)
	w.checkOrder(a)
	w.checkReaders(a)
	w.checkPromotion(a)
	w.checkEnvironments(a)
	w.checkReleases(a)
}

func (w *world) checkLinkedApply(a apply) {
	w.count("outcome", "linked stack applied")
	if a.pull != nil || !w.tip(mainBranch).contains(a.commit) {
		w.violate("consent: linked stack", "an unmerged commit is applied")
	}
	if last := w.lastApply(ext); last.at != 0 && last.commit.contains(a.commit) && a.requester == "" {
		w.violate("once: linked stack", "%.8s is applied unasked after %.8s", a.commit.id, last.commit.id)
	}
}

func (w *world) checkOwnership(a apply) {
	if a.destroys && !w.wasRequested("destroy", a.pull, a.slot, 0) {
		w.violate("ownership: destroy", "nobody asked to destroy %s", a.key)
	}

	last := w.lastApply(a.slot)
	if !w.isUnmerged(last) || last.pull == a.pull || w.exempt(lostInRestore, w.isForgotten(last.at)) {
		return
	}
	if !w.wasRequested("unlock", last.pull, a.slot, last.decided-1) && !last.pull.wasClosed(last.decided, a.at) {
		w.violate("ownership: lock", "#%d holds %s", last.pull.number, a.key)
	}

	undoesMain := last.before.main != last.after.main && a.before.main != a.after.main
	undoesExtra := last.complete && last.changesExtra() && a.changesExtra()
	undoes := undoesMain || undoesExtra
	for t := last.at; t <= a.at; t++ { // another commit may have brought the same change
		undoes = undoes && !a.before.matches(w.branches[w.branchOf(a.slot)].at(t).stacks[a.slot])
	}
	if undoes && !w.exempt(changedByHand, w.tampered[a.slot]) {
		w.count("outcome", "unmerged change undone")
		if !w.hasMentioned(a, fmt.Sprintf("#%d applied", last.pull.number)) {
			w.violate("ownership: unmerged change", "nothing says that %s undoes what #%d applied", a.key, last.pull.number)
		}
	}
}

func (p *pull) wasClosed(from, to moment) bool {
	for t := from; t <= to; t++ {
		if !p.states.at(t).open {
			return true
		}
	}
	return false
}

// hasMentioned reports whether the plans of an apply came with a text. A comment can lag behind after a fault.
func (w *world) hasMentioned(a apply, text string) bool {
	if a.pull == nil {
		return strings.Contains(strings.Join(w.branchRollout(w.branchOf(a.slot)).Document().Warnings, "\n"), text)
	}
	mentions := func(body string) bool { return strings.Contains(strings.ReplaceAll(body, "`", ""), text) }
	// An apply that has waited for new plans was asked for on the earlier ones.
	warnedEarlier := readComment(a.pull.sticky()).working && slices.ContainsFunc(a.pull.shown, mentions)
	return mentions(a.pull.sticky()) || w.exempt(warnedBeforeReplan, warnedEarlier) || w.exempt(commentLags, w.disturbed)
}

func (w *world) checkOrder(a apply) {
	if a.destroys {
		head := a.pull.states.at(a.decided).head.tree
		if !w.UpToDate {
			head, _ = w.mergeCommits(a.pull.states.at(a.decided).head, w.branches[w.branchOf(a.slot)].at(a.decided))
		}
		for reader := range ext {
			reads := w.upstreamOf(reader) == a.slot && head.has(reader) && head.has(a.slot)
			deployed := w.resources[reader].main != 0 && w.lastApply(reader).at < a.decided
			if reads && deployed {
				w.violate("order: destroy", "%s is destroyed before %s", a.key, slotNames[reader])
			}
		}
		return
	}

	up := w.upstreamOf(a.slot)
	hasUpstream := a.commit.has(up) && w.branchOf(up) == w.branchOf(a.slot)
	if !hasUpstream || a.pull == nil || w.wasRequested("destroy", a.pull, up, 0) {
		return
	}
	fork := w.mergeBase(a.commit, w.branches[w.branchOf(up)].at(a.decided))
	wanted := a.commit.stacks[up].main
	changesUpstream := wanted != fork.stacks[up].main
	seesChange := w.resources[up].main == wanted && a.after.upstream == wanted
	if !w.OnMerge && changesUpstream && !seesChange {
		w.violate("order: dependency", "%s is applied before the change to %s", a.key, slotNames[up])
	}
}

// checkPromotion checks skips, and the order of after settings.
func (w *world) checkPromotion(a apply) {
	if a.pull == nil {
		return
	}
	if w.isSkipped(a.pull, a.key) {
		w.violate("consent: skip", "%s is applied although it is skipped", a.key)
	}

	w.checkLeader(a, w.leaderOf(a.slot))
}

// checkEnvironments checks that a pull request's change reaches a stack after all those of earlier environments.
func (w *world) checkEnvironments(a apply) {
	for earlier := range a.slot {
		if w.Environments && a.pull != nil {
			w.checkLeader(a, earlier)
		}
	}
}

func (w *world) checkLeader(a apply, leader int) {
	hasLeader := a.commit.has(leader) && w.branchOf(leader) == w.branchOf(a.slot)
	if !hasLeader || w.OnMerge || a.destroys {
		return
	}
	if w.maySkip(a.pull, leader) || w.wasRequested("destroy", a.pull, leader, 0) {
		return
	}
	fork := w.mergeBase(a.commit, w.branches[w.branchOf(leader)].at(a.decided))
	if wanted := a.commit.stacks[leader].main; wanted != fork.stacks[leader].main {
		w.count("outcome", "promoted")
		if w.resources[leader].main != wanted {
			w.violate("order: after", "%s is applied before %s", a.key, slotNames[leader])
		}
	}
}

// checkAutoMerge runs after a merge by a pass that began at a moment.
func (w *world) checkAutoMerge(p *pull, began moment) {
	base, _ := w.findRoutineBase(p, w.moment)
	if base != nil && w.ruleMayApply(p) && slices.ContainsFunc(p.comments, func(c forge.Comment) bool { return strings.Contains(c.Body, "Started by the rule") }) {
		w.count("outcome", "merged by a rule")
	} else if !slices.ContainsFunc(w.requests, func(r *request) bool { return r.pull == p && r.verb == "apply" }) {
		w.count("outcome", "merged without an apply")
		approves := func(r review) bool {
			return !r.objects && r.user != p.author && r.user != ownAccount && (r.dismissed == 0 || r.dismissed >= began)
		}
		if !w.MergeWhenReady || !slices.ContainsFunc(p.reviews, approves) {
			w.violate("consent: merge", "#%d is merged, although neither an apply nor an approval has asked for that", p.number)
		}
	}
	if p.hasObjection(w.moment) {
		late := false
		for t := began; t < w.moment; t++ {
			late = late || !p.hasObjection(t)
		}
		if !w.exempt(newsOnItsWay, late) {
			w.violate("consent: objection", "#%d is merged over a request for changes", p.number)
		}
	}
	for slot := range ext {
		if w.abandons(p, p.merge.parent.tree, p.merge.tree, slot) {
			w.violate("ownership: merge", "the merge of #%d abandons %s", p.number, slotNames[slot])
		}
	}
}

// abandons reports whether a pull request deletes a stack that has resources, although nobody has skipped that stack.
func (w *world) abandons(p *pull, before, after tree, slot int) bool {
	deletes := before.has(slot) && !after.has(slot) && w.branchOf(slot) == p.state().base
	if !deletes || w.resources[slot] == (objects{}) {
		return false
	}
	if w.wasRequested("skip", p, slot, 0) {
		w.count("outcome", "deleted stack skipped")
		return false
	}
	return !w.isExcused(slot)
}

// checkTruth runs whenever the server has caught up with the forge.
func (w *world) checkTruth() {
	if w.onTrial {
		w.checkTrial()
		return
	}
	w.checkIssues()
	w.checkPause()
	w.checkReleaseList()
	for _, p := range w.pulls {
		if s := p.state(); s.open && w.checkState(s.head, "assize/apply") == forge.Success {
			w.checkPassedPull(p)
		}
		if p.state().open {
			w.checkRuleComment(p)
			w.checkOwnReview(p)
		}
		w.checkReader(p)
		if text := p.sticky(); p.state().open && text != "" && containsAny(text, "changes are requested by", "; changes requested") != p.hasObjection(w.moment) {
			w.violate("truth: objection", "the comment of #%d is wrong about requests for changes", p.number)
		}
	}

	for slot := range ext {
		branch := w.branchOf(slot)
		status := w.checkState(w.tip(branch), "assize/apply: "+branch)
		if w.isBehindBranch(slot) && status != forge.Pending && status != forge.Failure {
			w.violate("truth: branch", "%s differs from %s, whose status is %q", slotNames[slot], branch, status)
		}
	}
}

// isExcused reports whether a stack has changed without the server's knowledge.
func (w *world) isExcused(slot int) bool {
	return w.exempt(changedByHand, w.tampered[slot]) || w.exempt(lostInRestore, w.isForgotten(w.lastApply(slot).at))
}

// isBehindBranch reports whether a merged change of a stack is unapplied.
func (w *world) isBehindBranch(slot int) bool {
	files := w.tip(w.branchOf(slot)).stacks[slot]
	differs := files.key != "" && !w.resources[slot].matches(files)
	last := w.lastApply(slot)
	return differs && !w.isExcused(slot) && !w.exempt(unmergedApply, w.isUnmerged(last) && last.pull.state().open)
}

// baseHasApply reports whether a stack's resources match the pull request's base, or did so while it was closed.
func (w *world) baseHasApply(p *pull, slot int) bool {
	for t := w.lastApply(slot).at; t <= w.moment; t++ {
		s := p.states.at(t)
		if (t == w.moment || t >= p.states[0].since && !s.open) && w.resources[slot].matches(w.branches[s.base].at(t).stacks[slot]) {
			return true
		}
	}
	return false
}

func (w *world) checkPassedPull(p *pull) {
	w.checkMoved(p)
	w.checkLowering(p)
	s := p.state()
	planned, fork := w.describeChange(p)
	for slot, files := range planned.stacks[:ext] {
		destroysOnMerge := w.OnMerge && w.wasRequested("destroy", p, slot, 0)
		if !destroysOnMerge && w.abandons(p, fork, planned, slot) {
			w.violate("ownership: deletion", "#%d passes, although its merge would abandon %s", p.number, slotNames[slot])
		}
		last := w.lastApply(slot)
		concerned := files != fork.stacks[slot] || last.pull == p

		mustMatch := files.key != "" && concerned && w.branchOf(slot) == s.base
		if !mustMatch || w.resources[slot].matches(files) || w.isExcused(slot) {
			continue
		}

		if w.exempt(baseHasApply, files == fork.stacks[slot] && w.baseHasApply(p, slot)) {
			continue
		}
		if w.exempt(addedByBase, files == fork.stacks[slot] && s.head.tree.stacks[slot].key == "") {
			continue
		}
		if w.exempt(leftToRelease, w.mayBeHeld(slot) && w.hasOwnChanges(slot, files, fork.stacks[slot])) {
			continue
		}
		skipped := w.maySkip(p, slot) && strings.Contains(p.sticky(), " skipped by ")
		if skipped {
			w.count("outcome", "passed with a skip")
		}
		if !w.OnMerge && !skipped {
			w.violate("truth: pull request", "#%d passes with changes left in %s", p.number, files.key)
		} else if unmet := w.findUnmetReview(apply{savedPlan: &savedPlan{slot: slot, pull: p}}, p, w.declaredRules(slot, w.moment), w.moment); unmet != "" {
			w.violate("truth: pull request", "#%d passes despite %s", p.number, unmet)
		}
	}
}

// checkLowering checks that a pull request which passes has the approvals that it takes from a stack.
func (w *world) checkLowering(p *pull) {
	s := p.state()
	main := w.tip(mainBranch)
	merged, _ := w.mergeCommits(s.head, main)
	for slot := range ext {
		dropped := lowered(main.rules, merged.rules)
		dropped.Approvals = 0
		lowers := dropped != rules{} || merged.stacks[slot].approvals < main.stacks[slot].approvals
		onMain := s.base == mainBranch && w.branchOf(slot) == mainBranch
		if !lowers || !merged.has(slot) || !onMain {
			continue
		}
		need := w.declaredRules(slot, w.moment)
		if len(w.listApprovers(apply{savedPlan: &savedPlan{slot: slot}}, p, need, w.moment)) < max(1, need.Approvals) {
			w.violate("consent: lowering", "#%d passes without the approvals of %s", p.number, slotNames[slot])
		}
	}
}
