//go:build integration

package compat

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// verifySurface checks that observe still finds every fact in a file of the latest release. With -record it first replaces the file.
func verifySurface(t *testing.T, file string, observe func(*session, facts)) {
	t.Parallel()
	path := filepath.Join("testdata/interfaces", file)
	f := facts{}
	observe(newSession(t), f)
	if *record != "" {
		f.save(t, path)
	}
	f.verify(t, path)
}

func TestCommands(t *testing.T) {
	verifySurface(t, "commands.txt", func(s *session, f facts) { addCommand(s, f, "") })
}

var flagLine = regexp.MustCompile(`^  (?:(-\w), |    )(--[\w-]+)( \S)?`)

// addCommand records a command, its flags and its subcommands from their help.
func addCommand(s *session, f facts, command string) {
	_, usage, _ := strings.Cut(s.runAssize(command+" --help"), "\nUsage:\n")
	if !strings.HasPrefix(usage, "  assize"+command) {
		return // a help topic, or a word that is not a command and shows its parent's help
	}
	f.add("assize%s", command)
	if first, _, hasTopics := strings.Cut(usage, "\nMore commands"); hasTopics {
		_, flags, _ := strings.Cut(usage, "\nFlags:\n")
		usage = first[:strings.Index(first, "Common commands:")] + s.runAssize("help all") + "Flags:\n" + flags
	}
	section := "Usage:"
	for line := range strings.Lines(usage) {
		words := strings.Fields(line)
		switch m := flagLine.FindStringSubmatch(line); {
		case len(words) == 0:
		case line[0] != ' ':
			section = strings.TrimSpace(line)
		case m != nil:
			value := ""
			if m[3] != "" {
				value = "VALUE"
			}
			f.add("assize%s %s %s", command, m[2], value)
			if m[1] != "" {
				f.add("assize%s %s is %s", command, m[1], m[2])
			}
		case section == "Usage:", section == "Aliases:", section == "Examples:", strings.HasSuffix(section, "Flags:"):
		case words[0] != "help":
			addCommand(s, f, command+" "+words[0])
		}
	}
}

// TestConfiguration covers configuration keys, the rules schema and environment variables.
func TestConfiguration(t *testing.T) {
	verifySurface(t, "configuration.txt", func(s *session, f facts) {
		for _, file := range []string{"assize.yaml", ".assize.yaml"} {
			addSchema(f, file+" ", decodeAll(s.t, s.runAssize("config schema "+file))[0], true)
		}
		addSchema(f, "rules ", decodeAll(s.t, s.runAssize("policy schema rules"))[0], true)
		// The warning about an unknown variable lists the known ones.
		s.setenv("ASSIZE_0=unknown")
		_, warning := s.exec(0, binary, "version")
		for _, name := range regexp.MustCompile(`\b(ASSIZE|DATABASE)_[A-Z_]+`).FindAllString(warning+s.runAssize("server --help"), -1) {
			f.add("variable %s", name)
		}
	})
}

// TestRoutes covers the native API. Package tfc tests the Terraform Cloud routes.
func TestRoutes(t *testing.T) {
	verifySurface(t, "routes.txt", func(s *session, f facts) {
		s.startServer(postgrestest.Empty(s.t), "--insecure-http")
		for _, path := range []string{"/healthz", "/readyz", "/metrics"} {
			s.adminRequest(200, "GET", path, "")
		}
		f.addFields(s.t, "discovery", s.adminRequest(200, "GET", "/.well-known/terraform.json", ""))
		var doc map[string]any
		must(s.t, yaml.Unmarshal([]byte(s.adminRequest(200, "GET", "/openapi.yaml", "")), &doc))
		for name, schema := range objectAt(doc, "components", "schemas") {
			addSchema(f, "schema "+name, schema, false)
		}
		for path, methods := range objectAt(doc, "paths") {
			for method, operation := range objectAt(methods) {
				addOperation(f, strings.ToUpper(method)+" "+path, objectAt(operation))
			}
		}
	})
}

func addOperation(f facts, route string, operation map[string]any) {
	f.add("%s", route)
	for _, p := range asList(operation["parameters"]) {
		p := objectAt(p)
		name := fmt.Sprint(p["in"], ":", p["name"])
		addSchema(f, route+" "+name, p["schema"], true)
		if p["required"] == true {
			f.add("requires %s in %s", name, route)
		}
	}
	if objectAt(operation, "requestBody")["required"] == true {
		f.add("requires a body in %s", route)
	}
	for _, content := range objectAt(operation, "requestBody", "content") {
		addSchema(f, route+" body", objectAt(content, "schema"), true)
	}
	for status, response := range objectAt(operation, "responses") {
		f.add("%s %s", route, status)
		for media, content := range objectAt(response, "content") {
			addSchema(f, route+" "+status+" "+media, objectAt(content, "schema"), false)
		}
	}
}

// addSchema records a JSON Schema. An input may not gain required fields; an output may not lose them.
// Defaults are left out, because a release may make one safe.
func addSchema(f facts, path string, v any, input bool) {
	schema := objectAt(v)
	if schema == nil {
		return
	}
	if input && schema["properties"] != nil || schema["type"] == nil && schema["oneOf"] == nil && schema["anyOf"] == nil {
		f.add("%s", path)
	}
	for _, keyword := range []string{"type", "format", "$ref", "enum", "const"} {
		for _, value := range asList(schema[keyword]) {
			f.add("%s %s %v", path, keyword, value)
		}
	}
	for _, name := range asList(schema["required"]) {
		if input {
			f.add("requires %s in %s", name, path)
		} else {
			f.add("%s always has %s", path, name)
		}
	}
	for keyword, separator := range map[string]string{"properties": ".", "$defs": "#"} {
		for name, field := range objectAt(schema, keyword) {
			addSchema(f, path+separator+name, field, input)
		}
	}
	for keyword, suffix := range map[string]string{"items": "[]", "additionalProperties": ".*", "oneOf": "", "anyOf": ""} {
		for _, inner := range asList(schema[keyword]) {
			addSchema(f, path+suffix, inner, input)
		}
	}
}

// objectAt returns the object at a path of keys, or nil.
func objectAt(v any, path ...string) map[string]any {
	o, _ := v.(map[string]any)
	if len(path) == 0 {
		return o
	}
	return objectAt(o[path[0]], path[1:]...)
}

// asList returns the elements of a list, or any other value as a single element.
func asList(v any) []any {
	if elements, ok := v.([]any); ok || v == nil {
		return elements
	}
	return []any{v}
}
