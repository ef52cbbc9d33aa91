// Package decision validates the result of a decision policy and converts it into
// findings (docs/reference/decision.md).
package decision

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Limits of a decision. Strings are measured in characters. The contract specifies the first group,
// and only requires that details be bounded.
const (
	MaxFindings = 500
	MaxID       = 128
	MaxTitle    = 160
	MaxMessage  = 4_000
	MaxAddress  = 512
	MaxBytes    = 2 << 20 // of the whole decision as JSON

	MaxDetailsDepth = 8        // objects and lists inside each other, details itself included
	MaxDetailsKeys  = 64       // keys of any one object
	MaxDetailsItems = 256      // elements of any one list
	MaxDetailsBytes = 16 << 10 // of one finding's details as JSON
)

// Read returns the findings of a decision, in its order; each is a deny whose
// rule is the finding's id. Values are those of JSON: nil, bool, json.Number,
// string, []any and map[string]any. Errors are invalid, or too_large for a
// bound.
func Read(decision any) ([]api.Finding, error) {
	object, ok := decision.(map[string]any)
	if !ok {
		return nil, malformedError("it must be an object")
	}
	// Check for invalid UTF-8 first: JSON encoding replaces the invalid bytes, so two different decisions could look
	// the same.
	if !isText(decision) {
		return nil, malformedError("it contains invalid UTF-8")
	}
	list, ok := object["findings"].([]any)
	if !ok {
		return nil, malformedError("findings is missing or not a list")
	}
	if len(object) > 1 {
		return nil, malformedError("it has an unknown field other than findings")
	}
	if jsonSize(decision) > MaxBytes {
		return nil, tooLarge("it is larger than %d MiB", MaxBytes>>20)
	}
	return readAll(list)
}

// CheckCount returns an error if more than MaxFindings findings remain after exceptions.
func CheckCount(findings []api.Finding) error {
	remaining := 0
	for _, f := range findings {
		if !f.Excepted {
			remaining++
		}
	}
	if remaining > MaxFindings {
		return tooLarge("it has more than %d findings without an exception", MaxFindings)
	}
	return nil
}

func readAll(list []any) ([]api.Finding, error) {
	findings := make([]api.Finding, 0, len(list))
	first := map[string]int{}
	for i, element := range list {
		f, err := readFinding(fmt.Sprintf("findings[%d]", i), element)
		if err != nil {
			return nil, err
		}
		if j, twice := first[f.Rule]; twice {
			return nil, malformedError("findings[%d] repeats the id of findings[%d]", i, j)
		}
		first[f.Rule] = i
		findings = append(findings, f)
	}
	return findings, nil
}

// readFinding parses the finding at the path at.
func readFinding(at string, element any) (api.Finding, error) {
	f := api.Finding{Level: api.Deny}
	object, ok := element.(map[string]any)
	if !ok {
		return f, malformedError("%s must be an object", at)
	}
	known := 0
	for _, field := range []struct {
		name        string
		into        *string
		least, most int
		required    bool
	}{
		{"id", &f.Rule, 1, MaxID, true},
		{"title", &f.Title, 0, MaxTitle, true},
		{"message", &f.Message, 1, MaxMessage, true},
		{"resource_address", &f.Address, 0, MaxAddress, false},
	} {
		value, there := object[field.name]
		text, isString := value.(string)
		length := utf8.RuneCountInString(text)
		switch {
		case !there && !field.required:
			continue
		case !isString:
			return f, malformedError("%s.%s is missing or not a string", at, field.name)
		case length < field.least:
			return f, malformedError("%s.%s is empty", at, field.name)
		case length > field.most:
			return f, tooLarge("%s.%s is longer than %d characters", at, field.name, field.most)
		}
		*field.into = text
		known++
	}
	if value, there := object["details"]; there {
		if f.Details, ok = value.(map[string]any); !ok {
			return f, malformedError("%s.details must be an object", at)
		}
		if err := checkDetails(at+".details", f.Details); err != nil {
			return f, err
		}
		known++
	}
	if len(object) > known {
		return f, malformedError("%s has an unknown field", at)
	}
	return f, nil
}

func checkDetails(at string, details map[string]any) error {
	if err := checkShape(at, details, 1); err != nil {
		return err
	}
	if jsonSize(details) > MaxDetailsBytes {
		return tooLarge("%s is larger than %d KiB", at, MaxDetailsBytes>>10)
	}
	return nil
}

// checkShape validates v recursively, down to the depth limit.
func checkShape(at string, v any, depth int) error {
	var below []any
	switch v := v.(type) {
	case map[string]any:
		if len(v) > MaxDetailsKeys {
			return tooLarge("%s has an object with more than %d keys", at, MaxDetailsKeys)
		}
		for _, k := range slices.Sorted(maps.Keys(v)) { // sorted, so that the error is deterministic
			below = append(below, v[k])
		}
	case []any:
		if len(v) > MaxDetailsItems {
			return tooLarge("%s has a list with more than %d elements", at, MaxDetailsItems)
		}
		below = v
	default:
		return nil
	}
	if depth > MaxDetailsDepth {
		return tooLarge("%s has more than %d levels of nesting", at, MaxDetailsDepth)
	}
	for _, e := range below {
		if err := checkShape(at, e, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// isText reports whether every string and key in v is valid UTF-8. Policies can produce invalid
// strings, for example with base64.decode.
func isText(v any) bool {
	switch v := v.(type) {
	case string:
		return utf8.ValidString(v)
	case []any:
		for _, e := range v {
			if !isText(e) {
				return false
			}
		}
	case map[string]any:
		for k, e := range v {
			if !utf8.ValidString(k) || !isText(e) {
				return false
			}
		}
	}
	return true
}

// jsonSize returns the size of v as JSON without HTML escaping. A value that cannot be encoded exceeds
// every limit.
func jsonSize(v any) int {
	var text bytes.Buffer
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return MaxBytes + 1
	}
	return text.Len() - 1 // without the line break that the encoder appends
}

const hint = "docs/reference/decision.md lists the fields and bounds of a decision; `assize policy schema decision` prints its JSON Schema"

// ErrorPrefix begins the error of a policy that yields no decision.
const ErrorPrefix = "could not evaluate: "

// ErrorCause returns a policy's error without [ErrorPrefix], for a line that already says as much. The error cannot
// be stored in parts, because the digest of a verdict covers all its fields.
func ErrorCause(text string) string { return strings.TrimPrefix(text, ErrorPrefix) }

func malformedError(format string, args ...any) error {
	return problem.New(api.Invalid, ErrorPrefix+"the decision is malformed: "+format, args...).WithHint(hint)
}

func tooLarge(format string, args ...any) error {
	return problem.New(api.TooLarge, ErrorPrefix+"the decision is too large: "+format, args...).
		WithHint("report each violation once, with a short message; " + hint)
}
