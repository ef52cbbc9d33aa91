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
	work := &workdir.Dir{Root: disk.RealPath(t.TempDir()), Settings: e, Mode: settings.Plan}
	work.Session = func() tofu.Session {
		tool := tofu.Tool{Name: "tofu", Env: []string{}}
		return tofu.NewSession(tofu.Config{Tool: tool, Dir: work.ToolDir(), Console: tofu.Console{Out: io.Discard, Err: io.Discard}})
	}
	WriteFiles(t, work, files)
	if err := work.Enter(); err != nil {
		t.Fatal(err)
	}
	return work
}

// Derive makes work pass every session that it creates from now on through derive. A test uses it to add the
// environment or the input variables to the tool's commands, as a real stack does.
func Derive(work *workdir.Dir, derive func(tofu.Session) tofu.Session) {
	base := work.Session
	work.Session = func() tofu.Session { return derive(base()) }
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

// CheckError fails the test unless err contains the text want. If want is "", err must be nil.
func CheckError(t testing.TB, err error, want string) {
	t.Helper()
	got := fmt.Sprint(err)
	if (err == nil) != (want == "") || !strings.Contains(got, want) {
		t.Fatalf("got the error %s, want %q", got, want)
	}
}
