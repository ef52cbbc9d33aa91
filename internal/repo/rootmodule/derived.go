package rootmodule

import (
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/support/redact"
)

// A SecretTracer finds the arguments whose sensitive values cannot be masked after a failed plan, because only a
// successful plan records them. Such an argument is computed from sensitive(), from an ephemeral resource, from
// a called module's sensitive variable or output, or from a known secret that a function has transformed.
type SecretTracer struct {
	modules     *moduleTree
	dataSources bool
	visited     map[visit]bool
}

type visit struct {
	attribute   *hcl.Attribute
	transformed bool // the attribute's value passes through a function before it is used
}

// NewSecretTracer reads the root module in dir. If dataSources is set, every value
// of a data source counts as sensitive.
func NewSecretTracer(dir, dataDir, tool string, dataSources bool) *SecretTracer {
	return &SecretTracer{modules: readTree(dir, dataDir, tool), dataSources: dataSources}
}

// HasSecretArgument reports whether the resource at address has an argument with a sensitive value on a line of its file.
func (t *SecretTracer) HasSecretArgument(address string, line int) bool {
	traversal, _ := hclsyntax.ParseTraversalAbs([]byte(address), "", hcl.InitialPos)
	names := namesOf(traversal)
	m := t.modules.root
	for len(names) > 2 && names[0] == "module" && m != nil {
		m = t.modules.childModule(m, names[1])
		names = names[2:]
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
	// An error on the block's first line does not identify an argument, so check all the block's arguments.
	if line == block.DefRange.Start.Line {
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

// HasSecretExpression reports whether any expression on a line of a file uses a secret. Known secrets count too,
// because the tool's errors can quote parts of them. isFile reports whether a path is the file in question.
func (t *SecretTracer) HasSecretExpression(isFile func(path string) bool, line int) bool {
	t.visited = map[visit]bool{}
	for m, block := range t.modules.allBlocks() {
		isSecret := func(a *hcl.Attribute) bool { return t.isSecret(m, a, true) }
		if isFile(filepath.Join(m.dir, block.DefRange.Filename)) && slices.ContainsFunc(argumentsAt(block.Body, line), isSecret) {
			return true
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

// argumentsAt returns the argument on a line, and the for_each arguments of the dynamic blocks that enclose the line.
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
	defined := m.resolve(names[0], names[1])
	switch names[0] {
	case "ephemeral":
		return true
	case "data":
		return t.dataSources || transformed && namesSecret(names[1:])
	case "local":
		return t.isSecret(defined.module, defined.attribute, transformed)
	case "var":
		declared := isDeclaredSecret(m.findBlock("variable", names[1]))
		// A sensitive root variable's value is known and can be masked, so it counts as an unmaskable secret only if a
		// function has transformed it.
		if m.parent == nil {
			return declared && transformed
		}
		if !transformed && m.receivesRootSecret(names[1]) {
			return false
		}
		return declared || t.isSecret(defined.module, defined.attribute, transformed)
	case "module":
		child := t.modules.childModule(m, names[1])
		return child != nil && slices.ContainsFunc(child.blocks, func(block *hcl.Block) bool {
			isRead := block.Type == "output" && (len(names) == 2 || block.Labels[0] == names[2])
			return isRead && (isDeclaredSecret(block) || t.isSecret(child, child.outputs[block.Labels[0]], transformed))
		})
	}
	return transformed && namesSecret(names)
}

// namesSecret reports whether the names in a reference to a resource or an iterator suggest that its value is a secret.
func namesSecret(names []string) bool {
	switch {
	case len(names) == 2 && names[1] == "key" && !strings.Contains(names[0], "_"): // an iterator's key, such as each.key, is no secret
		return false
	// An id, arn or name attribute is no secret, even if the resource's name suggests one, as for the ARN of a key.
	case len(names) > 2 && slices.Contains([]string{"id", "arn", "name"}, names[len(names)-1]):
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

// isSecretName guesses from a name, such as random_password or secret_string, that a value is sensitive.
// The provider's schema would say so, but it is not available.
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
	// An expression in JSON syntax evaluates to its template's text, so parse that text to find the function calls.
	if value, _ := e.Value(nil); !ok && isText(value) {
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
