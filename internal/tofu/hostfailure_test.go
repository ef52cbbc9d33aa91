package tofu

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/providerhost"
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

func TestProvidersAreHostedAllOrNone(t *testing.T) {
	root := t.TempDir()
	install := func(name string, size int64) providerhost.Lock {
		lock := providerhost.Lock{Address: "example.com/a/" + name, Version: "1.0.0"}
		file := filepath.Join(root, lock.Path(), "terraform-provider-"+name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, nil, 0o700), os.Truncate(file, size)); err != nil {
			t.Fatal(err)
		}
		return lock
	}
	small, large, auto := install("small", 1), install("large", hostedSize), Hosting{mode: "auto"}
	if got, _ := auto.choose([]providerhost.Lock{small}, []string{root}); len(got) != 0 {
		t.Errorf("alone: got %v", got)
	}
	if got, _ := auto.choose([]providerhost.Lock{small, large}, []string{root}); len(got) != 2 {
		t.Errorf("with a large one: got %v", got)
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
