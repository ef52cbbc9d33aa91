package unitmarks

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"maps"

	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

// A dependency's sensitive output can also reach a plan without an input: through a generate block or a
// hook, or from the state of a unit that no longer uses the output. Such copies are found by their value.

type copyMarker struct{ secrets secret.Set }

func newCopyMarker(secrets []string) *copyMarker {
	collected := secret.Collector{}
	for _, text := range secrets {
		collected.Uncommon(text)
	}
	return &copyMarker{collected.Index()}
}

// markChange marks as sensitive each string that contains a secret, in the before and after values of a change.
func (m *copyMarker) markChange(text []byte) []byte {
	if m.secrets.Empty() {
		return text
	}
	var change map[string]any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&change) != nil {
		return text
	}
	for _, side := range []string{"before", "after"} {
		found := false
		marks := markStrings(change[side], change[side+"_sensitive"], func(value string) bool {
			holds := m.holdsSecret(value)
			found = found || holds
			return holds
		})
		if found {
			text = setMember(text, side+"_sensitive", marks)
		}
	}
	return text
}

func (m *copyMarker) holdsSecret(value string) bool {
	if m.secrets.In(value) {
		return true
	}
	decoded, err := base64.StdEncoding.DecodeString(value)
	return err == nil && m.secrets.In(string(decoded))
}

// markParts marks as sensitive the strings and numbers in the given parts of a change's before and after
// values. An output's unknown value is marked too, because the result of the apply shows that value.
func markParts(text []byte, parts []rootmodule.Part, isOutput bool) []byte {
	var change valueChange
	if len(parts) == 0 || json.Unmarshal(text, &change) != nil {
		return text
	}
	before := change.BeforeSensitive
	after := change.AfterSensitive
	isSet := func(leaf any) bool { return leaf != "" }
	for _, part := range parts {
		before = markLeaves(change.Before, before, part, isSet)
		after = markLeaves(change.After, after, part, isSet)
	}
	if isOutput && mark.Any(change.AfterUnknown) {
		after = true
	}
	for name, marks := range map[string]any{"before_sensitive": before, "after_sensitive": after} {
		if mark.Any(marks) {
			text = setMember(text, name, marks)
		}
	}
	return text
}

// markStrings returns the sensitivity marks of a value, with a new mark for each string that selects accepts.
func markStrings(value, marks any, selects func(string) bool) any {
	return markLeaves(value, marks, nil, func(leaf any) bool {
		text, isString := leaf.(string)
		return isString && selects(text)
	})
}

// markLeaves returns the sensitivity marks of a value, with a new mark for each string or number
// that selects accepts. part limits the search to one attribute path; nil means the whole value.
func markLeaves(value, marks any, part rootmodule.Part, selects func(leaf any) bool) any {
	if marks = mark.Fitted(marks, value); marks == true {
		return true
	}
	switch value := value.(type) {
	case string, float64:
		return selects(value)
	case map[string]any:
		all := map[string]any{}
		existing, _ := marks.(map[string]any)
		// Existing marks are copied first, because an unknown attribute can have a mark although it is absent from
		// value.
		maps.Copy(all, existing)
		for name, item := range value {
			if len(part) == 0 || part[0] == name {
				all[name] = markLeaves(item, existing[name], part[min(1, len(part)):], selects)
			}
		}
		return all
	case []any:
		existing := make([]any, len(value))
		if list, ok := marks.([]any); ok {
			copy(existing, list)
		}
		for i, item := range value {
			existing[i] = markLeaves(item, existing[i], part, selects)
		}
		return existing
	}
	if mark.Any(marks) {
		return marks
	}
	return false
}
