package runner

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
)

// A PlanBackup holds links to the files of a saved or conditional plan, so that the plan can be
// given back if the state's lock stops the tool before it begins.
type PlanBackup struct {
	files   []string // the plan first and the warrant last
	private *privatedir.Scratch
	// incomplete is set if a file could not be linked, as on another file system.
	incomplete bool
}

func newPlanBackup(private *privatedir.Scratch, plan string, companions []string, warrant string) *PlanBackup {
	b := &PlanBackup{files: slices.Concat([]string{plan}, companions, []string{warrant}), private: private}
	for i, path := range b.files {
		if err := os.Link(path, b.linkPath(i)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			b.incomplete = true
		}
	}
	return b
}

// BackUpPlan backs up the plan in file before it is replaced. The caller closes the result.
func (s *Stack) BackUpPlan(file string) (*PlanBackup, error) {
	private, err := s.newPrivate()
	if err != nil {
		return nil, err
	}
	plan, warrant := s.Files(file)
	return newPlanBackup(private, plan, s.companionFiles(file), warrant), nil
}

// Close removes the links.
func (b *PlanBackup) Close() { b.private.Close() }

func (b *PlanBackup) linkPath(i int) string {
	return filepath.Join(b.private.Path, "backup-"+strconv.Itoa(i))
}

// Restore puts the files back and reports whether all of them are. It never replaces a newer plan's.
func (b *PlanBackup) Restore() (restored bool) {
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

// RenderBackup has the tool read the plan in a backup. It returns nil unless the result matches b.
func (s *Stack) RenderBackup(ctx context.Context, backup *PlanBackup, b api.Binding) *plan.Plan {
	quiet := s.Session
	quiet.Recorder = nil
	quiet.Err = io.Discard
	raw, err := quiet.Show(ctx, backup.linkPath(0))
	if err != nil {
		return nil
	}
	p, err := plan.Decode(s.SensitiveUses().Mark(raw))
	if err != nil || p.Digest != b.Document {
		return nil
	}
	return p
}

// LockWasHeld reports whether the tool ended on the state's lock before any change.
func (s *Stack) LockWasHeld() bool {
	r := s.Session.Recorder
	return r != nil && r.Progress.Empty() && slices.ContainsFunc(r.Report.Errors(), diagnostic.IsLockConflict)
}

// Repeats reports whether the session's last plan had the scope, workspace and variables of an earlier one.
func (s *Stack) Repeats(earlier api.Binding, given plan.Flags) bool {
	flags, errFlags := s.PlanFlags(given)
	now, errInputs := s.HashInputs(earlier)
	if errFlags != nil || errInputs != nil {
		return false
	}
	return slices.Equal(Arguments(flags), earlier.Flags) && now.Variables == earlier.Variables && now.Workspace == earlier.Workspace
}
