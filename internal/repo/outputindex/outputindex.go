// Package outputindex finds the outputs of a repository's stacks that may hold a secret. An output loses its sensitive
// mark on the way to another stack, which can then publish the value unmarked. Such an output counts as harmless only
// if the code shows that it is made from harmless outputs (docs/reference/plans.md#sensitive-values).
package outputindex

import (
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/stack"
)

// An Index reads each stack once. It is not safe for concurrent use.
type Index struct {
	root    string
	graph   stack.Graph
	units   *terragrunt.Loader
	version rootmodule.Version

	directories map[string]directory
	flows       map[stack.Key]*flow
}

// A directory lists the outputs of the HCL files in a stack's own directory.
type directory struct {
	names    []string // nil if there are no such files, or one is invalid
	declared secret.Declarations
}

// A flow says which outputs of a stack may hold a secret.
type flow struct {
	known     []string // the outputs that the code declares; nil if the stack may have others
	sensitive []string
	passed    []string // the unmarked outputs that may pass on a secret
	presumed  []string // those among passed into which the code may copy a sensitive output
	isOpaque  bool     // the stack may receive a secret, and no code shows where it goes
	behind    []string // for an opaque stack, the sensitive and presumed outputs that it may receive
}

// New returns the index of the stacks in graph, whose repository is at options.Root. With a version, it tells about the
// code before a change. The dependencies that the change removes are then unknown, like those in other repositories.
func New(graph stack.Graph, options terragrunt.Options, version rootmodule.Version) *Index {
	return &Index{
		root:        options.Root,
		graph:       graph,
		units:       terragrunt.NewLoader(os.DirFS(options.Root), options),
		version:     version,
		directories: map[string]directory{},
		flows:       map[stack.Key]*flow{},
	}
}

// Names returns the outputs in the directory of a stack.
func (x *Index) Names(key stack.Key) []string { return x.readDirectory(key.Path).names }

// HasOutput reports whether the directory of one of the stacks has an output of that name.
func (x *Index) HasOutput(keys []stack.Key, name string) bool {
	return slices.ContainsFunc(keys, func(k stack.Key) bool { return slices.Contains(x.Names(k), name) })
}

// Declare returns the sensitivity of the outputs that a stack may get from its present and former dependencies.
func (x *Index) Declare(key stack.Key, dependencies []stack.Key) (all secret.Declarations) {
	for _, k := range dependencies {
		all = all.With(x.readDirectory(k.Path).declared)
	}
	reader, _ := x.graph.Stack(key)
	if reader.Unit != "" && x.usesOnlyTerragrunt(key, dependencies) { // the unit's run follows the secrets by their values
		return all
	}

	var secrets secret.Declarations
	for _, k := range slices.Concat(dependencies, x.listPossibleDependencies(reader)) {
		upstream := x.follow(k)
		secrets.Sensitive = append(secrets.Sensitive, upstream.sensitive...)
		secrets.Passed = append(secrets.Passed, upstream.passed...)
		secrets.Presumed = append(secrets.Presumed, upstream.presumed...)
		if upstream.isOpaque {
			secrets = secrets.With(x.declareOpaque(reader, k))
		}
	}
	return all.With(secrets)
}

// declareOpaque returns the secrets that a reader may get from an opaque stack.
func (x *Index) declareOpaque(reader stack.Stack, key stack.Key) secret.Declarations {
	behind := x.follow(key).behind
	secrets := secret.Declarations{Passed: x.listTaken(reader, key)}
	if len(behind) > 0 {
		secrets.Presumed = slices.Clone(secrets.Passed)
	}
	if upstream, _ := x.graph.Stack(key); upstream.Unit == "" { // the reader's run finds these names in the stack's state
		secrets.Presume(behind...)
	}
	return secrets
}

// usesOnlyTerragrunt reports whether dependency blocks are the only way for an output to reach a unit.
func (x *Index) usesOnlyTerragrunt(key stack.Key, dependencies []stack.Key) bool {
	present := x.graph.Dependencies(key)
	hasFormer := slices.ContainsFunc(dependencies, func(k stack.Key) bool { return !slices.Contains(present, k) })
	return !hasFormer && !slices.ContainsFunc(append(present, key), func(k stack.Key) bool {
		s, _ := x.graph.Stack(k)
		return readsState(s)
	})
}

func (x *Index) listPossibleDependencies(s stack.Stack) (keys []stack.Key) {
	for _, dir := range s.MayDependOn {
		keys = append(keys, x.graph.In(dir)...)
	}
	return keys
}

// listTaken returns the outputs that a reader may take from an opaque stack, and that the reader's run cannot check.
// The state of any stack but a unit records all that the stack has received, so a run that reads the state can.
func (x *Index) listTaken(reader stack.Stack, key stack.Key) (names []string) {
	for _, in := range reader.OutputInputs {
		if source, _ := x.graph.Resolve(reader.Key, in.Stack); source == key {
			names = append(names, in.Output)
		}
	}
	if upstream, _ := x.graph.Stack(key); upstream.Unit != "" && x.mayReadState(reader, key) {
		names = append(names, secret.AnyOutput)
	}
	return names
}

// mayReadState reports whether a reader may use terraform_remote_state on a stack, or may have used it before.
func (x *Index) mayReadState(reader stack.Stack, key stack.Key) bool {
	isPresent := slices.Contains(x.graph.Dependencies(reader.Key), key)
	if !isPresent || len(reader.PartialReads) > 0 {
		return true
	}
	return slices.ContainsFunc(reader.Reads, func(read stack.State) bool {
		owners := x.graph.StateUsers(read, reader.Key)
		return len(owners) == 0 || slices.Contains(owners, key)
	})
}

func readsState(s stack.Stack) bool { return len(s.Reads)+len(s.PartialReads) > 0 }

func (x *Index) readDirectory(dir string) directory {
	if _, isRead := x.directories[dir]; !isRead {
		files := x.version.Files(filepath.Join(x.root, dir))
		x.directories[dir] = directory{names: rootmodule.OutputsIn(files), declared: rootmodule.SensitivityIn(files)}
	}
	return x.directories[dir]
}

// follow returns the flow of a stack. In a cycle, which no plan accepts, the flow can be incomplete.
func (x *Index) follow(key stack.Key) *flow {
	if f := x.flows[key]; f != nil {
		return f
	}
	s, _ := x.graph.Stack(key)
	s.Key = key // a deleted stack is not in the graph
	c := x.readCode(s)
	f := &flow{known: c.names, sensitive: c.declared.Sensitive}
	x.flows[key] = f
	takesOutputs := readsState(s) || len(s.DependsOn)+len(s.OutputInputs) > 0
	if !takesOutputs && len(x.version) == 0 { // the graph does not speak for another version
		return f
	}

	suspectVariables := c.selectVariables(x.mayBeSecret)
	mayBeAnywhere := slices.ContainsFunc(c.anywhere, x.mayBeSecret)
	if c.names == nil {
		f.isOpaque = readsState(s) || mayBeAnywhere || len(suspectVariables) > 0
		f.behind = x.listMarked(x.graph.Dependencies(key))
		return f
	}

	owners := x.locateReads(s, c.dirs)
	isSuspect := func(o rootmodule.StateOutput) bool { return x.mayBeSecret(reference{owners[o.Block], o.Name}) }
	// A downloaded module can read a state that only depends_on tells of.
	downloadsMayRead := s.Unit == "" && len(s.DependsOn) > 0 && slices.ContainsFunc(x.graph.Dependencies(key), x.hasSecrets)
	source := x.version.Source(c.dirs)
	sources := source.TraceOutputs(suspectVariables)
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		if slices.Contains(c.declared.Sensitive, name) || slices.Contains(c.declared.Public, name) {
			continue
		}
		from := sources[name]
		if mayBeAnywhere || from.HasVariable || slices.ContainsFunc(from.States, isSuspect) || from.HasDownload && downloadsMayRead {
			f.passed = append(f.passed, name)
		}
	}
	if len(f.passed) > 0 {
		f.presumed = x.selectCopies(f.passed, source.TraceCopies(c.selectVariables(x.mayBeMarked)), owners)
	}
	return f
}

// selectCopies returns the outputs into which the code may copy a sensitive output.
func (x *Index) selectCopies(outputs []string, sources map[string]rootmodule.OutputSources, owners map[string][]stack.Key) (copies []string) {
	isMarked := func(o rootmodule.StateOutput) bool { return x.mayBeMarked(reference{owners[o.Block], o.Name}) }
	for _, name := range outputs {
		if from := sources[name]; from.HasVariable || slices.ContainsFunc(from.States, isMarked) {
			copies = append(copies, name)
		}
	}
	return copies
}

// listMarked returns the sensitive and presumed outputs of stacks, and those behind the opaque ones.
func (x *Index) listMarked(keys []stack.Key) (names []string) {
	for _, k := range keys {
		f := x.follow(k)
		names = slices.Concat(names, f.sensitive, f.presumed, f.behind)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func (x *Index) hasSecrets(key stack.Key) bool {
	f := x.follow(key)
	return len(f.sensitive)+len(f.passed) > 0 || f.isOpaque
}

// mayBeSecret reports whether an output may hold a secret. It is harmless only if the code of each possible owner says so.
func (x *Index) mayBeSecret(r reference) bool {
	return len(r.owners) == 0 || slices.ContainsFunc(r.owners, func(k stack.Key) bool {
		f := x.follow(k)
		return slices.Contains(f.sensitive, r.name) || slices.Contains(f.passed, r.name) || !slices.Contains(f.known, r.name)
	})
}

// mayBeMarked reports whether an output may be sensitive, or hold a sensitive output verbatim.
func (x *Index) mayBeMarked(r reference) bool {
	return len(r.owners) == 0 || slices.ContainsFunc(r.owners, func(k stack.Key) bool {
		f := x.follow(k)
		marked := slices.Concat(f.sensitive, f.presumed)
		if r.name == secret.AnyOutput {
			return len(marked) > 0 || f.known == nil
		}
		return slices.Contains(marked, r.name) || !slices.Contains(f.known, r.name)
	})
}
