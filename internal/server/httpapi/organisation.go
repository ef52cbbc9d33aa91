package httpapi

import (
	"context"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) organisationEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List the caller's organisations", "", s.listOrganisations),
		newCreateEndpoint("Create an organisation owned by the caller", identity.SiteAdmin, s.createOrganisation),
		newEndpoint("Get an organisation by name", identity.OrganisationRead, s.showOrganisation),
		newEndpoint("Delete an organisation and its contents; fails while a stack has state", identity.OrganisationAdmin, s.deleteOrganisation),
		newEndpoint("List the projects visible to the caller", identity.ProjectRead, s.listProjects),
		newCreateEndpoint("Create a project", identity.ProjectAdmin, s.createProject),
		newEndpoint("Delete an empty project", identity.ProjectDelete, s.deleteProject),
	}
}

func principalDocument(p identity.Principal) v1.Principal {
	return v1.Principal{Kind: string(p.Kind), ID: p.ID, Name: p.Name, Organisation: p.Organisation}
}

func organisationDocument(o postgres.Organisation) v1.Organisation {
	return v1.Organisation{ID: o.ID, Name: o.Name, Project: o.Project, Created: o.Created}
}

func projectDocument(p postgres.Project) v1.Project { return v1.Project{ID: p.ID, Name: p.Name} }

func (s *server) listOrganisations(ctx context.Context, who identity.Principal, in v1.ListOrganisations) (v1.Page[v1.Organisation], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.Organisation]{}, err
	}
	var all []postgres.Organisation
	err = s.control.View(ctx, func(v *postgres.View) (err error) {
		all, err = v.Organisations(ctx, who)
		return err
	})
	key := func(o postgres.Organisation) string { return strings.ToLower(o.Name) }
	return buildPage(c, itemsAfter(c, all, key), key, organisationDocument), err
}

func (s *server) createOrganisation(ctx context.Context, who identity.Principal, in v1.CreateOrganisation) (v1.Organisation, error) {
	var created postgres.Organisation
	err := s.control.Update(ctx, func(u *postgres.Update) (err error) {
		created, err = u.CreateOrganisation(ctx, who, in.Name)
		return err
	})
	return organisationDocument(created), err
}

func (s *server) showOrganisation(ctx context.Context, who identity.Principal, in v1.ShowOrganisation) (v1.Organisation, error) {
	var found postgres.Organisation
	err := s.control.View(ctx, func(v *postgres.View) (err error) {
		found, err = v.Organisation(ctx, who, in.Organisation)
		return err
	})
	return organisationDocument(found), err
}

func (s *server) deleteOrganisation(ctx context.Context, who identity.Principal, in v1.DeleteOrganisation) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error {
		o, err := u.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		return u.DeleteOrganisation(ctx, who, o.ID)
	})
}

func (s *server) listProjects(ctx context.Context, who identity.Principal, in v1.ListProjects) (v1.Page[v1.Project], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.Project]{}, err
	}
	var all []postgres.Project
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		all, err = v.Projects(ctx, who, o.ID)
		return err
	})
	key := func(p postgres.Project) string { return strings.ToLower(p.Name) }
	return buildPage(c, itemsAfter(c, all, key), key, projectDocument), err
}

func (s *server) createProject(ctx context.Context, who identity.Principal, in v1.CreateProject) (v1.Project, error) {
	var created postgres.Project
	err := s.control.Update(ctx, func(u *postgres.Update) error {
		o, err := u.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		created, err = u.CreateProject(ctx, who, o.ID, in.Name)
		return err
	})
	return projectDocument(created), err
}

func (s *server) deleteProject(ctx context.Context, who identity.Principal, in v1.DeleteProject) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.DeleteProject(ctx, who, in.Project) })
}
