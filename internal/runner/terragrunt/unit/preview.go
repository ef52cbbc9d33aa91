package unit

import (
	"context"
	"errors"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
)

// Preview makes Terragrunt read the planned outputs of dependencies instead of their current
// outputs. planned holds them by stack key.
func (u *Unit) Preview(planned map[string]map[string]plan.Output) error {
	if len(planned) == 0 {
		return nil
	}
	byDir := map[string]map[string]plan.Output{}
	for key, outputs := range planned {
		if dir, instance, _ := strings.Cut(key, ":"); instance == "" || instance == u.work.Settings.Instance {
			byDir[dir] = outputs
		}
	}

	scanned, err := u.Scan()
	if err == nil {
		u.forecast, err = scanned.Forecast(byDir)
	}
	return err
}

// deferFailure turns a failure of Terragrunt into a [preview.DeferError] if the placeholder for an
// unknown output may have caused it. The recorded error becomes a warning, which reviewers still see.
func (u *Unit) deferFailure(ctx context.Context, err error) error {
	failure, ok := errors.AsType[*unitrun.Failure](err)
	interrupted := ctx.Err() != nil || errors.Is(err, tofu.ErrInterrupted)
	if !ok || interrupted {
		return err
	}
	if u.forecast == nil || !u.forecast.MayHaveCaused(failure) {
		return err
	}
	d := u.diagnoseFailure(failure)
	if r := u.work.Session().Recorder(); r != nil {
		if i := slices.IndexFunc(r.Report.Diagnostics, func(other api.Diagnostic) bool { return other.Summary == d.Summary }); i >= 0 {
			r.Report.Diagnostics[i].Severity = api.SeverityWarning
			r.Report.Diagnostics[i].Summary = "Deferred while an output is unknown. " + d.Summary
		}
	}
	return &preview.DeferError{Reason: "an output is unknown; a literal mock of its type may help. " + d.Summary}
}

// watchHooks returns a check to call after the before hooks of a preview. If the hooks get the placeholder for an unknown
// output and have written a file, the check defers the unit, because the plan would show the placeholder as a known value.
func (u *Unit) watchHooks() (check func() error) {
	if u.forecast == nil || !u.forecast.HooksGetPlaceholders() {
		return func() error { return nil }
	}
	before := modificationTimes(u.work.ToolDir())
	return func() error {
		after := modificationTimes(u.work.ToolDir())
		for _, name := range slices.Sorted(maps.Keys(after)) {
			if !after[name].Equal(before[name]) {
				return &preview.DeferError{Reason: "a hook writes " + name + " and uses an output that is known only after the apply"}
			}
		}
		return nil
	}
}

// modificationTimes returns the modification time of each entry of a directory. It skips
// hidden files, which Terragrunt itself writes.
func modificationTimes(dir string) map[string]time.Time {
	times := map[string]time.Time{}
	entries, _ := os.ReadDir(dir) // the tool reports an unreadable directory
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil && !strings.HasPrefix(entry.Name(), ".") {
			times[entry.Name()] = info.ModTime()
		}
	}
	return times
}

// nullInputsFile is where Terragrunt writes the inputs that are null.
const nullInputsFile = ".terragrunt-null-vars.auto.tfvars.json"

// Unknown returns the variables of a previewed stack whose values depend on unknown outputs.
func (u *Unit) Unknown() map[string]preview.UnknownInput {
	if u.forecast == nil {
		return nil
	}
	m := u.work.Module()
	env := u.work.Tool().Variables()
	values := m.Resolve(env, u.work.Session().Variables())
	inputs := map[string]preview.UnknownInput{}
	for name := range m.Variables {
		text := env[rootmodule.EnvPrefix+name]
		value, set := values[name]
		fromUnit := value.File == nullInputsFile ||
			(value.Source == api.FromEnvironment && slices.Contains(u.env.UnitEntries(), rootmodule.EnvPrefix+name+"="+text))
		if parts, ok := u.forecast.UnknownParts(name); parts != nil && (fromUnit || !set) {
			inputs[name] = preview.UnknownInput{Text: text, Unknown: parts, Entangled: !ok}
		}
	}
	return inputs
}

// Reads returns a unit's working directory, relative to the root, and the states that its module reads.
func (u *Unit) Reads() (dir string, reading scan.Reading, err error) {
	if dir, err = filepath.Rel(u.work.Root, u.work.ToolDir()); err != nil {
		return "", reading, err
	}
	e := settings.Effective{Path: filepath.ToSlash(dir), Workspace: u.env.CurrentTarget().Named(), VarFiles: u.work.VarFiles(), Env: u.env.AddressEnv()}
	unknown := u.Unknown()
	for name, value := range u.work.Tool().Variables() {
		if unknown[strings.TrimPrefix(name, rootmodule.EnvPrefix)].Unknown == nil {
			e.Env[name] = settings.PerMode{Plan: &value, Apply: &value, Drift: &value}
		}
	}
	reading, err = scan.Reads(os.DirFS(u.work.Root), e, u.work.Tool().Name)
	for _, read := range reading.Reads {
		for key, state := range read.States {
			read.States[key] = u.work.StateFromRoot(state)
		}
	}
	return path.Clean(e.Path), reading, err
}
