package run

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Conditions are the gate's facts that can change while a run waits.
type Conditions struct {
	State     Snapshot
	Rule      gate.ApprovalRequirement
	Approvers map[string][]string // the current teams of each approver who may still apply, by the approver's ID

	Ban *problem.Notice // why the run may no longer be applied, whoever approves it; usually nil
}

// Review returns the run's approvals with the rule that applies to them.
func (r *Remote) Review(now Conditions) gate.Review {
	if r.Granted != nil {
		return *r.Granted
	}
	return gate.Review{Rule: now.Rule, Authors: r.Authors, Approvals: r.Approvals, Approvers: now.Approvers, Held: r.Rollout != nil && !r.Rollout.Released}
}

// Facts returns the gate's input. Once the apply is granted, it returns the facts as they were at the grant.
func (r *Remote) Facts(now Conditions, at time.Time) gate.Facts {
	if r.Granted != nil {
		now.State, at = r.Before, r.Time(string(StageApplying))
	}
	return gate.Facts{Warrant: r.Warrant, Now: r.buildBinding(now.State), Policies: len(r.Policies), Verdicts: r.Warrant.Verdicts,
		StackDir: r.Warrant.Place, Overrides: r.Overrides, At: at, Review: new(r.Review(now))}
}

// ForbiddenDestroy returns the notice that blocks the apply of a destroy plan, if the stack's settings have disallowed
// destroys since the plan was made.
func ForbiddenDestroy() problem.Notice {
	return problem.Notice{What: "destroy", Message: "the stack no longer allows destroy plans"}.
		WithAction(problem.SetStack.For("STACK", "--allow-destroy"))
}

// Blockers returns the gate's reasons against a run that is in review.
func (r *Remote) Blockers(now Conditions, at time.Time) []problem.Notice {
	if !r.Stage.Reviewable() {
		return nil
	}
	if now.Ban != nil {
		return []problem.Notice{*now.Ban}
	}
	refusals := gate.Decide(r.Facts(now, at)).Refusals()
	for i, refusal := range refusals {
		if refusal.What == "override" {
			refusals[i] = refusal.WithAction(problem.OverrideRun.For(r.ID, "--justification", "TEXT"))
		} else if refusal.What != "approval" {
			refusals[i] = refusal.WithHint("start a new run")
		} else if r.Request.AfterRestore && refusal.Code != gate.HeldByRollout {
			refusals[i].Message += "; the server was restored from a backup and may already have applied these changes, so first check that the state is current"
		} else if now.Rule.Required == 0 && refusal.Code != gate.HeldByRollout {
			refusals[i].Message += r.explainHold()
		}
	}
	return refusals
}

const heldForSharedObjects = "auto-apply does not cover a plan that destroys an object of another stack"

// explainHold returns a clause that says why a run needs manual confirmation despite the stack's auto-apply setting, or
// "".
func (r *Remote) explainHold() string {
	const held = "; auto-apply does not cover this triggered run, because "
	switch q := r.Request; {
	case r.AutoApply && r.Shared.Destroys:
		return "; " + heldForSharedObjects
	case q.Source != FromTrigger || r.AutoApply:
	case q.AutoApply != nil && !*q.AutoApply:
		return held + "it could destroy what a failed or targeted apply of other files, or the link's earlier source, created"
	case !r.CreatorMayApply:
		return held + "its configuration has not been applied yet"
	}
	return ""
}

func (r *Remote) beginReview(by Actor, now Conditions, url string) {
	if r.AutoApply && !r.Shared.Destroys {
		a := r.newApproval(Actor{r.Creator, by.At})
		a.Automatic = true
		r.Approvals = append(r.Approvals, a)
	}
	r.decideStage(by, now)
	if r.Stage.Final() {
		return
	}
	r.LogEnds[PhasePlan] = ""
	if n := now.Rule.Required; n > 0 {
		r.LogEnds[PhasePlan] = fmt.Sprintf("\nThis run needs %s before it applies:\n  %s\nAn approver can also run:\n  assize run approve %s\n", problem.Count(n, "approval", "approvals"), url, r.ID)
	} else if r.AutoApply && r.Shared.Destroys {
		r.LogEnds[PhasePlan] = fmt.Sprintf("\nThis run needs confirmation, because %s:\n  %s\n  assize run approve %s\n", heldForSharedObjects, url, r.ID)
	}
}

// decideStage asks the gate and enters the stage that its decision implies.
func (r *Remote) decideStage(by Actor, now Conditions) gate.Decision {
	if now.Ban != nil {
		r.endRun(StageDiscarded, by, problem.Notice{Message: now.Ban.Message})
		return gate.Decision{}
	}
	d := gate.Decide(r.Facts(now, by.At))
	stage := StageApplyQueued
	for _, refusal := range d.Refusals() {
		switch {
		case refusal.What == "override":
			stage = StageNeedsOverride
		case refusal.What != "approval":
			r.endRun(StageDiscarded, by, problem.Notice{Message: "the plan is stale: " + refusal.Message, Hint: "start a new run"})
			return d
		case stage == StageApplyQueued:
			stage = StageNeedsApproval
		}
	}
	r.enterStage(stage, by)
	return d
}

// Reconsider asks the gate again about a run in review, after its conditions changed.
func (r *Remote) Reconsider(by Actor, now Conditions) {
	if r.Stage.Reviewable() {
		r.decideStage(by, now)
	}
}

func (r *Remote) newApproval(by Actor) gate.Approval {
	return gate.Approval{By: by.Principal, At: by.At, Plan: r.Warrant.Binding.Plan, Composition: gate.CompositionDigest(r.Warrant)}
}

// Approve is [Remote.Confirm] for an approval that must count towards the stack's rule.
// planDigest is the plan that the approver reviewed, or "".
func (r *Remote) Approve(by Actor, now Conditions, planDigest, comment string) error {
	if err := r.requireStage("approve", StageNeedsOverride, StageNeedsApproval); err != nil {
		return err
	}
	if planDigest != "" && planDigest != r.Warrant.Binding.Plan {
		return problem.New(api.Stale, "run %s has a different plan digest", r.ID).WithAction(problem.ShowRun.For(r.ID))
	}
	if why := r.Review(now).Ineligible(by.Principal); why != "" {
		return problem.New(api.Refused, "cannot approve run %s: %s", r.ID, why).WithHint("ask an eligible reviewer to approve it; see docs/reference/runs.md#approvals")
	}
	return r.Confirm(by, now, comment)
}

// Confirm records a user's approval of the run, and queues the apply if the gate then allows it.
func (r *Remote) Confirm(by Actor, now Conditions, comment string) error {
	if r.Rollout != nil && now.Rule.Required == 0 {
		return problem.New(api.Refused, "cannot approve run %s: %s", r.ID, gate.Held().Message).WithHint("%s", gate.Held().Hint)
	}
	if slices.ContainsFunc(r.Approvals, func(a gate.Approval) bool { return a.By.ID == by.ID && !a.Automatic }) && !r.Stage.Final() {
		r.Reconsider(by, now)
		return nil // this user has already approved; succeed, because clients repeat the request after a lost response
	}
	if err := r.requireStage("approve", StageNeedsOverride, StageNeedsApproval); err != nil {
		return err
	}
	if err := r.recordRepeatable("approved", by, comment); err != nil {
		return err
	}
	r.Approvals = append(r.Approvals, r.newApproval(by))
	r.decideStage(by, now)
	return nil
}

// Override waives the soft failure with the given result digest.
func (r *Remote) Override(by Actor, now Conditions, result, justification string, expires time.Time) error {
	return r.overridePolicies(by, now, gate.Grant{Results: []string{result}, Justification: justification, Expires: expires})
}

// OverrideAll waives all soft policy failures for a client of the Terraform Cloud API, which sends no justification.
// With -auto-approve, tofu and terraform send this request without asking anyone. If one of them is the client
// (fromTool), the run must therefore have been created to prompt, which only a cloud block reports.
func (r *Remote) OverrideAll(by Actor, now Conditions, fromTool bool) error {
	prompts := r.Request.AutoApply != nil && !*r.Request.AutoApply
	if soft := r.SoftFailures(); len(soft) > 0 && fromTool && !prompts {
		return problem.New(api.Refused, "the mandatory policy %s cannot be overridden by -auto-approve or the remote backend", soft[0].Policy).
			WithAction(problem.OverrideRun.For(r.ID, "--justification", "TEXT"))
	}
	return r.overridePolicies(by, now, gate.Grant{Justification: "OpenTofu CLI soft policy override", Expires: by.At.Add(15 * time.Minute)})
}

func (r *Remote) overridePolicies(by Actor, now Conditions, g gate.Grant) error {
	if err := r.requireStage("override a policy of", StageNeedsOverride, StageNeedsApproval); err != nil {
		return err
	}
	if len(r.SoftFailures()) == 0 {
		return problem.New(api.Refused, "run %s needs no override", r.ID).WithAction(problem.ApproveRun.For(r.ID))
	}
	if by.Kind == identity.Bearer {
		return problem.New(api.Refused, "an override must come from a user, not a team or organisation token").
			WithAction(problem.OverrideRun.For(r.ID, "--justification", "TEXT").Between("ask a maintainer to run: ", ""))
	}
	g.Actor = fmt.Sprintf("%.150s", cmp.Or(by.Name, by.ID))
	if by.ID != "" { // append the user's ID, unless the actor is a policy owner on the forge, who has no user on the server
		g.Actor += " (" + by.ID + ")"
	}
	overridden, err := gate.Override(r.Warrant, g, by.At)
	if err != nil {
		return err
	}
	if err := r.recordRepeatable("overridden", by, g.Justification); err != nil {
		return err
	}
	r.Overrides = append(r.Overrides, overridden.Overrides...)
	r.decideStage(by, now)
	return nil
}

// GrantApply checks the gate one last time, and starts the run's apply if the gate allows it. If the gate refuses, the
// run returns to review or is discarded, and Granted stays nil.
func (r *Remote) GrantApply(by Actor, now Conditions) error {
	if err := r.requireStage("apply", StageApplyQueued); err != nil {
		return err
	}
	d := r.decideStage(by, now)
	if !d.Allowed() {
		return nil
	}
	if err := r.BeginApply(d); err != nil {
		return err
	}
	r.Granted = new(r.Review(now))
	r.Granted.Approvers = maps.Clone(now.Approvers)
	maps.DeleteFunc(r.Granted.Approvers, func(id string, _ []string) bool {
		return !slices.ContainsFunc(r.Approvals, func(a gate.Approval) bool { return a.By.ID == id })
	})
	r.enterStage(StageApplying, by)
	return nil
}
