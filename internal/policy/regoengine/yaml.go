package regoengine

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/support/textfile"
)

// legacyBooleans are booleans in YAML 1.1 and strings in YAML 1.2.
var legacyBooleans = map[string]bool{
	"y": true, "Y": true, "yes": true, "Yes": true, "YES": true, "on": true, "On": true, "ON": true,
	"n": false, "N": false, "no": false, "No": false, "NO": false, "off": false, "Off": false, "OFF": false,
}

// rewriteLegacyBooleans returns the documents in a YAML file with their YAML 1.1
// boolean values spelt true or false, and a description of each replaced word.
func rewriteLegacyBooleans(f policy.File) (docs [][]byte, replaced []string, err error) {
	var rewrite func(*yaml.Node)
	rewrite = func(n *yaml.Node) {
		if value, ok := legacyBooleans[n.Value]; ok && n.Kind == yaml.ScalarNode && n.Style == 0 {
			replaced = append(replaced, fmt.Sprintf("%s (%s:%d:%d)", n.Value, f.Name, n.Line, n.Column))
			n.Tag, n.Value = "!!bool", strconv.FormatBool(value)
		}
		for i, child := range n.Content {
			if n.Kind != yaml.MappingNode || i%2 == 1 {
				rewrite(child)
			}
		}
	}
	for dec := yaml.NewDecoder(bytes.NewReader(f.Data)); ; {
		var node yaml.Node
		if err := dec.Decode(&node); errors.Is(err, io.EOF) {
			return docs, replaced, nil
		} else if err != nil {
			return nil, nil, err
		}
		rewrite(&node)
		text, err := yaml.Marshal(&node)
		if err != nil {
			return nil, nil, err
		}
		docs = append(docs, text)
	}
}

// legacyReading returns data files as YAML 1.1 reads them, and the words that differ.
func legacyReading(files []policy.File) (legacy []policy.File, words []string, err error) {
	legacy = slices.Clone(files)
	for i, f := range files {
		if text, err := textfile.ToUTF8(f.Data); err == nil && json.Valid(text) {
			continue
		}
		docs, replaced, err := rewriteLegacyBooleans(f)
		if err != nil {
			return nil, nil, evaluationError("data file %s: %v", f.Name, err)
		}
		if len(replaced) > 0 {
			legacy[i].Data, words = docs[0], append(words, replaced...)
		}
	}
	return legacy, words, nil
}

func ambiguousYAML(words []string) error {
	return evaluationError("ambiguous YAML value, a boolean in YAML 1.1 and a string in YAML 1.2: %s", strings.Join(capList(words, "%d more"), ", ")).
		WithHint("write true or false for a boolean, or quote the word for a string")
}
