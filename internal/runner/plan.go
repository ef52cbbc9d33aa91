package runner

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/runner/binding"
	"github.com/assize-iac/assize/internal/runner/cloudrun"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/runner/unit"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
)

// Options configure a plan.
type Options struct {
	Flags plan.Flags
	Salt  string // the salt of another binding, to make their digests comparable; "" for a new one

	Provenance api.Provenance // asserted by the caller; stored in the binding unchecked

	// Verified is, for a replan, the earlier binding that [Stack.Verify] has just accepted.
	// The plan keeps the variables that were restored for it.
	Verified *api.Binding
	// Deferred is, for a deferred stack's first plan, the result of [Stack.Defer].
	Deferred *api.DeferredPlan

	// BeforePlan, if set, is called after init with the selected workspace.
	BeforePlan func(workspace string) error

	// Overlay, if set, is called after init and after inputs are observed, and the plan is made in
	// the overlay it returns. It may create the directory into, which is removed when the plan is
	// closed. Such a plan is conditional: it previews the plan after another stack's apply, and is
	// never applied itself.
	Overlay func(into string) (*Overlay, error)
	// Upstream has, for a preview, the planned outputs by stack key.
	Upstream map[string]map[string]plan.Output
}

// An Overlay is a mirror of the stack's directory.
type Overlay struct {
	Dir     string   // absolute
	Environ []string // additional environment for the tool

	// Native rewrites the plan JSON as if the plan had been made in the stack's own directory.
	Native func(raw []byte) ([]byte, error)
}

// A Planned is a plan in a private directory, with its binding. Close removes it unless it was
// saved.
type Planned struct {
	binding.Result
	Changes bool // the tool reports changes

	StateUpdate string // why a plan without changes still updates the state, or ""
	HookUpdate  string // why a plan that leaves the state as it is still runs hooks, or ""

	Conditional bool // planned in an overlay

	file    string
	private *privatedir.Scratch
}

// File returns the plan file in the private directory.
func (p *Planned) File() string { return p.file }

// mirrorDir returns the directory for the overlay of a conditional plan.
func (p *Planned) mirrorDir() string { return filepath.Join(p.private.Path, "mirror") }

// Close removes the plan from the private directory.
func (p *Planned) Close() {
	if p.private != nil {
		p.private.Close()
	}
}

// Plan creates a plan. Its inputs are hashed before and after the tool runs. If they differ the
// plan is refused, because neither digest would match the inputs that the tool read
// (docs/concepts/warrant.md#bound-inputs).
func (s *Stack) Plan(ctx context.Context, o Options) (_ *Planned, err error) {
	missing, err := s.Binder.CheckFetched(ctx)
	if err != nil {
		return nil, err
	}
	if o.Flags, err = s.configurePlan(ctx, o); err != nil {
		return nil, err
	}
	origin := s.Binder.Origin(o.Flags, o.Salt, o.Provenance)
	if err := s.Binder.RefusePipes(origin.VarFiles); err != nil {
		return nil, err
	}
	p := &Planned{Conditional: o.Overlay != nil}
	defer func() {
		if err != nil { // remove the working copy on any failure
			p.Close()
			if o.Overlay == nil { // a damaged data directory may be the cause
				s.Init.Forget()
			}
		}
	}()
	if p.Warnings, err = s.initialiseForPlan(ctx); err != nil {
		return nil, err
	}
	if p.private, err = s.Work.NewScratch(); err != nil {
		return nil, err
	}
	if p.Binding, err = s.observeForPlan(ctx, origin, o.Verified); err != nil {
		return nil, err
	}
	if o.BeforePlan != nil {
		if err := o.BeforePlan(p.Binding.Workspace); err != nil {
			return nil, err
		}
	}
	began := time.Now()
	looks := s.Spec.NeedsRefresh(o.Flags, p.Binding.State)
	at, err := s.prepareStage(p.mirrorDir(), o)
	if err != nil {
		return nil, err
	}
	if !looks {
		at.args = append(at.args, "-refresh=false")
	}
	p.file = filepath.Join(p.private.Path, "plan.tfplan")
	if err := s.runPlan(ctx, at, p); err != nil {
		s.Secrets.RedactWithoutPlan(ctx, p.file, func(ctx context.Context) ([]byte, error) { return at.session.Show(ctx, p.file) })
		return nil, err
	}
	if err := s.renderPlan(ctx, at, p, o.Flags); err != nil {
		return nil, err
	}
	if err := s.Binder.Complete(&p.Result, began); err != nil {
		return nil, err
	}
	if err := missing.CheckPlan(&p.Result); err != nil {
		return nil, err
	}
	refreshedAll := looks && !o.Flags.SkipRefresh && p.Binding.Unrefreshed == 0
	if refreshedAll && !p.Conditional {
		s.Spec.NoteRefreshed(p.Plan, p.Binding.State, began)
	}
	return p, nil
}

// runPlan has the tool write p's file.
func (s *Stack) runPlan(ctx context.Context, at stage, p *Planned) (err error) {
	s.Work.ReportStep("planning")
	note := s.Spec.AnnotateDiagnostics(&at.session)
	output := cloudrun.Watch(s.Work, &at.session)
	if p.Changes, err = s.Moves.Plan(ctx, &at.session, p.file, at.args); err != nil {
		if !p.Conditional { // a preview may only be deferred
			s.Wrapper.Finish(ctx, err)
		} else if cloudrun.WasKeptLocal(output) {
			return cloudrun.ErrRemotePreview
		}
		return cloudrun.ExplainFailure(note(err), output)
	}
	p.Warnings = append(p.Warnings, s.Init.NewWorkspaceWarnings(p.Binding)...)
	if s.Work.EncryptsState() && !s.Work.EncryptsPlans() && s.Work.Mode != settings.Drift {
		p.Warnings = append(p.Warnings, "OpenTofu writes the state into the plan file unencrypted; add a plan block to the encryption settings")
	}
	for _, w := range s.UnitDetails.Warnings() {
		p.Warnings = append(p.Warnings, w.Summary+". "+w.Detail)
	}
	if err := os.Chmod(p.file, 0o600); err != nil {
		return problem.New(api.Internal, "%s saved no plan: %w", s.Session.Tool.Name, err)
	}
	if !p.Changes && !p.Conditional && s.Work.Mode != settings.Drift {
		saved, err := os.ReadFile(p.file)
		if err != nil {
			return err
		}
		if p.StateUpdate, err = s.StateUpdate(ctx, saved); err == nil && p.StateUpdate == "" {
			p.HookUpdate, err = s.UnitDetails.HookUpdate()
		}
		if err != nil {
			return err
		}
	}
	return cloudrun.CheckTool(s.Work, s.Tool.Choice(), p.file, output.String(), p.Binding.Workspace)
}

// configurePlan enters the working directory, sets the variables of a plan and returns all its flags.
func (s *Stack) configurePlan(ctx context.Context, o Options) (flags plan.Flags, err error) {
	if err := s.enterUnit(ctx, o); err != nil {
		return flags, err
	}
	if err := s.refuseErrored(); err != nil {
		return flags, err
	}
	if o.Verified != nil {
		return planflags.Repeat(s.Work, o.Flags)
	}
	if err := s.Inputs.Read(ctx, o.Upstream, nil); err != nil {
		return flags, err
	}
	switch {
	case o.Deferred != nil:
		if flags, err = planflags.Repeat(s.Work, o.Flags); err == nil {
			err = s.Variables.ResumeDeferred(o.Deferred)
		}
	default:
		if flags, err = planflags.Resolve(s.Work, o.Flags); err == nil {
			err = s.Variables.Collect()
		}
	}
	s.Init.SetUpgrade(slices.Contains(flags.Options, "-upgrade") && !s.IsUnit())
	if err == nil && s.Work.Mode != settings.Drift {
		_, err = s.Variables.EncryptionEnviron(ctx) // refuses a plan that could not be applied
	}
	return flags, err
}

// A stage holds the tool's directory, its flags and a plan JSON converter. A nil native means no
// conversion.
type stage struct {
	session tofu.Session
	args    []string
	native  func(raw []byte) ([]byte, error)
}

// prepareStage returns where a plan is made. In an overlay it uses the real directory's providers, modules
// and variable files, and takes no lock because the plan is never applied.
func (s *Stack) prepareStage(into string, o Options) (stage, error) {
	at := stage{session: s.Session, args: planflags.Arguments(o.Flags)}
	if o.Overlay == nil {
		return at, nil
	}
	over, err := o.Overlay(into)
	if err != nil {
		return at, err
	}
	at.native = over.Native
	at.session.Dir = over.Dir
	at.session.Tool.Env = slices.Concat(at.session.Tool.Environ(), over.Environ, []string{"TF_DATA_DIR=" + s.Session.DataDir()})
	at.session.Variables = slices.Clone(at.session.Variables)
	for i, option := range at.session.Variables {
		if file, ok := strings.CutPrefix(option, workdir.VarFileOption); ok {
			at.session.Variables[i] = workdir.VarFileOption + s.Work.ResolvePath(file)
		}
	}
	at.args = slices.Concat(at.args, []string{"-lock=false"}, cloudrun.LocalOnlyOptions(s.Work, o.Flags.Options))
	return at, nil
}

// renderPlan decodes the new plan file.
func (s *Stack) renderPlan(ctx context.Context, at stage, p *Planned, flags plan.Flags) (err error) {
	if p.Binding.Plan, err = hashing.File(p.file); err != nil {
		return err
	}
	flags.Unrefreshed = at.session.Unrefreshed()
	flags.Moves = s.Moves.Planned()
	p.Binding.Unrefreshed = flags.Unrefreshed
	p.Binding.Moves = flags.Moves
	s.Work.ReportStep("reading the plan")
	raw, err := at.session.Show(ctx, p.file)
	shown := raw
	if err == nil && at.native != nil {
		shown, err = at.native(raw)
	}
	if err != nil {
		return err
	}
	if p.Plan, err = s.decodePlan(shown, flags); err != nil {
		return err
	}
	s.RecordPlanScope(flags)
	s.Secrets.RedactReport()
	p.Binding.Document = p.Plan.Digest
	p.Plan.Flags.Labels.GitRevision = p.Binding.Commit
	p.Reads, err = plan.StateReads(raw) // native removes the previewed reads
	return err
}

// enterUnit takes a unit to the point where the tool plans.
func (s *Stack) enterUnit(ctx context.Context, o Options) error {
	if !s.IsUnit() {
		return nil
	}
	flags, err := planflags.Resolve(s.Work, o.Flags)
	if err != nil {
		return err
	}
	if err := s.Unit.Preview(o.Upstream); err != nil {
		return err
	}
	if err := s.Wrapper.Start(ctx, unit.Command(planflags.Arguments(flags), false)); err != nil {
		return err
	}
	if o.Verified == nil {
		if err := s.Variables.LoadUnchecked(nil); err != nil { // for init
			return err
		}
	}
	if err := s.Unit.Init(ctx, s.Init); err != nil {
		return err
	}
	return s.Wrapper.Continue()
}

// planState has the tool plan against the state of a session.
func (s *Stack) planState(ctx context.Context, session *tofu.Session, file string, args []string) (changes bool, err error) {
	defer func() { err = s.explainProtected(err, args) }()
	if err := cmp.Or(s.Inputs.Check(), s.Secrets.MaskFormerInputs(ctx, session)); err != nil {
		return false, err
	}
	return s.Wrapper.Plan(ctx, session, file, args)
}

// explainProtected adds a hint to a plan that prevent_destroy has stopped. Planning again cannot
// help, and the tool's own advice to narrow the plan only postpones the error.
func (s *Stack) explainProtected(err error, args []string) error {
	r := s.Session.Recorder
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

// CloudRun returns the run on a server that made the plan, or "".
func (p *Planned) CloudRun() string { return cloudrun.ID(p.file) }

// Defer returns the options with which a stack is planned later.
func (s *Stack) Defer(given plan.Flags) (d api.DeferredPlan, err error) {
	s.Wrapper.Leave()
	flags, err := planflags.Resolve(s.Work, given)
	setErr := s.Variables.Load()
	if err := cmp.Or(err, setErr); err != nil {
		return d, err
	}
	d = s.Variables.DescribeDeferred()
	d.Flags = planflags.Arguments(flags)
	return d, nil
}

// Repeats reports whether the session's last plan had the scope, workspace and variables of an earlier one.
func (s *Stack) Repeats(earlier api.Binding, given plan.Flags) bool {
	flags, errFlags := planflags.Resolve(s.Work, given)
	now, errInputs := s.Binder.HashInputs(earlier)
	if errFlags != nil || errInputs != nil {
		return false
	}
	return slices.Equal(planflags.Arguments(flags), earlier.Flags) && now.Variables == earlier.Variables && now.Workspace == earlier.Workspace
}
