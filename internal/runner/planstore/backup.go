package planstore

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
)

// A Backup holds hard links to the files of a saved or conditional plan. With them, a consumed
// plan can be restored if a held state lock stops the tool before it changes anything.
type Backup struct {
	files   []string // the plan first and the warrant last
	private *privatedir.Scratch
	// incomplete is set if a file could not be linked, for example because it is on another file system.
	incomplete bool
}

func newPlanBackup(private *privatedir.Scratch, plan string, companions []string, warrant string) *Backup {
	b := &Backup{files: slices.Concat([]string{plan}, companions, []string{warrant}), private: private}
	for i, path := range b.files {
		if err := os.Link(path, b.linkPath(i)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			b.incomplete = true
		}
	}
	return b
}

// BackUp backs up the plan in file before it is replaced. The caller closes the result.
func (s *Store) BackUp(file string) (*Backup, error) {
	private, err := s.work.NewScratch()
	if err != nil {
		return nil, err
	}
	plan, warrant := s.Files(file)
	return newPlanBackup(private, plan, s.companionFiles(file), warrant), nil
}

// File returns the link to the plan file.
func (b *Backup) File() string { return b.linkPath(0) }

// Close removes the links.
func (b *Backup) Close() { b.private.Close() }

func (b *Backup) linkPath(i int) string {
	return filepath.Join(b.private.Path, "backup-"+strconv.Itoa(i))
}

// Restore puts the plan's files back, and reports whether all of them were restored. It
// never replaces the files of a newer plan.
func (b *Backup) Restore() (restored bool) {
	if b.incomplete {
		return false
	}
	for i, path := range b.files {
		if !disk.Exists(b.linkPath(i)) {
			continue
		}
		if os.Link(b.linkPath(i), path) != nil {
			return false
		}
		restored = true
	}
	return restored
}
