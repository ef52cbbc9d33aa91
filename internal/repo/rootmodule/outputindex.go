package rootmodule

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/hashicorp/hcl/v2"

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
		tracer.onStateRead = func(output string) { sources[name] = append(sources[name], output) }
		tracer.trace(root, nil, expressionOf(value))
	}
	return sources
}

// Derivations returns the arguments of the initialised root module in dir that are computed from the outputs of other
// states, in the code before and after a change. former has the earlier text of each edited file by its absolute path, or
// nil for a new file.
func Derivations(dir, dataDir, tool string, former map[string][]byte) (found []secret.Derivation) {
	trees := []*moduleTree{readTree(dir, dataDir, tool)}
	if len(former) > 0 {
		earlier := &moduleTree{tool: tool, installed: trees[0].installed, replaced: former}
		earlier.root = earlier.loadModule(dir)
		trees = append(trees, earlier)
	}
	for _, tree := range trees {
		tracer := &InputTracer{modules: tree}
		tracer.visitResources(func(address string, m *tracedModule, block *hcl.Block) {
			for name, expressions := range argumentExpressions(block.Body) {
				tracer.onStateRead = func(output string) {
					found = append(found, secret.Derivation{Block: address, Argument: name, Output: output})
				}
				tracer.trace(m, block, expressions)
			}
		})
	}
	slices.SortFunc(found, func(a, b secret.Derivation) int {
		return cmp.Or(cmp.Compare(a.Block, b.Block), cmp.Compare(a.Argument, b.Argument), cmp.Compare(a.Output, b.Output))
	})
	return slices.Compact(found)
}

// stateOutputOf returns the output of a terraform_remote_state that a reference names. It follows the local values and
// the module arguments that are only another name for a reference.
func stateOutputOf(m *tracedModule, reference hcl.Traversal) (output string, isRead bool) {
	for range callDepthMax {
		names := namesOf(reference)
		var alias *hcl.Attribute
		switch {
		case len(names) < 2:
		case names[0] == "data" && names[1] == "terraform_remote_state":
			return stepAfter(reference, "outputs"), true
		case names[0] == "local":
			alias = m.locals[names[1]]
		case names[0] == "var":
			alias = m.arguments[names[1]]
			m = m.parent
		}
		if alias == nil {
			break
		}
		target, diagnostics := hcl.AbsTraversalForExpr(alias.Expr)
		if diagnostics.HasErrors() {
			break
		}
		reference = slices.Concat(target, reference[2:])
	}
	return "", false
}

// stepAfter returns the name that follows an attribute of a data source in a reference, or [secret.AnyOutput].
func stepAfter(reference hcl.Traversal, attribute string) string {
	const addressLength = 3 // data.TYPE.NAME
	for i := addressLength; i+1 < len(reference); i++ {
		if step, isName := reference[i].(hcl.TraverseAttr); !isName || step.Name != attribute {
			continue
		}
		switch next := reference[i+1].(type) {
		case hcl.TraverseAttr:
			return next.Name
		case hcl.TraverseIndex:
			if isText(next.Key) {
				return next.Key.AsString()
			}
		}
	}
	return secret.AnyOutput
}
