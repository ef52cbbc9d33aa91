package spec

import (
	"slices"

	"cuelang.org/go/cue"
)

// A merger collects the arguments of the tool's merge function, for a struct that was unified from several.
type merger struct {
	// known holds the structs to merge whose fields CUE knows, and open the structs that only OpenTofu can complete.
	known, open []expression
	targets     []choice // the values of the referenced structs
}

// compileMerge converts a struct that has references or derivations, and perhaps fields of its own.
func (c *compiler) compileMerge(v choice, refs []string, at string) (expression, error) {
	m, err := c.collectMerged(v, refs, at)
	if err != nil {
		return nil, err
	}
	if len(m.known)+len(m.open) == 0 {
		return c.compileFields(v.Value, at)
	}
	if len(m.open) > 1 && !hasScalarEntries(v) {
		return nil, c.unifyError(v, refs)
	}
	defaults, added := object{}, object{}
	for _, name := range fieldNames(v.Value) {
		own := memberAddress(fieldOf(v.Value, name), at, name)
		entry, err := c.decideSafely(fieldOf(v.Value, name), own)
		if err != nil {
			return nil, err
		}
		holders := slices.DeleteFunc(slices.Clone(m.targets), func(t choice) bool { return !fieldOf(t.Value, name).Exists() })
		differs := func(t choice) bool { return !c.memberStandsFor(fieldOf(t.Value, name), fieldOf(v.Value, name), at) }
		isDeclared := slices.ContainsFunc(holders, choice.isOpen)
		if len(holders) > 0 && !slices.ContainsFunc(holders, differs) {
			c.requireWithin(entry, own)
			if !isDeclared {
				c.requireSameEntry(entry, name, m.open, own)
			}
			continue
		}
		if len(m.open) > 0 && c.isBareConstraint(entry, own) {
			continue // it constrains an entry of an unknown struct
		}
		e, err := c.compileChosen(entry, own)
		_, isObject := e.(object)
		mayExist := len(m.open) > 0 && len(holders) == 0
		switch {
		case err != nil:
			return nil, err
		case e == nil:
		case mayExist && isObject:
			return nil, c.src.valueError(entry.written, "cannot add a struct to a value that is known only after apply, which may have this field too").
				WithHint("to replace the field, write (tofu.#merge & {#args: [x, {%q: ...}]}).result", name)
		case mayExist && entry.byDefault:
			defaults[name] = e
			c.requireAllowedEntry(entry, name, m.open, e, own)
		default:
			added[name] = e
			if !isDeclared {
				c.requireSameEntry(entry, name, m.open, own)
			}
		}
	}
	c.requireSameEntries(v, m.open)
	args := slices.DeleteFunc(slices.Concat(tuple{defaults}, m.known, m.open, tuple{added}), func(e expression) bool {
		o, isObject := e.(object)
		return isObject && len(o) == 0
	})
	if len(args) == 1 {
		return args[0], nil
	}
	return toolCall{"merge", args}, nil
}

// collectMerged returns the structs from which v was unified.
func (c *compiler) collectMerged(v choice, refs []string, at string) (merger, error) {
	var m merger
	for _, ref := range refs {
		t := c.target(ref)
		lacksField := slices.ContainsFunc(fieldNames(t.Value), func(name string) bool { return !fieldOf(v.Value, name).Exists() })
		// Skip a reference whose default value v overrides.
		if lacksField || c.addsOrigin(v, t, at) {
			continue
		}
		m.targets = append(m.targets, t)
		if t.isOpen() {
			m.open = append(m.open, c.compileReference(ref, v))
		} else {
			m.known = append(m.known, c.compileReference(ref, v))
		}
	}
	derived, err := c.compileDerivations(v, m.targets)
	m.open = append(m.open, derived...)
	return m, err
}

// hasScalarEntries reports whether a map's type rules out nested structs, which the tool would not merge.
func hasScalarEntries(v choice) bool {
	entry := v.LookupPath(cue.MakePath(cue.AnyString))
	return entry.Exists() && entry.IncompleteKind()&cue.StructKind == 0
}
