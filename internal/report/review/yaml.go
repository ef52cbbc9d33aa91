package review

import (
	"errors"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// ordersMax limits how many different orders of keys are remembered for the mappings at one path of a YAML text.
const ordersMax = 32

// decodeYAMLChange decodes an old and a new YAML text, but only if a diff of their structures shows every difference that
// matters. Comments and the order of keys matter, because cloud-init and other programs act on them.
func decodeYAMLChange(before, after side) (old, next side, ok bool) {
	var readers []yamlReader
	old, next, ok = decodeBoth(func(text string) (any, bool) {
		r := yamlReader{orders: map[string][]string{}, quotes: map[string]yaml.Style{}}
		v, ok := r.readDocuments(text)
		readers = append(readers, r)
		return v, ok
	}, before, after)
	if !ok || compareSides(old, next, true) == equal {
		return old, next, false
	}
	was, is := readers[0], readers[1]
	oldText, newText := before.value.(string), after.value.(string)
	sameComments := slices.Equal(was.comments, is.comments) && (len(was.comments) == 0 || slices.Equal(anchorComments(oldText), anchorComments(newText)))
	return old, next, sameComments && !reordersKeys(was, is) && !changesQuotes(was, is) &&
		!changesLayout(oldText, newText, countNodes(old.value) == countNodes(next.value))
}

// anchorComments returns each comment of a YAML text, joined to the key on its line or else to the key of the previous line.
// A comment's place can matter: #cloud-config must come first.
func anchorComments(text string) (anchored []string) {
	previous := ""
	for line := range strings.Lines(text) {
		key, _, _ := strings.Cut(line, ":")
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			anchored = append(anchored, previous+"\x00"+line)
		} else if _, comment, found := strings.Cut(line, " #"); found {
			anchored = append(anchored, key+"\x00"+comment)
		}
		previous = key
	}
	return anchored
}

// changesQuotes reports whether an unchanged YAML scalar is quoted differently in the new text. That matters if a shell or a
// template reads the text, or if the text only looks like YAML.
func changesQuotes(old, next yamlReader) bool {
	for scalar, style := range next.quotes {
		if was, found := old.quotes[scalar]; found && was != style {
			return true
		}
	}
	return false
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

func (r rawScalar) String() string { return string(r) }

// A yamlReader converts YAML to plan values. It rejects aliases, tags and repeated keys.
type yamlReader struct {
	comments    []string
	orders      map[string][]string   // the distinct key lists of the mappings at each path
	quotes      map[string]yaml.Style // the quoting style of scalars, by path and value
	unsupported bool
}

func (r *yamlReader) readDocuments(text string) (any, bool) {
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
		documents = append(documents, r.convertNode(&node, ""))
	}
	for _, v := range documents {
		switch v.(type) {
		case map[string]any, []any:
		default:
			return nil, false // reject a document that is one scalar, because any script parses as such
		}
	}
	if len(documents) == 1 {
		return documents[0], !r.unsupported
	}
	r.comments = append(r.comments, "---") // this marker keeps several documents from comparing equal to one list
	return documents, len(documents) > 0 && !r.unsupported
}

func (r *yamlReader) convertNode(n *yaml.Node, path string) any {
	for _, comment := range []string{n.HeadComment, n.LineComment, n.FootComment} {
		if comment != "" {
			r.comments = append(r.comments, comment)
		}
	}
	r.unsupported = r.unsupported || n.Anchor != "" || n.Kind == yaml.AliasNode || n.Style&yaml.TaggedStyle != 0
	children := make([]any, len(n.Content))
	for i, child := range n.Content {
		if n.Kind == yaml.MappingNode && i%2 == 1 {
			children[i] = r.convertNode(child, path+"\x00"+n.Content[i-1].Value)
		} else {
			children[i] = r.convertNode(child, path)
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
			r.unsupported = r.unsupported || repeated || key.Kind != yaml.ScalarNode ||
				key.Style == 0 && strings.Contains(name, " ") // an unquoted key with a space suggests a script, as in "echo start: now"
			object[name], keys = children[i+1], append(keys, name)
		}
		if order := strings.Join(keys, "\x00"); len(r.orders[path]) < ordersMax && !slices.Contains(r.orders[path], order) {
			r.orders[path] = append(r.orders[path], order)
		}
		return object
	}
	// Record the quoting style only if the quotes are optional. For a scalar that needs quotes, the decoded value
	// already shows whether it has them.
	if !needsQuotes(n.Value) {
		r.quotes[path+"\x00"+n.Value] |= n.Style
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
