package settings_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/assize-iac/assize/internal/settings"
)

// object holds the schema fields that the tests read.
type object struct {
	Description string
	Properties  map[string]object
	Items       *object
}

func parseObject(t *testing.T, data []byte) object {
	t.Helper()
	var o object
	if err := json.Unmarshal(data, &o); err != nil {
		t.Fatal(err)
	}
	return o
}

// allowed matches the error for an unknown key.
var allowed = regexp.MustCompile(`unknown field "zzz"; allowed: ([a-z_, ]+)`)

// TestSchemaHasEveryKey gets each parser's keys from its error for an unknown one.
func TestSchemaHasEveryKey(t *testing.T) {
	t.Parallel()
	root, directory := parseObject(t, settings.RootSchema()), parseObject(t, settings.DirectorySchema())
	readRoot := func(text string) error { _, err := settings.ParseRoot("assize.yaml", []byte(text)); return err }
	readDirectory := func(text string) error {
		_, err := settings.ParseDirectory("assize.yaml", []byte(text))
		return err
	}
	for text, c := range map[string]struct {
		read func(string) error
		o    object
	}{
		"zzz: 1":                               {readRoot, root},
		"stacks: {zzz: 1}":                     {readRoot, root.Properties["stacks"]},
		"stacks: {instances: {zzz: 1}}":        {readRoot, root.Properties["stacks"].Properties["instances"]},
		"modules: {zzz: 1}":                    {readRoot, root.Properties["modules"]},
		"apply: {zzz: 1}":                      {readRoot, root.Properties["apply"]},
		"plan: {zzz: 1}":                       {readRoot, root.Properties["plan"]},
		"propagate: {zzz: 1}":                  {readRoot, root.Properties["propagate"]},
		"drift: {zzz: 1}":                      {readRoot, root.Properties["drift"]},
		"terragrunt: {zzz: 1}":                 {readRoot, root.Properties["terragrunt"]},
		"policies: [{path: a, zzz: 1}]":        {readRoot, *root.Properties["policies"].Items},
		"{zzz: 1, depends_on: []}":             {readDirectory, directory},
		"{depends_on: [], apply: {zzz: true}}": {readDirectory, directory.Properties["apply"]},
	} {
		m := allowed.FindStringSubmatch(fmt.Sprint(c.read(text)))
		if m == nil {
			t.Errorf("%s: %v", text, c.read(text))
			continue
		}
		want := slices.Sorted(slices.Values(strings.Split(strings.TrimSpace(m[1]), ", ")))
		if diff := cmp.Diff(want, slices.Sorted(maps.Keys(c.o.Properties))); diff != "" {
			t.Errorf("%s (-read +in the schema)\n%s", text, diff)
		}
	}
}

func TestSchemaDescribesEveryKey(t *testing.T) {
	t.Parallel()
	var check func(path string, o object)
	check = func(path string, o object) {
		if o.Description == "" {
			t.Errorf("%s has no description", path)
		}
		if o.Items != nil {
			o = *o.Items
		}
		for name, child := range o.Properties {
			check(path+"."+name, child)
		}
	}
	check("root", parseObject(t, settings.RootSchema()))
	check("directory", parseObject(t, settings.DirectorySchema()))
}

// TestSchemaValidates validates accepted and rejected files against both schemas.
func TestSchemaValidates(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		schema     []byte
		right, not []string
	}{
		"assize.yaml": {settings.RootSchema(), []string{
			`{}`, `{"version": 1, "tool": "tofu", "env": {"A": "b", "C": {"plan": "d"}}, "environments": {":prod": "p"}}`,
			`{"policies": [{"path": "p", "enforcement": "advisory", "stacks": ["a/**"]}], "apply": {"max_parallel": 2}}`,
		}, []string{
			`{"polices": []}`, `{"version": 2}`, `{"tool": "pulumi"}`, `{"env": {"A-B": "x"}}`, `{"env": {"A": {"plna": "x"}}}`,
			`{"policies": [{"stacks": []}]}`, `{"apply": {"max_parallel": 0}}`, `{"tool_version": 1.10}`, `{"stacks": null}`,
		}},
		".assize.yaml": {settings.DirectorySchema(), []string{
			`{"instances": ["a", "b"]}`, `{"instances": {"a": null, "b": {"workspace": "w"}}}`, `{"depends_on": ["x:y"]}`,
		}, []string{
			`{"instances": []}`, `{"instances": {"a": {"tool": "tofu"}}}`, `{"instances": ["-a"]}`, `{"policies": []}`,
		}},
	} {
		compiled := compileSchema(t, name, c.schema)
		for _, text := range c.right {
			if err := compiled.Validate(decodeJSON(t, text)); err != nil {
				t.Errorf("%s: %s: %v", name, text, err)
			}
		}
		for _, text := range c.not {
			if compiled.Validate(decodeJSON(t, text)) == nil {
				t.Errorf("%s: %s is right", name, text)
			}
		}
	}
}

func compileSchema(t *testing.T, name string, schema []byte) *jsonschema.Schema {
	t.Helper()
	c := jsonschema.NewCompiler()
	if err := c.AddResource(name, decodeJSON(t, string(schema))); err != nil {
		t.Fatal(err)
	}
	compiled, err := c.Compile(name)
	if err != nil {
		t.Fatal(err)
	}
	return compiled
}

func decodeJSON(t *testing.T, text string) any {
	t.Helper()
	v, err := jsonschema.UnmarshalJSON(bytes.NewReader([]byte(text)))
	if err != nil {
		t.Fatal(err)
	}
	return v
}
