package review

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/report/page"
)

const (
	linesMax = 2000 // lines of one item, and of one folded part
	depthMax = 32   // values that are nested more deeply are written on one line
)

// A differ compares the old and new values of one [Item], and collects the lines of its diff.
type differ struct {
	builder
	change    *plan.Change // nil for an output
	wanted    []string     // attribute paths that have a finding or force a replacement
	lines     []Line
	paths     []string // the attribute path of each line; filled only if wanted is not empty
	omitted   int
	masksCopy bool
	specific  bool // the lines being written are context that is left out when resources are grouped
	inContext bool // the lines being written belong to an unchanged value that is shown whole
	inFold    bool // the lines being written are the content of a fold, which is not folded further
}

type position struct {
	path       plan.Path
	key        string
	note       string // a remark to put on the value's first line
	depth      int
	inDocument bool // inside a decoded JSON or YAML document, where null differs from absent
	decoded    bool // inside decoded base64, which the tool prints only encoded, so passwords must be masked
}

func (at position) child(step plan.Step, key string) position {
	return position{path: append(slices.Clip(at.path), step), key: key, depth: at.depth + 1, inDocument: at.inDocument, decoded: at.decoded}
}

// nested returns the position for a line that is indented below the value at this position.
func (at position) nested() position { return position{depth: at.depth + 1, decoded: at.decoded} }

func (d *differ) addLine(at position, l Line) {
	if len(d.lines) >= linesMax && !d.Unlimited {
		d.omitted++
		return
	}
	l.Indent, l.Key, l.specific = indentFor(at.depth), at.key, l.specific || d.specific
	l.addNote(at.note)
	d.lines = append(d.lines, l)
	if len(d.wanted) > 0 {
		d.paths = append(d.paths, at.path.String())
	}
}

// writeOmitted writes a line that counts omitted content. If allowed and [Options.Folds] are both set, it calls write to
// produce that content, and attaches it to the line as a fold that the reader can open.
func (d *differ) writeOmitted(at position, l Line, allowed bool, write func(*differ)) {
	l.Omission, l.New.Mark = true, "note"
	if allowed && d.Folds && (len(d.lines) < linesMax || d.Unlimited) {
		fold := differ{builder: d.builder, inFold: true}
		write(&fold)
		l.Folded = fold.lines
		if fold.omitted > 0 {
			l.Folded = append(l.Folded, Line{Indent: indentFor(at.depth), New: noteValue(page.Plural(fold.omitted, "more line")), Omission: true, cut: true})
		}
	}
	d.addLine(at, l)
}

func isWithin(path, parent string) bool {
	rest, ok := strings.CutPrefix(path, parent)
	return ok && parent != "" && (rest == "" || rest[0] == '.' || rest[0] == '[')
}

// nearestLine returns the line that shows an attribute path, or else its closest parent. If both a removed and a planned
// value match, it returns the planned value's line.
func (d *differ) nearestLine(path string) (best *Line) {
	length := 0
	for i, at := range d.paths {
		if isWithin(path, at) && (len(at) > length || len(at) == length && best.Op == OpRemove) {
			best, length = &d.lines[i], len(at)
		}
	}
	return best
}

// writeResource writes the diff of a resource's top-level attributes. Their names are never secret.
func (d *differ) writeResource(c *plan.Change) {
	d.change = c
	at := position{depth: -1}
	d.objectMembers(at, d.fieldMembers(at, side{c.Before, nil, c.BeforeSensitive, true}, side{c.After, c.AfterUnknown, c.AfterSensitive, true}))
}

// writeValue writes the diff of one value. op is "" for an unchanged value that is shown as context, which is written in
// full.
func (d *differ) writeValue(at position, op string, before, after side) {
	if at.depth < depthMax && d.writeCollection(at, op, "", before, after) {
		return
	}
	// If a value's type or format changes, the old and new values have no members to compare, so write them separately.
	split := op == OpChange && at.depth < depthMax && after.unknown != true && (isStructured(before) || isStructured(after))
	switch {
	case (!split || !before.isCollection() || !after.isCollection()) && d.isSensitive(before, after):
		d.writeHidden(at, op, before, after)
	case at.decoded && !split && d.textWithCredential(at, op, before, after):
	case at.depth < depthMax && bothAbsentOr[string](before, after) && d.writeDocument(at, op, before, after):
	case split:
		d.writeValue(at, OpRemove, before, side{})
		d.writeValue(at, OpAdd, side{}, after)
	case op == OpChange:
		d.changedScalar(at, before, after)
	case op == OpRemove:
		d.writeLine(at, Line{Op: op, New: formatInline(before)})
	default:
		d.writeLine(at, Line{Op: op, New: formatInline(after)})
	}
}

// isStructured reports whether a value takes several lines.
func isStructured(s side) bool {
	if text, ok := s.value.(string); ok {
		_, isJSON := decodeJSON(text)
		return isJSON || isBase64(s) || strings.Contains(text, "\n")
	}
	return isComposite(s.value) && (!isEmpty(s.value) || mark.Any(s.unknown))
}

// formatInline returns a value that is not secret on one line.
func formatInline(s side) Value {
	if s.unknown == true {
		return unknownValue
	}
	if raw, ok := s.value.(rawScalar); ok {
		return literalValue(string(raw))
	}
	v := literalValue(plan.Quote(s.value))
	if mark.Any(s.unknown) {
		v.Text += " (partly known after apply)"
	}
	return v
}

// writeCollection writes two objects or two lists member by member, and reports whether it did.
func (d *differ) writeCollection(at position, op, prefix string, before, after side) bool {
	if at.decoded && prefix != "" {
		before.sensitive, after.sensitive = secret.GuessMarks(before.value), secret.GuessMarks(after.value)
	}
	switch {
	case bothAbsentOr[map[string]any](before, after):
		members := d.fieldMembers(at, before, after)
		if len(members) > 0 {
			d.writeBlock(at, op, prefix+"{", "}", func() { d.objectMembers(at, members) })
		}
		return len(members) > 0
	case bothAbsentOr[[]any](before, after):
		members := d.elementMembers(at, op, before, after)
		if len(members) > 0 && (op != "" || prefix != "" || !d.inlineList(at, after)) {
			d.writeBlock(at, op, prefix+"[", "]", func() { d.listMembers(at, members) })
		}
		return len(members) > 0
	}
	return false
}

// inlineList writes a short unchanged list of scalars on one line, and reports whether it did.
func (d *differ) inlineList(at position, s side) bool {
	list, _ := s.value.([]any)
	if len(list) > contextMax || slices.ContainsFunc(list, isComposite) || mark.Any(s.unknown) || d.isSensitive(s, s) || at.decoded {
		return false
	}
	var texts []string
	for _, e := range s.elementSides() {
		texts = append(texts, formatInline(e).Text)
	}
	d.addLine(at, Line{New: Value{Text: "[" + strings.Join(texts, ", ") + "]"}})
	return true
}

func (d *differ) writeBlock(at position, op, opening, closing string, body func()) {
	if op == OpChange {
		op = "" // the brackets get no operation, because the members' lines show what changes
	}
	d.addLine(at, Line{Op: op, New: noteValue(opening)})
	body()
	d.addLine(position{depth: at.depth}, Line{Op: op, New: noteValue(closing)})
}

// A member is one field or element of a collection.
type member struct {
	at            position
	name          string // the name of a field; empty for a list element
	before, after side
	difference    difference
	moved         bool
}

func (m member) operation() string {
	switch {
	case m.difference != different:
		return ""
	case !m.before.exists:
		return OpAdd
	case !m.after.exists:
		return OpRemove
	}
	return OpChange
}

func (d *differ) fieldMembers(at position, before, after side) (members []member) {
	names := fieldNames(before, after)
	members = make([]member, 0, len(names))
	var replaced []string
	if at.depth >= 0 {
		replaced = d.replacedKeys(before, after)
	}
	for _, name := range names {
		m := member{at: at.child(plan.Step{Key: name}, d.formatKey(name)), name: name, before: before.fieldSide(name), after: after.fieldSide(name)}
		if _, found := slices.BinarySearch(replaced, name); found {
			m.at.key, m.at.note, d.masksCopy = mask, formerNote, true
		}
		m.difference = compareFields(m.before, m.after, at.inDocument)
		switch {
		case at.inDocument || m.difference == normalised:
		case m.before.isNull() && m.after.isNull():
			if m.difference == equal || d.hidesNulls(at, before, after) {
				continue
			}
			// A top-level attribute that changes between absent and null is no real change: the resource's schema has
			// gained or lost the attribute.
			if at.depth < 0 {
				m.difference = normalised
			}
		default:
			m.before.exists = !m.before.isNull()
			m.after.exists = !m.after.isNull() || m.after.exists && m.before.unknown == true
		}
		if m.before.exists || m.after.exists {
			members = append(members, m)
		}
	}
	return members
}

// hidesNulls reports whether an object's null fields are left out of the diff. They are if a whole block or resource is
// added or removed, because its null fields are only unset attributes.
func (d *differ) hidesNulls(at position, before, after side) bool {
	if at.depth < 0 {
		return before.value == nil || after.value == nil
	}
	isElement := len(at.path) > 0 && at.path[len(at.path)-1].Kind == plan.Index
	return (before.value == nil || after.value == nil) && (isElement || d.change != nil && (d.change.Before == nil || d.change.After == nil))
}

// formatKey returns a field's name, quoted if it could be misread.
func (d *differ) formatKey(name string) string {
	if d.isOrdinaryName(name) {
		return name
	}
	if masked := d.redactEncoded(d.redactText(name)); masked != name {
		d.masksCopy = true
		return page.Visible(masked)
	}
	if name == "" || strings.ContainsAny(name, " =\"\\#") || page.Visible(name) != name {
		return page.Visible(plan.Quote(name))
	}
	return name
}

func (d *differ) elementMembers(at position, op string, before, after side) (members []member) {
	old, next := before.elementSides(), after.elementSides()
	var matches []match
	if op == "" && len(old) == len(next) { // the list is unchanged, so its elements match by index
		for i := range old {
			matches = append(matches, match{old: i, next: i})
		}
	} else {
		matches = d.matchElements(old, next)
	}
	replaced := d.replacedElements(old, next, matches)
	for _, found := range matches {
		m, step := member{moved: found.moved}, plan.Step{Kind: plan.Index}
		if found.old >= 0 {
			m.before, step.Index = old[found.old], found.old
		}
		if found.next >= 0 {
			m.after, step.Index = next[found.next], found.next
		}
		m.at, m.difference = at.child(step, ""), compareSides(m.before, m.after, at.inDocument)
		if marks := replaced[found.old]; marks != nil {
			m.before.sensitive, m.at.note, d.masksCopy = unionMarks(m.before.sensitive, marks), formerNote, true
		} else if m.moved && found.old == found.next {
			m.at.note = "its order relative to the other elements changes"
		} else if m.moved {
			m.at.note = fmt.Sprintf("moved from index %d to %d", found.old, found.next)
		} else if m.operation() == OpChange && len(next) > 1 && !hasIdentity(m.after) && isComposite(m.after.value) {
			m.at.note = fmt.Sprintf("index %d", found.next)
		}
		members = append(members, m)
	}
	return members
}

func hasIdentity(s side) bool {
	return slices.ContainsFunc(fieldNames(s), func(name string) bool { return roleOf(name) != roleNone && !isEmpty(s.fieldSide(name).value) })
}
