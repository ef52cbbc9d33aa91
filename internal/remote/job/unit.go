package job

import (
	"context"
	"crypto/rand"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/remote/attempt"
	"github.com/assize-iac/assize/internal/remote/attempt/archive"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/unit"
	"github.com/assize-iac/assize/internal/runner/unitmarks"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/unitrun"
)

// This file runs a Terragrunt unit in the plan and apply phases (docs/reference/terragrunt.md#on-a-server).
// Once Terragrunt has paused, the job's directory is Terragrunt's working directory.

// Entries of the dependency bundle.
const (
	unitFile      = dataDir + "/assize-unit.json"
	sensitiveFile = dataDir + "/assize-sensitive.json" // the uses of sensitive outputs
	sourceFile    = dataDir + "/assize-source.tar.gz"  // a remote source, which the apply may be unable to download
)

// A unitRecord holds the data that a unit's apply needs from its plan.
type unitRecord struct {
	Binding api.Binding `json:"binding"`
	Dir     string      `json:"dir"`   // the working directory, in the tree
	Copy    string      `json:"copy"`  // the copy of the source, in the tree
	Flags   []string    `json:"flags"` // of the plan

	sensitive unitmarks.Uses // of sensitiveFile, which the policy phase reads too
}

// offerTerragrunt tells a unit where the executor's Terragrunt and the mirror are.
func (j *job) offerTerragrunt() error {
	j.stack.Remote = unit.Remote{Reserved: attempt.IsReservedEnv}
	if err := j.offerGit(); err != nil {
		return err
	}
	if j.boot.ToolMirror != "" {
		j.stack.Remote.Environ = []string{"ASSIZE_TOOL_MIRROR=" + j.boot.ToolMirror, "ASSIZE_TOOL_KEYRING=" + j.boot.ToolKeyring}
	}
	if j.boot.Terragrunt == "" {
		return nil
	}
	j.stack.Remote.Environ = append(j.stack.Remote.Environ, "ASSIZE_TERRAGRUNT_BIN="+j.boot.Terragrunt)
	search, err := tofu.Tool{Name: "terragrunt", Path: j.boot.Terragrunt, Env: j.stack.Env.Current()}.OnPath(j.privatePath("bin")) // for hooks
	j.stack.Env.Export(search)
	return err
}

// startUnit runs Terragrunt until it calls init, and moves the job to its working directory.
func (j *job) startUnit(ctx context.Context, command []string) error {
	if err := j.fetchUpstreamStates(); err != nil {
		return err
	}
	if err := j.stack.Wrapper.Start(ctx, command); err != nil {
		return err
	}
	dir, err := filepath.Rel(j.tree.Name(), j.stack.Work.ToolDir())
	if err != nil {
		return err
	}
	module, err := j.tree.OpenRoot(dir)
	if err != nil {
		return err
	}
	j.dir, j.module = dir, module
	j.addSecrets(j.stack.Secrets.Given().Texts())
	return j.module.MkdirAll(dataDir, 0o755)
}

// enterUnit takes a unit to the point where the tool plans. It returns the files that its hooks wrote.
func (j *job) enterUnit(ctx context.Context, command []string) (written []string, err error) {
	reviewed := map[string]any{}
	for name, value := range j.Inputs.Reviewed {
		reviewed[name] = value
	}
	j.stack.UnitDetails.PinVolatile(rootmodule.JSONValues(reviewed))

	err = j.withModuleAccess(func() error { return j.initUnit(ctx, command) })
	j.stack.Env.RestoreUnit()
	if err != nil {
		return nil, err
	}
	before, err := j.listFiles()
	if err != nil {
		return nil, err
	}
	if err := j.stack.Wrapper.Continue(); err != nil {
		return nil, err
	}
	return j.changedFiles(before)
}

// skipUnit gives an excluded unit the plan of an empty configuration, so that its rollout goes on.
func (j *job) skipUnit(ctx context.Context, reason error) error {
	j.reportCodedWarning(diagnostic.UnitSkipped, run.SkipWarning, reason.Error())
	j.result.ExtraSteps = true
	tool := j.stack.Tool.Program([]string{"CHECKPOINT_DISABLE=1"}) // without the stack's options, workspace and encryption
	session := tofu.NewSession(tofu.Config{
		Tool:    tool,
		Version: tofu.NewVersionCache(j.Tool.Version),
		Dir:     j.privatePath("empty"),
		Console: tofu.Console{Out: io.Discard, Err: j.log},
	})
	if err := os.MkdirAll(session.Dir(), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(session.Dir(), "main.tf"), []byte("terraform {}\n"), 0o600); err != nil {
		return err
	}
	if _, err := session.Plan(ctx, j.planFile(), nil); err != nil {
		return err
	}
	saved, err := j.readPlanFile()
	if err != nil {
		return err
	}
	if err := j.writeJSON(providersFile, []provider{}); err != nil {
		return err
	}
	if err := j.uploadArchive(run.FileDependencies, j.module, []string{providersFile}); err != nil {
		return err
	}
	return j.uploadFile(run.FilePlan, saved)
}

func (j *job) initUnit(ctx context.Context, command []string) error {
	if err := j.removeCaches(); err != nil {
		return err
	}
	err := j.startUnit(ctx, command)
	if refusal := j.checkGitUse(); refusal != nil { // it explains a failure too
		return refusal
	}
	if err != nil {
		return err
	}
	base, err := j.installVariables()
	if err != nil {
		return err
	}
	if err := j.stack.Variables.Load(base...); err != nil {
		return err
	}
	if err := j.linkStoredProviders(); err != nil {
		return err
	}
	return j.stack.Unit.Init(ctx, j.stack.Init)
}

// removeCaches removes committed caches, whose files are unreviewed.
func (j *job) removeCaches() error {
	return fs.WalkDir(j.tree.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() != terragrunt.CacheDir {
			return err
		}
		if err := j.tree.RemoveAll(name); err != nil || !entry.IsDir() {
			return err
		}
		return fs.SkipDir
	})
}

// recordUnit writes the unit's entries of the dependency bundle.
func (j *job) recordUnit() error {
	if j.unit.sensitive = j.stack.UnitDetails.SensitiveUses(); !j.unit.sensitive.IsEmpty() {
		if err := j.writeJSON(sensitiveFile, j.unit.sensitive); err != nil {
			return err
		}
	}
	if !j.stack.IsUnit() || j.Request.PlanOnly {
		return nil
	}
	unit, err := j.stack.Unit.Scan()
	if err != nil {
		return err
	}
	record := unitRecord{Dir: j.dir, Copy: unitrun.CopyRoot(unit.Dir, j.dir), Flags: planflags.Arguments(j.flags)}
	if record.Binding, err = j.stack.BindRemoteUnit(rand.Text()); err != nil {
		return err
	}
	if err := j.stack.Binder.BindRemoteFiles(&record.Binding, j.stack.Unit.PausedAt()); err != nil {
		return err
	}
	if err := j.writeJSON(unitFile, record); err != nil || !unit.Source.Remote {
		return err
	}
	source, err := j.tree.OpenRoot(record.Copy)
	if err != nil {
		return err
	}
	defer source.Close()
	var names []string
	err = fs.WalkDir(source.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
		case entry.IsDir() && (entry.Name() == ".git" || entry.Name() == dataDir):
			return fs.SkipDir
		case !strings.HasSuffix(name, "-manifest"): // Terragrunt's lists of absolute paths
			names = append(names, name)
		}
		return err
	})
	var packed fileBuffer
	if err != nil {
		return err
	}
	if err := archive.Pack(&packed, source.FS(), names); err != nil {
		return err
	}
	return j.module.WriteFile(sourceFile, packed, 0o600)
}

// resumeUnit starts Terragrunt for the apply, with the source that the plan was made from.
func (j *job) resumeUnit(ctx context.Context) error {
	if !j.stack.IsUnit() {
		return nil
	}
	if err := j.removeCaches(); err != nil {
		return err
	}
	if err := j.extractArchive(run.FileDependencies, j.module, func(name string) bool { return name == unitFile || name == sourceFile }); err != nil {
		return err
	}
	if err := j.readJSON(unitFile, &j.unit); err != nil {
		return fmt.Errorf("the plan was not made for a Terragrunt unit; start a new run: %w", err)
	}
	j.stack.Remote.Planned = j.unit.Flags
	if err := j.useEntry(sourceFile, j.restoreSource); err != nil {
		return fmt.Errorf("cannot restore the unit's source: %w", err)
	}
	if err := j.stack.Unit.CheckRemoteTerragrunt(ctx, j.unit.Binding); err != nil {
		return err
	}
	return j.startUnitApply(ctx)
}

func (j *job) startUnitApply(ctx context.Context) error {
	command := unit.Command(planflags.Arguments(j.Request.Flags()), true)
	err := j.withModuleAccess(func() error { return j.startUnit(ctx, command) })
	j.stack.Env.RestoreUnit()
	return err
}

// restoreSource fills Terragrunt's cache, whose first level is named after the unit's absolute path.
func (j *job) restoreSource(packed []byte) error {
	sum := sha1.Sum([]byte(j.stack.Work.ToolDir()))
	dir := path.Join(j.dir, terragrunt.CacheDir, base64.RawURLEncoding.EncodeToString(sum[:]), path.Base(j.unit.Copy))
	if err := j.tree.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	source, err := j.tree.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer source.Close()
	return archive.Unpack(newSection(packed), source, nil)
}

// inPlannedDir calls restore while the working directory has the path that it had in the plan
// phase. They differ where a run has no sandbox with a fixed directory.
func (j *job) inPlannedDir(restore func() error) error {
	if !j.stack.IsUnit() || j.unit.Dir == j.dir {
		return restore()
	}
	dir, copied := j.dir, unitrun.CopyRoot(path.Clean(strings.Trim(j.Directory, "/")), j.dir)
	if err := j.tree.MkdirAll(path.Dir(j.unit.Copy), 0o755); err != nil {
		return err
	}
	if err := j.tree.Rename(copied, j.unit.Copy); err != nil {
		return err
	}
	j.dir = j.unit.Dir
	err := restore()
	j.dir = dir
	return errors.Join(err, j.tree.Rename(j.unit.Copy, copied))
}

// verifyUnit refuses the plan if Terragrunt now gives the tool anything else.
func (j *job) verifyUnit() error {
	if !j.stack.IsUnit() {
		return nil
	}
	return j.stack.VerifyRemoteUnit(j.unit.Binding)
}

// installApplyCredentials follows the grant. Terragrunt starts again, because it assumes its roles
// with the credentials that it starts with.
func (j *job) installApplyCredentials(ctx context.Context) error {
	if !j.stack.IsUnit() || j.Inputs.Credentials == "" {
		return j.installCredentials()
	}
	j.stack.Wrapper.Leave()
	if err := j.installCredentials(); err != nil {
		return err
	}
	return j.startUnitApply(ctx)
}

// markDeferred notes in the result that a stack could not be previewed.
func (j *job) markDeferred(err error) {
	if errors.As(err, new(*unitrun.DeferError)) {
		j.result.Deferred = true
	}
}

// inTree returns the path of a local state file in the tree. Units name theirs by absolute paths.
func (j *job) inTree(file string) string {
	if rel, ok := strings.CutPrefix(file, j.tree.Name()+string(os.PathSeparator)); ok && j.stack.IsUnit() {
		return rel
	}
	return file
}

// refuseUploadedUnit refuses an upload that would run without its Terragrunt configuration. For a
// cloud block, the tool uploads Terragrunt's working directory, which needs none.
func (j *job) refuseUploadedUnit() error {
	config, err := j.uploadedSettings()
	if err != nil || !terragrunt.IsUnit(j.tree.FS(), j.dir) {
		return err
	}
	if !config.Settings.Terragrunt.Enabled.Value && scan.Inspect(j.tree.FS(), j.dir, j.Tool.Name).Configuration {
		return nil
	}
	return errors.New("the upload is a Terragrunt unit, and the server runs units only from a connected repository; open a pull request, or run assize plan locally")
}
