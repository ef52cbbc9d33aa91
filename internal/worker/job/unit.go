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
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unit"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// This file runs a Terragrunt unit in the plan and apply phases (docs/reference/terragrunt.md#on-a-server).
// Once Terragrunt has paused, the job's directory is Terragrunt's working directory.

// The files about a Terragrunt unit in the dependency bundle, the archive that carries the results of init from the
// plan to later phases.
const (
	unitFile      = dataDir + "/assize-unit.json"
	sensitiveFile = dataDir + "/assize-sensitive.json" // where a Terragrunt unit uses the sensitive outputs of its dependencies
	// a copy of the unit's remote module source, which the apply may be unable to download
	sourceFile = dataDir + "/assize-source.tar.gz"
)

// A unitRecord holds the data that a Terragrunt unit's apply needs from its plan.
type unitRecord struct {
	Binding api.Binding `json:"binding"`
	Dir     string      `json:"dir"` // Terragrunt's working directory, relative to the configuration's root
	// Copy is the directory with Terragrunt's copy of the unit's source, relative to the configuration's root.
	Copy  string   `json:"copy"`
	Flags []string `json:"flags"` // the options that the plan was made with
}

// offerTerragrunt tells a Terragrunt unit where to find the executor's Terragrunt binary, and the mirror for downloading
// Terragrunt. It also sets up the emulation of Git.
func (w *stackWorkspace) offerTerragrunt() error {
	w.stack.Remote = unit.Remote{Reserved: attempt.IsReservedEnv}
	if err := w.offerGit(); err != nil {
		return err
	}
	if w.boot.ToolMirror != "" {
		w.stack.Remote.Environ = []string{"ASSIZE_TOOL_MIRROR=" + w.boot.ToolMirror, "ASSIZE_TOOL_KEYRING=" + w.boot.ToolKeyring}
	}
	if w.boot.Terragrunt == "" {
		return nil
	}
	w.stack.Remote.Environ = append(w.stack.Remote.Environ, "ASSIZE_TERRAGRUNT_BIN="+w.boot.Terragrunt)
	// Put Terragrunt on the PATH, so that hooks find it.
	search, err := tofu.Tool{Name: "terragrunt", Path: w.boot.Terragrunt, Env: w.stack.Env.Current()}.OnPath(w.privatePath("bin"))
	w.stack.Env.Export(search)
	return err
}

// startUnit runs Terragrunt until it calls init, and moves the job to its working directory.
func (w *stackWorkspace) startUnit(ctx context.Context, command []string) error {
	if err := w.fetchUpstreamStates(); err != nil {
		return err
	}
	if err := w.stack.Wrapper.Start(ctx, command); err != nil {
		return err
	}
	dir, err := filepath.Rel(w.tree.Name(), w.stack.Work.ToolDir())
	if err != nil {
		return err
	}
	module, err := w.tree.OpenRoot(dir)
	if err != nil {
		return err
	}
	w.dir, w.module = dir, module
	w.addSecrets(w.stack.Secrets.Given().Texts())
	return w.module.MkdirAll(dataDir, 0o755)
}

// enterUnit runs Terragrunt through init and the unit's before hooks, up to the point where the tool plans. It returns the
// files that the hooks wrote.
func (ph *planPhase) enterUnit(ctx context.Context, command []string) (written []string, err error) {
	reviewed := map[string]any{}
	for name, value := range ph.Inputs.Reviewed {
		reviewed[name] = value
	}
	ph.stack.UnitDetails.PinVolatile(rootmodule.JSONValues(reviewed))

	err = ph.withModuleAccess(func() error { return ph.initUnit(ctx, command) })
	ph.stack.Env.RestoreUnit()
	if err != nil {
		return nil, err
	}
	before, err := ph.listFiles()
	if err != nil {
		return nil, err
	}
	if err := ph.stack.Wrapper.Continue(); err != nil {
		return nil, err
	}
	return ph.changedFiles(before)
}

// skipUnit handles a Terragrunt unit that its own configuration excludes. It uploads the plan of an empty configuration,
// so that the unit's rollout can continue.
func (ph *planPhase) skipUnit(ctx context.Context, reason error) error {
	ph.reportCodedWarning(diagnostic.UnitSkipped, run.SkipWarning, reason.Error())
	ph.result.ExtraSteps = true
	// Plan the empty configuration without the stack's options, workspace and encryption settings.
	tool := ph.stack.Tool.Program([]string{"CHECKPOINT_DISABLE=1"})
	session := tofu.NewSession(tofu.Config{
		Tool:    tool,
		Version: tofu.NewVersionCache(ph.Tool.Version),
		Dir:     ph.privatePath("empty"),
		Console: tofu.Console{Out: io.Discard, Err: ph.log},
	})
	if err := os.MkdirAll(session.Dir(), 0o700); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(session.Dir(), "main.tf"), []byte("terraform {}\n"), 0o600); err != nil {
		return err
	}
	if _, err := session.Plan(ctx, ph.planFile(), nil); err != nil {
		return err
	}
	saved, err := ph.readPlanFile()
	if err != nil {
		return err
	}
	if err := ph.writeJSON(providersFile, []provider{}); err != nil {
		return err
	}
	if err := ph.uploadArchive(run.FileDependencies, ph.module, []string{providersFile}); err != nil {
		return err
	}
	return ph.uploadFile(run.FilePlan, saved)
}

func (ph *planPhase) initUnit(ctx context.Context, command []string) error {
	if err := ph.removeCaches(); err != nil {
		return err
	}
	err := ph.startUnit(ctx, command)
	// Report an unsupported Git command before Terragrunt's own error, because that command may have caused the error.
	if refusal := ph.checkGitUse(); refusal != nil {
		return refusal
	}
	if err != nil {
		return err
	}
	base, err := ph.installVariables()
	if err != nil {
		return err
	}
	if err := ph.stack.Variables.Load(base...); err != nil {
		return err
	}
	if err := ph.linkStoredProviders(); err != nil {
		return err
	}
	return ph.stack.Unit.Init(ctx, ph.stack.Init)
}

// removeCaches removes any Terragrunt cache directories that were committed to Git, because their files are unreviewed.
func (w *stackWorkspace) removeCaches() error {
	return fs.WalkDir(w.tree.FS(), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Name() != terragrunt.CacheDir {
			return err
		}
		if err := w.tree.RemoveAll(name); err != nil || !entry.IsDir() {
			return err
		}
		return fs.SkipDir
	})
}

// recordUnit writes the files about a Terragrunt unit that later phases need. They are uploaded with the results of
// init.
func (ph *planPhase) recordUnit() error {
	if ph.sensitive = ph.stack.UnitDetails.SensitiveUses(); !ph.sensitive.IsEmpty() {
		if err := ph.writeJSON(sensitiveFile, ph.sensitive); err != nil {
			return err
		}
	}
	if !ph.stack.IsUnit() || ph.Request.PlanOnly {
		return nil
	}
	unit, err := ph.stack.Unit.Scan()
	if err != nil {
		return err
	}
	record := unitRecord{Dir: ph.dir, Copy: unitrun.CopyRoot(unit.Dir, ph.dir), Flags: planflags.Arguments(ph.flags)}
	if record.Binding, err = ph.stack.BindRemoteUnit(rand.Text()); err != nil {
		return err
	}
	if err := ph.stack.Binder.BindRemoteFiles(&record.Binding, ph.stack.Unit.PausedAt()); err != nil {
		return err
	}
	if err := ph.writeJSON(unitFile, record); err != nil || !unit.Source.Remote {
		return err
	}
	source, err := ph.tree.OpenRoot(record.Copy)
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
		case !strings.HasSuffix(name, "-manifest"):
			// Leave out Terragrunt's manifest files, which list absolute paths.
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
	return ph.module.WriteFile(sourceFile, packed, 0o600)
}

// resumeUnit starts Terragrunt for the apply, with the source that the plan was made from.
func (ph *applyPhase) resumeUnit(ctx context.Context) error {
	if !ph.stack.IsUnit() {
		return nil
	}
	if err := ph.removeCaches(); err != nil {
		return err
	}
	if err := ph.extractArchive(run.FileDependencies, ph.module, func(name string) bool { return name == unitFile || name == sourceFile }); err != nil {
		return err
	}
	if err := ph.readJSON(unitFile, &ph.unit); err != nil {
		return fmt.Errorf("the plan was not made for a Terragrunt unit; start a new run: %w", err)
	}
	ph.stack.Remote.Planned = ph.unit.Flags
	if err := ph.useEntry(sourceFile, ph.restoreSource); err != nil {
		return fmt.Errorf("cannot restore the unit's source: %w", err)
	}
	if err := ph.stack.Unit.CheckRemoteTerragrunt(ctx, ph.unit.Binding); err != nil {
		return err
	}
	return ph.startUnitApply(ctx)
}

func (ph *applyPhase) startUnitApply(ctx context.Context) error {
	command := unit.Command(planflags.Arguments(ph.Request.Flags()), true)
	err := ph.withModuleAccess(func() error { return ph.startUnit(ctx, command) })
	ph.stack.Env.RestoreUnit()
	return err
}

// restoreSource unpacks a unit's remote module source into Terragrunt's cache, in the subdirectory that Terragrunt
// names after a hash of the unit's absolute path.
func (ph *applyPhase) restoreSource(packed []byte) error {
	sum := sha1.Sum([]byte(ph.stack.Work.ToolDir()))
	dir := path.Join(ph.dir, terragrunt.CacheDir, base64.RawURLEncoding.EncodeToString(sum[:]), path.Base(ph.unit.Copy))
	if err := ph.tree.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	source, err := ph.tree.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer source.Close()
	return archive.Unpack(newSection(packed), source, nil)
}

// inPlannedDir calls restore while Terragrunt's working directory is renamed to the path that it had in the plan phase.
// The two paths differ if the phases ran in different directories, which happens without a sandbox.
func (ph *applyPhase) inPlannedDir(restore func() error) error {
	if !ph.stack.IsUnit() || ph.unit.Dir == ph.dir {
		return restore()
	}
	dir, copied := ph.dir, unitrun.CopyRoot(path.Clean(strings.Trim(ph.Directory, "/")), ph.dir)
	if err := ph.tree.MkdirAll(path.Dir(ph.unit.Copy), 0o755); err != nil {
		return err
	}
	if err := ph.tree.Rename(copied, ph.unit.Copy); err != nil {
		return err
	}
	ph.dir = ph.unit.Dir
	err := restore()
	ph.dir = dir
	return errors.Join(err, ph.tree.Rename(ph.unit.Copy, copied))
}

// verifyUnit refuses the plan of a Terragrunt unit if Terragrunt now gives the tool other inputs than it did for the plan.
func (ph *applyPhase) verifyUnit() error {
	if !ph.stack.IsUnit() {
		return nil
	}
	return ph.stack.VerifyRemoteUnit(ph.unit.Binding)
}

// installApplyCredentials replaces the plan's cloud credentials with the apply's, once the server has granted the apply.
// For a unit it restarts Terragrunt, which assumes its roles with the credentials that it starts with.
func (ph *applyPhase) installApplyCredentials(ctx context.Context) error {
	if !ph.stack.IsUnit() || ph.Inputs.Credentials == "" {
		return ph.installCredentials(ctx)
	}
	ph.stack.Wrapper.Leave()
	if err := ph.installCredentials(ctx); err != nil {
		return err
	}
	return ph.startUnitApply(ctx)
}

// markDeferred marks the result as deferred if err says that a Terragrunt unit cannot be planned until
// its upstream outputs are known.
func (j *job) markDeferred(err error) {
	if errors.As(err, new(*preview.DeferError)) {
		j.result.Deferred = true
	}
}

// inTree returns the path of a local state file relative to the configuration's root. Terragrunt units
// name their state files by absolute paths.
func (w *stackWorkspace) inTree(file string) string {
	if rel, ok := strings.CutPrefix(file, w.tree.Name()+string(os.PathSeparator)); ok && w.stack.IsUnit() {
		return rel
	}
	return file
}

// refuseUploadedUnit refuses an uploaded Terragrunt unit, because it would run without its Terragrunt configuration. An
// upload through a cloud block is accepted: it is Terragrunt's working directory, which no longer needs Terragrunt.
func (ph *planPhase) refuseUploadedUnit() error {
	config, err := ph.uploadedSettings()
	if err != nil || !terragrunt.IsUnit(ph.tree.FS(), ph.dir) {
		return err
	}
	if !config.Settings.Terragrunt.Enabled.Value && scan.Inspect(ph.tree.FS(), ph.dir, ph.Tool.Name).Configuration {
		return nil
	}
	return errors.New("the upload is a Terragrunt unit, and the server runs units only from a connected repository; open a pull request, or run assize plan locally")
}
