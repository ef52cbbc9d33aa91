// Package plan decodes the JSON of OpenTofu and Terraform plans, looks up
// attributes as present, null, missing or unknown, and redacts sensitive values.
// Numbers are exact and normalised; duplicate keys and invalid UTF-8 are rejected.
// It does no I/O.
package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/plan/secret"
)

// A Plan is one decoded plan. A change is identified by (Address, Deposed): a deposed object
// repeats the address of the current one.
//
// Values are nil, bool, json.Number in the canonical form of [Number], string, []any and
// map[string]any. They must not be modified: before and after may share them.
type Plan struct {
	Raw           []byte // the JSON in UTF-8, without byte-order mark or wrapper lines; holds secrets in clear
	Digest        string // "sha256:..." of Raw
	FormatVersion string
	ToolVersion   string
	Created       string // the tool's timestamp; "" before Terraform 1.5
	Variables     map[string]any
	Changes       []Change     // in the plan's order
	Deferred      []Change     // Terraform 1.9 and later: changes deferred to a later plan
	Drifted       []Change     // objects that changed outside of the configuration, which an apply records
	Invocations   []Invocation // Terraform actions that an apply runs
	Outputs       []Output
	Checks        []Check
	Modules       []ModuleCall
	Complete      *bool      // nil if the tool does not report it (OpenTofu, Terraform before 1.8)
	Flags         Flags      // not in the plan's JSON; the caller sets it
	Cost          *api.Cost  // the caller sets it from a check's cost estimate; nil without an estimate
	Supplement    Supplement // facts that the JSON lacks; the caller sets those that it needs

	untouched []Output          // state outputs that the plan does not mention
	providers map[string]string // full name to version constraint, or ""
	config    planjson.Module
	addresses map[string]bool // every address in the plan

	given        secret.Catalog
	collected    secret.Collector
	readings     []secret.Reading // the outputs that the plan reads from other states
	guessed      secret.Collector // the plan's values that only look like secrets
	unmarked     secret.Collector // the secrets among the readings, and the guessed ones; masked only in output
	readsSecrets bool             // see [Plan.ReadsSecrets]
	allSecrets   secret.Set       // all collected secrets; they are removed from a policy's input
	clear        map[string]bool  // the collected secrets that the configuration also has in clear text
	secrets      secret.Set       // the secrets that output masks: those not in the configuration in clear text
}

// Flags are a plan's command-line flags, as far as the caller knows. OpenTofu's JSON does not show
// them, and a targeted plan is not the whole change.
type Flags struct {
	Destroy     bool
	RefreshOnly bool
	Targets     []string
	Replace     []string
	Exclude     []string
	Invoke      string `json:",omitempty"` // the Terraform action that the plan runs in place of any change
	SkipRefresh bool
	Options     []string // options that do not change what is planned, such as -lock=false

	MinimalRefresh bool // a minimal refresh was requested
	Unrefreshed    int  // number of objects that the minimal refresh did not read

	Moves []api.StateMove // moves of resources between stacks

	// Reads names the secret outputs of upstream states that no HCL in the repository declares.
	Reads secret.Declarations `json:",omitzero"`

	// Specification is true if the configuration comes from a CUE specification. The document then
	// uses the specification's names (docs/reference/spec.md#resource-addresses).
	Specification bool

	Stack *api.InputSubject // as policies see it; package policy sets it

	Causes *Causes `json:",omitempty"` // why the changes are in the plan; the document has no causes if it is nil

	Labels   Labels
	Warnings []string // added to the hints in the document that policies see
}

// LeavesChangesOut reports whether an argument of the tool, such as -target=ADDRESS, can keep changes to the configuration out of a plan.
func LeavesChangesOut(argument string) bool {
	name, _, _ := strings.Cut(argument, "=")
	return name == "-target" || name == "-exclude" || name == "-refresh-only" || name == "-invoke"
}

// DescribeUnrefreshed says how many objects a minimal refresh did not read.
func (f Flags) DescribeUnrefreshed() string {
	if f.Unrefreshed == 1 {
		return "1 object was not refreshed"
	}
	return fmt.Sprintf("%d objects were not refreshed", f.Unrefreshed)
}

// An Action is a plan's operation on one object. Replacement is one action, in either order.
type Action string

// Every action of both tools. OpenTofu writes forget before create, Terraform
// after it; the tuples mean the same.
const (
	NoOp         Action = "no-op"
	Create       Action = "create"
	Read         Action = "read"
	Update       Action = "update"
	Replace      Action = "replace"
	Delete       Action = "delete"
	Forget       Action = "forget"
	CreateForget Action = "create,forget"
	ForgetCreate Action = "forget,create"
	Invoke       Action = "invoke" // used only for an [Invocation]
)

// A Change is one resource instance in a plan.
type Change struct {
	Address         string // byte for byte as in the plan
	PreviousAddress string // the address before a moved block took effect
	Deposed         string // key of a deposed object; "" for the current one
	Module          string // address of its module instance; "" for the root
	Mode            string // managed or data; ephemeral in OpenTofu before 1.12
	Type            string
	Name            string
	Index           any // nil, a string or a number
	Provider        string
	Action          Action
	Actions         []string // the actions as the plan lists them, such as ["delete", "create"]
	Reason          string   // action_reason
	ReplacePaths    []string // in the syntax of [ParsePath]
	Importing       any      // nil, or the import details; an identity may replace the id
	Identity        any      // the resource identity of the existing object, if its provider has one

	Before          any
	After           any
	AfterUnknown    any // true, or a tree with true where a value is unknown
	BeforeSensitive any
	AfterSensitive  any
}

// Has reports whether word (create, delete, ...) is among the change's actions. A replacement has both create and
// delete.
func (c *Change) Has(word string) bool { return slices.Contains(c.Actions, word) }

// Label returns the action's display name, which distinguishes the two replacement orders.
func (c *Change) Label() string {
	if c.CreateBeforeDestroy() {
		return "replace (create before destroy)"
	}
	return string(c.Action)
}

// CreateBeforeDestroy reports whether a replacement creates first.
func (c *Change) CreateBeforeDestroy() bool {
	return c.Action == Replace && slices.Index(c.Actions, "create") == 0
}

// An Output is a root module output that the plan changes or keeps.
type Output struct {
	Name            string
	Action          Action
	Type            any // of the value, as the tools write types: "number", ["set", "string"]; nil is unknown
	Before          any
	After           any
	AfterUnknown    any
	BeforeSensitive any
	AfterSensitive  any

	// Public is true if the configuration has the output and does not declare it sensitive. The plan's marks cannot
	// show this, because OpenTofu and Terraform mark both the old and the new value if either is sensitive.
	Public bool
	// PassesSecret says that the new value has a secret but no mark. Only [Plan.OutputsAfter] sets it.
	PassesSecret bool `json:",omitempty"`
}

// A Check is a check block, or the conditions of one object, and its status:
// pass, fail, error or unknown.
type Check struct {
	Address  string
	Status   string
	Problems []string
}

// A ModuleCall is one module block. Its address has no instance keys, because
// configuration does not: module.net.module.subnets.
type ModuleCall struct {
	Address string
	Source  string
	Version string // version_constraint, or ""
}

// Document is the plan as CUE policies see it, with the caller's labels.
func (p *Plan) Document(labels Labels) api.Document {
	return p.WithoutGuesses().buildDocument(labels, unmasked)
}

// Labels are caller-supplied, unverified descriptions of a plan. Rules on them enforce nothing.
type Labels struct {
	Actor       string
	Reason      string
	GitRevision string
	TraceID     string
}
