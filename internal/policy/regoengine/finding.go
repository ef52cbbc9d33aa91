package regoengine

import (
	"encoding/json"
	"maps"

	"github.com/assize-iac/assize/api"
)

// parseFinding reads one element of a rule: a string, or an object with a string msg
// (docs/concepts/policy.md#rego). conftest drops every other element and takes an empty message for
// a pass: the intended denial would be silently lost.
func (r rule) parseFinding(element any) (api.Finding, error) {
	f := api.Finding{Engine: api.Rego, Rule: r.id(), Level: r.level}
	switch e := element.(type) {
	case string:
		f.Message = e
	case map[string]any:
		msg, ok := e["msg"].(string)
		if !ok {
			return f, evaluationError("%s contains an object without a string msg (%s)", r.id(), formatPosition(r.at)).
				WithHint(`results are strings, or objects such as {"msg": msg, "address": rc.address}`)
		}
		f.Message = msg
		attachDetails(&f, e)
	default:
		return f, evaluationError("%s contains %s instead of a message (%s)", r.id(), kindOf(e), formatPosition(r.at)).
			WithHint(`results are strings, or objects such as {"msg": msg, "address": rc.address}`)
	}
	if f.Message == "" {
		return f, evaluationError("%s contains an empty message (%s)", r.id(), formatPosition(r.at)).
			WithHint("describe the violation; conftest counts an empty message as a pass")
	}
	return f, nil
}

// attachDetails moves the known fields from the result to the finding; the rest, conftest's metadata,
// stays as details. The fields may also be in a nested object, as in results made for Gatekeeper;
// they are copied from there, so that details stay as written. A non-string field, such as a
// numeric address, is treated as metadata.
func attachDetails(f *api.Finding, result map[string]any) {
	rest := maps.Clone(result)
	delete(rest, "msg")
	if loc, ok := rest["_loc"].(map[string]any); ok {
		f.Positions = readPosition(loc)
	}
	delete(rest, "_loc")
	fields := map[string]*string{"rule": &f.Rule, "address": &f.Address, "deposed": &f.Deposed}
	for _, nested := range []string{"_details", "details"} {
		inner, _ := rest[nested].(map[string]any)
		for name, field := range fields {
			if text, ok := inner[name].(string); ok && text != "" {
				*field = text
			}
		}
	}
	for name, field := range fields {
		if text, ok := rest[name].(string); ok && text != "" {
			*field = text
			delete(rest, name)
		}
	}
	if len(rest) > 0 {
		f.Details = rest
	}
}

// readPosition reads the file and line that a policy attaches to a result for conftest to show. conftest reserves that
// field, so it is never part of the metadata, even when it is malformed.
func readPosition(loc map[string]any) []string {
	file, _ := loc["file"].(string)
	line, _ := loc["line"].(json.Number)
	switch {
	case file != "" && line != "":
		return []string{file + ":" + string(line)}
	case file != "":
		return []string{file}
	}
	return nil
}

// kindOf names a value's type without quoting the value, which may come from the plan.
func kindOf(v any) string {
	switch v.(type) {
	case nil:
		return "null"
	case bool:
		return "a boolean"
	case json.Number:
		return "a number"
	case string:
		return "a string"
	case map[string]any:
		return "an object"
	}
	return "a list"
}
