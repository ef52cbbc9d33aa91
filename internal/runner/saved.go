package runner

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/runner/cloudrun"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/runner/variables"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Save writes a plan to file, and its warrant beside it. An empty file selects the stack's default plan file.
func (s *Stack) Save(p *Planned, file string, warrant []byte) error {
	if p.Conditional {
		return problem.New(api.Internal, "a conditional plan is never saved")
	}
	if err := s.Plans.Save(p.File(), file, warrant); err != nil {
		return err
	}
	p.endCloudRun = nil
	s.Plans.CachePlan(p.Plan, p.Binding)
	return nil
}

// Keep stores a conditional plan (a preview), for comparison with the plan that is made after the
// upstreams are applied. A conditional plan cannot be applied. warrant is stored with the plan,
// unparsed. Both are written atomically, readable only by the owner (docs/concepts/warrant.md#files).
func (s *Stack) Keep(p *Planned, warrant []byte) error {
	kept := planstore.KeptPlan{Warrant: warrant, Plan: p.Plan.Raw, Outside: p.Plan.Supplement.Outside}
	if s.Work.EncryptsState() {
		file, err := os.ReadFile(p.file)
		if err != nil {
			return disk.ReadError(p.file, err)
		}
		kept = planstore.KeptPlan{Warrant: warrant, File: file, Mirror: p.mirrorDir()}
	}
	return s.Plans.Keep(kept)
}

// Void removes the plan saved in file. If a server made that plan, Void also discards the
// run on the server. It reports whether there was a plan.
func (s *Stack) Void(file string) (bool, error) {
	plan, _ := s.Plans.Files(file)
	b := cloudrun.ReadBookmark(plan)
	voided, err := s.Plans.Void(file)
	if voided && b.Run != "" && s.EndCloudRun != nil {
		s.EndCloudRun(b)
	}
	return voided, err
}

// Discard is like [Stack.Void], but also ends a server's run that the stack's last plan or apply has left waiting.
func (s *Stack) Discard(file string) (bool, error) {
	voided, err := s.Void(file)
	if err != nil || s.EndCloudRun == nil {
		return voided, err
	}
	if b := cloudrun.TakeWaiting(s.Work.OwnerFile(cloudrun.WaitingName)); b.Run != "" {
		s.EndCloudRun(b)
	}
	return voided, nil
}

// rememberWaitingRun records a server's run for [Stack.Discard]. It ignores the zero Bookmark.
func (s *Stack) rememberWaitingRun(b cloudrun.Bookmark) {
	if b.Run != "" {
		// A failure to record the run is ignored, because the command's own error tells the user which run is waiting.
		_ = cloudrun.RememberWaiting(s.Work.OwnerFile(cloudrun.WaitingName), b)
	}
}

// A Saved is a plan that is being verified and applied.
type Saved struct {
	*planstore.Taken
	remote *RemotePlan // nil in a checkout

	// The following fields are set once the plan has been read.
	plan    *plan.Plan
	binding api.Binding
	flags   plan.Flags
	frozen  []string // the TF_VAR_ names of the variables that the plan stores

	// The following fields describe the plan's apply.
	started   bool
	crashed   bool // the tool was killed or has crashed
	stateRead bool
	state     *statediff.Contents // the resulting state; nil if it is unknown
	detached  bool                // a remote run went on after an interrupt, so its result is unknown
	untouched bool                // the apply failed before it changed anything
}

// Take opens the plan saved in file.
func (s *Stack) Take(file string) (*Saved, error) {
	taken, err := s.Plans.Take(file)
	if err != nil {
		return nil, err
	}
	return &Saved{Taken: taken}, nil
}

// IsCloudRun reports whether a server made the plan, and so evaluated its own policies.
func (v *Saved) IsCloudRun() bool { return cloudrun.ID(v.File) != "" }

// MayCreateSecrets reports whether the apply can produce a secret that the plan does not have yet.
func (v *Saved) MayCreateSecrets() bool { return v.plan != nil && v.plan.MayCreateSecrets() }

// noteExit records how the tool's apply has ended. After any error of its own, the tool exits with 1.
func (v *Saved) noteExit(err error) {
	exit, ran := errors.AsType[*exec.ExitError](err)
	v.crashed = ran && exit.ExitCode() != 1
}

// Untouched reports whether the apply has changed nothing: either the tool never started, or
// [Stack.RecordApply] found no change.
func (v *Saved) Untouched() bool { return !v.started || v.untouched }

// Read decodes a saved plan, from the cached JSON or with the tool's show command. The
// result has the flags that the binding b records.
func (s *Stack) Read(ctx context.Context, v *Saved, b api.Binding) (*plan.Plan, error) {
	flags, err := planflags.Of(b)
	if err != nil {
		return nil, err
	}
	s.Work.ReportStep("reading the plan")
	raw := s.Plans.LoadRendered(v.Taken, b)
	decode := s.decodeMarkedPlan
	if raw == nil {
		decode = s.decodePlan
		if raw, err = s.Session().Show(ctx, v.File); err != nil {
			return nil, s.Variables.ExplainEncrypted(err)
		}
	}
	if b.Unit != nil {
		s.UnitDetails.SetFormerInputs(b.Unit.FormerInputs)
	}
	s.Secrets.RecallState(ctx, v.File)
	p, err := decode(raw, flags)
	if err != nil {
		return nil, err
	}
	RestoreFacts(p, b)
	v.plan = p
	v.binding = b
	v.flags = flags
	v.freezeVariables(p, s.Work.Module())
	return p, nil
}

// freezeVariables records the variables whose values the plan stores. It skips ephemeral
// variables: the plan's JSON lists their defaults, but the plan does not store them.
func (v *Saved) freezeVariables(p *plan.Plan, m *rootmodule.Module) {
	for name := range p.Variables {
		if !m.Variables[name].Ephemeral {
			v.frozen = append(v.frozen, rootmodule.EnvPrefix+name)
		}
	}
}

// Text returns the tool's own text of a saved plan.
func (s *Stack) Text(ctx context.Context, v *Saved, color bool) ([]byte, error) {
	text, err := s.Session().ShowText(ctx, v.File, color)
	if err != nil {
		return nil, s.Variables.ExplainEncrypted(err)
	}
	// The text is masked, because the tool prints secrets that it does not know to be sensitive, such as a sensitive
	// output of another state.
	return []byte(s.Secrets.MaskLog(string(text))), nil
}

// RenderKept has the tool decode the stored conditional plan of an encrypted stack, which is kept as a plan file
// and not as JSON. prepare must initialise the directory. It gets the plan's variables, unless they are encrypted.
func (s *Stack) RenderKept(ctx context.Context, b api.Binding, prepare func(rootmodule.Values) error) (*plan.Plan, error) {
	kept, err := s.Plans.Kept()
	if err != nil {
		return nil, err
	}
	private, err := s.Work.NewScratch()
	if err != nil {
		return nil, err
	}
	defer private.Close()
	file := filepath.Join(private.Path, planstore.PlanName)
	if err := disk.WriteFile(file, kept.File); err != nil {
		return nil, err
	}
	if digest, _ := hashing.File(file); digest != b.Plan {
		return nil, problem.New(api.Stale, "the conditional plan does not match its warrant").WithAction(problem.Plan.Action())
	}

	stored, _ := rootmodule.PlanFileValues(file)
	if err := prepare(stored); err != nil {
		return nil, err
	}
	raw, err := preview.Show(ctx, s.Session(), file, kept.Mirror, s.Work.Root)
	if err != nil {
		return nil, s.Variables.ExplainEncrypted(err)
	}
	if b.Unit != nil {
		s.UnitDetails.SetFormerInputs(b.Unit.FormerInputs)
	}
	s.Secrets.RecallState(ctx, file)
	p, err := s.decodePlan(raw, plan.Flags{Moves: b.Moves, Reads: planflags.ReadsOf(b)})
	if err != nil {
		return nil, err
	}
	RestoreFacts(p, b)
	return p, nil
}

// RenderBackup has the tool decode the plan in a backup. It returns nil unless the result
// has the digest that the binding b records.
func (s *Stack) RenderBackup(ctx context.Context, backup *planstore.Backup, b api.Binding) *plan.Plan {
	raw, err := s.Session().WithoutDiagnostics().Show(ctx, backup.File())
	if err != nil {
		return nil
	}
	p, err := plan.Decode(s.UnitDetails.SensitiveUses().Mark(raw))
	if err != nil || p.Digest != b.Document {
		return nil
	}
	return p
}

// RestoreVariables gives later commands the variables of an earlier plan; see [variables.Set.Restore].
func (s *Stack) RestoreVariables(b api.Binding, stored rootmodule.Values) error {
	s.UnitDetails.PinVolatile(stored)
	return s.Variables.Restore(b, stored)
}

// CompleteVariables follows [Stack.RestoreVariables] once the plan has been read. It asks
// for the ephemeral variables that the plan had and that have no value now, or refuses
// the apply before it uses up the warrant.
func (s *Stack) CompleteVariables(b api.Binding, p *plan.Plan) error {
	if err := s.RestoreVariables(b, variables.OfPlan(p)); err != nil {
		return err
	}
	return s.Variables.RequireEphemeral(b, s.Hooks.Has("pre-apply"))
}
