package spec

import (
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/cuecontext"
	"cuelang.org/go/cue/format"
	"cuelang.org/go/cue/token"
)

// This file translates the constraints on an unknown value into an HCL condition. The empty condition always holds.

// A conditionWriter translates the constraints of one value.
type conditionWriter struct {
	*compiler
	depth       int      // the nesting depth of the loops in the condition
	unsupported []string // constraints for which the tool has no expression
}

func allOf(conditions ...code) code {
	var all []string
	for _, c := range conditions {
		if c != "" {
			all = append(all, string(c))
		}
	}
	return code(strings.Join(all, " && "))
}

// anyOf returns a condition that holds if any of the given conditions does. Each is tried separately, because each may
// expect a value of a different type.
func anyOf(conditions ...code) code {
	if slices.Contains(conditions, "") {
		return ""
	}
	if len(conditions) == 1 {
		return conditions[0]
	}
	var all []string
	for _, c := range conditions {
		all = append(all, "try("+string(c)+", false)")
	}
	return code("(" + strings.Join(dropRepeats(all), " || ") + ")")
}

func forAll(l loop) code { return code("alltrue(" + l.toHCL() + ")") }

func codef(format string, args ...any) code { return code(fmt.Sprintf(format, args...)) }

// ofValue returns the condition under which x unifies with any alternative of v. If isWhole is set, x was compiled
// from v, and so has the fields that v sets.
func (w *conditionWriter) ofValue(v cue.Value, x code, isWhole bool) code {
	return w.ofAlternatives(v, alternativesOf(v), x, isWhole)
}

// ofUnknown returns the condition on an unknown value that was compiled to x. An alternative without that value, such as
// y in *x | y, is not what the tool uses, and so cannot satisfy the constraints in its place.
func (w *conditionWriter) ofUnknown(v choice, x code) code {
	open := slices.DeleteFunc(alternativesOf(v.written), func(a cue.Value) bool { return !choice{Value: a}.isOpen() })
	if len(open) == 0 {
		return w.ofValue(v.written, x, true)
	}
	return w.ofAlternatives(v.written, open, x, true)
}

// ofAlternatives is [conditionWriter.ofValue] for some of the alternatives of v.
func (w *conditionWriter) ofAlternatives(v cue.Value, alternatives []cue.Value, x code, isWhole bool) code {
	var all []code
	longest := -1
	for _, a := range alternatives {
		alternative := choice{Value: a, written: v}
		all = append(all, allOf(w.ofAlternative(alternative, x, isWhole), w.ofValidators(alternative, x)))
		if alternative.isList() {
			longest = max(longest, len(members(a)))
		}
	}
	if _, hasDefault := v.Default(); hasDefault && !v.IsConcrete() && longest >= 0 {
		// CUE can drop an open list as a duplicate of the default, as in [...string] | *[]. Unifying with a list longer
		// than the other alternatives reveals the open list.
		longer := v.Unify(cuecontext.New().CompileString("[" + strings.Repeat("_, ", longest+1) + "...]"))
		for _, a := range alternativesOf(longer) {
			if elements := members(a); len(elements) > longest {
				all = append(all, allOf(w.ofEach(x, cue.Value{}, elements[longest]), w.ofValidators(choice{Value: a}, x)))
			}
		}
	}
	return anyOf(all...)
}

// alternativesOf returns the alternatives of a disjunction, whether or not they are defaults, or else only v.
func alternativesOf(v cue.Value) []cue.Value {
	if v.IsConcrete() {
		return []cue.Value{v}
	}
	_, hasDefault := v.Default()
	if op, all := v.Eval().Expr(); op == cue.OrOp || hasDefault && op == cue.NoOp && len(all) == 1 {
		return withoutCopies(all)
	}
	return []cue.Value{v}
}

func (w *conditionWriter) ofAlternative(v choice, x code, isWhole bool) code {
	switch {
	case v.isScalar():
		e, _ := compileScalar(v.Value) // cannot fail, because the value is concrete
		return codef("%s == %s", x, e.toHCL())
	case v.isList():
		return w.ofList(v.Value, x)
	case v.isStruct():
		return w.ofStruct(v.Value, x, isWhole)
	}
	syntax := v.Syntax(cue.Final())
	// CUE returns a whole file if the expression needs imports. The expression is the file's last declaration.
	if file, is := syntax.(*ast.File); is {
		syntax = file.Decls[len(file.Decls)-1]
	}
	if embedded, is := syntax.(*ast.EmbedDecl); is {
		syntax = embedded.Expr
	}
	constraint, isExpression := syntax.(ast.Expr)
	if !isExpression { // CUE prints an incomplete struct as declarations
		w.unsupported = append(w.unsupported, "an incomplete struct")
		return ""
	}
	var all []code
	for _, term := range terms(constraint, token.AND) {
		condition, isSupported := w.ofConstraint(term, x)
		if !isSupported {
			text, _ := format.Node(term)
			w.unsupported = append(w.unsupported, string(text))
		}
		all = append(all, condition)
	}
	return allOf(all...)
}

// scalarValidators are the conditions for CUE's validators, and operators the conditions for its bounds. Each takes the value and the argument.
var (
	scalarValidators = map[string]string{
		"strings.MinRunes":  `length(regexall("(?s).", %s)) >= %s`,
		"strings.MaxRunes":  `length(regexall("(?s).", %s)) <= %s`,
		"strings.HasPrefix": `startswith(%s, %s)`,
		"strings.HasSuffix": `endswith(%s, %s)`,
		"strings.Contains":  `strcontains(%s, %s)`,
		"net.IP":            `can(cidrhost(format("%%s/32", %s), 0))%s`,
		"net.IPv4":          `can(cidrnetmask(format("%%s/32", %s)))%s`,
		"net.IPCIDR":        `can(cidrhost(%s, 0))%s`,
	}
	operators = map[token.Token]string{
		token.MAT: `length(regexall(%[2]s, %[1]s)) > 0`, token.NMAT: `length(regexall(%[2]s, %[1]s)) == 0`,
		token.EQL: "%s == %s", token.NEQ: "%s != %s", token.LSS: "%s < %s", token.LEQ: "%s <= %s", token.GTR: "%s > %s", token.GEQ: "%s >= %s",
	}
)

// ofConstraint translates a CUE type, bound or validator to an HCL condition on x. Basic types need no condition,
// because OpenTofu converts between them.
func (w *conditionWriter) ofConstraint(term ast.Expr, x code) (condition code, isSupported bool) {
	var args []ast.Expr
	if call, is := term.(*ast.CallExpr); is {
		term, args = call.Fun, call.Args
	}
	text := ""
	switch e := term.(type) {
	case *ast.Ident:
		return ofType(e.Name, x)
	case *ast.SelectorExpr:
		text = scalarValidators[lastName(e.X)+"."+lastName(e)]
	case *ast.UnaryExpr:
		text, args = operators[e.Op], []ast.Expr{e.X}
	}
	if text == "" || len(args) == 0 {
		return codef(text, x, ""), text != ""
	}
	argument := choose(cuecontext.New().BuildExpr(args[0]))
	ordersText := argument.Kind() == cue.StringKind && strings.ContainsAny(text, "<>") && !strings.Contains(text, "(")
	if !argument.isScalar() || ordersText {
		return "", false
	}
	e, err := compileScalar(argument.Value)
	return codef(text, x, e.toHCL()), err == nil
}

func ofType(name string, x code) (condition code, isSupported bool) {
	bits, err := strconv.Atoi(strings.TrimLeft(name, "uint"))
	power := func(n int) *big.Int { return new(big.Int).Lsh(big.NewInt(1), uint(n)) }
	switch {
	case name == "uint":
		return codef("%s >= 0", x), true
	case err != nil:
		return "", basicType().MatchString(name) || name == "float32" || name == "float64"
	case name[0] == 'u':
		return codef("%[1]s >= 0 && %[1]s < %d", x, power(bits)), true
	}
	return codef("%[1]s >= -%[2]d && %[1]s < %[2]d", x, power(bits-1)), true
}

// ofValidators translates the validators that a collection carries (see [fileRewriter.carryValidator]).
func (w *conditionWriter) ofValidators(v choice, x code) code {
	var all []code
	for _, validator := range fieldNames(definition(v.Value, "validators")) {
		switch name, count, _ := strings.Cut(validator, " "); name {
		case "list.MinItems", "struct.MinFields":
			all = append(all, codef("length(%s) >= %s", x, count))
		case "list.MaxItems", "struct.MaxFields":
			all = append(all, codef("length(%s) <= %s", x, count))
		case "list.UniqueItems":
			all = append(all, codef("length(distinct(%[1]s)) == length(%[1]s)", x))
		default:
			w.unsupported = append(w.unsupported, name)
		}
	}
	return allOf(all...)
}

func (w *conditionWriter) ofList(v cue.Value, x code) code {
	var all []code
	elements, rest := members(v), v.LookupPath(cue.MakePath(cue.AnyIndex))
	if !rest.Exists() {
		all = append(all, codef("length(%s) == %d", x, len(elements)))
	} else if len(elements) > 0 {
		all = append(all, codef("length(%s) >= %d", x, len(elements)))
	}
	for i, element := range elements {
		all = append(all, w.ofMember(element, codef("(%s[*])[%d]", x, i)))
	}
	if rest.Exists() {
		if len(elements) > 0 {
			x = codef("slice(%[1]s[*], %d, length(%[1]s))", x, len(elements))
		}
		all = append(all, w.ofEach(x, cue.Value{}, rest))
	}
	return allOf(all...)
}

func (w *conditionWriter) ofStruct(v cue.Value, x code, isWhole bool) code {
	var all []code
	entry := func(name string) code { return codef("%s[%s]", x, quoteHCL(name)) }
	for _, name := range presentFieldNames(v) {
		field := choose(fieldOf(v, name))
		switch isEmitted := field.isSettled() || w.hasOrigin(field, w.emitting); {
		case isWhole && isEmitted:
		case field.isSettled() && !field.isScalar() && !field.has("refs"):
			// CUE would create this collection if it were absent, so the condition requires that it is present.
			all = append(all, codef("can(%s)", entry(name)), w.ofMember(field.written, entry(name)))
		default:
			all = append(all, w.ofMember(field.written, entry(name)))
		}
	}
	for _, field := range fieldsOfKind(v, cue.RequiredConstraint) {
		all = append(all, w.ofMember(field.value, entry(field.label.Unquoted())))
	}
	for _, field := range fieldsOfKind(v, cue.OptionalConstraint) {
		member := entry(field.label.Unquoted())
		all = append(all, anyOf(codef("try(%s, null) == null", member), w.ofMember(field.value, member)))
	}
	for _, pattern := range fieldsOfKind(v, cue.PatternConstraint) {
		all = append(all, w.ofEach(x, pattern.label.Pattern(), pattern.value))
	}
	return allOf(all...)
}

// ofMember returns the condition for a member x of an unknown collection, which may be unified with another unknown value.
func (w *conditionWriter) ofMember(v cue.Value, x code) code {
	// A member that is an error is an optional field that must be absent.
	if v.Err() != nil {
		return "false"
	}
	if chosen := choose(v); chosen.isUnknown() && w.hasOrigin(chosen, w.emitting) {
		earlier := w.requirements
		e, err := w.compileArgument(v)
		// Discard the requirements that compiling added, because the member may be in an alternative that does not
		// apply.
		w.requirements = earlier
		if err == nil {
			return codef("%s == %s", x, e.toHCL())
		}
	}
	return w.ofValue(v, x, false)
}

// ofEach returns the condition for all members of x, or for those whose names match a pattern if that exists.
func (w *conditionWriter) ofEach(x code, pattern, member cue.Value) code {
	w.depth++
	defer func() { w.depth-- }()
	condition := w.ofMember(member, codef("item%d", w.depth))
	if condition == "" {
		return ""
	}
	if pattern.Exists() {
		if matches := w.ofValue(pattern, codef("key%d", w.depth), false); matches != "" {
			condition = anyOf(codef("!(%s)", matches), condition)
		}
	}
	return forAll(loop{over: x, depth: w.depth, value: condition})
}
