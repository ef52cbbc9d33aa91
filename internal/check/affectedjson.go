package check

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/assize-iac/assize/internal/lazy"
)

// jsonReference matches everything that may be a reference. Too many only make more results count.
var jsonReference = lazy.Regexp(`(?:(?:data|ephemeral)\.)?[\pL_][\pL\w-]*\.[\pL_][\pL\w-]*`)

// jsonBlocks holds the start of the objects' names and the number of their labels, by block type.
var jsonBlocks = map[string]struct {
	prefix string
	labels int
}{
	"resource": {"", 2}, "data": {"data.", 2}, "ephemeral": {"ephemeral.", 2}, "variable": {"var.", 1},
	"locals": {"local.", 1}, "output": {"output.", 1}, "module": {"module.", 1}, "provider": {"provider.", 1},
}

// addJSON adds the objects of a file in JSON syntax, each with the whole file as its position.
// It reports whether it understood all of the file.
func (m module) addJSON(name string, source []byte) bool {
	var blocks map[string]json.RawMessage
	if len(source) > MaxSourceSize || json.Unmarshal(source, &blocks) != nil {
		return false
	}
	delete(blocks, "//")
	at := position{name, Lines{1, bytes.Count(source, []byte("\n")) + 1}}
	for kind, body := range blocks {
		block, known := jsonBlocks[kind]
		if !known || !m.addJSONObjects(block.prefix, block.labels, body, at) {
			return false
		}
	}
	return true
}

func (m module) addJSONObjects(prefix string, labels int, body json.RawMessage, at position) bool {
	if labels == 0 {
		name := strings.TrimSuffix(prefix, ".")
		o := m.objects[name]
		o.text += string(body)
		unescaped := strings.NewReplacer(`\n`, " ", `\t`, " ").Replace(string(body))
		o.references = append(o.references, jsonReference().FindAllString(unescaped, -1)...)
		if strings.Contains(unescaped, "provider") {
			o.providers = append(o.providers, unescaped)
		}
		o.positions = append(o.positions, at)
		m.objects[name] = o
		return true
	}
	var members map[string]json.RawMessage
	if json.Unmarshal(body, &members) != nil {
		return false
	}
	for label, member := range members {
		if !m.addJSONObjects(prefix+label+".", labels-1, member, at) {
			return false
		}
	}
	return true
}
