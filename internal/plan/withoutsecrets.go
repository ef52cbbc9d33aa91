package plan

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/secret"
)

// valueFields maps each field of a plan's JSON that holds a user's value to the field beside it that has its marks.
var valueFields = map[string]string{
	"before": "before_sensitive", "after": "after_sensitive", "values": "sensitive_values", "config_values": "config_sensitive",
	"value": "sensitive", "default": "sensitive", "constant_value": "",
	"importing": "", "identity": "", "before_identity": "", "after_identity": "", "generated_config": "",
}

// WithoutSecrets returns the plan's JSON with a placeholder for each secret, for a policy's fixture
// (docs/reference/testing.md#add-a-fixture). Equal secrets get equal placeholders, and every value keeps its type.
func (p *Plan) WithoutSecrets() ([]byte, error) {
	decoder := json.NewDecoder(bytes.NewReader(p.Raw))
	decoder.UseNumber()
	var document map[string]any
	if err := decoder.Decode(&document); err != nil {
		return nil, err
	}

	// A view of the plan omits the prior state and the configuration, so nothing has searched them yet.
	guesser := secret.NewGuesser()
	visitValues("", document, func(name string, v, _ any) any {
		guesser.Search(name, v)
		return v
	})
	configuration := objectField(document, "configuration")
	for _, logins := range []any{objectField(configuration, "provider_config"), document["variables"]} {
		visitNamed(logins, func(name string, v, _ any) any {
			guesser.SearchLogin(name, v)
			return v
		})
	}
	variables, _ := document["variables"].(map[string]any)

	r := &secretReplacer{placeholders: map[string]string{}}
	r.secrets = secret.Union([]secret.Set{p.allSecrets, p.secrets, guesser.Found.Index()})
	r.distinctive = r.secrets.Distinctive()
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if variable, is := variables[name].(map[string]any); is && p.config.Variables[name].Sensitive {
			variable["value"] = r.replaceValue(variable["value"], true)
		}
	}
	visitValues("", document, func(_ string, v, marks any) any { return r.replaceValue(v, marks) })

	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	err := encoder.Encode(r.replaceCopies(document))
	return out.Bytes(), err
}

// namedParts are the objects of a plan's JSON whose keys are names from the configuration, and not fields of the format.
var namedParts = []string{"variables", "outputs", "output_changes", "expressions", "module_calls", "provider_config"}

// markFields are the fields of a plan's JSON that have the shape of a value, and hold only marks.
var markFields = []string{"before_sensitive", "after_sensitive", "after_unknown", "sensitive_values", "config_sensitive", "config_unknown"}

// A valueVisitor returns the replacement of a user's value, which has a name and marks.
type valueVisitor func(name string, v, marks any) any

// visitValues replaces each value of a user in a part of a plan's JSON, in a fixed order. name is the key of the part.
func visitValues(name string, part any, replace valueVisitor) {
	if list, isList := part.([]any); isList {
		for _, element := range list {
			visitValues(name, element, replace)
		}
	}
	object, _ := part.(map[string]any)
	for _, key := range slices.Sorted(maps.Keys(object)) {
		marks, isValue := valueFields[key]
		isState := key == "values" && name == "prior_state"
		switch {
		case isValue && !isState:
			object[key] = replace(name, object[key], object[marks])
		case slices.Contains(namedParts, key):
			visitNamed(object[key], replace)
		case !slices.Contains(markFields, key):
			visitValues(key, object[key], replace)
		}
	}
}

// visitNamed is [visitValues] for one of the namedParts.
func visitNamed(part any, replace valueVisitor) {
	named, _ := part.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(named)) {
		visitValues(name, named[name], replace)
	}
}

// A secretReplacer replaces the secrets in one plan.
type secretReplacer struct {
	secrets      secret.Set
	distinctive  secret.Set        // the secrets that cannot be a word of the plan's format by chance
	placeholders map[string]string // by secret, and by placeholder, so that none is replaced again
}

// replaceValue returns a user's value without the parts that are marked, and without the secrets in its other parts.
func (r *secretReplacer) replaceValue(v, marks any) any {
	marks = mark.Fitted(marks, v)
	below := func(step Step) any {
		if marks == true {
			return true
		}
		return marksBelow(marks, step)
	}
	switch v := v.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			v[key] = r.replaceValue(v[key], below(Step{Key: key}))
		}
	case []any:
		for i := range v {
			v[i] = r.replaceValue(v[i], below(Step{Index: i, Kind: Index}))
		}
	case string:
		return r.replaceText(v, marks == true)
	case json.Number:
		if marks == true || r.secrets.In(v) {
			return json.Number("0")
		}
	case bool:
		return v && marks != true
	}
	return v
}

func (r *secretReplacer) replaceText(text string, isMarked bool) string {
	if text == "" || r.placeholders[text] == text {
		return text
	}
	redacted := r.secrets.Redact(text)
	isWhole := redacted != text && redacted == r.secrets.Marker()
	if !isMarked && !isWhole {
		return redacted
	}
	if r.placeholders[text] == "" {
		placeholder := fmt.Sprintf("REDACTED-%d", len(r.placeholders)/2+1)
		r.placeholders[text] = placeholder
		r.placeholders[placeholder] = placeholder
	}
	return r.placeholders[text]
}

// replaceCopies redacts the secrets in all other texts of a part of the plan, such as keys, addresses and messages.
func (r *secretReplacer) replaceCopies(part any) any {
	switch part := part.(type) {
	case map[string]any:
		out := make(map[string]any, len(part))
		for _, key := range slices.Sorted(maps.Keys(part)) {
			out[r.distinctive.Redact(key)] = r.replaceCopies(part[key])
		}
		return out
	case []any:
		for i := range part {
			part[i] = r.replaceCopies(part[i])
		}
	case string:
		return r.distinctive.Redact(part)
	}
	return part
}
