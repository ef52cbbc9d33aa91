package servercmd

import (
	"context"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file finds projects, teams and members by name or ID.

// listProjects returns the organisation's projects.
func (r *connection) listProjects(ctx context.Context, in string) ([]v1.Project, error) {
	return listItems[v1.Project](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListProjects{Organisation: in, Paging: p} })
}

func (r *connection) listTeams(ctx context.Context, in string) ([]v1.Team, error) {
	return listItems[v1.Team](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListTeams{Organisation: in, Paging: p} })
}

func (r *connection) listMembers(ctx context.Context, in string) ([]v1.Member, error) {
	return listItems[v1.Member](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListMembers{Organisation: in, Paging: p} })
}

// findProject looks up a project by name or ID.
func (r *connection) findProject(ctx context.Context, in, called string) (v1.Project, error) {
	all, err := r.listProjects(ctx, in)
	for _, p := range all {
		if p.ID == called || strings.EqualFold(p.Name, called) {
			return p, nil
		}
	}
	return v1.Project{}, notFoundError(err, "project", called, in)
}

// findTeam looks up a team by name or ID.
func (r *connection) findTeam(ctx context.Context, in, called string) (v1.Team, error) {
	all, err := r.listTeams(ctx, in)
	for _, t := range all {
		if t.ID == called || strings.EqualFold(t.Name, called) {
			return t, nil
		}
	}
	return v1.Team{}, notFoundError(err, "team", called, in)
}

// findMember looks up a member by name, email address or ID.
func (r *connection) findMember(ctx context.Context, in, called string) (v1.Member, error) {
	all, err := r.listMembers(ctx, in)
	for _, m := range all {
		if matchesMember(m, called) {
			return m, nil
		}
	}
	return v1.Member{}, notFoundError(err, "member", called, in)
}

// notFoundError returns err if listing the objects failed, and otherwise an error that says the named object was not found.
func notFoundError(err error, kind, called, in string) error {
	if err != nil {
		return err
	}
	return problem.New(api.NotFound, "%s %s not found in %s, or you do not have access", kind, page.Visible(called), page.Visible(in)).
		WithHint("assize %s list", kind)
}

// A holder is a user or a team that can have a role.
type holder struct{ id, name string }

// findHolder looks up a user or team by name, email address or ID. An ID is accepted without a lookup, so it needs no
// permission to list members.
func (r *connection) findHolder(ctx context.Context, in, called string) (holder, error) {
	if identity.IsID(identity.UserID, called) || identity.IsID(identity.TeamID, called) {
		return holder{called, called}, nil
	}
	teams, err := r.listTeams(ctx, in)
	if err != nil {
		return holder{}, explainLookupError(err)
	}
	members, err := r.listMembers(ctx, in)
	if err != nil {
		return holder{}, explainLookupError(err)
	}
	var found []holder
	for _, t := range teams {
		if strings.EqualFold(t.Name, called) {
			found = append(found, holder{t.ID, "team " + t.Name})
		}
	}
	for _, m := range members {
		switch {
		case !matchesMember(m, called):
		case m.Invited:
			return holder{}, problem.New(api.Conflict, "%s is invited, and has not signed in yet", page.Visible(called)).
				WithHint("grant the role to a team and add the user to it: assize team add TEAM %s", called)
		default:
			found = append(found, holder{m.User, m.Name})
		}
	}
	switch len(found) {
	case 0:
		return holder{}, problem.New(api.NotFound, "team or member %s not found in %s", page.Visible(called), page.Visible(in)).
			WithHint("see assize team list and assize member list; for a non-member, use the ID from their `assize whoami`")
	case 1:
		return found[0], nil
	}
	return holder{}, problem.New(api.Invalid, "ambiguous name %s: matches both a team and a user", page.Visible(called)).WithHint("use an ID: %s or %s", found[0].id, found[1].id)
}

// matchesMember reports whether called is the member's ID, name or email address.
func matchesMember(m v1.Member, called string) bool {
	return called != "" && (m.ID == called || m.User == called || strings.EqualFold(m.Name, called) || strings.EqualFold(m.Email, called))
}

// explainLookupError adds a hint for a user who may grant roles but not list members.
func explainLookupError(err error) error {
	if code := problem.Code(err); code != api.Forbidden && code != api.NotFound {
		return err
	}
	return problem.New(api.Forbidden, "cannot look up names: you do not have permission to list the organisation's members").
		WithHint("use a user or team ID; users can find theirs with `assize whoami`")
}
