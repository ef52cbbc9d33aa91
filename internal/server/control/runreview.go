package control

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// reviewOptions returns the options for showing a run's plans. A user who may read runs sees the changed values, as in
// the log. Unchanged values require permission to read the state. All of the plans must have been given the same
// secrets.
func reviewOptions(r *postgres.Run, plans ...*plan.Plan) review.Options {
	// Only distinctive secrets are scrubbed as text. The plans mask secrets with common values themselves, because they
	// can tell a copy of a secret from a coincidence.
	return review.Options{State: r.May(identity.StateRead), Folds: true, Scrub: plan.Scrubber(plans[0].Given().Distinctive(), plans...)}
}

// ReviewPlan returns the masked changes of a run that the caller has read.
func (c *Control) ReviewPlan(ctx context.Context, r *postgres.Run, verdicts []api.Verdict) ([]review.Item, error) {
	release, err := c.Heavy(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	p, err := c.reviewablePlan(ctx, r)
	if err != nil {
		return nil, err
	}
	options := reviewOptions(r, p)
	options.CodeDiffs = r.CodeDiffs
	return review.Items(p, verdicts, options), nil
}

// RunChanges returns the masked addresses of a run's changes, destroys and replacements first.
func (c *Control) RunChanges(ctx context.Context, who identity.Principal, id string) (v1.RunChanges, error) {
	r, err := c.Run(ctx, who, id)
	if err != nil {
		return v1.RunChanges{}, err
	}
	items, err := c.ReviewPlan(ctx, r, nil)
	out := v1.RunChanges{Destroy: r.Request.Destroy}
	for _, it := range items {
		if it.Kind() != "unchanged" {
			out.Changes = append(out.Changes, v1.PlannedChange{Address: it.Address, Action: strings.Join(it.Kinds, ","), Cause: it.Cause})
		}
	}
	return out, err
}

// ComparePlans returns the masked differences between two runs that the caller has read.
func (c *Control) ComparePlans(ctx context.Context, earlier, r *postgres.Run) ([]review.Item, error) {
	release, err := c.Heavy(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	first, err := c.reviewablePlan(ctx, earlier)
	if err != nil {
		return nil, err
	}
	second, err := c.reviewablePlan(ctx, r)
	if err != nil {
		return nil, err
	}
	first, second = first.WithSecrets(second.Given()), second.WithSecrets(first.Given())
	return review.Since(first, second, reviewOptions(r, first, second)), nil
}

// LastApprovedRun returns the latest of the stack's 50 runs before r that a person
// approved or that began to apply, or nil.
func (c *Control) LastApprovedRun(ctx context.Context, who identity.Principal, r *postgres.Run) (*postgres.Run, error) {
	var earlier []*postgres.Run
	err := c.View(ctx, func(v *postgres.View) (err error) {
		earlier, _, err = v.Runs(ctx, who, postgres.RunQuery{Stack: r.Stack.ID, Before: r.Position, Limit: 50})
		return err
	})
	for _, e := range earlier {
		if e.Granted != nil || slices.ContainsFunc(e.Approvals, func(a gate.Approval) bool { return !a.Automatic }) {
			return e, err
		}
	}
	return nil, err
}

// ApproverTeams returns the names of the teams in a run's approval rule.
func (c *Control) ApproverTeams(ctx context.Context, who identity.Principal, r *postgres.Run) (names []string, err error) {
	var teams []postgres.Team
	err = c.View(ctx, func(v *postgres.View) error {
		teams, err = v.Teams(ctx, who, r.Organisation.ID)
		return err
	})
	for _, t := range teams {
		if slices.Contains(r.Now.Rule.Teams, t.ID) {
			names = append(names, t.Name)
		}
	}
	return names, err
}
