package api

// A Graph is the dependency graph of one repository. Its lists are never null and are sorted by
// key; edges are sorted by From, To and Kind.
type Graph struct {
	Repo     string        `json:"repo,omitempty"` // owner/repo, if known
	Stacks   []Stack       `json:"stacks"`         // includes dependencies outside this repository
	Modules  []StackModule `json:"modules"`
	Edges    []Edge        `json:"edges"`
	Warnings []string      `json:"warnings"` // frequent causes are summarized

	AllWarnings []string `json:"all_warnings,omitempty"` // ungrouped; omitted if Warnings has no summary
}

// A Stack is one node of a [Graph]. An external or unknown stack has only a key and is never
// scheduled.
type Stack struct {
	Key         string    `json:"key"`            // path, path:instance or owner/repo//key
	Repo        string    `json:"repo,omitempty"` // owner/repo of an external stack
	Path        string    `json:"path"`           // relative to the root of its repository
	Instance    string    `json:"instance,omitempty"`
	Workspace   string    `json:"workspace,omitempty"` // that the tool selects
	Environment string    `json:"environment,omitempty"`
	Tool        string    `json:"tool,omitempty"` // tofu or terraform
	ToolVersion string    `json:"tool_version,omitempty"`
	State       *StateRef `json:"state,omitempty"`       // nil if it cannot be determined from the code
	WatchPaths  []string  `json:"watch_paths,omitempty"` // files elsewhere that it reads
	WatchGlobs  []string  `json:"watch_globs,omitempty"` // patterns of further files that it reads
	TreeHash    string    `json:"tree_hash,omitempty"`   // "sha256:..." of all its inputs
	Position    string    `json:"position,omitempty"`    // file:line of the declaration that makes it a stack
	Terragrunt  bool      `json:"terragrunt,omitempty"`  // a Terragrunt unit
	External    bool      `json:"external,omitempty"`    // of another repository
	Unknown     bool      `json:"unknown,omitempty"`     // named in depends_on, but no such stack exists
	Excluded    bool      `json:"excluded,omitempty"`    // unknown, because it is an excluded Terragrunt unit

	// These fields are set if assize.yaml lists environments, and the stack is in one of them.
	EnvironmentOrder int      `json:"environment_order,omitempty"` // the environment's position in that list, from 1
	Component        string   `json:"component,omitempty"`         // the key without the environment's part
	PromotedFrom     []string `json:"promoted_from,omitempty"`     // the stacks of its component in earlier environments
}

// A StateRef identifies where a state is stored.
type StateRef struct {
	Type string `json:"type"` // of the backend
	ID   string `json:"id"`   // unique within the type: bucket/key for s3
}

// A StackModule is a module that stacks of a [Graph] use, directly or through
// others. A directory that is a stack and is called as a module as well is in
// both lists, under one key; edges to the module are uses_module, edges to the
// stack are not.
type StackModule struct {
	Key  string `json:"key"`           // the path of a local one, else family@ref
	Kind string `json:"kind"`          // local, git, registry or archive
	Base string `json:"base"`          // the key without the ref: its family
	Ref  string `json:"ref,omitempty"` // the requested version or revision
}

// An EdgeKind is the type of an [Edge].
type EdgeKind string

const (
	DependsOn  EdgeKind = "depends_on"  // declared; orders and propagates
	ReadsState EdgeKind = "reads_state" // inferred from the code; orders and propagates
	UsesModule EdgeKind = "uses_module" // of a stack or a module, to a module; propagates, orders nothing
)

// An Edge records that From depends on To, so To is applied first. There is at most one for each
// From, To and Kind.
type Edge struct {
	From     string    `json:"from"`
	To       string    `json:"to"`
	Kind     EdgeKind  `json:"kind"`
	Inferred bool      `json:"inferred,omitempty"` // not declared; true for every reads_state
	Probable bool      `json:"probable,omitempty"` // reads_state: the address is partly unknown, and only To matches the known parts
	State    *StateRef `json:"state,omitempty"`    // reads_state: the state that is read
	Through  string    `json:"through,omitempty"`  // reads_state: the module that reads it, unless the stack does so directly
	Source   string    `json:"source,omitempty"`   // uses_module: as written at the call
	Ref      string    `json:"ref,omitempty"`      // uses_module: the requested ref; "" for a local module
}

// A Reason is why a stack is affected.
type Reason string

const (
	ReasonChanged    Reason = "changed"     // a path in its directory
	ReasonWatchPath  Reason = "watch_path"  // a watched file outside the stack
	ReasonSettings   Reason = "settings"    // its effective settings changed
	ReasonModule     Reason = "module"      // a local module that it uses
	ReasonReadsState Reason = "reads_state" // it reads the state of an affected stack
	ReasonDependent  Reason = "dependent"   // it declares that it depends on an affected stack
	ReasonRequested  Reason = "requested"   // explicitly requested
)

// Reasons lists every reason, in the order in which a stack has them.
func Reasons() []Reason {
	return []Reason{ReasonChanged, ReasonWatchPath, ReasonSettings, ReasonModule, ReasonReadsState, ReasonDependent, ReasonRequested}
}

// Affected is the output of `assize affected --format json`. Its lists are never null; stacks are
// sorted by key, also within waves.
type Affected struct {
	Stacks   []AffectedStack `json:"stacks"`
	Waves    [][]string      `json:"waves"`             // keys; a wave may start when the one before it is done
	Blocked  []BlockedStack  `json:"blocked,omitempty"` // affected, but in no wave and not in Stacks; omitted when empty
	Removed  []RemovedStack  `json:"removed"`           // present at the base but since removed; in no wave
	Warnings []string        `json:"warnings"`
}

// An AffectedStack is one stack of [Affected]. It has at least one reason, and
// at least one via for each.
type AffectedStack struct {
	Key     string   `json:"key"`
	Wave    int      `json:"wave"` // from 0
	Reasons []Reason `json:"reasons"`
	Via     []Via    `json:"via"` // in the order of the reasons, then by From
}

// Via is the cause of a stack's being affected.
type Via struct {
	Reason Reason `json:"reason"`
	From   string `json:"from"` // changed, watch_path: a path; settings: the key that changed; module: its key; reads_state, dependent: the stack's key; requested: the key, or * for all
}

// A BlockedStack is part of a dependency cycle or depends on one.
type BlockedStack struct {
	Key    string `json:"key"`
	Reason string `json:"reason"`
}

// A RemovedStack was deleted from the repository, but its resources still exist.
type RemovedStack struct {
	Key       string `json:"key"`
	RenamedTo string `json:"renamed_to,omitempty"` // the directory of the stack that it has become

	StateUsedBy string `json:"state_used_by,omitempty"` // without RenamedTo: a remaining stack with the same state
}

// A Matrix is the output matrix of `assize affected` in GitHub Actions, in the
// form that strategy.matrix takes (docs/concepts/stacks.md#github-actions).
type Matrix struct {
	Include []MatrixEntry `json:"include"` // by wave, then by key; never null
}

// A MatrixEntry is one affected stack for the job that works on it. No field is ever left out.
type MatrixEntry struct {
	Key         string `json:"key"`
	Path        string `json:"path"`
	Instance    string `json:"instance"`  // "" for none
	Workspace   string `json:"workspace"` // "" for none
	Environment string `json:"environment"`
	Tool        string `json:"tool"`
	ToolVersion string `json:"tool_version"` // "" if no version is requested
	Wave        int    `json:"wave"`         // from 0
	Slug        string `json:"slug"`         // the key in a form safe for file and artifact names; unique per stack
}

// A Config is the output of `assize config --format json`: one stack's effective settings and the
// origin of each value (docs/reference/configuration.md#inspecting-settings).
type Config struct {
	Stack    string    `json:"stack"` // its key: path, or path:instance
	Path     string    `json:"path"`  // of its directory, slash-separated, relative to the root
	Instance string    `json:"instance,omitempty"`
	Settings []Setting `json:"settings"` // in a fixed order
	Warnings []string  `json:"warnings"`
}

// A Setting is one value. A list has one Setting per entry, in order and with the same key, and
// none if it is empty. A variable has one per mode in which it is set, or one without a mode if all
// three are equal.
type Setting struct {
	Key         string      `json:"key"`                   // as in the files: tool, apply.mode, env.NAME
	Mode        string      `json:"mode,omitempty"`        // variables only: plan, apply or drift
	Value       any         `json:"value"`                 // a string, a boolean or a whole number
	Enforcement Enforcement `json:"enforcement,omitempty"` // policies only
	Sensitive   bool        `json:"sensitive,omitempty"`   // (sensitive) stands for a secret in the value
	From        string      `json:"from"`                  // file:line, the name of a variable, "the instance's name", or default
}
