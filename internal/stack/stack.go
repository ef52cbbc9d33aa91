// Package stack builds the dependency graph from scan results, finds the stacks
// that a change affects and orders them into waves. It does no I/O.
package stack

import "github.com/assize-iac/assize/internal/state/statemove"

// A Stack is one directory of configuration plus one instance, with its own state, and its scan
// results.
type Stack struct {
	Key         Key
	Workspace   string // the tool's workspace; "" for none
	Environment string
	Stage       Stage
	Tool        string // tofu or terraform
	ToolVersion string
	State       State // its state's location; zero if unknown
	Declared    State // the address that the repository's files alone give, if the environment changes it
	// Initialised is the state that the last init in the stack's directory set up, if the configuration now names a
	// different state.
	Initialised State
	WatchPaths  []string // files outside its directory that it reads: sorted, relative to the root
	Unit        string   // the Terragrunt configuration of a unit, which may be generated; "" for any other stack
	TreeHash    string   // "sha256:..." of all its inputs

	// DependsOn holds the declared dependencies, with templates rendered: stack keys, or owner/repo//key.
	DependsOn []string
	Ignore    []string // keys whose inferred edges are suppressed
	Calls     []Call
	Reads     []State // the states that the stack reads through terraform_remote_state or tfe_outputs
	Position  string  // file:line of the declaration that makes it a stack

	OutputInputs []Input           // the entries of the inputs setting, sorted by variable name
	Moved        []statemove.Entry // the entries of the stack's moved setting
	Abandons     []string          // IDs of former states, from its abandon_states setting
	After        []Reference

	// MayDependOn lists directories of stacks, one of which this stack depends on. Changes to them affect this stack,
	// but they give no order.
	MayDependOn   []string
	StatePatterns []State // wildcard patterns for the other states that the stack may use
	PartialReads  []PartialRead
	NamedReads    []NamedRead // the entries of Reads and PartialReads that are in HCL, by their blocks
	// OtherReads are the further remote states that the stack may read, if the variables set outside the repository are
	// treated as unknown.
	OtherReads []PartialRead
	// Through maps each state in Reads that a called module reads to that module.
	Through    map[State]string
	Inputs     []string // files and directories that it reads or watches, ignored or not; relative to the root
	WatchGlobs []string // doublestar patterns of further files that it reads or watches
	Implied    []string // like Inputs, but not listed as watched: hooks, and version files that would apply if they existed
	// Mentioned lists the paths that are passed to providers, remote modules or programs. A change to a Markdown or
	// README file under those paths affects the stack, even if the file is ignored.
	Mentioned []string
	Written   []string // globs of the files that its resources and commands write
	// InstanceFiles lists the variable and backend files of this instance. It is nil if the instance may read the files
	// of other instances.
	InstanceFiles []string
	OpaqueRead    string // position of a script or request with unknown inputs; "" if watch is set
	MayReadFiles  bool   // an argument that may be a path comes from a variable without a known value; false if watch is set
	// UnknownPaths is set if a variable may choose a file that the stack reads. It is false if the stack has a watch
	// setting.
	UnknownPaths bool
}

// A Module is a local directory of configuration that is called and is not a stack.
type Module struct {
	Path  string
	Calls []Call
}

// A Call is one call of a module.
type Call struct {
	Name   string // the name of the module block
	Source string // the module's source, as written
	Kind   SourceKind
	// Key identifies the called module: the path of a local module, or else its source without the version.
	Key string
	Ref string // the requested version or revision
}

// A SourceKind is where a module comes from.
type SourceKind string

const (
	LocalModule    SourceKind = "local"
	GitModule      SourceKind = "git"
	RegistryModule SourceKind = "registry"
	ArchiveModule  SourceKind = "archive" // http, s3, gcs and everything else that is fetched
)

// A State identifies a state's location: two stacks with the same one share it. The zero value is
// unknown and equals nothing.
type State struct {
	Type string // s3, gcs, azurerm, local, http, pg, consul, kubernetes, remote
	ID   string // unique within the type, such as bucket/key; paths are relative to the root

	// Store is a digest that tells apart states with one ID, such as those at two S3 endpoints. A stack whose store
	// cannot be determined gets a unique value. Store is "" for a state that a data source reads.
	Store string `json:",omitempty"`
}

// Address returns the state without its store. Reads are matched by address, as are a stack's
// states at two commits, because one store can be reached in several ways.
func (s State) Address() State { return State{Type: s.Type, ID: s.ID} }

// Scanned holds a scan's results, in any order.
type Scanned struct {
	Stacks   []Stack
	Modules  []Module
	Repo     string    // owner/repo, or "" if unknown; dependencies on it refer to this repository
	Warnings []string  // about the whole repository; always shown
	Notes    []Warning // warnings that are grouped by cause, and shown only where relevant

	Excluded map[string]string // why a Terragrunt unit is excluded, by directory
}
