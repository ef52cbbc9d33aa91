package spec

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/errors"
	"cuelang.org/go/cue/format"
	"cuelang.org/go/cue/parser"
	"cuelang.org/go/cue/token"
	"github.com/agnivade/levenshtein"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// hintFor returns a hint for a CUE error, or "" if the message suffices.
func (s *source) hintFor(e errors.Error, message string) string {
	path := e.Path()
	switch {
	case slices.Contains(path, "#at") || slices.Contains(path, "#path"):
		return "a resource or its nested objects cannot be derived from another resource; put shared values in a hidden field or a definition, as in _web: {...}"
	case strings.Contains(message, "@embed"):
		return "embed a JSON, YAML or TOML file from the CUE file's directory or below it; for any other file, add type=text"
	case strings.Contains(message, "environment variable"), strings.Contains(message, "no tag for"):
		return "pass --var NAME=VALUE with the name and the type in a field's @tag attribute"
	case strings.Contains(message, "field not allowed"):
		return s.unknownField(path)
	case strings.Contains(message, "field is required but not present"):
		if s.found != nil && len(s.found.enclosingResource(path).path) == 0 {
			return "set this field; its definition requires it"
		}
		return "set this attribute; the provider requires it"
	case strings.Contains(message, "cannot reference optional field"):
		return "the optional field is not set; set it, or refer to another field"
	case slices.Contains(path, "#name") && strings.Contains(message, `conflicting values "$`):
		return "declare each provider in one $ field and pass it to components through a definition, as in #random: rnd.#Provider"
	case strings.Contains(message, "incompatible list lengths"):
		return "give the list as many elements as it declares, or declare an open list, as in [...string]"
	case strings.Contains(message, "mismatched types"):
		return mismatchHint(message)
	case strings.Contains(message, "structural cycle"):
		return "a value cannot contain itself; use a for comprehension over a list instead of recursion"
	case strings.Contains(message, "out of bound"):
		return "use a value that satisfies the constraint, or ask the constraint's owner to change it"
	case strings.Contains(message, "does not satisfy"):
		return "use a value that satisfies the constraint; for values that are known only after apply, check the plan with a policy instead"
	case isUnresolvedCollection(message):
		return "CUE cannot choose an alternative, perhaps because a value that is known only after apply could rule out the default; " + undecidedDefaultHint
	case isAboutUnknown(message):
		failed := s.failedExpression(e)
		return describeOperands(failed) + " is known only after apply, so CUE cannot compute with it; " + suggestFunction(failed)
	case isIncompleteMessage(message):
		return "set " + describeOperands(s.failedExpression(e)) + ", or give it a default, as in size: int | *1; a type or a choice of values is not enough"
	case strings.Contains(message, "reference") && strings.Contains(message, "not found"):
		return s.scopeHint(message)
	case strings.Contains(message, "undefined field"):
		return s.undefinedHint(e)
	case strings.Contains(message, "builtin package"), strings.Contains(message, "import failed"), strings.Contains(message, "imported but not defined"):
		return s.importsHint()
	case strings.Contains(message, "imported and not used"):
		return "remove the import or use it, as in $random: rnd.#Provider"
	case strings.Contains(message, "error in call to"):
		return "check the function's arguments; for one that is known only after apply, call an OpenTofu function, as in (tofu.#jsonencode & {#args: [x]}).result"
	case strings.Contains(message, "cannot call non-function"):
		return "call OpenTofu functions as in (tofu.#upper & {#args: [x]}).result"
	}
	return ""
}

// generalHint returns a hint for errors whose messages do not show that an unknown value may be the cause.
func generalHint(messages string) string {
	for _, text := range []string{"invalid interpolation", "empty disjunction", "want list or struct"} {
		if strings.Contains(messages, text) {
			return "check the operands; to compute with one that is known only after apply, call an OpenTofu function, as in (tofu.#upper & {#args: [x]}).result"
		}
	}
	return ""
}

// importsHint describes the packages that a specification can import.
func (s *source) importsHint() string {
	return "import a provider by its full source address (registry.opentofu.org/hashicorp/random), a CUE standard library package, or a package of this module, such as " +
		s.Module + "/NAME"
}

// scopeHint suggests where an out-of-scope name may be declared.
func (s *source) scopeHint(message string) string {
	_, rest, _ := strings.Cut(message, `reference "`)
	name, _, _ := strings.Cut(rest, `"`)
	switch declared, imported := s.declaresName(name); {
	case imported:
		return "imports apply to one file only; add the import to this file"
	case declared:
		return "a field declared inside a for or if comprehension is not in scope outside it; write " + name + ": {for ... {...}}"
	}
	return "the name is not in scope; check the spelling, or declare it at the top level of any file in the package"
}

// mismatchHint explains a conflict between two types.
func mismatchHint(message string) string {
	switch _, types, _ := strings.Cut(message, "mismatched types "); {
	case strings.Contains(types, "list"):
		return "write a list as [a, b], even with one element, and a struct as {name: value}"
	case strings.Contains(types, "struct"):
		return "expected a single value, not a struct: select a resource attribute (name.id) or a function's .result; $from takes the path as a string"
	}
	return "use the expected type; CUE does not convert between strings and numbers"
}

// isUnresolvedCollection reports whether a message is about a disjunction of different structs or lists.
func isUnresolvedCollection(message string) bool {
	match := unresolved().FindStringSubmatch(describeUnknown(message))
	return match != nil && (match[2] == "struct" || match[2] == "list")
}

// isIncompleteMessage reports whether a message is about an incomplete value.
func isIncompleteMessage(message string) bool {
	for _, text := range []string{"non-concrete", "incomplete", "unresolved disjunction", "not concrete", "must be concrete", "non-ground"} {
		if strings.Contains(message, text) {
			return true
		}
	}
	return false
}

// isAboutUnknown reports whether a message is about a value that is known only after apply, and not about an unset one.
func isAboutUnknown(message string) bool {
	return describeUnknown(message) != message || isIncompleteMessage(message) && strings.Contains(message, "#either")
}

// toolCalls maps the name of a CUE function to a call of the OpenTofu function that does the same work.
var toolCalls = map[string]string{
	"encoding/json.Unmarshal": "jsondecode & {#args: [x]}",
	"encoding/yaml.Unmarshal": "yamldecode & {#args: [x]}",
	"encoding/base64.Encode":  "base64encode & {#args: [x]}",
	"list.Contains":           "contains & {#args: [list, x]}",
	"strings.Replace":         "replace & {#args: [x, old, new]}",
	"strings.Split":           "split & {#args: [separator, x]}",
	"strings.ToLower":         "lower & {#args: [x]}",
}

// suggestFunction says what to write instead of an expression that needs an unknown value.
func suggestFunction(n ast.Node) string {
	call := func(text string) string {
		return "use an OpenTofu function: import tofu \"" + Functions + "\" and write (tofu.#" + text + ").result"
	}
	example := "upper & {#args: [x]}"
	switch n := n.(type) {
	case *ast.CallExpr:
		if text := toolCalls[functionName(n.Fun)]; text != "" {
			return call(text)
		}
	case *ast.IndexExpr:
		if index, is := n.Index.(*ast.BasicLit); is && index.Kind == token.INT {
			return call("element & {#args: [list, " + index.Value + "]}")
		}
		return call("lookup & {#args: [map, key]}")
	case *ast.SelectorExpr:
		return "declare the field where the value comes from, or " + call("lookup & {#args: [map, key]}")
	case *ast.BinaryExpr:
		if n.Op == token.ADD {
			return `join strings by interpolation, as in "\(x)-a"; for numbers, ` + call("sum & {#args: [[x, 1]]}")
		}
		if n.Op == token.EQL || n.Op == token.NEQ {
			example = "lookup & {#args: [valuesByCase, x, otherwise]}"
		}
	}
	return call(example) + ". Unknown values cannot decide which resources exist"
}

func containsPosition(n ast.Node, p token.Pos) bool {
	return n.Pos().Offset() <= p.Offset() && p.Offset() <= n.End().Offset()
}

// failedExpression returns the expression or clause that an error is about, or nil.
func (s *source) failedExpression(e errors.Error) ast.Node {
	var failed ast.Node
	for _, p := range errors.Positions(e) {
		if !p.IsValid() || s.isGenerated(p.Filename()) {
			continue
		}
		// The first position may be that of an interpolation, and a later one that of its part.
		if failed == nil || failed.Pos().Filename() == p.Filename() && containsPosition(failed, p) {
			failed = s.expressionAt(p)
		}
	}
	return failed
}

// expressionAt returns the smallest computed expression or comprehension clause that contains a source position,
// without leaving the innermost field. It returns nil if there is none.
func (s *source) expressionAt(at token.Pos) ast.Node {
	f, err := parser.ParseFile(at.Filename(), s.Files[s.absolutePath(at.Filename())])
	if err != nil {
		return nil
	}
	var around ast.Node
	ast.Walk(f, func(n ast.Node) bool {
		if !containsPosition(n, at) {
			return false
		}
		switch n := n.(type) {
		case *ast.Field:
			around = nil
			_, isDynamic := n.Label.(*ast.ParenExpr)
			// CUE reports an error in a computed field name at the position of the field's value.
			if isDynamic && n.Value.Pos().Offset() == at.Offset() {
				around = n.Label
				return false
			}
			if _, isSelection := n.Value.(*ast.SelectorExpr); isSelection && containsPosition(n.Value, at) {
				around = n.Value
			}
		case *ast.BinaryExpr, *ast.CallExpr, *ast.IndexExpr, *ast.ForClause, *ast.IfClause, *ast.Interpolation, *ast.ParenExpr:
			around = n
		}
		return true
	}, nil)
	return around
}

// describeOperands lists the references in a failed expression, for a message. The expression may be nil.
func describeOperands(failed ast.Node) string {
	var names []string
	var visit func(n ast.Node) bool
	visit = func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Field:
			ast.Walk(n.Value, visit, nil)
		case *ast.CallExpr:
			for _, arg := range n.Args {
				ast.Walk(arg, visit, nil)
			}
		case *ast.ForClause:
			ast.Walk(n.Source, visit, nil)
		case *ast.SelectorExpr, *ast.Ident:
			if text, err := format.Node(n); err == nil && !isTypeName(string(text)) {
				names = append(names, string(text))
			}
		default:
			return true
		}
		return false
	}
	if failed != nil {
		ast.Walk(failed, visit, nil)
	}
	return cmp.Or(strings.Join(dropRepeats(names), " or "), "this value")
}

// unknownField suggests a correction for an unknown field.
func (s *source) unknownField(path []string) string {
	if len(path) == 0 || s.found == nil {
		return ""
	}
	i, last := s.found.enclosingResource(path), path[len(path)-1]
	if len(i.path) == 0 {
		return s.unknownOutside(path)
	}
	typ, names := i.typ, s.found.settableFields(i, path[len(i.path):])
	switch at := slices.Index(path, "$lifecycle"); {
	case at >= 0 && at == len(path)-2:
		typ, names = "$lifecycle", lifecycle
	case strings.HasPrefix(last, "$"):
		names = []string{"$depends_on", "$from", "$import", "$lifecycle"}
	}
	if len(names) == 0 {
		return ""
	}
	return typ + " has no field " + last + meantOr(last, names)
}

// unknownOutside suggests a correction for an unknown field outside a resource: a provider setting or a component
// input.
func (s *source) unknownOutside(path []string) string {
	last := path[len(path)-1]
	for _, t := range s.found.providers {
		p := s.found.tools.Providers[t.source]
		if p != nil && slices.Equal(path[:len(path)-1], strings.Split(t.String(), ".")) {
			names := append(blockNames(&p.Config.Block), "$version")
			return "the provider has no argument " + last + meantOr(last, names)
		}
	}
	const closed = "the definition does not declare this field"
	others := maps.Clone(s.words)
	delete(others, last)
	if best := closestName(last, slices.Sorted(maps.Keys(others))); best != "" {
		return closed + "; did you mean " + best + "?"
	}
	return closed
}

// lifecycle lists the fields of $lifecycle.
var lifecycle = []string{"create_before_destroy", "ignore_changes", "prevent_destroy", "replace_triggered_by"}

// meantOr continues a "no such name" message with the closest name, or with all names if none is
// close and there are few.
func meantOr(name string, names []string) string {
	if best := closestName(name, names); best != "" {
		return "; did you mean " + best + "?"
	}
	if len(names) == 0 || len(names) > 20 {
		return ""
	}
	return "; valid names: " + strings.Join(names, ", ")
}

// closestName returns the name closest to a misspelt one, or "" if none is close.
func closestName(name string, names []string) string {
	best, distance := "", 4
	for _, n := range names {
		if d := levenshtein.ComputeDistance(name, n); d < distance {
			best, distance = n, d
		}
	}
	return best
}

// enclosingResource returns the resource that contains a path, or the zero value.
func (f *surveyResult) enclosingResource(path []string) entity {
	for _, i := range f.items {
		if strings.HasPrefix(strings.Join(path, ".")+".", i.String()+".") {
			return i
		}
	}
	return entity{}
}

// settableFields returns the settable fields of the resource block at a path.
func (f *surveyResult) settableFields(i entity, path []string) []string {
	if i.kind == "call" {
		return f.functionParameters(i.typ)
	}
	s := f.tools.schemaOf(i.kind, i.typ)
	if s == nil {
		return nil
	}
	b := &s.Block
	for _, name := range path {
		if n := b.Blocks[name]; n != nil {
			b = &n.Block
		} else if a := b.Attributes[name]; a != nil && a.Nesting != nil {
			b = &schema.Block{Attributes: a.Nesting.Attributes}
		} else if a != nil {
			return objectFields(&a.Type)
		}
	}
	return blockNames(b)
}

// objectFields returns the attributes of an object type, or of the objects in a collection.
func objectFields(t *schema.Type) []string {
	for t.Element != nil {
		t = t.Element
	}
	return slices.Sorted(maps.Keys(t.Fields))
}

// functionParameters returns the parameters of the functions with this name.
func (f *surveyResult) functionParameters(function string) []string {
	var names []string
	for _, p := range f.tools.Providers {
		if of := p.Functions[function]; of != nil {
			for _, parameter := range of.Parameters {
				names = append(names, parameter.Name)
			}
			if of.Variadic != nil {
				names = append(names, of.Variadic.Name)
			}
		}
	}
	return names
}

// blockNames returns the attributes and blocks that can be set.
func blockNames(b *schema.Block) []string {
	var names []string
	for name, a := range b.Attributes {
		if a.Required || a.Optional {
			names = append(names, name)
		}
	}
	return slices.Sorted(slices.Values(append(names, slices.Collect(maps.Keys(b.Blocks))...)))
}
