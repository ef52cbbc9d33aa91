package tfc

import (
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func runTriggers() []route {
	return []route{
		{pattern: "GET /api/v2/workspaces/{workspace}/run-triggers", do: listRunTriggers},
		{pattern: "POST /api/v2/workspaces/{workspace}/run-triggers", do: createRunTrigger},
		{pattern: "GET /api/v2/run-triggers/{trigger}", do: readRunTrigger},
		{pattern: "DELETE /api/v2/run-triggers/{trigger}", do: deleteRunTrigger},
	}
}

// A runTriggerDoc links a workspace to the source workspace that triggers its runs.
type runTriggerDoc struct {
	ID             string        `jsonapi:"primary,run-triggers"`
	CreatedAt      time.Time     `jsonapi:"attr,created-at,iso8601"`
	SourceableName string        `jsonapi:"attr,sourceable-name"`
	WorkspaceName  string        `jsonapi:"attr,workspace-name"`
	Sourceable     *workspaceDoc `jsonapi:"relation,sourceable"`
	Workspace      *workspaceDoc `jsonapi:"relation,workspace"`
}

// runTriggerDoc builds a trigger's document. A workspace that the client may not see shows only its
// name and ID.
func (r *request) runTriggerDoc(v *postgres.View, t postgres.RunTrigger) (*runTriggerDoc, error) {
	d := &runTriggerDoc{ID: t.ID, CreatedAt: t.Created, SourceableName: t.SourceName, WorkspaceName: t.StackName,
		Sourceable: &workspaceDoc{ID: t.Source, Name: t.SourceName}, Workspace: &workspaceDoc{ID: t.Stack, Name: t.StackName}}
	for _, side := range []**workspaceDoc{&d.Sourceable, &d.Workspace} {
		s, err := v.Stack(postgres.AsProbe(r.Context()), r.who, (*side).ID)
		if problem.Code(err) == api.Forbidden || problem.Code(err) == api.NotFound {
			continue
		}
		if err != nil {
			return nil, err
		}
		if *side, err = r.workspaceDoc(v, s); err != nil {
			return nil, err
		}
	}
	return d, nil
}

func listRunTriggers(r *request) (apiResponse, error) {
	p := r.parsePaging()
	outbound := false
	switch r.URL.Query().Get("filter[run-trigger][type]") {
	case "inbound":
	case "outbound":
		outbound = true
	default:
		return apiResponse{}, problem.New(api.Invalid, "invalid or missing run trigger type filter").
			WithHint("filter[run-trigger][type]=inbound, or outbound")
	}
	var docs []*runTriggerDoc
	err := r.view(func(v *postgres.View) error {
		all, err := v.RunTriggers(r.Context(), r.who, r.PathValue("workspace"), outbound)
		if err != nil {
			return err
		}
		docs, err = mapDocuments(slicePage(all, &p), func(t postgres.RunTrigger) (*runTriggerDoc, error) { return r.runTriggerDoc(v, t) })
		return err
	})
	return pageResponse(docs, p), err
}

func createRunTrigger(r *request) (apiResponse, error) {
	var wanted struct {
		ID         string        `jsonapi:"primary,run-triggers"`
		Sourceable *workspaceRef `jsonapi:"relation,sourceable"`
	}
	if err := r.decodeBody(&wanted); err != nil {
		return apiResponse{}, err
	}
	if wanted.Sourceable == nil {
		return apiResponse{}, problem.New(api.Invalid, "the source workspace is missing").WithHint("set the sourceable relationship")
	}
	var doc *runTriggerDoc
	err := r.update(func(u *postgres.Update) error {
		t, err := u.CreateRunTrigger(r.Context(), r.who, r.PathValue("workspace"), wanted.Sourceable.ID)
		if err != nil {
			return err
		}
		if t.Warning() != "" {
			r.addWarning(t.Warning())
		}
		doc, err = r.runTriggerDoc(&u.View, t)
		return err
	})
	return createdResponse(doc), err
}

func readRunTrigger(r *request) (apiResponse, error) {
	var doc *runTriggerDoc
	err := r.view(func(v *postgres.View) error {
		t, err := v.RunTrigger(r.Context(), r.who, r.PathValue("trigger"))
		if err != nil {
			return err
		}
		doc, err = r.runTriggerDoc(v, t)
		return err
	})
	return okResponse(doc), err
}

func deleteRunTrigger(r *request) (apiResponse, error) {
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.DeleteRunTrigger(r.Context(), r.who, r.PathValue("trigger"))
	})
}
