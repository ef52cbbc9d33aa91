package compare

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/planjson"
)

// An edit is the old and the new value at one path of one plan.
type edit struct{ before, after side }

func newEdit(ch *plan.Change) edit {
	return edit{wholeSide(ch.Before, nil, ch.BeforeSensitive), wholeSide(ch.After, ch.AfterUnknown, ch.AfterSensitive)}
}

func (e edit) at(step plan.Step) edit { return edit{e.before.at(step), e.after.at(step)} }

// edits holds one path's edit in the reviewed and in the current plan.
type edits struct {
	shown, now edit
	inDocument bool // the path leads into a JSON string
	ofOutput   bool // the values are those of an output
}

func newEdits(shown, now *plan.Change) edits {
	return edits{shown: newEdit(shown), now: newEdit(now), ofOutput: now.Mode == outputMode}
}

func (e edits) at(step plan.Step) edits {
	return edits{e.shown.at(step), e.now.at(step), e.inDocument, e.ofOutput}
}

func (e edits) sides() []side {
	return []side{e.shown.before, e.shown.after, e.now.before, e.now.after}
}

// hasParts reports whether the values are all of type T or null, and may be compared part by part. A secret must be
// compared whole, since the reviewer saw none of its parts. So must a value that both plans create, because a missing
// part makes it a different value.
func hasParts[T any](e edits) bool {
	for _, s := range e.sides() {
		_, isType := s.value.(T)
		if !isType && s.value != nil {
			return false
		}
		if s.isUnknown() || mark.Fitted(s.sensitive, s.value) == true {
			return false
		}
	}
	return e.shown.before.value != nil || e.now.before.value != nil
}

// fieldSteps returns the steps to the known and unknown fields of any of the objects.
func fieldSteps(sides ...side) (steps []plan.Step) {
	var objects []map[string]any
	for _, s := range sides {
		object, _ := s.value.(map[string]any)
		objects = append(objects, object, objectMarks(s.unknown))
	}
	for _, key := range sortedKeys(objects...) {
		steps = append(steps, plan.Step{Key: key})
	}
	return steps
}

// matches reports whether now has the shown value wherever that was known.
func (c comparison) matches(shown, now side) bool {
	if shown.unknown == true {
		return true
	}
	steps := commonSteps(shown, now)
	if len(steps) == 0 || shown.isUnknown() || now.isUnknown() {
		return c.sameValue(shown, now)
	}
	if !slices.ContainsFunc(steps, func(step plan.Step) bool { return !c.matches(shown.at(step), now.at(step)) }) {
		return true
	}
	// OpenTofu and Terraform sort a set by its values, so an unknown element can move when it becomes known. Such lists
	// are therefore also compared in any order.
	_, isList := shown.value.([]any)
	return isList && mark.Any(shown.unknown) && c.matchesInAnyOrder(shown, now, steps)
}

// matchesInAnyOrder reports whether each shown element matches a different current one.
func (c comparison) matchesInAnyOrder(shown, now side, steps []plan.Step) bool {
	matchedBy := map[int]int{} // maps the index of a current element to that of the shown element it matches
	var assign func(i int, tried map[int]bool) bool
	assign = func(i int, tried map[int]bool) bool {
		for j := range steps {
			if tried[j] || !c.matches(shown.at(steps[i]), now.at(steps[j])) {
				continue
			}
			tried[j] = true
			if other, taken := matchedBy[j]; !taken || assign(other, tried) {
				matchedBy[j] = i
				return true
			}
		}
		return false
	}
	for i := range steps {
		if !assign(i, map[int]bool{}) {
			return false
		}
	}
	return true
}

// isIdentical reports whether two values are wholly known and equal.
func (c comparison) isIdentical(a, b side) bool {
	return !mark.Any(a.unknown) && c.matches(a, b)
}

func (c comparison) changes(e edit) bool { return !c.isIdentical(e.before, e.after) }

// covers reports whether the reviewed edit showed all that the current one changes.
func (c coverage) covers(e edits) bool {
	if !c.changes(e.now) {
		return true
	}
	if !c.changes(e.shown) {
		return false
	}
	sameResult := c.matches(e.shown.after, e.now.after)
	if sameResult && c.hasShownOldValue(e) {
		return true
	}
	// Reaching the reviewed result is not enough: the current edit may overwrite a value, or remove an entry, that was
	// set after the review. Compare the parts instead.
	if hasParts[map[string]any](e) {
		return c.coversFields(e)
	}
	if hasParts[[]any](e) {
		return c.coversElements(e) || c.coversBlock(e)
	}
	if documents, ok := decodeDocuments(e); ok {
		return c.covers(documents)
	}
	return false
}

// hasShownOldValue reports whether the current edit overwrites the value that was shown. An output may
// overwrite any value, unless it thereby drops entries that its readers use.
func (c coverage) hasShownOldValue(e edits) bool {
	if e.ofOutput && (e.shown.after.unknown == true || isScalar(e.now.before)) {
		return true
	}
	return c.isIdentical(e.shown.before, e.now.before)
}

// isScalar reports whether a value is not an object, a list, or a string that holds JSON or several lines. Overwriting
// any of those could remove entries that the reviewer did not see.
func isScalar(s side) bool {
	switch v := s.value.(type) {
	case map[string]any, []any:
		return false
	case string:
		text := strings.TrimSpace(v)
		return !strings.HasPrefix(text, "{") && !strings.HasPrefix(text, "[") && !strings.Contains(text, "\n")
	}
	return true
}

func (c coverage) coversFields(e edits) bool {
	for _, step := range fieldSteps(e.sides()...) {
		if !c.covers(e.at(step)) {
			return false
		}
	}
	return true
}

// rebaseValue returns the current plan's new value wherever the review covers it. Elsewhere it returns the reviewed
// plan's new value or, if the state has changed since the review, the current plan's old value.
func (c coverage) rebaseValue(e edits) side {
	if hasParts[map[string]any](e) && e.now.after.value != nil {
		return c.rebaseFields(e)
	}
	if c.covers(e) {
		rebased := e.now.after
		if e.shown.after.isSensitive() && !rebased.isSensitive() {
			rebased.sensitive = true
		}
		return rebased
	}
	rebased := e.now.before
	if c.isIdentical(e.shown.before, e.now.before) {
		rebased = e.shown.after
	}
	for _, s := range e.sides() {
		if s.isSensitive() && !reflect.DeepEqual(s.sensitive, rebased.sensitive) {
			rebased.sensitive = true // mark the whole value, since one list's marks do not fit another's elements
		}
	}
	return rebased
}

func (c coverage) rebaseFields(e edits) side {
	values, unknown, sensitive := map[string]any{}, map[string]any{}, map[string]any{}
	for _, step := range fieldSteps(e.sides()...) {
		field := c.rebaseValue(e.at(step))
		if field.exists {
			values[step.Key] = field.value
		}
		if mark.Any(field.unknown) {
			unknown[step.Key] = field.unknown
		}
		if mark.Any(field.sensitive) {
			sensitive[step.Key] = field.sensitive
		}
	}
	return wholeSide(values, unknown, sensitive)
}

// decodeDocuments decodes the before and after values of both plans, if all four are strings that hold JSON documents,
// such as IAM policies.
func decodeDocuments(e edits) (edits, bool) {
	if !hasParts[string](e) || slices.ContainsFunc(e.sides(), isScalar) {
		return edits{}, false
	}
	for _, s := range []*side{&e.shown.before, &e.shown.after, &e.now.before, &e.now.after} {
		document := decodeDocument(s.value)
		if document == nil {
			return edits{}, false
		}
		*s = wholeSide(document, nil, nil)
	}
	e.inDocument = true
	return e, true
}

// decodeDocument returns the JSON value in a string. It returns nil if there is none, or if
// decoding would hide a duplicate key or an invalid character.
func decodeDocument(v any) any {
	text, _ := v.(string)
	document, holds, _ := planjson.Inner(text)
	if !holds || !json.Valid([]byte(text)) { // Inner ignores more leading characters than JSON does
		return nil
	}
	return document
}
