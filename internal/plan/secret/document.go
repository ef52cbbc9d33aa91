package secret

import (
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file finds the members of a text: JSON, YAML, or settings such as those of .env, INI and connection strings.

const (
	// documentMax is the size, in bytes, up to which a text other than JSON is split into members.
	documentMax = 1 << 20
	// nestingMax limits the depth of YAML, and of texts inside texts.
	nestingMax = 32
)

// parseMembers returns the members of a text as decoded JSON, or nil if it has none. complete is false if the members
// come from single lines of a text whose format is unknown.
func parseMembers(text string) (members any, complete bool) {
	if inner, holds, _ := planjson.Inner(text); holds {
		return inner, true
	}
	if len(text) > documentMax || !strings.ContainsAny(strings.TrimRight(text, "=\r\n"), ":=") {
		return nil, false
	}
	text = strings.TrimPrefix(text, "\ufeff")
	if documents := parseYAML(text); documents != nil {
		return documents, true
	}
	if settings := parseSettings(text); settings != nil {
		return settings, false
	}
	return nil, false
}

// parseYAML returns the documents of a YAML text, or nil unless each is a mapping or a sequence. Almost any text is a
// YAML scalar.
func parseYAML(text string) (documents []any) {
	if !strings.Contains(text, ": ") && !strings.Contains(text, ":\n") && !strings.Contains(text, ":\r") {
		return nil
	}
	decoder := yaml.NewDecoder(strings.NewReader(text))
	for {
		// A Node keeps the spelling of scalars, and expands no alias.
		var document yaml.Node
		err := decoder.Decode(&document)
		if errors.Is(err, io.EOF) {
			return documents
		}
		if err != nil {
			return nil
		}
		for _, root := range document.Content {
			if root.Tag == "!!null" {
				continue
			}
			if !isCollection(root) {
				return nil
			}
			documents = append(documents, convertNode(root, 0))
		}
	}
}

var settingKey = lazy.Regexp(`^[\w./:@-]+$`)

// isCollection reports whether a document is meant as YAML. A script or a .env file with a colon and a space in one of
// its lines is a mapping too, but has other characters in its key.
func isCollection(root *yaml.Node) bool {
	if root.Kind != yaml.MappingNode {
		return root.Kind == yaml.SequenceNode
	}
	for i := 0; i < len(root.Content); i += 2 {
		key := root.Content[i]
		if key.Style == 0 && key.Value != "<<" && !settingKey().MatchString(key.Value) {
			return false
		}
	}
	return true
}

func convertNode(node *yaml.Node, depth int) any {
	switch {
	case depth > nestingMax:
		return nil
	case node.Kind == yaml.AliasNode && node.Alias.Kind == yaml.ScalarNode:
		return convertScalar(node.Alias.Value) // the alias may be under a more telling name than its anchor
	case node.Kind == yaml.ScalarNode:
		return convertScalar(node.Value)
	case node.Kind == yaml.SequenceNode:
		var list []any
		for _, element := range node.Content {
			list = append(list, convertNode(element, depth+1))
		}
		return list
	case node.Kind == yaml.MappingNode:
		object := map[string]any{}
		for i := 0; i+1 < len(node.Content); i += 2 {
			addMember(object, node.Content[i].Value, convertNode(node.Content[i+1], depth+1))
		}
		return object
	}
	return nil
}

// addMember keeps every value of a repeated key, because programs differ in which of them counts.
func addMember(object map[string]any, key string, value any) {
	switch earlier := object[key].(type) {
	case nil:
		object[key] = value
	case []any:
		object[key] = append(earlier, value)
	default:
		object[key] = []any{earlier, value}
	}
}

var (
	// switchWord matches the spellings of Booleans and null in settings.
	switchWord = lazy.Regexp(`(?i)^(true|false|null|none)$`)
	// shellExpansion matches a value that is only a variable or a command. A generated password can start with $ too.
	shellExpansion = lazy.Regexp(`^\$([{(]|[A-Z_][A-Z0-9_]*$)`)
)

// convertScalar returns nil for a value that would hide nothing if it were masked.
func convertScalar(text string) any {
	if len(strings.TrimSpace(text)) < headLen || switchWord().MatchString(text) || shellExpansion().MatchString(text) {
		return nil
	}
	if number, err := planjson.Number(text); err == nil && string(number) == text {
		return json.Number(text)
	}
	return text
}

const quotedText = `"(?:[^"\\]|\\.)*"|'[^']*'`

var (
	// lineSetting matches a setting that starts a line. Its value is quoted, or is the rest of the line.
	lineSetting = lazy.Regexp(`(?m)^[ \t]*(?:export +|- )?"?([A-Za-z_][\w.-]*)"?[ \t]*(?:=|: )[ \t]*(` + quotedText + `|[^\r\n]*)`)
	// inlineSetting matches one of several settings in a line, as in a connection string, a query or a command.
	inlineSetting = lazy.Regexp(`[\s;&?,]-{0,2}([A-Za-z_][\w.-]*)=(` + quotedText + `|[^\s;&"']+)`)
	// spacedSetting matches a setting that ends only at a space, as a password with & or ; does in a command.
	spacedSetting = lazy.Regexp(`\s-{0,2}([A-Za-z_][\w.-]*)=([^\s"']+)`)
	// nextSetting matches the start of a further setting or a comment in a line.
	nextSetting = lazy.Regexp(`[\s;&][A-Za-z_][\w. -]*=|\s#|;$`)
)

// parseSettings returns the names and values that a text assigns, or nil.
func parseSettings(text string) map[string]any {
	settings := map[string]any{}
	add := func(key, value string) {
		for _, spelling := range unquoteSetting(strings.TrimSpace(value)) {
			if scalar := convertScalar(spelling); scalar != nil {
				addMember(settings, key, scalar)
			}
		}
	}
	for _, match := range lineSetting().FindAllStringSubmatch(text, -1) {
		key, value := match[1], match[2]
		if end := nextSetting().FindStringIndex(value); end != nil && !isQuoted(value) {
			add(key, value[:end[0]])
			// Formats differ in where a value ends, so a password is also taken to the end of its line.
			if !namesCredential(key) {
				continue
			}
		}
		add(key, value)
	}
	for _, match := range inlineSetting().FindAllStringSubmatch(text, -1) {
		add(match[1], match[2])
	}
	for _, match := range spacedSetting().FindAllStringSubmatch(text, -1) {
		if namesCredential(match[1]) {
			add(match[1], match[2])
		}
	}
	if len(settings) == 0 {
		return nil
	}
	return settings
}

func isQuoted(value string) bool {
	return len(value) >= 2 && (value[0] == '"' || value[0] == '\'') && value[len(value)-1] == value[0]
}

// unquoteSetting returns the values that a setting may stand for: formats differ in whether they have escapes.
func unquoteSetting(value string) []string {
	if !isQuoted(value) {
		return []string{value}
	}
	bare := value[1 : len(value)-1]
	if unescaped, err := strconv.Unquote(value); err == nil && unescaped != bare {
		return []string{bare, unescaped}
	}
	return []string{bare}
}
