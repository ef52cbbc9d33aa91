package rules

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/strict"
)

// A Clause is one entry of a rule's when list (docs/reference/rules.md, "Conditions"). It holds if
// any of its conditions does. All of them have the same scope.
type Clause []Condition

// A Condition tests the value at a path.
type Condition struct {
	Path  plan.Path
	Op    Op
	Value any

	patterns []*regexp.Regexp
}

// Opposite returns the operator that holds where op does not.
func (op Op) Opposite() Op {
	for _, pair := range [][2]Op{{Exists, Absent}, {Eq, Ne}, {In, NotIn}, {Matches, NotMatches}, {Lt, Gte}, {Gt, Lte}, {Declared, Undeclared}} {
		if i := slices.Index(pair[:], op); i >= 0 {
			return pair[1-i]
		}
	}
	return ""
}

// Scope returns the number of steps, up to and including a [*], that c's path
// shares with the rule's. c is evaluated for each element there.
func (r *Rule) Scope(c Condition) (steps int) {
	for i := 0; i < min(len(r.Path), len(c.Path)) && r.Path[i] == c.Path[i]; i++ {
		if c.Path[i].Kind == plan.Each {
			steps = i + 1
		}
	}
	return steps
}

// Negate returns a rule that is violated exactly where the condition c holds. Its path is relative to c's scope. A
// value that cannot be checked violates this rule, so the condition holds for it, and such a value never switches r
// off.
func (r *Rule) Negate(c Condition) Rule {
	return Rule{
		Path: c.Path[r.Scope(c):], Op: c.Op.Opposite(), Value: c.Value, patterns: c.patterns,
		AllowUnknown: r.AllowUnknown && c.Op != Declared,
	}
}

// appliesAt evaluates the conditions whose scope is depth.
func (r *Rule) appliesAt(p *plan.Plan, depth int, at plan.Cursor) bool {
	holds := func(c Condition) bool {
		negated := r.Negate(c)
		return len(negated.findViolations(p, at)) > 0
	}
	for _, clause := range r.When {
		if r.Scope(clause[0]) == depth && !slices.ContainsFunc(clause, holds) {
			return false
		}
	}
	return true
}

func (r *ruleReader) readClauses(rule *Rule) (out []Clause) {
	for _, entry := range r.entryReaders("when", "condition") {
		if !slices.ContainsFunc(entry.Start.Members, func(m strict.Member) bool { return m.Key.Text == "any" }) {
			out = append(out, Clause{entry.readCondition()})
			continue
		}
		entry.Fields([]string{"any"})
		var clause Clause
		for i, alternative := range entry.entryReaders("any", "alternative") {
			clause = append(clause, alternative.readCondition())
			if rule.Scope(clause[i]) != rule.Scope(clause[0]) {
				alternative.Fault(alternative.Start, "all paths in any must share the same [*] with the rule's path; split the rule")
			}
		}
		out = append(out, clause)
	}
	return out
}

// entryReaders returns a reader for each object in a list field.
func (r *ruleReader) entryReaders(field, noun string) (out []ruleReader) {
	list, ok := r.Got[field]
	if ok && len(list.Items) == 0 {
		r.Fault(list, "%s must be a list of at least one {path, op, value}", field)
	}
	for i, item := range list.Items {
		called := fmt.Sprintf("%s: %s %d", r.Called, noun, i+1)
		reader := ruleReader{ObjectReader: strict.ObjectReader{Diagnostics: r.Diagnostics, File: r.File, Called: called, Start: item}}
		if reader.IsObject() {
			out = append(out, reader)
		}
	}
	return out
}

func (r *ruleReader) readCondition() Condition {
	r.Fields([]string{"op", "path", "value"})
	var c Rule
	if v, ok := r.Need("op", "such as eq or exists"); ok {
		c.Op = Op(r.Word(v, "op", toStrings(append(Ops(), Declared))))
	}
	if c.Op == "" {
		return Condition{}
	}
	c.Path = r.readPath(&c)
	if c.Op == Declared && slices.Contains(c.Path, plan.Step{Kind: plan.Each}) {
		r.Fault(r.Got["path"], "op declared needs a path without [*]")
	}
	if v, ok := r.Got["value"]; ok && !slices.Contains(usableFields(&c), "value") {
		r.Fault(v, "%s takes no value", c.operatorName())
	}
	r.readValue(&c)
	return Condition{c.Path, c.Op, c.Value, c.patterns}
}
