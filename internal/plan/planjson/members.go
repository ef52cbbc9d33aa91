package planjson

import (
	"bytes"

	"github.com/go-json-experiment/json/jsontext"
)

// A Member locates one member of an object, or element of a list, in its text.
type Member struct {
	Name  string // "" in a list
	Start int    // the offset just after the previous member, so at the comma if there is one
	Value int
	End   int
}

// Members returns the members of the JSON object or list in text.
func Members(text []byte) (out []Member, err error) {
	dec := jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true))
	isObject := dec.PeekKind() == '{'
	if _, err := dec.ReadToken(); err != nil {
		return nil, err
	}
	for dec.PeekKind() != '}' && dec.PeekKind() != ']' {
		m := Member{Start: int(dec.InputOffset())}
		if isObject {
			name, err := dec.ReadToken()
			if err != nil {
				return nil, err
			}
			m.Name = name.String()
		}
		value, err := dec.ReadValue()
		if err != nil {
			return nil, err
		}
		m.End = int(dec.InputOffset())
		m.Value = m.End - len(value)
		out = append(out, m)
	}
	return out, nil
}
