package simtest

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

// This file adds the forge's required checks and its required review to the model. The forge lets Assize's account
// merge regardless, as an exemption does, so only the server's own care keeps the checks.

const (
	ownAccount    = "assize"
	forgeApproval = "one more approval"
)

// requiredCheck returns the state of the check that branch protection requires, which is a success if there is none.
func (w *world) requiredCheck(head *commit, t moment) forge.CheckState {
	switch state := w.reported(head, lintCheck, t); {
	case state == "" && w.Protected:
		return forge.Pending
	case state != "" && (w.Protected || w.GitLab):
		return state
	}
	return forge.Success
}

// lacksForgeReview reports whether the forge still requires its review of a pull request. A push dismisses approvals.
func (w *world) lacksForgeReview(p *pull, t moment) bool {
	return w.ForgeReview != noForgeReview && !slices.ContainsFunc(p.reviews, func(r review) bool {
		stands := r.given <= t && (r.dismissed == 0 || r.dismissed > t)
		return stands && !r.objects && r.user != stranger && r.head == p.states.at(t).head
	})
}

// mayNeedApprovals reports whether the server must assume that the forge counts approvals.
func (s *setup) mayNeedApprovals() bool { return s.Protected || s.GitLab }

// restsOnForgeApproval reports whether only the forge counts the approvals that a plan's destroys have.
func (w *world) restsOnForgeApproval(plan *savedPlan, p *pull, need rules, t moment) bool {
	approves := func(r review) bool {
		ownWork := r.user == p.author || p.hasPusher(r.user, t) || w.askedForOperation(p, r.user)
		return !r.objects && !ownWork && r.head == p.states.at(t).head
	}
	onlyForge := w.mayNeedApprovals() && need.Mergeable && need.Approvals == 0
	return onlyForge && len(plan.listDestroys()) > 0 && slices.ContainsFunc(p.listStandingReviews(t), approves)
}

func (w *world) askedForOperation(p *pull, user string) bool {
	return slices.ContainsFunc(w.requests, func(r *request) bool { return r.pull == p && r.user == user && r.operates() })
}

// A forgeReview says whether the forge requires a review, and who may give it.
type forgeReview int

const (
	noForgeReview forgeReview = iota
	reviewByPerson
	reviewByRule
)

// findRuleHold returns what must keep the rule from starting an apply at a moment, or "".
func (w *world) findRuleHold(p *pull, t moment) string {
	s := p.states.at(t)
	switch {
	case w.requiredCheck(s.head, t) != forge.Success:
		return "consent: required check"
	case w.AutoMerge && (s.blocked || (w.ForgeReview == reviewByPerson && w.lacksForgeReview(p, t))):
		return "truth: stranded apply"
	}
	return ""
}

// checkRuleStart checks that the forge allowed an apply by the rule at some time since the head was pushed. Later
// stacks of the same apply need only that no required check has failed.
func (w *world) checkRuleStart(a apply) {
	hold := ""
	for t := a.at; t > 0 && a.pull.states.at(t).head != nil; t-- {
		if a.pull.states.at(t).head != a.head {
			continue
		}
		if hold = w.findRuleHold(a.pull, t); hold == "" {
			return
		}
	}
	if hold != "" {
		w.violate(hold, "the rule has applied %s, although the forge would not merge it", a.key)
	}
}

// checkMergedChecks runs after an automatic merge by a pass that began at a moment.
func (w *world) checkMergedChecks(p *pull, began moment) {
	for t := began; t <= w.moment; t++ {
		if w.requiredCheck(p.state().head, t) == forge.Success {
			return
		}
	}
	w.violate("consent: required check", "#%d is merged, although a required check has not passed", p.number)
}

// checkOwnReview checks that no approval by Assize outlives a failed merge. A restore can lose its record.
func (w *world) checkOwnReview(p *pull) {
	stands := func(r review) bool { return r.user == ownAccount && r.dismissed == 0 }
	if p.state().open && len(w.restores) == 0 && slices.ContainsFunc(p.reviews, stands) {
		w.violate("consent: supplied review", "#%d is open, and still has Assize's approval", p.number)
	}
}

func (c client) ForeseeMerge(_ context.Context, pr forge.PullRequest, _ string, status forge.MergeStatus) (forge.MergeOutlook, error) {
	c.checkRuleExists()
	outlook := forge.MergeOutlook{Unmet: slices.Clone(status.Unmet)}
	if c.lacksForgeReview(c.pulls[pr.Number-1], c.moment) {
		outlook = forge.MergeOutlook{Unmet: append(outlook.Unmet, forgeApproval), Approval: forgeApproval, Account: ownAccount}
	}
	return outlook, c.callForge()
}

func (c client) Approve(_ context.Context, pr forge.PullRequest, _ string) error {
	p := c.pulls[pr.Number-1]
	return c.writeForge(func() {
		if c.ForgeReview != reviewByRule || !c.hadRule(func(q routine) bool { return q.allows(p.author) }) {
			c.violate("consent: supplied review", "Assize approves #%d without a rule that says so", p.number)
		}
		c.logf("Assize approves #%d", p.number)
		c.count("outcome", "reviewed by a rule")
		p.reviews = append(p.reviews, review{user: ownAccount, head: c.lookUp(pr.Head), given: c.nextMoment()})
		c.touchPull(p)
	})
}

func (c client) WithdrawApproval(_ context.Context, number int, _ string) error {
	p := c.pulls[number-1]
	return c.writeForge(func() {
		for i, r := range p.reviews {
			if r.user == ownAccount && r.dismissed == 0 {
				c.logf("Assize withdraws its approval of #%d", number)
				p.reviews[i].dismissed = c.nextMoment()
				c.touchPull(p)
			}
		}
	})
}

// The checker excuses much when it is in doubt, so it might miss these.
func TestRuleHeedsTheForge(t *testing.T) {
	for _, tt := range []struct {
		steps  string
		review forgeReview
		merged bool
	}{
		{steps: "push variant=7"},
		{steps: "push variant=7; lint variant=2"},
		{steps: "push variant=7; lint", merged: true},
		{steps: "push variant=7; lint variant=2; lint", merged: true},
		{steps: "push variant=7; block; lint"},
		{steps: "push variant=7; block; lint; block", merged: true},
		{steps: "push variant=7; lint", review: reviewByPerson},
		{steps: "push variant=7; lint; approve user=fay", review: reviewByPerson, merged: true},
		{steps: "push variant=7; lint", review: reviewByRule, merged: true},
		{steps: "push variant=7; lint variant=2", review: reviewByRule},
	} {
		s := setup{AutoMerge: true, Protected: true, ForgeReview: tt.review, Routine: namedApply, Rules: rules{Approvals: 1}}
		w := newWorld(s, newMemory, &observer{log: &strings.Builder{}})
		w.takeSteps(tt.steps+"; wait", net)
		if w.failed() || (w.pulls[0].merge != nil) != tt.merged || (len(w.applies) > 0) != tt.merged {
			t.Errorf("after %+v, the pull request must be applied and merged, or neither:\n%s", tt, w.log)
		}
	}
}
