package input

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Read parses and validates an input, so that tests can check built and handwritten ones.
func Read(raw []byte, b Bounds) (*Input, error) {
	limits, err := b.withDefaults()
	if err != nil {
		return nil, err
	}
	// Check the size before parsing, which bounds the size of the tree.
	if err := (Bounds{Bytes: len(raw)}).checkWithin(limits); err != nil {
		return nil, err
	}
	tree, err := planjson.Parse(string(raw))
	if err != nil {
		return nil, explainError(err)
	}
	if err := measureDocument(tree, len(raw)).checkWithin(limits); err != nil {
		return nil, err
	}
	d, err := decode(tree)
	if err != nil {
		return nil, err
	}
	c, err := contractOf(d.Version)
	if err != nil {
		return nil, err
	}
	if err := c.checkDocument(&d); err != nil {
		return nil, err
	}
	text, err := canonicalJSON(tree)
	if err != nil {
		return nil, err
	}
	return &Input{Contract: c, Document: d, Text: text, Digest: canonicalDigest(text)}, nil
}

// decode parses a document and compares it with its re-encoding. That detects unknown and missing
// fields without a second list of them, despite the leniency of encoding/json.
func decode(tree any) (api.PolicyInput, error) {
	var d api.PolicyInput
	text, err := json.Marshal(tree)
	if err != nil {
		return d, problem.New(api.Internal, "the policy input cannot be read again: %w", err)
	}
	dec := json.NewDecoder(bytes.NewReader(text))
	dec.UseNumber()
	if err := dec.Decode(&d); err != nil {
		return d, explainError(err)
	}
	reencoded, err := treeOf(&d)
	if err != nil {
		return d, err
	}
	if what := firstDifference(tree, reencoded, ""); what != "" {
		return d, problem.New(api.Invalid, "the policy input is malformed: %s", what).WithHint(hint)
	}
	return d, nil
}

// explainError describes a parse error. Unlike the libraries' messages, it does not quote the text.
func explainError(err error) error {
	var known *problem.Error
	var syntax *jsontext.SyntacticError
	var shape *json.UnmarshalTypeError
	message := "the policy input is not valid JSON"
	switch {
	case errors.Is(err, jsontext.ErrDuplicateName) && errors.As(err, &syntax):
		message = "the policy input has a duplicate key"
		if at := string(syntax.JSONPointer); strings.Count(at, "/") == 1 {
			message += ": " + plan.Quote(at[1:])
		}
	case errors.As(err, &syntax):
	case errors.As(err, &shape):
		kind, _, _ := strings.Cut(shape.Value, " ") // the rest may be the number itself
		message = "the policy input is malformed: a value of the wrong type, " + kind
		if shape.Field != "" {
			message += ", at " + shape.Field
		}
	case errors.As(err, &known): // its message has the path, whose keys may be anything
		message = "the policy input has a number beyond 1e99999, or trailing text"
	}
	return problem.New(api.Invalid, "%s", message).WithHint(hint)
}

func contractOf(version string) (Contract, error) {
	for _, c := range Contracts() {
		if c.InputVersion == version {
			return c, nil
		}
	}
	return Contract{}, problem.New(api.Invalid, "the policy input has unsupported version %q", version).
		WithHint("use %s or %s", Assize().InputVersion, Stackship().InputVersion)
}

// firstDifference names the first field at which got differs from its re-encoding, or returns "". It
// quotes no value, because a rejected document may hold secrets.
func firstDifference(got, want any, at string) string {
	switch g := got.(type) {
	case map[string]any:
		if w, ok := want.(map[string]any); ok {
			return differentMember(g, w, at)
		}
	case []any:
		if w, ok := want.([]any); ok && len(w) == len(g) {
			for i, e := range g {
				if what := firstDifference(e, w[i], fmt.Sprintf("%s[%d]", at, i)); what != "" {
					return what
				}
			}
			return ""
		}
	case nil:
		if want != nil {
			return at + " is null"
		}
		return ""
	default:
		if got == want {
			return ""
		}
	}
	return at + " has an unexpected value"
}

// differentMember compares members in order, so that the error is deterministic. Names are quoted
// because they may hold line breaks.
func differentMember(got, want map[string]any, at string) string {
	below := func(k string) string {
		if at == "" {
			return plan.Quote(k)
		}
		return at + "." + plan.Quote(k)
	}
	for _, k := range slices.Sorted(maps.Keys(got)) {
		if _, ok := want[k]; !ok && got[k] == nil {
			return below(k) + " is null, or unknown"
		} else if !ok {
			return below(k) + " is an unknown field, or one that is left out when it is empty"
		}
		if what := firstDifference(got[k], want[k], below(k)); what != "" {
			return what
		}
	}
	for _, k := range slices.Sorted(maps.Keys(want)) {
		if _, ok := got[k]; !ok {
			return below(k) + " is missing"
		}
	}
	return ""
}
