package job

import (
	"context"
	"errors"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/support/redact/hclmask"
)

// This file makes [planPhase] the [runner.PlanSite] of a remote run. Later phases run in other sandboxes, so the plan
// phase uploads the files that they need, whereas a run in a local checkout only hashes those files.

func (ph *planPhase) EnterUnit(ctx context.Context, command []string) error {
	written, err := ph.enterUnit(ctx, command)
	ph.writtenByHooks = append(ph.writtenByHooks, written...)
	ph.excluded = errors.Is(err, unitrun.ErrExcluded)
	return err
}

func (ph *planPhase) PrepareDirectory() error { return ph.addStateEdits() }

func (ph *planPhase) SetVariables(ctx context.Context, flags plan.Flags) error {
	ph.flags = flags
	if err := ph.recordInputs(); err != nil {
		return err
	}
	return ph.configurePlan(ctx)
}

// Init runs init, and makes the checks that need the backend and the installed modules.
func (ph *planPhase) Init(ctx context.Context) error {
	if err := ph.withModuleAccess(func() error { return ph.runInit(ctx) }); err != nil {
		return err
	}
	ph.addSecrets(nil) // Rebuild the log's set of secrets: text that the installed modules show in clear no longer needs masking.
	if err := ph.checkStateTool(ctx); err != nil {
		return err
	}
	if err := ph.checkUploadedReads(); err != nil {
		return err
	}
	return ph.forceUnlock(ctx)
}

func (ph *planPhase) Bind(context.Context) (_ api.State, err error) {
	ph.result.ExtraSteps = true
	ph.result.KnowsMoves = true
	if err := ph.saveDependencies(); err != nil {
		return api.State{}, fmt.Errorf("cannot store the modules and providers: %w", err)
	}
	ph.filesBefore, err = ph.listFiles()
	for _, name := range ph.writtenByHooks {
		delete(ph.filesBefore, name)
	}
	return api.State{}, err
}

func (ph *planPhase) OpenStage(ctx context.Context) (runner.Stage, error) {
	ph.result.Flags = &ph.flags
	stage := runner.Stage{Session: ph.stack.Session(), File: ph.planFile(), Args: ph.lockArguments(), Close: ph.explainPlanFailure, Show: ph.showPlan}
	if ph.Request.GenerateConfig {
		stage.Args = append(stage.Args, "-generate-config-out="+generatedConfig)
	}
	if len(ph.pending) == 0 {
		return stage, nil
	}
	err := ph.enterPreview(&stage, ph.pending)
	// The server redacts the run's diagnostics with the secrets in the plan. After a failure the server gets no plan,
	// so the runner must redact them itself.
	if err != nil {
		ph.stack.Secrets.RedactWithoutPlan(ctx, ph.planFile(), ph.showPlan)
	}
	return stage, err
}

// explainPlanFailure logs the generated configuration and hints about variables after a failed plan.
// It returns result, which may be nil.
func (ph *planPhase) explainPlanFailure(result error) error {
	if result == nil {
		return nil
	}
	// Log the configuration that -generate-config-out has written. It often needs editing, and a failed run stores no
	// plan that contains it.
	if text, _ := readFile(ph.module, generatedConfig); ph.Request.GenerateConfig && len(text) > 0 {
		fmt.Fprintf(ph.log, "\nGenerated configuration:\n\n%s", hclmask.Apply(string(text), ph.secrets.Text))
	}
	ph.explainStringVariables()
	return result
}

func (ph *planPhase) Inspect(ctx context.Context, made runner.PlanOutcome) (_ []byte, err error) {
	ph.flags = made.Flags
	ph.stack.RecordPlanScope(ph.flags)
	ph.result.Changes = made.Changes
	ph.result.HostUse = ph.hostUse()
	ph.result.LeavesNothing = ph.leavesNothing(ctx)

	if ph.saved, err = ph.readPlanFile(); err != nil {
		return nil, err
	}
	ph.decrypted = ph.saved
	if ph.planKey != "" && !ph.Request.PlanOnly {
		if ph.decrypted, err = rootmodule.DecryptPlan(ph.saved, ph.Run, ph.planKey); err != nil {
			return nil, fmt.Errorf("cannot decrypt the plan: %w", err)
		}
	}
	ph.noteSecrets(ctx)
	if err := ph.checkDirectoryName(ctx); err != nil {
		return nil, err
	}
	return ph.decrypted, ph.checkApplicable(ctx)
}

// noteSecrets renders the plan if its text waits for the log, because only the plan's JSON has the marks of the providers'
// schemas. It also does so to look up the outputs of other states, which the later phases have no access to.
func (ph *planPhase) noteSecrets(ctx context.Context) {
	secrets := ph.stack.Secrets
	secrets.RecallState(ctx, ph.planFile())
	if !secrets.HoldsText() && !secrets.HasUndeclaredReads() {
		return
	}
	p, err := ph.decodePlan(ctx)
	if err != nil { // the render phase reports a plan that cannot be decoded
		return
	}
	reads, _ := plan.StateReads(p.Raw) // the plan has been decoded
	ph.flags.Reads = secrets.LookUp(ctx, reads)
	secrets.NotePlan(secrets.Complete(p), ph.sensitive)
}

func (ph *planPhase) Warn(summary, detail string) { ph.reportWarning(summary, detail) }
