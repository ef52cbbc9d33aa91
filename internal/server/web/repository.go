package web

import (
	"cmp"
	"fmt"
	"html/template"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/graph"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) repositoryRoutes() []route {
	const repository = orgRoute + "/repositories/{repository}"
	return []route{
		getRoute(orgRoute+"/repositories", s.listRepositories),
		postRoute(orgRoute+"/repositories", s.connectRepository, s.listRepositories),
		getRoute(repository, s.showRepository),
		postRoute(repository+"/drift", s.startDrift, s.showRepository),
		postRoute(repository+"/disconnect", s.disconnectRepository, s.showRepository),
		getRoute(orgRoute+"/graph.js", serveText("text/javascript", graph.Script())),
		getRoute(orgRoute+"/graph.css", serveText("text/css", graph.Style())),
	}
}

func serveText(media, text string) handler {
	return func(r *request) error {
		r.w.Header().Set("Content-Type", media+"; charset=utf-8")
		fmt.Fprint(r.w, text)
		return nil
	}
}

func (s *server) listRepositories(r *request) error {
	all, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Repositories, r.org.ID)
	if err != nil {
		return err
	}
	d := struct {
		listing[forge.Repository]
		Forges   []forge.Connection
		Projects []postgres.Project
	}{listing: searchRows(r, all, func(x forge.Repository) string { return x.Name })}
	if d.Projects, err = s.readProjects(r); err != nil {
		return err
	}
	if r.can(identity.OrganisationAdmin, r.orgScope()) {
		if d.Forges, err = s.control.Connections(r.ctx, r.who, r.org.Name); err != nil {
			return err
		}
	}
	return r.renderPage("repositories", page{Title: "Repositories", Section: "Repositories", Data: d})
}

func (s *server) connectRepository(r *request) error {
	created, err := s.control.ConnectRepository(r.ctx, r.who, v1.ConnectRepository{Organisation: r.org.Name,
		Name: r.formField("name"), Forge: r.formField("forge"), Project: r.formField("project")})
	return r.finishForm(err, "/repositories/"+created.ID, "Repository connected.")
}

// A repositoryPage is the part of a page's data that concerns its repository.
type repositoryPage struct {
	Repo    forge.Repository
	Picture template.HTML
	r       *request
}

// Can reports whether the user has a permission in the repository's project.
func (p repositoryPage) Can(needs identity.Permission) bool {
	return p.r.can(needs, identity.Scope{Organisation: p.Repo.Organisation, Project: p.Repo.Project})
}

func (s *server) repositoryPage(r *request, id string, picture graph.Picture) (p repositoryPage, err error) {
	p.r = r
	if p.Repo, err = control.Read(r.ctx, s.control, r.who, (*postgres.View).Repository, id); err != nil || p.Repo.Organisation != r.org.ID {
		return p, cmp.Or(err, notFound())
	}
	if len(picture.Graph.Stacks) > 0 && !r.isBackground() {
		p.Picture, err = graph.Fragment(picture)
	}
	return p, err
}

func (s *server) showRepository(r *request) error {
	g, err := s.control.RepositoryGraph(r.ctx, r.who, r.PathValue("repository"), r.formField("ref"))
	if problem.Code(err) == api.NotFound && r.formField("ref") != "" {
		return r.redirectTo(r.URL.EscapedPath(), "That commit’s graph is no longer stored. This is the default branch.")
	}
	if err != nil {
		return err
	}
	p, err := s.repositoryPage(r, r.PathValue("repository"), graph.Picture{Graph: g.Graph})
	if err != nil {
		return err
	}
	takeovers, err := s.repositoryTakeovers(r, p.Repo.Name)
	if err != nil {
		return err
	}
	return r.renderPage("repository", r.subpage("Repositories", p.Repo.Name, struct {
		repositoryPage
		v1.RepositoryGraph
		Takeovers []v1.Takeover
	}{p, g, takeovers}))
}

func (s *server) startDrift(r *request) error {
	id := r.PathValue("repository")
	return r.finishForm(s.control.StartDrift(r.ctx, r.who, id), "/rollouts?repository="+id, "Drift check queued.")
}

func (s *server) disconnectRepository(r *request) error {
	return r.finishForm(control.Delete(r.ctx, s.control, r.who, (*postgres.Update).DisconnectRepository, r.PathValue("repository")), "/repositories", "Repository disconnected.")
}
