package simtest

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"

	"github.com/assize-iac/assize/internal/forge"
)

// This file checks the converse of consent: without faults, the server does what the model permits.

// baseOf returns the commit that a pull request would be, or was, merged into.
func (w *world) baseOf(p *pull) *commit {
	if p.merge != nil {
		return p.merge.parent
	}
	if !w.EnvBranch { // one into any other branch is compared with the default branch
		return w.tip(mainBranch)
	}
	return w.tip(p.state().base)
}

// describeChange returns the files that a pull request is planned with, and those that it is compared with.
func (w *world) describeChange(p *pull) (planned, before tree) {
	head := p.state().head
	base := w.baseOf(p)
	if w.UpToDate {
		return head.tree, w.mergeBase(head, base).tree
	}
	planned, _ = w.mergeCommits(head, base)
	return planned, base.tree
}

// listConcerned returns the stacks that a pull request changes, names or has applied, and their readers.
func (w *world) listConcerned(p *pull) (concerned []int) {
	head := p.state().head
	fork := w.mergeBase(head, w.baseOf(p))
	for slot := range ext {
		changed := head.stacks[slot] != fork.stacks[slot] || head.rules != fork.rules || slices.Contains(concerned, w.upstreamOf(slot))
		named := slices.ContainsFunc(w.requests, func(r *request) bool { return r.pull == p && r.slot == slot })
		applied := slices.ContainsFunc(w.applies, func(a apply) bool { return a.pull == p && a.slot == slot })
		if changed || named || applied {
			concerned = append(concerned, slot)
		}
	}
	return concerned
}

// expectApply precedes a user's request for all of a pull request's changes.
func (w *world) expectApply(p *pull, user string) {
	s := p.state()
	planned, fork := w.describeChange(p)
	stacks := slices.DeleteFunc(w.listConcerned(p), func(slot int) bool { return w.branchOf(slot) != s.base || !planned.has(slot) })
	isLeft := func(slot int) bool {
		return planned.stacks[slot] != fork.stacks[slot] && !w.resources[slot].matches(planned.stacks[slot])
	}
	if !w.idle || !slices.ContainsFunc(stacks, isLeft) || !w.permits(p, user, stacks) {
		return
	}

	w.expectRestApplied(p, stacks, isLeft)
	excuse, excused := w.findExcuse(p, stacks)
	w.expected = append(w.expected, func() {
		if !slices.ContainsFunc(stacks, isLeft) {
			w.count("outcome", "permitted and applied")
		} else if !w.exempt(excuse, excused) {
			w.violate("needless: refusal", "%s may apply #%d", user, p.number)
		}
	})
}

// isAtCommandLimit reports whether a pull request has had its ten commands of the last minute.
func (w *world) isAtCommandLimit(p *pull) bool {
	recent := 0
	for _, r := range w.requests {
		if r.pull == p && r.user != stranger && w.clock.Sub(r.written) < time.Minute {
			recent++
		}
	}
	return recent >= 10
}

// permits reports whether the documented gate lets a user apply the stacks of a pull request.
func (w *world) permits(p *pull, user string, stacks []int) bool {
	s := p.state()
	current := s.open || p.merge == w.tip(s.base)
	mayAsk := !w.onTrial && user != stranger && !w.isAtCommandLimit(p)
	if !mayAsk || !current || w.reported(s.head, scanCheck, w.moment) == forge.Failure {
		return false
	}
	merged, clean := w.mergeCommits(s.head, w.baseOf(p))
	lacksBase := merged.rules != s.head.rules || w.configuresAbsentStack(s.head, w.baseOf(p))
	if !clean || (w.UpToDate && lacksBase) {
		return false
	}

	for _, slot := range stacks {
		need := w.declaredRules(slot, w.moment)
		if p.merge != nil {
			need = strictest(need, w.declaredRules(slot, p.merged-1))
		}
		behind := w.UpToDate && merged.stacks[slot] != s.head.stacks[slot]
		held := w.isHeldAgainst(p, slot) && !w.onlyReadsSameOutput(p, slot)
		ready := !behind && !held && w.hasAcceptablePlan(p, slot)
		covering := w.listCovering(p, slot)
		if need.Mergeable && w.mayDestroyUnseen(p, slot) {
			need.Approvals = max(need.Approvals, 1)
		}
		if !ready || !w.meets(p, user, need, covering) {
			return false
		}
	}
	return true
}

// mayDestroyUnseen reports whether a stack's last plan destroys something, and the forge may count an approval for it.
func (w *world) mayDestroyUnseen(p *pull, slot int) bool {
	plans := w.listPlans(p, slot)
	hasApproval := slices.ContainsFunc(p.listStandingReviews(w.moment), func(r review) bool { return !r.objects })
	return w.mayNeedApprovals() && hasApproval && len(plans) > 0 && len(plans[len(plans)-1].listDestroys()) > 0
}

func (w *world) meets(p *pull, user string, need rules, approvers []string) bool {
	isAuthor := func(user string) bool { return need.FourEyes && p.hasPusher(user, w.moment) }
	if p.hasObjection(w.moment) || isAuthor(user) || (need.Teams && !slices.Contains(teamMembers, user)) {
		return false
	}
	if p.merge != nil && !w.OnMerge { // the branch applies it
		need.Mergeable = false
	}
	if w.WithholdSecrets { // without an approval, the commit has no plans to apply
		need.Approvals = max(need.Approvals, 1)
	}
	return w.findUnmetRule(p, need, slices.DeleteFunc(slices.Clone(approvers), isAuthor), w.moment) == ""
}

// isHeldAgainst reports whether another open pull request has asked for an apply, and holds a stack.
func (w *world) isHeldAgainst(p *pull, slot int) bool {
	for key, s := range w.serverStacks() {
		if slotOf(key) != slot || s.LockedBy <= 0 {
			continue
		}
		holder := w.pulls[s.LockedBy-1]
		asked := slices.ContainsFunc(w.requests, func(r *request) bool { return r.pull == holder && r.verb == "apply" })
		if holder != p && holder.state().open && (asked || w.ruleMayApply(holder)) {
			return true
		}
	}
	return false
}

// onlyReadsSameOutput reports whether an open pull request has no reason to plan a stack but an upstream whose output it keeps.
func (w *world) onlyReadsSameOutput(p *pull, slot int) bool {
	planned, before := w.describeChange(p)
	up := w.upstreamOf(slot)
	if !planned.has(up) || w.upstreamOf(up) != noSlot || len(w.listPlans(p, slot)) > 0 {
		return false
	}
	sameCode := planned.stacks[slot] == before.stacks[slot] && planned.rules == before.rules
	return p.merge == nil && sameCode && planned.stacks[up].main == w.resources[up].main
}

func (w *world) listPlans(p *pull, slot int) []*savedPlan {
	return slices.DeleteFunc(slices.Clone(w.plans), func(plan *savedPlan) bool { return plan.pull != p || plan.slot != slot })
}

// hasNewerUpstream reports whether a stack's upstream has been applied since the pull request's last plan of the stack.
func (w *world) hasNewerUpstream(p *pull, slot int) bool {
	plans := w.listPlans(p, slot)
	return len(plans) > 0 && w.lastApply(w.upstreamOf(slot)).at > plans[len(plans)-1].finished
}

// hasAcceptablePlan reports whether a stack's code is valid, and passes the policy and the approval rule.
func (w *world) hasAcceptablePlan(p *pull, slot int) bool {
	plans := w.listPlans(p, slot)
	if w.Replan && w.hasNewerUpstream(p, slot) {
		return false // the apply's own plan will read outputs that nobody has seen in it
	}
	if stopped := w.lastPlanCancel(p); stopped != 0 && !slices.ContainsFunc(plans, func(plan *savedPlan) bool { return plan.finished > stopped }) {
		return false // only a user starts cancelled plans again
	}

	planned, _ := w.describeChange(p)
	if w.lacksOutput(planned, slot) {
		return false
	}
	code := planned.stacks[slot].main
	policy := w.tip(mainBranch).policy
	denied := code.is(forbidden) && policy != noPolicy
	needsApproval := w.RunApproval && slot == net
	if !denied && !needsApproval {
		return !code.is(invalid)
	}

	applyPlansAgain := w.Replan || p.merge != nil || w.upstreamOf(slot) != noSlot
	if len(plans) == 0 || applyPlansAgain {
		return false
	}
	last := plans[len(plans)-1]
	overridden := slices.ContainsFunc(w.overrides, func(o override) bool { return o.plan == last && !o.hasExpired(w.clock.Add(pollInterval)) })
	passesPolicy := overridden || !denied
	passesRule := last.runApproved || !needsApproval
	return last.head == p.state().head && passesPolicy && passesRule
}

// findExcuse returns a reason why the server may refuse an apply that [world.permits].
func (w *world) findExcuse(p *pull, stacks []int) (_ exemption, found bool) {
	s := p.state()
	planned, _ := w.describeChange(p)
	hasFailed := func(a apply) bool { return !a.complete && slices.Contains(stacks, a.slot) }
	operates := func(r *request) bool { return r.pull == p && (r.operates() || r.verb == "skip") }
	// A stack whose upstream is on another branch is planned again if the apply includes that upstream's own upstream.
	readsAcross := func(slot int) bool {
		up := w.upstreamOf(slot)
		return up != noSlot && w.branchOf(up) != w.branchOf(slot) && w.upstreamOf(up) != noSlot && w.hasNewerUpstream(p, slot)
	}
	switch {
	case w.fault != "" || w.nextApply != "" || w.paused || len(w.restores)+w.manualLocks > 0, slices.ContainsFunc(w.applies, hasFailed):
		return underFault, true
	case slices.ContainsFunc(w.requests, operates), w.Moves && w.holds[partnerOf(planned.stacks[net].owner)]:
		return hasOperation, true
	case s.open && w.isPending(s.base), !s.open && !p.mergedInOrder:
		return branchPending, true
	case slices.ContainsFunc(stacks, func(slot int) bool { return planned.stacks[slot].main.is(looksUp) }):
		return deferredPlan, true
	case slices.ContainsFunc(w.listConcerned(p), func(slot int) bool { return w.hasOtherKeys(p, slot) }):
		return otherKey, true
	case slices.ContainsFunc(stacks, func(slot int) bool { return w.tampered[slot] }):
		return changedByHand, true
	case slices.ContainsFunc(stacks, readsAcross):
		return readsOtherBranch, true
	}
	return 0, false
}

// hasOtherKeys reports whether the requirements or the lock of another key may hold for a stack.
func (w *world) hasOtherKeys(p *pull, slot int) bool {
	key := p.state().head.stacks[slot].key
	sameKey := key == w.tip(mainBranch).stacks[slot].key && key == w.baseOf(p).stacks[slot].key
	if sameKey && key != "" && p.merge == nil {
		return false
	}
	return slices.ContainsFunc(w.commits, func(c *commit) bool { return c.has(slot) && c.stacks[slot].key != key })
}

// listCovering returns the users whose approval certainly counts for the last plan of a stack.
func (w *world) listCovering(p *pull, slot int) (names []string) {
	head := p.state().head
	plans := w.listPlans(p, slot)
	merged, _ := w.mergeCommits(head, w.baseOf(p))
	for _, r := range p.listStandingReviews(w.moment) {
		approved, clean := w.mergeKeepingBoth(r.head, w.baseOf(p))
		rebased := w.KeepApprovals && clean && approved.code() == merged.code()
		shown := r.shown[slot]
		sameCode := r.head == head || rebased
		if r.objects || !sameCode || shown == nil {
			continue
		}
		spent := slices.ContainsFunc(w.applies, func(a apply) bool { return a.pull == p && a.slot == slot && a.at > shown.finished })
		if last := plans[len(plans)-1]; !spent && shown.key == last.key && shown.showsActions(last.change) {
			names = append(names, r.user)
		}
	}
	return names
}

// showsActions is [change.shows] with the same actions.
func (c change) showsActions(other change) bool {
	sameMain := c.replaces == other.replaces && (c.before.main == 0) == (other.before.main == 0)
	sameExtra := (c.before.extra == 0) == (other.before.extra == 0)
	showsMain := sameMain || !other.changesMain()
	showsExtra := sameExtra || !other.changesExtra()
	return c.shows(other) && showsMain && showsExtra
}

// listShownPlans returns the plans behind an idle server's comment, by slot.
func (w *world) listShownPlans(p *pull) (shown [slots]*savedPlan) {
	r, err := w.db.StoredRollout(context.Background(), w.db.rolloutOf("pull_request/"+strconv.Itoa(p.number)))
	if err != nil || !w.idle {
		return shown
	}
	for _, m := range r.Members {
		if m.Run != "" && (m.HasPlan() || m.Is(api.StackUnchanged)) {
			shown[slotOf(m.Key)] = w.planOf(w.db.readRun(m.Run))
		}
	}
	return shown
}

// expectKeptPlans precedes a push or merge that touches only some stacks. The other pull requests keep their plans.
func (w *world) expectKeptPlans(touched []int, merged *pull) {
	if !w.idle || w.isPending(mainBranch) || w.isPending(envBranch) {
		return
	}
	before, since := len(w.plans), w.moment
	mergesEarly := func(other *pull) bool { return other != merged && other.merge != nil && other.merged > since }
	for _, p := range w.pulls {
		related := slices.ContainsFunc(w.listConcerned(p), func(slot int) bool { return slices.Contains(touched, slot) || w.isHeldAgainst(p, slot) })
		hasNoPlans := strings.Contains(p.sticky(), "Waiting to plan again")
		bystander := p != merged && p.state().open && !related
		if !bystander || hasNoPlans {
			continue
		}
		sharesCommits := merged != nil && !w.baseOf(p).contains(w.mergeBase(merged.state().head, p.state().head))
		if sharesCommits {
			continue
		}
		w.expected = append(w.expected, func() {
			if slices.ContainsFunc(w.pulls, mergesEarly) { // that merge may be related
				return
			}
			w.count("outcome", "unrelated change")
			destroys := func(r *request) bool { return r.pull == p && r.verb == "destroy" }
			if slices.ContainsFunc(w.plans[before:], func(plan *savedPlan) bool { return plan.pull == p }) && !w.exempt(hasOperation, slices.ContainsFunc(w.requests, destroys)) {
				w.violate("needless: plan", "#%d is planned again after an unrelated change", p.number)
			}
		})
	}
}
