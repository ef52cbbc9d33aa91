package rootmodule

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/tfconfig"
)

func writeFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestResolve(t *testing.T) {
	t.Parallel()
	m := Load(writeFiles(t, map[string]string{
		"main.tf": "\ufeff" + `variable "env" {}
variable "auto" {}
variable "named" {}
variable "list" { type = list(string) }
variable "unset" {}
variable "optional" { default = 1 }`,
		"more.tf.json":          `{"variable": {"number": {"type": "number"}, "map": {"type": "map(string)"}}}`,
		"terraform.tfvars":      "auto = 1\r\nnamed = 1\r\nundeclared = 1\r\n",
		"terraform.tfvars.json": `{"auto": 2}`,
		"a.auto.tfvars.json":    `{"auto": "${literal}"}`,
		"prod.tfvars":           "named = 9007199254740993\nlist = []",
	}), "tofu")
	values := m.Resolve(
		map[string]string{"TF_VAR_env": "[1]", "TF_VAR_auto": "0", "TF_VAR_other": "x", "TF_VAR_map": `{ a = "b" }`},
		[]string{"-var=named=2", "-var-file=prod.tfvars", "-var-file=absent.tfvars", `-var=list=["a=b"]`, "-var=number=1"})
	got, err := json.Marshal(values)
	want := `{"auto":"${literal}","env":"[1]","list":["a=b"],"map":{"a":"b"},"named":9007199254740993,"number":"1"}`
	if err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
	for name, source := range map[string]api.VariableSource{"env": api.FromEnvironment, "named": api.FromFile, "list": api.FromArgument} {
		if values[name].Source != source {
			t.Errorf("%s comes from %s, want %s", name, values[name].Source, source)
		}
	}
	if missing := m.Missing(values); len(missing) != 1 || missing[0].Name != "unset" {
		t.Errorf("missing: %v", missing)
	}
}

func TestDeclarations(t *testing.T) {
	t.Parallel()
	dir := writeFiles(t, map[string]string{
		"main.tf":     `variable "a" {}` + "\n" + `variable "shadowed" {}`,
		"main.tofu":   `variable "a" {}`,
		"override.tf": "variable \"a\" {\n  ephemeral = true\n  default = null\n}",
	})
	for tool, count := range map[string]int{"tofu": 1, "terraform": 2} {
		if m := Load(dir, tool); len(m.Variables) != count || !m.Variables["a"].Ephemeral || m.Variables["a"].Required {
			t.Errorf("%s: got %+v", tool, m.Variables)
		}
	}
}

func TestInvalidFilesStayBound(t *testing.T) {
	t.Parallel()
	m := Load(writeFiles(t, map[string]string{"main.tf": `variable "a" {`, "terraform.tfvars": "a = upper(1)"}), "tofu")
	got, _ := json.Marshal(m.Resolve(map[string]string{"TF_VAR_b": "1"}, nil))
	if want := `{"b":"1","values of terraform.tfvars":"a = upper(1)"}`; string(got) != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestTextRoundTrip(t *testing.T) {
	t.Parallel()
	m := Load(writeFiles(t, map[string]string{"main.tf": `variable "any" { type = any }` + "\n" + `variable "text" {}`}), "tofu")
	for name, value := range map[string]any{
		"any":  map[string]any{"for": []any{"${a}\n%{b}", json.Number("0.1"), nil, true}, "a b": "\"é\""},
		"text": "${a} \"b\"\n",
	} {
		want := JSONValues(map[string]any{name: value})[name]
		text, ok := m.Text(name, want)
		if got := m.Arguments([]string{"-var=" + name + "=" + text})[name]; !ok || !got.Equal(want) {
			t.Errorf("%s: %q is read as %#v", name, text, got.value)
		}
	}
}

func TestUseCloud(t *testing.T) {
	t.Parallel()
	for name, files := range map[string]map[string]string{
		"no backend":   {"main.tf": "locals {}"},
		"one line":     {"a.tf": "locals {}", "b.tf": "terraform {\n  backend \"s3\" {}\n}\n# no newline"},
		"override":     {"a.tf": "terraform {\n  cloud {\n  }\n}", "a_override.tf": "terraform {\n  backend \"local\" {}\n}"},
		"JSON":         {"a.tf.json": `{"terraform": {"backend": {"s3": {}}, "required_version": ">= 1"}}`},
		"empty JSON":   {"a.tf.json": "{ }\n"},
		"JSON in list": {"a.tf.json": `[{"terraform": [{"cloud": {}}]}]`},
	} {
		edited, err := UseCloud(os.DirFS(writeFiles(t, files)), "terraform", "acme", "app")
		if err != nil {
			t.Fatal(err)
		}
		var found []string
		for file, before := range files {
			text, ok := edited[file]
			delete(edited, file)
			if !ok {
				text = []byte(before)
			}
			found = append(found, stateBlocksIn(t, file, text)...)
		}
		if diff := cmp.Diff([]string{"cloud"}, found); diff != "" || len(edited) > 0 {
			t.Errorf("%s: added %q; %s", name, edited, diff)
		}
	}
}

func stateBlocksIn(t *testing.T, name string, text []byte) (found []string) {
	t.Helper()
	body, diags := tfconfig.Parse(text, name)
	if diags.HasErrors() {
		t.Fatalf("%s: %v", text, diags)
	}
	schema := &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "cloud"}, {Type: "backend", LabelNames: []string{"type"}}}}
	for _, terraform := range tfconfig.MatchBlocks(body, fileSchema) {
		for _, block := range tfconfig.MatchBlocks(terraform.Body, schema) {
			found = append(found, block.Type)
		}
	}
	return found
}

func TestWithPlanKey(t *testing.T) {
	t.Parallel()
	for _, settings := range []string{
		"",
		"state {\n  method = method.aes_gcm.own\n}\nplan {\n  method = method.aes_gcm.old\n}",
		`{"state": {"method": "method.aes_gcm.own"}, "plan": {"method": "method.aes_gcm.old"}}`,
	} {
		got := WithPlanKey(settings, "run_1", "secret")
		body, _ := parseEncryption(got)
		plans := tfconfig.FindBlocks(body, "plan")
		if len(plans) != 1 || strings.Contains(settings, ".own") != strings.Contains(got, ".own") {
			t.Fatalf("%q became %s", settings, got)
		}
		attrs, _ := plans[0].Body.JustAttributes()
		if method := attrs["method"].Expr.Range().SliceBytes([]byte(got)); !strings.Contains(string(method), "aes_gcm.run_1") {
			t.Errorf("the plan's method is %s", method)
		}
	}
}
