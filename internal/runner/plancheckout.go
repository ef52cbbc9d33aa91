package runner

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/binding"
	"github.com/assize-iac/assize/internal/runner/cloudrun"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/hooks"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// Options configure a plan.
type Options struct {
	Flags plan.Flags
	// Salt is the salt of another plan's input digests, so that the two plans can be compared. "" selects a new salt.
	Salt string

	Provenance api.Provenance // where the plan is made, as the caller claims; stored in the binding unchecked

	// Compared says that the plan will be compared with another, so that it needs its whole [plan.Supplement].
	Compared bool

	// Verified is, for a replan, the earlier binding that [Stack.Verify] has just accepted.
	// The plan keeps the variables that were restored for it.
	Verified *api.Binding
	// Deferred is the result of [Stack.Defer]. It is set for the first plan of a stack that could not be previewed
	// before its upstream stacks were applied.
	Deferred *api.DeferredPlan

	// BeforePlan, if set, is called after init with the selected workspace.
	BeforePlan func(workspace string) error

	// Overlay, if set, is called after init and after the inputs are hashed, and the plan is made in the directory
	// that it returns. It may create the directory that its argument names, which is removed when the plan is closed.
	// Such a plan is conditional: it previews the plan after another stack's apply, and is never applied itself.
	Overlay func(into string) (*Overlay, error)
	// Upstream has, for a preview, the planned outputs by stack key.
	Upstream map[string]map[string]plan.Output
}

// An Overlay is a mirror of the stack's directory, in which a preview is planned with the
// planned outputs of upstream stacks.
type Overlay struct {
	Dir     string   // the absolute path of the mirror
	Environ []string // additional environment for the tool

	// Native rewrites the plan JSON as if the plan had been made in the stack's own directory.
	Native func(raw []byte) ([]byte, error)
}

// A Planned is a plan in a private directory, with its binding. Close removes it unless it was
// saved.
type Planned struct {
	binding.Result
	PlanOutcome

	Conditional bool // the plan is a preview from an [Overlay], and cannot be applied

	file        string
	private     *privatedir.Scratch
	endCloudRun func(cloudrun.Bookmark) // discards the plan's run on a server; nil once the plan is saved
}

// File returns the plan file in the private directory.
func (p *Planned) File() string { return p.file }

// Show returns the plan's JSON, as [AfterPlan.Show] does. It never fails.
func (p *Planned) Show(context.Context) ([]byte, error) { return p.Plan.Raw, nil }

// CloudRun returns the run on a server that made the plan. It is zero for an ordinary plan.
func (p *Planned) CloudRun() cloudrun.Bookmark { return cloudrun.ReadBookmark(p.file) }

// mirrorDir returns the directory for the overlay of a conditional plan.
func (p *Planned) mirrorDir() string { return filepath.Join(p.private.Path, "mirror") }

// Close removes the plan from the private directory. If a server made the plan and it was
// not saved, Close also discards that run on the server.
func (p *Planned) Close() {
	if p.endCloudRun != nil {
		if b := p.CloudRun(); b.Run != "" {
			p.endCloudRun(b)
		}
	}
	if p.private != nil {
		p.private.Close()
	}
}

// PrePlan resolves the tool and runs the pre-plan hook.
func (s *Stack) PrePlan(ctx context.Context, runID string) error {
	if err := s.ResolveTool(ctx); err != nil {
		return err
	}
	s.Env.DropRestoredVariables()
	return s.Hooks.Run(ctx, "pre-plan", hooks.Input{RunID: runID})
}

// Plan creates a plan in a checkout. Its inputs are hashed before and after the tool runs. If they
// differ the plan is refused, because neither digest would match the inputs that the tool read
// (docs/concepts/warrant.md#bound-inputs).
func (s *Stack) Plan(ctx context.Context, o Options) (_ *Planned, err error) {
	missing, err := s.Binder.CheckFetched(ctx)
	if err != nil {
		return nil, err
	}
	p := &Planned{Conditional: o.Overlay != nil, endCloudRun: s.EndCloudRun}
	site := &checkoutSite{stack: s, options: o, planned: p}
	defer func() {
		if err != nil {
			site.discard()
		}
	}()

	p.PlanOutcome, err = s.PlanAt(ctx, site, PlanRequest{
		Flags:       o.Flags,
		Upstream:    o.Upstream,
		Speculative: p.Conditional || s.Work.Mode == settings.Drift,
		KeepsScope:  o.Verified != nil || o.Deferred != nil,
		KeepsInputs: o.Verified != nil,
	})
	if err != nil {
		return nil, err
	}
	if err := s.Binder.Complete(&p.Result, site.boundAt); err != nil {
		return nil, err
	}
	if err := missing.CheckPlan(&p.Result); err != nil {
		return nil, err
	}
	if p.RefreshedAll && !p.Conditional {
		s.Spec.NoteRefreshed(p.Plan, p.Binding.State, site.boundAt)
	}
	return p, nil
}

// Defer returns the flags and the variable names to store for a deferred stack, which is
// planned only after its upstreams are applied.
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

// Repeats reports whether the stack's last plan had the scope, workspace and variables of an earlier plan.
func (s *Stack) Repeats(earlier api.Binding, given plan.Flags) bool {
	flags, errFlags := planflags.Resolve(s.Work, given)
	now, errInputs := s.Binder.HashInputs(earlier)
	if errFlags != nil || errInputs != nil {
		return false
	}
	return slices.Equal(planflags.Arguments(flags), earlier.Flags) && now.Variables == earlier.Variables && now.Workspace == earlier.Workspace
}

// A checkoutSite is the [PlanSite] of one plan on a laptop or in CI.
type checkoutSite struct {
	stack   *Stack
	options Options
	planned *Planned

	origin    api.Binding // the choices that determine which inputs are bound
	initBegan bool
	boundAt   time.Time

	// OpenStage sets the following fields.
	session     tofu.Session
	native      func(raw []byte) ([]byte, error) // nil without an overlay; see [Overlay.Native]
	cloudOutput *cloudrun.OutputHead
}

func (c *checkoutSite) EnterUnit(ctx context.Context, command []string) error {
	s := c.stack
	if err := s.Unit.Start(ctx, command); err != nil {
		return err
	}
	if c.options.Verified == nil { // init needs the input variables. A replan has already loaded them.
		if err := s.Variables.LoadUnchecked(nil); err != nil {
			return err
		}
	}
	if err := s.Unit.Init(ctx, s.Init); err != nil {
		return err
	}
	return s.Unit.Continue()
}

func (c *checkoutSite) PrepareDirectory() error { return c.stack.refuseErrored() }

func (c *checkoutSite) SetVariables(ctx context.Context, flags plan.Flags) error {
	if c.options.Verified == nil {
		if err := c.collectVariables(ctx); err != nil {
			return err
		}
	}
	c.origin = c.stack.Binder.Origin(flags, c.options.Salt, c.options.Provenance)
	return nil
}

func (c *checkoutSite) collectVariables(ctx context.Context) (err error) {
	s := c.stack
	if c.options.Deferred != nil {
		err = s.Variables.ResumeDeferred(c.options.Deferred)
	} else {
		err = s.Variables.Collect()
	}
	if err == nil && s.Work.Mode != settings.Drift {
		_, err = s.Variables.EncryptionEnviron(ctx) // refuses a plan that could not be applied
	}
	return err
}

func (c *checkoutSite) Init(ctx context.Context) (err error) {
	if err := c.stack.Binder.RefusePipes(c.origin.VarFiles); err != nil {
		return err
	}
	c.initBegan = true
	warnings, err := c.stack.initialiseForPlan(ctx)
	c.planned.Warnings = append(c.planned.Warnings, warnings...)
	return err
}

func (c *checkoutSite) Warn(summary, detail string) {
	c.planned.Warnings = append(c.planned.Warnings, summary+". "+detail)
}

func (c *checkoutSite) Bind(ctx context.Context) (_ api.State, err error) {
	p := c.planned
	if p.private, err = c.stack.Work.NewScratch(); err != nil {
		return api.State{}, err
	}
	if p.Binding, err = c.stack.observeForPlan(ctx, c.origin, c.options.Verified); err != nil {
		return api.State{}, err
	}
	if c.options.BeforePlan != nil {
		if err := c.options.BeforePlan(p.Binding.Workspace); err != nil {
			return api.State{}, err
		}
	}
	c.boundAt = time.Now()
	return p.Binding.State, nil
}

func (c *checkoutSite) OpenStage(ctx context.Context) (stage Stage, err error) {
	p := c.planned
	p.file = filepath.Join(p.private.Path, planstore.PlanName)
	c.session = c.stack.Session()
	stage = Stage{File: p.file, Preview: p.Conditional, Show: c.showPlan}
	if p.Conditional {
		if stage.Args, err = c.enterOverlay(); err != nil {
			return Stage{}, err
		}
	} else {
		stage.Args = c.stack.choosePlanLock(ctx, p.Binding.Workspace)
	}

	annotated, note := c.stack.Spec.AnnotateDiagnostics(c.session)
	c.session, c.cloudOutput = cloudrun.Watch(c.stack.Work, annotated, c.stack.ReportWait)
	stage.Session = c.session
	stage.Close = func(result error) error {
		switch {
		case result == nil:
			return nil
		case p.Conditional && cloudrun.WasKeptLocal(c.cloudOutput):
			return cloudrun.ErrRemotePreview
		}
		c.stack.rememberWaitingRun(cloudrun.FindOverridable(c.cloudOutput))
		return cloudrun.ExplainFailure(note(result), c.cloudOutput)
	}
	return stage, nil
}

// enterOverlay moves the session to a preview's mirror, and returns the options for its plan. It uses the
// real directory's providers, modules and variable files, and takes no lock because the plan is never applied.
func (c *checkoutSite) enterOverlay() (args []string, err error) {
	s := c.stack
	over, err := c.options.Overlay(c.planned.mirrorDir())
	if err != nil {
		return nil, err
	}
	c.native = over.Native
	variables := workdir.MapVarFiles(c.session.Variables(), s.Work.ResolvePath)
	c.session = c.session.WithDir(over.Dir).WithVariables(variables).WithEnv(over.Environ...).WithEnv("TF_DATA_DIR=" + s.Session().DataDir())
	return append([]string{"-lock=false"}, cloudrun.LocalOnlyOptions(s.Work, c.origin.Options)...), nil
}

func (c *checkoutSite) Inspect(ctx context.Context, made PlanOutcome) ([]byte, error) {
	s := c.stack
	p := c.planned
	p.Warnings = append(p.Warnings, s.Init.NewWorkspaceWarnings(p.Binding)...)
	if s.Work.EncryptsState() && !s.Work.EncryptsPlans() && s.Work.Mode != settings.Drift {
		p.Warnings = append(p.Warnings, "OpenTofu writes the state into the plan file unencrypted; add a plan block to the encryption settings")
	}

	if err := os.Chmod(p.file, 0o600); err != nil {
		return nil, problem.New(api.Internal, "%s saved no plan: %w", s.Work.Tool().Name, err)
	}
	if err := cloudrun.CheckTool(s.Work, s.Tool.Choice(), p.file, c.cloudOutput.String(), p.Binding.Workspace); err != nil {
		return nil, err
	}
	p.PlanOutcome = made
	if err := c.renderPlan(ctx); err != nil {
		return nil, err
	}
	if made.Changes {
		return nil, nil
	}
	return os.ReadFile(p.file)
}

func (c *checkoutSite) showPlan(ctx context.Context) ([]byte, error) {
	session := c.session.WithSecrets(c.stack.Secrets.CurrentMask()) // planning may have added secrets to the mask
	return session.Show(ctx, c.planned.file)
}

// renderPlan decodes the new plan file.
func (c *checkoutSite) renderPlan(ctx context.Context) (err error) {
	s := c.stack
	p := c.planned
	if p.Binding.Plan, err = hashing.File(p.file); err != nil {
		return err
	}
	p.Binding.Unrefreshed = p.Flags.Unrefreshed
	p.Binding.Moves = p.Flags.Moves

	s.Work.ReportStep("reading the plan")
	raw, err := c.showPlan(ctx)
	shown := raw
	if err == nil && c.native != nil {
		shown, err = c.native(raw)
	}
	if err != nil {
		return err
	}
	// The reads of other states are taken from the raw plan JSON, because c.native removes the previewed reads.
	if p.Reads, err = plan.StateReads(raw); err != nil {
		return err
	}
	p.Flags.Reads = s.Secrets.LookUp(ctx, p.Reads)
	p.Binding.SensitiveReads = p.Flags.Reads.Sensitive
	p.Binding.UnknownReads = p.Flags.Reads.Passed
	p.Binding.PresumedReads = p.Flags.Reads.Presumed
	if p.Plan, err = s.decodePlan(shown, p.Flags); err != nil {
		return err
	}
	p.Plan.Supplement = s.supplementPlan(ctx, p.Plan, c.options.Compared)
	p.Binding.ReadOnly = p.Plan.Supplement.ReadOnly
	p.Binding.Ignored = p.Plan.Supplement.Ignored
	s.RecordPlanScope(p.Flags)
	s.Secrets.RedactReport()

	p.Binding.Document = p.Plan.Digest
	p.Plan.Flags.Labels.GitRevision = p.Binding.Commit
	return nil
}

// discard removes the working copy of a plan that has failed.
func (c *checkoutSite) discard() {
	c.planned.Close()
	// The next plan runs init again, because a damaged data directory may have caused the failure.
	if c.initBegan && !c.planned.Conditional {
		c.stack.Init.Forget()
	}
}
