package job

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/hooks"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// specFile is the compiled form of a CUE specification.
const specFile = "main.tf.json"

// openRepository gives the job its stack's assize.yaml settings. The server has
// already selected the tool and the policies.
func (w *stackWorkspace) openRepository() error {
	key, err := stack.ParseKey(w.Repository.Key)
	if err != nil {
		return err
	}
	config, err := repo.Settings(w.tree.Name())
	withUnits := err == nil && usesUnits(config, key, slices.Concat(w.Repository.Moved, w.Repository.PastMoves))
	if withUnits {
		if err = w.nameTree(); err == nil {
			config, err = repo.Settings(w.tree.Name())
		}
	}
	if err != nil {
		return err
	}
	var warnings []string
	if w.settings, warnings, err = config.Effective(key); err != nil {
		return err
	}
	w.printWarnings(warnings...)
	maps.DeleteFunc(w.settings.Env, func(name string, _ settings.PerMode) bool { return w.ignoresVariable(name) })
	mode := settings.Mode(w.Repository.Mode)
	if w.Phase == run.PhaseApply && !w.awaitsVariables() {
		mode = settings.Apply
	}
	opened, err := runner.Open(runner.Setup{Root: w.tree.Name(), Settings: w.settings, Mode: mode, Environ: w.stack.Env.Current(), Private: w.privatePath()})
	if err != nil {
		return err
	}
	// Use the default data directory (.terraform) even if the stack has several instances: each instance runs in a
	// sandbox of its own.
	opened.Env.Export("TF_DATA_DIR=")
	if w.dir, err = filepath.Rel(w.tree.Name(), opened.Work.ToolDir()); err != nil {
		return err
	}
	opened.Tool.Pin(w.stack.Work.Tool(), w.Tool.Version)
	// Work from the repository's root for now, because the stack's own directory may not exist yet.
	opened.Work.MoveTo(w.tree.Name())
	opened.Work.Revision = &workdir.Revision{Commit: w.Request.Commit, Branch: w.Repository.Branch}
	w.useStack(opened)
	w.stack.Secrets.Declare = w.Repository.DeclareOutputs
	w.stack.Secrets.ListDependencies = sync.OnceValue(w.listDependencies)
	w.stack.UnitDetails.SetFormerInputs(w.Repository.FormerInputs)
	w.keepPublicRoots()
	w.addSecrets(opened.Secrets.Given().Texts())
	w.offerUpstreams(config, key)
	if withUnits {
		if err := w.offerTerragrunt(); err != nil {
			return err
		}
	}
	return w.tree.MkdirAll(w.dir, 0o700)
}

func (j *job) printWarnings(warnings ...string) {
	for _, warning := range warnings {
		fmt.Fprintf(j.log, "Warning: %s\n", warning)
	}
}

// prePlan warns of misnamed hooks and runs the pre-plan hook. It returns the files that the hook wrote.
func (ph *planPhase) prePlan(ctx context.Context) ([]string, error) {
	for _, warning := range ph.stack.Hooks.Warnings() {
		ph.reportWarning("Misnamed hook", warning)
	}
	return ph.runPrePlanHook(ctx)
}

// runPrePlanHook compiles the stack's CUE specification, if it has one, and runs the pre-plan hook. It
// returns the files that the hook wrote.
func (ph *planPhase) runPrePlanHook(ctx context.Context) ([]string, error) {
	if err := ph.stack.Spec.Compile(ctx); err != nil || !ph.stack.Hooks.Has("pre-plan") {
		return nil, err
	}
	before, err := ph.listTree()
	if err != nil {
		return nil, err
	}
	if err := ph.stack.Hooks.Run(ctx, "pre-plan", hooks.Input{RunID: ph.Run}); err != nil {
		return nil, err
	}
	if ph.ChecksFollow {
		if err := ph.savePrepared(before); err != nil {
			return nil, fmt.Errorf("cannot store the files that the pre-plan hook wrote, for the checks: %w", err)
		}
	}
	return ph.changedFiles(before)
}
