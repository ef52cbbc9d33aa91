package migrate

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// readApprovalRule returns the rule of a stack on an Assize server, with names in place of team IDs.
func (r *reader) readApprovalRule(ctx context.Context, stack string) (*v1.ApprovalRule, error) {
	var settings v1.RunSettings
	if err := r.source.GetNative(ctx, joinPath("stacks", stack, "run-settings"), &settings); err != nil || settings.Approvals == nil {
		return nil, err
	}
	for i, id := range settings.Approvals.Teams {
		team, err := r.source.Get(ctx, joinPath("teams", id))
		switch {
		case err == nil:
			settings.Approvals.Teams[i] = team.Name()
		case !isHidden(err): // a team that the source hides keeps its ID, which matches no team at the destination
			return nil, err
		}
	}
	return settings.Approvals, nil
}

func (p *pass) copyApprovalRule(ctx context.Context, w *container, stack string) error {
	if w.approvals == nil {
		return nil
	}
	have := v1.RunSettings{Approvals: &v1.ApprovalRule{}}
	if !p.isNew(stack) {
		if err := p.destination.Ask(ctx, v1.ShowRunSettings{Stack: stack}, &have); err != nil {
			return err
		}
	}
	if isEmptyRule(w.approvals) && isEmptyRule(have.Approvals) {
		return nil
	}
	rule := *w.approvals
	// Missing teams fail only the write, because in a dry run they have not been created yet.
	teams, unresolved := p.findTeamIDs(ctx, rule.Teams)
	rule.Teams = teams
	write := func() error {
		if unresolved != nil {
			return unresolved
		}
		return p.destination.Ask(ctx, v1.ChangeRunSettings{Stack: stack, RunSettings: v1.RunSettings{Approvals: &rule}}, nil)
	}
	key := p.journalKey(kindApproval, stack)
	if isEmptyRule(have.Approvals) {
		return p.createPart(key, stack, kindApproval, w.Name(), write)
	}
	p.remember(key, stack)
	var different []string
	if rule.Required != have.Approvals.Required {
		different = append(different, "approvals")
	}
	if rule.AllowSelfApproval != have.Approvals.AllowSelfApproval {
		different = append(different, "no-self-approval")
	}
	if unresolved != nil || !slices.Equal(teams, slices.Sorted(slices.Values(have.Approvals.Teams))) {
		different = append(different, "approver-teams")
	}
	return p.replaceIfAllowed(kindApproval, w.Name(), different, write)
}

func isEmptyRule(r *v1.ApprovalRule) bool {
	return r.Required == 0 && len(r.Teams) == 0
}

// findTeamIDs returns the sorted IDs that the destination's own API has for the named teams.
func (p *pass) findTeamIDs(ctx context.Context, names []string) ([]string, error) {
	if len(names) == 0 {
		return nil, nil
	}
	request := func(paging v1.Paging) httpbind.Request {
		return v1.ListTeams{Organisation: p.destination.Organisation, Paging: paging}
	}
	byName := map[string]string{}
	for team, err := range client.All[v1.Team](ctx, p.destination.Client, request) {
		if err != nil {
			return nil, err
		}
		byName[strings.ToLower(team.Name)] = team.ID
	}
	var ids []string
	for _, name := range names {
		id := byName[strings.ToLower(name)]
		if id == "" {
			return nil, problem.New(api.NotFound, "its approver team %s has not been copied", name).WithHint("correct the rule at the source with assize stack set --approver-teams")
		}
		ids = append(ids, id)
	}
	slices.Sort(ids)
	return ids, nil
}
