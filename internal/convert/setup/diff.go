package setup

import (
	"cmp"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/aymanbagabas/go-udiff"
	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// diffFile returns a patch that adds a proposed file's settings to the checkout, or "" if it has them.
// It also returns the result of that patch.
func (d *draft) diffFile(f File) (patch string, patched []byte) {
	if !f.Exists {
		return udiff.Unified("/dev/null", patchName("b/"+f.Path), "", string(f.Data)), f.Data
	}

	data, err := d.readFile(f.Path)
	present, merged := string(data), ""
	if err == nil {
		merged, err = mergeSettings(f, present)
	}
	if err != nil {
		d.review.add("cannot be read, so the difference leaves it out; `assize init --dry-run` prints the proposed settings", f.Path)
		return "", nil
	}

	if merged != present && holdsSecret(present) {
		d.review.add("differs but may hold a secret, so the difference leaves it out; `assize init --dry-run` prints the proposed settings", f.Path)
		return "", nil
	}
	return udiff.Unified(patchName("a/"+f.Path), patchName("b/"+f.Path), present, merged), []byte(merged)
}

// patchName quotes a path that could break a patch's header.
func patchName(name string) string {
	if quoted := strconv.Quote(name); quoted != `"`+name+`"` {
		return quoted
	}
	return name
}

// assignedName matches the name of an environment variable or a backend setting.
var assignedName = lazy.Regexp(`\b([A-Z]\w*)["']?:|(\w+)=`)

func holdsSecret(text string) bool {
	return slices.ContainsFunc(assignedName().FindAllStringSubmatch(text, -1), func(m []string) bool { return settings.IsSecret(m[1]+m[2]) || m[2] == "conn_str" })
}

// mergeSettings returns present with the proposed settings that it lacks. It keeps every value and comment.
func mergeSettings(proposed File, present string) (string, error) {
	original := strings.ReplaceAll(strings.TrimPrefix(present, "\ufeff"), "\r\n", "\n")
	own, ownErr := parseYAML(proposed.Path, []byte(original))
	theirs, err := parseYAML(proposed.Path, proposed.Data)
	var doc yaml.Node
	if err := cmp.Or(ownErr, err, yaml.Unmarshal([]byte(original), &doc)); err != nil {
		return "", err
	}
	dropComments(theirs)

	text := original
	if own.Line == 0 { // the existing file has only comments
		text = strings.TrimLeft(strings.TrimSuffix(text, "\n")+"\n", "\n") + encodeYAML(theirs)
	} else if mergeMappings(doc.Content[0], theirs) {
		text = restoreBlankLines(original, encodeYAML(&doc))
	}
	for line := range strings.Lines(string(proposed.Data)) {
		if strings.HasPrefix(line, repo.ConvertedMarker("")) && !strings.Contains(text, strings.TrimSpace(line)) {
			text = line + text
		}
	}

	if text == original {
		return present, nil
	}
	if strings.Contains(present, "\r\n") {
		text = strings.ReplaceAll(text, "\n", "\r\n")
	}
	return text, nil
}

// mergeMappings adds the missing keys to own, and reports whether it changed. A value that differs becomes a comment.
func mergeMappings(own, proposed *yaml.Node) (changed bool) {
	var values map[string]any // decoded, so that it includes the keys that YAML merge keys add
	_ = own.Decode(&values)   // cannot fail: parseYAML has already decoded this node

	for pair := range slices.Chunk(proposed.Content, 2) {
		name, next := pair[0].Value, pair[1]
		if value, isSet := values[name]; !isSet {
			own.Content, changed = append(own.Content, pair...), true
			continue
		} else if reflect.DeepEqual(value, decodeValue(next)) {
			continue
		}

		key, value := own.Content[0], new(yaml.Node)
		for entry := range slices.Chunk(own.Content, 2) {
			if entry[0].Value == name {
				key, value = entry[0], entry[1]
			}
		}
		extensible := value.Kind == next.Kind && value.Anchor == ""
		switch {
		case extensible && value.Kind == yaml.MappingNode:
			changed = mergeMappings(value, next) || changed
		case extensible && slices.Contains([]string{"after", "aliases", "depends_on", "include", "watch"}, name):
			missing := findMissingItems(value, next)
			value.Content, changed = append(value.Content, missing...), changed || len(missing) > 0
		case extensible && slices.Contains([]string{"checks", "exclude", "policies"}, name) && len(findMissingItems(value, next)) == 0:
		default:
			next.Style |= yaml.FlowStyle
			comment := "# `assize init` proposes " + name + ": " + strings.Join(strings.Fields(encodeYAML(next)), " ")
			if !strings.Contains(key.HeadComment, comment) {
				key.HeadComment, changed = strings.TrimSpace(key.HeadComment+"\n"+comment), true
			}
		}
	}

	if changed && own.Style == yaml.FlowStyle { // comments need lines of their own
		first := own.Content[0]
		first.HeadComment = strings.TrimSpace(own.LineComment + "\n" + first.HeadComment)
		own.Style, own.LineComment = 0, ""
	}
	return changed
}

func findMissingItems(own, proposed *yaml.Node) []*yaml.Node {
	items, _ := decodeValue(own).([]any)
	return slices.DeleteFunc(slices.Clone(proposed.Content), func(n *yaml.Node) bool {
		wanted := decodeValue(n)
		return slices.ContainsFunc(items, func(item any) bool { return reflect.DeepEqual(item, wanted) })
	})
}

func decodeValue(n *yaml.Node) (value any) {
	_ = n.Decode(&value) // cannot fail: parseYAML has already decoded this node
	return value
}

func dropComments(n *yaml.Node) {
	n.HeadComment, n.LineComment, n.FootComment = "", "", ""
	for _, child := range n.Content {
		dropComments(child)
	}
}

// restoreBlankLines puts back the blank lines between top-level sections, which the encoder drops.
func restoreBlankLines(original, encoded string) string {
	var b strings.Builder
	previous := "\n"
	for line := range strings.Lines(encoded) {
		key := strings.SplitAfter(line, ":")[0]
		if previous != "\n" && line[0] != ' ' && line != "\n" && strings.Contains(original, "\n\n"+key) {
			b.WriteString("\n")
		}
		b.WriteString(line)
		previous = line
	}
	return b.String()
}
