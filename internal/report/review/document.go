package review

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/plan/planjson"
)

const (
	ordersMax  = 32      // key orders that are compared at one path of a YAML text
	base64Min  = 24      // characters; shorter words are often valid base64 by chance
	decodedMax = 1 << 20 // bytes of base64 or YAML; longer values are compared as text
)

// document writes strings that hold JSON, YAML, base64 or several lines, and reports whether it did.
func (d *differ) document(at position, op string, before, after side) bool {
	prefix := ""
	if old, next, ok := decodeBase64Sides(before, after); ok {
		if op == OpChange && old.value == next.value {
			at.note = joinNotes(at.note, "only its encoding changes")
			d.changedScalar(at, before, after)
			return true
		}
		at.note, at.decoded = joinNotes(at.note, compressionChange(before, after)), true
		prefix, before, after = "base64 ", old, next
	} else if isBase64(before) || isBase64(after) {
		return false // the other side is not, so each is written by itself
	}
	inside := at
	inside.inDocument = true
	if old, next, ok := decodeBoth(decodeJSON, before, after); ok {
		if op == OpChange && compareSides(old, next, true) == equal {
			d.add(at, Line{Op: op, New: note(prefix + "JSON"), Note: "only its formatting or key order changes"})
			d.omit(at.inner(), Line{New: note("2 equivalent texts")}, !d.secret(old.value), func(fold *differ) {
				fold.textLines(at.inner(), op, prefix, before, after, nil)
			})
			return true
		}
		if d.collection(inside, op, prefix+"JSON ", old, next) {
			return true
		}
		if d.hides(old, next) {
			d.hidden(at, op, old, next)
			return true
		}
	}
	if op == OpChange {
		if old, next, ok := decodeYAMLChange(before, after); ok && d.collection(inside, op, prefix+"YAML ", old, next) {
			return true
		}
	}
	multiline := func(s side) bool { return s.exists && strings.Contains(s.value.(string), "\n") }
	if prefix == "" && !multiline(before) && !multiline(after) {
		return false
	}
	d.textLines(at, op, prefix, before, after, nil)
	return true
}

// decodeBoth decodes each side that exists.
func decodeBoth(decode func(string) (any, bool), before, after side) (old, next side, ok bool) {
	sides := [2]side{before, after}
	for i, s := range sides {
		if !s.exists {
			continue
		}
		if sides[i].value, ok = decode(s.value.(string)); !ok {
			return before, after, false
		}
	}
	return sides[0], sides[1], true
}

func decodeJSON(text string) (any, bool) {
	v, ok, _ := planjson.Inner(text)
	if !ok {
		return nil, false
	}
	// Inner rejects repeated keys, but respells numbers, and 1.0 may differ from 1 for the reader.
	var exact any
	decoder := json.NewDecoder(strings.NewReader(text))
	if decoder.UseNumber(); decoder.Decode(&exact) == nil {
		return exact, true
	}
	return v, true
}

// decodeBase64 accepts only text of several lines or JSON, which may be compressed with
// gzip: user data, but not a token or a hash.
func decodeBase64(text string) (any, bool) {
	if len(text) < base64Min {
		return nil, false
	}
	return decodeAnyBase64(text)
}

// decodeBase64Sides also decodes a short text if the other side shows that the value is base64.
func decodeBase64Sides(before, after side) (old, next side, ok bool) {
	if !isBase64(before) && !isBase64(after) {
		return before, after, false
	}
	return decodeBoth(decodeAnyBase64, before, after)
}

func decodeAnyBase64(text string) (any, bool) {
	if len(text) > decodedMax {
		return nil, false
	}
	data, err := base64.StdEncoding.DecodeString(text)
	if err == nil && bytes.HasPrefix(data, []byte("\x1f\x8b")) {
		var plain io.Reader
		if plain, err = gzip.NewReader(bytes.NewReader(data)); err == nil {
			data, err = io.ReadAll(io.LimitReader(plain, decodedMax+1))
		}
	}
	binary := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	if err != nil || len(data) > decodedMax || !utf8.Valid(data) || bytes.ContainsFunc(data, binary) {
		return nil, false
	}
	_, isJSON := decodeJSON(string(data))
	return string(data), isJSON || bytes.Contains(data, []byte("\n"))
}

// compressionChange says if a new base64 text is gzip, or only one of two.
func compressionChange(before, after side) string {
	isGzip := func(s side) bool { return strings.HasPrefix(s.value.(string), "H4sI") }
	switch {
	case !before.exists && isGzip(after):
		return "compressed with gzip"
	case !before.exists || !after.exists || isGzip(before) == isGzip(after):
		return ""
	case isGzip(after):
		return "it becomes compressed with gzip"
	}
	return "it is no longer compressed with gzip"
}

func isBase64(s side) bool {
	text, _ := s.value.(string)
	_, ok := decodeBase64(text)
	return ok
}

// decodeYAMLChange decodes two YAML texts if their structure shows all that differs in
// meaning. Comments and the order of keys count, because cloud-init and others act on them.
func decodeYAMLChange(before, after side) (old, next side, ok bool) {
	var readers []yamlReader
	old, next, ok = decodeBoth(func(text string) (any, bool) {
		r := yamlReader{orders: map[string][]string{}}
		v, ok := r.read(text)
		readers = append(readers, r)
		return v, ok
	}, before, after)
	return old, next, ok && slices.Equal(readers[0].comments, readers[1].comments) && !reordersKeys(readers[0], readers[1]) &&
		compareSides(old, next, true) != equal && !changesLayout(before.value.(string), after.value.(string), countNodes(old.value) == countNodes(next.value))
}

// changesLayout reports whether line endings or line breaks differ. They matter if a text
// only looks like YAML, as HTTP headers do.
func changesLayout(old, next string, sameShape bool) bool {
	ending := func(text string) string { return text[len(strings.TrimRight(text, "\r\n")):] }
	return strings.Contains(old, "\r") != strings.Contains(next, "\r") || ending(old) != ending(next) ||
		sameShape && strings.Count(old, "\n") != strings.Count(next, "\n")
}

// reordersKeys reports whether a mapping has its keys in an order that no mapping at the same path had.
func reordersKeys(old, next yamlReader) bool {
	for path, orders := range next.orders {
		for _, order := range orders {
			if len(old.orders[path]) > 0 && !slices.ContainsFunc(old.orders[path], func(was string) bool { return sameOrder(was, order) }) {
				return true
			}
		}
	}
	return false
}

// sameOrder reports whether the keys that two lists share are in the same order in both.
func sameOrder(a, b string) bool {
	first, second := strings.Split(a, "\x00"), strings.Split(b, "\x00")
	first, _ = keepCommon(first, second)
	second, _ = keepCommon(second, first)
	return slices.Equal(first, second)
}

// A rawScalar is an unquoted YAML scalar whose type depends on the YAML version.
type rawScalar string

// A yamlReader converts YAML to plan values. It rejects aliases, tags and repeated keys.
type yamlReader struct {
	comments    []string
	orders      map[string][]string // the distinct key lists of the mappings at each path
	unsupported bool
}

func (r *yamlReader) read(text string) (any, bool) {
	if len(text) > decodedMax || !strings.Contains(text, "\n") {
		return nil, false
	}
	var documents []any
	for decoder := yaml.NewDecoder(strings.NewReader(text)); ; {
		var node yaml.Node
		if err := decoder.Decode(&node); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, false
		}
		documents = append(documents, r.convert(&node, ""))
	}
	for _, v := range documents {
		switch v.(type) {
		case map[string]any, []any:
		default:
			return nil, false // any script is a valid YAML scalar
		}
	}
	if len(documents) == 1 {
		return documents[0], !r.unsupported
	}
	r.comments = append(r.comments, "---") // several documents are not one list
	return documents, len(documents) > 0 && !r.unsupported
}

func (r *yamlReader) convert(n *yaml.Node, path string) any {
	for _, comment := range []string{n.HeadComment, n.LineComment, n.FootComment} {
		if comment != "" {
			r.comments = append(r.comments, comment)
		}
	}
	r.unsupported = r.unsupported || n.Anchor != "" || n.Kind == yaml.AliasNode || n.Style&yaml.TaggedStyle != 0
	children := make([]any, len(n.Content))
	for i, child := range n.Content {
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			children[i] = r.convert(child, path+"\x00"+n.Content[i-1].Value)
		} else {
			children[i] = r.convert(child, path)
		}
	}
	switch n.Kind {
	case yaml.DocumentNode:
		return children[0]
	case yaml.SequenceNode:
		return children
	case yaml.MappingNode:
		object, keys := map[string]any{}, []string{}
		for i := 0; i < len(children); i += 2 {
			key := n.Content[i]
			name := key.Value
			if key.Style != 0 && needsQuotes(name) {
				name = "'" + name + "'"
			}
			_, repeated := object[name]
			r.unsupported = r.unsupported || repeated || key.Kind != yaml.ScalarNode
			object[name], keys = children[i+1], append(keys, name)
		}
		if order := strings.Join(keys, "\x00"); len(r.orders[path]) < ordersMax && !slices.Contains(r.orders[path], order) {
			r.orders[path] = append(r.orders[path], order)
		}
		return object
	}
	return yamlScalar(n)
}

func yamlScalar(n *yaml.Node) any {
	switch {
	case n.Style != 0:
		return n.Value
	case n.Value == "":
		return nil
	case n.Tag != "!!str", needsQuotes(n.Value):
		return rawScalar(n.Value)
	}
	return n.Value
}

// needsQuotes reports whether some YAML version reads an unquoted text as another type,
// such as 22:22 in base 60.
func needsQuotes(text string) bool {
	return strings.IndexAny(text, "0123456789+-.") == 0 ||
		slices.Contains([]string{"y", "n", "yes", "no", "on", "off", "true", "false", "null", "~"}, strings.ToLower(text))
}
