package api

// DocumentFormat is the version of [Document] that this build writes.
const DocumentFormat = 1

// Document is the plan as CUE policies see it and as `assize plan --json` prints it. It is not
// masked: sensitive values appear in clear text.
//
// A value that is not known until apply is {"$unknown": true}.
type Document struct {
	Format      int            `json:"format"`
	Created     string         `json:"created"` // RFC 3339, UTC; when the tool made the plan
	Actor       string         `json:"actor"`   // supplied by the caller and not verified, like the next three
	Reason      string         `json:"reason"`
	GitRevision string         `json:"git_revision"`
	TraceID     string         `json:"trace_id"`
	Destroy     bool           `json:"destroy"` // planned with -destroy
	Summary     Summary        `json:"summary"`
	Stats       Stats          `json:"stats"`
	Changes     []Change       `json:"changes"` // [] for an empty plan, never null
	Outputs     map[string]any `json:"outputs"` // planned value of each root output
	Hints       []string       `json:"hints"`   // notes on the plan's blind spots
	Providers   map[string]any `json:"providers"`

	// The remaining fields are omitted when empty.
	Complete    *bool       `json:"complete,omitempty"`     // as reported by the tool; OpenTofu and Terraform before 1.8 omit it
	RefreshOnly bool        `json:"refresh_only,omitempty"` // planned with -refresh-only
	Targets     []string    `json:"targets,omitempty"`      // given with -target: the plan is not the whole change
	Replace     []string    `json:"replace,omitempty"`      // given with -replace
	Exclude     []string    `json:"exclude,omitempty"`      // given with -exclude: the plan is not the whole change
	SkipRefresh bool        `json:"skip_refresh,omitempty"` // planned with -refresh=false
	Unrefreshed int         `json:"unrefreshed,omitempty"`  // objects that a minimal refresh did not read
	Moves       []StateMove `json:"moves,omitempty"`        // of objects between this stack and others
	Options     []string    `json:"options,omitempty"`      // other options of the tool, such as -lock=false
	Modules     []Module    `json:"modules,omitempty"`      // every module block, nested ones too
	Checks      []Checked   `json:"checks,omitempty"`       // check blocks and conditions
	Deferred    []Change    `json:"deferred,omitempty"`     // changes that the tool leaves for a later plan

	Invocations []Invocation `json:"invocations,omitempty"` // Terraform actions that an apply runs

	Stack *InputSubject `json:"stack,omitempty"` // given only to a policy that mentions it
}

// An Invocation is one run of a Terraform action in a [Document]. Addr repeats
// when several resources or events trigger the same action.
type Invocation struct {
	Addr     string `json:"addr"`
	Type     string `json:"type"`
	Name     string `json:"name"`
	Provider string `json:"provider,omitempty"`
	Trigger  string `json:"trigger,omitempty"` // address of the triggering resource; omitted for -invoke
	Event    string `json:"event,omitempty"`   // as Terraform writes it, such as AfterCreate; omitted for -invoke
	Config   any    `json:"config,omitempty"`
}

// Module is one module block of the configuration in a [Document]. Its address
// has no instance keys: module.net.module.subnets.
type Module struct {
	Addr    string `json:"addr"`
	Source  string `json:"source"`
	Version string `json:"version,omitempty"` // the constraint, not the installed version
}

// Checked is a check block, or the conditions of one object, in a [Document].
type Checked struct {
	Addr     string   `json:"addr"`
	Status   string   `json:"status"` // pass, fail, error or unknown
	Problems []string `json:"problems,omitempty"`
}

// Summary counts a plan's changes by their effect on real objects.
type Summary struct {
	Create      int `json:"create"`
	Update      int `json:"update"`
	Replace     int `json:"replace"`
	Destroy     int `json:"destroy"` // deletes, and the delete half of every replacement
	Forget      int `json:"forget"`
	Import      int `json:"import"`
	Move        int `json:"move"`
	Read        int `json:"read"`
	BlastRadius int `json:"blast_radius"` // objects that are created, changed, destroyed or forgotten

	Invoke int `json:"invoke,omitempty"` // Terraform actions; omitted when zero, so that older warrants keep their seal
}

// Stats describes the size of a plan.
type Stats struct {
	Resources int `json:"resources"` // entries of the plan, no-ops included
	NoOp      int `json:"no_op"`
	Unknown   int `json:"unknown"` // changes with at least one value known only after apply
	Deferred  int `json:"deferred"`
}

// Change is one resource instance in a [Document]. Addr, Mode, Type, Name and
// Action are always present; every other field is left out when it is empty or
// false. Before is absent for a create, After for a delete, both for a no-op.
type Change struct {
	Addr                string   `json:"addr"`
	Mode                string   `json:"mode"` // managed, data, ephemeral or call
	Type                string   `json:"type"`
	Name                string   `json:"name"`
	Action              string   `json:"action"` // create, update, replace, delete, forget, read, no-op, "create,forget", "forget,create"
	CreateBeforeDestroy bool     `json:"create_before_destroy,omitempty"`
	PreviousAddr        string   `json:"previous_addr,omitempty"`
	Deposed             string   `json:"deposed,omitempty"`
	Module              string   `json:"module,omitempty"`
	Index               any      `json:"index,omitempty"` // a string, or a number
	Provider            string   `json:"provider,omitempty"`
	Reason              string   `json:"action_reason,omitempty"`
	Importing           any      `json:"importing,omitempty"`
	ReplacePaths        []string `json:"replace_paths,omitempty"`
	Sensitive           []string `json:"sensitive,omitempty"` // paths below after (or before, for a delete) that hold a secret
	Before              any      `json:"before,omitempty"`
	After               any      `json:"after,omitempty"`

	Cause *Cause `json:"cause,omitempty"` // of a managed resource that changes
}

// A PlanDifference is the difference between the changes of two plans of one stack, as `assize diff
// --format json` prints it (docs/reference/report.md#compare-plans). Its lists are sorted and never
// null.
type PlanDifference struct {
	Equal   bool               `json:"equal"`
	Changes []ChangeDifference `json:"changes"` // by address, and the current object before the deposed
	Outputs []OutputDifference `json:"outputs"` // by name
	Facts   []ValueDifference  `json:"facts"`   // of the plan as a whole: complete, check ADDRESS, module ADDRESS
}

// A ChangeDifference is a change that is in only one plan or differs between the two. A change in
// only one plan is not broken down by attribute.
type ChangeDifference struct {
	Addr       string            `json:"addr"`
	Deposed    string            `json:"deposed,omitempty"`
	Part       string            `json:"part,omitempty"` // plan section: deferred, drift (recorded by an apply), or else the planned changes
	First      string            `json:"first"`          // the action in the first plan; "" where only the second has the change
	Second     string            `json:"second"`         // and the other way around
	Facts      []ValueDifference `json:"facts"`          // provider, reason, previous_addr, importing, replace_paths
	Attributes []ValueDifference `json:"attributes"`     // in the order of before and after, then by path
}

// An OutputDifference is a root output that only one plan changes, or that has a different value in the second.
type OutputDifference struct {
	Name   string            `json:"name"`
	First  string            `json:"first"` // as in a [ChangeDifference]
	Second string            `json:"second"`
	Values []ValueDifference `json:"values"` // of before and after
}

// A ValueDifference is one value that differs between two plans. An unknown value appears as
// {"$unknown": true}, a secret as {"$sensitive": true} and a missing value as {"$absent": true}.
// Two different secrets therefore look identical.
type ValueDifference struct {
	Path   string `json:"path"`             // attribute path, "" for the whole object; or the name of the fact
	Side   string `json:"side,omitempty"`   // of attributes and outputs: before or after
	First  any    `json:"first"`            // a JSON value
	Second any    `json:"second"`           // a JSON value
	Marked string `json:"marked,omitempty"` // first or second, where only that plan marks it as sensitive
}

// StateFormat is the version of [StateDocument] that this build writes.
const StateFormat = 1

// StateDocument is the state of a stack as `assize state query` and `state show`
// see it (docs/reference/spec.md#query-state). Every secret in it, by mark or by value, is
// {"$sensitive": true}.
type StateDocument struct {
	Format    int            `json:"format"`
	Lineage   string         `json:"lineage,omitempty"` // omitted if there is no state yet
	Serial    int64          `json:"serial"`            // 0 if there is no state yet
	Resources []Held         `json:"resources"`         // in the tool's order; [] if none
	Outputs   map[string]any `json:"outputs"`           // of the root module: name to value
}

// Held is one object in a state: a resource instance, a data source result or a deposed object.
type Held struct {
	Addr      string         `json:"addr"` // the CUE path for a specification, else the tool's address
	Mode      string         `json:"mode"` // managed or data
	Type      string         `json:"type"`
	Name      string         `json:"name"`     // the tool's
	Provider  string         `json:"provider"` // its source address
	Values    map[string]any `json:"values"`
	Module    string         `json:"module,omitempty"`     // address of the containing module
	Index     any            `json:"index,omitempty"`      // instance key: a number or a string
	DependsOn []string       `json:"depends_on,omitempty"` // as addr
	Tainted   bool           `json:"tainted,omitempty"`
	Deposed   string         `json:"deposed,omitempty"` // key of a deposed object
}
