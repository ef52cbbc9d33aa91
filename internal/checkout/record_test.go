package checkout

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestRecordSweeps checks that only a killed process's temporary files are removed, and that the
// record is locked by one process at a time.
func TestRecordSweeps(t *testing.T) {
	root := t.TempDir()
	home := filepath.Join(root, ".assize")
	if err := os.MkdirAll(filepath.Join(home, "tmp-1"), 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{".assize-tmp-2", recordName} {
		if err := os.WriteFile(filepath.Join(home, name), []byte(`{"format": 1, "id": "x"}`), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cfg := repo.Config{Root: root}
	record, err := lockRecord(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := lockRecord(cfg); problem.Code(err) != api.Locked {
		t.Errorf("a second process has it: %v", err)
	}
	if last, err := LastRollout(cfg); err != nil || !Busy(cfg) || last.ID != "x" {
		t.Errorf("while held: record %+v, busy %v, error %v", last, Busy(cfg), err)
	}
	left, err := filepath.Glob(filepath.Join(home, "*"))
	if err != nil || len(left) != 3 { // the record, its lock and .gitignore
		t.Errorf("%v is left, %v", left, err)
	}
	record.close()
	if Busy(cfg) {
		t.Error("still busy after close")
	}
}
