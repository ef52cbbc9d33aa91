package rootmodule

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/redact"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A SecretTracer finds the arguments whose sensitive values only a successful plan would
// record: those computed from sensitive(), an ephemeral resource, or a module's sensitive
// variable or output, and those that a function has made from a known secret.
type SecretTracer struct {
	root        *tracedModule
	tool        string
	installed   map[string]string
	dataSources bool
	visited     map[visit]bool
}

type visit struct {
	attribute   *hcl.Attribute
	transformed bool // a function gets its value
}

// NewSecretTracer reads the root module in dir. If dataSources is set, every data source counts
// as a source of such values.
func NewSecretTracer(dir, dataDir, tool string, dataSources bool) *SecretTracer {
	t := &SecretTracer{tool: tool, installed: installedModules(dir, dataDir), dataSources: dataSources}
	t.root = t.loadModule(dir)
	return t
}

var tracedSchema = &hcl.BodySchema{Blocks: append(slices.Clip(clearSchema.Blocks), hcl.BlockHeaderSchema{Type: "terraform"},
	hcl.BlockHeaderSchema{Type: "provider", LabelNames: []string{"name"}}, hcl.BlockHeaderSchema{Type: "ephemeral", LabelNames: []string{"type", "name"}})}

// A tracedModule is one call of a module.
type tracedModule struct {
	dir, key  string
	blocks    hcl.Blocks
	locals    hcl.Attributes
	outputs   hcl.Attributes // their values
	parent    *tracedModule
	arguments hcl.Attributes
	children  map[string]*tracedModule
}

func (t *SecretTracer) loadModule(dir string) *tracedModule {
	m := &tracedModule{dir: dir, locals: hcl.Attributes{}, outputs: hcl.Attributes{}, children: map[string]*tracedModule{}}
	m.blocks = loadBlocks(dir, t.tool, tracedSchema)
	for _, block := range m.blocks {
		switch block.Type {
		case "locals":
			maps.Copy(m.locals, attributesOf(block.Body))
		case "output":
			m.outputs[block.Labels[0]] = attributesOf(block.Body)["value"]
		}
	}
	return m
}

func (m *tracedModule) findBlock(kind string, labels ...string) *hcl.Block {
	for _, block := range m.blocks {
		if block.Type == kind && slices.Equal(block.Labels, labels) {
			return block
		}
	}
	return nil
}

// childModule returns a module that m calls, or nil.
func (t *SecretTracer) childModule(m *tracedModule, name string) *tracedModule {
	call := m.findBlock("module", name)
	if known := m.children[name]; known != nil || call == nil || strings.Count(m.key, ".") > 32 {
		return known
	}
	key, arguments := strings.TrimPrefix(m.key+"."+name, "."), attributesOf(call.Body)
	child := t.loadModule(calledDir(m.dir, arguments, t.installed[key]))
	child.key, child.parent, child.arguments = key, m, arguments
	m.children[name] = child
	return child
}

// calledDir returns the directory of a module call: its local source, or else installed.
func calledDir(callerDir string, arguments hcl.Attributes, installed string) string {
	if source := constantValue(arguments["source"], cty.String); !source.IsNull() {
		if text := source.AsString(); tfconfig.IsLocalSource(text) {
			return filepath.Join(callerDir, text)
		}
	}
	return installed
}

// HasSecretArgument reports whether the resource at address has such an argument on a line.
func (t *SecretTracer) HasSecretArgument(address string, line int) bool {
	traversal, _ := hclsyntax.ParseTraversalAbs([]byte(address), "", hcl.InitialPos)
	m, names := t.root, namesOf(traversal)
	for len(names) > 2 && names[0] == "module" && m != nil {
		m, names = t.childModule(m, names[1]), names[2:]
	}
	if m == nil {
		return false
	}
	kind := "resource"
	if len(names) == 3 {
		kind, names = names[0], names[1:]
	}
	block := m.findBlock(kind, names...)
	if block == nil {
		return false
	}
	t.visited = map[visit]bool{}
	arguments := argumentsAt(block.Body, line)
	if line == block.DefRange.Start.Line { // the provider did not identify the argument
		arguments = allArguments(block.Body)
	}
	return slices.ContainsFunc(arguments, func(a *hcl.Attribute) bool { return t.isSecret(m, a, false) })
}

// allArguments returns the arguments of a body and of its nested blocks.
func allArguments(body hcl.Body) []*hcl.Attribute {
	found := slices.Collect(maps.Values(attributesOf(body)))
	if native, ok := body.(*hclsyntax.Body); ok {
		for _, block := range native.Blocks {
			found = append(found, allArguments(block.Body)...)
		}
	}
	return found
}

// HasSecretExpression reports whether any expression on a line uses a secret, also a known one,
// of which the tool's own errors can quote parts. isFile gets the paths of the modules' files.
func (t *SecretTracer) HasSecretExpression(isFile func(path string) bool, line int) bool {
	t.visited = map[visit]bool{}
	queue := []*tracedModule{t.root}
	for i := 0; i < len(queue) && i < clearModulesMax; i++ {
		m := queue[i]
		for _, block := range m.blocks {
			if block.Type == "module" {
				if child := t.childModule(m, block.Labels[0]); child != nil {
					queue = append(queue, child)
				}
			}
			isSecret := func(a *hcl.Attribute) bool { return t.isSecret(m, a, true) }
			if isFile(filepath.Join(m.dir, block.DefRange.Filename)) && slices.ContainsFunc(argumentsAt(block.Body, line), isSecret) {
				return true
			}
		}
	}
	return false
}

// namesOf returns the names in a traversal, without its instance keys.
func namesOf(traversal hcl.Traversal) (names []string) {
	for _, step := range traversal {
		switch step := step.(type) {
		case hcl.TraverseRoot:
			names = append(names, step.Name)
		case hcl.TraverseAttr:
			names = append(names, step.Name)
		}
	}
	return names
}

// argumentsAt returns the argument on a line, and the collections of the dynamic blocks around it.
func argumentsAt(body hcl.Body, line int) (found []*hcl.Attribute) {
	covers := func(r hcl.Range) bool { return r.Start.Line <= line && line <= r.End.Line }
	for _, attribute := range attributesOf(body) {
		if covers(attribute.Range) {
			found = append(found, attribute)
		}
	}
	native, ok := body.(*hclsyntax.Body)
	if !ok {
		return found
	}
	for _, block := range native.Blocks {
		if !covers(block.Range()) {
			continue
		}
		found = append(found, argumentsAt(block.Body, line)...)
		if collection := block.Body.Attributes["for_each"]; block.Type == "dynamic" && collection != nil {
			found = append(found, collection.AsHCLAttribute())
		}
	}
	return found
}

func (t *SecretTracer) isSecret(m *tracedModule, attribute *hcl.Attribute, transformed bool) bool {
	if attribute == nil || t.visited[visit{attribute, transformed}] {
		return false
	}
	t.visited[visit{attribute, transformed}] = true
	called := calledFunctions(attribute.Expr)
	return slices.Contains(called, "sensitive") || slices.ContainsFunc(attribute.Expr.Variables(), func(reference hcl.Traversal) bool {
		return t.refersToSecret(m, namesOf(reference), transformed || len(called) > 0)
	})
}

func (t *SecretTracer) refersToSecret(m *tracedModule, names []string, transformed bool) bool {
	if len(names) < 2 {
		return false
	}
	switch names[0] {
	case "ephemeral":
		return true
	case "data":
		return t.dataSources || transformed && namesSecret(names[1:])
	case "local":
		return t.isSecret(m, m.locals[names[1]], transformed)
	case "var":
		declared := isDeclaredSecret(m.findBlock("variable", names[1]))
		if m.parent == nil { // its value is known
			return declared && transformed
		}
		if !transformed && m.receivesRootSecret(names[1]) {
			return false
		}
		return declared || t.isSecret(m.parent, m.arguments[names[1]], transformed)
	case "module":
		child := t.childModule(m, names[1])
		return child != nil && slices.ContainsFunc(child.blocks, func(block *hcl.Block) bool {
			isRead := block.Type == "output" && (len(names) == 2 || block.Labels[0] == names[2])
			return isRead && (isDeclaredSecret(block) || t.isSecret(child, child.outputs[block.Labels[0]], transformed))
		})
	}
	return transformed && namesSecret(names)
}

// namesSecret reports whether a reference to a resource or an iterator looks like one to a secret.
func namesSecret(names []string) bool {
	switch {
	case len(names) == 2 && names[1] == "key" && !strings.Contains(names[0], "_"): // such as each.key
		return false
	case len(names) > 2 && slices.Contains([]string{"id", "arn", "name"}, names[len(names)-1]): // such as the ARN of a key
		return false
	}
	return slices.ContainsFunc(names, isSecretName)
}

// receivesRootSecret reports whether a variable is only a copy of a sensitive root variable,
// whose value is known and masked.
func (m *tracedModule) receivesRootSecret(name string) bool {
	if m.parent == nil {
		return isDeclaredSecret(m.findBlock("variable", name))
	}
	argument := m.arguments[name]
	if argument == nil {
		return false
	}
	traversal, _ := hcl.AbsTraversalForExpr(argument.Expr)
	names := namesOf(traversal)
	return len(names) == 2 && names[0] == "var" && m.parent.receivesRootSecret(names[1])
}

// isSecretName stands in for the provider's schema, as with random_password or secret_string.
func isSecretName(name string) bool {
	return redact.Member.IsSecret(name) || strings.Contains(name, "sensitive") || strings.HasPrefix(name, "random_password")
}

func isDeclaredSecret(block *hcl.Block) bool {
	if block == nil {
		return false
	}
	attributes := attributesOf(block.Body)
	return isTrue(attributes["sensitive"]) || isTrue(attributes["ephemeral"])
}

func calledFunctions(e hcl.Expression) (names []string) {
	native, ok := e.(hclsyntax.Expression)
	if value, _ := e.Value(nil); !ok && isText(value) { // JSON, in which a template stays a string
		native, _ = hclsyntax.ParseTemplate([]byte(value.AsString()), "", hcl.InitialPos)
	}
	if native == nil {
		return nil
	}
	_ = hclsyntax.VisitAll(native, func(node hclsyntax.Node) hcl.Diagnostics {
		if call, ok := node.(*hclsyntax.FunctionCallExpr); ok {
			names = append(names, strings.TrimPrefix(call.Name, "core::"))
		}
		return nil
	})
	return names
}
