package v1

import (
	"io"
	"time"

	"github.com/assize-iac/assize/api"
)

// A Run is one plan of a stack on the server, with its review and apply.
type Run struct {
	ID        string      `json:"id"`
	URL       string      `json:"url"`
	Stack     string      `json:"stack" doc:"id of the stack"`
	StackName string      `json:"stack_name"`
	Status    string      `json:"status" doc:"see docs/reference/runs.md#statuses"`
	Final     bool        `json:"final" doc:"the status will not change"`
	Kind      api.RunKind `json:"kind" doc:"manual, tracked or speculative"`
	Operation string      `json:"operation" doc:"plan_and_apply, plan_only, save_plan, destroy, refresh_only or empty_apply"`
	Source    string      `json:"source" doc:"what started the run"`
	Message   string      `json:"message"`
	Commit    string      `json:"commit,omitempty"`
	Targets   []string    `json:"targets,omitempty"`
	Exclude   []string    `json:"exclude,omitempty"`
	Creator   Principal   `json:"creator"`
	Created   time.Time   `json:"created"`
	Tool      api.Tool    `json:"tool"`
	Error     string      `json:"error,omitempty"`
	AgentPool string      `json:"agent_pool,omitempty" doc:"id of the pool that executes the run"`
	Waiting   string      `json:"waiting,omitempty" doc:"why no executor can take the run"`

	PlanDigest string           `json:"plan_digest,omitempty"`
	Summary    *api.Summary     `json:"summary,omitempty" doc:"omitted until the plan has been checked"`
	HasChanges bool             `json:"has_changes"`
	Drifted    int              `json:"drifted" doc:"objects changed outside the configuration"`
	Policy     *api.Composition `json:"policy,omitempty"`
	Blockers   []api.Refusal    `json:"blockers" doc:"why the gate does not allow the apply yet"`

	Diagnostics        []api.Diagnostic `json:"diagnostics,omitempty" doc:"errors first"`
	DiagnosticsOmitted int              `json:"diagnostics_omitted,omitempty" doc:"beyond the limit; the log has all"`
	Apply              *api.ApplyResult `json:"apply,omitempty" doc:"set once an apply has ended"`

	Timings *api.Timings `json:"timings,omitempty" doc:"seconds per stage, summed over the attempts that have ended"`

	StateBefore    string     `json:"state_before,omitempty" doc:"id of the state version that was planned from"`
	StateAfter     string     `json:"state_after,omitempty" doc:"id of the state version after the apply"`
	EmergencyState string     `json:"emergency_state,omitempty" doc:"quarantine id of state that the apply could not save"`
	Events         []RunEvent `json:"events"`
}

// A RunEvent is an entry of a run's history.
type RunEvent struct {
	Action  string    `json:"action" doc:"a status, or an action such as approved or commented"`
	At      time.Time `json:"at"`
	By      Principal `json:"by"`
	Comment string    `json:"comment,omitempty"`
}

// A RunLog is part of a log.
type RunLog struct {
	Base64 string `json:"base64" doc:"at most 1 MiB of output"`
	Next   int64  `json:"next" doc:"offset of the next request"`
	Done   bool   `json:"done" doc:"nothing follows"`
}

// A Configuration is an uploaded archive of a stack's files.
type Configuration struct {
	ID string `json:"id"`
}

// UploadConfiguration stores a .tar.gz archive for runs.
type UploadConfiguration struct {
	Stack       string    `path:"stack" json:"-" doc:"id of the stack"`
	Speculative bool      `query:"speculative" json:"-" doc:"allow only plan-only runs"`
	Provisional bool      `query:"provisional" json:"-" doc:"become current only once a run of it is accepted, or its saved plan is applied"`
	Body        io.Reader `stream:"application/gzip" json:"-"`
}

// Route returns the method and path.
func (UploadConfiguration) Route() string { return "POST /v1/stacks/{stack}/configurations" }

// CreateRun queues a run.
type CreateRun struct {
	Stack          string            `path:"stack" json:"-" doc:"id of the stack"`
	IdempotencyKey string            `header:"Idempotency-Key" json:"-" doc:"a repeated key returns the first run"`
	Configuration  string            `json:"configuration,omitempty" doc:"id; omit for the stack's current configuration"`
	Message        string            `json:"message,omitempty" max:"8000"`
	Commit         string            `json:"commit,omitempty" doc:"with repository, makes the run tracked or speculative"`
	Repository     string            `json:"repository,omitempty"`
	PlanOnly       bool              `json:"plan_only,omitzero"`
	SavePlan       bool              `json:"save_plan,omitzero" doc:"plan without taking the lock, and apply later"`
	Destroy        bool              `json:"destroy,omitzero"`
	RefreshOnly    bool              `json:"refresh_only,omitzero"`
	AutoApply      *bool             `json:"auto_apply,omitzero" doc:"omit for the stack's setting"`
	Targets        []string          `json:"targets,omitempty"`
	Replace        []string          `json:"replace,omitempty"`
	Variables      map[string]string `json:"variables,omitempty" doc:"HCL expressions by name"`
}

// Route returns the method and path.
func (CreateRun) Route() string { return "POST /v1/stacks/{stack}/runs" }

// ListRuns lists a stack's runs, newest first.
type ListRuns struct {
	Stack  string `path:"stack" json:"-" doc:"id of the stack"`
	Status string `query:"status" json:"-" doc:"comma-separated statuses"`
	Paging
}

// Route returns the method and path.
func (ListRuns) Route() string { return "GET /v1/stacks/{stack}/runs" }

// ListOrganisationRuns lists the runs of all visible stacks, newest first.
type ListOrganisationRuns struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Status       string `query:"status" json:"-" doc:"comma-separated statuses"`
	StackFilter
	Paging
}

// Route returns the method and path.
func (ListOrganisationRuns) Route() string { return "GET /v1/organisations/{organisation}/runs" }

// ShowRun gets a run.
type ShowRun struct {
	Run   string `path:"run" json:"-" doc:"id of the run"`
	While string `query:"while" json:"-" doc:"wait up to 10 seconds for the run to leave this status"`
}

// Route returns the method and path.
func (ShowRun) Route() string { return "GET /v1/runs/{run}" }

// RunChanges names what a run's plan changes.
type RunChanges struct {
	Destroy bool            `json:"destroy" doc:"the run destroys the stack's resources"`
	Changes []PlannedChange `json:"changes" doc:"destroys and replacements first; an action is a kind of diff, or several joined by commas"`
}

// ShowRunChanges gets the addresses that a run's plan changes.
type ShowRunChanges struct {
	Run string `path:"run" json:"-" doc:"id of the run"`
}

// Route returns the method and path.
func (ShowRunChanges) Route() string { return "GET /v1/runs/{run}/changes" }

// ReadRunLog gets part of a log.
type ReadRunLog struct {
	Run    string `path:"run" json:"-" doc:"id of the run"`
	Phase  string `path:"phase" json:"-" doc:"plan or apply"`
	Offset int64  `query:"offset" json:"-" max:"200000000"`
	Wait   bool   `query:"wait" json:"-" doc:"wait up to 10 seconds for output"`
}

// Route returns the method and path.
func (ReadRunLog) Route() string { return "GET /v1/runs/{run}/logs/{phase}" }

// ApproveRun approves a run.
type ApproveRun struct {
	Run        string `path:"run" json:"-" doc:"id of the run"`
	PlanDigest string `json:"plan_digest,omitempty" doc:"refuse unless the run has this plan"`
	Comment    string `json:"comment,omitempty" max:"8000"`
}

// Route returns the method and path.
func (ApproveRun) Route() string { return "POST /v1/runs/{run}/approvals" }

// OverrideRun waives one soft-mandatory failure.
type OverrideRun struct {
	Run           string    `path:"run" json:"-" doc:"id of the run"`
	Result        string    `json:"policy_result_digest"`
	Justification string    `json:"justification" max:"8000" doc:"1 to 2,000 characters"`
	Expires       time.Time `json:"expires_at" doc:"at most 24 hours away"`
}

// Route returns the method and path.
func (OverrideRun) Route() string { return "POST /v1/runs/{run}/policy-overrides" }

// DiscardRun ends a run that is queued or in review.
type DiscardRun struct {
	Run     string `path:"run" json:"-" doc:"id of the run"`
	Comment string `json:"comment,omitempty" max:"8000"`
}

// Route returns the method and path.
func (DiscardRun) Route() string { return "POST /v1/runs/{run}/discard" }

// CancelRun stops a run.
type CancelRun struct {
	Run     string `path:"run" json:"-" doc:"id of the run"`
	Force   bool   `json:"force,omitzero" doc:"kill an apply that ignored an earlier cancel"`
	Comment string `json:"comment,omitempty" max:"8000"`
}

// Route returns the method and path.
func (CancelRun) Route() string { return "POST /v1/runs/{run}/cancel" }

// CommentOnRun adds a comment.
type CommentOnRun struct {
	Run     string `path:"run" json:"-" doc:"id of the run"`
	Comment string `json:"comment" max:"8000"`
}

// Route returns the method and path.
func (CommentOnRun) Route() string { return "POST /v1/runs/{run}/comments" }

// RecoverRun ends an uncertain run and releases its lock.
type RecoverRun struct {
	Run                  string `path:"run" json:"-" doc:"id of the run"`
	Reason               string `json:"reason" max:"8000"`
	StateVersion         string `json:"state_version" doc:"id of the current state version, which you have checked; empty if there is none"`
	ImportEmergencyState bool   `json:"import_emergency_state,omitzero"`
}

// Route returns the method and path.
func (RecoverRun) Route() string { return "POST /v1/runs/{run}/recover" }
