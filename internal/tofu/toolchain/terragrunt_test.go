package toolchain

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/problem"
)

func TestFindTerragruntChecksTheVersion(t *testing.T) {
	for _, c := range []struct{ installed, pinned, want string }{
		{"v1.0.6", "", ""},
		{"latest", "", ""},
		{"v1.0.6", "1.0.6", ""},
		{"v0.99.1", "", "has version 0.99.1, which is too old; install Terragrunt 1.0 or later"},
		{"v1.0.5", "1.0.6", "terragrunt.version asks for 1.0.6; install Terragrunt 1.0.6"},
	} {
		l, _, _ := newLocal(t)
		program := filepath.Join(t.TempDir(), "terragrunt")
		if err := os.WriteFile(program, []byte("#!/bin/sh\necho terragrunt version "+c.installed+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		l.Env = []string{"ASSIZE_TERRAGRUNT_BIN=" + program}
		got := ""
		if _, err := l.FindTerragrunt(t.Context(), c.pinned); err != nil {
			got = err.Error() + "; " + problem.Hint(err)
		}
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s pinned to %q: got %q, want %q", c.installed, c.pinned, got, c.want)
		}
	}
}
