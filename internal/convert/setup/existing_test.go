package setup

import (
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

func TestPatchKeepsConfiguredStates(t *testing.T) {
	const (
		layout = `-- app/dev.tfvars --
-- app/prod.tfvars --
-- app/main.tf --
terraform {
  backend "s3" { bucket = "b" }
}
-- assize.yaml --
version: 1
`
		ownFile   = "-- app/.assize.yaml --\n"
		key       = "backend_config: ['key={{ .Path }}/{{ .Instance }}.tfstate']\n"
		instances = "var_files: ['{{ .Instance }}.tfvars']\ninstances: {dev: , prod: {after: ['**:dev']}}\n"
		projects  = "-- atlantis.yaml --\nversion: 3\nprojects: [{dir: app, workspace: dev}, {dir: app, workspace: prod}]\n"
	)
	for _, c := range []struct {
		name, files, note string
		patched           bool
	}{
		{name: "own key", files: ownFile + key + instances},
		{name: "key at the root", files: key + ownFile + instances},
		{name: "derived instances", files: key + "stacks: {instances: {from_var_files: '*.tfvars'}}\n"},
		{name: "new var file", files: ownFile + key + instances + "-- app/qa.tfvars --\n", note: "app/qa.tfvars: not assigned"},
		{name: "converted workspaces", files: ownFile + key + instances + projects, note: "would change a state address"},
		{name: "no address yet", files: "backend_config: [encrypt=true]\n", note: "the backend lacks key", patched: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, err := Propose(writeCheckout(t, txtar.Parse([]byte(layout+c.files))), Options{})
			if err != nil {
				t.Fatal(err)
			}
			var patches string
			for _, f := range p.Files[1:] {
				patches += f.Patch
			}
			if (patches != "") != c.patched {
				t.Errorf("got the patch %q; want one: %t", patches, c.patched)
			}
			notes := strings.Join(p.Review, "\n")
			if !strings.Contains(notes, c.note) || c.note == "" && notes != "" {
				t.Errorf("got the notes %q, want %q", notes, c.note)
			}
		})
	}
}
