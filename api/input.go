package api

// A RunKind is how a run was started, which determines the source that it requires.
type RunKind string

const (
	ManualRun      RunKind = "manual"      // from an uploaded configuration: no commit
	TrackedRun     RunKind = "tracked"     // from a commit of the branch the stack follows
	SpeculativeRun RunKind = "speculative" // from any other commit; never applied
)

// A PolicyInput is the view of a plan given to a decision-contract policy
// (docs/reference/policy-input.md): sanitised, strict and bounded. Version selects one of the two
// contracts; fields specific to one are marked.
//
// Values in it are nil, bool, json.Number, string, []any and map[string]any.
type PolicyInput struct {
	Version         string        `json:"version"` // assize.policy.input/v1 or stackship.policy.input/v1
	Run             InputRun      `json:"run"`
	Source          InputSource   `json:"source"`
	Stack           *InputSubject `json:"stack,omitempty"`     // assize only
	Workspace       *InputSubject `json:"workspace,omitempty"` // stackship only
	Plan            *InputPlan    `json:"plan,omitempty"`      // assize only
	ResourceChanges []InputChange `json:"resource_changes"`    // in the plan's order; [] for an empty plan

	ActionInvocations []InputInvocation `json:"action_invocations,omitempty"` // assize only; omitted when there are none
}

// An InputInvocation is one run of a Terraform action. Its configuration is
// sanitised like the After of an [InputDelta].
type InputInvocation struct {
	Address         string `json:"address"`
	Type            string `json:"type"`
	Name            string `json:"name"`
	ProviderName    string `json:"provider_name"`
	Trigger         string `json:"trigger,omitempty"` // address of the triggering resource; omitted for -invoke
	Event           string `json:"event,omitempty"`   // as Terraform writes it, such as AfterCreate; omitted for -invoke
	ConfigValues    any    `json:"config_values"`
	ConfigUnknown   any    `json:"config_unknown"`
	ConfigSensitive any    `json:"config_sensitive"`
}

// InputRun is the run of a [PolicyInput].
type InputRun struct {
	Kind RunKind `json:"kind"`

	CostEstimate *CostEstimate `json:"cost_estimate,omitempty"` // assize only; left out without an estimate
}

// InputSource is the origin of the configuration. The allowed fields depend on the run kind.
type InputSource struct {
	CommitSHA        *string `json:"commit_sha"`        // 40 hexadecimal digits; null for a manual run
	RepositoryID     string  `json:"repository_id"`     // the provider's id; cfg_... for a manual run
	WorkingDirectory string  `json:"working_directory"` // slash-separated, relative to the repository; "." for its root
}

// InputSubject identifies the planned stack.
type InputSubject struct {
	ID       string            `json:"id"`
	Metadata map[string]string `json:"metadata"` // key, instance and environment, then the tags that are set by hand
}

// InputPlan describes whether a plan covers the whole change.
type InputPlan struct {
	Complete    *bool    `json:"complete"`     // as reported by the tool; null if not reported (OpenTofu)
	Deferred    int      `json:"deferred"`     // changes that the tool leaves for a later plan
	Destroy     bool     `json:"destroy"`      // planned with -destroy, as far as the caller knows
	RefreshOnly bool     `json:"refresh_only"` // planned with -refresh-only, as far as the caller knows
	Targets     []string `json:"targets"`      // -target addresses, if known to the caller
	Replace     []string `json:"replace"`      // given with -replace, as far as the caller knows

	Exclude     []string    `json:"exclude,omitempty"`      // given with -exclude
	SkipRefresh bool        `json:"skip_refresh,omitempty"` // planned with -refresh=false
	Unrefreshed int         `json:"unrefreshed,omitempty"`  // objects that a minimal refresh did not read
	Moves       []StateMove `json:"moves,omitempty"`        // of objects between this stack and others
	Options     []string    `json:"options,omitempty"`      // other options of the tool, such as -lock=false
}

// InputChange is one resource instance. It is identified by (Address, Deposed); in the stackship
// contract, which has no Deposed, by Address.
type InputChange struct {
	Address         string     `json:"address"`
	Deposed         string     `json:"deposed,omitempty"`          // assize only; left out for the current object
	PreviousAddress string     `json:"previous_address,omitempty"` // assize only; left out when nothing moved
	Mode            string     `json:"mode,omitempty"`             // assize only, always there: managed, data or ephemeral
	Type            string     `json:"type,omitempty"`             // assize only, always there
	Name            string     `json:"name,omitempty"`             // assize only, always there
	ProviderName    string     `json:"provider_name"`
	ActionReason    string     `json:"action_reason,omitempty"` // assize only; left out when the tool gives none
	Importing       bool       `json:"importing,omitempty"`     // assize only; left out when false
	Change          InputDelta `json:"change"`
}

// InputDelta is the change to one resource instance. Before and After are an object or null. A
// sensitivity map is a boolean, or an object or list with the shape of its value. Where it is true,
// the value was redacted to null; any other null is a real null.
type InputDelta struct {
	Actions         []string `json:"actions"` // the tool's tuple: create, or delete and create, ...
	Before          any      `json:"before"`
	After           any      `json:"after"`                   // omits unknown values
	AfterUnknown    any      `json:"after_unknown,omitempty"` // assize only, always present: shaped like a sensitivity map
	BeforeSensitive any      `json:"before_sensitive"`
	AfterSensitive  any      `json:"after_sensitive"`
}
