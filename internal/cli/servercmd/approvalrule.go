package servercmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// mergeApprovalRule returns a stack's approval rule with the changes from the command's flags, or nil if
// no approval flag was given.
func (r *connection) mergeApprovalRule(cmd *cobra.Command, rule, flags v1.ApprovalRule) (*v1.ApprovalRule, error) {
	changed := cmd.Flags().Changed
	if !slices.ContainsFunc([]string{"approvals", "approver-teams", "no-self-approval"}, changed) {
		return nil, nil
	}
	if changed("approvals") {
		if rule.Required = flags.Required; rule.Required == 0 {
			rule = v1.ApprovalRule{}
		}
	}
	if changed("no-self-approval") {
		rule.NoSelfApproval, rule.AllowSelfApproval = flags.NoSelfApproval, !flags.NoSelfApproval
	}
	if changed("approver-teams") {
		rule.Teams = nil
	}
	for _, name := range flags.Teams {
		in, err := r.ResolveOrganisation(cmd.Context())
		if err != nil {
			return nil, err
		}
		t, err := r.findTeam(cmd.Context(), in, name)
		if err != nil {
			return nil, err
		}
		rule.Teams = append(rule.Teams, t.ID)
	}
	return &rule, nil
}

// nameTeams replaces team IDs with names. It keeps the ID of a team that the user cannot list.
func (r *connection) nameTeams(ctx context.Context, ids []string) []string {
	names := slices.Clone(ids)
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return names
	}
	teams, _ := r.listTeams(ctx, in)
	for _, t := range teams {
		if i := slices.Index(ids, t.ID); i >= 0 {
			names[i] = t.Name
		}
	}
	return names
}

// relaxesApprovals reports whether the rule next is weaker than the rule old, so that approvals which were not
// enough could now be enough.
func relaxesApprovals(old, next v1.ApprovalRule) bool {
	isNewTeam := func(id string) bool { return !slices.Contains(old.Teams, id) }
	moreTeams := len(old.Teams) > 0 && (len(next.Teams) == 0 || slices.ContainsFunc(next.Teams, isNewTeam))
	return next.Required < old.Required || old.NoSelfApproval && next.AllowSelfApproval || moreTeams
}

// confirmRelaxedApprovals lists the waiting runs that a weaker approval rule may apply at once. On a terminal,
// it asks for confirmation.
func (g *globals) confirmRelaxedApprovals(ctx context.Context, r *connection, s v1.Stack, yes bool) error {
	waiting, err := listItems[v1.Run](ctx, r, 0, func(p v1.Paging) httpbind.Request {
		return v1.ListRuns{Stack: s.ID, Status: string(run.StageNeedsApproval), Paging: p}
	})
	if err != nil || len(waiting) == 0 {
		return err
	}
	fmt.Fprintln(g.Err, "These runs wait for approval. Any that is confirmed and satisfies the new rule is applied at once:")
	for _, x := range waiting {
		fmt.Fprintf(g.Err, "  %s  %s\n", page.Visible(x.ID), runChanges(x))
	}
	if yes || !g.CanPrompt() || g.Confirm(ctx, "Change the rule?") {
		return nil
	}
	return problem.New(api.Refused, "the settings of %s were not changed", s.Name).WithHint("pass --yes, or first remove the runs with assize run discard")
}
