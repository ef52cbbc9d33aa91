package tofu

import (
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

func TestDamagedPackageIsDropped(t *testing.T) {
	name := filepath.Join("example.com", "a", "b", "1.0.0", "linux_amd64")
	for _, own := range []bool{true, false} {
		cache := t.TempDir()
		f := shelf{cache: cache, path: filepath.Join(cache, shelfPrefix+"1"), bounded: own}
		if err := os.MkdirAll(filepath.Join(cache, name), 0o700); err != nil {
			t.Fatal(err)
		}
		output := "│ Error while installing a/b v1.0.0: existing cached package at\n│ " + filepath.Join(f.path, name) + "\n│ does not match the content"
		if dropped := f.dropDamaged(output); dropped != own || exists(filepath.Join(cache, name)) == own {
			t.Errorf("own cache %t: dropped %t", own, dropped)
		}
	}
}
