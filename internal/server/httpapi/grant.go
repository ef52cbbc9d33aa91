package httpapi

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) grantEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("Get the caller's identity and roles", "", s.showCaller),
		newEndpoint("List the visible grants on an organisation, project or stack", identity.StackRead, s.listGrants),
		newEndpoint("Grant a role no higher than the caller's; requires project:admin on a project and organisation:grant on the organisation", identity.StackAdmin, s.giveGrant),
		newEndpoint("Revoke a role; requires the same permissions as granting it", identity.StackAdmin, s.takeGrant),
		newEndpoint("List site administrators", identity.SiteAdmin, s.listAdministrators),
		newEndpoint("Add a site administrator", identity.SiteAdmin, s.appointAdministrator),
		newEndpoint("Remove a site administrator", identity.SiteAdmin, s.dismissAdministrator),
	}
}

func grantDocument(s postgres.HeldRole) v1.Grant {
	g := v1.Grant{Role: string(s.Role), Holder: v1.Holder{Kind: "token", ID: s.Holder, Name: s.Called}, Permissions: []string{}, Differences: s.Differences(),
		Place: v1.Place{Organisation: v1.Named{ID: s.Scope.Organisation, Name: s.Organisation}}}
	switch {
	case identity.IsID(identity.UserID, s.Holder):
		g.Holder.Kind = "user"
	case identity.IsID(identity.TeamID, s.Holder):
		g.Holder.Kind = "team"
	}
	if s.Scope.Project != "" {
		g.Place.Project = &v1.Named{ID: s.Scope.Project, Name: s.Project}
	}
	if s.Scope.Stack != "" {
		g.Place.Stack = &v1.Named{ID: s.Scope.Stack, Name: s.Stack}
	}
	for _, p := range s.Permissions().List() {
		g.Permissions = append(g.Permissions, string(p))
	}
	return g
}

// heldRoleKey returns a role's sort key: organisation roles first, and a project's roles before those of its
// stacks.
func heldRoleKey(s postgres.HeldRole) string {
	return strings.Join([]string{strings.ToLower(s.Organisation), strings.ToLower(s.Project), strings.ToLower(s.Stack), strings.ToLower(s.Called), s.Holder}, "/")
}

func (s *server) showCaller(ctx context.Context, who identity.Principal, _ v1.Whoami) (v1.Caller, error) {
	doc := v1.Caller{Kind: string(who.Kind), ID: who.ID, Name: who.Name, Organisation: who.Organisation, Grants: []v1.Grant{}}
	var all []postgres.HeldRole
	err := s.control.View(ctx, func(v *postgres.View) (err error) {
		if who.Kind == identity.Person {
			user, err := v.User(ctx, who)
			if err != nil {
				return err
			}
			doc.Email, doc.SiteAdmin = user.Email, user.SiteAdmin
		}
		all, err = v.HeldRoles(ctx, who)
		return err
	})
	slices.SortFunc(all, func(a, b postgres.HeldRole) int { return strings.Compare(heldRoleKey(a), heldRoleKey(b)) })
	for _, s := range all {
		doc.Grants = append(doc.Grants, grantDocument(s))
	}
	return doc, err
}

// A scopePath is a scope as a request names it.
type scopePath struct{ organisation, project, stack string }

// resolveScope returns the scope that p names. A project or stack of another organisation is reported as not found.
func (p scopePath) resolveScope(ctx context.Context, v *postgres.View, who identity.Principal) (identity.Scope, error) {
	o, err := v.Home(ctx, who, p.organisation)
	if err != nil {
		return identity.Scope{}, err
	}
	at := identity.Scope{Organisation: o.ID}
	switch {
	case p.project != "" && p.stack != "":
		return at, problem.New(api.Invalid, "project and stack cannot both be set").WithHint("specify only the stack; it determines the project")
	case p.stack != "":
		k, err := v.Stack(ctx, who, p.stack)
		if err == nil && k.Organisation != o.ID {
			err = otherOrganisationError()
		}
		return identity.Scope{Organisation: o.ID, Project: k.Project, Stack: k.ID}, err
	case p.project != "":
		j, err := v.Project(ctx, who, p.project)
		if err == nil && j.Organisation != o.ID {
			err = otherOrganisationError()
		}
		return identity.Scope{Organisation: o.ID, Project: j.ID}, err
	}
	return at, nil
}

// otherOrganisationError returns the error for another organisation's resource.
func otherOrganisationError() *problem.Error {
	return problem.New(api.NotFound, "resource not found in this organisation, or you do not have access")
}

func (s *server) listGrants(ctx context.Context, who identity.Principal, in v1.ListGrants) (v1.Page[v1.Grant], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.Grant]{}, err
	}
	var all []postgres.HeldRole
	err = s.control.View(ctx, func(v *postgres.View) error {
		at, err := scopePath{in.Organisation, in.Project, in.Stack}.resolveScope(ctx, v, who)
		if err != nil {
			return err
		}
		all, err = v.Grants(ctx, who, at)
		return err
	})
	return buildPage(c, itemsAfter(c, all, heldRoleKey), heldRoleKey, grantDocument), err
}

func (s *server) giveGrant(ctx context.Context, who identity.Principal, in v1.GiveGrant) (v1.Grant, error) {
	var given postgres.HeldRole
	err := s.control.Update(ctx, func(u *postgres.Update) error {
		at, err := scopePath{in.Organisation, in.Project, in.Stack}.resolveScope(ctx, &u.View, who)
		if err != nil {
			return err
		}
		if err := control.CheckRoleHolder(in.Holder); err != nil {
			return err
		}
		g, err := identity.ParseGrant(in.Role, at)
		if err != nil {
			return err
		}
		if err := u.Grant(ctx, who, in.Holder, g); err != nil {
			return err
		}
		all, err := u.Grants(ctx, who, at)
		for _, s := range all {
			if s.Holder == in.Holder && s.Grant == g {
				given = s
			}
		}
		return err
	})
	return grantDocument(given), err
}

func (s *server) takeGrant(ctx context.Context, who identity.Principal, in v1.TakeGrant) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error {
		at, err := scopePath{in.Organisation, in.Project, in.Stack}.resolveScope(ctx, &u.View, who)
		if err != nil {
			return err
		}
		if err := control.CheckRoleHolder(in.Holder); err != nil {
			return err
		}
		g, err := identity.ParseGrant(in.Role, at)
		if err != nil {
			return err
		}
		return u.Revoke(ctx, who, in.Holder, g)
	})
}

func (s *server) listAdministrators(ctx context.Context, who identity.Principal, in v1.ListAdministrators) (v1.Page[v1.Principal], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.Principal]{}, err
	}
	var all []identity.Principal
	err = s.control.View(ctx, func(v *postgres.View) (err error) {
		all, err = v.Administrators(ctx, who)
		return err
	})
	key := func(p identity.Principal) string { return strings.ToLower(p.Name) + "/" + p.ID }
	return buildPage(c, itemsAfter(c, all, key), key, principalDocument), err
}

func (s *server) appointAdministrator(ctx context.Context, who identity.Principal, in v1.AppointAdministrator) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.SetSiteAdmin(ctx, who, in.User, true) })
}

func (s *server) dismissAdministrator(ctx context.Context, who identity.Principal, in v1.DismissAdministrator) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.SetSiteAdmin(ctx, who, in.User, false) })
}
