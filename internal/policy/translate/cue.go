package translate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy/rules"
)

const cueHeader = "// Compiled from rules by `assize policy compile --cue`. Change the rules and compile them again.\n"

// cueHelpers are hidden fields, so they constrain nothing themselves. Every struct forbids the
// unknown marker: an open struct would accept it, and an unknown value would pass.
const cueHelpers = `// A text that does not look like JSON: CUE cannot look into one that does.
_text: =~#"^[\s\v\x{85}\p{Z}\x{feff}]*([^\s\v\x{85}\p{Z}\x{feff}{\[]|$)"#

// What has nothing below it.
_scalar: null | bool | number | _text

// What has fields. What is known only after apply is a struct in the plan document, too.
_struct: {"$unknown"?: _|_, ...}

// What may have elements.
_some: [_, ...] | _struct

// What has elements, or is its own element.
_one: bool | number | _text | [_, ...] | _struct

// What is there.
_set: bool | number | string | [...] | _struct

// What has no unknown part.
_known: null | bool | number | string | [..._known] | {"$unknown"?: _|_, [string]: _known}
`

// CUE returns the rules as one file that the plan document must satisfy
// (docs/concepts/policy.md#cue). Every rule that CUE cannot express is an error:
// docs/reference/compile.md lists them.
func CUE(loaded []rules.Rule) (string, error) {
	var diagnostics, blocks []string
	for i := range loaded {
		if why := beyondCUE(&loaded[i]); why != "" {
			diagnostics = append(diagnostics, formatDiagnostic(&loaded[i], "%s", why))
			continue
		}
		blocks = append(blocks, "// rule: "+commentHeading(loaded[i].ID)+"\n"+cueRule(&loaded[i]))
	}
	if len(diagnostics) > 0 {
		return "", untranslatableError("CUE", diagnostics)
	}
	body, imports := strings.Join(blocks, "\n"), ""
	if strings.Contains(body, "list.MaxItems(") { // an unused import does not compile
		imports = "\nimport \"list\"\n"
	}
	return cueHeader + imports + "\n" + cueHelpers + "\n" + body, nil
}

// Limits on a rule's generated text: an index needs a word for every preceding element, and a [*]
// repeats the rest of the path twice.
const (
	maxIndex = 99
	maxSteps = 12
)

// beyondCUE explains why CUE cannot express a rule, or returns "". A rule is rejected if its CUE
// would pass anything that the rule denies. docs/reference/compile.md lists the cases in which CUE is
// only stricter, on values that the plan alone decides.
func beyondCUE(r *rules.Rule) string {
	path := func(is func(plan.Step) bool) bool { return slices.ContainsFunc(r.Path, is) }
	switch {
	case r.Check == rules.MaxMonthlyIncrease:
		return needsCost
	case len(r.Stack) > 0:
		return needsStack
	case len(r.Causes) > 0:
		return needsCause
	case r.Level == api.Warn:
		return "it warns, and CUE policies can only deny"
	case slices.Contains(r.Actions, plan.NoOp):
		return "it selects no-ops, whose values are not in the plan document"
	case path(func(s plan.Step) bool { return s.Kind == plan.Key && s.Key == "$unknown" }):
		return `its path names "$unknown", which marks unknown values in the plan document`
	case path(func(s plan.Step) bool { i, _ := indexOf(s); return i > maxIndex }):
		return fmt.Sprintf("its path has an index above %d, and CUE counts the elements before it", maxIndex)
	case (r.NeedsValue() || r.AllowUnknown) && path(isBareNumber):
		return "its path has a bare number, which could be a key or an index; write [0] for a list"
	case r.AllowUnknown && path(func(s plan.Step) bool { return s.Kind == plan.Each }):
		return "it allows unknown elements, which CUE cannot tell from empty ones"
	case len(r.Path) > maxSteps:
		return fmt.Sprintf("its path has more than %d steps, and each may double the text", maxSteps)
	case r.Check == rules.MaxDeletes && (len(r.Types)+len(r.ExceptTypes)+len(r.Addresses) > 0 || !slices.Equal(r.Modes, []string{"managed"})):
		return "it counts some of the changes, and the plan document counts all of them"
	case tooLarge(r.Value) != "":
		return "its number is outside the supported range of 1e-30000 to 1e30000"
	case r.Op != "" && slices.ContainsFunc(r.Operands(), isObject), (r.Op == rules.Ne || r.Op == rules.NotIn) && slices.ContainsFunc(r.Operands(), isContainer):
		return fmt.Sprintf("op %s compares with a list or an object, which CUE unifies instead", r.Op)
	}
	for _, c := range slices.Concat(r.When...) {
		negated := r.Negate(c)
		if r.Scope(c) > 0 || c.Op == rules.Absent && slices.Contains(c.Path, plan.Step{Kind: plan.Each}) {
			return fmt.Sprintf("its condition on %s is evaluated per element, which only the Rego translation supports", c.Path)
		}
		if why := beyondCUE(&negated); why != "" {
			return fmt.Sprintf("its condition on %s cannot be negated: %s", c.Path, why)
		}
	}
	return ""
}

// isBareNumber reports whether a step is a bare number, which can be an object's key or a list's index. CUE needs a
// different expression for each, so one condition cannot test such a step.
func isBareNumber(s plan.Step) bool {
	_, ok := indexOf(s)
	return ok && s.Kind == plan.Key
}

// isObject reports whether v is an object, or a list that contains an object at any depth. Lists count because CUE
// unifies the objects inside them too.
func isObject(v any) bool {
	list, _ := v.([]any)
	_, is := v.(map[string]any)
	return is || slices.ContainsFunc(list, isObject)
}

func isContainer(v any) bool {
	_, isList := v.([]any)
	return isList || isObject(v)
}

// cueRule generates the document fields that a rule examines, and an error for a violation. A
// constraint on the field itself would be shorter, but CUE would explain every failed alternative
// at length and hide a second rule on the same value.
func cueRule(r *rules.Rule) string {
	errorCall := func(what string) string { return "error(" + cueText(r.ID+": "+r.Message+": "+what) + ")" }
	each := func(field string, body ...string) string {
		return field + ": [...{\n" + strings.Join(indentLines("\t", slices.Concat(fieldDeclarations(r), body)), "\n") + "\n}]\n"
	}
	switch r.Check {
	case "":
		return each("changes", attributeConstraints(r, errorCall)...)
	case rules.NoDelete:
		return each("changes", emitError(r, errorCall("the plan would delete it"), oneOfCondition("action", []string{"delete", "replace"})))
	case rules.NoReplace:
		return each("changes", emitError(r, errorCall("the plan would destroy and recreate it"), `action == "replace"`))
	case rules.NoForget:
		return each("changes", emitError(r, errorCall("the plan would forget it"), `action =~ "forget"`))
	case rules.NoImport:
		return each("changes", emitError(r, errorCall("the plan would import it"), "importing != _|_"))
	case rules.MaxDeletes: // use the summary's count, because a CUE loop over the changes would hide other rules' errors
		return fmt.Sprintf("summary: destroy: <=%s | %s\n", r.Value, errorCall(fmt.Sprintf("the plan destroys more than %s", r.Value)))
	case rules.ModuleSource:
		return each("modules?", emitError(r, errorCall("its source matches none of the allowed regular expressions"),
			"source !~ "+cueText("(?:"+strings.Join(listStrings(r.Value), ")|(?:")+")")))
	case rules.NoInvoke:
		return each("invocations?", emitError(r, errorCall("the plan would invoke it"), `addr != ""`))
	case rules.ChecksPass:
		bad := []string{`status != "pass"`}
		if r.AllowUnknown {
			bad = append(bad, `status != "unknown"`)
		}
		return each("checks?", emitError(r, errorCall("the check does not pass"), bad...))
	default: // complete_plan
		return "complete?: true | " + errorCall("the tool says that the plan is not complete") + "\n\n" +
			"deferred?: [] | " + errorCall("changes are left for another plan") + "\n\n" +
			"targets?: [] | " + errorCall("the plan was made with -target") + "\n"
	}
}

// emitError generates CUE that raises an error for each item that the rule selects and that meets all the conditions in
// bad.
func emitError(r *rules.Rule, errorCall string, bad ...string) string {
	return "if " + strings.Join(append(selectionConditions(r), bad...), " && ") + " {" + errorCall + "}"
}

// fieldDeclarations returns the fields that conditions read.
func fieldDeclarations(r *rules.Rule) []string {
	var out [][2]string
	add := func(when bool, name, kind string) {
		if when {
			out = append(out, [2]string{name, kind})
		}
	}
	add(len(r.Addresses) > 0 || r.Check == rules.NoInvoke, "addr:", "string")
	add(len(r.Addresses) > 0 && r.UsesMode(), "previous_addr:", `*"" | string`)
	add(r.UsesMode(), "mode:", "string")
	add(len(r.Types)+len(r.ExceptTypes) > 0, "type:", "string")
	add(r.UsesMode(), "action:", "string")
	add(r.Check == rules.NoImport, "importing?:", "_")
	add(r.Check == rules.ModuleSource, "source:", "string")
	add(r.Check == rules.ChecksPass, "status:", "string")
	return alignFields(out)
}

// alignFields writes fields as CUE's formatter does.
func alignFields(fields [][2]string) []string {
	width := 0
	for _, f := range fields {
		width = max(width, len(f[0]))
	}
	var out []string
	for _, f := range fields {
		out = append(out, fmt.Sprintf("%-*s %s", width, f[0], f[1]))
	}
	return out
}

// listStrings returns the texts of a list, which module_source has for its value.
func listStrings(v any) (out []string) {
	list, _ := v.([]any)
	for _, e := range list {
		out = append(out, fmt.Sprint(e))
	}
	return out
}

// selectionConditions returns the conditions by which a rule selects changes, module calls or checks. CUE
// requires every field that a condition reads to be declared.
func selectionConditions(r *rules.Rule) (out []string) {
	if len(r.Addresses) > 0 {
		address := oneOfGlobs("addr", r.Addresses)
		if r.UsesMode() { // a moved resource also matches by its previous address
			address = "(" + address + " || " + oneOfGlobs("previous_addr", r.Addresses) + ")"
		}
		out = append(out, address)
	}
	if r.UsesMode() {
		out = append(out, oneOfCondition("mode", r.Modes))
	}
	if len(r.Types) > 0 {
		out = append(out, oneOfGlobs("type", r.Types))
	}
	if len(r.ExceptTypes) > 0 {
		out = append(out, "!("+oneOfGlobs("type", r.ExceptTypes)+")")
	}
	return out
}

// oneOfCondition generates a test that a field equals one of texts. A disjunction would be a
// constraint, and a selector must not constrain.
func oneOfCondition(field string, texts []string) string {
	out := make([]string, len(texts))
	for i, s := range texts {
		out[i] = field + " == " + cueText(s)
	}
	if len(out) == 1 {
		return out[0]
	}
	return "(" + strings.Join(out, " || ") + ")"
}

// oneOfGlobs is one regular expression for all globs: * is any run of
// characters, ? is one, and the rest is literal (docs/reference/rules.md#select-resources).
func oneOfGlobs(field string, globs []plan.Glob) string {
	out := make([]string, len(globs))
	for i, g := range globs {
		out[i] = strings.NewReplacer(`\*`, ".*", `\?`, ".").Replace(regexp.QuoteMeta(g.String()))
	}
	return field + " =~ " + cueText("^(?s:"+strings.Join(out, "|")+")$")
}

// attributeConstraints generates the checks for the value at the rule's path: after the change, or before it
// if the object is removed (docs/reference/rules.md#select-resources). A guard can detect a
// conflict with the allowed values but not an incomplete value, so no alternative may add a missing
// field.
func attributeConstraints(r *rules.Rule, errorCall func(string) string) (out []string) {
	isGone := func(a plan.Action) bool { return a == plan.Delete || a == plan.Forget }
	for _, gone := range []bool{false, true} {
		var actions []string
		for _, a := range r.Actions {
			if isGone(a) == gone {
				actions = append(actions, string(a))
			}
		}
		if len(actions) == 0 {
			continue
		}
		base := map[bool]string{false: "after", true: "before"}[gone]
		conditions := append(selectionConditions(r), oneOfCondition("action", actions))
		if r.AllowUnknown {
			conditions = append(conditions, knownConditions(r, base)...)
		}
		guard := "if " + strings.Join(conditions, " && ") + " "
		for _, clause := range r.When {
			guard += cueClause(r, clause, base)
		}
		statements := violationStatements(r, base, "{"+errorCall(describeExpected(r))+"}")
		out = append(out, base+"?: _", guard+"{")
		out = append(append(out, indentLines("\t", statements)...), "}")
	}
	return out
}

// cueClause returns a guard that holds where one of the conditions does.
func cueClause(r *rules.Rule, clause rules.Clause, base string) string {
	var held []string
	for _, c := range clause {
		negated := r.Negate(c)
		statement := violationStatements(&negated, base, "{1}")[0] // beyondCUE admits only conditions of one statement
		if negated.AllowUnknown {
			statement = "if " + strings.Join(knownConditions(&negated, base), " && ") + " " + statement
		}
		held = append(held, statement)
	}
	return "if len([" + strings.Join(held, ", ") + "]) > 0 "
}

// violationStatements returns CUE statements that yield body if the value of the CUE expression base violates the rule
// r.
func violationStatements(r *rules.Rule, base, body string) (out []string) {
	if r.NeedsValue() {
		out = existsStatements(base, r.Path, body)
	}
	if r.Op != rules.Exists {
		out = append(out, fmt.Sprintf("if %s != _|_ if (%s & (%s)) == _|_ %s", base, base, allowedValues(r, r.Path), body))
	}
	return out
}

// describeExpected describes the requirement that a value failed. For a negated operator, quoting the rule's
// value would reveal a secret (docs/reference/rules.md#operators).
func describeExpected(r *rules.Rule) string {
	what := fmt.Sprintf("%s does not satisfy %s", r.Path, r.Op)
	value := plan.Quote(r.Value)
	if r.Value == nil || len(value) > maxShown || slices.Contains([]rules.Op{rules.Ne, rules.NotIn, rules.NotMatches}, r.Op) {
		return what
	}
	return what + " " + value
}

// knownConditions returns the conditions that nothing on the path is unknown, nor any part of a value that is
// compared as a whole.
func knownConditions(r *rules.Rule, base string) []string {
	out := []string{base + `["$unknown"] == _|_`}
	for i := range r.Path {
		out = append(out, base+pathSelectors(r.Path[:i+1])+`["$unknown"] == _|_`)
	}
	// If the rule compares with a list, a list in the plan must be known in all its elements. A value of any other type
	// violates the rule, whether it is known or not.
	if slices.ContainsFunc(r.Operands(), isContainer) {
		value := base + pathSelectors(r.Path)
		out = append(out, fmt.Sprintf("((%s & [...]) == _|_ || (%s & _known) != _|_)", value, value))
	}
	return out
}
