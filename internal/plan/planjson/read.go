package planjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"unicode"

	jsonv2 "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Read parses and validates one plan. Its errors are problems with a hint each, and quote no value
// of the plan.
//
// The text is walked once and never copied. Planned values, prior state and deferred actions are
// not kept: conceal is called with each value there that has sensitivity marks, and with the marks.
func Read(raw []byte, conceal func(value, marks any)) (*Plan, error) {
	if err := refuseText(raw); err != nil {
		return nil, err
	}
	r, p := newReader(raw), &Plan{}
	r.conceal = conceal
	seen, err := r.topLevel(p)
	if err != nil {
		return nil, explainSyntaxError(raw, err)
	}
	return p, refuseKind(seen, p.Errored)
}

// Parse reads a standalone JSON value, as strictly as a plan. The value is nil, bool, json.Number
// in the form of [Number], string, []any or map[string]any.
func Parse(text string) (any, error) {
	r := newReader([]byte(text))
	v, err := r.parseValue()
	if err == nil && r.hasTrailingData() {
		err = problem.New(api.Invalid, "more than one value")
	}
	return v, err
}

// Inner parses a plan string that itself contains a JSON object or list, such as an IAM policy. A
// string that looks like one but is malformed or has duplicate keys is an error. For other strings,
// holds is false.
func Inner(text string) (v any, holds bool, err error) {
	// Trim more leading characters than JSON allows, since a lenient service that receives the string would ignore them
	// too.
	text = strings.TrimLeftFunc(text, func(r rune) bool { return unicode.IsSpace(r) || r == '\ufeff' })
	if text == "" || text[0] != '{' && text[0] != '[' {
		return nil, false, nil
	}
	v, err = Parse(text)
	return v, err == nil, err
}

// Encode writes a value of a plan as one line of JSON with nothing escaped for
// HTML. A value that JSON cannot hold did not come from a plan.
func Encode(v any) []byte {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return []byte("null")
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// A reader walks the text of a plan once. It refuses duplicate names and invalid UTF-8 everywhere,
// including skipped values.
type reader struct {
	raw     []byte
	dec     *jsontext.Decoder
	conceal func(value, marks any)
	// names interns names by their quoted form. A large plan repeats a few hundred of them a million
	// times.
	names map[string]string
	// twin is the text of the last long object that was read, and twinValue its decoded value. If the next value has
	// the same text, as after often equals before, the two share one value, which halves their memory.
	twin      []byte
	twinValue any
}

func newReader(raw []byte) *reader {
	r := &reader{raw: raw, names: map[string]string{}}
	// The decoder reads a bytes.Buffer in place, and never writes to it. The custom unmarshalers also apply to nested
	// values. Type any needs its own unmarshaler, because the library would decode numbers as floats.
	r.dec = jsontext.NewDecoder(bytes.NewBuffer(raw), jsonv2.WithUnmarshalers(jsonv2.JoinUnmarshalers(
		jsonv2.UnmarshalFromFunc(func(_ *jsontext.Decoder, v *any) (err error) { *v, err = r.readValue(); return err }),
		jsonv2.UnmarshalFromFunc(func(_ *jsontext.Decoder, s *span) (err error) { *s, err = r.readSpan(); return err }),
		jsonv2.UnmarshalFromFunc(func(_ *jsontext.Decoder, _ *concealed) error { return r.readSensitiveObject() }),
		jsonv2.UnmarshalFromFunc(func(_ *jsontext.Decoder, o *typed) (err error) { *o, err = r.readTypedOutput(); return err }),
	)))
	return r
}

// topLevel reads the whole text and returns its top-level keys, including empty and null ones. They
// identify the kind of document.
func (r *reader) topLevel(p *Plan) (seen map[string]bool, err error) {
	if _, err := r.dec.ReadToken(); err != nil {
		return nil, err
	}
	seen, fields := map[string]bool{}, p.topLevelFields()
	for r.dec.PeekKind() != '}' {
		key, err := r.readName()
		if err != nil {
			return nil, err
		}
		seen[key] = true
		if into, ok := fields[key]; ok {
			err = jsonv2.UnmarshalDecode(r.dec, into)
		} else {
			err = r.dec.SkipValue()
		}
		if err == nil {
			err = refuseEarly(key, p.FormatVersion)
		}
		if err != nil {
			return nil, err
		}
	}
	if _, err = r.dec.ReadToken(); err == nil && r.hasTrailingData() {
		err = problem.New(api.Invalid, "unexpected text after the plan at offset %d", r.next()).
			WithHint("a plan is one JSON object; %s", Hint)
	}
	return seen, err
}

// readTypedOutput reads an output of a state.
func (r *reader) readTypedOutput() (typed, error) {
	var o struct {
		Value     span `json:"value"`
		Sensitive span `json:"sensitive"`
		Type      any  `json:"type"`
	}
	if err := jsonv2.UnmarshalDecode(r.dec, &o); err != nil {
		return typed{}, err
	}
	return typed{o.Type, o.Value, o.Sensitive}, r.collectSecrets(o.Value, o.Sensitive)
}

// readSensitiveObject reads a resource of a state, or an action.
func (r *reader) readSensitiveObject() error {
	var o struct {
		Values          span `json:"values"`
		SensitiveValues span `json:"sensitive_values"`
		Config          span `json:"config_values"`
		SensitiveConfig span `json:"config_sensitive"`
	}
	if err := jsonv2.UnmarshalDecode(r.dec, &o); err != nil {
		return err
	}
	return errors.Join(r.collectSecrets(o.Values, o.SensitiveValues), r.collectSecrets(o.Config, o.SensitiveConfig))
}

// collectSecrets passes on a value's sensitive parts. It decodes the value only if it has marks, which is
// rare.
func (r *reader) collectSecrets(value, sensitive span) error {
	if len(value) == 0 || !bytes.Contains(sensitive, []byte("true")) {
		return nil
	}
	v, err := Parse(string(value))
	if err != nil {
		return err
	}
	marks, err := Parse(string(sensitive))
	if err != nil {
		return err
	}
	r.conceal(v, marks)
	return nil
}

// A span is the validated JSON text of a value that will rarely be decoded.
type span []byte

func (r *reader) readSpan() (span, error) {
	v, err := r.dec.ReadValue()
	end := r.dec.InputOffset()
	return r.raw[end-int64(len(v)) : end], err
}

// readValue reads any value. In a no-op, like most changes of a large plan, before and after have the
// same text and share one value.
func (r *reader) readValue() (any, error) {
	start := r.next()
	if r.twin != nil && bytes.HasPrefix(r.raw[start:], r.twin) {
		return r.twinValue, r.dec.SkipValue()
	}
	v, err := r.parseValue()
	if err != nil {
		return nil, err
	}
	// Remember only objects for reuse. A later value is matched by prefix, which is safe only for text that marks its
	// own end: the number 1 is also a prefix of 12.
	if text := r.raw[start:r.dec.InputOffset()]; len(text) > 100 && text[0] == '{' {
		r.twin, r.twinValue = text, v
	}
	return v, nil
}

// parseValue reads a value token by token. Lists and objects are never nil, so that
// [] and {} are not taken for null.
func (r *reader) parseValue() (any, error) {
	tok, err := r.dec.ReadToken()
	if err != nil {
		return nil, err
	}
	switch tok.Kind() {
	case '{':
		object := map[string]any{}
		for r.dec.PeekKind() != '}' {
			name, err := r.readName()
			if err != nil {
				return nil, err
			}
			if object[name], err = r.parseValue(); err != nil {
				return nil, err
			}
		}
		_, err = r.dec.ReadToken()
		return object, err
	case '[':
		list := []any{}
		for r.dec.PeekKind() != ']' {
			v, err := r.parseValue()
			if err != nil {
				return nil, err
			}
			list = append(list, v)
		}
		_, err = r.dec.ReadToken()
		return list, err
	case '"':
		return tok.String(), nil
	case '0':
		return r.parseNumber(tok.String())
	case 't', 'f':
		return tok.Bool(), nil
	}
	return nil, nil
}

func (r *reader) parseNumber(text string) (any, error) {
	n, err := Number(text)
	if err != nil {
		return nil, problem.New(api.Invalid, "%s at %q", err.Error(), r.dec.StackPointer()).
			WithHint("the number may have been edited; %s", Hint)
	}
	return n, nil
}

// readName reads the name of a member. The decoder has checked that it is the only
// one of its object.
func (r *reader) readName() (string, error) {
	quoted, err := r.dec.ReadValue()
	if err != nil {
		return "", err
	}
	if s, ok := r.names[string(quoted)]; ok {
		return s, nil
	}
	plain, err := jsontext.AppendUnquote(nil, quoted)
	s := string(plain)
	r.names[string(quoted)] = s
	return s, err
}

// next returns the offset of the next value.
func (r *reader) next() int {
	i := int(r.dec.InputOffset())
	for i < len(r.raw) && bytes.IndexByte([]byte(" \t\r\n:,"), r.raw[i]) >= 0 {
		i++
	}
	return i
}

// hasTrailingData reports whether any input follows the value that was read.
func (r *reader) hasTrailingData() bool {
	return len(bytes.Trim(r.raw[r.dec.InputOffset():], " \t\r\n")) > 0
}
