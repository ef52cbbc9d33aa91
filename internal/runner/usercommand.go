package runner

import (
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
	"github.com/assize-iac/assize/internal/tofu"
)

// PrepareCommand readies the stack for a command that the user runs with assize exec.
// Afterwards, the caller must call [unit.Unit.Stop].
func (s *Stack) PrepareCommand(ctx context.Context, c tofu.CommandLine, initialise bool) error {
	s.Spec.ReuseTags()
	if err := s.PrePlan(ctx, ""); err != nil { // the hook may supply credentials or the backend
		return err
	}
	if err := s.readCommandInputs(ctx, c); err != nil {
		return err
	}
	if err := s.enterForCommand(ctx, c, initialise && c.NeedsInit()); err != nil {
		return err
	}
	if named, own := c.ToolName(), s.Work.Tool().Name; named != "" && named != own {
		return problem.New(api.Invalid, "%s uses %s, not %s", s.Work.Key(), own, named).WithHint("leave out the program's name, as in: -- %s", c.Subcommand)
	}
	return nil
}

// readCommandInputs reads the stack's inputs (upstream outputs) for the commands that evaluate variables.
// A test or a script may have values of its own, so it gets only a warning if the inputs cannot be read.
func (s *Stack) readCommandInputs(ctx context.Context, c tofu.CommandLine) error {
	switch c.Subcommand {
	case "console", "import", "plan":
		return s.Inputs.Read(ctx, nil, nil)
	case "test", "":
		if err := s.Inputs.Read(ctx, nil, nil); err != nil {
			s.Session().Print([]byte("assize: warning: the command runs without inputs: " + err.Error() + "\n"))
		}
	}
	return nil
}

func (s *Stack) enterForCommand(ctx context.Context, c tofu.CommandLine, initialise bool) error {
	if !c.NeedsInit() && c.Subcommand != "init" {
		return nil
	}
	unitCommand := []string{"state", "pull"}
	if slices.Contains([]string{"console", "import", "plan", "test"}, c.Subcommand) {
		// These commands need the extra_arguments of a plan.
		unitCommand = []string{"plan"}
	} else if c.Subcommand == "validate" { // a unit may allow mocks only for validate
		unitCommand = []string{"validate"}
	}
	if err := s.Wrapper.Start(ctx, unitCommand); err != nil {
		return err
	}
	if err := s.Variables.Load(); err != nil {
		return err
	}
	s.Secrets.Mask()
	if !initialise {
		return s.Spec.LendLock(s.Work.ToolDir())
	}

	if _, err := s.initialiseForPlan(ctx); err != nil {
		return err
	}
	if err := s.Wrapper.Continue(); err != nil {
		return err
	}
	if err := s.Variables.Load(); err != nil || s.Tool.Choice().Reason != "" {
		return err
	}

	// No setting selects OpenTofu or Terraform, so the state decides. The wrong tool would
	// rewrite the state's provider addresses.
	snapshot, _, err := s.Work.PullState(ctx)
	if err != nil {
		return err
	}
	if changed, err := s.Tool.FollowState(ctx, snapshot); !changed || err != nil {
		return err
	}
	return s.enterForCommand(ctx, c, initialise)
}

// RunCommand builds the process for a user's command, after [Stack.PrepareCommand]. It
// passes the process to the function run, which connects its streams and executes it.
func (s *Stack) RunCommand(ctx context.Context, c tofu.CommandLine, run func(*exec.Cmd) error) error {
	if err := s.checkGeneratedFile(c); err != nil {
		return err
	}
	env, err := s.userEnviron(ctx, c)
	if err != nil {
		return err
	}

	private, err := s.Work.NewScratch()
	if err != nil {
		return err
	}
	defer private.Close()
	search, err := s.Work.Tool().OnPath(filepath.Join(private.Path, "bin"))
	if err != nil {
		return disk.WriteError(private.Path, err)
	}
	if c.Program == c.ToolName() {
		c.Program = s.Work.Tool().Path
	}
	cmd := exec.Command(c.Program, c.Args...)
	cmd.Dir = s.Work.ToolDir()
	cmd.Env = append(env, search, "PWD="+s.Work.ToolDir())

	// A Terragrunt unit or a CUE specification keeps its lock file outside the tool's working directory, so a lock file
	// that the command has changed is copied back.
	lockFile := s.Work.ResolvePath(tfconfig.LockFileName)
	before, _ := hashing.File(lockFile) // "" if there is no lock file
	err = run(cmd)
	if after, _ := hashing.File(lockFile); err == nil && after != before && s.Dir() != s.Work.ToolDir() {
		return disk.CopyOver(lockFile, filepath.Join(s.Dir(), tfconfig.LockFileName))
	}
	return err
}

// userEnviron returns the environment of a user's command. It makes TF_DATA_DIR relative, so that
// a script that changes to another stack's directory does not use this stack's backend there.
func (s *Stack) userEnviron(ctx context.Context, c tofu.CommandLine) (env []string, err error) {
	var flags tofu.Options
	if c.Subcommand == "init" {
		if flags, err = s.Init.Flags(); err != nil {
			return nil, err
		}
	}
	if slices.Contains(c.Args, "-migrate-state") || slices.Contains(c.Args, "-force-copy") {
		flags = flags.Without("-reconfigure")
	}
	if env, err = s.Session().UserEnviron(ctx, flags); err != nil {
		return nil, err
	}

	data := s.Work.RelativePath(s.Session().DataDir())
	if !filepath.IsLocal(data) && c.Subcommand == "" {
		return nil, problem.New(api.Conflict, "the data directory of %s is outside it, so a script could use its state in any directory", s.Work.Key()).
			WithHint("run the script directly, with assize exec for each command of the tool")
	}
	if s.Work.Tool().Getenv(stack.DataDirVariable) != "" && filepath.IsLocal(data) {
		env = append(env, stack.DataDirVariable+"="+data)
	}
	return env, nil
}

// checkGeneratedFile refuses a relative -generate-config-out path if the tool runs in a working copy, such
// as Terragrunt's cache. Configuration that is written to the copy would be applied but never committed.
func (s *Stack) checkGeneratedFile(c tofu.CommandLine) error {
	for i, word := range c.Args {
		name, file, hasValue := strings.Cut(strings.TrimLeft(word, "-"), "=")
		if !hasValue && i+1 < len(c.Args) {
			file = c.Args[i+1]
		}
		if name == "generate-config-out" && s.Dir() != s.Work.ToolDir() && !filepath.IsAbs(file) {
			return problem.New(api.Invalid, "%s would be written to a working copy of %s", file, s.Work.Key()).WithHint("give -generate-config-out an absolute path")
		}
	}
	return nil
}
