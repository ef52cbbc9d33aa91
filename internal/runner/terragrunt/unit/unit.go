// Package unit runs Terragrunt around the tool, in three steps (docs/reference/terragrunt.md). After
// [Unit.Start], Terragrunt pauses at init. After [Unit.Continue], it has run the before hooks and pauses
// at its main command. [Unit.Finish] lets it run the after hooks. At each pause, the stack adopts the
// directory, environment and arguments of Terragrunt's call, and Assize runs the tool itself.
package unit

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/toolchain"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// A Unit is a stack that Terragrunt runs. Every other stack has [None].
type Unit struct {
	work      *workdir.Dir
	env       *toolenv.Layers
	secrets   *masking.Secrets
	variables Variables
	remote    *Remote

	dir      string        // the unit's absolute directory
	hadCache bool          // Terragrunt's cache existed before this command
	scanned  *unitrun.Unit // nil until [Unit.Scan]
	program  tofu.Tool     // Terragrunt itself
	named    tofu.Tool     // the tool that the unit names; see [Unit.IdentifyProgram]

	userCommand string // see [Unit.UserCommand]

	// The following fields describe the Terragrunt process that is paused at a call of the tool.
	run         *unitrun.Run // nil unless Terragrunt is paused
	command     []string
	atCommand   bool             // Terragrunt is paused at its main command, not at init
	calledAt    time.Time        // when the pause began
	ofApply     tofu.Options     // the variables and scope that extra_arguments give to the apply
	planCopy    string           // the -out path in extra_arguments, at which a hook expects the plan file
	printed     toolOutput       // the tool's output, kept for Terragrunt's error hooks and retries
	capturing   bool             // see [Unit.captureCommands]
	lateFailure *unitrun.Failure // a hook has failed after the tool succeeded

	// The following fields hold the outputs of the unit's dependencies.
	outputs         unitrun.Outputs
	expected        unitrun.Outputs // set only in a destroy; see [unitrun.Run.ExpectedOutputs]
	sensitiveValues []any
	forecast        *unitrun.Forecast // nil outside a preview

	volatile     terragrunt.Volatile // the inputs and files that differ on each evaluation
	pinned       rootmodule.Values   // an earlier plan's values, which replace volatile inputs
	formerInputs []string            // the inputs that earlier commits gave a sensitive output
	mockedInputs []string            // the inputs that have a mock in a destroy plan
	hasChanges   bool                // the last plan has changes
}

// Variables is the stack's set of input variables. DropPostponed is called once Terragrunt
// has fetched the unit's module, whose declarations are then known.
type Variables interface{ DropPostponed() }

// New returns the Unit of the stack in work.
func New(work *workdir.Dir, env *toolenv.Layers, secrets *masking.Secrets, variables Variables, remote *Remote) *Unit {
	return &Unit{work: work, env: env, secrets: secrets, variables: variables, remote: remote,
		dir: work.Own(), hadCache: disk.Exists(filepath.Join(work.Own(), terragrunt.CacheDir))}
}

// Remote has the settings that a unit needs in a remote run.
type Remote struct {
	Reserved func(name string) bool // reports a variable that the configuration may not set
	Environ  []string               // variables that help to find Terragrunt; user code does not get them
	Planned  []string               // in the apply phase, the [planflags.Arguments] of the plan, including its extra_arguments
}

// Scan reads the unit's configuration once, without running Terragrunt.
func (u *Unit) Scan() (*unitrun.Unit, error) {
	if u.scanned != nil {
		return u.scanned, nil
	}
	env := u.work.Tool().Matching(func(string) bool { return true })
	options := terragrunt.Options{Root: u.work.Root, Env: func(name string) (string, bool) {
		value, set := env[name]
		return value, set
	}}
	if prefix, err := filepath.Rel(u.work.CheckoutRoot(), u.work.Root); err == nil && prefix != "." {
		options.Prefix = filepath.ToSlash(prefix)
	}
	scanned, err := unitrun.Load(filepath.ToSlash(filepath.Clean(u.work.Settings.Path)), options)
	u.scanned = scanned
	return scanned, err
}

// FindTerragrunt finds or downloads the Terragrunt program. Later calls do nothing.
func (u *Unit) FindTerragrunt(ctx context.Context) (err error) {
	if u.program.Path != "" {
		return nil
	}
	local := toolchain.Local{Env: slices.Concat(u.work.Tool().Environ(), u.remote.Environ), Dir: u.work.Root, Digests: u.work.Tool().Digests,
		Notify: func(text string) { fmt.Fprintln(u.work.Session().Err(), text) }}
	program, err := local.FindTerragrunt(ctx, u.work.Settings.Terragrunt.Version)
	if err == nil {
		u.program = program
	}
	return err
}

// Command returns the command that Terragrunt is given for a plan with planArguments. If
// apply is true, it returns the command for the apply of that plan.
func Command(planArguments []string, apply bool) []string {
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

// Start runs Terragrunt with command until Terragrunt calls init. It does nothing if Terragrunt is already
// paused in the same command. The caller then initialises the directory, and must call [Unit.Stop].
func (u *Unit) Start(ctx context.Context, command []string) error {
	if u.run != nil && slices.Equal(u.command, command) {
		return nil
	}
	u.Leave()
	scanned, err := u.Scan()
	if err != nil {
		return err
	}
	u.work.ReportStep("running Terragrunt")
	defer u.work.Session().Stopwatch().Start(diagnostic.Init)()
	if err := u.FindTerragrunt(ctx); err != nil {
		return err
	}
	u.work.MakeUnitDir()
	u.userCommand = u.terragruntCommand()
	version, err := u.work.Session().CachedVersion(ctx)
	if err != nil {
		return err
	}
	options := unitrun.Options{Program: u.program.Path, Command: command, Version: version, Reserved: u.remote.Reserved, Print: u.printTerragrunt}
	if u.remote.Reserved == nil {
		options.Instance = u.work.Settings.Instance
	}
	if u.forecast != nil {
		options.Planned = u.forecast.Outputs
	}
	if u.run, err = scanned.Start(ctx, u.work.Session(), options); err != nil {
		return u.explainTerragrunt(err)
	}
	u.command = command
	return u.deferFailure(ctx, u.nextCall())
}

// UserCommand returns the start of a command with which the user runs the tool through Terragrunt.
// It is "" until Terragrunt has been started.
func (u *Unit) UserCommand() string { return u.userCommand }

// terragruntCommand returns the start of a command with which the user can run the tool for the unit.
func (u *Unit) terragruntCommand() string {
	command := "terragrunt run --working-dir " + u.FromUsersDir(u.dir)
	if u.work.Tool().Name == selection.Terraform {
		command += " --tf-path terraform"
	}
	return command + " --"
}

// FromUsersDir returns a path for a hint, quoted for a shell if needed. The path is relative
// to the user's current directory, or to the root in a remote run.
func (u *Unit) FromUsersDir(name string) string {
	here, err := os.Getwd()
	if err != nil || u.remote.Reserved != nil {
		here = u.work.Root
	}
	if rel, err := filepath.Rel(here, name); err == nil {
		name = rel
	}
	if strings.ContainsAny(name, " $&;()") {
		return "'" + name + "'"
	}
	return name
}

// Continue lets Terragrunt run the before hooks, until it pauses at its main command.
func (u *Unit) Continue() error {
	check := u.watchHooks()
	for u.run != nil && !u.atCommand { // Terragrunt may retry from init
		if err := u.nextCall(); err != nil {
			return err
		}
	}
	return check()
}

func (u *Unit) nextCall() error {
	call, err := u.run.Next()
	u.noteOutputs()
	if err != nil {
		return u.explainTerragrunt(err)
	}
	return u.enterCall(call)
}

// enterCall makes later commands use the directory, environment and arguments with which Terragrunt has called the
// tool. Terragrunt stays paused at that call.
func (u *Unit) enterCall(call *unitrun.Call) error {
	rel, err := filepath.Rel(disk.RealPath(u.dir), call.Dir)
	if err != nil {
		return err
	}
	u.work.MoveTo(filepath.Join(u.dir, rel))
	u.atCommand = call.Args[0] != "init"
	u.calledAt = time.Now()
	if err := u.adoptCall(call); err != nil {
		return err
	}
	if !u.atCommand {
		u.volatile = u.scanned.VolatileParts()
	}
	u.restoreVolatile()
	u.expected = nil
	if slices.Contains(u.command, "-destroy") || u.command[0] == "destroy" {
		u.expected = u.run.ExpectedOutputs()
	}
	u.secrets.Mask(u.findInputSecrets()...)
	u.variables.DropPostponed()
	return nil
}

func (u *Unit) printTerragrunt(text []byte) {
	if u.run != nil {
		u.noteOutputs()
	}
	u.work.Session().Print(text)
}

// Stop ends Terragrunt without running another hook. Later commands still run in Terragrunt's working directory.
func (u *Unit) Stop() {
	if u.run != nil {
		u.run.Close()
		u.run = nil
		u.atCommand = false
	}
}

// Leave ends Terragrunt, as [Unit.Stop] does. Later commands run in the unit's own directory
// again, without Terragrunt's environment variables.
func (u *Unit) Leave() {
	u.Stop()
	u.env.DropUnit()
	u.work.MoveTo(u.dir)
	u.planCopy = ""
	u.ofApply = nil
}

// RefuseCachedState refuses a local state in Terragrunt's cache.
func (u *Unit) RefuseCachedState() error {
	kind, config, err := u.work.Backend()
	if err != nil || kind != "local" {
		return err
	}
	workspace, err := u.work.Session().Workspace()
	setting := "path"
	if workspace != "default" {
		setting = "workspace_dir"
	}
	file, _ := config[setting].(string)
	if rel, _ := filepath.Rel(filepath.Join(u.dir, terragrunt.CacheDir), u.work.ResolvePath(file)); err != nil || !filepath.IsLocal(rel) {
		return err
	}
	return problem.New(api.Conflict, "%s: the state would be stored in %s, which may be removed at any time", u.scanned.Config, terragrunt.CacheDir).
		WithHint("add a remote_state block, or give the local backend an absolute %s, and move any existing state there", setting)
}

// LocalSource returns the directory of the unit's module, or "" if the module is not in the repository.
func (u *Unit) LocalSource() string {
	scanned, err := u.Scan()
	if err != nil || scanned.Source.Module == "" {
		return ""
	}
	return filepath.Join(u.work.Root, filepath.FromSlash(scanned.Source.Module))
}

// HasHooks reports whether the started unit has Terragrunt hooks.
func (u *Unit) HasHooks() bool { return u.scanned.HasHooks() }

// AtCommand reports whether Terragrunt has run the before hooks, and is paused at its command.
func (u *Unit) AtCommand() bool { return u.atCommand }

// PausedAt returns the time of Terragrunt's last call of the tool.
func (u *Unit) PausedAt() time.Time { return u.calledAt }
