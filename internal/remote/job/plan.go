package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/toolchain/selection"
)

const generatedConfig = "assize_generated.tf"

func (j *job) planPhase(ctx context.Context) error {
	defer j.explainDefaultTool()
	if err := j.prepareWorkspace(j.installConfiguration); err != nil {
		return err
	}
	j.started = time.Now()
	if err := j.checkUploadedTool(); err != nil {
		return err
	}
	if err := j.listOriginal(); err != nil {
		return err
	}
	j.noteUploadedPolicies()
	if err := j.configureHost(); err != nil {
		return err
	}
	written, err := j.prePlan(ctx)
	if err != nil {
		return err
	}
	pending, err := j.pendingOutputs()
	if err != nil {
		return err
	}

	site := &planSite{job: j, pending: pending, writtenByHooks: written}
	made, err := j.stack.PlanAt(ctx, site, runner.PlanRequest{Flags: j.Request.Flags(), Upstream: pending.ByKey(), Speculative: j.Request.PlanOnly})
	switch {
	case errors.As(err, new(runner.InputError)):
		return cmp.Or(ctx.Err(), j.reportInputError(err))
	case site.excluded:
		return j.skipUnit(ctx, err)
	case err != nil:
		return err
	}

	j.reportUpdate(made)
	steps := runner.AfterPlan{RunID: j.Run, File: j.planFile(), Show: j.showPlan, Check: j.reportUnseen, Store: site.uploadPlan}
	if err = j.stack.FinishPlan(ctx, steps); err != nil { // the server redacts with the plan, and gets none
		j.stack.Secrets.RedactWithoutPlan(ctx, j.planFile(), j.showPlan)
	}
	return err
}

// reportUpdate says why a plan without changes has to be applied all the same.
func (j *job) reportUpdate(made runner.PlanOutcome) {
	j.result.UpdatesState = made.StateUpdate != "" || made.HookUpdate != ""
	if made.StateUpdate != "" {
		j.reportWarning("Only the state changes", made.StateUpdate)
	}
	if made.HookUpdate != "" {
		j.reportWarning("Only hooks run", made.HookUpdate)
	}
}

// reportUnseen tells reviewers what the plan itself does not show. Later attempts run the checks and the policies.
func (j *job) reportUnseen(ctx context.Context) error {
	if err := j.warnOfUnusedAddresses(ctx); err != nil {
		return err
	}
	j.reportHiddenCode(ctx)
	return nil
}

// uploadPlan uploads the plan, with the files that the plan and its hooks have changed.
func (p *planSite) uploadPlan(context.Context) error {
	j := p.job
	if err := j.saveGenerated(p.filesBefore, p.decrypted); err != nil {
		return fmt.Errorf("cannot store the files that the plan generated: %w", err)
	}
	return j.uploadFile(run.FilePlan, p.saved)
}

func (j *job) readPlanFile() ([]byte, error) {
	dir, err := os.OpenRoot(j.privatePath())
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return readFile(dir, filepath.Base(j.planFile()))
}

// withModuleAccess runs a step with the credentials for private modules.
func (j *job) withModuleAccess(download func() error) error {
	return j.withGitCredentials(func() error {
		return j.withSSHKey(func() error { return j.withSSHProxy(download) })
	})
}

// withSSHKey runs a step that downloads modules. No other gets the SSH key.
func (j *job) withSSHKey(download func() error) error {
	if j.Inputs.SSHKey == "" {
		return download()
	}
	key := filepath.Join(j.work, "home", "ssh-key")
	// OpenSSH rejects a key with CRLF or without a final newline.
	if err := os.WriteFile(key, []byte(strings.ReplaceAll(strings.TrimSpace(j.Inputs.SSHKey), "\r", "")+"\n"), 0o600); err != nil {
		return err
	}
	defer os.Remove(key)
	command := cmp.Or(j.getenv("GIT_SSH_COMMAND"), "ssh") + ` -i "$ASSIZE_SSH_IDENTITY" -o IdentitiesOnly=yes -o BatchMode=yes` +
		` -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=/dev/null`
	defer j.stack.Env.BeginScope()()
	j.stack.Env.Export("GIT_SSH_COMMAND="+command, "ASSIZE_SSH_IDENTITY="+key)
	return download()
}

// runInit runs init.
func (j *job) runInit(ctx context.Context) error {
	if err := j.linkStoredProviders(); err != nil {
		return err
	}
	if j.Repository != nil {
		return j.initRepository(ctx)
	}
	var flags []string
	if slices.Contains(j.flags.Options, "-upgrade") {
		flags = []string{"-upgrade"}
	}
	err := j.stack.Session().Init(ctx, flags...)
	if err == nil {
		return nil
	}
	if source := selection.OutsideModule(selection.FS(j.tree.FS()), j.dir, j.Tool.Name); source != "" {
		return fmt.Errorf("%w; the module %.200q is outside the upload, so give the stack's path from a directory that contains both: assize stack set %s --working-directory DIR", err, source, j.Stack)
	}
	return err
}
