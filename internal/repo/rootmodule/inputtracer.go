package rootmodule

import (
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// An InputTracer finds the parts of a configuration that depend on some of its root variables.
type InputTracer struct {
	modules  *moduleTree
	inputs   []string // the names of the root variables that are traced
	computed bool     // while set, every attribute of a resource counts as depending on all its arguments
	hidden   bool     // while set, so does an attribute that no argument sets
	visited  map[tracedExpression]bool
	steps    int // counts the current block's expressions that were split into parts, up to [partStepsMax]

	// If onStateRead is set, it receives each output of another state that a trace reaches. The outputs of a module that
	// is not installed then depend on all its arguments.
	onStateRead func(stateOutput)
	received    Received // a root variable counts as a read of these outputs
	onlyCopies  bool     // the outputs of such a module depend on nothing
	metDownload bool     // a trace has reached a module that is not installed
}

type tracedExpression struct {
	module *tracedModule
	at     hcl.Range
}

// NewInputTracer reads the initialised root module in dir.
func NewInputTracer(dir, dataDir, tool string, inputs []string) *InputTracer {
	return &InputTracer{modules: readTree(dir, dataDir, tool), inputs: inputs}
}

// Arguments returns the sorted arguments and nested blocks that depend on the traced variables, by the address of their
// resource without instance keys.
func (t *InputTracer) Arguments() map[string][]string {
	t.computed = false
	found := map[string][]string{}
	t.visitResources(func(address string, m *tracedModule, block *hcl.Block) {
		arguments := argumentExpressions(block.Body)
		for _, name := range slices.Sorted(maps.Keys(arguments)) {
			if t.trace(m, block, arguments[name]) {
				found[address] = append(found[address], name)
			}
		}
	})
	return found
}

// Outputs returns the sorted names of the root outputs that depend on the traced variables.
func (t *InputTracer) Outputs() (names []string) {
	t.computed = false
	root := t.modules.root
	for _, name := range slices.Sorted(maps.Keys(root.outputs)) {
		if t.trace(root, nil, expressionOf(root.outputs[name])) {
			names = append(names, name)
		}
	}
	return names
}

// ConfiguresAccess reports whether a provider, an ephemeral resource or the backend may depend on the input variables
// that the tracer was created for.
func (t *InputTracer) ConfiguresAccess() bool {
	t.computed = true
	for m, block := range t.modules.allBlocks() {
		givesAccess := block.Type == "provider" || block.Type == "terraform" || block.Type == "ephemeral"
		if givesAccess && t.trace(m, block, allExpressions(block)) {
			return true
		}
	}
	return false
}

// visitResources calls visit for each resource and data source of every module. The address has no instance keys.
func (t *InputTracer) visitResources(visit func(address string, m *tracedModule, block *hcl.Block)) {
	for m, block := range t.modules.allBlocks() {
		switch prefix := tfconfig.ModulePrefix(m.key); block.Type {
		case "data":
			visit(prefix+"data."+block.Labels[0]+"."+block.Labels[1], m, block)
		case "resource":
			visit(prefix+block.Labels[0]+"."+block.Labels[1], m, block)
		}
	}
}

// argumentExpressions returns the expressions of each argument and each type of nested block.
func argumentExpressions(body hcl.Body) map[string][]hcl.Expression {
	all := map[string][]hcl.Expression{}
	for name, attribute := range attributesOf(body) {
		all[name] = expressionOf(attribute)
	}
	if native, ok := body.(*hclsyntax.Body); ok {
		for _, block := range native.Blocks {
			name := block.Type
			if name == "dynamic" && len(block.Labels) > 0 {
				name = block.Labels[0]
			}
			all[name] = append(all[name], allExpressions(block.AsHCLBlock())...)
		}
	}
	return all
}

func allExpressions(block *hcl.Block) []hcl.Expression {
	if block == nil {
		return nil
	}
	return slices.Concat(slices.Collect(maps.Values(argumentExpressions(block.Body)))...)
}

func expressionOf(attribute *hcl.Attribute) []hcl.Expression {
	if attribute == nil {
		return nil
	}
	return []hcl.Expression{attribute.Expr}
}

func (t *InputTracer) trace(m *tracedModule, owner *hcl.Block, expressions []hcl.Expression) bool {
	t.visited = map[tracedExpression]bool{}
	return t.usesInput(m, owner, expressions)
}

// usesInput reports whether any of the expressions depends on an input. owner is the block that
// contains the expressions, whose for_each gives each.value its meaning. It may be nil.
func (t *InputTracer) usesInput(m *tracedModule, owner *hcl.Block, expressions []hcl.Expression) bool {
	for _, e := range expressions {
		key := tracedExpression{m, e.Range()}
		if t.visited[key] {
			continue
		}
		t.visited[key] = true
		if slices.ContainsFunc(e.Variables(), func(reference hcl.Traversal) bool { return t.followReference(m, owner, reference) }) {
			return true
		}
	}
	return false
}

func (t *InputTracer) followReference(m *tracedModule, owner *hcl.Block, reference hcl.Traversal) bool {
	if t.onStateRead != nil {
		if output, isRead := stateOutputOf(m, reference); isRead {
			t.onStateRead(output)
			return false
		}
	}
	return t.refersToInput(m, owner, namesOf(reference))
}

func (t *InputTracer) refersToInput(m *tracedModule, owner *hcl.Block, names []string) bool {
	if len(names) < 2 {
		return false
	}
	switch names[0] {
	case "each":
		return owner != nil && t.usesInput(m, nil, argumentExpressions(owner.Body)["for_each"])
	case "local", "var":
		if names[0] == "var" && m.parent == nil {
			for _, name := range t.received[names[1]] {
				t.onStateRead(stateOutput{read: variableRead(names[1]), name: name})
			}
			return slices.Contains(t.inputs, names[1])
		}
		defined := m.resolve(names[0], names[1])
		return t.usesInput(defined.module, defined.owner, expressionOf(defined.attribute))
	case "module":
		child := t.modules.childModule(m, names[1])
		if child == nil {
			return false
		}
		if t.onStateRead != nil && child.dir == "" && !t.onlyCopies {
			t.metDownload = true
			return t.usesInput(m, child.call, allExpressions(child.call))
		}
		for name, output := range child.outputs {
			if (len(names) == 2 || name == names[2]) && t.usesInput(child, nil, expressionOf(output)) {
				return true
			}
		}
		return false
	case "data", "ephemeral":
		block := m.findBlock(names[0], names[1:min(3, len(names))]...)
		return t.usesInput(m, block, allExpressions(block))
	}
	block := m.findBlock("resource", names[:2]...)
	if block == nil || t.computed || len(names) == 2 {
		return t.usesInput(m, block, allExpressions(block))
	}
	argument := names[2]
	if names[0] == "terraform_data" && argument == "output" {
		argument = "input"
	}
	expressions, isArgument := argumentExpressions(block.Body)[argument]
	if t.hidden && !isArgument {
		expressions = allExpressions(block)
	}
	return t.usesInput(m, block, expressions)
}
