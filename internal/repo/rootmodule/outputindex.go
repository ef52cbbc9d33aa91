package rootmodule

import (
	"maps"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/plan/secret"
)

// An OutputIndex finds the outputs of root modules that hold secrets. It reads each directory once, and is not safe for
// concurrent use.
type OutputIndex map[string]moduleOutputs

type moduleOutputs struct {
	declared secret.Declarations
	names    func() []string
	sources  func() map[string][]string // see [stateSources]
}

// Declare returns the sensitivity of the outputs of the root modules in dirs. further has the directories of those
// modules' own dependencies, whose secrets they may pass on.
func (x OutputIndex) Declare(dirs, further []string) (all secret.Declarations) {
	secrets := x.secretNames(slices.Concat(dirs, further))
	for _, dir := range dirs {
		all = all.With(x.load(dir).declared)
		all.Passed = append(all.Passed, x.load(dir).passedOn(secrets)...)
	}
	return all
}

// HasOutput reports whether one of the root modules in dirs has an output of that name.
func (x OutputIndex) HasOutput(dirs []string, name string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return slices.Contains(x.load(dir).names(), name) })
}

// Names returns the outputs of each of the root modules in dirs.
func (x OutputIndex) Names(dirs []string) (names [][]string) {
	for _, dir := range dirs {
		names = append(names, x.load(dir).names())
	}
	return names
}

// secretNames returns the outputs that are sensitive in one of dirs, or derive from such an output through any number
// of states.
func (x OutputIndex) secretNames(dirs []string) map[string]bool {
	secrets := map[string]bool{}
	for _, dir := range dirs {
		for _, name := range x.load(dir).declared.Sensitive {
			secrets[name] = true
		}
	}
	for known := 0; known < len(secrets); {
		known = len(secrets)
		for _, dir := range dirs {
			for _, name := range x.load(dir).passedOn(secrets) {
				secrets[name] = true
			}
		}
	}
	return secrets
}

func (x OutputIndex) load(dir string) moduleOutputs {
	if _, read := x[dir]; !read {
		x[dir] = moduleOutputs{
			declared: SensitivityIn(loadFiles(dir, "tofu")), // OpenTofu loads both .tf and .tofu files
			names:    sync.OnceValue(func() []string { return DeclaredOutputs(dir) }),
			sources:  sync.OnceValue(func() map[string][]string { return stateSources(dir) }),
		}
	}
	return x[dir]
}

// passedOn returns the outputs that derive from one of the secrets, and whose sensitivity is not declared.
func (m moduleOutputs) passedOn(secrets map[string]bool) (names []string) {
	if len(secrets) == 0 {
		return nil
	}
	isSecret := func(source string) bool { return source == secret.AnyOutput || secrets[source] }
	sources := m.sources()
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		isDeclared := slices.Contains(m.declared.Sensitive, name) || slices.Contains(m.declared.Public, name)
		if !isDeclared && slices.ContainsFunc(sources[name], isSecret) {
			names = append(names, name)
		}
	}
	return names
}

// stateSources returns, for each output of the root module in dir, the outputs of other states that it may derive from.
func stateSources(dir string) map[string][]string {
	tracer := &InputTracer{modules: &moduleTree{tool: "tofu"}, hidden: true}
	root := tracer.modules.loadModule(dir)
	tracer.modules.root = root
	sources := map[string][]string{}
	for name, value := range root.outputs {
		for _, output := range tracer.findStateOutputs(root, nil, expressionOf(value)) {
			sources[name] = append(sources[name], output.name)
		}
	}
	return sources
}
