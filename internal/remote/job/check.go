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
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/remote/attempt"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/checkrun"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// checkPhase is the check phase: it runs one check on a new copy of the configuration. A failure
// of the check is its result, and not that of the attempt.
func (j *job) checkPhase(ctx context.Context) (err error) {
	if j.Check == nil {
		return errors.New("the server named no check")
	}
	if j.Check.BeforePlan { // a later line would become part of the plan's text in comments
		fmt.Fprintf(j.log, "Running the check %s...\n", j.Check.Name)
	}
	c := checkrun.Check{Spec: *j.Check, Dir: path.Clean(strings.Trim(j.Directory, "/")), Key: j.Stack, ServerStack: j.Stack}
	if j.Repository != nil {
		c.Key = j.Repository.Key
	}
	var prepared []byte
	if err := j.prepareWorkspace(func() error { return j.installForCheck(&c, run.FileConfiguration) }); err != nil {
		return err
	}
	if j.Files[run.FilePrepared] != "" && !c.BeforePlan {
		if prepared, err = j.downloadFile(run.FilePrepared); err != nil {
			return err
		}
	}
	if err := j.selectCheckWorkspace(); err != nil {
		return err
	}
	c.Root, c.Tool = j.tree.Name(), j.stack.Work.Tool()
	ignores := new(ignoreFilter)
	result := j.runCheck(ctx, c, prepared, ignores)
	if ignores.disabled && result.NeedsCommittedRun() && ctx.Err() == nil { // a check may forbid the comments themselves
		if err := j.reinstallForCheck(&c, run.FileConfiguration); err != nil {
			return err
		}
		result = result.WithCommitted(j.runCheck(ctx, c, prepared, &ignoreFilter{keep: true}))
	}
	if j.Files[run.FileBase] != "" && result.Report.NeedsBase() && ctx.Err() == nil {
		result = result.WithBase(j.runCheckOnBase(ctx, c))
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if result.Error != "" {
		result.Hint = addWithheldHint(result.Hint, findWithheldFile(c, j.Inputs))
	}
	return j.uploadCheckResult(result)
}

// addWithheldHint extends a failed check's hint. The withheld file is only a possible cause, so it comes last.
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
func (j *job) selectCheckWorkspace() error {
	name := j.Stack
	if j.Repository != nil {
		key, err := stack.ParseKey(j.Repository.Key)
		if err != nil {
			return err
		}
		config, err := repo.Settings(j.tree.Name())
		if err != nil {
			return err
		}
		own, _, err := config.Effective(key) // the plan prints the warnings
		if err != nil {
			return err
		}
		name = stack.ResolveTarget(own.TargetFacts(settings.Mode(j.Repository.Mode))).Named()
	}
	if name != "" {
		j.stack.Env.Export("TF_WORKSPACE=" + name)
	}
	return nil
}

// findWithheldFile returns a file in the stack that a pull request adds and the check does not get, or "".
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

// runCheck runs a check once, in a tree that [job.installForCheck] has just filled.
func (j *job) runCheck(ctx context.Context, c checkrun.Check, prepared []byte, ignores *ignoreFilter) checkspec.Result {
	scratch := j.privatePath("check")
	if err := os.RemoveAll(scratch); err != nil {
		return checkspec.Failure(err)
	}
	if err := os.MkdirAll(scratch, 0o700); err != nil {
		return checkspec.Failure(err)
	}
	generated, err := j.prepareCheckTree(c.Spec, prepared, ignores)
	if err != nil {
		return checkspec.Failure(err)
	}
	c.Generated = generated
	return c.Run(ctx, scratch)
}

// prepareCheckTree restores the configuration that the plan read, without a pull request's changes
// to the check. prepared is [run.FilePrepared], or nil. It returns the files that the hook changed.
func (j *job) prepareCheckTree(spec checkspec.Spec, prepared []byte, ignores *ignoreFilter) (generated []string, err error) {
	if err := refuseEscapingLinks(j.tree, j.Inputs); err != nil {
		return nil, err
	}
	if err := ignores.disableNew(j.tree, j.Inputs); err != nil {
		return nil, fmt.Errorf("cannot disable the pull request's ignore comments: %w", err)
	}
	if prepared != nil {
		if generated, err = restorePrepared(j.tree, prepared, spec, j.Inputs, ignores); err != nil {
			return nil, err
		}
	}
	if err := j.revertUnscanned(spec); err != nil {
		return nil, err
	}
	if err := replaceCheckFiles(j.tree, spec); err != nil {
		return nil, fmt.Errorf("cannot install the check's scripts and configuration: %w", err)
	}
	return generated, nil
}

// reinstallForCheck replaces the tree, so that a second run sees nothing that the first has written.
func (j *job) reinstallForCheck(c *checkrun.Check, configuration run.File) error {
	entries, err := fs.ReadDir(j.tree.FS(), ".")
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if err := j.tree.RemoveAll(entry.Name()); err != nil {
			return err
		}
	}
	return j.installForCheck(c, configuration)
}

// installForCheck extracts the configuration and, after the plan, its modules and JSON. The
// rest of the dependency bundle can hold the backend's credentials.
func (j *job) installForCheck(c *checkrun.Check, configuration run.File) (err error) {
	if err := j.extractArchive(configuration, j.tree, nil); err != nil {
		return err
	}
	if err := j.tree.MkdirAll(c.Dir, 0o755); err != nil { // a generated unit has no directory
		return err
	}
	dir, err := j.tree.OpenRoot(c.Dir)
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := dir.RemoveAll(dataDir); err != nil || c.BeforePlan {
		return err
	}
	isReadable := func(name string) bool {
		return strings.HasPrefix(name, modulesDir+"/") || name == dataDir+"/environment" // the workspace of a cloud block
	}
	if err := j.extractArchive(run.FileDependencies, dir, isReadable); err != nil {
		return err
	}
	c.PlanJSON, err = j.downloadFile(run.FilePlanJSON)
	return err
}

func (j *job) uploadCheckResult(result checkspec.Result) error {
	data, err := json.Marshal(result)
	if err == nil && len(data) > attempt.FileMax {
		tooLarge := problem.New(api.TooLarge, "the check's results exceed %d MB", attempt.FileMax/1_000_000).WithHint("scan fewer files")
		data, err = json.Marshal(checkspec.Failure(tooLarge))
	}
	if err != nil {
		return err
	}
	return j.uploadFile(run.FileCheck, data)
}
