package runner

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/disk"
)

func TestFollowsBranch(t *testing.T) {
	for address, want := range map[string]bool{
		"git::file:///m//dns?ref=main": true, "git@example.test:a/m.git//dns": true, "git::file:///m?depth=1&ref=feature/x": true,
		"git::file:///m?ref=v1.2.0": false, "git::file:///m?ref=0a1b2c3d": false, "git::file:///m?ref=*": false, "git::*": false,
		"tfr:///a/b/c?version=1.0.0": false,
	} {
		if got := followsBranch(address); got != want {
			t.Errorf("followsBranch(%q) = %v", address, got)
		}
	}
}

func TestExplainUnplanned(t *testing.T) {
	if hint := explainUnplanned("destroy"); strings.Contains(hint, `"plan"`) {
		t.Errorf("%q would target every plan", hint)
	}
}

func TestFindOutputFiles(t *testing.T) {
	s := &Stack{}
	s.Session.Dir = disk.RealPath(t.TempDir())
	at := func(name string) string { return filepath.Join(s.Session.Dir, name) }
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
