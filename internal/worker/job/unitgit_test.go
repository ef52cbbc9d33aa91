//go:build unix

package job

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestGitScriptNamesTheRoot(t *testing.T) {
	base, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	root := filepath.Join(base, "it's a tree")
	unit := filepath.Join(root, "live", "app")
	cache := filepath.Join(unit, ".terragrunt-cache", "a")
	c := checkout{root: root}
	if err := errors.Join(os.MkdirAll(cache, 0o755), c.writeGitScript(base, filepath.Join(base, "empty"))); err != nil {
		t.Fatal(err)
	}
	for dir, want := range map[string]string{root: root + "\n", unit: root + "\n", cache: root + "\n", base: ""} {
		cmd := exec.Command("/bin/sh", filepath.Join(base, "git"), "rev-parse", "--show-toplevel")
		cmd.Dir = dir
		if out, err := cmd.Output(); string(out) != want || (err != nil) != (want == "") {
			t.Errorf("in %s: got %q, %v, want %q", dir, out, err, want)
		}
	}
}
