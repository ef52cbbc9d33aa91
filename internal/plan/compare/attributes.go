package compare

import (
	"encoding/json"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// An AttributeEdit is one settable value that a change edits.
type AttributeEdit struct {
	Path      plan.Path // continues inside JSON documents, and ends before any key that may be secret
	Unknown   bool      // the new value is known only after the apply
	Sensitive bool

	Before, After any // nil if the value is sensitive
}

// ListEdits returns the settable values that a create, update or replacement edits. For a new object, it lists whole attributes.
// It leaves out the unknown attributes that the configuration leaves to the provider.
func ListEdits(p *plan.Plan, ch *plan.Change) []AttributeEdit {
	p = p.WithoutGuesses()
	l := editLister{coverage: coverage{comparison: comparison{first: p, second: p}}, replaces: ch.Action == plan.Replace}
	whole := newEdit(p.Settable(ch))
	if whole.after.isUnknown() {
		return []AttributeEdit{{Unknown: true}}
	}
	for _, step := range fieldSteps(whole.before, whole.after) {
		e := whole.at(step)
		// In an update, unknown tags are listed even if the resource does not set them, because they can come from the
		// provider's default tags.
		inheritsLabels := ch.Action == plan.Update && plan.IsLabelAttribute(step.Key)
		switch {
		case e.after.isUnknown() && l.isLeftToProvider(ch, step.Key) && !inheritsLabels:
		case ch.Action != plan.Create:
			l.walk(plan.Path{step}, e, false)
		case mark.Any(e.after.unknown) || !isEmpty(e.after.value):
			l.add(plan.Path{step}, e)
		}
	}
	return l.edits
}

type editLister struct {
	coverage
	replaces bool
	edits    []AttributeEdit
}

func (l *editLister) add(at plan.Path, e edit) {
	secret := e.before.isSensitive() || e.after.isSensitive() || l.hasSecret(e.after.value)
	listed := AttributeEdit{Path: at, Unknown: mark.Any(e.after.unknown), Sensitive: secret}
	if !secret {
		listed.Before = e.before.value
		listed.After = e.after.value
	}
	l.edits = append(l.edits, listed)
}

func (l *editLister) walk(at plan.Path, e edit, inDocument bool) {
	isElement := at[len(at)-1].Kind == plan.Index
	if !l.changes(e) || (!isElement && l.isRespelled(e, inDocument)) {
		return
	}
	isSecret := func(s side) bool { return mark.Fitted(s.sensitive, s.value) == true }
	if e.after.isUnknown() || isSecret(e.before) || isSecret(e.after) {
		l.add(at, e)
		return
	}
	if before, after := decodeDocument(e.before.value), decodeDocument(e.after.value); before != nil && after != nil {
		e = edit{wholeSide(before, nil, nil), wholeSide(after, nil, nil)}
		inDocument = true
	}

	steps, hasParts := listParts(e, isElement)
	if !hasParts {
		l.add(at, e)
	} else if slices.ContainsFunc(steps, func(step plan.Step) bool { return l.hasSecret(step.Key) }) {
		l.edits = append(l.edits, AttributeEdit{Path: at, Sensitive: true})
	} else {
		for _, step := range steps {
			l.walk(append(slices.Clip(at), step), e.at(step), inDocument)
		}
	}
}

// listParts returns the steps into two lists or two objects. A missing object counts as empty, so that a first tag is an edit
// of only that tag, unless the object is an element of a list.
func listParts(e edit, isElement bool) (steps []plan.Step, hasParts bool) {
	before, wasList := e.before.value.([]any)
	after, isList := e.after.value.([]any)
	if wasList && isList {
		for i := range max(len(before), listLength(after, e.after.unknown)) {
			steps = append(steps, plan.Step{Index: i, Kind: plan.Index})
		}
		return steps, true
	}
	isObject := func(s side) bool {
		_, found := s.value.(map[string]any)
		return found || (s.value == nil && !isElement)
	}
	steps = fieldSteps(e.before, e.after)
	return steps, len(steps) > 0 && isObject(e.before) && isObject(e.after)
}

// isRespelled reports whether both values say that something is not set. A provider stores a zero value for
// an unset argument, which the plan of a replacement has as null.
func (l *editLister) isRespelled(e edit, inDocument bool) bool {
	if mark.Any(e.after.unknown) || isWithheld(l.second, e.after) {
		return false
	}
	before := e.before.value
	isZero := before == "" || before == false || before == json.Number("0")
	if l.replaces && e.after.value == nil && (isZero || isEmpty(before)) {
		return true
	}
	return !inDocument && isEmpty(before) && isEmpty(e.after.value)
}

func isEmpty(v any) bool {
	list, isList := v.([]any)
	object, isObject := v.(map[string]any)
	return v == nil || (isList && len(list) == 0) || (isObject && len(object) == 0)
}
