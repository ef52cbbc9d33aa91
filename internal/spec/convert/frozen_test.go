package convert

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cuelang.org/go/cue/parser"

	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/internal/spec/convert/native"
	"github.com/assize-iac/assize/internal/spec/schema"
)

const samplePlan = `{"variables": {"env": {"value": "dev"}, "port": {"value": 80}, "none": {"value": null}, "tags": {"value": {"Team": "shop"}},
	"zone": {"value": "north"}, "plain": {"value": "canary"}, "hidden": {"value": "hidden-canary"}},
"resource_changes": [%s],
"prior_state": {"values": {"root_module": {"resources": [
	{"address": "x_thing.a", "mode": "managed", "type": "x_thing", "name": "a", "provider_name": "r/n/x", "values": {"value": %s}},
	{"address": "x_thing.b", "mode": "managed", "type": "x_thing", "name": "b", "provider_name": "r/n/x", "values": {"id": "i-123", "value": "canary"}, "sensitive_values": {"value": true}}%s]}}},
"configuration": {"provider_config": {"x": {"name": "x"}%s}, "root_module": {
	"variables": {"env": {"default": "dev"}, "port": {"default": 80}, "none": {}, "tags": {"default": {"Team": "shop"}}, "zone": {}, "plain": {}, "hidden": {"sensitive": true}},
	"resources": [
		{"mode": "managed", "type": "x_thing", "name": "a", "provider_config_key": "x", "expressions": %s},
		{"mode": "managed", "type": "x_thing", "name": "b", "provider_config_key": "x"}]}}}`

const sampleSchema = `{"format_version": "1.0", "provider_schemas": {"r/n/x": {
	"provider": {"block": {"attributes": {"region": {"type": "string"}, "skip_secret_check": {"type": "bool"}}, "block_types": {
		"default_tags": {"nesting_mode": "list", "block": {"attributes": {"tags": {"type": ["map", "string"]}}}},
		"login": {"nesting_mode": "single", "block": {"attributes": {"user": {"type": "string"}, "pin": {"type": "string", "sensitive": true}}}}}}},
	"resource_schemas": {"x_thing": {"block": {"attributes": {"id": {"type": "string", "computed": true}, "value": {"type": "dynamic", "optional": true}}}}}}}}`

const sampleLocals = `
locals {
  name   = lower("SHOP")
  config = { team = "shop", env = var.env, id = x_thing.b.id }
  loud   = upper(var.env)
}`

// A sample is a stack in which x_thing.a has the attribute under test.
type sample struct {
	files map[string]string
	// Further parts of the plan, as JSON.
	value, change, state, provider string
}

func (s sample) convert(t *testing.T) (text, left string) {
	t.Helper()
	schemas, err := schema.Decode([]byte(sampleSchema), nil)
	if err != nil {
		t.Fatal(err)
	}
	sources := map[string]map[string][]byte{"": {"locals.tf": []byte(sampleLocals)}}
	for name, content := range s.files {
		sources[""][name] = []byte(content)
	}
	expressions, _ := json.Marshal(native.Read(sources)[""].Body("managed.x_thing.a").Expressions([]string{"value"}))
	plan := fmt.Appendf(nil, samplePlan, s.change, cmp.Or(s.value, "null"), s.state, s.provider, expressions)
	converted, err := Convert(Stack{Plan: plan, Providers: schemas.Providers, Sources: sources, Secret: func(name string) bool { return strings.Contains(name, "secret") }})
	if err != nil {
		t.Fatal(err)
	}
	text = string(converted.Text)
	if _, err := parser.ParseFile("estate.cue", text); err != nil {
		t.Errorf("%v:\n%s", err, text)
	}
	for _, omission := range converted.Left {
		line := omission.Address + ": " + omission.What + "\n"
		if !strings.Contains(text, "// "+line) {
			t.Errorf("no comment says %q:\n%s", line, text)
		}
		left += line
	}
	if strings.Contains(text+left, "canary") {
		t.Errorf("a secret was written:\n%s%s", text, left)
	}
	return text, left
}

// checkOmissions requires the omissions to contain want, or to be empty if want is.
func checkOmissions(t *testing.T, input, left, want string) {
	t.Helper()
	if !strings.Contains(left, want) || want == "" && left != "" {
		t.Errorf("%s: the omissions are %q, want %q", input, left, want)
	}
}

func TestFrozenValues(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ expression, value, want string }{
		{`"text"`, `"text"`, ""},
		{`"${local.name}-${var.env}"`, `"shop-dev"`, ""},
		{`local.config.team`, `"shop"`, ""},
		{`local.config.id`, `"i-123"`, ""},
		{`try(x_thing.b.id, null)`, `"i-123"`, ""},
		{`jsonencode({ id = x_thing.b.id })`, `"{\"id\":\"i-123\"}"`, ""},
		{`[for thing in [x_thing.b] : "fixed"]`, `["fixed"]`, "computed from x_thing.b"},
		{`file("a.txt")`, `"text"`, "x_thing.a: value was replaced by its current value; the original is computed from file() (main.tf:2)"},
		{`trimspace(templatefile("${path.module}/a", { e = var.env }))`, `"in dev"`, "computed from path.module, templatefile(), var.env"},
		{`"${x_thing.b.id}-${timestamp()}"`, `"i-123-2027"`, "may not follow the original, which is computed from timestamp() (main.tf:2)"},
		{`terraform.workspace`, `"default"`, "computed from terraform.workspace"},
		{`lower(var.env)`, `"dev"`, "computed from var.env"},
		{`var.env == "dev" ? x_thing.b.id : "none"`, `"i-123"`, "computed from var.env ("},
		{`"${local.loud}-${x_thing.b.id}"`, `"DEV-i-123"`, "computed from var.env ("},
		{`merge(var.tags, { id = x_thing.b.id })`, `{"Team": "shop", "id": "i-123"}`, "computed from var.tags ("},
		{`jsonencode({ id = x_thing.b.id, port = var.port })`, `"{\"id\":\"i-123\",\"port\":80}"`, "computed from var.port ("},
		{`[var.port, "p${var.port}"]`, `[80, "p80"]`, "computed from var.port ("},
		{`{ (var.env) = 1 }`, `{"dev": 1}`, "computed from var.env ("},
		{`var.none`, `null`, "computed from var.none ("},
		{`"device-${var.env}"`, `"device-dev"`, "has a reference to var.env where the original only has an equal value"},
		{`"${path.module}/a"`, `"./a"`, "value uses path.module"},
		{`var.zone`, `"north"`, "var.zone: its current value is set outside the HCL"},
		{`var.plain`, `"canary"`, "value omitted: the value is sensitive"},
		{"1\nlifecycle { ignore_changes = [value] }", `1`, ""},
		{"1\nlifecycle { ignore_changes = [value] }", `5`, "the original sets another, and ignores changes (main.tf:2)"},
		{"1\ncount = 1", `1`, ""},
		{"1\ncount = var.port > 0 ? 1 : 0", `1`, "count was replaced by its current instances; the original is computed from var.port (main.tf:3)"},
		{"1\nfor_each = { a = x_thing.b.id }", `1`, ""},
		{"1\nfor_each = fileset(\".\", \"*\")", `1`, "for_each was replaced by its current instances; the original is computed from fileset()"},
	} {
		source := "resource \"x_thing\" \"a\" {\nvalue = " + tc.expression + "\n}"
		_, left := sample{files: map[string]string{"main.tf": source}, value: tc.value}.convert(t)
		checkOmissions(t, tc.expression, left, tc.want)
	}
}

func TestOtherOmissions(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		sample
		want string
	}{
		{sample{files: map[string]string{"a.tf.json": `{"resource": {"x_thing": {"a": {"value": ["${uuid()}"]}}}}`}, value: `["u"]`}, "computed from uuid() (a.tf.json:1)"},
		{sample{files: map[string]string{"a_override.tf": `resource "x_thing" "a" { value = 1 }`, "b.tf": `resource "x_thing" "a" { value = uuid() }`}, value: `1`}, ""},
		{sample{files: map[string]string{"a.tf": "moved {}"}}, "moved: blocks omitted"},
		{sample{files: map[string]string{"a.tf": "import {}"}}, "import: blocks omitted"},
		{sample{files: map[string]string{"a.tf": `action "x_run" "a" {}`}}, "action.x_run.a: block omitted"},
		{sample{files: map[string]string{"a.tf": "module \"m\" {\nlifecycle {}\n}"}}, "module.m.lifecycle: block omitted"},
		{sample{change: `{"address": "x_thing.a", "previous_address": "x_thing.old", "change": {"actions": ["no-op"]}}`}, "pending change: move"},
		{sample{change: `{"address": "x_thing.a", "change": {"actions": ["no-op"], "importing": {"id": "i"}}}`}, "pending change: import"},
		{sample{state: `, {"address": "x_thing.a", "deposed_key": "1"}`}, "x_thing.a: deposed object omitted"},
		{sample{provider: `, "x.east": {"expressions": {"region": {}}}`}, "provider.x.east: omitted"},
	} {
		_, left := tc.convert(t)
		checkOmissions(t, fmt.Sprint(tc.sample), left, tc.want)
	}
}

func TestProviderSettings(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ body, text, want string }{
		{`default_tags { tags = { Owner = "me", Cost = 12 } }`, `default_tags: [{tags: {Owner: "me", Cost: "12"}}]`, ""},
		{`default_tags { tags = local.config }`, `tags: {team: "shop", env: _env, id: b.id}`, ""},
		{`default_tags { tags = merge(var.tags, { A = "b" }) }`, `(tofu.#merge & {#args: [_tags, {A: "b"}]}).result`, ""},
		{`default_tags { tags = { A = local.loud } }`, "default_tags: [{}]", "provider.x: default_tags.tags omitted: it is computed, and the plan does not record its value (main.tf:2)"},
		{`default_tags { tags = { A = var.hidden } }`, "", "default_tags.tags omitted"},
		{`default_tags { tags = { secret = "canary!" } }`, "", "default_tags.tags omitted: it may be a secret"},
		{"login {\nuser = \"me\"\npin = \"1\"\n}", `login: {user: "me"}`, "login.pin omitted: it may be a secret"},
		{`region = "${local.config.team}-${var.env}"`, `region: "shop-\(_env)"`, ""},
		{`region = var.tags.Team`, `region: _tags.Team`, ""},
		{`region = local.loud`, "", "region omitted"},
		{`region = var.plain`, "", "region omitted"},
		{`skip_secret_check = true`, "skip_secret_check: true", ""},
	} {
		text, left := sample{files: map[string]string{"main.tf": "provider \"x\" {\n" + tc.body + "\n}"}}.convert(t)
		checkOmissions(t, tc.body, left, tc.want)
		if !strings.Contains(text, tc.text) {
			t.Errorf("%s: want %s in:\n%s", tc.body, tc.text, text)
		}
	}
}

// TestEstateOmissions checks that constants and references that pass through modules are not listed.
func TestEstateOmissions(t *testing.T) {
	t.Parallel()
	schemas, err := schema.Decode(estatetest.Schema(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	sources := map[string]map[string][]byte{}
	for key, dir := range map[string]string{"": "live/dev/data", "label": "modules/label", "key": "modules/key", "uploads": "modules/bucket",
		"assets": "modules/bucket", "carts": "modules/table", "events": "modules/topic", "orders": "modules/queue", "emails": "modules/queue",
		"settings": "modules/parameter", "signing_key": "modules/parameter", "database": "modules/database", "database_secret": "modules/secret"} {
		sources[key] = map[string][]byte{}
		names, _ := filepath.Glob(filepath.Join(estatetest.Dir(t), dir, "*.tf"))
		for _, name := range names {
			if sources[key][filepath.Base(name)], err = os.ReadFile(name); err != nil {
				t.Fatal(err)
			}
		}
	}
	converted, err := Convert(Stack{Plan: estatetest.Plan(t, "data-untouched"), Providers: schemas.Providers, Sources: sources, Secret: func(string) bool { return false }})
	if err != nil {
		t.Fatal(err)
	}
	var listed []string
	for _, omission := range converted.Left {
		name, _, _ := strings.Cut(omission.What, " ")
		listed = append(listed, name)
	}
	// The recorded schema lacks the provider's own settings, which are therefore listed too.
	want := "password vpc_security_group_ids subnet_ids secret_string insecure_value default_tags region s3_use_path_style"
	if strings.Join(listed, " ") != want {
		t.Errorf("the omissions are %v, want those of %s", converted.Left, want)
	}
}
