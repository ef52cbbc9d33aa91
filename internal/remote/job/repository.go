package job

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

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
func (j *job) openRepository() error {
	key, err := stack.ParseKey(j.Repository.Key)
	if err != nil {
		return err
	}
	config, err := repo.Settings(j.tree.Name())
	withUnits := err == nil && usesUnits(config, key, slices.Concat(j.Repository.Moved, j.Repository.PastMoves))
	if withUnits {
		if err = j.nameTree(); err == nil {
			config, err = repo.Settings(j.tree.Name())
		}
	}
	if err != nil {
		return err
	}
	var warnings []string
	if j.settings, warnings, err = config.Effective(key); err != nil {
		return err
	}
	j.printWarnings(warnings...)
	maps.DeleteFunc(j.settings.Env, func(name string, _ settings.PerMode) bool { return j.ignoresVariable(name) })
	mode := settings.Mode(j.Repository.Mode)
	if j.Phase == run.PhaseApply && !j.awaitsVariables() {
		mode = settings.Apply
	}
	opened, err := runner.Open(runner.Setup{Root: j.tree.Name(), Settings: j.settings, Mode: mode, Environ: j.stack.Env.Current(), Private: j.privatePath()})
	if err != nil {
		return err
	}
	// An instance has the sandbox to itself, so it needs no separate data directory.
	opened.Env.Export("TF_DATA_DIR=")
	if j.dir, err = filepath.Rel(j.tree.Name(), opened.Work.ToolDir()); err != nil {
		return err
	}
	opened.Tool.Pin(j.stack.Work.Tool(), j.Tool.Version)
	opened.Work.MoveTo(j.tree.Name()) // the stack's own directory may not exist yet
	opened.Work.Revision = &workdir.Revision{Commit: j.Request.Commit, Branch: j.Repository.Branch}
	j.useStack(opened)
	j.stack.Secrets.SensitiveReads = func() []string { return j.Repository.SensitiveReads }
	j.stack.UnitDetails.SetFormerInputs(j.Repository.FormerInputs)
	j.keepPublicRoots()
	j.addSecrets(opened.Secrets.Given().Texts())
	j.offerUpstreams(config, key)
	if withUnits {
		if err := j.offerTerragrunt(); err != nil {
			return err
		}
	}
	return j.tree.MkdirAll(j.dir, 0o700)
}

func (j *job) printWarnings(warnings ...string) {
	for _, warning := range warnings {
		fmt.Fprintf(j.log, "Warning: %s\n", warning)
	}
}

// prePlan warns of misnamed hooks and runs the pre-plan hook. It returns the files that the hook wrote.
func (j *job) prePlan(ctx context.Context) ([]string, error) {
	for _, warning := range j.stack.Hooks.Warnings() {
		j.reportWarning("Misnamed hook", warning)
	}
	return j.runPrePlanHook(ctx)
}

// runPrePlanHook compiles a specification and runs the pre-plan hook. It returns the files
// that the hook wrote.
func (j *job) runPrePlanHook(ctx context.Context) ([]string, error) {
	if err := j.stack.Spec.Compile(ctx); err != nil || !j.stack.Hooks.Has("pre-plan") {
		return nil, err
	}
	before, err := j.listTree()
	if err != nil {
		return nil, err
	}
	if err := j.stack.Hooks.Run(ctx, "pre-plan", hooks.Input{RunID: j.Run}); err != nil {
		return nil, err
	}
	if j.ChecksFollow {
		if err := j.savePrepared(before); err != nil {
			return nil, fmt.Errorf("cannot store the files that the pre-plan hook wrote, for the checks: %w", err)
		}
	}
	return j.changedFiles(before)
}
