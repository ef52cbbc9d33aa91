package checkrun

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/runner/disk"
)

// Run executes the check and returns its report. scratch is an empty, private directory. A cost
// estimator that prices only the planned state runs a second time, for the state before the plan.
func (c Check) Run(ctx context.Context, scratch string) checkspec.Result {
	result := c.runOnce(ctx, scratch)
	if !result.Report.Cost.LacksPrior() {
		return result
	}
	if c.PlanJSON == nil || !strings.Contains(c.Command, "ASSIZE_PLAN_JSON") {
		// A command that ignores the plan is not run again for the prior cost: both estimates would be equal, and so
		// pass any limit on the increase.
		return checkspec.Failure(check.NoPriorCost())
	}

	prior := c.RunWithoutChanges(ctx, scratch)
	if prior.Error != "" {
		return prior
	}
	var err error
	if result.Report.Cost, err = result.Report.Cost.WithPrior(prior.Report.Cost); err != nil {
		return checkspec.Failure(err)
	}
	return result
}

// RunWithoutChanges executes the command with a plan of the prior state, in a new directory inside scratch.
func (c Check) RunWithoutChanges(ctx context.Context, scratch string) checkspec.Result {
	scratch, err := os.MkdirTemp(scratch, "prior")
	if err == nil && c.PlanJSON != nil {
		c.PlanJSON, err = check.PriorPlan(c.PlanJSON)
	}
	if err != nil {
		return checkspec.Failure(err)
	}
	return c.runOnce(ctx, scratch)
}

// runOnCopyOfBase runs the check on a temporary copy of the base commit. The copy gets the
// checkout's downloaded modules, because a check cannot run init.
func (c Check) runOnCopyOfBase(ctx context.Context, scratch string) checkspec.Result {
	top, err := os.MkdirTemp("", "assize-base-") // The copy is not made in scratch, because scanners skip hidden directories.
	if err != nil {
		return checkspec.Failure(err)
	}
	defer os.RemoveAll(top)

	// The copy of the base commit is nested as deeply as the repository's root, so that no ../ in a path leads to the
	// shared temporary directory.
	root := disk.RealPath(c.Root)
	base := filepath.Join(disk.RealPath(top), root[len(filepath.VolumeName(root)):])
	if err := c.CopyBase(ctx, base); err != nil {
		return checkspec.Failure(err)
	}
	dir := cmp.Or(c.FormerDir, c.Dir)
	if !isPlainDirectory(filepath.Join(base, dir)) { // the stack is new
		return checkspec.Result{}
	}
	const modules = ".terraform/modules"
	if err := os.CopyFS(filepath.Join(base, dir, modules), os.DirFS(filepath.Join(c.Root, c.Dir, modules))); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return checkspec.Failure(err)
	}

	c.Root = base
	c.Dir = dir
	c.onBase = true
	return c.RunWithoutChanges(ctx, scratch)
}

// isPlainDirectory reports whether dir exists and its path has no symbolic link. A link
// could lead from the copy of the base commit back to the checkout.
func isPlainDirectory(dir string) bool {
	resolved, err := filepath.EvalSymlinks(dir)
	return err == nil && resolved == dir
}
