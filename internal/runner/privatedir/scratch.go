package privatedir

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// ScratchPrefix starts the name of each [Scratch].
const ScratchPrefix = "tmp-"

// A Scratch is one process's temporary directory. It is locked while in use, which distinguishes it
// from the leftovers of a killed process.
type Scratch struct {
	Path string
	lock *os.File
}

// Close removes the temporary directory. Any file that must last has been copied elsewhere by then.
func (p *Scratch) Close() {
	if p.lock != nil {
		p.lock.Close()
	}
	// If this fails, the next run removes the leftovers.
	_ = os.RemoveAll(p.Path)
}

// NewScratch creates a temporary directory in home. It first removes the temporary files and
// directories that killed processes have left in home.
func NewScratch(home string) (*Scratch, error) {
	sweepLeftovers(home)
	path, err := os.MkdirTemp(home, ScratchPrefix)
	if err != nil {
		return nil, disk.WriteError(home, err)
	}
	return HoldScratch(path), nil
}

// HoldScratch locks a directory, so that [sweepLeftovers] does not remove it. On a file
// system without locks, sweepLeftovers removes nothing.
func HoldScratch(path string) *Scratch {
	p := &Scratch{Path: path}
	p.lock, _ = filelock.Acquire(path)
	return p
}

// claimedName matches the temporary name that an apply gives a warrant.
var claimedName = lazy.Regexp(`\.warrant\.json\.[A-Z2-7]{26}$`)

// sweepLeftovers removes the leftovers of killed processes from Assize's own directory.
func sweepLeftovers(home string) {
	sweepNamed(home, func(name string) bool {
		return strings.HasPrefix(name, ScratchPrefix) || strings.HasPrefix(name, disk.TempFilePrefix) || claimedName().MatchString(name)
	})
}

// SweepBeside removes the leftovers of killed processes from the directory of a warrant, which --out can
// name. That directory belongs to the user, so only files with Assize's own temporary names are removed.
func SweepBeside(warrant string) {
	base := filepath.Base(warrant)
	sweepNamed(filepath.Dir(warrant), func(name string) bool {
		return strings.HasPrefix(name, disk.TempFilePrefix) || (strings.HasPrefix(name, base+".") && claimedName().MatchString(name))
	})
}

// sweepNamed removes the entries of dir whose names match ours. It skips a locked entry, whose process is still running.
func sweepNamed(dir string, ours func(name string) bool) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return
	}
	for _, e := range entries {
		if !ours(e.Name()) || (!e.IsDir() && !e.Type().IsRegular()) {
			continue
		}
		path := filepath.Join(dir, e.Name())
		if f, err := filelock.Acquire(path); err == nil {
			_ = os.RemoveAll(path)
			f.Close()
		}
	}
}
