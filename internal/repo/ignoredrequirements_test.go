package repo

import (
	"os"
	"path/filepath"
	"testing"
)

func TestIgnoredRequirements(t *testing.T) {
	const approved = "projects:\n  - dir: app\n    apply_requirements: [approved]\n"
	for _, c := range []struct {
		name  string
		files map[string]string
		want  string
	}{
		{name: "no file"},
		{name: "apply", files: map[string]string{"atlantis.yaml": approved}, want: "atlantis.yaml"},
		{name: "plan", files: map[string]string{"atlantis.yml": "projects: [{plan_requirements: [approved]}]"}, want: "atlantis.yml"},
		{name: "anchor", files: map[string]string{"atlantis.yaml": "base: &b {apply_requirements: [mergeable]}\nprojects: [{<<: *b}]"}, want: "atlantis.yaml"},
		{name: "another tool", files: map[string]string{"digger.yml": approved}, want: "digger.yml"},
		{name: "unreadable", files: map[string]string{"atlantis.yaml": "projects: ["}, want: "atlantis.yaml"},
		{name: "none", files: map[string]string{"atlantis.yaml": "# apply_requirements: [approved]\nprojects: [{dir: app, apply_requirements: []}]"}},
		{name: "configured", files: map[string]string{"atlantis.yaml": approved, "assize.yaml": ""}},
	} {
		root := t.TempDir()
		for name, text := range c.files {
			if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if got := (Config{Root: root}).IgnoredRequirements(); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
