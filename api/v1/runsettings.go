package v1

// RunSettings configure a stack's runs. A request may omit the fields that stay unchanged.
type RunSettings struct {
	ExecutionMode    *string       `json:"execution_mode,omitzero" doc:"local, remote or agent"`
	AgentPool        *string       `json:"agent_pool,omitzero" doc:"id of the pool, in agent mode"`
	Tool             *string       `json:"tool,omitzero" doc:"tofu, terraform, or empty for either"`
	ToolVersion      *string       `json:"tool_version,omitzero" doc:"a version, a constraint or latest"`
	WorkingDirectory *string       `json:"working_directory,omitzero"`
	AutoApply        *bool         `json:"auto_apply,omitzero"`
	AllowDestroy     *bool         `json:"allow_destroy,omitzero"`
	DriftChecks      *bool         `json:"drift_checks,omitzero"`
	Approvals        *ApprovalRule `json:"approvals,omitzero" doc:"changing it requires policy:admin"`

	SSHKey             *string `json:"ssh_key,omitzero" doc:"id of the key for Git modules; empty for none"`
	AutoApplyTriggered *bool   `json:"auto_apply_triggered,omitzero" doc:"confirm the runs that run triggers start"`
	SpeculativePlans   *bool   `json:"speculative_plans,omitzero" doc:"plan the pull requests of a linked stack"`
	QueueAllRuns       *bool   `json:"queue_all_runs,omitzero" doc:"let a push start the first run of a linked stack"`

	Warning string `json:"warning,omitzero" doc:"in responses: the settings that the rollouts of the stack's repository cannot use"`
}

// An ApprovalRule says whose approval a stack's runs need.
type ApprovalRule struct {
	Required       int      `json:"required" doc:"0 to 10; with 0, one confirmation is enough"`
	Teams          []string `json:"teams,omitempty" doc:"ids of the teams that may approve; omit for any"`
	NoSelfApproval bool     `json:"no_self_approval,omitzero" doc:"the default; only allow_self_approval turns it off"`

	AllowSelfApproval bool `json:"allow_self_approval,omitzero" doc:"count the approval of a run's author, unless no_self_approval is true"`
}

// LaunchControls stop runs from starting.
type LaunchControls struct {
	PauseRuns    bool     `json:"pause_runs,omitzero" doc:"refuse new runs"`
	PauseApplies bool     `json:"pause_applies,omitzero" doc:"keep approved runs in the queue"`
	OnlyStacks   []string `json:"only_stacks,omitempty" doc:"ids; pauses every other stack"`
	Suspended    []string `json:"suspended,omitempty" doc:"ids of paused organisations"`
	Reason       string   `json:"reason,omitempty"`
}

// ShowRunSettings gets a stack's settings.
type ShowRunSettings struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
}

// Route returns the method and path.
func (ShowRunSettings) Route() string { return "GET /v1/stacks/{stack}/run-settings" }

// ChangeRunSettings changes a stack's settings.
type ChangeRunSettings struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
	RunSettings
}

// Route returns the method and path.
func (ChangeRunSettings) Route() string { return "PATCH /v1/stacks/{stack}/run-settings" }

// ShowLaunchControls gets the combined effect of the pauses that have no selection.
type ShowLaunchControls struct{}

// Route returns the method and path.
func (ShowLaunchControls) Route() string { return "GET /v1/launch-controls" }

// SetLaunchControls replaces the pause [DefaultPause]. Empty controls end it and [RestorePause],
// or else the only other pause, unless that pause has a selection.
type SetLaunchControls struct {
	LaunchControls
}

// Route returns the method and path.
func (SetLaunchControls) Route() string { return "PUT /v1/launch-controls" }
