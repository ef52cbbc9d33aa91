package strict

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// readYAML reads a file that holds one YAML document. The library only parses the syntax, because it would round
// 9007199254740993 and read 0777 as octal. This package resolves plain scalars from their written text, by the core schema of
// YAML 1.2, in which yes and no are strings.
func readYAML(src []byte) (Node, error) {
	dec := yaml.NewDecoder(bytes.NewReader(src))
	var first, second yaml.Node
	switch err := dec.Decode(&first); {
	case errors.Is(err, io.EOF):
		return Node{}, &parseError{line: 1, column: 1, message: "the file is empty", empty: true}
	case err != nil:
		return Node{}, notYAML(err)
	}
	switch err := dec.Decode(&second); {
	case err == nil:
		return Node{}, parseErrorAt(second.Content[0], "multiple YAML documents are not supported")
	case !errors.Is(err, io.EOF):
		return Node{}, notYAML(err)
	}
	c := converter{open: map[*yaml.Node]bool{}}
	return c.convertNode(first.Content[0])
}

// notYAML converts an error of the YAML library to a parseError. It takes the line number from the error's text, because the
// library has no field for the line and reports no column.
func notYAML(err error) error {
	line, message := 1, strings.TrimPrefix(err.Error(), "yaml: ")
	if n, _ := fmt.Sscanf(message, "line %d:", &line); n == 1 {
		_, message, _ = strings.Cut(message, ": ")
	}
	return &parseError{line: line, column: 1, message: "not YAML: " + message}
}

func parseErrorAt(y *yaml.Node, format string, args ...any) *parseError {
	return &parseError{line: y.Line, column: y.Column, message: fmt.Sprintf(format, args...)}
}

// Aliases can make a small file huge, so their total expansion is limited.
const (
	maxAliasValues = 100_000
	maxAliasBytes  = 16 << 20
)

// A converter turns a YAML tree into nodes, expanding aliases and merge keys.
type converter struct {
	open          map[*yaml.Node]bool // the anchors that are being expanded, to detect cycles
	values, bytes int                 // the number and size of the values that aliases have produced so far
}

func (c *converter) convertNode(y *yaml.Node) (Node, error) {
	if y.Style&yaml.TaggedStyle != 0 {
		return Node{}, parseErrorAt(y, "YAML tags are not supported; remove %s, and quote the value if it is a string", Cut(y.Tag))
	}
	if len(c.open) > 0 {
		c.values++
		c.bytes += len(y.Value)
		if c.values > maxAliasValues || c.bytes > maxAliasBytes {
			return Node{}, parseErrorAt(y, "aliases expand to more than %d values or %d MiB; use fewer nested aliases", maxAliasValues, maxAliasBytes>>20)
		}
	}
	switch y.Kind {
	case yaml.AliasNode:
		return c.expandAlias(y)
	case yaml.MappingNode:
		return c.convertMapping(y)
	case yaml.ScalarNode:
		return fromScalar(y)
	}
	n := Node{Kind: List, Line: y.Line, Column: y.Column}
	for _, item := range y.Content {
		v, err := c.convertNode(item)
		if err != nil {
			return Node{}, err
		}
		n.Items = append(n.Items, v)
	}
	return n, nil
}

// expandAlias returns a copy of the anchored value, positioned at the alias.
func (c *converter) expandAlias(alias *yaml.Node) (Node, error) {
	if c.open[alias.Alias] {
		return Node{}, parseErrorAt(alias, "alias *%s refers to a value that contains it", Cut(alias.Value))
	}
	c.open[alias.Alias] = true
	defer delete(c.open, alias.Alias)
	n, err := c.convertNode(alias.Alias)
	n.Line, n.Column = alias.Line, alias.Column
	return n, err
}

func (c *converter) convertMapping(y *yaml.Node) (Node, error) {
	n := Node{Kind: Object, Line: y.Line, Column: y.Column}
	var merged []Node
	for i := 0; i+1 < len(y.Content); i += 2 {
		key, err := c.convertNode(y.Content[i])
		if err != nil {
			return Node{}, err
		}
		if key.Kind != Text {
			return Node{}, parseErrorAt(y.Content[i], "a key is %s, want a string; put it in quotes", key.Kind)
		}
		value, err := c.convertNode(y.Content[i+1])
		switch {
		case err != nil:
			return Node{}, err
		case y.Content[i].Tag != "!!merge":
			n.Members = append(n.Members, Member{Key: key, Value: value})
		case merged != nil:
			return Node{}, parseErrorAt(y.Content[i], "duplicate merge key; write <<: [*first, *second]")
		case value.Kind == List:
			merged = value.Items
		default:
			merged = []Node{value}
		}
	}
	return mergeMembers(n, merged)
}

// mergeMembers implements YAML's merge key: it adds the members of sources that the object n lacks, and earlier sources win. A
// key that one source repeats stays repeated, so that the loader reports it.
func mergeMembers(n Node, sources []Node) (Node, error) {
	taken, indexed := map[string]bool{}, 0
	for _, source := range sources {
		if source.Kind != Object {
			return Node{}, &parseError{line: source.Line, column: source.Column, message: fmt.Sprintf("<< merges %s, want an object or a list of objects", source.Kind)}
		}
		for ; indexed < len(n.Members); indexed++ {
			taken[n.Members[indexed].Key.Text] = true
		}
		for _, m := range source.Members {
			if !taken[m.Key.Text] {
				n.Members = append(n.Members, m)
			}
		}
	}
	return n, nil
}

// These patterns classify plain YAML scalars. A number has JSON syntax. A lookalike is any other text that the core schema of
// YAML 1.2 or YAML 1.1 reads as a number, and the two may disagree: 0777 is 777 in YAML 1.2, and 511 in YAML 1.1.
var (
	jsonNumber = lazy.Regexp(`^-?(0|[1-9][0-9]*)(\.[0-9]+)?([eE][-+]?[0-9]+)?$`)
	lookalike  = lazy.Regexp(`^[-+]?(\.?[0-9][0-9_]*(\.[0-9_]*)?([eE][-+]?[0-9]+)?|0o[0-7_]+|0x[0-9a-fA-F_]+|0b[01_]+|\.(inf|Inf|INF))$|^\.(nan|NaN|NAN)$`)
)

func fromScalar(y *yaml.Node) (Node, error) {
	n := Node{Kind: Text, Text: y.Value, Line: y.Line, Column: y.Column}
	if y.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle|yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
		return n, nil
	}
	switch {
	case y.Value == "", y.Value == "~", y.Value == "null", y.Value == "Null", y.Value == "NULL":
		n.Kind = Null
	case y.Value == "true", y.Value == "True", y.Value == "TRUE":
		n.Kind, n.Truth = Boolean, true
	case y.Value == "false", y.Value == "False", y.Value == "FALSE":
		n.Kind = Boolean
	case jsonNumber().MatchString(y.Value):
		n.Kind = Number
	case lookalike().MatchString(y.Value):
		return Node{}, parseErrorAt(y, "%s is an ambiguous number; write a plain decimal number, or put it in quotes", y.Value)
	}
	return n, nil
}
