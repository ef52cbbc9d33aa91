package job

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/run"
)

// addStateEdits appends the request's import and removed blocks to the configuration. The
// apply repeats that, so that a function which reads the file returns the planned value.
func (j *job) addStateEdits() error {
	steps := j.Request.ExtraSteps()
	if !steps.EditsState() || j.Phase == run.PhaseApply && j.stack.Specified() { // the bundle has the edited specFile
		return nil
	}
	if err := run.ValidateOperation(steps); err != nil {
		return err
	}
	dir, err := fs.Sub(j.tree.FS(), j.dir) // a file may link to another directory
	if err != nil {
		return err
	}
	name, content, err := rootmodule.AddStateEdits(dir, j.Tool, steps)
	if err != nil {
		return err
	}
	info, err := fs.Stat(dir, name)
	if err != nil {
		return err
	}
	if err := j.module.Remove(name); err != nil { // or the edit would follow the link
		return err
	}
	return j.module.WriteFile(name, content, info.Mode().Perm())
}

// forceUnlock releases the lock that the request names, in the stack's own backend.
func (j *job) forceUnlock(ctx context.Context) error {
	id := j.Request.ForceUnlock
	switch {
	case id == "":
		return nil
	case !j.result.OwnBackend:
		return errors.New("no lock was released, because this server holds the stack's state; run: assize stack unlock " + j.Stack + " --force")
	case j.LiveRun != "":
		return fmt.Errorf("the lock was not released, because run %s of this stack may hold it; ask again when that run has ended", j.LiveRun)
	}
	if err := j.stack.Session().ForceUnlock(ctx, id); err != nil {
		return fmt.Errorf("cannot release the lock %s: %w", id, err)
	}
	j.reportWarning("A state lock was released", "The backend has released the lock "+id+".")
	return nil
}

// warnOfUnusedAddresses names the removals, replacements and imports that the plan does not make.
// The tools accept a misspelt address, and after a removal destroy the resource that was meant.
func (j *job) warnOfUnusedAddresses(ctx context.Context) error {
	if len(j.Request.Remove)+len(j.Request.Imports)+len(j.flags.Replace) == 0 {
		return nil
	}
	p, err := j.decodePlan(ctx)
	if err != nil {
		return err
	}
	for _, address := range j.Request.Remove {
		forgets := func(c plan.Change) bool {
			return c.Action == plan.Forget && strings.HasPrefix(run.WithoutIndexes(c.Address)+".", address+".")
		}
		if !slices.ContainsFunc(p.Changes, forgets) {
			j.reportWarning("The plan does not remove "+address+" from the state", "Check the address: the state does not have it, or -target leaves it out.")
		}
	}
	for _, address := range j.flags.Replace {
		if !slices.ContainsFunc(p.Changes, func(c plan.Change) bool { return c.Address == address && c.Has("create") }) {
			j.reportWarning("The plan does not replace "+address, "Check the address: it must name one instance of the configuration, which -target does not leave out.")
		}
	}
	for _, i := range j.Request.Imports {
		if !slices.ContainsFunc(p.Changes, func(c plan.Change) bool { return c.Address == i.Address && c.Importing != nil }) {
			j.reportWarning("The plan does not import "+i.Address, "The state already has an object at this address, or -target leaves it out.")
		}
	}
	return nil
}
