package runner

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/moves"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unit"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// A PlanSite is the place where a plan is made: a checkout (plancheckout.go), or a remote run
// (package worker/job). [Stack.PlanAt] calls these methods in order, and stops at the first error.
type PlanSite interface {
	// EnterUnit takes Terragrunt through init and the before hooks. It is called only for a unit.
	EnterUnit(ctx context.Context, command []string) error
	// PrepareDirectory checks or edits the directory in which the tool will run.
	PrepareDirectory() error
	// SetVariables loads the stack's variables, and refuses any variable that the apply could not use.
	SetVariables(ctx context.Context, flags plan.Flags) error
	// Init installs the modules and providers, and connects the state.
	Init(ctx context.Context) error
	// Bind records the inputs that the apply must find unchanged. It returns the state's version, if it has read the state.
	Bind(ctx context.Context) (api.State, error)
	// OpenStage returns the session and the plan file for the tool's plan command.
	OpenStage(ctx context.Context) (Stage, error)
	// Inspect checks the new plan, and notes its secrets. It returns the content of the plan file, which may be nil if the
	// plan has changes or is speculative.
	Inspect(ctx context.Context, made PlanOutcome) ([]byte, error)

	// Warn shows a warning wherever the plan is shown. Any step may call it.
	Warn(summary, detail string)
}

// A PlanRequest says which plan to make.
type PlanRequest struct {
	Flags    plan.Flags
	Upstream map[string]map[string]plan.Output // the planned outputs that a preview uses, by stack key

	Speculative bool // the plan is never applied
	KeepsScope  bool // Flags come from an earlier plan, and the environment does not add to them
	KeepsInputs bool // the upstream outputs have just been read and verified, so they are not read again
}

// A Stage describes where the tool's plan command runs: in the stack's directory, or in the
// mirror of that directory that a preview uses.
type Stage struct {
	Session tofu.Session
	File    string   // where the tool writes the plan
	Args    []string // options in addition to the plan's flags
	Preview bool

	// Close is called with the error of the plan command, or with nil after a success. It returns the error to report.
	Close func(result error) error
	// Show returns the JSON of File.
	Show func(ctx context.Context) ([]byte, error)
}

// A PlanOutcome describes a new plan.
type PlanOutcome struct {
	Flags        plan.Flags // the flags of the command line, the settings and TF_CLI_ARGS, combined
	Changes      bool       // the tool reports changes
	RefreshedAll bool       // the tool has skipped no refresh

	StateUpdate string // why a plan without changes still updates the state, or ""
	HookUpdate  string // why a plan that leaves the state unchanged must still be applied to run hooks, or ""
}

// An InputError is a failure to read the upstream outputs that a stack's inputs name.
type InputError struct{ error }

func (e InputError) Unwrap() error { return e.error }

// PlanAt is the sequence of every plan, in a checkout, in CI and on a server. The caller has run
// the pre-plan hook. After a successful plan, it calls [Stack.FinishPlan].
func (s *Stack) PlanAt(ctx context.Context, site PlanSite, r PlanRequest) (made PlanOutcome, err error) {
	own := s.Work.Settings
	if err := settings.CheckEnvironment(stack.Key{Path: own.Path, Instance: own.Instance}, own.Stage); err != nil {
		return made, err
	}

	// Terragrunt comes first, because it chooses the directory and adds options.
	if s.IsUnit() {
		if err := s.enterUnit(ctx, site, r); err != nil {
			return made, err
		}
	}
	if err := site.PrepareDirectory(); err != nil {
		return made, err
	}
	s.log.discardIfEncrypted()

	// Init may need the inputs and variables, for the backend and the sources of modules.
	if !r.KeepsInputs {
		if err := s.Inputs.Read(ctx, r.Upstream, nil); err != nil {
			return made, InputError{err}
		}
	}
	resolveFlags := planflags.Resolve
	if r.KeepsScope {
		resolveFlags = planflags.Repeat
	}
	if made.Flags, err = resolveFlags(s.Work, r.Flags); err != nil {
		return made, err
	}
	if err := site.SetVariables(ctx, made.Flags); err != nil {
		return made, err
	}

	// For a Terragrunt unit, -upgrade has already taken effect in the init that Terragrunt called.
	s.Init.SetUpgrade(slices.Contains(made.Flags.Options, "-upgrade") && !s.IsUnit())
	if err := site.Init(ctx); err != nil {
		return made, err
	}

	s.Secrets.NoteUpstream(r.Upstream)

	// The digests of the inputs are recorded before the plan, during which a provider or a data
	// source could change the inputs.
	state, err := site.Bind(ctx)
	if err != nil {
		return made, err
	}

	refreshes := s.Spec.NeedsRefresh(made.Flags, state)
	release := s.Secrets.HoldPlan()
	defer release()
	stage, err := site.OpenStage(ctx)
	if err != nil {
		return made, err
	}
	defer func() {
		// After a failure from here on, the report is masked, because it may quote secrets that only the plan reveals.
		if err != nil {
			s.Secrets.RedactWithoutPlan(ctx, stage.File, stage.Show)
		}
	}()
	if made, err = s.runPlan(ctx, stage, made.Flags, refreshes); err != nil {
		return made, err
	}
	for _, w := range s.UnitDetails.Warnings() {
		site.Warn(w.Summary, w.Detail)
	}
	saved, err := site.Inspect(ctx, made)
	if err != nil || made.Changes || r.Speculative {
		return made, err
	}

	// A plan without changes may have to be applied all the same.
	made.StateUpdate, err = s.findStateUpdate(ctx, saved)
	if err == nil && made.StateUpdate == "" {
		made.HookUpdate, err = s.UnitDetails.HookUpdate()
	}
	return made, err
}

// enterUnit runs Terragrunt through init and the before hooks, until it calls the tool's plan command.
func (s *Stack) enterUnit(ctx context.Context, site PlanSite, r PlanRequest) error {
	if err := s.Unit.Preview(r.Upstream); err != nil {
		return err
	}
	flags, err := planflags.Resolve(s.Work, r.Flags)
	if err != nil {
		return err
	}
	return site.EnterUnit(ctx, unit.Command(planflags.Arguments(flags), false))
}

// runPlan runs the tool's plan command, which writes stage.File. The plan starts from the
// state that the stack's moves will leave.
func (s *Stack) runPlan(ctx context.Context, stage Stage, flags plan.Flags, refreshes bool) (PlanOutcome, error) {
	s.Work.ReportStep("planning")
	args := append(planflags.Arguments(flags), stage.Args...)
	if !refreshes {
		args = append(args, "-refresh=false")
	}
	changes, err := s.Moves.Plan(ctx, s.newPlanner(), stage.Session, stage.File, args)
	if err != nil && !stage.Preview { // a failed preview may just defer the stack, so it runs no Terragrunt error hook
		s.Wrapper.Finish(ctx, err)
	}
	if err := stage.Close(err); err != nil {
		return PlanOutcome{}, err
	}

	flags.Unrefreshed = stage.Session.Unrefreshed()
	flags.Moves = s.Moves.Planned()
	refreshedAll := refreshes && !flags.SkipRefresh && flags.Unrefreshed == 0
	return PlanOutcome{Flags: flags, Changes: changes, RefreshedAll: refreshedAll}, nil
}

// newPlanner returns the function that package moves calls to make the plan. That function checks the
// stack's inputs, and plans against the state of the session that it gets.
func (s *Stack) newPlanner() moves.Planner {
	return func(ctx context.Context, session tofu.Session, file string, args []string) (changes bool, err error) {
		defer func() { err = s.explainProtected(err, args) }()
		if err := s.Inputs.Check(); err != nil {
			return false, err
		}
		return s.Wrapper.Plan(ctx, session.WithSecrets(s.Secrets.CurrentMask()), file, args)
	}
}

// explainProtected adds a hint to a plan that prevent_destroy has stopped. Planning again cannot
// help, and the tool's own advice to narrow the plan only postpones the error.
func (s *Stack) explainProtected(err error, args []string) error {
	r := s.Console.Recorder
	if err == nil || r == nil || problem.Hint(err) != "" {
		return err
	}
	isProtected := func(d api.Diagnostic) bool { return strings.HasSuffix(d.Summary, "nstance cannot be destroyed") }
	if !slices.ContainsFunc(r.Report.Errors(), isProtected) {
		return err
	}
	keep := "undo the change that replaces it or drops its count or for_each key, or add a moved block if only the key changes"
	switch {
	case slices.Contains(args, "-destroy"):
		keep = "remove it from the state with assize state rm before the destroy"
	case slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "-replace") }):
		keep = "do not request its replacement, or " + keep
	}
	return problem.New(problem.Code(err), "%w", err).
		WithHint("prevent_destroy protects the resource; to keep the object, %s; to destroy it, first remove prevent_destroy from its lifecycle", keep)
}

// findStateUpdate says why a saved plan without changes must be applied all the same, or
// returns "" (docs/reference/runs.md#plans-that-only-update-the-state).
func (s *Stack) findStateUpdate(ctx context.Context, saved []byte) (string, error) {
	// Moves between stacks need an apply too, but the plan's review already says so.
	if statemove.NeedsApply(s.Moves.Planned(), s.Work.Key()) {
		return "", nil
	}
	// The tool does not reveal which encryption method decrypted the state, so a stack with a fallback method always
	// needs the apply.
	if s.Work.HasStateFallback() {
		return "The plan changes no resources, but the state's encryption has a fallback method. " +
			"Apply the plan to encrypt the state with the primary method, and only then remove the fallback.", nil
	}
	if updates, err := s.Work.UpdatesState(ctx, saved); err != nil || !updates {
		return "", err
	}
	return "The plan changes no resources, but applying it updates their metadata in the state, " +
		"such as their provider configuration, dependencies, create_before_destroy or schema version, or drops those that no longer exist. Later plans rely on that.", nil
}
