package run

import (
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// A Stage is the position of a remote run in its life cycle (docs/reference/runs.md#statuses).
type Stage string

// The stages of a remote run.
const (
	StageQueued        Stage = "queued"      // waiting for the stack's lock
	StagePlanQueued    Stage = "plan_queued" // waiting for a sandbox
	StagePlanning      Stage = "planning"
	StageChecking      Stage = "checking"
	StageNeedsOverride Stage = "needs_override"
	StageNeedsApproval Stage = "needs_approval"
	StageApplyQueued   Stage = "apply_queued"
	StageApplying      Stage = "applying"
	StageUncertain     Stage = "uncertain"

	StageApplied   Stage = "applied"
	StageFinished  Stage = "finished" // plan-only, or no changes
	StageDenied    Stage = "denied"
	StageFailed    Stage = "failed"
	StageDiscarded Stage = "discarded"
	StageCanceled  Stage = "canceled"
)

// Stages lists all stages, the final ones last.
func Stages() []Stage {
	return []Stage{StageQueued, StagePlanQueued, StagePlanning, StageChecking, StageNeedsOverride, StageNeedsApproval, StageApplyQueued,
		StageApplying, StageUncertain, StageApplied, StageFinished, StageDenied, StageFailed, StageDiscarded, StageCanceled}
}

// In reports whether s is one of stages.
func (s Stage) In(stages ...Stage) bool { return slices.Contains(stages, s) }

// Final reports whether a run never leaves s.
func (s Stage) Final() bool {
	return s.In(StageApplied, StageFinished, StageDenied, StageFailed, StageDiscarded, StageCanceled)
}

// Reviewable reports whether a run in s waits for a person's decision.
func (s Stage) Reviewable() bool { return s.In(StageNeedsOverride, StageNeedsApproval) }

// A File names one of a run's artifacts.
type File string

// The files of a run, in the order of the steps that store them.
const (
	// The configuration is stored when the run is created, as are FileBase, FileFormerCode and FileInputs.
	FileConfiguration File = "configuration"
	FileBase          File = "base"        // optional: the files of a pull request's base branch, for checks
	FileFormerCode    File = "former-code" // optional: the [codeedit.Former] of a pull request, as JSON
	FileInputs        File = "inputs"
	FileDependencies  File = "dependencies" // stored by the plan phase, like the next three files
	FilePlan          File = "plan"
	FileObserved      File = "observed"   // optional: an archive of files that the plan phase passes on to the apply phase
	FilePrepared      File = "prepared"   // optional: the pre-plan hook's changes to files, for checks
	FilePlanJSON      File = "plan-json"  // stored by the policy phase, like the next three files
	FileSchemas       File = "schemas"    // provider schemas; stored only with Request.SavePlan, GenerateConfig or Renderer
	FileSupplement    File = "supplement" // optional: a [plan.Supplement] as JSON
	FileResults       File = "results"
	FileEmergency     File = "emergency-state" // stored by the apply phase; goes to the stack's quarantine
	FileBackup        File = "state-backup"    // another backend's state before a move; also goes to the quarantine
)

// A HostUse says whether a plan used the provider host, a caching proxy between the tool and its providers, so that the
// run's later phases can do the same. It is "" if the host was off.
type HostUse string

// The outcomes of a plan's use of the provider host, the caching proxy between the tool and its providers.
const (
	HostEnabled  HostUse = "enabled"
	HostBypassed HostUse = "bypassed" // the plan succeeded only without the provider host
)

// A Snapshot identifies a state version. It is zero for a stack without state.
type Snapshot struct {
	api.State
	ID     string `json:"id"`
	Digest string `json:"digest"`
}

// An Event is an entry of a run's history.
type Event struct {
	// Action is the stage entered, or one of created, commented, approved, overridden,
	// auto_overridden, apply_requested, kept, retried, cancel_requested, force_canceled and recovered.
	Action  string             `json:"action"`
	At      time.Time          `json:"at"`
	By      identity.Principal `json:"by"`
	Comment string             `json:"comment,omitempty"`
}

// An Actor is the principal and time of a transition.
type Actor struct {
	identity.Principal
	At time.Time
}

// A Remote is a [Run] on a server, where it also queues, waits for review and can lose its runner. After each
// transition the caller provides what [Remote.NeedsLock] and [Remote.NeedsAttempt] ask for.
type Remote struct {
	Run
	ID      string  `json:"id"`
	Stage   Stage   `json:"stage"`
	Request Request `json:"request"`
	Events  []Event `json:"events"`

	// The following fields are set when the run is created.
	Creator         identity.Principal `json:"creator"`
	CreatorMayApply bool               `json:"creator_may_apply"`
	Authors         []string           `json:"authors"`
	AutoApply       bool               `json:"auto_apply"`
	Provenance      api.Provenance     `json:"provenance"`
	Policies        []Policy           `json:"policies"`
	Rollout         *Membership        `json:"rollout,omitempty"`
	CodeDiffs       []codeedit.Diff    `json:"code_diffs,omitempty"` // the source code edits behind documents that are unknown in the plan
	Reach           *cause.Reach       `json:"reach,omitempty"`      // what the edits of its pull request can change
	AgentPool       string             `json:"agent_pool,omitempty"` // the ID of the run's agent pool

	Tool api.Tool `json:"tool"` // the requested tool and version, until Tool.Digest pins the exact binary
	// ToolVersionIsDefault lets a version file override Tool.Version.
	ToolVersionIsDefault bool `json:"tool_version_is_default,omitempty"`
	// How the tool and its version were chosen; set when the run's first attempt starts.
	ToolChoice  *selection.Choice `json:"tool_choice,omitempty"`
	ToolArchive string            `json:"tool_archive,omitempty"`
	Files       map[File]string   `json:"files"` // the digest of each of the run's stored files
	Lock        string            `json:"lock"`  // ID of the stack lock while the run holds it
	Retries     int               `json:"retries"`

	HostUse HostUse `json:"host_use,omitempty"`

	Rendered    bool   `json:"rendered,omitempty"`     // the policy phase has stored the plan's JSON
	PlanRunning bool   `json:"plan_running,omitempty"` // a runner has begun the plan and not ended it
	Abandoned   string `json:"abandoned,omitempty"`    // why its rollout no longer needs the run

	Before     Snapshot `json:"before"`
	After      Snapshot `json:"after"`
	HasChanges bool     `json:"has_changes"`
	// The plan is applied even if it has no changes, to update the state's metadata or so that a failed check can be
	// overridden.
	UpdatesState   bool             `json:"updates_state,omitempty"`
	Drifted        int              `json:"drifted"` // objects changed outside the configuration
	MustWriteState bool             `json:"must_write_state"`
	Composition    *api.Composition `json:"composition"` // nil until evaluated, and without policies

	DriftFindings []DriftFinding `json:"drift_findings,omitempty"` // what has drifted; set only if the run is a drift check

	Overrides []api.Override  `json:"overrides"`
	Approvals []gate.Approval `json:"approvals"`
	Granted   *gate.Review    `json:"granted"` // the review as it was when the apply was granted; nil until then

	Report diagnostic.Report `json:"report,omitzero"`
	Shared SharedObjects     `json:"shared,omitzero"`

	Error string `json:"error,omitempty"` // the run's error; [Remote.QuotedError] adds the tool's first error to it
	// The run's error in structured form. Read it with [Remote.ErrorParts], because earlier releases stored only Error.
	Failure problem.Notice `json:"failure,omitzero"`
	// The ID of the quarantined state file that the apply could not save.
	Quarantined string           `json:"quarantined,omitempty"`
	LogEnds     map[Phase]string `json:"log_ends"`          // the server's closing text of each complete log
	Expired     bool             `json:"expired,omitempty"` // retention has removed the plan and logs
}

// NewRemote returns a queued run.
func NewRemote(id string, q Request, by Actor) Remote {
	r := Remote{Run: New(id, by.At, nil), ID: id, Request: q, Creator: by.Principal, Authors: []string{by.ID},
		Files: map[File]string{}, LogEnds: map[Phase]string{}}
	r.recordEvent("created", by, "")
	r.enterStage(StageQueued, by)
	if !r.NeedsLock() {
		r.enterStage(StagePlanQueued, by)
	}
	return r
}

// NeedsLock reports whether the run must hold the stack's lock. A saved plan takes it
// only to apply.
func (r *Remote) NeedsLock() bool {
	if r.Request.SavePlan {
		return r.Stage.In(StageApplyQueued, StageApplying, StageUncertain)
	}
	return !r.Request.PlanOnly && !r.Stage.Final()
}

// NeedsAttempt returns the phase that a runner should be executing, or "".
func (r *Remote) NeedsAttempt() Phase {
	if r.Stage.In(StagePlanQueued, StagePlanning, StageChecking) || r.Stage == StageApplyQueued && r.Lock != "" {
		if _, due := r.NextCheck(); due {
			return PhaseCheck
		}
		return r.Next()
	}
	return ""
}

// TakeLock records that the run has reached the front of the queue.
func (r *Remote) TakeLock(id string, by Actor) {
	r.Lock = id
	if r.Stage == StageQueued {
		r.enterStage(StagePlanQueued, by)
	}
}

// Accepted reports whether unattended runs may reuse this run's configuration.
func (r *Remote) Accepted() bool {
	if q := r.Request; q.Destroy || q.IsPartial() {
		return false // a destroy or partial plan does not show everything that the configuration would do
	}
	return r.Stage == StageApplied && r.Rollout == nil || r.Stage == StageFinished && !r.Request.PlanOnly && !r.Request.SavePlan && r.CreatorMayApply
}

// Time returns when an event first happened, or the zero time.
func (r *Remote) Time(action string) time.Time {
	for _, e := range r.Events {
		if e.Action == action {
			return e.At
		}
	}
	return time.Time{}
}

const eventsMax = 500

// Comment adds a comment to the history.
func (r *Remote) Comment(by Actor, text string) error {
	if strings.TrimSpace(text) == "" {
		return problem.New(api.Invalid, "invalid comment: must not be empty")
	}
	return r.recordRepeatable("commented", by, text)
}

// recordRepeatable records a run event that a user can cause any number of times, such as a comment. It returns an
// error once the run has eventsMax events.
func (r *Remote) recordRepeatable(action string, by Actor, comment string) error {
	if len(r.Events) >= eventsMax {
		return problem.New(api.Conflict, "run %s has reached its limit of %d events", r.ID, eventsMax).WithHint("start a new run")
	}
	if err := ValidateText("comment", comment); err != nil {
		return err
	}
	r.recordEvent(action, by, comment)
	return nil
}

func (r *Remote) recordEvent(action string, by Actor, comment string) {
	r.Events = append(r.Events, Event{action, by.At, by.Principal, comment})
}

func (r *Remote) enterStage(s Stage, by Actor) {
	if r.Stage != s {
		r.Stage = s
		r.recordEvent(string(s), by, "")
	}
}

// endRun enters a final or uncertain stage and closes the logs with the reason.
func (r *Remote) endRun(s Stage, by Actor, reason problem.Notice) {
	r.enterStage(s, by)
	r.Failure = reason
	r.Error = reason.Line()
	var text string
	switch {
	case r.Error != "":
		text = "\nError: " + r.Error + "\n"
	case s.In(StageCanceled, StageDiscarded):
		text = "\nThe run was " + string(s) + ".\n"
	}
	if _, closed := r.LogEnds[PhasePlan]; !closed {
		r.LogEnds[PhasePlan], text = text, ""
	}
	r.LogEnds[PhaseApply] = text
}

// requireStage returns an error unless the run is in one of the stages.
func (r *Remote) requireStage(verb string, stages ...Stage) error {
	if r.Stage.In(stages...) {
		return nil
	}
	return problem.New(api.Conflict, "cannot %s run %s: its status is %s", verb, r.ID, r.Stage).WithAction(problem.ShowRun.For(r.ID))
}
