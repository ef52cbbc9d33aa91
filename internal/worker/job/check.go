package job

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/checkrun"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A checkPhase runs one check on a new copy of the configuration. A failure
// of the check is uploaded as the check's result, and does not fail the attempt.
type checkPhase struct {
	*workspace
	check    checkrun.Check
	prepared []byte // the files that the pre-plan hook wrote ([run.FilePrepared]), or nil
}

func (ph *checkPhase) execute(ctx context.Context) (err error) {
	if ph.Check == nil {
		return errors.New("the server named no check")
	}
	// Log the start of a check only if it runs before the plan. Pull request comments would quote a line that is logged
	// after the plan as part of the plan's text.
	if ph.Check.BeforePlan {
		fmt.Fprintf(ph.log, "Running the check %s...\n", ph.Check.Name)
	}
	ph.check = checkrun.Check{Spec: *ph.Check, Dir: path.Clean(strings.Trim(ph.Directory, "/")), Key: ph.Stack, ServerStack: ph.Stack}
	if ph.Repository != nil {
		ph.check.Key = ph.Repository.Key
	}
	if err := ph.prepareWorkspace(func() error { return ph.installForCheck(&ph.check, run.FileConfiguration) }); err != nil {
		return err
	}
	if ph.Files[run.FilePrepared] != "" && !ph.check.BeforePlan {
		if ph.prepared, err = ph.downloadFile(run.FilePrepared); err != nil {
			return err
		}
	}
	if err := ph.selectCheckWorkspace(); err != nil {
		return err
	}
	ph.check.Root, ph.check.Tool = ph.tree.Name(), ph.stack.Work.Tool()
	ignores := new(ignoreFilter)
	result := ph.runCheck(ctx, ignores)
	// The first run had the scanners' ignore comments disabled. A check may forbid such comments, so run it again on
	// the code with the comments intact.
	if ignores.disabled && result.NeedsCommittedRun() && ctx.Err() == nil {
		if err := ph.reinstallForCheck(&ph.check, run.FileConfiguration); err != nil {
			return err
		}
		result = result.WithCommitted(ph.runCheck(ctx, &ignoreFilter{keep: true}))
	}
	if ph.Files[run.FileBase] != "" && result.Report.NeedsBase() && ctx.Err() == nil {
		result = result.WithBase(ph.runCheckOnBase(ctx))
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if result.Error != "" {
		result.Hint = addWithheldHint(result.Hint, findWithheldFile(ph.check, ph.Inputs))
	}
	return ph.uploadCheckResult(result)
}

// addWithheldHint extends a failed check's hint with the name of a file that the pull request adds, but that the check was
// not given. The missing file is only a possible cause, so it is mentioned last.
func addWithheldHint(hint, withheld string) string {
	if withheld == "" {
		return hint
	}
	if hint != "" {
		hint += "; "
	}
	return hint + "if the check needs the new file " + withheld + ", merge that file first: a check's files come from the default branch or its policy set"
}

// selectCheckWorkspace gives a check the plan's TF_WORKSPACE, with which scanners evaluate terraform.workspace.
func (ph *checkPhase) selectCheckWorkspace() error {
	name := ph.Stack
	if ph.Repository != nil {
		key, err := stack.ParseKey(ph.Repository.Key)
		if err != nil {
			return err
		}
		config, err := repo.Settings(ph.tree.Name())
		if err != nil {
			return err
		}
		own, _, err := config.Effective(key) // ignore the warnings about the settings, because the plan phase prints them
		if err != nil {
			return err
		}
		name = stack.ResolveTarget(own.TargetFacts(settings.Mode(ph.Repository.Mode))).Named()
	}
	if name != "" {
		ph.stack.Env.Export("TF_WORKSPACE=" + name)
	}
	return nil
}

// findWithheldFile returns a script or configuration file for the check that a pull request adds to the stack, or "".
// The check does not get such a file, because it takes its own files only from a trusted source.
func findWithheldFile(c checkrun.Check, inputs attempt.Inputs) string {
	owns := c.Owner()
	for _, name := range slices.Sorted(maps.Keys(inputs.Changed)) {
		inStack := c.Dir == "." || strings.HasPrefix(name, c.Dir+"/")
		if inStack && !strings.HasSuffix(name, "/") && owns(name) && !slices.ContainsFunc(c.Files, func(f policy.File) bool { return f.Name == name }) {
			return name
		}
	}
	return ""
}

// runCheck runs a check once, in a tree that [checkPhase.installForCheck] has just filled.
func (ph *checkPhase) runCheck(ctx context.Context, ignores *ignoreFilter) checkspec.Result {
	scratch := ph.privatePath("check")
	if err := os.RemoveAll(scratch); err != nil {
		return checkspec.Failure(err)
	}
	if err := os.MkdirAll(scratch, 0o700); err != nil {
		return checkspec.Failure(err)
	}
	generated, err := ph.prepareCheckTree(ph.check.Spec, ph.prepared, ignores)
	if err != nil {
		return checkspec.Failure(err)
	}
	c := ph.check
	c.Generated = generated
	return c.Run(ctx, scratch)
}

// prepareCheckTree restores the configuration that the plan read, without a pull request's changes to the check's own
// files. prepared holds the files that the pre-plan hook wrote ([run.FilePrepared]), or is nil. It returns the files
// that the hook changed.
func (ph *checkPhase) prepareCheckTree(spec checkspec.Spec, prepared []byte, ignores *ignoreFilter) (generated []string, err error) {
	if err := refuseEscapingLinks(ph.tree, ph.Inputs); err != nil {
		return nil, err
	}
	if err := ignores.disableNew(ph.tree, ph.Inputs); err != nil {
		return nil, fmt.Errorf("cannot disable the pull request's ignore comments: %w", err)
	}
	if prepared != nil {
		if generated, err = restorePrepared(ph.tree, prepared, spec, ph.Inputs, ignores); err != nil {
			return nil, err
		}
	}
	if err := ph.revertUnscanned(spec); err != nil {
		return nil, err
	}
	if err := replaceCheckFiles(ph.tree, spec); err != nil {
		return nil, fmt.Errorf("cannot install the check's scripts and configuration: %w", err)
	}
	return generated, nil
}

// reinstallForCheck deletes the checked-out files and installs them again, so that a check's second run sees nothing
// that its first run has written.
func (ph *checkPhase) reinstallForCheck(c *checkrun.Check, configuration run.File) error {
	entries, err := fs.ReadDir(ph.tree.FS(), ".")
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := ph.tree.RemoveAll(entry.Name()); err != nil {
			return err
		}
	}
	return ph.installForCheck(c, configuration)
}

// installForCheck extracts the configuration for a check. A check that follows the plan also gets the downloaded modules
// and the plan's JSON. The other results of init are left out, because they can hold the backend's credentials.
func (ph *checkPhase) installForCheck(c *checkrun.Check, configuration run.File) (err error) {
	if err := ph.extractArchive(configuration, ph.tree, nil); err != nil {
		return err
	}
	// Create the stack's directory, because a generated Terragrunt unit has no directory in the commit.
	if err := ph.tree.MkdirAll(c.Dir, 0o755); err != nil {
		return err
	}
	dir, err := ph.tree.OpenRoot(c.Dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := dir.RemoveAll(dataDir); err != nil || c.BeforePlan {
		return err
	}
	isReadable := func(name string) bool {
		// A check also gets .terraform/environment, because that file selects a cloud block's workspace.
		return strings.HasPrefix(name, modulesDir+"/") || name == dataDir+"/environment"
	}
	if err := ph.extractArchive(run.FileDependencies, dir, isReadable); err != nil {
		return err
	}
	c.PlanJSON, err = ph.downloadFile(run.FilePlanJSON)
	return err
}

func (ph *checkPhase) uploadCheckResult(result checkspec.Result) error {
	data, err := json.Marshal(result)
	if err == nil && len(data) > attempt.FileMax {
		tooLarge := problem.New(api.TooLarge, "the check's results exceed %d MB", attempt.FileMax/1_000_000).WithHint("scan fewer files")
		data, err = json.Marshal(checkspec.Failure(tooLarge))
	}
	if err != nil {
		return err
	}
	return ph.uploadFile(run.FileCheck, data)
}
