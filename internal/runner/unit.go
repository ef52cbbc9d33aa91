package runner

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/toolchain"
	"github.com/assize-iac/assize/internal/toolchain/selection"
	"github.com/assize-iac/assize/internal/unitrun"
)

// A Terragrunt unit runs in three steps (docs/guides/terragrunt-runs.md). Terragrunt starts and pauses at
// init. It continues through the before hooks and pauses at its command. It then runs the after
// hooks. At each pause the session takes over its directory, environment and arguments. For a stack
// that is no unit, the steps do nothing.

type unit struct {
	dir     string // absolute
	scanned *unitrun.Unit
	program tofu.Tool // Terragrunt
	named   tofu.Tool // see [Stack.identifyUnitProgram]

	hadCache bool // before Terragrunt first ran

	run       *unitrun.Run // nil unless Terragrunt is paused
	command   []string
	atCommand bool
	calledAt  time.Time // of the last pause
	env       []string  // variables copied into the session
	outputs   unitrun.Outputs
	expected  unitrun.Outputs   // in a destroy; see [unitrun.Run.ExpectedOutputs]
	secrets   []any             // see [unitrun.Run.Outputs]
	forecast  *unitrun.Forecast // nil outside a preview
	ofApply   tofu.Options      // the variables and scope that extra_arguments give to the apply
	planCopy  string            // where extra_arguments ask for the plan file, for a hook

	volatile terragrunt.Volatile
	pinned   rootmodule.Values // see [Stack.PinVolatile]

	printed     toolOutput       // of the paused call, if Terragrunt may match it
	lateFailure *unitrun.Failure // see [Stack.FinishUnit]

	dropUndeclared bool                // once the module is known
	redactPlan     func(string) string // masks the secrets of the decoded plan, if the tool does not know them all
	secretOutputs  []string            // of the module, which depend on such inputs
	mockedInputs   []string            // of a destroy plan
	hasChanges     bool                // of the plan
	formerInputs   []string            // see [Stack.SetFormerInputs]
}

// RemoteUnit has the settings that a unit needs in a remote run.
type RemoteUnit struct {
	Reserved func(name string) bool // reports a variable that the configuration may not set
	Environ  []string               // for finding Terragrunt; user code does not get it
	Planned  []string               // in the apply phase, the [Arguments] of the plan, with those of extra_arguments
}

// IsUnit reports whether the stack is a Terragrunt unit.
func (s *Stack) IsUnit() bool { return s.unit != nil }

// detectUnit reports whether the stack is a unit, whose directory may not be generated yet.
func (s *Stack) detectUnit() bool {
	if !s.settings.Terragrunt.Enabled || !terragrunt.IsUnit(os.DirFS(s.root), filepath.ToSlash(filepath.Clean(s.settings.Path))) {
		return false
	}
	s.unit = &unit{dir: s.Session.Dir, hadCache: disk.Exists(filepath.Join(s.Session.Dir, terragrunt.CacheDir))}
	s.Session.Options = slices.Clone(s.Session.Options)
	for i, option := range s.Session.Options {
		if file, ok := strings.CutPrefix(option, varFileOption); ok {
			s.Session.Options[i] = varFileOption + s.varFile(file)
		}
	}
	return true
}

// varFile returns the name under which the tool finds a file that the user names from the stack's directory.
func (s *Stack) varFile(name string) string {
	if s.unit == nil || filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(s.unit.dir, name)
}

// Unit returns the scanned unit.
func (s *Stack) Unit() (*unitrun.Unit, error) {
	if s.unit.scanned != nil {
		return s.unit.scanned, nil
	}
	env := s.Session.Tool.Matching(func(string) bool { return true })
	options := terragrunt.Options{Root: s.root, Env: func(name string) (string, bool) {
		value, set := env[name]
		return value, set
	}}
	if prefix, err := filepath.Rel(s.checkoutRoot(), s.root); err == nil && prefix != "." {
		options.Prefix = filepath.ToSlash(prefix)
	}
	scanned, err := unitrun.Load(filepath.ToSlash(filepath.Clean(s.settings.Path)), options)
	s.unit.scanned = scanned
	return scanned, err
}

// makeUnitDir creates the directory of a unit that is not generated yet. Its first use reports a failure.
func (s *Stack) makeUnitDir() {
	if s.unit != nil {
		_ = os.MkdirAll(s.unit.dir, 0o755)
	}
}

// inTerragruntDir reports whether the session is in Terragrunt's working directory.
func (s *Stack) inTerragruntDir() bool { return s.unit != nil && s.Session.Dir != s.unit.dir }

// moduleDir returns the directory of the root module. Before Terragrunt has run, that of a unit is its local source.
func (s *Stack) moduleDir() string {
	if s.unit != nil && !s.inTerragruntDir() {
		if u, err := s.Unit(); err == nil && u.Source.Module != "" {
			return filepath.Join(s.root, filepath.FromSlash(u.Source.Module))
		}
	}
	return s.Session.Dir
}

func (s *Stack) findTerragrunt(ctx context.Context) (err error) {
	if s.unit.program.Path != "" {
		return nil
	}
	local := toolchain.Local{Env: slices.Concat(s.Session.Tool.Environ(), s.Remote.Environ), Dir: s.root, Digests: s.Session.Tool.Digests,
		Notify: func(text string) { fmt.Fprintln(s.Session.Err, text) }}
	program, err := local.FindTerragrunt(ctx, s.settings.Terragrunt.Version)
	if err == nil {
		s.unit.program = program
	}
	return err
}

// UnitCommand returns the command that Terragrunt is given for a plan with these arguments, or for its apply.
func UnitCommand(planArguments []string, apply bool) []string {
	switch destroy := slices.Contains(planArguments, "-destroy"); {
	case apply && destroy:
		return []string{"destroy"}
	case apply:
		return []string{"apply"}
	case destroy:
		return []string{"plan", "-destroy"}
	}
	return []string{"plan"}
}

// StartUnit runs Terragrunt until it calls init, unless it is already paused in that command.
// The caller initialises the directory, and must call [Stack.StopUnit].
func (s *Stack) StartUnit(ctx context.Context, command []string) error {
	u := s.unit
	if u == nil || (u.run != nil && slices.Equal(u.command, command)) {
		return nil
	}
	s.LeaveUnit()
	scanned, err := s.Unit()
	if err != nil {
		return err
	}
	s.reportStep("running Terragrunt")
	defer s.Session.Stopwatch.Start(diagnostic.Init)()
	if err := s.findTerragrunt(ctx); err != nil {
		return err
	}
	s.makeUnitDir()
	s.Session.Wrapper = s.terragruntCommand()
	if s.Session.Release == "" {
		if s.Session.Release, err = s.Session.Version(ctx); err != nil {
			return err
		}
	}
	options := unitrun.Options{Program: u.program.Path, Command: command, Version: s.Session.Release, Reserved: s.Remote.Reserved, Print: s.printTerragrunt}
	if s.Remote.Reserved == nil {
		options.Instance = s.settings.Instance
	}
	if u.forecast != nil {
		options.Planned = u.forecast.Outputs
	}
	if u.run, err = scanned.Start(ctx, s.Session, options); err != nil {
		return s.explainTerragrunt(err)
	}
	u.command = command
	return s.deferFailure(ctx, s.nextCall())
}

// terragruntCommand returns the start of a command with which the user can run the tool for the unit.
func (s *Stack) terragruntCommand() string {
	command := "terragrunt run --working-dir " + s.fromUsersDir(s.unit.dir)
	if s.Session.Tool.Name == selection.Terraform {
		command += " --tf-path terraform"
	}
	return command + " --"
}

// fromUsersDir returns a path from the working directory, or from the root in a remote run.
func (s *Stack) fromUsersDir(name string) string {
	here, err := os.Getwd()
	if err != nil || s.Remote.Reserved != nil {
		here = s.root
	}
	if rel, err := filepath.Rel(here, name); err == nil {
		name = rel
	}
	if strings.ContainsAny(name, " $&;()") {
		return "'" + name + "'"
	}
	return name
}

// deferFailure defers a preview in which a placeholder may have made Terragrunt fail. The
// recorded error becomes a warning, which reviewers still see.
func (s *Stack) deferFailure(ctx context.Context, err error) error {
	failure, ok := errors.AsType[*unitrun.Failure](err)
	interrupted := ctx.Err() != nil || errors.Is(err, tofu.ErrInterrupted)
	if !ok || interrupted {
		return err
	}
	if s.unit.forecast == nil || !s.unit.forecast.MayHaveCaused(failure) {
		return err
	}
	d := s.diagnoseFailure(failure)
	if r := s.Session.Recorder; r != nil {
		if i := slices.IndexFunc(r.Report.Diagnostics, func(other api.Diagnostic) bool { return other.Summary == d.Summary }); i >= 0 {
			r.Report.Diagnostics[i].Severity = api.SeverityWarning
			r.Report.Diagnostics[i].Summary = "Deferred while an output is unknown. " + d.Summary
		}
	}
	return &unitrun.DeferError{Reason: "an output is unknown; a literal mock of its type may help. " + d.Summary}
}

// ContinueUnit runs the before hooks.
func (s *Stack) ContinueUnit() error {
	u := s.unit
	if u == nil {
		return nil
	}
	check := s.watchHooks()
	for u.run != nil && !u.atCommand { // Terragrunt may retry from init
		if err := s.nextCall(); err != nil {
			return err
		}
	}
	return check()
}

func (s *Stack) nextCall() error {
	u := s.unit
	call, err := u.run.Next()
	s.noteOutputs()
	if err != nil {
		return s.explainTerragrunt(err)
	}
	return s.enterCall(call)
}

// enterCall gives the session the directory, environment and arguments of the paused call.
func (s *Stack) enterCall(call *unitrun.Call) error {
	u := s.unit
	rel, err := filepath.Rel(disk.RealPath(u.dir), call.Dir)
	if err != nil {
		return err
	}
	s.Session.Dir = filepath.Join(u.dir, rel)
	u.atCommand = call.Args[0] != "init"
	u.calledAt = time.Now()
	if err := s.adoptCall(call); err != nil {
		return err
	}
	if !u.atCommand {
		u.volatile = u.scanned.VolatileParts()
	}
	s.restoreVolatile()
	u.expected = nil
	if slices.Contains(u.command, "-destroy") || u.command[0] == "destroy" {
		u.expected = u.run.ExpectedOutputs()
	}
	s.maskSecrets(s.findInputSecrets()...)
	if u.dropUndeclared {
		s.DropUndeclared()
	}
	return nil
}

func (s *Stack) printTerragrunt(text []byte) {
	if s.unit.run != nil {
		s.noteOutputs()
	}
	s.Session.Print(text)
}

// StopUnit ends Terragrunt without running another hook. The session stays in its working directory.
func (s *Stack) StopUnit() {
	if u := s.unit; u != nil && u.run != nil {
		u.run.Close()
		u.run = nil
		u.atCommand = false
	}
}

// LeaveUnit is [Stack.StopUnit], and gives the session its own directory and environment again.
func (s *Stack) LeaveUnit() {
	u := s.unit
	if u == nil {
		return
	}
	s.StopUnit()
	s.Session.Tool.Env = slices.DeleteFunc(slices.Clone(s.Session.Tool.Env), func(entry string) bool { return slices.Contains(u.env, entry) })
	s.Session.Dir = u.dir
	u.env = nil
	u.planCopy = ""
	u.ofApply = nil
}

// refuseCachedState refuses a local state in Terragrunt's cache.
func (s *Stack) refuseCachedState() error {
	if s.unit == nil {
		return nil
	}
	kind, config, err := s.recordedBackend()
	if err != nil || kind != "local" {
		return err
	}
	workspace, err := s.Session.Workspace()
	setting := "path"
	if workspace != "default" {
		setting = "workspace_dir"
	}
	file, _ := config[setting].(string)
	if rel, _ := filepath.Rel(filepath.Join(s.unit.dir, terragrunt.CacheDir), s.resolvePath(file)); err != nil || !filepath.IsLocal(rel) {
		return err
	}
	return problem.New(api.Conflict, "%s: the state would be stored in %s, which may be removed at any time", s.unit.scanned.Config, terragrunt.CacheDir).
		WithHint("add a remote_state block, or give the local backend an absolute %s, and move any existing state there", setting)
}

// unitModule returns the local source of a unit. If that were empty, the generated files alone would be planned.
func (s *Stack) unitModule() []string {
	if s.unit == nil {
		return nil
	}
	return []string{s.moduleDir()}
}
