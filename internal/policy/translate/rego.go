package translate

import (
	_ "embed" // for the helper rules
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// helpers is the fixed preamble of every generated file: the rules engine's checks in Rego. modules holds the checks
// that read the plan's configuration. It is separate because Assize decodes the configuration only for policies that
// read it.
//
//go:embed assize.rego
var helpers string

//go:embed modules.rego
var modules string

// Rego returns the rules as one file of the package pkg, in conftest's convention: a block for each
// rule, which adds to deny or to warn. The text is deterministic and formatted as by `opa fmt`.
func Rego(loaded []rules.Rule, pkg string) (string, error) {
	if err := checkPackage(pkg); err != nil {
		return "", err
	}
	var diagnostics []string
	blocks := []string{strings.TrimSuffix(strings.Replace(helpers, "package main", "package "+pkg, 1), "\n")}
	if slices.ContainsFunc(loaded, func(r rules.Rule) bool { return r.Check == rules.ModuleSource }) {
		blocks = append(blocks, strings.TrimSuffix(modules, "\n"))
	}
	for i := range loaded {
		values := []any{loaded[i].Value}
		for _, c := range slices.Concat(loaded[i].When...) {
			values = append(values, c.Value)
		}
		if n := tooLarge(values); n != "" {
			diagnostics = append(diagnostics, formatDiagnostic(&loaded[i], "Rego cannot represent the number %s", n))
		}
		if loaded[i].Check == rules.MaxMonthlyIncrease {
			diagnostics = append(diagnostics, formatDiagnostic(&loaded[i], needsCost))
		}
		if len(loaded[i].Stack) > 0 {
			diagnostics = append(diagnostics, formatDiagnostic(&loaded[i], needsStack))
		}
		if len(loaded[i].Causes) > 0 {
			diagnostics = append(diagnostics, formatDiagnostic(&loaded[i], needsCause))
		}
		blocks = append(blocks, regoRule(&loaded[i]))
	}
	if len(diagnostics) > 0 {
		return "", untranslatableError("Rego", diagnostics)
	}
	return regoHeader + strings.Join(blocks, "\n\n") + "\n", nil
}

const regoHeader = "# Compiled from rules by `assize policy compile`. Change the rules and compile them again.\n"

// regoWords are invalid package names: Rego's keywords and the two root documents.
const regoWords = " as contains data default else every false if import in input not null package set some true with "

var packageForm = lazy.Regexp(`^[A-Za-z_][A-Za-z0-9_]*(\.[A-Za-z_][A-Za-z0-9_]*)*$`)

// checkPackage requires a valid Rego package name. It is written verbatim, so anything else could
// inject rules.
func checkPackage(pkg string) error {
	ok := packageForm().MatchString(pkg)
	for name := range strings.SplitSeq(pkg, ".") {
		ok = ok && !strings.Contains(regoWords, " "+name+" ")
	}
	if ok {
		return nil
	}
	return problem.New(api.Invalid, "invalid Rego package name %q", pkg).
		WithHint("use identifiers joined by dots, such as main or policies.disks; conftest reads main unless --namespace is set")
}

// tooLarge returns the first number in v that OPA's parser would refuse, or "". OPA's limit is about two to the power
// of 100,000, so tooLarge looks for a decimal exponent beyond 30,000 in either direction. Checking the exponent is
// enough, because the canonical form of a number with more than 400 digits always has one (see [plan.Number]).
func tooLarge(v any) string {
	switch v := v.(type) {
	case json.Number:
		_, exponent, _ := strings.Cut(string(v), "e")
		if n, err := strconv.Atoi(exponent); err == nil && max(n, -n) > 30_000 {
			return string(v)
		}
	case []any:
		for _, e := range v {
			if n := tooLarge(e); n != "" {
				return n
			}
		}
	case map[string]any:
		for _, k := range sortedKeys(v) {
			if n := tooLarge(v[k]); n != "" {
				return n
			}
		}
	}
	return ""
}

// regoRule generates one rule's block: the rule as data, its selection and its violations. Logic
// common to all rules is in the helpers, which keeps blocks readable.
func regoRule(r *rules.Rule) string {
	thing, path, body := "rc", `""`, []string{"some rc in assize_selected(rule)"}
	switch r.Check {
	case "":
		path = "found.at"
		body = append(body, regoSteps(r)...)
		body = append(body, "problem := assize_problem(rule, found)")
	case rules.MaxDeletes:
		thing, body = "{}", []string{"problem := assize_deletes(rule)"}
	case rules.ModuleSource:
		thing, body = "call", []string{"some call in assize_foreign(rule)", `problem := "its source matches none of the allowed regular expressions"`}
	case rules.NoInvoke:
		thing, body = "action", []string{"some action in assize_invocations(rule)", `problem := "the plan would invoke it"`}
	case rules.ChecksPass:
		thing, body = "check", []string{"some check in assize_checks(rule)", "problem := assize_check_problem(rule, check.status)"}
	case rules.CompletePlan:
		thing, body = "{}", []string{
			"", // opa fmt puts a blank line here
			"# Plan JSON does not show -target; only `assize plan` can check for it.",
			`problem := concat(": ", ["the plan is not the whole change", assize_incomplete])`,
		}
	default:
		body = append(body, "problem := assize_event(rule, rc)")
	}
	lines := slices.Concat(
		[]string{"# rule: " + commentHeading(r.ID), fmt.Sprintf("%s contains assize_finding(rule, %s, %s, problem) if {", r.Level, thing, path), "\trule := {"},
		indentLines("\t\t", regoData(r)), []string{"\t}"}, indentLines("\t", body), []string{"}"},
	)
	return strings.Join(lines, "\n")
}

// indentLines leaves no white space in empty lines, as formatters do.
func indentLines(by string, lines []string) []string {
	out := make([]string, len(lines))
	for i, line := range lines {
		out[i] = strings.TrimRight(by+line, "\t")
	}
	return out
}

// regoData formats the rule as object members, omitting those that the helpers treat as
// unrestricted.
func regoData(r *rules.Rule) []string {
	out := []string{}
	add := func(name string, value any) { out = append(out, fmt.Sprintf("%q: %s,", name, formatLiteral(value))) }
	add("id", r.ID)
	add("level", string(r.Level))
	add("message", r.Message)
	if len(r.Types) > 0 {
		add("type", toList(r.Types))
	}
	if len(r.ExceptTypes) > 0 {
		add("except_type", toList(r.ExceptTypes))
	}
	if len(r.Addresses) > 0 {
		add("address", toList(r.Addresses))
	}
	if r.UsesMode() {
		add("mode", toList(r.Modes))
	}
	if r.Op != "" {
		add("actions", toList(r.Actions))
		add("path", r.Path.String())
		add("op", string(r.Op))
	} else {
		add("check", string(r.Check))
	}
	if r.Value != nil {
		add("value", r.Value)
	}
	if r.Required {
		add("required", true)
	}
	if r.Op != "" || r.Check == rules.ChecksPass {
		add("unknown", unknownSetting(r))
	}
	if text := regoProblem(r); text != "" {
		add("problem", text)
	}
	return out
}

// toList converts words and globs to a list of strings.
func toList[T any](in []T) []any {
	out := make([]any, len(in))
	for i, v := range in {
		out[i] = fmt.Sprint(v)
	}
	return out
}

// regoProblem describes a violating value. It quotes the rule, unless that would reveal a secret
// (docs/reference/rules.md#operators).
func regoProblem(r *rules.Rule) string {
	form := map[rules.Op]string{
		rules.Eq:         "is not %s",
		rules.Ne:         "is the forbidden value, or has a different shape",
		rules.In:         "is none of %s",
		rules.NotIn:      "is one of the forbidden values, or has a different shape",
		rules.Matches:    "does not match %s",
		rules.NotMatches: "matches the forbidden pattern, or is not a string",
		rules.Lt:         "must be a number below %s",
		rules.Lte:        "must be a number of at most %s",
		rules.Gt:         "must be a number above %s",
		rules.Gte:        "must be a number of at least %s",
	}[r.Op]
	value := plan.Quote(r.Value)
	if len(value) > maxShown {
		value = "the value in the rule"
	}
	return strings.Replace(form, "%s", value, 1)
}

// maxShown limits the length of a value that every message repeats.
const maxShown = 500

// regoSteps generates one line per path step. Rego has no recursion, so the path must be unrolled.
func regoSteps(r *rules.Rule) (out []string) {
	from := "assize_start(rc)"
	assign := func(call string) {
		from = fmt.Sprintf("step_%d", len(out)+1)
		out = append(out, from+" := "+call)
	}
	for depth := 0; depth <= len(r.Path); depth++ {
		for _, clause := range r.When {
			if r.Scope(clause[0]) != depth {
				continue
			}
			var sets []string
			for _, c := range clause {
				sets = append(sets, regoCondition(from, r.Negate(c)))
			}
			assign(fmt.Sprintf("assize_where(%s, union({%s}))", from, strings.Join(sets, ", ")))
		}
		if depth < len(r.Path) {
			assign(regoStep(from, r.Path, depth))
		}
	}
	return append(out, fmt.Sprintf("some found in assize_found(%s)", from))
}

// regoStep returns the call that takes step i of path from the nodes in from.
func regoStep(from string, path plan.Path, i int) string {
	done := len(path[:i].String())
	if path[i].Kind == plan.Each {
		return fmt.Sprintf("assize_each(%s, %s)", from, quoteString(path.String()[done:]))
	}
	return fmt.Sprintf("assize_down(%s, %s, %s)", from, formatLiteral(keysOf(path[i])), quoteString(path[:i+1].String()[done:]))
}

// regoCondition generates a Rego set comprehension that yields the indices of the nodes in from at which a condition
// holds. negated is that condition as a rule that is violated at those nodes.
func regoCondition(from string, negated rules.Rule) string {
	nodes := "[node]"
	for i := range negated.Path {
		nodes = regoStep(nodes, negated.Path, i)
	}
	rule := map[string]any{"op": string(negated.Op), "value": negated.Value, "unknown": unknownSetting(&negated), "problem": ""}
	return fmt.Sprintf("{i | some i, node in %s; assize_violated(%s, %s)}", from, formatLiteral(rule), nodes)
}

func unknownSetting(r *rules.Rule) string {
	if r.AllowUnknown {
		return "allow"
	}
	return "deny"
}

// keysOf returns a step's possible keys: a bare number indexes both objects and lists
// (docs/reference/rules.md#paths-and-shapes).
func keysOf(s plan.Step) []any {
	index := json.Number(strconv.Itoa(s.Index))
	if s.Kind == plan.Index {
		return []any{index}
	}
	if i, err := strconv.Atoi(s.Key); err == nil && i >= 0 && strconv.Itoa(i) == s.Key {
		return []any{s.Key, json.Number(s.Key)}
	}
	return []any{s.Key}
}

// formatLiteral writes a value as `opa fmt` leaves it. Keys are sorted, so that the
// same rules give the same text.
func formatLiteral(v any) string {
	switch v := v.(type) {
	case []any:
		out := make([]string, len(v))
		for i, e := range v {
			out[i] = formatLiteral(e)
		}
		return "[" + strings.Join(out, ", ") + "]"
	case map[string]any:
		var out []string
		for _, k := range sortedKeys(v) {
			out = append(out, quoteString(k)+": "+formatLiteral(v[k]))
		}
		return "{" + strings.Join(out, ", ") + "}"
	case string:
		return quoteString(v)
	default: // null, a boolean, a number
		return plan.Quote(v)
	}
}
