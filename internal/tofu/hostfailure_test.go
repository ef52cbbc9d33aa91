package tofu

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlySummariesAreHostSymptoms(t *testing.T) {
	for output, want := range map[string]bool{
		"\nError: Unsupported argument\n\n  on main.tf line 2":                        true,
		"╷\n│ Error: Failed to load plugin schemas\n":                                 true,
		"\npanic: runtime error\n":                                                    true,
		"\nError: Command Execution Failed\n\nInvalid argument: bad type in schema\n": false,
	} {
		if got := hostSymptom().MatchString(output); got != want {
			t.Errorf("%q: got %t", output, got)
		}
	}
}

func TestRoomInTheCache(t *testing.T) {
	for name, c := range map[string]struct{ own, cached, vendored, want bool }{
		"new":                       {want: true},
		"vendored":                  {own: true, vendored: true},
		"differs from Assize's":     {own: true, cached: true},
		"differs from a user's own": {cached: true},
	} {
		f := initCache{cache: t.TempDir(), stack: t.TempDir(), bounded: c.own}
		installed, entry := filepath.Join(f.stack, "installed"), filepath.Join(f.cache, "linux_amd64")
		err := os.Mkdir(installed, 0o700)
		if c.cached {
			err = errors.Join(err, os.Mkdir(entry, 0o700))
		}
		if c.vendored {
			link := filepath.Join(t.TempDir(), "link")
			err, installed = errors.Join(err, os.Symlink(installed, link)), link
		}
		if err != nil {
			t.Fatal(err)
		}
		if got := f.makeRoom(t.Context(), installed, entry); got != c.want || pathExists(entry) != (c.cached && !c.want) {
			t.Errorf("%s: got %t, and the entry exists: %t", name, got, pathExists(entry))
		}
	}
}
