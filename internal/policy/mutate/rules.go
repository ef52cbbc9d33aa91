package mutate

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/rules"
)

// nothing is an address that no change and no module call has.
const nothing = "(nothing)"

// ofRules mutates loaded rules and writes them back as one JSON file. A rule's meaning does not
// depend on its source format.
func ofRules(src policy.Source) ([]Mutant, error) {
	loaded, err := rules.Load(src)
	if err != nil {
		return nil, err
	}
	var out []Mutant
	for i, r := range loaded {
		for _, w := range listWeakenings(r) {
			changed := slices.Clone(loaded)
			changed[i] = w.rule
			text, err := writeRules(changed)
			if err != nil {
				return nil, err
			}
			m := Mutant{Source: src}
			m.Source.Files = []policy.File{{Name: "rules.json", Data: text}}
			m.Position, m.Rule, m.Change = r.Position[:strings.LastIndex(r.Position, ":")], r.ID, w.change
			m.Tell = string(w.killer)
			out = append(out, m)
		}
	}
	return out, nil
}

// A weakening is a replacement for a rule.
type weakening struct {
	rule   rules.Rule
	change string
	killer killingPlan
}

func listWeakenings(r rules.Rule) []weakening {
	dropped := rules.Rule{ID: r.ID, Level: r.Level, Message: r.Message, Check: rules.NoForget, Addresses: []plan.Glob{plan.NewGlob(nothing)}}
	out := []weakening{{dropped, "dropped the rule", breaksRule}}
	add := func(change string, killer killingPlan, edit func(*rules.Rule)) {
		changed := r
		edit(&changed)
		out = append(out, weakening{changed, change, killer})
	}
	if op := r.Op.Opposite(); op != "" {
		add("turned op "+string(r.Op)+" into "+string(op), nearBoundary, func(r *rules.Rule) { r.Op = op })
	}
	switch r.Check {
	case rules.NoDelete, rules.NoReplace, rules.NoImport:
		add("turned check "+string(r.Check)+" into no_forget", nearBoundary, func(r *rules.Rule) { r.Check = rules.NoForget })
	case rules.NoForget:
		add("turned check no_forget into no_import", nearBoundary, func(r *rules.Rule) { r.Check = rules.NoImport })
	case rules.MaxDeletes:
		add("raised value to 1000000", nearBoundary, func(r *rules.Rule) { r.Value = json.Number("1000000") })
	case rules.MaxMonthlyIncrease:
		add("raised value to 1e15", nearBoundary, func(r *rules.Rule) { r.Value = json.Number("1e15") })
	case rules.ModuleSource:
		add("widened value to any source", nearBoundary, func(r *rules.Rule) { r.Value = []any{"."} })
	}
	out = append(out, droppedConditions(r)...)
	if r.Required {
		add("dropped required", lacksAttribute, func(r *rules.Rule) { r.Required = false })
	}
	if isNarrow(r.Types) {
		add("widened type to *", hasUnselected, func(r *rules.Rule) { r.Types = nil })
	}
	if len(r.ExceptTypes) > 0 {
		add("widened type by dropping except_type", hasUnselected, func(r *rules.Rule) { r.ExceptTypes = nil })
	}
	if isNarrow(r.Addresses) {
		add("widened address to *", hasUnselected, func(r *rules.Rule) { r.Addresses = nil })
	}
	if p := misspeltPath(r.Path); p != nil {
		add("changed path to "+p.String(), nearBoundary, func(r *rules.Rule) { r.Path = p })
	}
	return out
}

// droppedConditions returns r without each of its conditions in turn.
func droppedConditions(r rules.Rule) (out []weakening) {
	for i, clause := range r.When {
		for j, c := range clause {
			// Do not drop a condition that only tests for the value's presence. The rule passes on a missing value
			// anyway, so no test plan could kill that mutant.
			if len(clause) == 1 && c.Op == rules.Declared && !r.NeedsValue() && slices.Equal(c.Path, r.Path[:min(len(c.Path), len(r.Path))]) {
				continue
			}
			changed := r
			kind, killer := "alternative", meetsOnlyAlternative
			changed.When = slices.Clone(r.When)
			changed.When[i] = slices.Delete(slices.Clone(clause), j, j+1)
			if len(clause) == 1 {
				changed.When = slices.Delete(changed.When, i, i+1)
				kind, killer = "condition", passesByCondition
			}
			text := "dropped the " + kind + " " + c.Path.String() + " " + string(c.Op)
			if c.Value != nil {
				text += " " + briefQuote(plan.Quote(c.Value))
			}
			out = append(out, weakening{changed, text, killer})
		}
	}
	return out
}

// isNarrow reports whether the globs appear to exclude anything.
func isNarrow(globs []plan.Glob) bool {
	return len(globs) > 0 && !slices.ContainsFunc(globs, func(g plan.Glob) bool { return strings.Trim(g.String(), "*") == "" })
}

// misspeltPath changes the last name of a path, nil when it has none.
func misspeltPath(p plan.Path) plan.Path {
	for i := len(p) - 1; i >= 0; i-- {
		if p[i].Kind == plan.Key {
			p = slices.Clone(p)
			p[i].Key += "_"
			return p
		}
	}
	return nil
}

// writeRules serialises rules to a file that loads as the same rules, apart from positions.
func writeRules(loaded []rules.Rule) ([]byte, error) {
	var out []map[string]any
	for _, r := range loaded {
		fields := map[string]any{"id": r.ID, "level": r.Level, "message": r.Message}
		setOptional(fields, "type", globTexts(r.Types))
		setOptional(fields, "except_type", globTexts(r.ExceptTypes))
		setOptional(fields, "address", globTexts(r.Addresses))
		if len(r.Stack) > 0 {
			selector := map[string][]string{}
			for name, globs := range r.Stack {
				selector[name] = globTexts(globs)
			}
			fields["stack"] = selector
		}
		if r.UsesMode() {
			setOptional(fields, "mode", r.Modes)
			setOptional(fields, "cause", r.Causes)
		}
		if r.Op != "" {
			fields["op"], fields["path"] = r.Op, r.Path.String()
			setOptional(fields, "actions", r.Actions)
		} else {
			fields["check"] = r.Check
		}
		if r.Value != nil {
			fields["value"] = r.Value
		}
		var when []map[string]any
		for _, clause := range r.When {
			when = append(when, map[string]any{"any": conditionFields(clause)})
		}
		setOptional(fields, "when", when)
		if r.Required {
			fields["required"] = true
		}
		if r.AllowUnknown {
			fields["unknown"] = "allow"
		}
		out = append(out, fields)
	}
	return json.Marshal(out)
}

func conditionFields(all []rules.Condition) (out []map[string]any) {
	for _, c := range all {
		fields := map[string]any{"path": c.Path.String(), "op": c.Op}
		if c.Value != nil {
			fields["value"] = c.Value
		}
		out = append(out, fields)
	}
	return out
}

func setOptional[T any](fields map[string]any, name string, values []T) {
	if len(values) > 0 {
		fields[name] = values
	}
}

func globTexts(globs []plan.Glob) (out []string) {
	for _, g := range globs {
		out = append(out, g.String())
	}
	return out
}
