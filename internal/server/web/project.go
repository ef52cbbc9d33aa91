package web

import (
	"net/url"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const projectRoute = orgRoute + "/projects/{project}"

func (s *server) projectRoutes() []route {
	show := s.onProject(s.showProject)
	return []route{
		getRoute(orgRoute+"/projects", s.listProjects),
		postRoute(orgRoute+"/projects", s.createProject, s.listProjects),
		getRoute(projectRoute, show),
		postRoute(projectRoute+"/save", s.onProject(s.saveProject), show),
		postRoute(projectRoute+"/delete", s.onProject(s.deleteProject), show),
	}
}

// A projectPage is the project named by {project}, and the data of its templates.
type projectPage struct {
	postgres.Project
	URL, Tab string
	Content  any
	r        *request
}

func (s *server) onProject(h func(*request, projectPage) error) handler {
	return func(r *request) error {
		p, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).Project, r.PathValue("project"))
		if err != nil {
			return err
		}
		if p.Organisation != r.org.ID {
			return notFound()
		}
		return h(r, projectPage{Project: p, URL: orgPath(r.org.Name) + "/projects/" + p.ID, r: r})
	}
}

func (r *request) projectScope(project string) identity.Scope {
	return identity.Scope{Organisation: r.org.ID, Project: project}
}

// Can reports whether the user has a permission in the project.
func (p projectPage) Can(needs identity.Permission) bool {
	return p.r.can(needs, p.r.projectScope(p.ID))
}

func (p projectPage) renderTab(name, tab string, content any) error {
	p.Tab, p.Content = tab, content
	return p.r.renderPage(name, p.r.subpage("Projects", p.Name, p))
}

// projectChoices returns the projects in which the user has a permission.
func (s *server) projectChoices(r *request, needs identity.Permission) (choices []choice, _ error) {
	projects, err := s.readProjects(r)
	for _, p := range projects {
		if r.can(needs, r.projectScope(p.ID)) {
			choices = append(choices, choice{p.ID, p.Name})
		}
	}
	return choices, err
}

func (s *server) listProjects(r *request) error {
	all, err := s.readProjects(r)
	if err != nil {
		return err
	}
	rows := searchRows(r, all, func(p postgres.Project) string { return p.Name + " " + formatTags(p.Tags...) })
	return r.renderPage("projects", page{Title: "Projects", Section: "Projects", Data: rows})
}

func (s *server) createProject(r *request) error {
	p, err := s.control.CreateProject(r.ctx, r.who, r.org.ID, r.formField("name"))
	return r.finishForm(err, "/projects/"+p.ID, "Project created.")
}

func projectEditor(r *request, id string) editor {
	return editor{action: "/save", fields: []editField{{name: "name", label: "Name"}, {name: "tags", label: "Tags", list: tagList}},
		read: func(v *postgres.View) (url.Values, error) {
			p, err := v.Project(r.ctx, r.who, id)
			return url.Values{"name": {p.Name}, "tags": {formatTags(p.Tags...)}}, err
		}}
}

func (s *server) showProject(r *request, p projectPage) error {
	form, err := s.openForm(r, projectEditor(r, p.ID))
	if err != nil {
		return err
	}
	return p.renderTab("project", "Settings", form)
}

func (s *server) saveProject(r *request, p projectPage) error {
	tags, err := r.parseTags(p.Tags)
	if err != nil {
		return err
	}
	err = s.control.ChangeProject(r.ifUnchanged(projectEditor(r, p.ID)), r.who, p.ID, r.formField("name"), tags)
	return r.finishForm(err, "/projects/"+p.ID, "Project saved.")
}

func (s *server) deleteProject(r *request, p projectPage) error {
	return r.finishForm(control.Delete(r.ctx, s.control, r.who, (*postgres.Update).DeleteProject, p.ID), "/projects", "Project deleted.")
}
