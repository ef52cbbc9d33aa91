package attempt

import (
	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
)

// BinaryRoute is the only request of a GitHub Actions job that needs no token. Every other request takes a new OIDC token,
// because the server accepts each token only once (docs/operations/github-actions.md#job-identity).
const (
	BinaryRoute = "GET /actions/dispatches/{dispatch}/assize" // the server's executable, without a token
)

// Resolve is the request that ties a GitHub Actions workflow run to the server's dispatch that started it. The response
// has a [Job] for each stack.
type Resolve struct {
	Dispatch string `path:"dispatch" json:"-"`
}

// Route returns the HTTP method and path of the request.
func (Resolve) Route() string { return "POST /actions/dispatches/{dispatch}/resolve" }

// A Job is an entry of a workflow's matrix.
type Job struct {
	Run         string `json:"run_id"`
	Key         string `json:"key"`
	Environment string `json:"environment"`
}

// Claim starts a run's queued attempt and returns a [JobRun]. The job generates the
// bootstrap token, so it can repeat the request after a lost response.
type Claim struct {
	Run    string `path:"run" json:"-"`
	Mode   string `json:"mode"`
	Digest string `json:"digest" max:"100"` // the digest of the bootstrap token
	// Job is a random secret that a GitHub Actions job sends with each of its claims. It identifies the job on GitHub
	// Enterprise Server, whose OIDC tokens do not.
	Job string `json:"job,omitempty" max:"100"`
}

// Route returns the HTTP method and path of the request.
func (Claim) Route() string { return "POST /actions/runs/{run}/claim" }

// ShowRun is the request with which a GitHub Actions job reads its run. The response is a [JobRun].
type ShowRun struct {
	Run string `path:"run" json:"-"`
}

// Route returns the HTTP method and path of the request.
func (ShowRun) Route() string { return "GET /actions/runs/{run}" }

// A JobRun is the part of a run that the server shows to the GitHub Actions job that executes it.
type JobRun struct {
	URL      string      `json:"url"`
	Stage    run.Stage   `json:"stage"`
	Error    string      `json:"error"`
	Changes  bool        `json:"changes"`
	Drifted  bool        `json:"drifted"`
	Deferred bool        `json:"deferred"`
	Summary  api.Summary `json:"summary"`
	ShowLog  bool        `json:"show_log"` // false if the setting plan_output is summary

	Report      string           `json:"report,omitempty"` // Markdown for the job summary
	Diagnostics []api.Diagnostic `json:"diagnostics,omitempty"`
}

// Check records a named check for a run's stack.
type Check struct {
	Run     string `path:"run" json:"-"`
	Name    string `json:"name"`
	Status  string `json:"status"`
	Summary string `json:"summary,omitempty" max:"8000"`
	URL     string `json:"url,omitempty" max:"500"`
	Details string `json:"details,omitempty" max:"40000"`
}

// Route returns the HTTP method and path of the request.
func (Check) Route() string { return "POST /actions/runs/{run}/checks" }
