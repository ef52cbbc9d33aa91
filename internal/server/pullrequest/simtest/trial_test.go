package simtest

import (
	"context"

	"github.com/assize-iac/assize/internal/forge"
)

// endTrial turns applies on, unless a branch has commits for the other tool, which is not modelled.
func (w *world) endTrial() {
	if w.onTrial && w.passes == 0 && len(*w.branches[mainBranch])+len(*w.branches[envBranch]) == 2 {
		w.logf("applies are turned on")
		w.onTrial = false
		w.idle = false
		must(w.db.QueueReconcile(context.Background(), w.db.repositoryID(), forge.Hint{}))
	}
}

func (w *world) checkTrial() {
	for _, c := range w.checks {
		if c.State != forge.Success || c.Name != "assize/trial" {
			w.violate("trial: check", "a check does not pass, or could be required")
		}
	}
	for _, s := range w.serverStacks() {
		if s.LockedBy != 0 || s.Unlocks > 0 {
			w.violate("trial: lock", "a stack has been locked")
		}
	}
}
