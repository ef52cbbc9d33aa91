package scan_test

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// TestReadsAgree checks that a stack's blocks, including those of its modules, read the states that
// the graph shows.
func TestReadsAgree(t *testing.T) {
	t.Parallel()
	names, err := filepath.Glob("testdata/*.txtar")
	testkit.Must(t, err)
	checked := 0
	for _, name := range names {
		c := readTree(t, name)
		files := c.onDisk(t)
		r, err := scan.Scan(files, c.options)
		testkit.Must(t, err)
		if len(r.Problems) > 0 { // broken trees have no guarantee
			continue
		}
		for _, s := range r.Stacks {
			if strings.HasSuffix(s.Position, ".cue:1") { // a specification's blocks exist only once it is planned
				continue
			}
			reading, err := scan.Reads(files, c.settingsOf(t, s.Key), s.Tool)
			testkit.Must(t, err)
			var got []stack.State
			for _, read := range reading.Reads {
				for _, state := range read.States {
					got = append(got, state)
				}
			}
			want := sortedStates(s.Reads)
			if slices.ContainsFunc(reading.Reads, func(r scan.Read) bool { return r.States == nil }) { // instances of a block may disagree
				want = slices.DeleteFunc(want, func(state stack.State) bool { return !slices.Contains(got, state) })
			}
			if diff := gocmp.Diff(want, sortedStates(got)); diff != "" && len(want)+len(got) > 0 {
				t.Errorf("%s: %s (-graph +blocks)\n%s", name, s.Key, diff)
			}
			checked += len(got)
		}
	}
	if checked < 20 {
		t.Errorf("%d reads were compared", checked)
	}
}

// settingsOf returns a stack's settings.
func (c *tree) settingsOf(t *testing.T, k stack.Key) settings.Effective {
	t.Helper()
	if c.options.Instances == nil { // the case defines none
		return settings.Effective{Path: k.Path}
	}
	all, _, err := c.options.Instances(k.Path)
	testkit.Must(t, err)
	e := all[slices.IndexFunc(all, func(e settings.Effective) bool { return e.Instance == k.Instance })]
	e.Path = k.Path
	return e
}

func sortedStates(states []stack.State) []stack.State {
	slices.SortFunc(states, func(a, b stack.State) int {
		return cmp.Or(strings.Compare(a.Type, b.Type), strings.Compare(a.ID, b.ID))
	})
	return slices.Compact(states)
}

// TestReads checks each block's position, and the states that it reads by key.
func TestReads(t *testing.T) {
	t.Parallel()
	files := fstest.MapFS{
		"app/main.tf": {Data: []byte(`
locals { up = { one = "net", two = "dns" } }
data "terraform_remote_state" "each" {
  for_each = local.up
  backend  = "local"
  config   = { path = "../${each.value}/terraform.tfstate" }
  defaults = merge({ a = 1 }, {
    b = "€" # of two lines
  })
}
data "terraform_remote_state" "none" {
  for_each = toset([])
  backend  = "local"
}
module "m" { source = "../link" }
`)},
		"app/x.tf.json":        {Data: []byte(`{"data": {"tfe_outputs": {"t": {"workspace": "w-${terraform.workspace}", "organization": "o", "defaults": {"a": 1}}}}}`)},
		"app/main_override.tf": {Data: []byte(`data "terraform_remote_state" "each" { workspace = terraform.workspace }`)},
		"link":                 {Data: []byte("real"), Mode: 1 << 27},
		"real/main.tf": {Data: []byte(`
variable "v" {}
data "terraform_remote_state" "v" {
  backend = "local"
  config  = { path = var.v }
}
`)},
	}
	got, err := scan.Reads(files, settings.Effective{Path: "app", Workspace: "prod"}, "tofu")
	testkit.Must(t, err)
	prod := stack.State{Type: "local", ID: "app/terraform.tfstate.d/prod/terraform.tfstate"}
	want := scan.Reading{
		Links: []string{"link"},
		Reads: []scan.Read{
			{
				Module: "app", Block: "data", Kind: "terraform_remote_state", Name: "each", Position: "app/main.tf:3:1", Each: true,
				States:   map[string]stack.State{"one": prod, "two": prod},
				Defaults: "merge({ a = 1 }, {\n    b = \"€\" # of two lines\n  })",
			},
			{Module: "app", Block: "data", Kind: "terraform_remote_state", Name: "none", Position: "app/main.tf:11:1", Each: true, States: map[string]stack.State{}},
			{
				Module: "app", Block: "data", Kind: "tfe_outputs", Name: "t", Position: "app/x.tf.json:1:32", Defaults: `{"a": 1}`, JSON: true,
				States: map[string]stack.State{"": {Type: "remote", ID: "app.terraform.io/o/w-prod"}},
			},
			{Module: "real", Block: "data", Kind: "terraform_remote_state", Name: "v", Position: "real/main.tf:3:1"},
		},
	}
	if diff := gocmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
	files["app/main.tf"] = &fstest.MapFile{Data: []byte("data {")}
	if _, err := scan.Reads(files, settings.Effective{Path: "app"}, "tofu"); err == nil {
		t.Error("Reads accepted invalid syntax")
	}
}
