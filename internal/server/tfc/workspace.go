package tfc

import (
	"cmp"
	"encoding/json"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func workspaceRoutes() []route {
	const named, byID = "/api/v2/organizations/{organisation}/workspaces/{name}", "/api/v2/workspaces/{workspace}"
	return []route{
		{pattern: "GET /api/v2/organizations/{organisation}/workspaces", do: listWorkspaces},
		{pattern: "POST /api/v2/organizations/{organisation}/workspaces", do: createWorkspace},
		{pattern: "GET " + named, do: readWorkspace},
		{pattern: "GET " + byID, do: readWorkspace},
		{pattern: "PATCH " + named, do: updateWorkspace},
		{pattern: "PATCH " + byID, do: updateWorkspace},
		{pattern: "DELETE " + named, do: deleteWorkspace},
		{pattern: "DELETE " + byID, do: deleteWorkspace},
		{pattern: "PATCH " + byID + "/relationships/ssh-key", do: assignSSHKey},
		{pattern: "POST " + named + "/actions/safe-delete", do: safeDeleteWorkspace},
		{pattern: "POST " + byID + "/actions/safe-delete", do: safeDeleteWorkspace},
	}
}

// workspaceFromPath returns the stack that the path names, by ID or by organisation and name.
func (r *request) workspaceFromPath(v *postgres.View) (postgres.Stack, error) {
	if id := r.PathValue("workspace"); id != "" {
		return v.Stack(r.Context(), r.who, id)
	}
	o, err := r.memberOrganisation(v)
	if err != nil {
		return postgres.Stack{}, err
	}
	return v.StackByName(r.Context(), r.who, o.ID, r.PathValue("name"))
}

func listWorkspaces(r *request) (apiResponse, error) {
	p := r.parsePaging()
	var docs []*workspaceDoc
	err := r.view(func(v *postgres.View) error {
		o, err := r.memberOrganisation(v)
		if err != nil {
			return err
		}
		q := r.stackQuery(o, p)
		if err := r.selectByCurrentRun(v, &q); err != nil {
			return err
		}
		found, total, err := v.Stacks(r.Context(), r.who, q)
		if err != nil {
			return err
		}
		p.total = total
		docs, err = r.workspaceDocs(v, o, found)
		return err
	})
	return pageResponse(docs, p), err
}

// stackQuery builds the stack query from the request's filters.
func (r *request) stackQuery(o postgres.Organisation, p page) postgres.StackQuery {
	q := r.URL.Query()
	tags, without := wantedTags(q)
	return postgres.StackQuery{Organisation: o.ID, Project: q.Get("filter[project][id]"), Name: q.Get("search[name]"),
		Wildcard: q.Get("search[wildcard-name]"), Tags: tags, Without: without, Descending: q.Get("sort") == "-name", Offset: p.offset(), Limit: p.size}
}

func createWorkspace(r *request) (apiResponse, error) {
	c, err := r.workspaceChange()
	if err != nil {
		return apiResponse{}, err
	}
	var doc *workspaceDoc
	err = r.update(func(u *postgres.Update) error {
		o, err := r.memberOrganisation(&u.View)
		if err != nil {
			return err
		}
		s := postgres.Stack{Organisation: o.ID, Project: o.Project, Settings: json.RawMessage(`{}`)}
		if err := c.applyTo(&s); err != nil {
			return err
		}
		if s, err = r.control.AddStack(r.Context(), u, r.who, s); err != nil {
			return err
		}
		if err := u.DefaultExecutionMode(r.Context(), r.who, s, r.control.DefaultExecutionMode()); err != nil {
			return err
		}
		doc, err = r.updateTags(u, s, c)
		return err
	})
	return createdResponse(doc), err
}

// updateTags applies the tags and tag bindings of a workspace request to its stack, in the same update as the other
// settings.
func (r *request) updateTags(u *postgres.Update, s postgres.Stack, c workspaceChange) (*workspaceDoc, error) {
	if _, all := c.settings.relations["tag-bindings"]; all {
		if err := u.ReplaceBindings(r.Context(), r.who, s.ID, tagsOf(c.Bindings)); err != nil {
			return nil, err
		}
	}
	if len(c.Tags) > 0 {
		if err := u.AddTags(r.Context(), r.who, s.ID, tagsOf(c.Tags)); err != nil {
			return nil, err
		}
	}
	s, err := u.Stack(r.Context(), r.who, s.ID)
	if err != nil {
		return nil, err
	}
	doc, err := r.workspaceDoc(&u.View, s)
	if err != nil {
		return nil, err
	}
	return doc, r.warnAboutLink(&u.View, "workspaces", s.Organisation, s.ID, doc.Settings.VCSRepo)
}

func readWorkspace(r *request) (apiResponse, error) {
	var doc *workspaceDoc
	err := r.view(func(v *postgres.View) error {
		s, err := r.workspaceFromPath(v)
		if err != nil {
			return err
		}
		if doc, err = r.workspaceDoc(v, s); err != nil {
			return err
		}
		return r.addLockStatus(v, s.ID, doc)
	})
	if r.who.Kind == identity.Runner && problem.Code(err) == api.NotFound {
		return apiResponse{}, stateNotShared(cmp.Or(r.PathValue("name"), r.PathValue("workspace")))
	}
	if err == nil && slices.Contains(r.includedRelations(), "outputs") {
		err = r.includeOutputs(doc)
	}
	return okResponse(doc), err
}

// stateNotShared returns the error for a run that requests a stack it cannot see, whether or not that exists. It
// is not a 404: clients drop the text of those, and then try to create the stack.
func stateNotShared(name string) error {
	return problem.New(api.Forbidden, "stack %.100q does not share its state with this run's stack, or does not exist", name).
		WithHint("check the name, then ask an admin of that stack to add this run's stack to its remote state consumers, " +
			"on its Sharing tab, with assize stack share, or with remote_state_consumer_ids in tfe_workspace_settings (docs/guides/runs.md#sharing-state)")
}

// includeOutputs adds the outputs of the current state, if the client may read them.
func (r *request) includeOutputs(d *workspaceDoc) error {
	if d.CurrentState == nil || !d.Permissions.CanReadStateOutputs {
		return nil
	}
	found, err := r.outputDocs(d.CurrentState.ID, true)
	for _, o := range found {
		d.Outputs = append(d.Outputs, &workspaceOutput{ID: o.ID, Name: o.Name, Sensitive: o.Sensitive, Type: o.Type, Value: o.Value})
	}
	return err
}

func updateWorkspace(r *request) (apiResponse, error) {
	c, err := r.workspaceChange()
	if err != nil {
		return apiResponse{}, err
	}
	var doc *workspaceDoc
	err = r.update(func(u *postgres.Update) error {
		s, err := r.workspaceFromPath(&u.View)
		if err != nil {
			return err
		}
		if err := c.applyTo(&s); err != nil {
			return err
		}
		if s, err = r.control.SaveStack(r.Context(), u, r.who, s); err != nil {
			return err
		}
		doc, err = r.updateTags(u, s, c)
		return err
	})
	return okResponse(doc), err
}

func deleteWorkspace(r *request) (apiResponse, error) { return r.deleteWorkspace(true) }

func safeDeleteWorkspace(r *request) (apiResponse, error) { return r.deleteWorkspace(false) }

func (r *request) deleteWorkspace(force bool) (apiResponse, error) {
	var s postgres.Stack
	err := r.view(func(v *postgres.View) (err error) {
		s, err = r.workspaceFromPath(v)
		return err
	})
	if err != nil {
		return noContent(), err
	}
	return noContent(), r.control.DeleteStack(r.Context(), r.who, s.ID, force)
}
