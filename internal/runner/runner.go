// Package runner executes one phase of a run in one directory: it drives the tool
// through init, plan, show and apply, hashes a plan's inputs, and keeps saved plans
// private. It evaluates no policy, and applies only with a gate decision (docs/concepts/warrant.md).
package runner

import (
	"cmp"
	"context"
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/tofu"
)

// A Stack is one directory of configuration, or one instance of it, and the tool that runs in it.
// [Open] creates one from settings; a struct literal uses the directory without settings.
type Stack struct {
	Session tofu.Session
	Step    func(doing string) // receives the current activity for the progress line; may be nil

	// Prompt, if set, returns the value of a required variable that has none.
	Prompt func(rootmodule.Variable) (string, error)

	SkipFinalState bool // do not read the state after a successful apply

	// SensitiveReads names the outputs of other states whose values stay out of diffs and the
	// report. It is called only for a plan that reads a state, and may be nil.
	SensitiveReads func() []string

	// Written returns globs, from the root, of the files that the repository's stacks write.
	// It is called only for a plan with watched paths. It and FirstApply may be nil.
	Written    func() []string
	FirstApply *FirstApply

	Revision *Revision // for hooks; nil asks the checkout

	hookEnv      []string // the variables that hooks have set
	applyVars    []string // the TF_VAR_ entries of an apply's hooks, which cannot change the plan's values
	restoredVars []string // those of an earlier plan's hook; see [Stack.restoreHookVariable]

	Remote    RemoteUnit
	Upstreams Upstreams
	Moves     Moves
	inputs    inputValues

	unit      *unit                    // nil unless the stack is a Terragrunt unit
	specified string                   // its directory, if that holds a specification; the tool then runs elsewhere
	refresh   spec.Refresh             // of a specification: when its state is refreshed
	positions map[string]spec.Position // of a specification: source locations, by tool address
	texts     map[string]string        // of a specification: the digests of its files
	root      string                   // of assize.yaml or the checkout; "" for a directory as it is
	settings  settings.Effective
	mode      settings.Mode
	opened    time.Time
	digests   *tofu.Digests
	process   []string // the environment that this process has; nil where the mode makes no difference

	privateDir string   // replaces the stack's .assize directory; see [Setup]
	inherited  []string // variables that keep the value in the saved plan
	upgrade    bool     // the next init upgrades modules and providers

	createdWorkspace bool // by the last init

	ownSecrets []string       // that the environment and the settings do not show
	found      secret.Catalog // the secrets of the latest plan, and of the state if it was read since
	log        *OutputLog
	tool       toolSelection

	usesOwnLogin bool        // the apply has replaced the login that the plan stores for the backend
	verifying    api.Binding // of the saved plan, while [Stack.Verify] runs
}

// Options configure a plan.
type Options struct {
	Flags plan.Flags
	Salt  string // that of another binding, to make their digests comparable; "" for a new one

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
	Plan    *plan.Plan
	Binding api.Binding
	Changes bool // the tool reports changes

	StateUpdate string // without Changes; see [Stack.StateUpdate]
	HookUpdate  string // without either; see [Stack.HookUpdate]

	Conditional bool // planned in an overlay

	Warnings []string

	reads   []plan.StateRead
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
	missing, err := s.checkFetched(ctx)
	if err != nil {
		return nil, err
	}
	if o.Flags, err = s.configurePlan(ctx, o); err != nil {
		return nil, err
	}
	origin := s.baseBinding(o)
	if err := s.refusePipes(origin.VarFiles); err != nil {
		return nil, err
	}
	p := &Planned{Conditional: o.Overlay != nil}
	defer func() {
		if err != nil { // remove the working copy on any failure
			p.Close()
			if o.Overlay == nil { // a damaged data directory may be the cause
				s.forgetInit()
			}
		}
	}()
	if p.Warnings, err = s.initialiseForPlan(ctx); err != nil {
		return nil, err
	}
	if p.private, err = s.newPrivate(); err != nil {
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
	looks := s.needsRefresh(o.Flags, p.Binding.State)
	at, err := s.prepareStage(p.mirrorDir(), o)
	if err != nil {
		return nil, err
	}
	if !looks {
		at.args = append(at.args, "-refresh=false")
	}
	p.file = filepath.Join(p.private.Path, "plan.tfplan")
	if err := s.runPlan(ctx, at, p); err != nil {
		s.RedactWithoutPlan(ctx, p.file, func(ctx context.Context) ([]byte, error) { return at.session.Show(ctx, p.file) })
		return nil, err
	}
	if err := s.renderPlan(ctx, at, p, o.Flags); err != nil {
		return nil, err
	}
	if err := s.bindInputs(p, began); err != nil {
		return nil, err
	}
	if err := missing.checkPlan(p); err != nil {
		return nil, err
	}
	if looks && !o.Flags.SkipRefresh && p.Binding.Unrefreshed == 0 {
		s.noteRefreshed(p, began)
	}
	return p, nil
}

// runPlan has the tool write p's file.
func (s *Stack) runPlan(ctx context.Context, at stage, p *Planned) (err error) {
	s.reportStep("planning")
	note := s.annotateDiagnostics(&at.session)
	output := s.watchCloudRun(&at.session)
	if p.Changes, err = s.RunPlan(ctx, &at.session, p.file, at.args); err != nil {
		if !p.Conditional { // a preview may only be deferred
			s.FinishUnit(ctx, err)
		} else if strings.Contains(output.String(), refusedParallelism) {
			return ErrRemotePreview
		}
		return explainCloudFailure(note(err), output)
	}
	p.Warnings = append(p.Warnings, s.newWorkspaceWarnings(p.Binding)...)
	if s.EncryptsState() && !s.EncryptsPlans() && s.mode != settings.Drift {
		p.Warnings = append(p.Warnings, "OpenTofu writes the state into the plan file unencrypted; add a plan block to the encryption settings")
	}
	for _, w := range s.UnitWarnings() {
		p.Warnings = append(p.Warnings, w.Summary+". "+w.Detail)
	}
	if err := os.Chmod(p.file, 0o600); err != nil {
		return problem.New(api.Internal, "%s saved no plan: %w", s.Session.Tool.Name, err)
	}
	if !p.Changes && !p.Conditional && s.mode != settings.Drift {
		saved, err := os.ReadFile(p.file)
		if err != nil {
			return err
		}
		if p.StateUpdate, err = s.StateUpdate(ctx, saved); err == nil && p.StateUpdate == "" {
			p.HookUpdate, err = s.HookUpdate()
		}
		if err != nil {
			return err
		}
	}
	return s.checkCloudTool(p.file, output.String(), p.Binding.Workspace)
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
		return s.repeatedFlags(o.Flags)
	}
	if err := s.ReadInputs(ctx, o.Upstream, nil); err != nil {
		return flags, err
	}
	switch {
	case o.Deferred != nil:
		if flags, err = s.repeatedFlags(o.Flags); err == nil {
			err = s.resumeVariables(o.Deferred)
		}
	default:
		if flags, err = s.PlanFlags(o.Flags); err == nil {
			err = s.collectVariables()
		}
	}
	s.upgrade = slices.Contains(flags.Options, "-upgrade") && s.unit == nil
	if err == nil && s.mode != settings.Drift {
		_, err = s.encryptionEnviron(ctx) // refuses a plan that could not be applied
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
	at := stage{session: s.Session, args: Arguments(o.Flags)}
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
		if file, ok := strings.CutPrefix(option, varFileOption); ok {
			at.session.Variables[i] = varFileOption + s.resolvePath(file)
		}
	}
	at.args = slices.Concat(at.args, []string{"-lock=false"}, s.localOnlyOptions(o.Flags.Options))
	return at, nil
}

// renderPlan decodes the new plan file.
func (s *Stack) renderPlan(ctx context.Context, at stage, p *Planned, flags plan.Flags) (err error) {
	if p.Binding.Plan, err = hashing.File(p.file); err != nil {
		return err
	}
	flags.Unrefreshed = at.session.Unrefreshed()
	flags.Moves = s.PlannedMoves()
	p.Binding.Unrefreshed = flags.Unrefreshed
	p.Binding.Moves = flags.Moves
	s.reportStep("reading the plan")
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
	s.redactReport()
	p.Binding.Document = p.Plan.Digest
	p.Plan.Flags.Labels.GitRevision = p.Binding.Commit
	p.reads, err = plan.StateReads(raw) // native removes the previewed reads
	return err
}

// bindInputs adds the inputs that only the plan reveals, and checks that none of the inputs
// changed since planning started.
func (s *Stack) bindInputs(p *Planned, started time.Time) (err error) {
	if p.Binding.Outputs, err = s.hashOutputs(p.reads, p.Binding.Salt); err != nil {
		return err
	}
	if err := s.bindFiles(p, started); err != nil {
		return err
	}
	if err := s.bindModules(p, started); err != nil {
		return err
	}
	now, err := s.HashInputs(p.Binding)
	if err != nil {
		return err
	}
	if len(gate.CompareUnit(p.Binding.Unit, now.Unit)) > 0 {
		return changedDuringPlan("the Terragrunt unit")
	}
	p.Binding.Inputs = now.Inputs
	p.Binding.Modules = now.Modules
	return cmp.Or(checkInputsUnchanged(p.Binding, now), s.refuseEditedFiles(p.Binding, started))
}

// baseBinding returns the caller's choices, which determine the inputs that [Stack.Observe] hashes.
func (s *Stack) baseBinding(o Options) api.Binding {
	return api.Binding{
		Mode: string(s.mode), Salt: cmp.Or(o.Salt, rand.Text()), VarFiles: s.VarFiles(), Values: map[string]api.BoundVariable{},
		Flags: Arguments(o.Flags), Options: o.Flags.Options, Provenance: o.Provenance, Unit: s.unitOrigin(), Address: map[string]string{},
	}
}

// checkInputsUnchanged rejects a plan whose inputs changed while it was made.
func checkInputsUnchanged(before, after api.Binding) error {
	for _, c := range []struct{ what, before, after string }{
		{"the configuration", before.Configuration, after.Configuration},
		{"the lock file", before.LockFile, after.LockFile},
		{"a variable file", before.Variables, after.Variables},
		{"the backend", hashing.Values(before.Address), hashing.Values(after.Address)},
		{"the workspace", before.Workspace, after.Workspace},
		{"the tool", before.Tool.Digest, after.Tool.Digest},
	} {
		if c.before != c.after {
			return changedDuringPlan(c.what)
		}
	}
	return nil
}

func changedDuringPlan(input string) *problem.Error {
	return problem.New(api.Stale, "%s changed while the plan was being made", input).WithAction(problem.Plan.Action().Between("", ", once nothing else writes here"))
}

// reportStep updates the progress line, if any.
func (s *Stack) reportStep(doing string) {
	if s.Step != nil {
		s.Step(doing)
	}
}
