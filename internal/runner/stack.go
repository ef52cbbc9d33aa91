// Package runner executes one phase of a run in one directory: it drives the tool
// through init, plan, show and apply, hashes a plan's inputs, and keeps saved plans
// private. It evaluates no policy, and applies only with a gate decision (docs/concepts/warrant.md).
//
// Start with [Stack.PlanAt], [Stack.FinishPlan] and [Stack.ApplyAt]. The packages below this one
// are the parts that they call.
package runner

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/binding"
	"github.com/assize-iac/assize/internal/runner/cloudrun"
	"github.com/assize-iac/assize/internal/runner/hooks"
	"github.com/assize-iac/assize/internal/runner/initdir"
	"github.com/assize-iac/assize/internal/runner/inputs"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/runner/moves"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/runner/specdir"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unit"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitmarks"
	"github.com/assize-iac/assize/internal/runner/toolchoice"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/variables"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/tofu"
)

// A Stack is one directory of configuration, or one instance of it, and the tool that runs in it.
// Its parts keep their own data, and its methods put their steps in order. Create one with [Open] or [New].
type Stack struct {
	// The caller, which runs the stack in a checkout or in a remote job, owns the following fields. The packages below
	// runner cannot write them.
	Console  tofu.Console
	Step     func(doing string) // receives the current activity for the progress line; may be nil
	Defaults tofu.Options       // the options that every other source overrides
	Withheld []string           // the names of the options that no command gets
	Host     *tofu.Hosting      // nil runs commands without the provider host
	Remote   unit.Remote        // set in a remote run, for this unit and for the units whose outputs the stack reads

	// Rescue receives a state that the tool could write neither to its backend nor to a file, with its secrets. It
	// returns the step that turns its copy into a file again. If it is nil, the state is masked like any other output.
	Rescue  func(state []byte) (restore string)
	rescued []byte // the argument of Rescue
	restore string // its result

	SkipFinalState bool // do not read the state after a successful apply

	EndCloudRun func(cloudrun.Bookmark) // called when a plan that a server made is dropped; may be nil
	// FindToken returns the token that the tool has for a server, or "". It may be nil.
	FindToken  func(host string) string
	ReportWait func(cloudrun.Wait) // called when a run on a server starts or stops waiting; may be nil

	// Work, Env and Secrets are the base on which the stack's other parts build.
	Work    *workdir.Dir
	Env     *toolenv.Layers
	Secrets *masking.Secrets

	// A plan uses the following parts, in about this order.
	Tool      *toolchoice.Selector
	Spec      *specdir.Source
	Hooks     *hooks.Scripts
	Inputs    *inputs.Set
	Variables *variables.Set
	Init      *initdir.Initialiser
	Binder    *binding.Binder
	Moves     *moves.Mover
	Plans     *planstore.Store

	// Unit is nil unless Terragrunt runs the stack. The interfaces are never nil: without a unit,
	// Wrapper and UnitDetails are [unit.None], and Passed is Inputs.
	Unit        *unit.Unit
	Wrapper     Wrapper
	UnitDetails UnitDetails
	Passed      PassedOutputs

	log          *OutputLog
	destroying   bool // see [Setup.Destroy]
	usesOwnLogin bool // the apply uses the current backend credentials instead of those in the plan file
}

// Session returns the session for a command that starts now. The stack stores no session, but takes each value from
// the part that owns it. The result does not follow later changes to the environment, the variables or the mask.
func (s *Stack) Session() tofu.Session {
	return tofu.NewSession(tofu.Config{
		Console:    s.Wrapper.WrapConsole(s.Secrets.WrapConsole(s.log.wrapConsole(s.Console))),
		Tool:       s.Tool.Program(s.Env.Current()),
		Version:    s.Tool.Version(),
		Plugins:    s.Tool.Plugins(),
		Dir:        s.Work.ToolDir(),
		Options:    slices.Concat(s.Variables.Options(), s.Init.Options()),
		Variables:  s.Variables.Loaded(),
		Secrets:    s.Secrets.CurrentMask(),
		Wrapper:    s.Wrapper.UserCommand(),
		Defaults:   s.Defaults,
		Withheld:   s.Withheld,
		Destroying: s.destroying,
		Host:       s.Host,
	})
}

// A Wrapper runs around the tool's commands, as Terragrunt does. [unit.Unit] documents the methods.
type Wrapper interface {
	// WrapConsole and UserCommand supply the wrapper's values to [Stack.Session].
	WrapConsole(tofu.Console) tofu.Console
	UserCommand() string

	// Start runs the wrapper until it calls init, and Continue until it calls the main command,
	// such as plan. The wrapper pauses at each call.
	Start(ctx context.Context, command []string) error
	Continue() error

	// Plan, CheckApply and CaptureOutput are called while the wrapper is paused at its main command.
	Plan(ctx context.Context, session tofu.Session, file string, args []string) (changes bool, err error)
	CheckApply(flags plan.Flags, planFile string) error
	CaptureOutput(tofu.Session) tofu.Session

	// FinishPlan and Finish run the hooks that follow the command. LateHookError reports a hook
	// that failed after the tool succeeded.
	FinishPlan(planFile string) error
	Finish(ctx context.Context, result error)
	LateHookError(prefix, hint string) error

	// Stop and Leave end the wrapper without running another hook.
	Stop()
	Leave()
}

// UnitDetails tells how the hooks and inputs of a Terragrunt unit affect a plan. None of its methods runs Terragrunt.
type UnitDetails interface {
	HasHooks() bool
	AtCommand() bool
	HookUpdate() (reason string, err error)
	Warnings() []unit.Warning
	FindRegeneratedFile(planned, now api.Binding) string

	SensitiveUses() unitmarks.Uses
	SetFormerInputs(names []string)
	PinVolatile(planned rootmodule.Values)
}

// PassedOutputs are the upstream outputs that reach a stack as variables, through its inputs or through Terragrunt.
type PassedOutputs interface {
	Digests(salt string) map[string]string
	Unknown() map[string]preview.UnknownInput
	UsedNames(key string) (names []string, all bool)
}

// Dir returns the stack's own directory.
func (s *Stack) Dir() string { return s.Work.Own() }

// IsUnit reports whether the stack is a Terragrunt unit.
func (s *Stack) IsUnit() bool { return s.Work.IsUnit() }

// Specified reports whether the stack is a CUE specification instead of HCL.
func (s *Stack) Specified() bool { return s.Work.Specified() }
