package rules

import (
	"regexp"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// A Rule is one statement of a rules file: a selection, a condition and a message. Rules come from
// [Load], which fills in the defaults and compiles Value, so that evaluation parses nothing;
// exactly one of Op and Check is set.
type Rule struct {
	ID      string
	Level   api.Level
	Message string

	// Selectors. An empty list of types or addresses selects all.
	Stack       map[string][]plan.Glob // globs by the name of a stack metadata field; every field must match
	Types       []plan.Glob
	ExceptTypes []plan.Glob // resource types to leave out, even if Types selects them
	Addresses   []plan.Glob
	Modes       []string
	Causes      []string      // the causes to select, or none for any
	Actions     []plan.Action // the planned actions to select; only attribute rules use them

	// What the rule tests on the selected items.
	Path         plan.Path
	Op           Op
	Check        Check
	Value        any // the operand, in the same form as a plan's values; nil if Op or Check takes none
	AllowUnknown bool
	Required     bool     // a missing or null value violates too
	When         []Clause // the rule applies only where all of these clauses hold

	Position string // file:line:column of the rule

	patterns []*regexp.Regexp // Value compiled, for the operators and checks that take regular expressions
	limit    int              // Value as a number, for max_deletes
	amount   float64          // Value as a number, for max_monthly_increase
}

// An Op compares the value at a path with a rule's value.
type Op string

// Every operator of an attribute rule.
const (
	Exists     Op = "exists"      // a null value counts as not existing
	Absent     Op = "absent"      // a null value counts as absent
	Eq         Op = "eq"          // ignores missing values, as do the comparisons below
	Ne         Op = "ne"          // the opposite of eq, for present values
	In         Op = "in"          // the value equals an element of a list
	NotIn      Op = "not_in"      // the value equals no element of a list
	Matches    Op = "matches"     // a regular expression matches anywhere in a string, unless it is anchored
	NotMatches Op = "not_matches" // no match in a string; a non-string violates
	Lt         Op = "lt"          // lt, lte, gt and gte accept only numbers, and compare them exactly
	Lte        Op = "lte"
	Gt         Op = "gt"
	Gte        Op = "gte"

	Declared   Op = "declared"   // only in conditions: the attribute is in the plan, even if null or unknown
	Undeclared Op = "undeclared" // only as the negation of Declared
)

// Ops lists every operator, in the order of the documentation.
func Ops() []Op {
	return []Op{Exists, Absent, Eq, Ne, In, NotIn, Matches, NotMatches, Lt, Lte, Gt, Gte}
}

// A Check examines a plan's actions rather than an attribute.
type Check string

// Every check. The first four look at one change, the others at the plan.
const (
	NoDelete     Check = "no_delete"     // also forbids replacements and the deletion of deposed objects
	NoReplace    Check = "no_replace"    // forbids replacements, whether they create or destroy first
	NoForget     Check = "no_forget"     // forbids removing an object from the state without destroying it
	NoImport     Check = "no_import"     // forbids imports, whatever identifies the imported object
	MaxDeletes   Check = "max_deletes"   // limits the number of deletions in the whole plan
	ModuleSource Check = "module_source" // module sources must match an allow-list
	ChecksPass   Check = "checks_pass"   // the check blocks, conditions and validations of the configuration must pass
	CompletePlan Check = "complete_plan" // the plan must have no -target and no deferred changes
	NoInvoke     Check = "no_invoke"     // forbids invoking Terraform actions

	MaxMonthlyIncrease Check = "max_monthly_increase" // limits the increase in the cost estimate
)

// Checks lists every check, in the order of the documentation.
func Checks() []Check {
	return []Check{NoDelete, NoReplace, NoForget, NoImport, MaxDeletes, ModuleSource, ChecksPass, CompletePlan, NoInvoke, MaxMonthlyIncrease}
}

// Resource modes. Ephemeral resources appear in plans of OpenTofu before 1.12.
const (
	managed   = "managed"
	data      = "data"
	ephemeral = "ephemeral"
)

func allModes() []string { return []string{managed, data, ephemeral} }

func allActions() []plan.Action {
	return []plan.Action{plan.NoOp, plan.Create, plan.Read, plan.Update, plan.Replace, plan.Delete, plan.Forget,
		plan.CreateForget, plan.ForgetCreate}
}

// widenActions expands a rule's actions. The default is create, update and replace, plus read for data
// and ephemeral modes, whose rules could otherwise never fire. create includes every creation, even
// one that forgets the previous object.
func widenActions(named []plan.Action, modes []string) []plan.Action {
	out := slices.Clone(named)
	if len(named) == 0 {
		out = []plan.Action{plan.Create, plan.Update, plan.Replace}
		if slices.Contains(modes, data) || slices.Contains(modes, ephemeral) {
			out = append(out, plan.Read)
		}
	}
	if slices.Contains(out, plan.Create) {
		out = append(out, plan.CreateForget, plan.ForgetCreate)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// selectsChange reports whether a rule applies to a change (docs/reference/rules.md#select-resources).
// Checks apply to every action: a no-op also destroys nothing, and counting it shows that the rule
// has something to protect.
func (r *Rule) selectsChange(p *plan.Plan, c *plan.Change) bool {
	if r.Op != "" && !slices.Contains(r.Actions, c.Action) {
		return false
	}
	return slices.Contains(r.Modes, c.Mode) && r.selectsType(c.Type) && r.selectsAddress(c) && r.selectsCause(p, c)
}

func allCauses() []string {
	return []string{string(api.CauseOwn), string(api.CauseInherited), string(api.SourceOutside), string(api.CauseUnknown)}
}

// selectsCause looks at each edit, so a change that is partly inherited is both own and inherited.
func (r *Rule) selectsCause(p *plan.Plan, c *plan.Change) bool {
	if len(r.Causes) == 0 {
		return true
	}
	cause := p.CauseOf(c)
	if cause == nil {
		return false
	}
	words := []string{string(cause.Kind)}
	for _, edit := range cause.Edits {
		words = append(words, string(api.CauseInherited), string(edit.Source))
	}
	return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(r.Causes, word) })
}

func (r *Rule) selectsType(name string) bool {
	isExcepted := len(r.ExceptTypes) > 0 && matchesAny(r.ExceptTypes, name)
	return matchesAny(r.Types, name) && !isExcepted
}

// selectsAddress checks the previous address too: a moved block must not take a protected resource out
// of a rule's scope (docs/reference/rules.md#select-resources).
func (r *Rule) selectsAddress(c *plan.Change) bool {
	return matchesAny(r.Addresses, c.Address) ||
		c.PreviousAddress != "" && matchesAny(r.Addresses, c.PreviousAddress)
}

// matchesAny reports whether one of the globs matches; an empty list matches everything.
func matchesAny(globs []plan.Glob, s string) bool {
	return len(globs) == 0 || slices.ContainsFunc(globs, func(g plan.Glob) bool { return g.Match(s) })
}

// UsesMode reports whether the rule selects resource changes, which have a mode.
func (r *Rule) UsesMode() bool { return slices.Contains(usableFields(r), "mode") }

// operatorName names a rule's operator or check in errors.
func (r *Rule) operatorName() string {
	if r.Op != "" {
		return "op " + string(r.Op)
	}
	return "check " + string(r.Check)
}

// usableFields lists the fields that apply to a rule, sorted. Any other field is rejected, since it would
// be silently ignored.
func usableFields(r *Rule) []string {
	unused := []string{"check"}
	switch r.Check {
	case NoDelete, NoReplace, NoForget, NoImport, MaxDeletes:
		unused = []string{"actions", "op", "path", "unknown"}
	case NoInvoke:
		unused = []string{"actions", "mode", "op", "path", "unknown"}
	case ModuleSource:
		unused = []string{"actions", "mode", "op", "path", "type", "unknown"}
	case ChecksPass:
		unused = []string{"actions", "mode", "op", "path", "type"}
	case CompletePlan, MaxMonthlyIncrease:
		unused = []string{"actions", "address", "mode", "op", "path", "type", "unknown"}
	}
	if _, read := operandReader(r); read == nil {
		unused = append(unused, "value", "required")
	}
	if r.Check != "" {
		unused = append(unused, "required", "when")
	}
	if slices.Contains(unused, "type") {
		unused = append(unused, "except_type")
	}
	if slices.Contains(unused, "mode") {
		unused = append(unused, "cause")
	}
	return slices.DeleteFunc(allFields(), func(f string) bool { return slices.Contains(unused, f) })
}

// allFields lists every field of a rule, sorted.
func allFields() []string {
	return []string{"actions", "address", "cause", "check", "except_type", "id", "level", "message", "mode", "op", "path", "required", "stack", "type", "unknown", "value", "when"}
}
