package check

import (
	"bytes"
	"path"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// skipOwners are the keys below which checkov reads suppressions in a CloudFormation or ARM template.
var skipOwners = []string{"checkov", "bridgecrew", "cortex"}

// maxTemplateNodes limits the nodes that are visited through aliases, which can multiply.
const maxTemplateNodes = 1_000_000

// A metadataSkip is an entry such as `Metadata: checkov: skip: [{id: CKV_1}]`, which spans lines.
type metadataSkip struct {
	scope, id string
	line      int
	word      string // a word on that line, without which the entry silences nothing
}

type templateReader struct {
	lines   []string
	aliased int
	skips   []metadataSkip
}

// listMetadataSkips returns the suppressions in a YAML or JSON template.
func listMetadataSkips(name string, text []byte) []metadataSkip {
	if tfconfig.HasExtension(name) || !slices.Contains([]string{".yaml", ".yml", ".json", ".template"}, strings.ToLower(path.Ext(name))) ||
		!slices.ContainsFunc(skipOwners, func(owner string) bool { return bytes.Contains(text, []byte(owner)) }) {
		return nil
	}
	r := templateReader{lines: strings.Split(string(text), "\n")}
	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var document yaml.Node
		if decoder.Decode(&document) != nil {
			return r.skips
		}
		r.collectSkips(&document, nil, nil, nil)
	}
}

// collectSkips records the suppressions at or below node n, whose path is keys. owner is the key on that path that is
// in [skipOwners], or nil. followed holds the targets of the aliases that lead to n.
func (r *templateReader) collectSkips(n *yaml.Node, keys []string, owner *yaml.Node, followed []*yaml.Node) {
	if len(followed) > 0 {
		r.aliased++
		if r.aliased > maxTemplateNodes {
			return
		}
	}
	switch n.Kind {
	case yaml.AliasNode:
		if !slices.Contains(followed, n.Alias) {
			r.collectSkips(n.Alias, keys, owner, append(followed, n.Alias))
		}
	case yaml.ScalarNode:
		if owner != nil && keys[len(keys)-1] == "id" && n.Value != "" {
			r.addSkip(n, keys, owner)
		}
	case yaml.MappingNode:
		for pair := range slices.Chunk(n.Content, 2) {
			key, below := pair[0], owner
			if slices.Contains(skipOwners, key.Value) && len(keys) > 0 && (strings.EqualFold(keys[len(keys)-1], "metadata") || keys[len(keys)-1] == "<<") {
				below = key
			}
			r.collectSkips(pair[1], append(keys, key.Value), below, followed)
		}
	default:
		for i, item := range n.Content {
			// An ARM template has its resources in a list, so use the index as the key.
			if n.Kind == yaml.SequenceNode && owner == nil {
				r.collectSkips(item, append(keys, strconv.Itoa(i)), nil, followed)
			} else {
				r.collectSkips(item, keys, owner, followed)
			}
		}
	}
}

func (r *templateReader) addSkip(id *yaml.Node, keys []string, owner *yaml.Node) {
	// Fall back to the owner key's line, because the check ID may be escaped or span several lines.
	for _, n := range []*yaml.Node{id, owner} {
		if n.Line <= len(r.lines) && strings.Contains(r.lines[n.Line-1], n.Value) {
			r.skips = append(r.skips, metadataSkip{strings.Join(keys, "\n"), id.Value, n.Line, n.Value})
			return
		}
	}
}
