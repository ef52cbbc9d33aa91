package postgres

import (
	"context"
	"encoding/json"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

const sqlApproverTeams = `
	SELECT array(SELECT t.team_id FROM team_memberships t JOIN memberships m ON m.id = t.membership
		WHERE m.user_id = @user AND m.organisation = @organisation ORDER BY 1)`

// gateConditions returns the facts that the gate needs about a run. They treat the principal who as a possible
// approver.
func (v *View) gateConditions(ctx context.Context, who identity.Principal, r *Run) (run.Conditions, error) {
	now := r.Now
	now.Approvers = map[string][]string{}
	if r.Request.Destroy {
		settings, err := r.Stack.RunSettings()
		if err != nil {
			return now, err
		}
		if !settings.AllowDestroyPlan {
			now.Ban = new(run.ForbiddenDestroy())
		}
	}
	if r.Status != run.Planned && r.Status != run.Ready {
		return now, nil
	}
	candidates := map[string]identity.Principal{who.ID: who, r.Creator.ID: r.Creator}
	for _, a := range r.Approvals {
		candidates[a.By.ID] = a.By
	}
	for id, p := range candidates {
		if p.Kind == identity.Person { // an approval counts if the user has the role, whichever credential they approved with
			p.SSO = id != who.ID || who.SSO
		}
		grants, err := v.grantsOf(ctx, p)
		if err != nil {
			return now, err
		}
		if p.Kind != identity.Server && !identity.Allowed(grants, identity.RunApply, r.Stack.scope()) {
			continue
		}
		var teams []string
		if len(now.Rule.Teams) > 0 {
			if err := v.tx.QueryRow(ctx, sqlApproverTeams, pgx.NamedArgs{"user": id, "organisation": r.Stack.Organisation}).Scan(&teams); err != nil {
				return now, err
			}
		}
		now.Approvers[id] = teams
	}
	return now, nil
}

// A storedRule records that authors may approve, and not the opposite. Earlier releases stored "no_self_approval": false
// as the default, so that value is no choice.
type storedRule struct {
	Required     int      `json:"required"`
	Teams        []string `json:"teams,omitempty"`
	AllowAuthors bool     `json:"allow_self_approval,omitempty"`
}

func (r storedRule) requirement() gate.ApprovalRequirement {
	return gate.NewApprovalRequirement(r.Required, r.Teams, r.AllowAuthors)
}

const sqlApprovalRule = `
	SELECT coalesce((SELECT rule FROM approval_rules WHERE stack = @stack), '{}')`

// ApprovalRule returns the rule of a stack.
func (v *View) ApprovalRule(ctx context.Context, who identity.Principal, stack string) (rule gate.ApprovalRequirement, err error) {
	if _, err := v.Stack(ctx, who, stack); err != nil {
		return rule, err
	}
	var stored storedRule
	err = v.tx.QueryRow(ctx, sqlApprovalRule, pgx.NamedArgs{"stack": stack}).Scan(&stored)
	return stored.requirement(), err
}

const sqlStacksApprovedBy = `
	SELECT array(SELECT s.id FROM stacks s JOIN approval_rules a ON a.stack = s.id
		WHERE s.organisation = @organisation AND a.rule->'teams' @> to_jsonb(@team::text))`

// StacksApprovedBy returns the IDs of the stacks whose approval rule names a team.
func (v *View) StacksApprovedBy(ctx context.Context, who identity.Principal, team string) (ids []string, _ error) {
	t, err := v.readTeam(ctx, team)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, teamCall(who, "team:read", identity.TeamAdmin, t)); err != nil {
		return nil, err
	}
	err = v.tx.QueryRow(ctx, sqlStacksApprovedBy, pgx.NamedArgs{"organisation": t.Organisation, "team": team}).Scan(&ids)
	return ids, err
}

const sqlSetApprovalRule = `
	INSERT INTO approval_rules (stack, rule) SELECT @stack, @rule
	WHERE NOT EXISTS (SELECT unnest(@teams::text[]) EXCEPT SELECT id FROM teams WHERE organisation = @organisation)
	ON CONFLICT (stack) DO UPDATE SET rule = excluded.rule`

// SetApprovalRule replaces the rule of a stack, also for runs that are waiting.
func (u *Update) SetApprovalRule(ctx context.Context, who identity.Principal, stack string, rule gate.ApprovalRequirement) error {
	s, err := u.readStack(ctx, stack)
	if err != nil {
		return err
	}
	text, err := json.Marshal(rule)
	if err != nil {
		return err
	}
	c := stackCall(who, "stack:approval_rule", identity.PolicyAdmin, s)
	c.detail["rule"] = string(text)
	err = u.guardChange(ctx, c, func() error {
		if err := rule.Validate(); err != nil {
			return err
		}
		stored, _ := json.Marshal(storedRule{rule.Required, rule.Teams, rule.AllowsAuthors()}) // cannot fail for these types
		tag, err := u.tx.Exec(ctx, sqlSetApprovalRule, pgx.NamedArgs{"stack": stack, "rule": json.RawMessage(stored), "teams": rule.Teams, "organisation": s.Organisation})
		if err == nil && tag.RowsAffected() == 0 {
			return problem.New(api.Invalid, "invalid approval rule: a team is not in the stack's organisation").WithAction(problem.ListTeams.Action())
		}
		return err
	})
	if err != nil {
		return err
	}
	return u.reconsiderRuns(ctx, stack)
}

const sqlRunsInReview = `
	SELECT array(SELECT id FROM runs WHERE stack = @stack AND ended_at IS NULL AND stage IN ('needs_override', 'needs_approval') ORDER BY position)`

func (u *Update) reconsiderRuns(ctx context.Context, stack string) error {
	var ids []string
	err := u.tx.QueryRow(ctx, sqlRunsInReview, pgx.NamedArgs{"stack": stack}).Scan(&ids)
	for i := 0; err == nil && i < len(ids); i++ {
		_, err = u.ChangeRun(ctx, Server(), ids[i], "", "", func(r *Run, by run.Actor) error {
			r.Reconsider(by, r.Now)
			return nil
		})
	}
	return err
}
