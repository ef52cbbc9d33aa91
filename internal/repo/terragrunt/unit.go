// Package terragrunt reads Terragrunt units without executing anything
// (docs/reference/terragrunt.md). Paths are slash-separated and relative to the root of the
// file system, unless a comment says otherwise.
package terragrunt

import (
	"io/fs"
	"path"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// Names with a special meaning in Terragrunt.
const (
	ConfigName     = "terragrunt.hcl"
	JSONConfigName = "terragrunt.hcl.json"
	StackName      = "terragrunt.stack.hcl"
	ValuesName     = "terragrunt.values.hcl"
	StackDir       = ".terragrunt-stack"
	CacheDir       = ".terragrunt-cache"
)

// A Unit is a Terragrunt configuration with its includes merged.
type Unit struct {
	Dir      string   // where Terragrunt runs; the stack's path
	Config   string   // the terragrunt.hcl in Dir; it exists only after generation if Generated is set
	Includes []string // in the order of their blocks

	// Files are all files that the configuration reads, sorted: Config or its template,
	// includes, stack files, read_terragrunt_config, file functions, sops files, var files
	// and the paths that hooks and run_cmd name. An entry may be a directory, or may not
	// exist. The files of the module are not listed.
	Files []string
	Globs []string // doublestar patterns for reads whose paths are only partly known
	// Absent are paths that would change the configuration if they existed, such as those
	// that find_in_parent_folders passed over.
	Absent []string

	Source         Source
	Generated      *Generated // nil unless a stack file generates the unit
	Exclusion      Exclusion
	PreventDestroy Truth
	Dependencies   []Dependency // dependency blocks, then the paths of the dependencies block

	// OwnMocks are the mocks that the unit's outputs block gives to every dependency block that points to the unit.
	OwnMocks Mocks `json:",omitzero"`

	// Inputs has an entry for each input whose name is known, with the dependency outputs
	// that its value may depend on.
	Inputs map[string][]Ref
	// AnyInput lists the dependency outputs that any input may depend on, including an input that Inputs does not list.
	// They come from `inputs = dependency.vpc.outputs`, or from an input with a computed name.
	AnyInput []Ref
	// Blocks are the outputs that the rest of the configuration depends on, by the type of
	// the block or the name of the attribute: generate, remote_state, iam_role and so on.
	// The terraform block is split into source, hooks, extra_arguments and terraform.
	// The entry variables has the inputs that Terragrunt may write to a file. Only entries with references are present.
	Blocks map[string][]Ref

	Volatile Volatile `json:",omitzero"`

	Binary        string // terraform_binary; "" if unset or unknown
	BinaryUnknown bool   `json:",omitempty"`
	Engine        string `json:",omitempty"` // the position of the engine block, or ""

	Unknowns []Unknown // places where a command, a secret or the environment decides what the unit reads
	// Incomplete is the position of an include, a read_terragrunt_config call or a unit block
	// whose file the evaluation could not read. The unit may then have more dependencies and
	// references than are listed. It is "" otherwise.
	Incomplete string
	Unread     []Unread // the configurations that made the unit Incomplete, and for which no candidate files were read

	Evaluated Evaluated
}

// Evaluated holds the partly known values (see package partial) that the scan of the
// unit's module needs. Absolute paths in them start with [Loader.Root].
type Evaluated struct {
	Inputs      cty.Value
	RemoteState cty.Value            // null if the unit has none
	StateAt     hcl.Range            // the position of remote_state, or else the start of the configuration
	Env         map[string]cty.Value // env_vars of extra_arguments, other than inputs
	Generate    []GeneratedFile
	VarFiles    []string            // the var files that extra_arguments blocks name, in order
	Overridden  map[string][]string // the texts that extra_arguments may give to variables, with -var or env_vars
	Arguments   map[string][]string // by command, the extra_arguments that affect a plan's content: -NAME=VALUE or TF_VAR_NAME=VALUE
	BackendArgs []string            // values of -backend-config: name=value, or a file of the repository
	Commands    []Command
	HasHooks    bool
	Hooked      []string // the commands that may have a before or after hook; their names may be partly unknown
	Configs     []string // the files that read_terragrunt_config reads
	NeedsValues bool     // the unit refers to the variable "values" but is given no values, so it is a template
}

// A GeneratedFile is one possible result of a generate block.
type GeneratedFile struct {
	Path, Contents string
	At             hcl.Range
}

// A Command is a hook or a run_cmd call.
type Command struct {
	Words   []string
	Scripts []string // the programs and scripts in the repository that Words name
	IsHook  bool
	Dir     string // where it runs
	At      hcl.Range
}

// A Source is the root module of a unit.
type Source struct {
	// Text is terraform.source, with * for unknown parts; "" if the unit has none. It may
	// contain credentials.
	Text string
	// Module is the directory of a local root module, after "//": the unit's own directory,
	// or its template's, if it has no source. It is "" for a remote or unknown source.
	Module string
	Copied string // the directory that Terragrunt copies: a local source up to "//"
	Remote bool
	// A source that is only partly known may be one of these local modules, one that
	// matches a pattern, or a remote one.
	Candidates []string
	Patterns   []string
	Addresses  []string // the addresses of the remote modules that the source may be, in the form of Text
	Position   string   // file:line
}

// Generated says how `terragrunt stack generate` creates a unit.
type Generated struct {
	StackFile string // the outermost terragrunt.stack.hcl; generate in its directory
	Template  string // the local directory that is copied; "" if the source is remote
	Source    string // the source of the unit block, with * for unknown parts
	Position  string // the position of the unit block

	Autoinclude *hcl.Range `json:",omitempty"` // the position of the unit block's autoinclude block
}

// A Truth is a condition that the scan may be unable to evaluate.
type Truth int

// The results of a condition. Maybe means that the scan cannot determine the result.
const (
	No Truth = iota
	Yes
	Maybe
)

// A Dependency is a dependency block or a path of the dependencies block.
type Dependency struct {
	// Name is unique in a unit. It is the block's label, FILE#LABEL for a block that the
	// unit reaches without merging it (read_terragrunt_config, no_merge), and "" for a
	// path of the dependencies block.
	Name        string
	Dir         string   // the upstream unit's directory; "" if it is not known
	Candidates  []string // directories that an unknown upstream may be in
	Patterns    []string // globs for the directories that an unknown upstream may be in
	Enabled     Truth
	SkipOutputs Truth
	Optional    bool // Enabled is Maybe only because the unit may not use the file that contains the dependency block.

	HasMocks      bool
	MockKeys      []string // sorted
	MockKeysOpen  bool     // mock_outputs may have keys that MockKeys lacks
	MergeStrategy string   // no_merge, shallow or deep_map_only; "" if it is not known
	MockCommands  []string // mock_outputs_allowed_terraform_commands; nil or * allows all

	Position string // file:line of its path
	At       hcl.Range
}

// Mocks describe the mock values of an outputs block.
type Mocks struct {
	Keys          []string // sorted
	MergeStrategy string   // the one that uses the most of the mocks, as in [Dependency]
}

// A Ref is a reference to dependency.NAME.outputs.KEY.
type Ref struct {
	Dependency string // a Dependency's Name
	Key        string // the output's name; "" for the whole outputs object, or for a computed key
}

// An Unknown is a place where the scan cannot tell what a unit reads.
type Unknown struct {
	Position string // file:line
	Subject  string // what cannot be determined, such as "terraform.source" or "the path of a file"
	Glob     string // a glob for the paths that the subject may mean; "" if all possibilities are listed
	Outside  bool   // the path is known, and outside the root

	Unsupported bool `json:",omitempty"` // the subject is a block or attribute that the scan does not know
}

// Options are the optional inputs of an evaluation.
type Options struct {
	// Root is the absolute path of the file system's root. Absolute paths below it are
	// then paths of the repository. It may be "".
	Root string
	// Prefix is the path of that root in its Git checkout; "" if they are the same.
	Prefix string
	// Fetched says that `terragrunt stack generate` has just run, so a unit with a remote
	// template is read from its generated copy.
	Fetched bool
	// Env implements get_env. If it is nil, every variable may have any value.
	Env func(name string) (value string, set bool)
}

// Load reads the unit in dir, which a stack file may generate. Its error is a
// *problem.Error with the file and line; the code is api.NotFound if dir has no unit.
func Load(files fs.FS, dir string, o Options) (*Unit, error) {
	u, problems := NewLoader(files, o).Load(dir, nil)
	if len(problems) > 0 {
		return nil, problems[0]
	}
	return u, nil
}

// IsUnit reports whether dir has a Terragrunt configuration or a stack file generates one there.
func IsUnit(files fs.FS, dir string) bool { return NewLoader(files, Options{}).HasUnit(dir) }

// Refs returns every dependency output that the unit refers to, sorted.
func (u *Unit) Refs() []Ref {
	all := append([]Ref(nil), u.AnyInput...)
	for _, refs := range u.Inputs {
		all = append(all, refs...)
	}
	for _, refs := range u.Blocks {
		all = append(all, refs...)
	}
	return sortRefs(all)
}

// InputRefs returns the dependency outputs that an input may depend on.
func (u *Unit) InputRefs(input string) []Ref {
	refs := slices.Clone(u.Inputs[input])
	for _, ref := range u.AnyInput {
		if ref.Key == "" { // the reference is to all outputs, as in inputs = dependency.db.outputs
			refs = append(refs, Ref{Dependency: ref.Dependency, Key: input})
		} else if _, written := u.Inputs[input]; !written {
			refs = append(refs, ref)
		}
	}
	return refs
}

// ModuleDirs returns the local directories with files of the unit's root module: its source, and then the directory that
// Terragrunt copies over the source.
func (u *Unit) ModuleDirs() []string {
	overlay := u.Dir
	if u.Generated != nil {
		overlay = u.Generated.Template
	}
	dirs := slices.Compact([]string{u.Source.Module, overlay})
	return slices.DeleteFunc(dirs, func(dir string) bool { return dir == "" })
}

// GeneratedNames returns the base names of the files that the unit generates, if all are known.
func (u *Unit) GeneratedNames() (names []string, known bool) {
	for _, f := range u.Evaluated.Generate {
		names = append(names, path.Base(f.Path))
	}
	if backend := attributeOf(attributeOf(u.Evaluated.RemoteState, "generate"), "path"); !backend.IsNull() {
		for _, name := range partial.Strings(backend) {
			names = append(names, path.Base(name))
		}
	}
	return names, u.Incomplete == "" && !slices.ContainsFunc(names, hasHole)
}

// MayHaveHookFor reports whether a before or after hook may run for a command.
func (u *Unit) MayHaveHookFor(command string) bool {
	return slices.Contains(u.Evaluated.Hooked, command) || slices.ContainsFunc(u.Evaluated.Hooked, hasHole)
}
