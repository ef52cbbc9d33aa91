package tfc

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func runRoutes() []route {
	const actions = "POST /api/v2/runs/{run}/actions/"
	return []route{
		{pattern: "POST /api/v2/runs", do: createRun},
		{pattern: "GET /api/v2/runs/{run}", do: readRun},
		{pattern: actions + "apply", do: runAction((*control.Control).ConfirmRun)},
		{pattern: actions + "discard", do: runAction((*control.Control).DiscardRun)},
		{pattern: actions + "cancel", do: runAction((*control.Control).CancelRun)},
		{pattern: actions + "force-cancel", do: runAction((*control.Control).ForceCancelRun)},
		{pattern: actions + "force-execute", do: forceExecuteRun},
	}
}

// publicID returns the ID that a run, its plan or its apply has on this API. Saved plans
// require the prefix "run-".
func publicID(kind, runID string) string { return kind + "-" + strings.TrimPrefix(runID, "run_") }

// storedRunID reverses publicID and also accepts an underscore. For a malformed ID it
// returns "", which matches no run.
func storedRunID(kind, id string) string {
	digits, found := strings.CutPrefix(strings.Replace(id, "_", "-", 1), kind+"-")
	if !found || strings.Trim(digits, "0123456789abcdef") != "" {
		return ""
	}
	return "run_" + digits
}

// pathRun returns the run that the path's {run}, {plan} or {apply} belongs to.
func (r *request) pathRun(kind string) (*postgres.Run, error) {
	return r.control.Run(r.Context(), r.who, storedRunID(kind, r.PathValue(kind)))
}

// cliName returns "tofu" or "terraform" for their requests, and "" for other clients.
func (r *request) cliName() string {
	switch {
	case r.Header.Get("Terraform-Version") == "":
		return ""
	case strings.HasPrefix(r.UserAgent(), "OpenTofu/"):
		return "tofu"
	}
	return "terraform"
}

// runOptions are the attributes that create a run and that its document repeats.
type runOptions struct {
	Message         string        `json:"message"`
	Destroy         bool          `json:"is-destroy"`
	Refresh         bool          `json:"refresh"`
	RefreshOnly     bool          `json:"refresh-only"`
	PlanOnly        bool          `json:"plan-only"`
	SavePlan        bool          `json:"save-plan"`
	AllowEmptyApply bool          `json:"allow-empty-apply"`
	GenerateConfig  bool          `json:"allow-config-generation"`
	AutoApply       *bool         `json:"auto-apply"`
	Targets         []string      `json:"target-addrs"`
	Replace         []string      `json:"replace-addrs"`
	ToolVersion     string        `json:"terraform-version"`
	Variables       []runVariable `json:"variables"`

	// Requests that set the following attributes are rejected, because ignoring them would plan something other than
	// what the client asked for.
	Invoke      []string `json:"invoke-action-addrs,omitempty"`
	PolicyPaths []string `json:"policy-paths,omitempty"`
}

type runVariable struct {
	Key   string `json:"key"`
	Value string `json:"value"` // HCL
}

func (o runOptions) newRun() (control.NewRun, error) {
	n := control.NewRun{Request: run.Request{Source: run.FromAPI, Message: o.Message, Destroy: o.Destroy, SkipRefresh: !o.Refresh,
		RefreshOnly: o.RefreshOnly, PlanOnly: o.PlanOnly, SavePlan: o.SavePlan, AllowEmptyApply: o.AllowEmptyApply,
		GenerateConfig: o.GenerateConfig, AutoApply: o.AutoApply, Targets: o.Targets, Replace: o.Replace, ToolVersion: o.ToolVersion}}
	for _, v := range o.Variables {
		n.Variables = append(n.Variables, attempt.Variable{Key: v.Key, Value: v.Value, HCL: true})
	}
	switch {
	case len(o.Invoke) > 0:
		return n, problem.New(api.Invalid, "remote runs do not support -invoke").WithHint("use local execution mode")
	case len(o.PolicyPaths) > 0:
		return n, problem.New(api.Invalid, "remote runs do not support policy-paths").WithHint("use assize policy attach")
	case o.ToolVersion != "":
		return n, run.ValidateVersion(o.ToolVersion)
	}
	return n, nil
}

func createRun(r *request) (apiResponse, error) {
	var wanted struct {
		ID            string            `jsonapi:"primary,runs"`
		Workspace     *workspaceRef     `jsonapi:"relation,workspace"`
		Configuration *configurationRef `jsonapi:"relation,configuration-version"`
	}
	attributes, err := r.decodeChange(&wanted)
	if err != nil {
		return apiResponse{}, err
	}
	if wanted.Workspace == nil {
		return apiResponse{}, problem.New(api.Invalid, "invalid run: the workspace relationship is required")
	}
	options := runOptions{Refresh: true}
	if err := attributes.applyTo(&options); err != nil {
		return apiResponse{}, err
	}
	n, err := options.newRun()
	if err != nil {
		return apiResponse{}, err
	}
	if wanted.Configuration != nil {
		n.Configuration = wanted.Configuration.ID
	}
	if n.CLI = r.cliName(); n.CLI != "" {
		// Use the configuration's ID as the idempotency key: tofu and terraform upload a new configuration for each
		// run, and repeat a request whose response is lost.
		n.Source, n.Key = run.FromCLI, n.Configuration
	}
	if n.Renderer, err = r.planRenderer(wanted.Workspace.ID, n.Request); err != nil {
		return apiResponse{}, err
	}
	x, err := r.control.CreateRun(r.Context(), r.who, wanted.Workspace.ID, n)
	if err != nil {
		return apiResponse{}, err
	}
	doc, err := r.runDocWithVariables(x)
	return createdResponse(doc), err
}

func readRun(r *request) (apiResponse, error) {
	x, err := r.pathRun("run")
	if err != nil {
		return apiResponse{}, err
	}
	doc, err := r.runDocWithVariables(x)
	return okResponse(doc), err
}

// runAction serves an action whose body is empty or holds a comment.
func runAction(do func(c *control.Control, ctx context.Context, who identity.Principal, id, comment string) (*postgres.Run, error)) func(*request) (apiResponse, error) {
	return func(r *request) (apiResponse, error) {
		data, err := r.readBody(bodyMax)
		if err != nil {
			return apiResponse{}, err
		}
		var body struct{ Comment string }
		if len(data) > 0 && json.Unmarshal(data, &body) != nil {
			return apiResponse{}, problem.New(api.Invalid, `invalid request: the body must be empty or {"comment": "TEXT"}`)
		}
		_, err = do(r.control, r.Context(), r.who, storedRunID("run", r.PathValue("run")), body.Comment)
		return apiResponse{status: http.StatusAccepted}, err
	}
}

func forceExecuteRun(r *request) (apiResponse, error) {
	return apiResponse{status: http.StatusAccepted}, r.control.ForceExecuteRun(r.Context(), r.who, storedRunID("run", r.PathValue("run")))
}
