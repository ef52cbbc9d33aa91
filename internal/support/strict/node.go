package strict

import (
	"bytes"
	"encoding/json"
	"errors"
	"strings"
	"unicode/utf8"
)

// A Node is one value of a file with its position. JSON and YAML are read into the same nodes, so
// that one loader is strict about both. Nothing is interpreted yet: duplicate members are kept so
// that they can be reported, and numbers are text.
type Node struct {
	Kind    Kind
	Text    string // the value of a string, or a number as it is written
	Truth   bool   // the value of a boolean
	Items   []Node
	Members []Member // in the order of the file, duplicates included
	Line    int      // counted from 1
	Column  int      // counted from 1, in characters
}

// A Member is one field of an object.
type Member struct {
	Key   Node // always a string node
	Value Node
}

// A Kind is one of the six JSON types.
type Kind int

// These kinds are the JSON types. The zero Kind is Null.
const (
	Null Kind = iota
	Boolean
	Number
	Text
	List
	Object
)

// String names a kind for messages.
func (k Kind) String() string {
	return [...]string{"null", "a boolean", "a number", "a string", "a list", "an object"}[k]
}

// A parseError is a JSON or YAML parse error.
type parseError struct {
	line, column int
	message      string
	empty        bool // the file has no content
}

func (e *parseError) Error() string { return e.message }

// readJSON reads a file that holds one JSON value. It does not use the YAML parser, although JSON is nearly a subset of YAML:
// that parser would accept comments and unquoted text in a .json file, and refuses the surrogate pairs with which many tools
// write emoji. The standard decoder reports where each token ends, which is enough to compute positions.
func readJSON(src []byte) (Node, error) {
	var probe json.RawMessage
	if err := json.Unmarshal(src, &probe); err != nil {
		return Node{}, notJSON(src, err)
	}
	dec := json.NewDecoder(bytes.NewReader(src))
	dec.UseNumber() // keeps 9007199254740993 exact
	r := jsonReader{src: src, dec: dec, line: 1, column: 1}
	return r.readValue(), nil
}

func notJSON(src []byte, err error) error {
	line, column := 1, 1
	if e, ok := errors.AsType[*json.SyntaxError](err); ok {
		// SyntaxError.Offset counts the bytes read, including the offending byte.
		line, column = advancePosition(1, 1, src[:max(0, min(int(e.Offset)-1, len(src)))])
	}
	return &parseError{line: line, column: column, message: "not JSON: " + err.Error()}
}

// A jsonReader reads text that is known to be valid JSON, so that none of its
// steps can fail.
type jsonReader struct {
	src          []byte
	dec          *json.Decoder
	offset       int // the byte offset to which line and column refer; it only moves forward
	line, column int
}

// next returns the next token and a node positioned at its start.
func (r *jsonReader) next() (json.Token, Node) {
	start := int(r.dec.InputOffset())
	start += len(r.src[start:]) - len(bytes.TrimLeft(r.src[start:], " \t\r\n,:"))
	r.line, r.column = advancePosition(r.line, r.column, r.src[r.offset:start])
	r.offset = start
	tok, _ := r.dec.Token()
	return tok, Node{Line: r.line, Column: r.column}
}

func (r *jsonReader) readValue() Node {
	tok, n := r.next()
	switch tok := tok.(type) {
	case bool:
		n.Kind, n.Truth = Boolean, tok
	case json.Number:
		n.Kind, n.Text = Number, tok.String()
	case string:
		n.Kind, n.Text = Text, tok
	case json.Delim:
		n.Kind = List
		if tok == '{' {
			n.Kind = Object
		}
		for r.dec.More() {
			if n.Kind == List {
				n.Items = append(n.Items, r.readValue())
				continue
			}
			key := r.readValue()
			n.Members = append(n.Members, Member{Key: key, Value: r.readValue()})
		}
		r.next() // the closing delimiter
	}
	return n
}

// advancePosition moves a position past src.
func advancePosition(line, column int, src []byte) (int, int) {
	if n := bytes.Count(src, []byte{'\n'}); n > 0 {
		line += n
		column = 1
		src = src[bytes.LastIndexByte(src, '\n')+1:]
	}
	return line, column + utf8.RuneCount(src)
}

// checkEncoding returns an error if src is empty or is not UTF-8. A decoder would silently replace a broken character, and a
// value with the replacement would then never match.
func checkEncoding(src []byte) error {
	if !utf8.Valid(src) {
		at := bytes.IndexFunc(src, func(r rune) bool { return r == utf8.RuneError })
		line, column := advancePosition(1, 1, src[:at])
		return &parseError{line: line, column: column, message: "the file is not UTF-8"}
	}
	if strings.TrimSpace(string(src)) == "" {
		return &parseError{line: 1, column: 1, message: "the file is empty", empty: true}
	}
	return nil
}
