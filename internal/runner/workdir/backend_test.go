package workdir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/tofu"
)

func TestUnlockCommandReachesTheInstancesBackend(t *testing.T) {
	s := &Dir{Session: &tofu.Session{}}
	s.Session.Dir, s.Session.Tool.Name = t.TempDir(), "tofu"
	if err := os.MkdirAll(s.Session.DataDir(), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(s.Session.DataDir(), "terraform.tfstate"), []byte(`{"backend": {"type": "s3"}}`), 0o600); err != nil {
		t.Fatal(err)
	}

	got := s.UnlockCommand("1234")
	if !strings.HasPrefix(got, "TF_DATA_DIR=") || !strings.Contains(got, s.Session.DataDir()) || !strings.HasSuffix(got, " force-unlock 1234") {
		t.Errorf("UnlockCommand() = %q", got)
	}
}
