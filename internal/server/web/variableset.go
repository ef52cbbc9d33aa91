package web

import (
	"net/url"
	"slices"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const variableSetRoute = orgRoute + "/variable-sets/{varset}"

func (s *server) variableSetRoutes() []route {
	onOwner := func(h func(*request, variableOwner) error) handler {
		return s.onVariableSet(func(r *request, set postgres.VariableSet) error { return h(r, r.ownerOfSet(set)) })
	}
	show := s.onVariableSet(s.showVariableSet)
	return append(s.variableEditRoutes(variableSetRoute, onOwner, show),
		getRoute(orgRoute+"/variable-sets", s.listVariableSets),
		postRoute(orgRoute+"/variable-sets", s.createVariableSet, s.listVariableSets),
		getRoute(variableSetRoute, show),
		postRoute(variableSetRoute+"/settings", s.onVariableSet(s.saveVariableSet), show),
		postRoute(variableSetRoute+"/delete", s.onVariableSet(s.deleteVariableSet), show),
	)
}

func (s *server) onVariableSet(h func(*request, postgres.VariableSet) error) handler {
	return func(r *request) error {
		set, err := control.Read(r.ctx, s.control, r.who, (*postgres.View).VariableSet, r.PathValue("varset"))
		if err != nil {
			return err
		}
		if set.Organisation != r.org.ID {
			return notFound()
		}
		return h(r, set)
	}
}

func (r *request) ownerOfSet(set postgres.VariableSet) variableOwner {
	path := orgPath(r.org.Name) + "/variable-sets/" + set.ID
	return variableOwner{ID: set.ID, URL: path, List: path}
}

func (s *server) listVariableSets(r *request) error {
	var d struct {
		listing[postgres.VariableSet]
		Readable bool
		Owners   []choice // the owners in which the user can create a variable set
	}
	readable, err := s.projectChoices(r, identity.VariableSetRead)
	if err != nil {
		return err
	}
	if d.Readable = len(readable) > 0; d.Readable {
		all, err := s.control.VariableSets(r.ctx, r.who, r.org.ID)
		if err != nil {
			return err
		}
		d.listing = searchRows(r, all, func(set postgres.VariableSet) string { return set.Name + " " + set.Description })
	}
	if r.can(identity.VariableSetWrite, r.orgScope()) {
		d.Owners = []choice{{"", "The organisation"}}
	}
	for _, p := range readable {
		if r.can(identity.VariableSetWrite, r.projectScope(p.Value)) {
			d.Owners = append(d.Owners, choice{p.Value, "Project: " + p.Label})
		}
	}
	return r.renderPage("variablesets", page{Title: "Variable sets", Section: "Variable sets", Data: d})
}

func (s *server) createVariableSet(r *request) error {
	set, err := s.control.CreateVariableSet(r.ctx, r.who, postgres.VariableSet{Organisation: r.org.ID, Project: r.formField("project"), Name: r.formField("name")})
	return r.finishForm(err, "/variable-sets/"+set.ID, "Variable set created. Add its variables and choose its stacks.")
}

func variableSetEditor(r *request, id string) editor {
	return editor{action: "/settings",
		fields: []editField{{name: "name", label: "Name"}, {name: "description", label: "Description"}, {name: "global", label: "All stacks"},
			{name: "projects", label: "Projects", list: checkList}, {name: "stacks", label: "Stacks", list: nameList}, {name: "priority", label: "Priority"}},
		read: func(v *postgres.View) (url.Values, error) {
			set, err := v.VariableSet(r.ctx, r.who, id)
			if err != nil {
				return nil, err
			}
			stacks, err := r.joinStackNames(v, set.Stacks)
			values := url.Values{"name": {set.Name}, "description": {set.Description}, "projects": set.Projects, "stacks": {stacks}}
			return withChecks(values, map[string]bool{"global": set.Global, "priority": set.Priority}), err
		}}
}

func (s *server) showVariableSet(r *request, set postgres.VariableSet) (err error) {
	d := struct {
		Set       postgres.VariableSet
		Variables variablePanel
		Form      editForm
		Projects  []choice
	}{Set: set}
	if d.Variables, err = s.openVariables(r, r.ownerOfSet(set), r.can(identity.VariableSetWrite, r.projectScope(set.Project))); err != nil {
		return err
	}
	d.Variables.sortRows()
	if d.Projects, err = s.projectChoices(r, identity.ProjectRead); err != nil {
		return err
	}
	d.Projects = slices.DeleteFunc(d.Projects, func(p choice) bool { return set.Project != "" && p.Value != set.Project })
	if d.Form, err = s.openForm(r, variableSetEditor(r, set.ID).withNames(d.Projects)); err != nil {
		return err
	}
	return r.renderPage("variableset", r.subpage("Variable sets", set.Name, d))
}

func (s *server) saveVariableSet(r *request, set postgres.VariableSet) error {
	stacks, err := s.parseStackNames(r, "stacks")
	if err != nil {
		return err
	}
	change := postgres.VariableSetChange{Name: new(r.editedLine("name", set.Name)), Description: new(r.editedLine("description", set.Description)),
		Global:   new(r.isChecked("global")),
		Priority: new(r.isChecked("priority")), Stacks: &stacks, Projects: new(r.PostForm["projects"])}
	err = s.control.Update(r.ifUnchanged(variableSetEditor(r, set.ID)), func(u *postgres.Update) error {
		_, err := u.ChangeVariableSet(r.ctx, r.who, set.ID, change)
		return err
	})
	return r.finishForm(err, "/variable-sets/"+set.ID, "Variable set saved.")
}

func (s *server) deleteVariableSet(r *request, set postgres.VariableSet) error {
	return r.finishForm(control.Delete(r.ctx, s.control, r.who, (*postgres.Update).DeleteVariableSet, set.ID), "/variable-sets", "Variable set deleted.")
}
