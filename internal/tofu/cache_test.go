//go:build integration

package tofu

import (
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/support/tooltest"
)

func TestVersionCache(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	binary, err := tooltest.Join("tofu")
	if err != nil {
		t.Fatal(err)
	}
	// A missing CLI configuration makes the tool print a warning before its JSON.
	s := NewSession(Config{
		Tool:    Tool{Name: "tofu", Path: binary, Env: []string{"TF_CLI_CONFIG_FILE=absent"}, Digests: &Digests{}},
		Dir:     t.TempDir(),
		Console: Console{Err: io.Discard},
	})
	first, err := s.Version(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s = s.WithDir(filepath.Join(s.dir, "absent")) // the tool cannot start there
	if second, err := s.Version(t.Context()); err != nil || second != first {
		t.Errorf("cached version %q, error %v, want %q", second, err, first)
	}
	if file := (Tool{Path: os.Args[0]}).versionCache(); file != "" {
		t.Errorf("another program, which may be a shim, is cached in %s", file)
	}
}
