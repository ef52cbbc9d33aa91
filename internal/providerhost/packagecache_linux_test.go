package providerhost

import (
	"errors"
	"io/fs"
	"os"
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
