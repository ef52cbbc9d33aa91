package workdir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/tofu"
)

func TestUnlockCommandReachesTheInstancesBackend(t *testing.T) {
	session := tofu.NewSession(tofu.Config{Tool: tofu.Tool{Name: "tofu"}, Dir: t.TempDir()})
	s := &Dir{Session: func() tofu.Session { return session }}
	if err := os.MkdirAll(session.DataDir(), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(session.DataDir(), "terraform.tfstate"), []byte(`{"backend": {"type": "s3"}}`), 0o600); err != nil {
		t.Fatal(err)
	}

	got := s.UnlockCommand("1234")
	if !strings.HasPrefix(got, "TF_DATA_DIR=") || !strings.Contains(got, session.DataDir()) || !strings.HasSuffix(got, " force-unlock 1234") {
		t.Errorf("UnlockCommand() = %q", got)
	}
}
