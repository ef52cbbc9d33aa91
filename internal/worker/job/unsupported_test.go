package job

import (
	"os"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/tofu"
)

func TestConfiguresOtherStack(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{"up/main.tf": {}, "down/main.tf": {}, "down/a.auto.tfvars": {Data: []byte("v = 1")}, "out/README": {}}); err != nil {
		t.Fatal(err)
	}
	tree, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer tree.Close()
	w := &workspace{job: &job{stack: runner.New(tofu.Tool{}, dir+"/up")}, tree: tree, dir: "up"}
	j := &planPhase{stackWorkspace: &stackWorkspace{workspace: w}}
	for _, c := range []struct {
		name    string
		content any
		want    bool
	}{
		{"../down/b.auto.tfvars", "v = 1", true}, {dir + "/down/backend.tf", "", true},
		{"../down/a.auto.tfvars", "v = 2", true}, {"../down/a.auto.tfvars", nil, true},
		{"../down/a.auto.tfvars", "v = 1", false}, {"../down/notes.txt", "", false},
		{"../out/terraform.tfvars", "", false}, {"own.auto.tfvars", "", false},
	} {
		change := plan.Change{Mode: "managed", Type: "local_file", Actions: []string{"create"}, After: map[string]any{"filename": c.name, "content": c.content}}
		if got := j.configuresOtherStack(change); got != c.want {
			t.Errorf("%s with %v: got %t", c.name, c.content, got)
		}
	}
}
