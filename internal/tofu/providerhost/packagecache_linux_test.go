package providerhost

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestPrunePackages(t *testing.T) {
	cache := PackageCache{Dir: t.TempDir(), Pattern: "*", Size: 2}
	for name, age := range map[string]time.Duration{"new": time.Minute, "tmp-1": time.Minute, "used-again": 50 * time.Hour,
		"over-limit": 3 * time.Hour, "held": 4 * time.Hour, "expired": CacheAge + time.Hour} {
		dir := filepath.Join(cache.Dir, name)
		if err := errors.Join(os.Mkdir(dir, 0o755), os.WriteFile(filepath.Join(dir, "file"), []byte("1"), 0o644), os.Chtimes(dir, time.Time{}, time.Now().Add(-age))); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(t.TempDir(), filepath.Join(cache.Dir, "mirror")); err != nil || !MarkUsed(filepath.Join(cache.Dir, "used-again")) {
		t.Fatal("cannot fill the cache:", err)
	}
	prune := func(age time.Duration, want Pruned, left string) {
		t.Helper()
		got, err := cache.Prune(age)
		if names, _ := fs.Glob(os.DirFS(cache.Dir), "*"); err != nil || got != want || strings.Join(names, " ") != left {
			t.Errorf("got %+v, %v and %q; want %+v and %s", got, err, names, want, left)
		}
	}
	defer Hold(filepath.Join(cache.Dir, "held"))()
	prune(CacheAge, Pruned{2, 2, 4, 4}, "held mirror new tmp-1 used-again")
	prune(0, Pruned{2, 2, 2, 2}, "held mirror tmp-1")
}

func TestPruneKeepsThePackagesOfARunningTool(t *testing.T) {
	cache, stack := PackageCache{Dir: t.TempDir(), Pattern: "*"}, t.TempDir()
	providers, tool := filepath.Join(stack, "data", "providers"), filepath.Join(stack, "tofu")
	err := errors.Join(os.Mkdir(filepath.Join(cache.Dir, "used"), 0o755), os.Mkdir(filepath.Join(cache.Dir, "unused"), 0o755),
		os.MkdirAll(filepath.Join(providers, "unused"), 0o755), // the stack's own copy
		os.Symlink(filepath.Join(cache.Dir, "used"), filepath.Join(providers, "used")), os.Symlink("/bin/sh", tool))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), tool, "-c", "echo; read line")
	cmd.Dir, cmd.Env = stack, []string{"TF_DATA_DIR=data"}
	stdin, _ := cmd.StdinPipe()
	stdout, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = stdout.Read(make([]byte, 1)) // the process has its name once it prints
	got, err := cache.Prune(0)
	if err != nil || got.Removed != 1 || isMissing(filepath.Join(cache.Dir, "used")) {
		t.Errorf("while the tool runs: %+v, %v", got, err)
	}
	_ = stdin.Close()
	_ = cmd.Wait() // read fails at the end of its input
	if got, err := cache.Prune(0); err != nil || got.Removed != 1 {
		t.Errorf("after the tool: %+v, %v", got, err)
	}
}
