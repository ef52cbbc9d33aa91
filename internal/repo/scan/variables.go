package scan

import (
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/ext/typeexpr"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A variable is a variable's declaration. Few are ever needed, so their blocks are not decoded in
// advance.
type variable struct {
	blocks []hcl.Body                // the blocks that declare the variable; those from override files come last
	attrs  map[string]hcl.Expression // the blocks' attributes; nil until first use
}

var variableSchema = optionalSchema("type", "default", "sensitive", "ephemeral", "nullable")

// mergedAttributes returns the merged attributes of a variable's blocks.
func (v variable) mergedAttributes() map[string]hcl.Expression {
	if v.attrs != nil {
		return v.attrs
	}
	all := map[string]hcl.Expression{}
	for _, body := range v.blocks {
		maps.Copy(all, readAttributes(body, variableSchema))
	}
	return all
}

// isSensitiveVariable reports whether attrs declare a variable whose value must not be shown, as it would be in
// a state's name.
func isSensitiveVariable(attrs map[string]hcl.Expression) bool {
	return slices.ContainsFunc([]string{"sensitive", "ephemeral"}, func(name string) bool {
		return attrs[name] != nil && !literalValue(attrs[name]).RawEquals(cty.False)
	})
}

// literalValue returns the value of an expression where a tool evaluates nothing: in a var
// file, or as a default.
func literalValue(expr hcl.Expression) cty.Value {
	if expr == nil {
		return cty.DynamicVal
	}
	// as in native syntax, a JSON string here is literal and not a template
	if _, native := expr.(hclsyntax.Expression); !native {
		v, _ := expr.Value(nil)
		expr = &hclsyntax.LiteralValueExpr{Val: v}
	}
	return partial.Scope{Budget: &partial.Budget{}}.Eval(expr)
}

// An assignment holds the variable values for a plan of one stack (docs/concepts/scan.md#variables).
type assignment struct {
	env       map[string]settings.PerMode
	getenv    func(name string) string // looks up the environment variables that are part of state addresses
	read      func() []varFile         // returns the var files, in the order in which the tool merges them
	listPaths func() []string          // see [scanner.listAssignedPaths]
	inputs    cty.Value                // the inputs of a Terragrunt unit, which have the lowest precedence; null for other stacks
	outputs   []stack.Input
	server    map[string]Input
	warnings  []string

	usedDefault bool // a variable had its default
	incomplete  bool // a required variable had no value
	noDefaults  bool // treat defaults as unknown
}

// assignVariables returns the variable values of the stack in d. Var files are read only when a value is
// needed.
func (s *scanner) assignVariables(d *directory, e settings.Effective) *assignment {
	a := &assignment{env: e.Env, outputs: e.Inputs, getenv: s.targetFacts(e).Getenv, inputs: cty.NullVal(cty.DynamicPseudoType)}
	a.listPaths = func() []string { return s.listAssignedPaths(d, e) }
	a.read = sync.OnceValue(func() (files []varFile) {
		add := func(name string) {
			f := s.varFile(path.Join(d.path, name))
			files = append(files, f)
			if f.wrong != "" {
				a.warnings = append(a.warnings, f.wrong)
			}
		}
		for _, name := range autoVarFiles(d.extra) {
			add(name)
		}
		for _, o := range commandOptions(e.Env, "plan") {
			if name, text, ok := strings.Cut(o.value, "="); o.name == "var" && ok {
				files = append(files, varFile{texts: map[string]string{name: text}})
			} else if o.name == "var-file" {
				add(o.value)
			}
		}
		for _, name := range e.VarFiles {
			add(name)
		}
		return files
	})
	return a
}

// autoVarFiles returns the base names of the var files that a tool loads by itself, lowest precedence first.
func autoVarFiles(files []file) []string {
	var names []string
	for _, f := range files {
		names = append(names, path.Base(f.name))
	}
	return tfconfig.AutoVarFiles(names)
}

// evalVariable returns the value of an input variable, converted to its type.
func (f *frame) evalVariable(name string) cty.Value {
	declared, ok := f.d.variables[name]
	if !ok {
		declared, ok = f.d.fullyParsed().variables[name]
	}
	attrs := declared.mergedAttributes()
	if !ok || isSensitiveVariable(attrs) && !f.run.sensitive {
		return cty.DynamicVal
	}
	v := cty.DynamicVal
	if f.call == nil {
		v = f.run.variable(name, attrs)
	} else if f.caller != nil {
		if arg := f.caller.d.fullyParsed().callNamed(f.call.name).args[name]; arg != nil {
			v = f.caller.Eval(arg)
		} else {
			v = literalValue(attrs["default"])
		}
	}
	if literalValue(attrs["nullable"]).RawEquals(cty.False) {
		v = partial.OrDefault(v, literalValue(attrs["default"]))
	}
	kind, defaults := typeOf(attrs)
	return partial.Convert(v, kind, defaults)
}

// typeOf returns the type of a variable. Legacy forms such as "string" count as any.
func typeOf(attrs map[string]hcl.Expression) (cty.Type, *typeexpr.Defaults) {
	if expr := attrs["type"]; expr != nil && !hasLoop(expr) {
		if kind, defaults, diags := typeexpr.TypeConstraintWithDefaults(expr); !diags.HasErrors() {
			return kind, defaults
		}
	}
	return cty.DynamicPseudoType, nil
}

var forKeyword = lazy.Regexp(`\bfor\b`)

// hasLoop finds loops in a type's defaults, which HCL evaluates without a limit.
func hasLoop(expr hcl.Expression) (found bool) {
	node, native := expr.(hclsyntax.Expression)
	if !native {
		text, ok := partial.Text(literalValue(expr))
		return !ok || forKeyword().MatchString(text)
	}
	hclsyntax.VisitAll(node, func(n hclsyntax.Node) hcl.Diagnostics {
		_, loop := n.(*hclsyntax.ForExpr)
		found = found || loop
		return nil
	})
	return found
}

// takesText reports whether the tool takes TF_VAR_name literally instead of parsing it.
func takesText(attrs map[string]hcl.Expression) bool {
	kind, _ := typeOf(attrs)
	return attrs["type"] == nil || kind.IsPrimitiveType()
}

// rootValue returns the last assignment of a root variable, or its default.
func (a *assignment) rootValue(name string, attrs map[string]hcl.Expression) cty.Value {
	if slices.ContainsFunc(a.outputs, func(in stack.Input) bool { return in.Variable == name }) {
		return cty.DynamicVal
	}
	served, isServed := a.server[name]
	if served.HCL {
		return parseValue(served.Text)
	} else if isServed && !served.Env {
		return cty.StringVal(served.Text)
	}

	for _, f := range slices.Backward(a.read()) {
		if expr := f.values[name]; expr != nil {
			return literalValue(expr)
		}
		if text, ok := f.texts[name]; ok {
			return fromText(text, attrs)
		}
	}
	input := a.inputs
	if !input.IsNull() {
		input = partial.Attr(input, name)
	}
	switch set := a.env["TF_VAR_"+name].For(settings.Plan); {
	case set == nil && isServed:
		return fromText(served.Text, attrs)
	case set == nil && !input.IsNull():
		return partial.OrDefault(input, literalValue(attrs["default"]))
	case set == nil && (a.noDefaults || attrs["default"] == nil):
		a.incomplete = true
		return cty.DynamicVal
	case set == nil:
		a.usedDefault = true
		return literalValue(attrs["default"])
	default:
		return fromText(*set, attrs)
	}
}

// fromText returns the value that -var or TF_VAR_name gives to a variable.
func fromText(text string, attrs map[string]hcl.Expression) cty.Value {
	if takesText(attrs) {
		return cty.StringVal(text)
	}
	return parseValue(text)
}

func parseValue(text string) cty.Value {
	if tfconfig.CheckNesting([]byte(text), "").HasErrors() {
		return cty.DynamicVal
	}
	expr, diags := hclsyntax.ParseExpression([]byte(text), "", hcl.InitialPos)
	if diags.HasErrors() {
		return cty.DynamicVal
	}
	return literalValue(expr)
}

// A varFile is an unevaluated variable file.
type varFile struct {
	values map[string]hcl.Expression
	texts  map[string]string // the unparsed values of a -var option, if the varFile stands for such an option
	// A warning about invalid syntax. It is "" if the file parses, or if it is unreadable, which is reported elsewhere.
	wrong string
}

// varFile reads and caches the named var file.
func (s *scanner) varFile(name string) varFile {
	once, _ := s.values.LoadOrStore(name, sync.OnceValue(func() varFile {
		f := varFile{values: map[string]hcl.Expression{}}
		data, _, err := s.tree.readFile(name)
		if err != nil {
			return f
		}
		body, diags := tfconfig.Parse(data, name)
		if diags.HasErrors() { // report only the position, because the file may hold secrets
			f.wrong = formatPosition(*diags[0].Subject) + ": invalid var file syntax; dependencies that use its values may be missed"
		}
		if body != nil {
			attrs, _ := body.JustAttributes()
			for name, attr := range attrs {
				f.values[name] = attr.Expr
			}
		}
		return f
	}))
	return once.(func() varFile)()
}
