package api

// RolloutFormat is the version of [Rollout] that this build writes.
const RolloutFormat = 1

// A Rollout records one command over several stacks in wave order: the request and each stack's
// result. `assize plan` stores one, so that `assize apply` applies exactly the planned changes and
// can resume after an interruption.
type Rollout struct {
	Format  int           `json:"format"`
	ID      string        `json:"id"`               // "rollout_" and 32 hexadecimal digits
	Created string        `json:"created"`          // RFC 3339, UTC
	Kind    RolloutKind   `json:"kind"`             // plan, apply, destroy or drift
	Base    string        `json:"base,omitempty"`   // comparison base, such as origin/main; "" if stacks were named
	Commit  string        `json:"commit,omitempty"` // of the checkout; shown, not compared
	Stacks  []StackResult `json:"stacks"`           // by wave, then by key; never null
	Counts  RolloutCounts `json:"counts"`

	Version int    `json:"version,omitempty"`  // incremented by each completed apply
	BaseRef string `json:"base_ref,omitempty"` // the --base argument, if any
	Cost    *Cost  `json:"cost,omitempty"`     // the sum of the stacks' estimates

	// Kept lists the stacks of a destroy to which an ordinary plan has since been applied.
	Kept []string `json:"kept,omitempty"`
	// Incomplete is true if some configuration could not be read when the stacks were selected.
	Incomplete bool `json:"incomplete,omitempty"`
	// Discarded is true for a destroy that failed to plan, or was denied or declined. It has no stacks.
	Discarded bool `json:"discarded,omitempty"`
	// FailedPreviews maps each stack whose preview failed, was denied or could not start to the stacks
	// whose planned outputs it reads. Those are applied only by name.
	FailedPreviews map[string][]string `json:"failed_previews,omitempty"`
	// FormerDependencies maps stacks to the dependencies that the change takes from them. Those
	// destroy nothing until the stack is applied.
	FormerDependencies map[string][]string `json:"former_dependencies,omitempty"`
}

// A RolloutKind is the operation that a rollout performs on its stacks.
type RolloutKind string

const (
	RolloutPlan    RolloutKind = "plan"
	RolloutApply   RolloutKind = "apply"
	RolloutDestroy RolloutKind = "destroy"
	RolloutDrift   RolloutKind = "drift"
)

// A StackStatus is the status of one stack in a rollout. The zero value is not valid.
type StackStatus string

const (
	StackUnchanged   StackStatus = "unchanged"   // no changes
	StackPlanned     StackStatus = "planned"     // saved with a warrant
	StackConditional StackStatus = "conditional" // planned against planned upstream outputs; replanned before an apply
	StackDeferred    StackStatus = "deferred"    // it can be planned only after its upstream is applied
	StackApplying    StackStatus = "applying"    // an apply started and its result is unknown
	StackApplied     StackStatus = "applied"
	StackDrifted     StackStatus = "drifted"
	StackRefused     StackStatus = "refused" // by a policy (exit code 5) or the gate (3)
	StackFailed      StackStatus = "failed"  // an error
	StackBlocked     StackStatus = "blocked" // it depends on a stack that has failed or was refused
	StackSkipped     StackStatus = "skipped" // interrupted before it started
)

// Good reports whether this status lets dependent stacks proceed.
func (s StackStatus) Good() bool {
	switch s {
	case StackUnchanged, StackPlanned, StackConditional, StackDeferred, StackApplied, StackDrifted:
		return true
	}
	return false
}

// A StackResult is the result of one stack in a [Rollout].
type StackResult struct {
	Stack    string      `json:"stack"` // its key
	Wave     int         `json:"wave"`  // from 0; of a destroy, counted from the last
	Status   StackStatus `json:"status"`
	Summary  *Summary    `json:"summary,omitempty"` // of the plan, if any
	Denied   int         `json:"denied,omitempty"`  // findings that deny, by all policies together
	Warned   int         `json:"warned,omitempty"`
	Drifted  int         `json:"drifted,omitempty"`  // objects changed outside the tool
	Warrant  string      `json:"warrant,omitempty"`  // its seal
	Run      string      `json:"run,omitempty"`      // the warrant's
	Upstream []string    `json:"upstream,omitempty"` // conditional: the stacks whose planned outputs it used
	Via      string      `json:"via,omitempty"`      // blocked: the stack that it waits for
	Exit     int         `json:"exit,omitempty"`     // the code that a command on this stack alone would end with
	Findings []Finding   `json:"findings,omitempty"` // in events only; not stored
	Error    string      `json:"error,omitempty"`
	Hint     string      `json:"hint,omitempty"`
	Warnings []string    `json:"warnings,omitempty"`
	At       string      `json:"at,omitempty"` // time of the status: RFC 3339, UTC
	Seconds  float64     `json:"seconds"`      // elapsed time

	OutputChanges int         `json:"output_changes,omitempty"` // outputs that the plan adds, changes or removes
	Moves         []StateMove `json:"moves,omitempty"`
	MayMoveTo     []string    `json:"may_move_to,omitempty"` // the stacks that create resources which this one destroys; their warnings say how to move them

	Causes *CauseCounts `json:"causes,omitempty"` // of the plan's changes

	RemovedOutputs int `json:"removed_outputs,omitempty"` // the part of OutputChanges that the plan removes

	OnlyHooks  bool   `json:"only_hooks,omitempty"`  // planned: no changes, but the apply runs a Terragrunt unit's hooks
	SkipReason string `json:"skip_reason,omitempty"` // unchanged: why the stack was not planned
	Workspace  string `json:"workspace,omitempty"`   // of the rollout's plan, if the user and not the settings selected it

	NeedsOverride bool     `json:"needs_override,omitempty"` // its saved plan can be applied after an override
	RepeatOptions []string `json:"repeat_options,omitempty"` // after a failed apply: the options that a new plan must repeat
	Cause         string   `json:"cause,omitempty"`          // the earlier error that left it without a plan
	RefusalCodes  []string `json:"-"`                        // for the links to the manual in a terminal

	WaitsFor []string `json:"waits_for,omitempty"` // only in assize status: up to 20 unfinished stacks of earlier environments

	Version  int           `json:"version,omitempty"` // in the record: the [Rollout.Version] that its apply produced
	Log      string        `json:"log,omitempty"`     // its output log, relative to the root
	Behind   *Behind       `json:"behind,omitempty"`
	Drift    []Drift       `json:"drift,omitempty"`
	Ignored  []Drift       `json:"ignored,omitempty"` // of a drift check: the outside changes that ignore_changes covers
	Deferred *DeferredPlan `json:"deferred,omitempty"`

	Diagnostics        []Diagnostic `json:"diagnostics,omitempty"` // errors first
	DiagnosticsOmitted int          `json:"diagnostics_omitted,omitempty"`
	Apply              *ApplyResult `json:"apply,omitempty"` // set once an apply has ended

	Timings  *Timings      `json:"timings,omitempty"` // of this command
	Cost     *Cost         `json:"cost,omitempty"`    // if a check estimates it
	Sections []HookSection `json:"sections,omitempty"`

	Encrypted bool `json:"-"` // the stack uses encryption, so the record omits its values
}

// A DeferredPlan holds the options with which a deferred stack will be planned.
type DeferredPlan struct {
	Flags      []string   `json:"flags"`
	Provenance Provenance `json:"provenance"`
	VarFiles   []string   `json:"var_files,omitempty"` // as in [Binding]
	Vars       []string   `json:"vars,omitempty"`      // names of the variables set with -var, which the apply must set again
	EnvVars    []string   `json:"env_vars,omitempty"`  // likewise for TF_VAR_NAME
}

// Behind lists the commits on the base branch that change a stack and are missing from
// the checkout.
type Behind struct {
	Base    string   `json:"base"`
	Total   int      `json:"total"`
	Commits []Commit `json:"commits"` // the newest ten
}

// A Commit is a Git commit.
type Commit struct {
	SHA     string `json:"sha"`
	Subject string `json:"subject"`
}

// A Drift is one resource or output that differs from the configuration or the state.
type Drift struct {
	Address    string     `json:"address"`
	Cause      DriftCause `json:"cause"`
	Action     string     `json:"action"` // done outside, or planned
	Attributes []string   `json:"attributes,omitempty"`
}

// A DriftCause separates outside changes from unapplied configuration.
type DriftCause string

// The causes of drift.
const (
	DriftOutside       DriftCause = "outside"
	DriftConfiguration DriftCause = "configuration"
)

// RolloutCounts counts the stacks of a [Rollout] by their status.
type RolloutCounts struct {
	Stacks      int `json:"stacks"`
	Unchanged   int `json:"unchanged"`
	Planned     int `json:"planned"`
	Conditional int `json:"conditional"`
	Applying    int `json:"applying"`
	Applied     int `json:"applied"`
	Drifted     int `json:"drifted"`
	Refused     int `json:"refused"`
	Failed      int `json:"failed"`
	Blocked     int `json:"blocked"`
	Skipped     int `json:"skipped"`
	Deferred    int `json:"deferred,omitempty"`
}

// A RolloutEvent is one line of a multi-stack command's `--json` output. The last event contains the whole
// rollout.
type RolloutEvent struct {
	Time    string       `json:"time"`  // RFC 3339 with milliseconds, UTC
	Event   string       `json:"event"` // begin, phase, stack or rollout
	Stack   string       `json:"stack,omitempty"`
	Phase   string       `json:"phase,omitempty"`   // phase: the current activity, such as planning
	Result  *StackResult `json:"result,omitempty"`  // stack: its result
	Rollout *Rollout     `json:"rollout,omitempty"` // begin: the stacks, all without a status; rollout: the end
}
