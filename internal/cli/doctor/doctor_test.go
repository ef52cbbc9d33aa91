package doctor

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/server/daemon"
)

func TestGitVersions(t *testing.T) {
	for _, c := range []struct {
		version, agentToken string
		want                Status
	}{
		{"2.31.8", "", Failed},
		{"2.32.0", "", Warning},
		{"2.37.1 (Apple Git-137.1)", "", Warning},
		{"2.37.1", "token", OK},
		{"2.38.0", "", OK},
		{"3.0.0", "", OK},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "git"), []byte("#!/bin/sh\necho 'git version "+c.version+"'\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		t.Setenv("PATH", dir)
		t.Setenv(daemon.AgentTokenVariable, c.agentToken)
		if got := Git(t.Context()); got.Status != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
