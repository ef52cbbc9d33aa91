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

	"golang.org/x/sync/errgroup"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

const generatedConfig = "assize_generated.tf"

// A planPhase makes the run's plan, and uploads it with the files that later phases need.
type planPhase struct {
	*stackWorkspace
	started   time.Time       // when the first user code could run
	pending   preview.Pending // the planned, unapplied outputs of upstream stacks that this plan uses
	flags     plan.Flags      // the plan's flags from every source
	pinned    []string        // the provider digests in the uploaded lock file
	keepsLock map[string]bool // by provider, whether it has an entry in the lock file that the pull request leaves alone

	transfers errgroup.Group // the large providers that go to the server while the tool plans

	excluded       bool                   // the Terragrunt unit's own configuration excludes it from the run
	writtenByHooks []string               // the files that hooks wrote before the plan
	filesBefore    map[string]fileVersion // the configuration's files just before the plan, except those in writtenByHooks

	saved     []byte // the plan file
	decrypted []byte // the plan file, decrypted unless the run only plans
	planJSON  []byte // the cached result of [planPhase.showPlan]
}

func (ph *planPhase) execute(ctx context.Context) (err error) {
	defer ph.explainDefaultTool()
	if err := ph.prepareWorkspace(func() error { return ph.installConfiguration(ctx) }); err != nil {
		return err
	}
	ph.started = time.Now()
	if err := ph.checkUploadedTool(); err != nil {
		return err
	}
	if err := ph.listOriginal(); err != nil {
		return err
	}
	ph.noteUploadedPolicies()
	if err := ph.configureHost(); err != nil {
		return err
	}
	if ph.writtenByHooks, err = ph.prePlan(ctx); err != nil {
		return err
	}
	if ph.pending, err = ph.pendingOutputs(); err != nil {
		return err
	}

	made, err := ph.stack.PlanAt(ctx, ph, runner.PlanRequest{Flags: ph.Request.Flags(), Upstream: ph.pending.ByKey(), Speculative: ph.Request.PlanOnly})
	switch {
	case errors.As(err, new(runner.InputError)):
		return cmp.Or(ctx.Err(), ph.reportInputError(err))
	case ph.excluded:
		return ph.skipUnit(ctx, err)
	case err != nil:
		return err
	}

	ph.reportUpdate(made)
	steps := runner.AfterPlan{RunID: ph.Run, File: ph.planFile(), Show: ph.showPlan, Check: ph.reportUnseen, Store: ph.uploadPlan}
	// The server redacts the run's diagnostics with the secrets in the plan. After a failure the server gets no plan,
	// so the runner must redact them itself.
	if err = ph.stack.FinishPlan(ctx, steps); err != nil {
		ph.stack.Secrets.RedactWithoutPlan(ctx, ph.planFile(), ph.showPlan)
	}
	return err
}

// reportUpdate says why a plan without changes has to be applied all the same.
func (ph *planPhase) reportUpdate(made runner.PlanOutcome) {
	ph.result.UpdatesState = made.StateUpdate != "" || made.HookUpdate != ""
	if made.StateUpdate != "" {
		ph.reportWarning("Only the state changes", made.StateUpdate)
	}
	if made.HookUpdate != "" {
		ph.reportWarning("Only hooks run", made.HookUpdate)
	}
}

// reportUnseen reports two things that the plan does not show: resource addresses that the user asked to remove,
// replace or import but that the plan ignores, and code edits behind the plan's unknown values. The checks and the
// policies do not run here, but in later attempts.
func (ph *planPhase) reportUnseen(ctx context.Context) error {
	if err := ph.warnOfUnusedAddresses(ctx); err != nil {
		return err
	}
	ph.reportEdits(ctx)
	return nil
}

// uploadPlan uploads the plan, with the files that the plan and its hooks have changed.
func (ph *planPhase) uploadPlan(context.Context) error {
	if err := ph.saveGenerated(ph.filesBefore, ph.decrypted); err != nil {
		return fmt.Errorf("cannot store the files that the plan generated: %w", err)
	}
	if err := ph.transfers.Wait(); err != nil {
		return fmt.Errorf("cannot store the modules and providers: %w", err)
	}
	return ph.uploadFile(run.FilePlan, ph.saved)
}

func (ph *planPhase) readPlanFile() ([]byte, error) {
	dir, err := os.OpenRoot(ph.privatePath())
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return readFile(dir, filepath.Base(ph.planFile()))
}

// withModuleAccess runs a step with the credentials for private modules.
func (w *stackWorkspace) withModuleAccess(download func() error) error {
	return w.withGitCredentials(func() error {
		return w.withSSHKey(func() error { return w.withSSHProxy(download) })
	})
}

// knownHostsVariable holds further host keys, in the format of OpenSSH's known_hosts.
const knownHostsVariable = "ASSIZE_SSH_KNOWN_HOSTS"

// publicHostKeys are the keys that the hosted forges publish.
const publicHostKeys = `github.com,[ssh.github.com]:443 ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl
gitlab.com ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAfuCHKVTjquxvt6CM6tdG4SLp1Btn/nOeHHE5UOzRdf
bitbucket.org ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIazEu89wgQZ4bqs3d63QSMzYVa0MuJ2e2gKTKqu+UUO
`

// withSSHKey runs a step that downloads modules. No other step gets the SSH key.
func (w *stackWorkspace) withSSHKey(download func() error) error {
	if w.Inputs.SSHKey == "" {
		return download()
	}
	key := filepath.Join(w.work, "home", "ssh-key")
	// OpenSSH rejects a key with CRLF or without a final newline.
	if err := os.WriteFile(key, []byte(strings.ReplaceAll(strings.TrimSpace(w.Inputs.SSHKey), "\r", "")+"\n"), 0o600); err != nil {
		return err
	}
	defer os.Remove(key)
	hosts := filepath.Join(w.work, "home", "ssh-known-hosts")
	if err := os.WriteFile(hosts, []byte(publicHostKeys+strings.ReplaceAll(w.getenv(knownHostsVariable), "\r", "")+"\n"), 0o600); err != nil {
		return err
	}
	defer os.Remove(hosts)
	// The inner quotes are for ssh, which would split the path at a space.
	command := cmp.Or(w.getenv("GIT_SSH_COMMAND"), "ssh") + ` -i "$ASSIZE_SSH_IDENTITY" -o IdentitiesOnly=yes -o BatchMode=yes` +
		` -o StrictHostKeyChecking=yes -o "UserKnownHostsFile=\"$ASSIZE_SSH_HOSTS\""`
	defer w.stack.Env.BeginScope()()
	w.stack.Env.Export("GIT_SSH_COMMAND="+command, "ASSIZE_SSH_IDENTITY="+key, "ASSIZE_SSH_HOSTS="+hosts)
	return download()
}

// runInit installs the modules and providers. For a repository stack, it also attaches the state.
func (ph *planPhase) runInit(ctx context.Context) error {
	if ph.Repository != nil {
		return ph.initRepository(ctx)
	}
	var flags []string
	if slices.Contains(ph.flags.Options, "-upgrade") {
		flags = []string{"-upgrade"}
	}
	err := ph.withProviders(func() error { return ph.stack.Session().Init(ctx, flags...) })
	if err == nil {
		return nil
	}
	if source := selection.OutsideModule(selection.FS(ph.tree.FS()), ph.dir, ph.Tool.Name); source != "" {
		return withAdvice(err, "the module %.200q is outside the upload, so give the stack's path from a directory that contains both: assize stack set %s --working-directory DIR", source, ph.Stack)
	}
	return err
}
