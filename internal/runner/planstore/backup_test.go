package planstore

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
)

func TestPlanBackupRestoresAllFilesOrNone(t *testing.T) {
	for name, linkable := range map[string]bool{"complete": true, "plan cannot be linked": false} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			plan, companion, warrant := filepath.Join(dir, "plan"), filepath.Join(dir, "companion"), filepath.Join(dir, "warrant")
			files := []string{companion, warrant}
			if linkable {
				files = append(files, plan)
			} else if err := os.Mkdir(plan, 0o700); err != nil { // like a file on another file system, it has no links
				t.Fatal(err)
			}
			for _, file := range files {
				if err := os.WriteFile(file, nil, 0o600); err != nil {
					t.Fatal(err)
				}
			}
			backup := newPlanBackup(&privatedir.Scratch{Path: t.TempDir()}, plan, []string{companion, filepath.Join(dir, "absent")}, warrant)
			for _, file := range []string{plan, companion, warrant} {
				if err := os.Remove(file); err != nil {
					t.Fatal(err)
				}
			}

			if got := backup.Restore(); got != linkable {
				t.Errorf("Restore() = %v, want %v", got, linkable)
			}
			if got := disk.Exists(warrant); got != linkable {
				t.Errorf("the warrant exists: %v, want %v", got, linkable)
			}
		})
	}
}
