package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"cuelang.org/go/cue"
)

// A requirement is a condition that CUE would check if a value were known. The tool checks it instead.
type requirement struct {
	owner     string // the address of the item or the output that uses the value, if any
	condition code
	value     cue.Value
	err       error // set if OpenTofu cannot check the requirement
}

// checksOutput names the output that holds the requirements on values which no resource or output uses. It is null, so no state has it.
const checksOutput = "assize-constraints"

func (c *compiler) require(v choice, condition code) {
	if condition != "" {
		c.requirements = append(c.requirements, requirement{owner: c.emitting, condition: condition, value: v.written})
	}
}

// requireConstraints records, for OpenTofu to check, those constraints on v that CUE could not check. e is the compiled
// form of v.
func (c *compiler) requireConstraints(v choice, e expression) {
	w := &conditionWriter{compiler: c, depth: len(c.loops)}
	switch e.(type) {
	case plain, atom: // a literal, as in a known entry of an unknown map, leaves nothing to check
	default:
		if v.isOpen() {
			c.require(v, w.ofUnknown(v, code(e.toHCL())))
		} else if v.has("validators") && holdsUnknown(v) {
			c.require(v, w.ofValidators(v, code(e.toHCL())))
		}
	}
	c.refuseUnsupported(v, w)
}

// refuseUnsupported refuses a value if the tool has no expression for one of its constraints.
func (c *compiler) refuseUnsupported(v choice, w *conditionWriter) {
	if len(w.unsupported) > 0 {
		c.requirements = append(c.requirements, requirement{err: c.src.valueError(v.written, "cannot check %s on a value that is known only after apply", w.unsupported[0]).
			WithHint(`use a regular expression, a bound or a list of values, as in =~"^a", <10 or "a" | "b", or check the plan with a policy`)})
	}
}

// requireWithin records the constraints on the unknown parts of a value that is not compiled from its parts.
func (c *compiler) requireWithin(v choice, at string) {
	if v.isOpen() || v.has("validators") {
		// Ignore the error: a value that cannot be compiled is refused where it is used.
		_, _ = c.compileExpression(v.written, at)
	} else {
		c.requireInMembers(v, at)
	}
}

func (c *compiler) requireInMembers(v choice, at string) {
	if v.isSettled() && !(v.isUnknown() && v.isList()) {
		for _, member := range members(v.Value) {
			c.requireWithin(choose(member), at)
		}
	}
}

// requireSameEntry requires that an entry does not contradict the unknown structs with which it is merged.
func (c *compiler) requireSameEntry(entry choice, name string, open []expression, at string) {
	if len(open) == 0 {
		return
	}
	if e, _ := c.compileUnchecked(entry, at); e != nil {
		for _, other := range open {
			c.require(entry, codef("try(%s[%s], %s) == %[3]s", other.toHCL(), quoteHCL(name), e.toHCL()))
		}
	}
}

// requireAllowedEntry handles a field with the default e in a struct that is merged with unknown structs. It has
// OpenTofu check that an entry which replaces the default is one of the field's other alternatives.
func (c *compiler) requireAllowedEntry(entry choice, name string, open []expression, e expression, at string) {
	w := &conditionWriter{compiler: c, depth: len(c.loops)}
	known := slices.DeleteFunc(alternativesOf(entry.written), func(a cue.Value) bool { return c.hasOrigin(choice{Value: a}, at) })
	for _, other := range open {
		x := codef("try(%s[%s], %s)", other.toHCL(), quoteHCL(name), e.toHCL())
		var allowed []code
		if c.hasOrigin(entry, at) {
			allowed = append(allowed, codef("%s == %s", x, e.toHCL()))
		}
		if len(known) > 0 {
			allowed = append(allowed, w.ofAlternatives(entry.written, known, x, false))
		}
		c.require(entry, anyOf(allowed...))
	}
	c.refuseUnsupported(entry, w)
}

// requireSameEntries requires that merged unknown structs do not contradict each other.
func (c *compiler) requireSameEntries(v choice, open []expression) {
	depth := len(c.loops) + 1
	for i, first := range open {
		for _, second := range open[i+1:] {
			isSame := codef("try(%s[key%d], item%[2]d) == item%[2]d", second.toHCL(), depth)
			// The call of merge turns a null struct into an empty object, which a loop accepts.
			c.require(v, forAll(loop{over: toolCall{"merge", tuple{first, object{}}}, depth: depth, value: isSame}))
		}
	}
}

// requireUnused records the constraints on values that may not be emitted: those in hidden fields, in definitions and in
// regular fields outside resources. isTemplate is set within a hidden field or a definition, where parameters may be unset.
func (c *compiler) requireUnused(v cue.Value, isTemplate bool) {
	kind := definitionText(v, "kind")
	it, err := v.Fields(cue.Hidden(true), cue.Definitions(true))
	for err == nil && kind != "provider" && it.Next() {
		label := it.Selector()
		isRegular := label.LabelType() == cue.StringLabel || label.LabelType() == cue.IndexLabel
		if kind != "" && isRegular || slices.Contains(generatedDefinitions, label.String()) {
			continue
		}
		field := choose(it.Value())
		if field.has("failed") && !isTemplate {
			c.refuseAssertion(field)
		} else if field.isOpen() || field.has("validators") {
			c.requireWithin(field, "")
		} else if field.isSettled() && !field.isScalar() {
			c.requireUnused(field.Value, isTemplate || !isRegular)
		}
	}
}

// generatedDefinitions are the CUE definitions that the compiler adds to a value. They record facts about the value,
// such as its origin, and hold no part of the value itself.
var generatedDefinitions = []string{"#refs", "#sources", "#validators"}

// refuseAssertion refuses a computation with an unknown value if its result is constrained, as in _ok: true & (x < 5).
func (c *compiler) refuseAssertion(v choice) {
	w := &conditionWriter{compiler: c}
	if w.ofValue(v.written, "result", true) != "" || len(w.unsupported) > 0 {
		c.requirements = append(c.requirements, requirement{err: c.src.computationError(v.written, fieldNames(definition(v.Value, "failed"))).
			WithHint(`constrain the value itself, as in x & <5 or x & =~"^a", or check the plan with a policy`)})
	}
}

// emitRequirements emits each requirement as a precondition of the resource or the output that uses the value, or else of checksOutput.
func (c *compiler) emitRequirements() error {
	c.requireUnused(c.value, false)
	for _, path := range c.src.unknowns.readOnly {
		c.requireWithin(choose(lookupChosen(c.value, path)), "")
	}
	c.refuseUncheckable()
	if len(c.refusals) > 0 {
		return c.src.joinRefusals(c.refusals)
	}

	owners := map[code][]string{}
	for _, r := range c.requirements {
		if earlier := owners[r.condition]; slices.Contains(earlier, r.owner) || r.owner == "" && len(earlier) > 0 {
			continue
		}
		owners[r.condition] = append(owners[r.condition], r.owner)
		condition, message := c.describeRequirement(r)
		if i := c.items[r.owner]; i != nil && i.kind != "call" {
			c.addCondition(i, "precondition", condition, message)
		} else if name, isOutput := strings.CutPrefix(r.owner, outputPrefix); isOutput {
			c.addOutputCondition(name, condition, message)
		} else {
			c.addOutputCondition(checksOutput, condition, message)
		}
	}
	return nil
}

// refuseUncheckable records the refusals of the requirements that the tool cannot check.
func (c *compiler) refuseUncheckable() {
	for _, r := range c.requirements {
		c.refuse(r.err)
	}
}

// addOutputCondition adds a precondition to an output, which it creates if necessary.
func (c *compiler) addOutputCondition(name string, condition code, message string) {
	if c.out.Outputs == nil {
		c.out.Outputs = map[string]map[string]any{}
	}
	if c.out.Outputs[name] == nil {
		c.out.Outputs[name] = map[string]any{"value": nil}
	}
	conditions, _ := c.out.Outputs[name]["precondition"].([]any)
	c.out.Outputs[name]["precondition"] = append(conditions, conditionBlock(condition, message))
}

func (c *compiler) describeRequirement(r requirement) (condition code, message string) {
	condition = codef("try(%s, false)", r.condition)
	hasReference := slices.ContainsFunc(slices.Collect(maps.Keys(c.items)), func(at string) bool { return strings.Contains(string(condition), at) })
	// OpenTofu rejects a condition that refers to nothing, so add a reference that always holds.
	if !hasReference {
		condition = `path.module != "" && ` + condition
	}
	where := valuePath(r.value)
	if file, line := c.src.firstPosition(r.value); file != "" {
		where += fmt.Sprintf(" (%s:%d)", file, line)
	}
	return condition, "The value of " + where + " conflicts with the specification. Correct the value, or the constraint or entry that it is unified with."
}

func conditionBlock(condition code, message string) any {
	return object{"condition": condition, "error_message": plain(message)}.toJSON()
}

// addCondition adds a precondition or a postcondition to an emitted resource.
func (c *compiler) addCondition(i *item, kind string, condition code, message string) {
	config := c.out.blockOf(i)
	lifecycle, _ := config["lifecycle"].(map[string]any)
	if lifecycle == nil {
		lifecycle = map[string]any{}
	}
	conditions, _ := lifecycle[kind].([]any)
	lifecycle[kind] = append(conditions, conditionBlock(condition, message))
	config["lifecycle"] = lifecycle
}
