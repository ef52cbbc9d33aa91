package unitrun

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
)

// loadDownstream loads a unit with a dependency on up, which has the given arguments.
func loadDownstream(t *testing.T, arguments, rest string) *Unit {
	t.Helper()
	root := t.TempDir()
	for dir, text := range map[string]string{"up": "", "down": "dependency \"up\" {\nconfig_path = \"../up\"\n" + arguments + "\n}\n" + rest + "\n"} {
		if err := errors.Join(os.Mkdir(filepath.Join(root, dir), 0o755), os.WriteFile(filepath.Join(root, dir, "terragrunt.hcl"), []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	u, err := Load("down", terragrunt.Options{Root: root})
	if err != nil {
		t.Fatal(err)
	}
	return u
}

var plannedOutputs = map[string]map[string]plan.Output{"up": {
	"name": {After: "a", Type: "string"},
	"id":   {AfterUnknown: true},
	"ids":  {After: []any{nil, "b"}, AfterUnknown: []any{true, false}},
}}

// describeParts returns the marks of the input x as JSON, or "deferred".
func describeParts(t *testing.T, u *Unit) string {
	t.Helper()
	f, err := u.Forecast(plannedOutputs)
	if err != nil {
		t.Fatal(err)
	}
	marks, ok := f.UnknownParts("x")
	if !ok {
		return "deferred"
	}
	text, _ := json.Marshal(marks)
	return string(text)
}

func TestUnknownParts(t *testing.T) {
	for expression, want := range map[string]string{
		`UP.name`:                               `null`,
		`UP.id`:                                 `true`,
		`md5(UP.id)`:                            `true`,
		`"${run_cmd("a")}-${UP.id}"`:            `true`,
		`UP.id == "" ? 1 : 2`:                   `true`,
		`try(UP.id.x, "fallback")`:              `true`,
		`UP.id[*].name`:                         `true`,
		`[for v in UP.id : upper(v)]`:           `true`,
		`UP.ids`:                                `[true,null]`,
		`UP.ids[1]`:                             `null`,
		`length(UP.ids)`:                        `null`,
		`{ a = UP.name, b = [UP.id]}`:           `{"b":[true]}`,
		`lookup(UP, "id")`:                      `true`,
		`merge({ a = 1 }, { id = UP.id })`:      `{"id":true}`,
		`merge({ id = UP.id }, { id = 1 })`:     `null`,
		`merge([{ a = 1 }, { id = UP.id }]...)`: `{"id":true}`,
		`merge(jsondecode(run_cmd("a")), { id = UP.id })`:     `{"id":true}`,
		`concat(["a"], [UP.id], UP.ids)`:                      `[null,true,true,null]`,
		`flatten([[{ a = 1, id = UP.id }], ["b"]])`:           `[{"id":true},null]`,
		`zipmap(["a", "b"], UP.ids)`:                          `{"a":true}`,
		`{ for k in ["a"] : k => { port = 22, id = UP.id } }`: `{"a":{"id":true}}`,
		`UP.name == "a" ? [1, UP.id] : []`:                    `[null,true]`,
		`{ a = run_cmd("a"), id = UP.id }`:                    `{"id":true}`,

		`sort(UP.ids)`:            `deferred`,
		`{ (UP.id) = 1 }`:         `deferred`,
		`merge({ a = 1 }, UP.id)`: `deferred`,
		`merge({ id = UP.id }, jsondecode(run_cmd("a")))`: `deferred`,
		`concat(["a"], UP.id)`:                            `deferred`,
		`concat(jsondecode(run_cmd("a")), [UP.id])`:       `deferred`,
		`flatten(["a", UP.id])`:                           `deferred`,
		`[for v in UP.id : { port = 22, id = v }]`:        `deferred`,
		`[for v in UP.ids : v if v != ""]`:                `deferred`,
		`[for v in split(",", run_cmd("a")) : UP.id]`:     `deferred`,
		`run_cmd("a") == "" ? UP.id : "fixed"`:            `deferred`,
		`UP.id == "" ? { a = 1 } : { a = 1 }`:             `deferred`,
		`jsonencode({ admin = "a", id = UP.id })`:         `deferred`,
		`"admin: a\nid: ${UP.id}"`:                        `deferred`,
	} {
		u := loadDownstream(t, "", "inputs = { x = "+strings.ReplaceAll(expression, "UP", "dependency.up.outputs")+" }")
		if got := describeParts(t, u); got != want {
			t.Errorf("%s: got %s, want %s", expression, got, want)
		}
	}
}

func TestUnknownPartsAcrossFiles(t *testing.T) {
	const read = `locals { c = read_terragrunt_config("../common.hcl") }` + "\n"
	for config, want := range map[string]string{
		`inputs = merge({ y = 1 }, { x = { a = 1, id = dependency.up.outputs.id } })`: `{"id":true}`,
		`inputs = merge(dependency.up.outputs, { x = 1 })`:                            `null`,
		`inputs = dependency.up.outputs.id`:                                           `deferred`,
		read + `inputs = { x = { a = 1, id = local.c.dependency.d.outputs.id } }`:     `{"id":true}`,
		read + `inputs = merge(local.c.inputs, { y = 1 })`:                            `[null,true]`,
		`include { path = "../common.hcl" }`:                                          `[null,true]`,
	} {
		u := loadDownstream(t, "", "")
		common := `dependency "d" { config_path = "${get_repo_root()}/up" }` + "\ninputs = { x = [1, dependency.d.outputs.id] }"
		err := errors.Join(os.WriteFile(u.absolutePath("common.hcl"), []byte(common), 0o644),
			os.WriteFile(u.absolutePath(u.Config), []byte(`dependency "up" { config_path = "../up" }`+"\n"+config), 0o644))
		if err != nil {
			t.Fatal(err)
		}
		if u, err = Load("down", u.options); err != nil {
			t.Fatal(err)
		}
		if got := describeParts(t, u); got != want {
			t.Errorf("%s: got %s, want %s", config, got, want)
		}
	}
}

func TestUnknownPartsOfGeneratedUnits(t *testing.T) {
	root := t.TempDir()
	const unit = `dependency "up" { config_path = values.up }
inputs = { x = { size = values.size, id = dependency.up.outputs.id } }`
	block := func(kind, source string) string {
		return kind + ` "a" {
  source = "` + source + `"
  path   = "a"
  values = { up = "${get_repo_root()}/up", size = 1 }
}`
	}
	for name, text := range map[string]string{
		"up/terragrunt.hcl":                         "",
		"template/terragrunt.hcl":                   unit,
		"flat/terragrunt.stack.hcl":                 block("unit", "${get_repo_root()}/template"),
		"nested/terragrunt.stack.hcl":               block("stack", "../flat"),
		"remote/terragrunt.stack.hcl":               block("unit", "git::https://example.invalid/units.git//a"),
		"remote/.terragrunt-stack/a/terragrunt.hcl": unit,
	} {
		name = filepath.Join(root, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	for _, dir := range []string{"flat", "nested/.terragrunt-stack/a", "remote"} {
		u, err := Load(dir+"/.terragrunt-stack/a", terragrunt.Options{Root: root})
		if err != nil {
			t.Fatal(err)
		}
		if got := describeParts(t, u); got != `{"id":true}` {
			t.Errorf("%s: got %s", dir, got)
		}
	}
}

func TestUnknownPartsOfDeepMerge(t *testing.T) {
	u := loadDownstream(t, "", "")
	for name, text := range map[string]string{
		"common.hcl": `inputs = { x = { b = "literal", list = [1] } }`,
		"down/terragrunt.hcl": `dependency "up" { config_path = "../up" }
include {
  path           = "../common.hcl"
  merge_strategy = "deep"
}
inputs = { x = { a = dependency.up.outputs.id, list = [dependency.up.outputs.id] } }`,
	} {
		if err := os.WriteFile(u.absolutePath(name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	u, err := Load("down", u.options)
	if err != nil {
		t.Fatal(err)
	}
	if got := describeParts(t, u); got != `{"a":true,"list":[null,true]}` {
		t.Errorf("got %s", got)
	}
}

func TestCheckMocks(t *testing.T) {
	const (
		mocks   = "mock_outputs = { id = 1, gone = 2, tags = { extra = 3 } }\n"
		shallow = mocks + `mock_outputs_merge_strategy_with_state = "shallow"`
		only    = "\nmock_outputs_allowed_terraform_commands = "
		deep    = mocks + `mock_outputs_merge_strategy_with_state = "deep_map_only"`
	)
	applied := Outputs{"up": {"id": {Value: "a"}, "tags": {Value: map[string]any{"own": "b"}}}}
	for _, c := range []struct {
		arguments, input string
		given            Outputs
		want             string // the refused output
	}{
		{mocks, "UP.id", applied, ""},
		{mocks, "md5(UP.id)", Outputs{"up": {}}, "id"},
		{mocks, "UP", applied, ""},
		{mocks, "try(UP.gone, 1)", applied, ""},
		{mocks, "1", nil, ""},
		{shallow, "UP.tags", applied, ""},
		{shallow, "UP.gone", applied, "gone"},
		{shallow, "values(UP)", applied, "gone"},
		{"mock_outputs_merge_with_state = true\n" + mocks, "UP.gone", applied, "gone"},
		{shallow + only + `["validate", "destroy"]`, "try(UP.gone, 1)", applied, ""},
		{shallow + only + `["apply"]`, "try(UP.gone, 1)", applied, "gone"},
		{shallow + only + `[]`, "try(UP.gone, 1)", applied, "gone"},
		{shallow + only + `[run_cmd("a")]`, "try(UP.gone, 1)", applied, "gone"},
		{mocks + "enabled = false" + only + `["validate"]`, "UP.id", applied, "id"},
		{deep, "UP.id", applied, ""},
		{deep, "UP.tags", applied, "tags"},
		{deep, "UP.tags.own", applied, ""},
		{deep, "UP.tags.extra", applied, "tags"},
		{deep, "[UP.tags.own, keys(UP.tags)]", applied, "tags"},
		{mocks + "skip_outputs = true", "UP.id", applied, "id"},
		{mocks + "enabled = false", "UP.id", applied, "id"},
		{`mock_outputs = jsondecode(run_cmd("mocks"))`, "UP", nil, "*"},
	} {
		u := loadDownstream(t, c.arguments, "inputs = { x = "+strings.ReplaceAll(c.input, "UP", "dependency.up.outputs")+" }")
		u.commands = []string{"plan", "apply"}
		err := u.CheckMocks(c.given, func(string, string) bool { return false })
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), "outputs."+c.want+" would come from") {
			t.Errorf("%s with\n%s\ngot %v, want a refusal of %q", c.input, c.arguments, err, c.want)
		}
		if err := u.CheckMocks(c.given, func(string, string) bool { return true }); err != nil {
			t.Errorf("%s as a constant: %v", c.input, err)
		}
	}
}
