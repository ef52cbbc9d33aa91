package job

import (
	"context"
	"errors"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/redact/hclmask"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/unitrun"
)

// A planSite is the [runner.PlanSite] of a remote run. Later phases run in other sandboxes, so it
// uploads what a checkout would only hash.
type planSite struct {
	job     *job
	pending preview.Pending // the planned outputs that the run previews

	excluded       bool // the unit's own configuration skips it
	writtenByHooks []string
	filesBefore    map[string]fileVersion // the tree before the tool plans, without writtenByHooks
	saved          []byte                 // the plan file
	decrypted      []byte                 // the plan file without the run's encryption, if there can be an apply
}

func (p *planSite) EnterUnit(ctx context.Context, command []string) error {
	written, err := p.job.enterUnit(ctx, command)
	p.writtenByHooks = append(p.writtenByHooks, written...)
	p.excluded = errors.Is(err, unitrun.ErrExcluded)
	return err
}

func (p *planSite) PrepareDirectory() error { return p.job.addStateEdits() }

func (p *planSite) SetVariables(ctx context.Context, flags plan.Flags) error {
	p.job.flags = flags
	if err := p.job.recordInputs(); err != nil {
		return err
	}
	return p.job.configurePlan(ctx)
}

// Init also makes the checks that need the backend and the installed modules.
func (p *planSite) Init(ctx context.Context) error {
	j := p.job
	if err := j.withModuleAccess(func() error { return j.runInit(ctx) }); err != nil {
		return err
	}
	j.addSecrets(nil) // the masks now spare the text of the installed modules
	if err := j.checkStateTool(ctx); err != nil {
		return err
	}
	if err := j.checkUploadedReads(); err != nil {
		return err
	}
	return j.forceUnlock(ctx)
}

func (p *planSite) Bind(context.Context) (_ api.State, err error) {
	j := p.job
	j.result.ExtraSteps = true
	j.result.KnowsMoves = true
	if err := j.saveDependencies(); err != nil {
		return api.State{}, fmt.Errorf("cannot store the modules and providers: %w", err)
	}
	p.filesBefore, err = j.listFiles()
	for _, name := range p.writtenByHooks {
		delete(p.filesBefore, name)
	}
	return api.State{}, err
}

func (p *planSite) OpenStage(ctx context.Context) (runner.Stage, error) {
	j := p.job
	j.result.Flags = &j.flags
	stage := runner.Stage{Session: j.stack.Session(), File: j.planFile(), Args: j.lockArguments(), Close: j.explainPlanFailure, Show: j.showPlan}
	stage.MasksStagedState = len(p.pending) == 0
	if j.Request.GenerateConfig {
		stage.Args = append(stage.Args, "-generate-config-out="+generatedConfig)
	}
	if len(p.pending) == 0 {
		return stage, nil
	}
	err := j.enterPreview(&stage, p.pending)
	if err != nil { // the server redacts with the plan, and gets none
		j.stack.Secrets.RedactWithoutPlan(ctx, j.planFile(), j.showPlan)
	}
	return stage, err
}

// explainPlanFailure logs what helps to correct a failed plan. It returns result, which may be nil.
func (j *job) explainPlanFailure(result error) error {
	if result == nil {
		return nil
	}
	// Generated configuration often needs editing, and a failed run has no plan to carry it.
	if text, _ := readFile(j.module, generatedConfig); j.Request.GenerateConfig && len(text) > 0 {
		fmt.Fprintf(j.log, "\nGenerated configuration:\n\n%s", hclmask.Apply(string(text), j.secrets.Text))
	}
	j.explainStringVariables()
	return result
}

func (p *planSite) Inspect(ctx context.Context, made runner.PlanOutcome) (_ []byte, err error) {
	j := p.job
	j.flags = made.Flags
	j.stack.RecordPlanScope(j.flags)
	j.result.Changes = made.Changes
	j.result.HostUse = j.hostUse()
	j.result.LeavesNothing = j.leavesNothing(ctx)

	if p.saved, err = j.readPlanFile(); err != nil {
		return nil, err
	}
	p.decrypted = p.saved
	if j.planKey != "" && !j.Request.PlanOnly {
		if p.decrypted, err = rootmodule.DecryptPlan(p.saved, j.Run, j.planKey); err != nil {
			return nil, fmt.Errorf("cannot decrypt the plan: %w", err)
		}
	}
	if err := j.checkDirectoryName(ctx); err != nil {
		return nil, err
	}
	return p.decrypted, j.checkApplicable(ctx)
}

func (p *planSite) Warn(summary, detail string) { p.job.reportWarning(summary, detail) }
