package regoengine

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/open-policy-agent/opa/v1/ast"
	"github.com/open-policy-agent/opa/v1/topdown"

	"github.com/assize-iac/assize/api"
)

// convertViolations converts the results of the query that [compiledPolicy.buildQuery] builds.
func (c *compiledPolicy) convertViolations(ruleResults []any, added origins) ([]api.Finding, error) {
	if len(ruleResults) != len(c.rules) {
		return nil, evaluationError("the policy is undefined for this plan")
	}
	var out []api.Finding
	for i, r := range c.rules {
		found, err := r.convertFindings(ruleResults[i], func(value any) []int { return added[newElement(i, value)] })
		if err != nil {
			return nil, err
		}
		out = append(out, found...)
	}
	return out, nil
}

// buildQuery builds the query: two lists for each rule, its value, if it has one, and
// a mark for each exception that names it. A comprehension is defined when its
// body is not, so that one undefined rule does not hide the others.
func (c *compiledPolicy) buildQuery() error {
	var ruleResults []string
	for _, r := range c.rules {
		ruleResults = append(ruleResults, fmt.Sprintf("[[value | value := %s], [1 | %s[_][_] == %q]]", r.ref, r.exceptionRef(), r.exceptionName()))
	}
	return c.setQuery(ruleResults...)
}

// setQuery compiles one query for all terms, so that shared rules are evaluated once.
func (c *compiledPolicy) setQuery(terms ...string) (err error) {
	if c.query, err = ast.ParseBody("answers = [" + strings.Join(terms, ", ") + "]"); err != nil {
		return explainErrors(err)
	}
	c.queryCompiler = c.compiler.QueryCompiler()
	if c.compiledQuery, err = c.queryCompiler.Compile(c.query.Copy()); err != nil {
		return explainErrors(err)
	}
	return nil
}

// convertFindings turns the value of a rule into findings. An exception excepts all of them, as in
// conftest, but they are still shown. A set that nothing was added to is empty and passes; an
// undefined rule has made no decision. originOf returns the indexes of the definitions that added an element.
func (r rule) convertFindings(ruleResult any, originOf func(any) []int) ([]api.Finding, error) {
	pair, _ := ruleResult.([]any)
	if len(pair) != 2 {
		return nil, evaluationError("%s is undefined for this plan (%s)", r.id(), formatPosition(r.at))
	}
	values, _ := pair[0].([]any)
	exceptions, _ := pair[1].([]any)
	if r.mayBeHelper && (len(values) != 1 || !isList(values[0])) {
		return nil, nil
	}
	if len(values) != 1 {
		return nil, evaluationError("%s is undefined for this plan (%s)", r.id(), formatPosition(r.at)).
			WithHint("write %s contains msg if { ... }, which gives an empty set when there is no violation", r.name)
	}
	elements, ok := values[0].([]any)
	if !ok {
		return nil, evaluationError("%s is %s for this plan, not a set of messages (%s)", r.id(), kindOf(values[0]), formatPosition(r.at)).
			WithHint("write %s contains msg if { ... }", r.name)
	}
	var out []api.Finding
	for _, e := range elements {
		f, err := r.parseFinding(e)
		if err != nil {
			return nil, err
		}
		f.Excepted = len(exceptions) > 0
		r.attribute(&f, originOf(e))
		out = append(out, f)
	}
	slices.SortStableFunc(out, byMessage)
	return out, nil
}

func isList(v any) bool {
	_, ok := v.([]any)
	return ok
}

// byMessage makes the order of findings independent of OPA's.
func byMessage(a, b api.Finding) int {
	details := func(f api.Finding) string {
		text, _ := json.Marshal(f.Details) // with sorted keys; it came out of JSON
		return string(text)
	}
	order := cmp.Or(
		strings.Compare(a.Message, b.Message), strings.Compare(a.Rule, b.Rule),
		strings.Compare(a.Address, b.Address), strings.Compare(a.Deposed, b.Deposed),
	)
	if order != 0 {
		return order
	}
	return strings.Compare(details(a), details(b))
}

// explainFailure reports where and why evaluation stopped. A built-in's error may quote part of a secret,
// which could not be redacted, so only its name is shown.
func explainFailure(err error) error {
	var e *topdown.Error
	if !errors.As(err, &e) {
		return evaluationError("evaluating the policy failed")
	}
	switch e.Code {
	case topdown.BuiltinErr, topdown.TypeErr:
		name, _, _ := strings.Cut(e.Message, ":")
		return evaluationError("%s failed on a value of the plan (%s)", name, formatPosition(e.Location)).
			WithHint("test the value first, for example with is_string, is_number or json.is_valid")
	case topdown.ConflictErr:
		what, _, _ := strings.Cut(e.Message, ":") // drop the rest of the message, which quotes the conflicting values
		return evaluationError("%s (%s)", what, formatPosition(e.Location)).
			WithHint("make the rule bodies mutually exclusive, or join them with else")
	}
	return evaluationError("evaluating the policy failed: %s (%s)", e.Code, formatPosition(e.Location))
}
