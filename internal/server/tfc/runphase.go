package tfc

import (
	"context"
	"net/http"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func runPhases() []route {
	return []route{
		{pattern: "GET /api/v2/plans/{plan}", do: readPlan("plan")},
		{pattern: "GET /api/v2/runs/{run}/plan", do: readPlan("run")},
		{pattern: "GET /api/v2/plans/{plan}/json-output", do: readPlanJSON("plan", (*control.Control).PlanJSON)},
		{pattern: "GET /api/v2/plans/{plan}/json-output-redacted", do: readPlanJSON("plan", (*control.Control).RedactedPlanJSON)},
		{pattern: "GET /api/v2/runs/{run}/plan/json-output", do: readPlanJSON("run", (*control.Control).PlanJSON)},
		{pattern: "GET /api/v2/runs/{run}/plan/json-output-redacted", do: readPlanJSON("run", (*control.Control).RedactedPlanJSON)},
		{pattern: "GET /api/v2/applies/{apply}", do: readApply("apply")},
		{pattern: "GET /api/v2/runs/{run}/apply", do: readApply("run")},
	}
}

// phaseAttributes are common to plans and applies.
type phaseAttributes struct {
	Status       string            `json:"status"`
	Timestamps   map[string]string `json:"status-timestamps"`
	LogURL       string            `json:"log-read-url,omitempty"`
	Additions    *int              `json:"resource-additions"` // nil unless finished
	Changes      *int              `json:"resource-changes"`
	Destructions *int              `json:"resource-destructions"`
	Imports      *int              `json:"resource-imports"`
}

type planDoc struct {
	ID         string          `jsonapi:"primary,plans"`
	HasChanges bool            `jsonapi:"attr,has-changes"`
	Generated  bool            `jsonapi:"attr,generated-configuration"`
	Attributes phaseAttributes `jsonapi:"attr,*"`
}

type applyDoc struct {
	ID         string          `jsonapi:"primary,applies"`
	Attributes phaseAttributes `jsonapi:"attr,*"`
}

func newPhaseAttributes(x *postgres.Run, phase run.Phase) (a phaseAttributes) {
	if a.Status, a.Timestamps = phaseStatus(x, phase); a.Status == "finished" {
		s := x.Warrant.Summary
		a.Additions, a.Changes, a.Destructions, a.Imports = new(s.Create+s.Replace), &s.Update, &s.Destroy, &s.Import
	}
	return a
}

func newPlanDoc(x *postgres.Run) *planDoc {
	return &planDoc{ID: publicID("plan", x.ID), HasChanges: x.HasChanges, Generated: x.Request.GenerateConfig && x.Warrant.Summary.Import > 0,
		Attributes: newPhaseAttributes(x, run.PhasePlan)}
}

func newApplyDoc(x *postgres.Run) *applyDoc {
	return &applyDoc{ID: publicID("apply", x.ID), Attributes: newPhaseAttributes(x, run.PhaseApply)}
}

func readPlan(kind string) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		x, err := r.pathRun(kind)
		if err != nil {
			return apiResponse{}, err
		}
		d := newPlanDoc(x)
		d.Attributes.LogURL, err = r.logURL(x, run.PhasePlan)
		return okResponse(d), err
	}
}

func readApply(kind string) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		x, err := r.pathRun(kind)
		if err != nil {
			return apiResponse{}, err
		}
		if r.cliName() != "" && x.Request.SavePlan && x.Stage.Reviewable() && !r.hasConfirmed(x) {
			// Return an error, because with -auto-approve tofu never confirms a saved plan, and would wait forever for
			// its apply.
			return apiResponse{}, problem.New(api.Conflict, "the saved plan has not been confirmed").WithHint("apply it without -auto-approve")
		}
		d := newApplyDoc(x)
		d.Attributes.LogURL, err = r.logURL(x, run.PhaseApply)
		return okResponse(d), err
	}
}

func readPlanJSON(kind string, read func(*control.Control, context.Context, identity.Principal, string) ([]byte, error)) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		text, err := read(r.control, r.Context(), r.who, storedRunID(kind, r.PathValue(kind)))
		return apiResponse{stream: func(w http.ResponseWriter) error {
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Cache-Control", "no-store")
			_, err := w.Write(text)
			return err
		}}, err
	}
}
