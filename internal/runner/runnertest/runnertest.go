// Package runnertest gives the tests of a stack's parts a working directory, without a tool.
package runnertest

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
)

// NewDir writes files below a new root, and returns the directory of the stack that e names.
func NewDir(t testing.TB, e settings.Effective, files map[string]string) *workdir.Dir {
	t.Helper()
	session := &tofu.Session{Tool: tofu.Tool{Name: "tofu", Env: []string{}}, Out: io.Discard, Err: io.Discard}
	work := &workdir.Dir{Session: session, Root: disk.RealPath(t.TempDir()), Settings: e, Mode: settings.Plan}
	WriteFiles(t, work, files)
	if err := work.Enter(); err != nil {
		t.Fatal(err)
	}
	return work
}

// WriteFiles creates or replaces files, which are named from the root.
func WriteFiles(t testing.TB, work *workdir.Dir, files map[string]string) {
	t.Helper()
	for name, text := range files {
		file := filepath.Join(work.Root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// CheckError requires an error that contains want, or none if want is "".
func CheckError(t testing.TB, err error, want string) {
	t.Helper()
	got := fmt.Sprint(err)
	if (err == nil) != (want == "") || !strings.Contains(got, want) {
		t.Fatalf("got the error %s, want %q", got, want)
	}
}
