package artifact

import (
	"os"
	"path/filepath"
	"testing"
)

// TestDirectories checks that exactly the directories synced up to the tree's root count as durable,
// and that any other is synced.
func TestDirectories(t *testing.T) {
	root := t.TempDir()
	at := func(path string) string { return filepath.Join(root, filepath.FromSlash(path)) }
	for _, dir := range []string{"header/state/a", "header/state/b"} {
		if err := os.MkdirAll(at(dir), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	var d directories
	if err := d.syncDirectory(at("header/state/missing")); err == nil || len(d.synced) != 0 {
		t.Errorf("syncing a missing directory: %v; recorded as synced: %v", err, d.synced)
	}
	if err := d.syncDirectory(at("header/state/a")); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"header/state/a", "header/state", "header", "."} {
		if !d.isSynced(at(dir)) {
			t.Errorf("%s is not known", dir)
		}
	}
	if d.isSynced(at("header/state/b")) {
		t.Error("a directory is known that was never synced")
	}
	if err := d.syncDirectory(at("header/state/b")); err != nil || !d.isSynced(at("header/state/b")) {
		t.Errorf("the second directory: %v", err)
	}
}
