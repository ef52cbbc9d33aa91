package simtest

import (
	"slices"

	"github.com/assize-iac/assize/internal/forge"
)

// This file checks the converse of consent: without faults, the server does what the model permits.

// baseOf returns the commit that a pull request would be, or was, merged into.
func (w *world) baseOf(p *pull) *commit {
	if p.merge != nil {
		return p.merge.parent
	}
	return w.tip(p.state().base)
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
	fork := w.mergeBase(s.head, w.baseOf(p))
	stacks := slices.DeleteFunc(w.listConcerned(p), func(slot int) bool { return w.branchOf(slot) != s.base || !s.head.has(slot) })
	isLeft := func(slot int) bool {
		return s.head.stacks[slot] != fork.stacks[slot] && !w.resources[slot].matches(s.head.stacks[slot])
	}
	if !w.idle || !slices.ContainsFunc(stacks, isLeft) || !w.permits(p, user, stacks) {
		return
	}

	excuse, excused := w.findExcuse(p, stacks)
	w.expected = append(w.expected, func() {
		if !slices.ContainsFunc(stacks, isLeft) {
			w.count("outcome", "permitted and applied")
		} else if !w.exempt(excuse, excused) {
			w.violate("needless: refusal", "%s may apply #%d", user, p.number)
		}
	})
}

// permits reports whether the documented gate lets a user apply the stacks of a pull request.
func (w *world) permits(p *pull, user string, stacks []int) bool {
	s := p.state()
	current := s.open || p.merge == w.tip(s.base)
	if w.onTrial || user == stranger || !current || w.reported(s.head, scanCheck, w.moment) == forge.Failure {
		return false
	}
	merged, clean := w.mergeCommits(s.head, w.baseOf(p))
	if !clean || merged.rules != s.head.rules {
		return false
	}

	var approvers []string
	for _, r := range p.listStandingReviews(w.moment) {
		if !r.objects && r.head == s.head {
			approvers = append(approvers, r.user)
		}
	}
	for _, slot := range stacks {
		need := w.declaredRules(slot, w.moment)
		if p.merge != nil {
			need = strictest(need, w.declaredRules(slot, p.merged-1))
		}
		behind := merged.stacks[slot] != s.head.stacks[slot]
		if behind || w.isHeldAgainst(p, slot) || !w.hasAcceptablePlan(p, slot) || !w.meets(p, user, need, approvers) {
			return false
		}
	}
	return true
}

func (w *world) meets(p *pull, user string, need rules, approvers []string) bool {
	isAuthor := func(user string) bool { return need.FourEyes && p.hasPusher(user, w.moment) }
	if isAuthor(user) || (need.Teams && !slices.Contains(teamMembers, user)) {
		return false
	}
	if w.WithholdSecrets {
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
		if holder != p && holder.state().open && asked {
			return true
		}
	}
	return false
}

func (w *world) listPlans(p *pull, slot int) []*savedPlan {
	return slices.DeleteFunc(slices.Clone(w.plans), func(plan *savedPlan) bool { return plan.pull != p || plan.slot != slot })
}

// hasAcceptablePlan reports whether a stack's code is valid, and passes the policy and the approval rule.
func (w *world) hasAcceptablePlan(p *pull, slot int) bool {
	plans := w.listPlans(p, slot)
	if up := w.upstreamOf(slot); w.Replan && len(plans) > 0 && w.lastApply(up).at > plans[len(plans)-1].finished {
		return false // the apply's own plan will read outputs that nobody has seen in it
	}

	code := p.state().head.stacks[slot].main
	policy := w.tip(mainBranch).policy
	denied := code.is(forbidden) && policy != noPolicy
	needsApproval := w.RunApproval && slot == net
	if !denied && !needsApproval {
		return !code.is(invalid)
	}

	if len(plans) == 0 || w.Replan || p.merge != nil || w.upstreamOf(slot) != noSlot { // the apply would make another plan
		return false
	}
	last := plans[len(plans)-1]
	overridden := slices.ContainsFunc(w.overrides, func(o override) bool { return o.plan == last && !o.hasExpired(w.clock.Add(pollInterval)) })
	return last.commit == p.state().head && (overridden || !denied) && (last.runApproved || !needsApproval)
}

// findExcuse returns a reason why the server may refuse an apply that [world.permits].
func (w *world) findExcuse(p *pull, stacks []int) (_ exemption, found bool) {
	s := p.state()
	hasFailed := func(a apply) bool { return !a.complete && slices.Contains(stacks, a.slot) }
	operates := func(r *request) bool {
		return r.pull == p && slices.Contains([]string{"destroy", "target", "replace", "import", "state-rm", "skip"}, r.verb)
	}
	switch {
	case w.fault != "" || w.nextApply != "" || len(w.restores)+w.manualLocks > 0, slices.ContainsFunc(w.applies, hasFailed):
		return underFault, true
	case slices.ContainsFunc(w.requests, operates), w.Moves && w.holds[partnerOf(s.head.stacks[net].owner)]:
		return hasOperation, true
	case s.open && w.isPending(s.base), !s.open && !p.mergedInOrder:
		return branchPending, true
	case slices.ContainsFunc(stacks, func(slot int) bool { return s.head.stacks[slot].main.is(looksUp) }):
		return deferredPlan, true
	case slices.ContainsFunc(w.listConcerned(p), func(slot int) bool { return w.hasOtherKeys(p, slot) }):
		return otherKey, true
	case slices.ContainsFunc(stacks, func(slot int) bool { return w.tampered[slot] }):
		return changedByHand, true
	}
	return replanned, slices.ContainsFunc(p.listStandingReviews(w.moment), func(r review) bool { return r.head == s.head && w.wasReplanned(p, r) })
}

// hasOtherKeys reports whether the requirements or the lock of another key may hold for a stack.
func (w *world) hasOtherKeys(p *pull, slot int) bool {
	key := p.state().head.stacks[slot].key
	if key == w.tip(mainBranch).stacks[slot].key && key == w.baseOf(p).stacks[slot].key && key != "" && p.merge == nil {
		return false
	}
	return slices.ContainsFunc(w.commits, func(c *commit) bool { return c.has(slot) && c.stacks[slot].key != key })
}

// wasReplanned reports whether a pull request has had other plans or another head since a review.
func (w *world) wasReplanned(p *pull, r review) bool {
	for _, s := range p.states {
		if s.since > r.given && s.value.head != r.head {
			return true
		}
	}
	for slot := range slots {
		var seen *savedPlan
		for _, plan := range w.listPlans(p, slot) {
			if plan.finished < r.given && plan.commit == r.head {
				seen = plan
			} else if plan.finished > r.given && (seen == nil || seen.change != plan.change) {
				return true
			}
		}
	}
	return !r.inCalm
}

// expectKeptPlans precedes a push or merge that touches only some stacks. The other pull requests keep their plans.
func (w *world) expectKeptPlans(touched []int, merged *pull) {
	if !w.idle || w.isPending(mainBranch) || w.isPending(envBranch) {
		return
	}
	before := len(w.plans)
	for _, p := range w.pulls {
		related := slices.ContainsFunc(w.listConcerned(p), func(slot int) bool { return slices.Contains(touched, slot) })
		if p == merged || related || !p.state().open || (merged != nil && !w.tip(p.state().base).contains(w.mergeBase(merged.state().head, p.state().head))) {
			continue
		}
		w.expected = append(w.expected, func() {
			w.count("outcome", "unrelated change")
			if slices.ContainsFunc(w.plans[before:], func(plan *savedPlan) bool { return plan.pull == p }) {
				w.violate("needless: plan", "#%d is planned again after an unrelated change", p.number)
			}
		})
	}
}
