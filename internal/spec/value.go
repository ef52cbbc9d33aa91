package spec

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cuelang.org/go/cue"
)

// compileExpression converts a CUE value, returning nil if it is not set. at is the value's own address,
// or "". A value that carries only its own address is not a reference.
func (c *compiler) compileExpression(v cue.Value, at string) (expression, error) {
	chosen, err := c.decideSafely(v, at)
	if err != nil {
		return nil, err
	}
	isFixed := chosen.isScalar() && !chosen.byDefault
	if !chosen.isUnknown() || isFixed || chosen.has("failed") || c.hasOrigin(chosen, at) {
		return c.compileChosen(chosen, at)
	}
	// A value that still carries a reference here is an entry of an unknown map.
	if refs := carriedReferences(chosen.Value, at); len(refs) > 0 {
		e := c.withDefault(c.compileReference(slices.Min(refs), chosen), chosen)
		c.requireConstraints(chosen, e)
		return e, nil
	}
	if chosen.has("undeclared") {
		return nil, c.src.valueError(v, "reads a field that is not declared where the value comes from").
			WithHint("declare its type in the resource or data source, as in outputs: vpc: string")
	}
	// A scalar here is the default of an attribute that the provider computes, so the attribute is left unset.
	if chosen.isScalar() {
		return nil, nil
	}
	return c.compileChosen(chosen, at)
}

const undecidedDefaultHint = "use one alternative by itself, or give each field or element a default of its own, as in {size: int | *1}"

// decideSafely returns the alternative to emit, and refuses a value that has none.
func (c *compiler) decideSafely(v cue.Value, at string) (choice, error) {
	chosen, isSafe := c.decide(v, at)
	if !isSafe || len(chosen.rivals) > 0 && isDemoted(v) {
		return chosen, c.src.valueError(v, "a value that is known only after apply decides whether the default applies").WithHint(undecidedDefaultHint)
	}
	for _, rival := range chosen.rivals {
		other := choice{Value: rival}
		hasContent := !rival.IsNull() && len(members(rival))+len(members(chosen.Value)) > 0
		if hasContent || c.addsOrigin(chosen, other, at) || c.addsOrigin(other, chosen, at) {
			return chosen, c.src.valueError(v, "cannot decide between the alternatives of a disjunction").
				WithHint("mark one of them as the default with *, or set a value that rules out the others")
		}
	}
	if lacksAddress(chosen.Value) {
		return chosen, c.src.valueError(v, "refers to a resource that is not declared in a regular field").
			WithHint("move the resource to a regular field; resources in hidden fields, definitions and let clauses are not created")
	}
	return chosen, nil
}

// compileChosen converts the chosen alternative of a CUE value to an expression, and records the constraints that
// OpenTofu must check on it.
func (c *compiler) compileChosen(v choice, at string) (expression, error) {
	e, err := c.compileUnchecked(v, at)
	if err == nil && e != nil {
		c.requireConstraints(v, e)
	}
	return e, err
}

// compileUnchecked converts an alternative: as a reference if the referenced attribute has the same value, or else
// from its parts.
func (c *compiler) compileUnchecked(v choice, at string) (expression, error) {
	if v.has("failed") {
		return nil, c.src.computationError(v.written, fieldNames(definition(v.Value, "failed")))
	}
	hasOrigin := c.hasOrigin(v, at)
	if err := v.Err(); err != nil && !v.has("parts") {
		return nil, c.src.convertError(err)
	}
	if hasOrigin && v.isOpen() && fillsElements(v.Value) {
		return nil, c.src.valueError(v.written, "cannot set fields in the elements of a value that is known only after apply").
			WithHint("build the elements in a comprehension, as in [for x in list {id: x.id, port: 80}], and give their type no defaults")
	}
	refs := c.nearestReferences(c.references(v, at))
	if c.hasSeveralOrigins(v, refs, at) {
		return nil, c.unifyError(v, refs)
	}
	if len(refs) == 1 && c.standsFor(c.target(refs[0]), v, at) {
		c.requireInMembers(v, at)
		return c.compileReference(refs[0], v), c.checkAddedFields(v, c.target(refs[0]))
	}
	if hasOrigin && v.isStruct() && !v.has("parts") {
		return c.compileMerge(v, refs, at)
	}
	if len(refs) > 1 && !v.isSettled() {
		return nil, c.unifyError(v, refs)
	}
	if derived, err := c.compileDerivations(v, nil); err != nil || len(derived) > 0 {
		return firstOf(derived), err
	}
	switch {
	case v.has("parts"):
		return c.compileTemplate(v)
	case hasOrigin && v.isUnknown() && !v.isScalar():
		return nil, c.unifyError(v, refs)
	case !v.isSettled():
		return nil, c.checkUnset(v)
	case v.isList():
		return c.compileList(v.Value, at)
	case v.isStruct():
		return c.compileFields(v.Value, at)
	}
	return compileScalar(v.Value)
}

func firstOf(all []expression) expression {
	if len(all) == 0 {
		return nil
	}
	return all[0]
}

func compileScalar(v cue.Value) (expression, error) {
	if s, err := v.String(); err == nil {
		return plain(s), nil
	}
	data, err := v.MarshalJSON()
	return atom(data), err
}

// compileReference returns the expression for the address ref, to which the value v refers, and records the dependency.
func (c *compiler) compileReference(ref string, v choice) expression {
	c.recordReference(ref, v.written)
	if t := c.target(ref); t.isUnknown() && !c.hasOrigin(t, ref) {
		return c.withDefault(addressExpression(ref), t)
	}
	return addressExpression(ref)
}

// withDefault falls back to the default of a declared field, such as an output that the other state may lack.
func (c *compiler) withDefault(ref expression, declared choice) expression {
	if !declared.byDefault || !declared.isScalar() {
		return ref
	}
	fallback, err := compileScalar(declared.Value)
	if err != nil {
		return ref
	}
	return toolCall{"try", tuple{ref, fallback}}
}

// unifyError refuses a value that has several origins, whose equality cannot be checked before apply.
func (c *compiler) unifyError(v choice, refs []string) error {
	what := "cannot unify values that are known only after apply"
	if len(refs) > 0 {
		what += ": " + strings.Join(refs, ", ")
	}
	if v.isStruct() {
		return c.src.valueError(v.written, "%s", what).WithHint("declare the type of the entries, as in [string]: string, or call tofu.#merge")
	}
	return c.src.valueError(v.written, "%s", what).WithHint("use one of the values, or compare them in a plan policy")
}

// lacksAddress reports whether a value comes from a resource without an address. Such a reference has
// no name, and CUE does not list it with the others.
func lacksAddress(v cue.Value) bool {
	refs := definition(v, "refs")
	return refs.Exists() && refs.Err() != nil && !v.IsConcrete()
}

// compileArgument converts a required value.
func (c *compiler) compileArgument(v cue.Value) (expression, error) {
	e, err := c.compileExpression(v, "")
	if err == nil && e == nil {
		return nil, c.src.valueError(v, "missing value").
			WithHint("set a concrete value; a type or constraint is not enough")
	}
	return e, err
}

func (c *compiler) compileList(v cue.Value, at string) (expression, error) {
	if isOpenEmptyList(v) && len(carriedReferences(v, "")) > 0 {
		return nil, nil // an attribute that has a type constraint but no value
	}
	all := tuple{}
	var refused []refusal
	for i, element := range members(v) {
		own := ""
		if at != "" {
			own = fmt.Sprintf("%s[%d]", at, i)
		}
		e, err := c.compileExpression(element, own)
		refused = append(refused, refusalsOf(err)...)
		all = append(all, orNull(e))
	}
	if len(refused) > 0 {
		return nil, c.src.joinRefusals(refused)
	}
	return all, nil
}

// compileFields converts a map or object. A field that its provider leaves without a value is null; if all fields are computed and
// have no value, the whole is unset.
func (c *compiler) compileFields(v cue.Value, at string) (expression, error) {
	it, err := v.Fields()
	if err != nil {
		return nil, c.src.convertError(err)
	}
	all, set, decided := object{}, false, true
	var refused []refusal
	for it.Next() {
		name := it.Selector().Unquoted()
		own := memberAddress(it.Value(), at, name)
		e, err := c.compileExpression(it.Value(), own)
		refused = append(refused, refusalsOf(err)...)
		set = set || e != nil
		decided = decided && own == at+"."+name && choose(it.Value()).has("refs")
		all[name] = orNull(e)
	}
	if len(refused) > 0 {
		return nil, c.src.joinRefusals(refused)
	}
	if !set && at != "" && len(all) > 0 && decided {
		return nil, nil
	}
	return all, nil
}

// memberAddress returns the address of an object's attribute or a map's entry, or "" if at is "".
func memberAddress(v cue.Value, at, name string) string {
	if at == "" {
		return ""
	}
	if entry := addressOf(at, name); fieldOf(definition(choose(v).Value, "refs"), entry).Exists() {
		return entry
	}
	return at + "." + name
}

func orNull(e expression) expression {
	if e == nil {
		return atom(json.RawMessage("null"))
	}
	return e
}
