package runner

import (
	"cmp"
	"context"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/unitrun"
)

// PreviewUnit makes Terragrunt read planned outputs, by stack key, instead of the current ones.
func (s *Stack) PreviewUnit(planned map[string]map[string]plan.Output) error {
	if s.unit == nil || len(planned) == 0 {
		return nil
	}
	byDir := map[string]map[string]plan.Output{}
	for key, outputs := range planned {
		if dir, instance, _ := strings.Cut(key, ":"); instance == "" || instance == s.settings.Instance {
			byDir[dir] = outputs
		}
	}

	u, err := s.Unit()
	if err == nil {
		s.unit.forecast, err = u.Forecast(byDir)
	}
	return err
}

// enterUnit takes a unit to the point where the tool plans.
func (s *Stack) enterUnit(ctx context.Context, o Options) error {
	if s.unit == nil {
		return nil
	}
	flags, err := s.PlanFlags(o.Flags)
	if err != nil {
		return err
	}
	if err := s.PreviewUnit(o.Upstream); err != nil {
		return err
	}
	if err := s.StartUnit(ctx, UnitCommand(Arguments(flags), false)); err != nil {
		return err
	}
	if o.Verified == nil {
		if err := s.setVariables(nil); err != nil { // for init
			return err
		}
	}
	if err := s.InitUnit(ctx); err != nil {
		return err
	}
	return s.ContinueUnit()
}

// watchHooks returns a check that defers a preview whose hooks have written a file since, if
// they get a placeholder: the plan would show it as a known value.
func (s *Stack) watchHooks() (check func() error) {
	if s.unit.forecast == nil || !s.unit.forecast.HooksGetPlaceholders() {
		return func() error { return nil }
	}
	before := modificationTimes(s.Session.Dir)
	return func() error {
		after := modificationTimes(s.Session.Dir)
		for _, name := range slices.Sorted(maps.Keys(after)) {
			if !after[name].Equal(before[name]) {
				return &unitrun.DeferError{Reason: "a hook writes " + name + " and uses an output that is known only after the apply"}
			}
		}
		return nil
	}
}

// modificationTimes covers the files of a directory except the hidden ones, which Terragrunt writes.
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

// InitUnit refuses mocks, and runs the init at which Terragrunt has paused.
func (s *Stack) InitUnit(ctx context.Context) error {
	if !slices.Contains(s.unit.command, "-destroy") {
		if err := s.unit.scanned.CheckMocks(s.unit.outputs, s.settings.Terragrunt.AllowsMock); err != nil {
			return err
		}
	} else if err := s.unit.scanned.CheckStateMocks(s.unit.outputs, s.settings.Terragrunt.AllowsMock); err != nil {
		return explainDestroyMock(err, "it may select the state")
	}
	options, err := s.Session.Effective("init")
	if err != nil {
		return err
	}
	err = s.retryUnit(ctx, &s.Session, func() error {
		s.upgrade = options.Enabled("-upgrade", false) // now, because Terragrunt copies the lock file next
		return s.initialiseDirectory(ctx, false)
	})
	if err != nil {
		s.FinishUnit(ctx, err)
	}
	return err
}

// planState has the tool plan against the state of a session. The plan of a unit is retried as its
// errors block says, and refused if a mock would take effect.
func (s *Stack) planState(ctx context.Context, session *tofu.Session, file string, args []string) (changes bool, err error) {
	defer func() { err = s.explainProtected(err, args) }()
	if err := cmp.Or(s.checkInputs(), s.maskFormerInputs(ctx, session)); err != nil {
		return false, err
	}
	if s.unit == nil {
		return session.Plan(ctx, file, args)
	}
	args, ifChanges, err := s.guardMocks(ctx, session, args)
	if err != nil {
		return false, err
	}
	err = s.retryUnit(ctx, session, func() (err error) {
		changes, err = s.planMasked(ctx, session, file, args)
		return err
	})
	s.unit.hasChanges = changes
	if err != nil || !changes { // a destroy without changes needs no upstream
		return changes, err
	}
	return true, ifChanges
}

// planMasked holds the tool's text back if it may show the former value of a sensitive output,
// which only the finished plan reveals. The text of a failed plan is dropped; its errors are not.
func (s *Stack) planMasked(ctx context.Context, session *tofu.Session, file string, args []string) (changes bool, err error) {
	sensitive := s.SensitiveUses()
	if len(sensitive.Variables) == 0 && sensitive.Former.IsEmpty() {
		return session.Plan(ctx, file, args)
	}
	var text strings.Builder
	out := session.Out
	session.Out = &text
	changes, err = session.Plan(ctx, file, args)
	session.Out = out
	if err != nil {
		return false, err
	}
	document, err := session.Show(ctx, file)
	if err != nil {
		return false, err
	}
	p, err := plan.Decode(sensitive.Mark(document))
	if err != nil {
		return false, err
	}
	_, err = io.WriteString(out, p.Redact(text.String()))
	return changes, err
}

// HookUpdate says why a unit's plan without changes must be applied all the same, or returns "".
// Terragrunt runs the hooks of an apply whatever the plan holds.
func (s *Stack) HookUpdate() (string, error) {
	if s.unit == nil {
		return "", nil
	}
	command := UnitCommand(s.unit.command, true)[0]
	if hooked, err := s.unit.scanned.HasHookFor(command); !hooked {
		return "", err
	}
	if s.unit.scanned.CheckMocks(s.unit.outputs, s.settings.Terragrunt.AllowsMock) != nil { // only a destroy gets this far with a mock, which its hooks could read
		if _, confined := s.unit.scanned.MockedInputs(s.unit.outputs, s.settings.Terragrunt.AllowsMock, nil); !confined {
			return "", nil
		}
	}
	return "The plan has no changes, but applying it runs the unit's " + command + " hooks, as Terragrunt does.", nil
}

// A UnitWarning is about a unit's configuration.
type UnitWarning struct{ Summary, Detail string }

// UnitWarnings names the variables through which the tool treats a sensitive output as public, those
// with mocks, and the arguments that only the apply would get.
func (s *Stack) UnitWarnings() (warnings []UnitWarning) {
	if s.unit == nil {
		return nil
	}
	warnings = append(s.overrideWarnings(), s.sourceWarnings()...)
	if names := s.sensitiveInputs(); len(names) > 0 {
		subject := "The input " + names[0] + " gets"
		if len(names) > 1 {
			subject = "The inputs " + strings.Join(names, ", ") + " get"
		}
		warnings = append(warnings, UnitWarning{subject + " a sensitive output, which the tool treats as public",
			"Assize masks the arguments and outputs that use it, but not the state, or what providers, hooks and errors compute from it; " +
				"declare the variable with sensitive = true."})
	}
	if s.unit.hasChanges && s.generatesSecrets() {
		warnings = append(warnings, UnitWarning{"A generated file has a sensitive output, so the values that the plan replaces are masked",
			"Assize masks its current value too, but not what the module computes from it; pass it as an input instead."})
	}
	if names := s.unit.mockedInputs; len(names) > 0 && s.unit.hasChanges {
		warnings = append(warnings, UnitWarning{"The destroy plan has mock_outputs in the inputs " + strings.Join(names, ", "),
			"They configure no provider. The state is not refreshed, so that no resource, data source or output gets them."})
	}
	if s.unit.hasChanges && slices.Contains(s.unit.formerInputs, scan.AnyInput) {
		warnings = append(warnings, UnitWarning{"The values that the plan replaces are masked",
			"The unit has stopped using an output of a dependency that may be sensitive, and its state may still hold it."})
	}
	command := UnitCommand(s.unit.command, true)[0]
	if names := s.unit.scanned.UnplannedArguments(command); len(names) > 0 {
		warnings = append(warnings, UnitWarning{"The plan lacks " + strings.Join(names, ", ") + " of the extra_arguments for " + command,
			"Assize applies only the saved plan; " + explainUnplanned(command) + "."})
	}
	return warnings
}

// nullInputsFile is where Terragrunt writes the inputs that are null.
const nullInputsFile = ".terragrunt-null-vars.auto.tfvars.json"

// UnknownInputs returns the variables of a previewed stack whose values depend on unknown outputs.
func (s *Stack) UnknownInputs() map[string]unitrun.UnknownInput {
	if s.unit == nil || s.unit.forecast == nil {
		return s.inputs.unknown
	}
	m := s.Module()
	env := s.Session.Tool.Variables()
	values := m.Resolve(env, s.Session.Variables)
	inputs := map[string]unitrun.UnknownInput{}
	for name := range m.Variables {
		text := env[rootmodule.EnvPrefix+name]
		value, set := values[name]
		fromUnit := value.File == nullInputsFile ||
			(value.Source == api.FromEnvironment && slices.Contains(s.unit.env, rootmodule.EnvPrefix+name+"="+text))
		if parts, ok := s.unit.forecast.UnknownParts(name); parts != nil && (fromUnit || !set) {
			inputs[name] = unitrun.UnknownInput{Text: text, Unknown: parts, Entangled: !ok}
		}
	}
	return inputs
}

// UnitReads returns a unit's working directory, relative to the root, and the states that its module reads.
func (s *Stack) UnitReads() (dir string, reading scan.Reading, err error) {
	if dir, err = filepath.Rel(s.root, s.Session.Dir); err != nil {
		return "", reading, err
	}
	e := settings.Effective{Path: filepath.ToSlash(dir), Workspace: s.currentTarget().Named(), VarFiles: s.VarFiles(), Env: s.addressEnv()}
	unknown := s.UnknownInputs()
	for name, value := range s.Session.Tool.Variables() {
		if unknown[strings.TrimPrefix(name, rootmodule.EnvPrefix)].Unknown == nil {
			e.Env[name] = settings.PerMode{Plan: &value, Apply: &value, Drift: &value}
		}
	}
	reading, err = scan.Reads(os.DirFS(s.root), e, s.Session.Tool.Name)
	for _, read := range reading.Reads {
		for key, state := range read.States {
			read.States[key] = s.fromRoot(state)
		}
	}
	return path.Clean(e.Path), reading, err
}

// fromRoot names a unit's local state as the graph does. Units use absolute paths, because they run in a cache.
func (s *Stack) fromRoot(state stack.State) stack.State {
	if rel, inside := strings.CutPrefix(state.ID, filepath.ToSlash(s.root)+"/"); inside && s.unit != nil && state.Type == "local" {
		state.ID = rel
	}
	return state
}

// Locate converts a path in the tool's output to one from the root. A file in a unit's working
// directory gets the path of its original, if it has one in the repository.
func (s *Stack) Locate(file string) string {
	located := diagnostic.Relative(s.root, s.Session.Dir)(file)
	if !s.inTerragruntDir() {
		return located
	}
	u := s.unit.scanned
	absolute := filepath.Join(s.root, located)
	for _, origin := range [][2]string{{s.Session.Dir, u.Dir}, {unitrun.CopyRoot(s.unit.dir, s.Session.Dir), u.Source.Copied}} {
		rel, err := filepath.Rel(origin[0], absolute)
		isCopy := err == nil && filepath.IsLocal(rel) && origin[1] != ""
		if original := filepath.Join(origin[1], rel); isCopy && disk.Exists(filepath.Join(s.root, original)) {
			return filepath.ToSlash(original)
		}
	}
	return located
}

// importIntoUnit runs an import between the unit's hooks, and with its variables.
func (s *Stack) importIntoUnit(ctx context.Context, run func() error) error {
	if s.unit == nil {
		return run()
	}
	defer s.StopUnit()
	if err := s.StartUnit(ctx, []string{"import"}); err != nil {
		return err
	}
	if err := s.InitUnit(ctx); err != nil {
		return err
	}
	if err := s.ContinueUnit(); err != nil {
		return err
	}
	restore := s.captureOutput(&s.Session)
	err := run()
	restore()
	s.FinishUnit(ctx, err)
	hookErr := s.lateHookError("the object was imported, but ", "fix the hook and run its command yourself; do not repeat the import")
	return cmp.Or(err, hookErr)
}
