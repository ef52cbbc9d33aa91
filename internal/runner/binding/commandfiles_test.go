package binding

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/runnertest"
	"github.com/assize-iac/assize/internal/settings"
)

func TestFindOutputFiles(t *testing.T) {
	s := New(runnertest.NewDir(t, settings.Effective{Path: "."}, nil), nil, Sources{})
	at := func(name string) string { return filepath.Join(s.work.ToolDir(), name) }
	if err := os.WriteFile(at("hosts.ini"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	got := s.findOutputFiles([]byte(`{"resource_changes": [
		{"mode": "managed", "type": "other", "change": {"after": {"filename": ["a"]}}},
		{"mode": "data", "type": "local_file", "change": {"after": {"filename": "read"}}},
		{"mode": "managed", "type": "local_file", "change": {"after": {"filename": "./hosts.ini"}}}]}`),
		[]scan.FileInput{{Path: at("read")}, {Path: at("out"), Use: scan.UseOverwrite}})
	if len(got) != 2 || !got[at("hosts.ini")] || !got[at("out")] {
		t.Errorf("outputs: %v", got)
	}
}
