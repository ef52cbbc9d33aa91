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

	"github.com/assize-iac/assize/internal/redact/hclmask"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/toolchain/selection"
	"github.com/assize-iac/assize/internal/unitrun"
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
	if errors.Is(err, unitrun.ErrExcluded) {
		return j.skipUnit(ctx, err)
	}
	if err != nil {
		return err
	}
	if err := j.addStateEdits(); err != nil {
		return err
	}
	if err := j.readInputs(ctx); err != nil {
		return err
	}
	if err := j.configurePlan(ctx); err != nil {
		return err
	}
	if err := j.initAndCheck(ctx); err != nil {
		return err
	}
	if err := j.forceUnlock(ctx); err != nil {
		return err
	}
	j.result.ExtraSteps, j.result.KnowsMoves = true, true
	// Before any provider or data source can change them.
	if err := j.saveDependencies(); err != nil {
		return fmt.Errorf("cannot store the modules and providers: %w", err)
	}
	before, err := j.listFiles()
	if err != nil {
		return err
	}
	for _, name := range written {
		delete(before, name)
	}
	if j.result.Changes, err = j.runPlan(ctx); err != nil {
		// Generated configuration often needs editing, and a failed run has no plan to carry it.
		if text, _ := readFile(j.module, generatedConfig); j.Request.GenerateConfig && len(text) > 0 {
			fmt.Fprintf(j.log, "\nGenerated configuration:\n\n%s", hclmask.Apply(string(text), j.secrets.Text))
		}
		j.explainStringVariables()
	} else {
		j.flags.Unrefreshed, j.flags.Moves = j.session.Unrefreshed(), j.stack.Moves.Planned()
		j.stack.RecordPlanScope(j.flags)
		j.warnOfUnit()
		j.result.HostUse = j.hostUse()
		j.result.LeavesNothing = j.leavesNothing(ctx)
		err = j.savePlan(ctx, before)
	}
	if err != nil { // the server redacts with the plan, and gets none
		j.stack.Secrets.RedactWithoutPlan(ctx, j.planFile(), j.showPlan)
	}
	return err
}

// initAndCheck runs init, then the checks that need the backend and the installed modules.
func (j *job) initAndCheck(ctx context.Context) error {
	if err := j.withModuleAccess(func() error { return j.runInit(ctx) }); err != nil {
		return err
	}
	j.addSecrets(nil) // with the text of the modules that init installed
	if err := j.checkStateTool(ctx); err != nil {
		return err
	}
	return j.checkUploadedReads()
}

// savePlan checks the new plan and uploads it, with the files that changed since before.
func (j *job) savePlan(ctx context.Context, before map[string]fileVersion) error {
	saved, err := j.readPlanFile()
	if err != nil {
		return err
	}
	plain := saved
	if j.planKey != "" && !j.Request.PlanOnly {
		if plain, err = rootmodule.DecryptPlan(saved, j.Run, j.planKey); err != nil {
			return fmt.Errorf("cannot decrypt the plan: %w", err)
		}
	}
	if err := j.checkDirectoryName(ctx); err != nil {
		return err
	}
	if err := j.checkApplicable(ctx); err != nil {
		return err
	}
	if err := j.detectStateUpdate(ctx, plain); err != nil {
		return err
	}
	if err := j.warnOfUnusedAddresses(ctx); err != nil {
		return err
	}
	if err := j.postPlan(ctx); err != nil {
		return err
	}
	if err := j.stack.Wrapper.FinishPlan(j.planFile()); err != nil {
		return err
	}
	if err := j.saveGenerated(before, plain); err != nil {
		return fmt.Errorf("cannot store the files that the plan generated: %w", err)
	}
	return j.uploadFile(run.FilePlan, saved)
}

func (j *job) runPlan(ctx context.Context) (changes bool, err error) {
	flags := append(j.stack.PlanArguments(j.flags), j.lockArguments()...)
	j.result.Flags = &j.flags
	if j.Request.GenerateConfig {
		flags = append(flags, "-generate-config-out="+generatedConfig)
	}
	pending, err := j.pendingOutputs()
	if err != nil {
		return false, err
	}
	if len(pending) > 0 {
		return j.planPreview(ctx, pending, flags)
	}
	if changes, err = j.stack.Moves.Plan(ctx, j.session, j.planFile(), flags); err != nil {
		j.stack.Wrapper.Finish(ctx, err)
	}
	return changes, err
}

// detectStateUpdate finds out whether a plan without changes has to be applied all the same.
func (j *job) detectStateUpdate(ctx context.Context, saved []byte) error {
	if j.result.Changes || j.Request.PlanOnly {
		return nil
	}
	reason, err := j.stack.StateUpdate(ctx, saved)
	if j.result.UpdatesState = reason != ""; j.result.UpdatesState {
		j.reportWarning("Only the state changes", reason)
	}
	if err != nil || j.result.UpdatesState {
		return err
	}
	reason, err = j.stack.UnitDetails.HookUpdate()
	if j.result.UpdatesState = reason != ""; j.result.UpdatesState {
		j.reportWarning("Only hooks run", reason)
	}
	return err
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
	session, key := j.session, filepath.Join(j.work, "home", "ssh-key")
	// OpenSSH rejects a key with CRLF or without a final newline.
	if err := os.WriteFile(key, []byte(strings.ReplaceAll(strings.TrimSpace(j.Inputs.SSHKey), "\r", "")+"\n"), 0o600); err != nil {
		return err
	}
	defer os.Remove(key)
	command := cmp.Or(session.Tool.Getenv("GIT_SSH_COMMAND"), "ssh") + ` -i "$ASSIZE_SSH_IDENTITY" -o IdentitiesOnly=yes -o BatchMode=yes` +
		` -o StrictHostKeyChecking=accept-new -o UserKnownHostsFile=/dev/null`
	defer func(env []string) { session.Tool.Env = env }(session.Tool.Env)
	session.Tool.Env = append(slices.Clone(session.Tool.Env), "GIT_SSH_COMMAND="+command, "ASSIZE_SSH_IDENTITY="+key)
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
	err := j.session.Init(ctx, flags...)
	if err == nil {
		return nil
	}
	if source := selection.OutsideModule(selection.FS(j.tree.FS()), j.dir, j.Tool.Name); source != "" {
		return fmt.Errorf("%w; the module %.200q is outside the upload, so give the stack's path from a directory that contains both: assize stack set %s --working-directory DIR", err, source, j.Stack)
	}
	return err
}
