package web

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// loadedField is the hidden field with a form's values as of when its page was opened.
const loadedField = "loaded"

// An editor describes a form that edits a stored object. The page shows it with
// [server.openForm], and its handler saves with the context of [request.ifUnchanged].
type editor struct {
	action string      // the end of the path to which the form is submitted
	fields []editField // the fields that the user changes or relies on

	// read returns the values of the unedited form. It is nil for a new object, whose form starts with initial.
	read    func(*postgres.View) (url.Values, error)
	initial url.Values

	names map[string]string // display names of the IDs among the values, by ID
}

type editField struct {
	name, label string
	secretIf    string // the name of the checkbox that makes this field's value a secret
	list        listFormat
	hidden      bool // the user cannot edit it, but relies on it: a secret that the form replaces, or a disabled input
}

// An editForm is the state of a form that edits a stored object. The form's template must include the template
// "loaded".
type editForm struct {
	Rejected    bool
	Loaded      string
	Changes     []fieldChange // the changes that others have saved since the rejected form was opened
	LostSecrets bool          // the user has to enter a secret value again
	Input       form          // the submitted values, for the form fields that the editor does not manage
	values      url.Values
}

type fieldChange struct{ Label, Was, Now, Yours, Merged string }

// Get returns the value of an input.
func (f editForm) Get(name string) string { return f.values.Get(name) }

// Has reports whether a checkbox or option is selected.
func (f editForm) Has(name, value string) bool { return slices.Contains(f.values[name], value) }

// ifUnchanged returns a context in which an update fails if it would overwrite a change that
// the user has not seen. The comparison is part of the update's transaction.
func (r *request) ifUnchanged(e editor) context.Context {
	return control.WithPrecondition(r.ctx, func(v *postgres.View) error {
		current, err := e.read(v)
		if err != nil || len(r.changedFields(e, current)) == 0 {
			return err
		}
		return problem.New(api.Conflict, "nothing was saved, because of a change after you opened the page").
			WithHint("the form lists that change and keeps your input; check it and save again")
	})
}

// loadedValues returns the abridged values that the form showed when its page was opened, which the browser sends back
// in a hidden field. If they are missing or damaged, the stored values count as changed.
func (r *request) loadedValues() url.Values {
	values, _ := url.ParseQuery(r.PostForm.Get(loadedField))
	return values
}

// changedFields returns the fields whose stored values have changed since the page was opened. It omits a field if the
// user has submitted the same new value, as after a double click.
func (r *request) changedFields(e editor, current url.Values) (changed []editField) {
	loaded := r.loadedValues()
	for _, f := range e.fields {
		now := abridgeValues(current[f.name])
		if !slices.Equal(now, loaded[f.name]) && (f.hidden || !slices.Equal(now, abridgeValues(r.PostForm[f.name]))) {
			changed = append(changed, f)
		}
	}
	return changed
}

// openForm returns the stored values or, after any rejection, the user's input. Fields that the
// user has not edited then take their current values, so that saving again loses neither change.
func (s *server) openForm(r *request, e editor) (editForm, error) {
	current := e.initial
	if e.read != nil {
		err := s.control.View(r.ctx, func(v *postgres.View) (err error) {
			current, err = e.read(v)
			return err
		})
		if err != nil {
			return editForm{}, err
		}
	}
	form := editForm{Rejected: r.rejected != nil && strings.HasSuffix(r.URL.Path, e.action), values: url.Values{}}
	maps.Copy(form.values, current)
	loaded := url.Values{}
	for _, f := range e.fields {
		loaded[f.name] = abridgeValues(current[f.name])
	}
	form.Loaded = loaded.Encode()
	if form.Rejected {
		form.Input.Rejected, form.Input.values = true, r.PostForm
		r.mergeInput(e, current, &form)
	}
	return form, nil
}

func (r *request) mergeInput(e editor, current url.Values, form *editForm) {
	loaded, changed := r.loadedValues(), r.changedFields(e, current)
	for _, f := range e.fields {
		submitted := abridgeValues(r.PostForm[f.name])
		edited := !f.hidden && !slices.Equal(submitted, loaded[f.name])
		secret := f.secretIf != "" && (r.isChecked(f.secretIf) || current.Has(f.secretIf))
		stale := e.read != nil && slices.Contains(changed, f)
		switch {
		case f.hidden:
		case secret:
			form.LostSecrets = len(submitted) > 0 && (edited || !current.Has(f.secretIf))
			form.values.Del(f.name)
		case edited || !stale:
			form.values[f.name] = r.PostForm[f.name]
		}
		// Do not list a change to a stored secret here, because a separate hidden field reports that change.
		if !stale || secret && current.Has(f.secretIf) {
			continue
		}
		c := fieldChange{Label: f.label, Was: e.describeValues(loaded[f.name]), Now: e.describeValues(abridgeValues(current[f.name]))}
		merged, mergeable := f.list.merge(loaded[f.name], current[f.name], r.PostForm[f.name])
		switch {
		case secret:
			c.Was, c.Now = "sensitive", "sensitive"
		case edited && mergeable:
			form.values[f.name], c.Merged = merged, e.describeValues(abridgeValues(merged))
		case edited:
			c.Yours = e.describeValues(submitted)
		}
		form.Changes = append(form.Changes, c)
	}
}

const abridgedLength = 2000 // the number of characters that abridgeValues keeps of a long value

func isAbridged(value string) bool { return utf8.RuneCountInString(value) > abridgedLength }

// abridgeValues returns a field's non-empty values, sorted. A long value is cut short, and followed by its digest.
func abridgeValues(values []string) (abridged []string) {
	for _, value := range values {
		value = normaliseText(value)
		if head := fmt.Sprintf("%.*s", abridgedLength, value); len(head) < len(value) {
			value = fmt.Sprintf("%s… (%s)", head, shortFingerprint([]byte(value)))
		}
		if value != "" {
			abridged = append(abridged, value)
		}
	}
	slices.Sort(abridged)
	return abridged
}

func shortFingerprint(data []byte) string { return fmt.Sprintf("%.8x", sha256.Sum256(data)) }

func (e editor) describeValues(values []string) string {
	var texts []string
	for _, value := range values {
		texts = append(texts, cmp.Or(e.names[value], value))
	}
	return cmp.Or(strings.Join(texts, ", "), "not set")
}

// withChecks adds the checkboxes that are on to values.
func withChecks(values url.Values, boxes map[string]bool) url.Values {
	for name, on := range boxes {
		if on {
			values.Set(name, "on")
		}
	}
	return values
}
