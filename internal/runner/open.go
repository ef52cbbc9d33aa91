package runner

import (
	"context"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/binding"
	"github.com/assize-iac/assize/internal/runner/checkrun"
	"github.com/assize-iac/assize/internal/runner/hooks"
	"github.com/assize-iac/assize/internal/runner/initdir"
	"github.com/assize-iac/assize/internal/runner/inputs"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/runner/moves"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/runner/specdir"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unit"
	"github.com/assize-iac/assize/internal/runner/toolchoice"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/variables"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// A Setup has the settings, environment and options from which [Open] creates a stack.
type Setup struct {
	Root     string             // the absolute directory of assize.yaml, or the top of the checkout
	Settings settings.Effective // the stack's final settings: merged, rendered and overridden
	Mode     settings.Mode      // the operation that the tool runs for
	Environ  []string           // the whole environment of this process
	Options  tofu.Options       // the tool's options from the command line
	Destroy  bool               // the command is destroy, which has its own TF_CLI_ARGS
	Private  string             // an existing directory to use instead of the stack's .assize; may be ""
	Digests  *tofu.Digests      // the cache of tool digests that a command's stacks share; may be nil

	PlanOwner stack.PlanOwner

	CheckSecrets []string // the variables of Environ that only checks get

	// HostProviders lets commands use the provider host, with the user's cache. A remote run sets
	// [Stack.Host] instead, because its code must not write to a cache that other runs read.
	HostProviders bool
}

// New returns a stack that runs tool in dir, without settings.
func New(tool tofu.Tool, dir string) *Stack {
	s := &Stack{}
	s.Work = &workdir.Dir{Session: s.Session}
	s.Work.MoveTo(dir)
	s.addParts(toolenv.WithoutSettings(s.Work, tool.Env), nil, nil)
	s.Tool.Pin(tool, "")
	return s
}

// Open returns a configured stack. It writes nothing, and [Stack.ResolveTool] must be
// called before the tool can run (docs/reference/configuration.md#running-the-tool).
func Open(o Setup) (*Stack, error) {
	e := o.Settings
	s := &Stack{Defaults: planflags.Defaults(e, o.Mode), destroying: o.Destroy}
	s.Work = &workdir.Dir{Session: s.Session, Root: o.Root, Settings: e, Mode: o.Mode, Private: o.Private, PlanOwner: o.PlanOwner}
	if err := s.Work.Enter(); err != nil {
		return nil, err
	}
	if _, twice := e.Env[stack.WorkspaceVariable]; twice && e.Workspace != "" {
		return nil, problem.New(api.Invalid, "%s: workspace is %q, and env sets %s as well", s.Work.Key(), e.Workspace, stack.WorkspaceVariable).
			WithHint("set only one of them")
	}

	environ, withheld := checkrun.WithholdSecrets(o.Environ, o.CheckSecrets)
	process, stripped := tofu.StripSecrets(environ)
	s.addParts(toolenv.New(s.Work, process), append(stripped, withheld...), o.Options)
	s.Tool.Digests = o.Digests
	s.Binder.Opened = time.Now()

	if o.HostProviders {
		s.Host = tofu.NewHosting(e.ProviderHost, s.Work.Tool())
	}
	return s, nil
}

// unitRoles has the methods that the stack and its parts need from a [unit.Unit] or from [unit.None].
type unitRoles interface {
	Wrapper
	UnitDetails
	toolchoice.Unit
	binding.Unit
	initdir.Unit
}

// addParts creates the parts for s.Work and connects them. secrets are the values that were
// removed from the environment, and options come from the command line.
func (s *Stack) addParts(env *toolenv.Layers, secrets []string, options tofu.Options) {
	work := s.Work
	work.Step = func(doing string) {
		if s.Step != nil {
			s.Step(doing)
		}
	}
	s.Env = env
	s.Secrets = masking.New(work, secrets)
	s.Hooks = hooks.New(work, s.Env, s.Secrets)
	s.Variables = variables.New(work, s.Env, s.Secrets, options...)
	s.Inputs = inputs.New(work, s.Env, s.Secrets, s.readWithTool)

	var roles unitRoles = unit.None{}
	s.Passed = s.Inputs
	s.Secrets.Receiver = s.Inputs
	if work.IsUnit() {
		s.Unit = unit.New(work, s.Env, s.Secrets, s.Variables, &s.Remote)
		work.UnitSource = s.Unit.LocalSource
		roles = s.Unit
		s.Passed = s.Unit
		s.Secrets.Receiver = s.Unit
	}
	s.Wrapper = roles
	s.UnitDetails = roles

	s.Tool = toolchoice.New(work, s.Env, s.Secrets, roles, func() { s.Init.Forget() })
	s.Spec = specdir.New(work, s.Tool, s.Variables.Options)
	s.Binder = binding.New(work, s.Env, binding.Sources{Variables: s.Variables, Passed: s.Passed, Spec: s.Spec, Unit: roles})
	s.Init = initdir.New(work, s.Env, s.Binder, s.Spec, roles)
	s.Moves = moves.New(work, s.openMovePartner)
	s.Plans = planstore.New(work)
}

// ResolveTool finds the tool of the stack, and compiles a specification.
func (s *Stack) ResolveTool(ctx context.Context) error {
	if err := s.Tool.Find(ctx); err != nil {
		return err
	}
	return s.Spec.Compile(ctx)
}

// ResolvePlannedTool is [Stack.ResolveTool] for an apply. It prefers the tool and the
// version that made the plan, unless a setting rules them out.
func (s *Stack) ResolvePlannedTool(ctx context.Context, planned api.Tool) error {
	s.Tool.Prefer(planned)
	s.Spec.ReuseTags()
	return s.ResolveTool(ctx)
}
