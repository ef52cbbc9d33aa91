package scan_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/support/testkit"
)

func TestFileInputs(t *testing.T) {
	t.Parallel()
	root, err := filepath.EvalSymlinks(t.TempDir())
	testkit.Must(t, err)
	files := oneFile("app/main.tf", `variable "n" { sensitive = true }
variable "names" { type = list(string) }
module "remote" {
  source = "example/thing/aws"
  name   = "../${var.names[0]}${var.n}.txt"
}
output "a" { value = fileset("../conf", "*.json") }
output "b" { value = file("../keys/${a.b.id}.pem") }
`)
	files["cache/main.tf"] = oneFile("", `variable "name" {}
output "a" { value = file(var.name) }
output "b" { value = file(a.b.id) }
`)[""]
	testkit.Must(t, os.CopyFS(root, files))
	o := scan.InputOptions{
		Dir: root + "/app", Modules: map[string]string{"remote": root + "/cache"},
		Variables: map[string]any{"n": json.Number("7"), "names": `["x"]`},
	}
	got, err := scan.FileInputs(o)
	testkit.Must(t, err)
	want := []scan.FileInput{
		{Path: root + "/app", Pattern: "**", Guessed: true, Relative: true, Position: "../cache/main.tf:3"},
		{Path: root + "/cache", Pattern: "**", Guessed: true, Relative: true, Position: "../cache/main.tf:3"},
		{Path: root + "/conf", Pattern: "*.json", Relative: true, Position: "main.tf:7"},
		{Path: root + "/keys", Pattern: "**/*.pem", Guessed: true, Relative: true, Position: "main.tf:8"},
		{Path: root + "/x7.txt", Relative: true, Position: "../cache/main.tf:2"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	o.Modules["remote"] = root + "/missing"
	if _, err := scan.FileInputs(o); err == nil {
		t.Error("a missing module is not an error")
	}
}

func TestStateOf(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ backend, config, workspace, want string }{
		{"s3", `{"bucket": "b", "key": "k", "workspace_key_prefix": null}`, "w", "b/env:/w/k"},
		{"s3", `{"bucket": null, "key": "k"}`, "", ""},
		{"local", `null`, "default", "app/terraform.tfstate"},
		{"cloud", `{"organization": "o", "workspaces": {"name": null, "tags": ["t"]}}`, "w", "app.terraform.io/o/w"},
		{"remote", `{"organization": "o", "workspaces": [{"prefix": "p-"}]}`, "w", "app.terraform.io/o/p-w"},
	} {
		var config map[string]any
		testkit.Must(t, json.Unmarshal([]byte(c.config), &config))
		if got := scan.StateOf(c.backend, config, c.workspace, "app", nil); got.ID != c.want {
			t.Errorf("%v: got %q", c, got.ID)
		}
	}
}

// TestBudget checks that code too costly to evaluate widens the watched files
// instead of losing them.
func TestBudget(t *testing.T) {
	t.Parallel()
	call := func(i int) string {
		return fmt.Sprintf("module \"m\" {\nsource = \"../m%d\"\ncount = 1000\nn = count.index\n}\n", i)
	}
	files := oneFile("app/main.tf", head+call(0)+`output "o" { value = templatefile("../self", {}) }`)
	files["self"] = oneFile("", strings.Repeat(`${templatefile("../self", {})}`, 2))[""]
	for i := range 5 {
		files[fmt.Sprintf("m%d/main.tf", i)] = oneFile("", call(i+1))[""]
	}
	files["m5/main.tf"] = oneFile("", "variable \"n\" {}\n"+`output "o" { value = file("../data/${var.n}.txt") }`)[""]
	r, err := scan.Scan(files, scan.Options{})
	testkit.Must(t, err)
	if s := r.Stacks[0]; !slices.Equal(s.WatchGlobs, []string{"data/**/*.txt"}) || !slices.Equal(s.Inputs, []string{"self"}) {
		t.Error(s.WatchGlobs, s.Inputs)
	}
}
