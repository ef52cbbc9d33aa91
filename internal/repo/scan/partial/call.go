package partial

import (
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/support/lazy"
)

func (s Scope) evalCall(e *hclsyntax.FunctionCallExpr) cty.Value {
	name := functionName(e)
	switch {
	case name == "try" && !e.ExpandFinal:
		return s.evalTry(e.Args)
	case name == "can" && len(e.Args) == 1:
		s.catching = true
		if v := s.Eval(e.Args[0]); isFailed(v) || Exact(v) {
			return cty.BoolVal(!isFailed(v))
		} else if s.anyPending(v) {
			return blendPending(v)
		}
		return unknown
	}
	var extension Function
	if s.Functions != nil {
		extension = s.Functions.Function(name)
	}
	args := s.evalAll(e.Args...)
	if e.ExpandFinal {
		last := len(args) - 1
		switch rest := args[last]; {
		case isIterable(rest):
			args = append(args[:last], rest.AsValueSlice()...)
		case s.anyPending(args...):
			return blendPending(args...)
		case name == "merge" || name == "concat":
			args = args[:last]
			for _, item := range Elements(rest) {
				args = append(args, oneOf(item.Value, null))
			}
		case fileFunctions[name] > 0 || extension != nil:
			args = append(args[:last], unknown, unknown)
		default:
			return unknown
		}
	}
	if s.anyPending(args...) {
		return s.applyPending(name, args)
	}
	if extension != nil {
		return distributeChoices(args, func(args []cty.Value) cty.Value { return extension(s, args, e.Range()) })
	}
	if arity := fileFunctions[name]; arity > 0 && len(args) >= arity {
		return distributeChoices(args[:arity], func(args []cty.Value) cty.Value { return s.chargeValue(s.callFile(name, args, e.Range())) })
	}
	return s.applyFunction(name, args)
}

// evalTry returns the possible results of try: its first argument that is certainly valid, and any earlier argument
// that may be valid.
func (s Scope) evalTry(args []hclsyntax.Expression) cty.Value {
	inner := s
	inner.catching = true
	var results []cty.Value
	for i, arg := range args {
		v := inner.Eval(arg)
		if isPending(v) {
			return oneOf(append(results, blendPending(append(inner.evalAll(args[i+1:]...), v)...))...)
		}
		results = append(results, slices.DeleteFunc(slices.Clone(possibleValues(v)), isFailed)...)
		if _, reference := arg.(*hclsyntax.ScopeTraversalExpr); reference && isConcrete(v) || Exact(s.chargeValue(v)) {
			return oneOf(results...)
		}
	}
	if s.catching {
		results = append(results, failed)
	}
	return oneOf(results...)
}

// applyFunction calls a pure function.
func (s Scope) applyFunction(name string, args []cty.Value) cty.Value {
	if s.anyPending(args...) {
		return s.applyPending(name, args)
	}
	return s.applyKnown(name, args)
}

func (s Scope) applyKnown(name string, args []cty.Value) cty.Value {
	switch {
	case slices.ContainsFunc(args, isFailed):
		return failed
	case len(args) == 0 || s.Exhausted():
		return unknown
	case name == "lookup" && len(args) == 2:
		return s.evalIndex(args[0], args[1])
	case name == "lookup" && len(args) == 3 && !args[0].IsNull():
		return s.chargeValue(indexCollection(args[0], args[1], args[2]))
	case !s.chargeValue(cty.TupleVal(args)).IsKnown():
		return unknown
	case name == "merge": // not evaluated for each choice, because many optional maps would give too many combinations
		return buildObject(allElements(args))
	case name == "concat" && !allExact(args):
		return buildTuple(allElements(args))
	}
	return distributeChoices(args, func(args []cty.Value) cty.Value {
		if s.Exhausted() || tooCostly(name, args) {
			return unknown
		}
		if f, ok := functions[name]; ok && allExact(args) {
			return s.invokeFunction(f, args)
		}
		if len(args) == 1 && name != "coalesce" {
			return s.chargeValue(s.applyUnary(name, args[0]))
		}
		return s.chargeValue(s.applyPartly(name, args))
	})
}

func allElements(collections []cty.Value) (all []Element) {
	for _, c := range collections {
		all = append(all, Elements(c)...)
	}
	return all
}

// applyUnary implements the functions of one argument that need not know all of it.
func (s Scope) applyUnary(name string, v cty.Value) cty.Value {
	text := stringPattern(v)
	switch name {
	case "nonsensitive", "tomap":
		return v
	case "tostring", "pathexpand": // pathexpand leaves a leading ~ for s.Files to expand
		if isKnownOfType(v, cty.String) && !strings.HasPrefix(text, "~") {
			return v
		}
		if name == "pathexpand" && s.Files != nil && strings.HasPrefix(text, "~") {
			return cty.StringVal(s.Files.Abs(text))
		}
	case "lower", "upper", "trimspace", "chomp":
		return s.invokeFunction(functions[name], []cty.Value{cty.StringVal(text)})
	case "basename":
		base := path.Base(text)
		return cty.StringVal(base[max(strings.LastIndex(base, Hole), 0):])
	case "dirname":
		if !strings.Contains(text, Hole) {
			return cty.StringVal(path.Dir(text))
		}
	case "abspath":
		if s.Files != nil {
			return cty.StringVal(s.Files.Abs(text))
		}
	case "length":
		if isIterable(v) {
			return cty.NumberIntVal(int64(v.LengthInt()))
		}
		if Exact(v) {
			return s.invokeFunction(stringLength, []cty.Value{v})
		}
	case "one":
		if isIterable(v) && v.LengthInt() <= 1 {
			return append(v.AsValueSlice(), null)[0]
		}
	case "toset":
		return openSet(Elements(v))
	case "flatten":
		return buildTuple(flattenSequences(v, false))
	case "keys", "values", "tolist", "compact", "distinct", "sort", "reverse":
		ordered := isConcrete(v) && (name == "keys" || name == "values" || name == "tolist")
		elements := Elements(v)
		for i, e := range elements {
			elements[i].Maybe = !ordered
			if name == "keys" {
				elements[i].Value = e.Key
			}
		}
		return buildTuple(elements)
	}
	return unknown
}

// applyPartly implements the other functions that accept partly known arguments.
func (s Scope) applyPartly(name string, args []cty.Value) cty.Value {
	switch name {
	case "coalesce":
		var results []cty.Value
		for _, arg := range args {
			if arg.IsNull() || stringPattern(arg) == "" {
				continue
			}
			results = append(results, arg)
			if isIterable(arg) || strings.Trim(stringPattern(arg), Hole) != "" {
				break
			}
		}
		if len(results) == 0 {
			return s.failureValue()
		}
		return oneOf(results...)
	case "element":
		return indexCollection(args[0], args[1])
	case "join":
		if len(args) == 2 && isIterable(args[1]) {
			var parts []cty.Value
			for _, item := range args[1].AsValueSlice() {
				parts = append(parts, args[0], item)
			}
			return s.concatenateParts(parts[min(1, len(parts)):])
		}
	case "format":
		return s.evalFormat(args[0], args[1:])
	}
	return unknown
}

var formatVerb = lazy.Regexp(`%[^a-zA-Z%]*[a-zA-Z%]`)

// evalFormat evaluates the format function verb by verb, leaving a [Hole] for each unknown argument.
func (s Scope) evalFormat(layout cty.Value, args []cty.Value) cty.Value {
	text := stringPattern(layout)
	if strings.Contains(text, "[") { // explicit argument indexes, such as %[1]s, are not supported
		return unknown
	}
	return cty.StringVal(formatVerb().ReplaceAllStringFunc(text, func(verb string) string {
		if verb == "%%" {
			return "%"
		}
		if len(args) == 0 {
			return Hole
		}
		arg := args[0]
		args = args[1:]
		switch {
		case Exact(arg):
			return stringPattern(s.invokeFunction(functions["format"], []cty.Value{cty.StringVal(verb), arg}))
		case verb == "%s" || verb == "%v":
			return stringPattern(arg)
		}
		return Hole
	}))
}
