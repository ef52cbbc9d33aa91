package job

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/run"
)

// addStateEdits appends the import and removed blocks that the run requests to a configuration file. The apply makes the
// same edit, so that a function that reads the file returns the same value as in the plan.
func (w *stackWorkspace) addStateEdits() error {
	steps := w.Request.ExtraSteps()
	// Skip the edit in the apply of a stack that is written in CUE, because the plan phase has stored the compiled
	// configuration (specFile) with the edit already made.
	if !steps.EditsState() || w.Phase == run.PhaseApply && w.stack.Specified() {
		return nil
	}
	if err := run.ValidateOperation(steps); err != nil {
		return err
	}
	// Open the directory through the configuration's root, because a file in it may be a symbolic link into another
	// directory.
	dir, err := fs.Sub(w.tree.FS(), w.dir)
	if err != nil {
		return err
	}
	name, content, err := rootmodule.AddStateEdits(dir, w.Tool, steps)
	if err != nil {
		return err
	}
	info, err := fs.Stat(dir, name)
	if err != nil {
		return err
	}
	// Remove the file before writing it, because the write would otherwise follow a symbolic link.
	if err := w.module.Remove(name); err != nil {
		return err
	}
	return w.module.WriteFile(name, content, info.Mode().Perm())
}

// forceUnlock releases the lock that the request names, in the stack's own backend.
func (ph *planPhase) forceUnlock(ctx context.Context) error {
	id := ph.Request.ForceUnlock
	switch {
	case id == "":
		return nil
	case !ph.result.OwnBackend:
		return errors.New("no lock was released, because this server holds the stack's state; run: assize stack unlock " + ph.Stack + " --force")
	case ph.LiveRun != "":
		return fmt.Errorf("the lock was not released, because run %s of this stack may hold it; ask again when that run has ended", ph.LiveRun)
	}
	if err := ph.stack.Session().ForceUnlock(ctx, id); err != nil {
		return fmt.Errorf("cannot release the lock %s: %w", id, err)
	}
	ph.reportWarning("A state lock was released", "The backend has released the lock "+id+".")
	return nil
}

// warnOfUnusedAddresses warns of each requested removal, replacement and import that the plan does not make. The tools
// accept a misspelt address; after a misspelt removal, they destroy the resource that was meant to be kept.
func (ph *planPhase) warnOfUnusedAddresses(ctx context.Context) error {
	if len(ph.Request.Remove)+len(ph.Request.Imports)+len(ph.flags.Replace) == 0 {
		return nil
	}
	p, err := ph.decodePlan(ctx)
	if err != nil {
		return err
	}
	for _, address := range ph.Request.Remove {
		forgets := func(c plan.Change) bool {
			return c.Action == plan.Forget && strings.HasPrefix(run.WithoutIndexes(c.Address)+".", address+".")
		}
		if !slices.ContainsFunc(p.Changes, forgets) {
			ph.reportWarning("The plan does not remove "+address+" from the state", "Check the address: the state does not have it, or -target leaves it out.")
		}
	}
	for _, address := range ph.flags.Replace {
		if !slices.ContainsFunc(p.Changes, func(c plan.Change) bool { return c.Address == address && c.Has("create") }) {
			ph.reportWarning("The plan does not replace "+address, "Check the address: it must name one instance of the configuration, which -target does not leave out.")
		}
	}
	for _, i := range ph.Request.Imports {
		if !slices.ContainsFunc(p.Changes, func(c plan.Change) bool { return c.Address == i.Address && c.Importing != nil }) {
			ph.reportWarning("The plan does not import "+i.Address, "The state already has an object at this address, or -target leaves it out.")
		}
	}
	return nil
}
