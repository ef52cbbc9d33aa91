package spec

import (
	"fmt"
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// A probe is a place in a value at which an expression could reject an unknown value. CUE can test such a place, but
// cannot list the definitions, optional fields and patterns of a value, so the places are taken from the syntax.
type probe struct {
	path []string // selectors in CUE syntax, or anyMember
	// always is set if the expression has a constraint at the path. Otherwise it has a value at the path, which can
	// reject an unknown value only if it is not that same value.
	always bool
	deep   bool   // any unknown value nested below the path could be rejected
	typ    string // if not "", the expression's only constraint is this basic type
}

const (
	anyMember = "*"
	probesMax = 1000 // the limit for one expression; more probes are replaced by one deep probe
)

// A prober finds probes. It follows references by name, in any scope, so it may find too many.
type prober struct {
	*constructs
	byName map[string][]probe
}

var (
	basicType = lazy.Regexp(`^(_|string|bytes|bool|number|int|float)$`)
	sizedType = lazy.Regexp(`^(uint|u?int(8|16|32|64|128)|rune)$`)
)

func isTypeName(name string) bool {
	return basicType().MatchString(name) || sizedType().MatchString(name)
}

// probesOfDefault returns the probes below a default. A type matters only if another alternative has a different one.
func (p prober) probesOfDefault(e ast.Expr, rivals []ast.Expr) []probe {
	var all []probe
	others := p.probesOfAll(rivals)
	for _, own := range p.probesOf(e) {
		differs := func(other probe) bool {
			return other.typ != "" && other.typ != own.typ && slices.Equal(other.path, own.path)
		}
		if own.typ != "" && slices.ContainsFunc(others, differs) {
			own.typ, own.always = "", true
		}
		if own.typ == "" && (len(own.path) > 0 || own.deep) {
			all = append(all, own)
		}
	}
	return all
}

func (p prober) probesOf(e ast.Expr) []probe {
	switch e := e.(type) {
	case *ast.ParenExpr:
		return p.probesOf(e.X)
	case *ast.Alias:
		return p.probesOf(e.Expr)
	case *ast.Ident:
		return p.probesOfName(e.Name)
	case *ast.SelectorExpr, *ast.IndexExpr:
		return p.probesOfLookup(e)
	case *ast.StructLit:
		return p.probesOfStruct(e)
	case *ast.ListLit:
		return p.probesOfList(e)
	case *ast.CallExpr:
		return p.probesOfCall(e)
	case *ast.UnaryExpr:
		if e.Op == token.MUL {
			return p.probesOf(e.X)
		}
		return []probe{{always: true}}
	case *ast.BinaryExpr:
		if e.Op == token.AND {
			return p.probesOfAll(terms(e, token.AND))
		}
		if e.Op == token.OR {
			return p.probesOfDisjunction(terms(e, token.OR))
		}
	}
	return []probe{{}}
}

func (p prober) probesOfAll(all []ast.Expr) []probe {
	var probes []probe
	for _, e := range all {
		probes = append(probes, p.probesOf(e)...)
	}
	return limitProbes(probes)
}

func (p prober) probesOfName(name string) []probe {
	switch {
	case basicType().MatchString(name):
		return []probe{{typ: name}}
	case sizedType().MatchString(name):
		return []probe{{always: true}}
	case len(p.bindings[name]) == 0 || p.namesResource(name):
		return []probe{{}}
	}
	if probes, found := p.byName[name]; found {
		return slices.Clip(probes)
	}
	p.byName[name] = nil // a recursive definition adds nothing
	probes := p.probesOfAll(p.bindings[name])
	if slices.ContainsFunc(p.bindings[name], func(e ast.Expr) bool { return isLookup(e) && !strings.HasPrefix(lastName(e), "#") }) {
		// A component's parameter that is set to a reference gets the constraints of the referenced value, and those
		// hold in every alternative.
		probes = append(slices.DeleteFunc(probes, func(own probe) bool { return len(own.path) == 0 && !own.deep }), probe{})
	}
	p.byName[name] = probes
	return slices.Clip(probes)
}

func (p prober) probesOfLookup(e ast.Expr) []probe {
	from, name := *operands(e)[0], lastName(e)
	switch {
	case isResource(e), slices.Contains(sections, name):
		return nil
	case slices.Contains([]string{"list", "net", "time", "uuid"}, importPath(from)):
		// A name selected from one of these packages is a validator without arguments.
		return p.probesOfCall(&ast.CallExpr{Fun: e})
	}
	all := p.probesOfName(name)
	// The name may be a resource's attribute, whose value the syntax does not show, so the value itself is probed too.
	if !strings.HasPrefix(name, "#") {
		all = append(all, probe{})
	}
	for _, inner := range p.probesOf(from) {
		if len(inner.path) > 0 && (name == "" || inner.path[0] == anyMember) {
			inner.path = inner.path[1:]
			all = append(all, inner)
		} else if len(inner.path) == 0 && inner.deep {
			all = append(all, inner)
		}
	}
	return all
}

func (p prober) probesOfCall(e *ast.CallExpr) []probe {
	if name, _ := collectionValidator(e); name != "" {
		return []probe{{always: true}, {deep: !strings.Contains(name, ".Min") && !strings.Contains(name, ".Max")}}
	}
	name := functionName(e.Fun)
	// The call is a validator, or a function whose result is never an unknown value.
	if isComputation(e) || name == "error" {
		return []probe{{always: true}}
	}
	schemas := e.Args
	if name != "close" && name != "matchIf" && len(e.Args) > 0 {
		schemas = []ast.Expr{&ast.IndexExpr{X: e.Args[len(e.Args)-1], Index: ast.NewIdent("_")}}
	}
	all := p.probesOfAll(schemas)
	// The function's schema arguments may not be unified with the value, so their probes count as constraints.
	for i := range all {
		all[i].always = all[i].always || name != "close" && all[i].typ == ""
	}
	return all
}

// probesOfDisjunction returns no probes if an alternative accepts any value of its type.
func (p prober) probesOfDisjunction(alternatives []ast.Expr) []probe {
	for _, e := range alternatives {
		if !slices.ContainsFunc(p.probesOf(e), probe.isConstraining) {
			return nil
		}
	}
	return append(p.probesOfAll(alternatives), probe{always: true})
}

func (p probe) isConstraining() bool { return p.typ == "" }

func (p prober) probesOfStruct(e *ast.StructLit) []probe {
	var all []probe
	for _, d := range e.Elts {
		switch d := d.(type) {
		case *ast.EmbedDecl:
			all = append(all, p.probesOf(d.Expr)...)
		case *ast.Comprehension:
			all = append(all, p.probesOf(d.Value)...)
		case *ast.Field:
			step := anyMember
			if name, isIdentifier, err := ast.LabelName(labelOf(d)); err == nil && isIdentifier && strings.ContainsAny(name[:1], "#_") {
				step = "." + name
			} else if err == nil {
				step = "[" + literal.String.Quote(name) + "]"
			}
			all = append(all, probesBelow(step, p.probesOf(d.Value))...)
		}
	}
	return limitProbes(all)
}

func (p prober) probesOfList(e *ast.ListLit) []probe {
	var all []probe
	// A list that is not an open type such as [...string] constrains the length.
	if !isOpenType(e) {
		all = append(all, probe{always: true})
	}
	hasIndexes := true
	for i, element := range e.Elts {
		switch rest := element.(type) {
		case *ast.Comprehension:
			element, hasIndexes = rest.Value, false
		case *ast.Ellipsis:
			element, hasIndexes = rest.Type, false
		}
		step := anyMember
		if hasIndexes {
			step = fmt.Sprintf("[%d]", i)
		}
		if element != nil {
			all = append(all, probesBelow(step, p.probesOf(element))...)
		}
	}
	return limitProbes(all)
}

// probesBelow converts the probes of a member to probes of its collection. If one of them constrains the member, it
// adds a probe for the collection itself, because the whole collection may be unknown.
func probesBelow(step string, probes []probe) []probe {
	var all []probe
	for _, p := range probes {
		p.path = slices.Concat([]string{step}, p.path)
		all = append(all, p)
	}
	if slices.ContainsFunc(probes, probe.isConstraining) {
		all = append(all, probe{always: true})
	}
	return all
}

// limitProbes removes duplicates, and replaces too many probes by one.
func limitProbes(all []probe) []probe {
	seen := map[string]bool{}
	all = slices.DeleteFunc(all, func(p probe) bool {
		key := fmt.Sprint(p)
		isRepeated := seen[key]
		seen[key] = true
		return isRepeated
	})
	if len(all) > probesMax {
		return []probe{{deep: true}}
	}
	return all
}

// anyInDoubt returns a CUE condition that holds if any probe finds, in x, an unknown value that could be rejected.
func anyInDoubt(x string, probes []probe) string {
	var cases []string
	for _, p := range probes {
		if p.isConstraining() {
			cases = append(cases, p.clauses(x)+" {0}")
		}
	}
	return "len([" + strings.Join(cases, ", ") + "]) > 0"
}

func (p probe) clauses(x string) string {
	clauses := ""
	for i, step := range p.path {
		if step != anyMember {
			x += step
			continue
		}
		member := fmt.Sprintf("member%d", i)
		clauses += " if [for e in " + x + " {0}] != _|_ for " + member + " in " + x
		x = member
	}
	if p.deep {
		return clauses + ifHoldsUnknown(x)
	}
	clauses += ifCarries(x, "either")
	if p.always {
		return clauses
	}
	// An unknown value could be rejected here if it was unified from two origins, or if it has a concrete value or a
	// default and does not accept every other value.
	return clauses + " let one = " + firstCopy(x) + ` if len([if one.#sources != _|_ for e in one.#sources {0}, if one.#parts != _|_ {0}, if one.#call != _|_ {0},` +
		` if "\(one)" != _|_ if len([` + rejectsOthers(x) + `]) > 0 for e in [1, 2] {0}]) > 1`
}

// rejectsOthers returns comprehensions that yield an element if x rejects other values of its type. The surrounding CUE
// must bind the name "one" to the value or default of x. A few values that no specification would list represent all
// the other values.
func rejectsOthers(x string) string {
	cases := []string{ifFails("("+x+" & !=one)") + " {0}"}
	for _, other := range []struct{ typ, value string }{{"string", `"\u0000"`}, {"number", "2147483629"}, {"number", "-2147483629"}} {
		cases = append(cases, fmt.Sprintf(" if (one & %s) != _|_", other.typ)+ifFails("("+x+" & "+other.value+")")+" {0}")
	}
	return strings.Join(cases, ",")
}
