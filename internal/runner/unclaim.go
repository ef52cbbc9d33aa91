package runner

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/internal/diagnostic"
)

// This file gives a claimed plan back if the tool could not lock the state, and so never began to apply it.

// claimedFiles lists the files that [Saved.Claim] removes, with the warrant last.
func (v *Saved) claimedFiles() []string {
	return slices.Concat([]string{v.plan}, v.beside, []string{v.warrant})
}

func (v *Saved) backupPath(i int) string {
	return filepath.Join(v.private.path, "claimed-"+strconv.Itoa(i))
}

// backUp links the files into the private directory. Without links, the plan cannot be given back.
func (v *Saved) backUp() {
	for i, path := range v.claimedFiles() {
		_ = os.Link(path, v.backupPath(i))
	}
}

// unclaim restores the saved plan, unless another has been saved meanwhile.
func (v *Saved) unclaim() bool {
	files := v.claimedFiles()
	last := len(files) - 1
	if !pathExists(v.backupPath(last)) || os.Link(v.backupPath(0), v.plan) != nil {
		return false
	}
	for i := 1; i < last; i++ {
		_ = os.Link(v.backupPath(i), files[i]) // most do not exist; the gate notices one that is needed
	}
	return os.Link(v.backupPath(last), v.warrant) == nil
}

// lockWasHeld reports whether the tool's apply ended on the state lock before any change.
func (s *Stack) lockWasHeld(v *Saved) bool {
	r := s.Session.Recorder
	return r != nil && r.Progress.Empty() && cloudRunID(v.copy) == "" && slices.ContainsFunc(r.Report.Errors(), diagnostic.IsLockConflict)
}
