package statediff

import (
	"bytes"
	"io"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/state"
)

// Copies are the secret texts that a state holds without a mark.
type Copies struct {
	// Lasting texts stay secret in later states, which can keep a copy after the variable or the marked original has
	// changed. They are the values of sensitive variables, and the credentials among Marked.
	Lasting []string
	// Marked texts have a mark somewhere in the state, and occur in an output that has none.
	Marked []string
}

// FindCopies searches a state and its outputs for the values of variables, and the outputs for the state's own secrets.
// It holds one resource in memory at a time, and skips whatever does not have the shape of format version 4.
func FindCopies(r io.Reader, outputs []state.Output, variables secret.Collector) (Copies, error) {
	f := finder{variables: variables.Index(), secrets: Secrets{Marked: secret.Collector{}, isSecretName: map[string]bool{}}}
	f.secrets.Provenance.Outputs = map[string][]string{}
	if err := f.readState(newDecoder(r)); err != nil {
		return Copies{}, err
	}

	var unmarked []any
	for _, o := range outputs {
		value := decodeOutput(o)
		f.secrets.Marked.MarkedAs(o.Name, value, o.Sensitive)
		f.found = append(f.found, f.variables.Find(value)...)
		if !o.Sensitive {
			unmarked = append(unmarked, value)
		}
	}
	// A state marks every member of a sensitive variable, even a host.
	marked := f.secrets.Marked.ExceptPublic(variables.IsPlain).Index()
	marked = marked.Distinctive()
	copies := Copies{Marked: sortUnique(marked.Find(unmarked))}
	for _, text := range copies.Marked {
		if marked.IsCredential(text) {
			f.found = append(f.found, text)
		}
	}
	copies.Lasting = sortUnique(f.found)
	return copies, nil
}

// MarkOutputs marks the outputs that hold one of the secrets as sensitive.
func MarkOutputs(outputs []state.Output, secrets secret.Collector) {
	set := secrets.Index()
	for i, o := range outputs {
		outputs[i].Sensitive = o.Sensitive || len(set.Find(decodeOutput(o))) > 0
	}
}

// decodeOutput returns nil for an output without a value.
func decodeOutput(o state.Output) (value any) {
	_ = unmarshalExact(o.Value, &value) // a value has been validated as JSON when it was stored
	return value
}

type finder struct {
	variables secret.Set
	found     []string // the variables' texts that have occurred
	secrets   Secrets
}

func newDecoder(r io.Reader) *jsontext.Decoder {
	return jsontext.NewDecoder(r, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
}

func (f *finder) readState(d *jsontext.Decoder) error {
	if _, err := d.ReadToken(); err != nil {
		return err
	}
	for d.PeekKind() != '}' {
		name, err := d.ReadToken()
		if err != nil {
			return err
		}
		if name.String() == "resources" && d.PeekKind() == '[' {
			err = f.readResources(d)
		} else {
			err = d.SkipValue()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (f *finder) readResources(d *jsontext.Decoder) error {
	if _, err := d.ReadToken(); err != nil {
		return err
	}
	for d.PeekKind() != ']' {
		raw, err := d.ReadValue()
		if err != nil {
			return err
		}
		var r rawResource
		if json.Unmarshal(raw, &r, jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true)) != nil {
			continue
		}
		for _, instance := range r.Instances {
			f.findVariables(instance)
			_ = f.secrets.addInstance(r.header(), instance) // no tool can read the marks of a malformed instance either
		}
	}
	_, err := d.ReadToken()
	return err
}

func (f *finder) findVariables(instance []byte) {
	if f.variables.Empty() {
		return
	}
	d := newDecoder(bytes.NewBuffer(instance))
	for token, err := d.ReadToken(); err == nil; token, err = d.ReadToken() {
		if kind := token.Kind(); kind != '"' && kind != '0' {
			continue
		}
		if found := f.variables.Find(token.String()); len(found) > 0 {
			f.found = sortUnique(append(f.found, found...))
		}
	}
}

func sortUnique(texts []string) []string {
	slices.Sort(texts)
	return slices.Compact(texts)
}
