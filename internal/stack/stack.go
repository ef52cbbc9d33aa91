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
	Tool        string // tofu or terraform
	ToolVersion string
	State       State    // its state's location; zero if unknown
	Declared    State    // the address that the repository's files alone give, if the environment changes it
	Initialised State    // the state of the last init in its directory, if the configuration names another
	WatchPaths  []string // files outside its directory that it reads: sorted, relative to the root
	Unit        string   // the Terragrunt configuration of a unit, which may be generated; "" for any other stack
	TreeHash    string   // "sha256:..." of all its inputs

	DependsOn []string // as written and rendered: keys, or owner/repo//key
	Ignore    []string // keys whose inferred edges are suppressed
	Calls     []Call
	Reads     []State // through terraform_remote_state or tfe_outputs
	Position  string  // file:line of the declaration that makes it a stack

	OutputInputs []Input           // by variable
	Moved        []statemove.Entry // as in its settings
	Abandons     []string          // IDs of former states, from its abandon_states setting
	After        []Reference

	// MayDependOn lists directories of stacks, one of which this stack depends on. Changes to them affect this stack,
	// but they give no order.
	MayDependOn   []string
	StatePatterns []State // wildcard patterns for its other possible states
	PartialReads  []PartialRead
	// OtherReads are the further reads that are possible if the variables set outside the repository are treated as
	// unknown.
	OtherReads    []PartialRead
	Through       map[State]string // for each of Reads that a called module makes, that module
	Inputs        []string         // files and directories that it reads or watches, ignored or not; relative to the root
	WatchGlobs    []string         // doublestar patterns of further files that it reads or watches
	Implied       []string         // like Inputs, but not listed as watched: hooks, and version files that would apply if they existed
	Mentioned     []string         // paths that providers, remote modules or programs are given; Markdown and README files there count, ignored or not
	Written       []string         // globs of the files that its resources and commands write
	InstanceFiles []string         // the variable and backend files of an instance; nil if it may read those of others
	OpaqueRead    string           // position of a script or request with unknown inputs; "" if watch is set
	MayReadFiles  bool             // an argument that may be a path comes from a variable without a known value; false if watch is set
	UnknownPaths  bool             // a variable may choose a file that it reads; false if watch is set
}

// A Module is a local directory of configuration that is called and is not a stack.
type Module struct {
	Path  string
	Calls []Call
}

// A Call is one call of a module.
type Call struct {
	Name   string // of the block
	Source string // as written
	Kind   SourceKind
	Key    string // of the module: the path of a local one; without the version, of any other
	Ref    string // the requested version or revision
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

	// Store is a digest that tells apart states with one ID, such as those at two S3 endpoints. It
	// is unique to a stack whose store cannot be determined, and "" in a read.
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
	Notes    []Warning // grouped, and shown where relevant

	Excluded map[string]string // why a Terragrunt unit is excluded, by directory
}
