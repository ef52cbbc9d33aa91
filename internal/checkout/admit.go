package checkout

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A ServerView is what the user's server says about a repository. It is zero if no server is known to have the repository.
type ServerView struct {
	Address string
	Guards  map[stack.Key]v1.StackGuard // the zero key stands for the stacks that the server does not know
	Err     error
}

// Admit returns the error of each stack that [rollout.Admit] refuses. file is the path of a single stack's saved plan, or "".
// policies is nil for an edit of a state, which evaluates none.
func (d *Driver) Admit(ctx context.Context, cfg repo.Config, keys []stack.Key, file string, policies *repo.PolicyOptions) map[stack.Key]error {
	if len(keys) == 0 {
		return nil
	}
	var server ServerView
	if d.AskServer != nil {
		server = d.AskServer(ctx, cfg)
	}
	base := findBaseRef(cfg, keys...)
	// A colleague's new resource shows as a destroy in a clone that has not fetched it.
	if d.Request.From != rollout.Pipeline && d.plansLoss(cfg, keys, file) {
		cfg.RefreshBase(ctx, base)
	}
	requirements := d.ReadRequirements(ctx, cfg, keys, policies)
	freshness := cfg.Freshness(ctx, base)

	refused := map[stack.Key]error{}
	for _, k := range keys {
		guard, known := server.Guards[k]
		if !known {
			guard = server.Guards[stack.Key{}]
		}
		f := rollout.AdmissionFacts{
			Requirements: requirements[k].Written, Unreadable: requirements[k].Err,
			Dropped: requirements[k].Dropped, Lifted: requirements[k].Lifted,
			Server: server.Address, ServerErr: server.Err, Guard: guard,
		}
		if freshness.Required {
			f.Outdated = freshness.Warning(k.String())
		}
		// These facts need a scan, so they are read only where they matter.
		f.Retired = f.Outdated != "" && d.destroys(cfg, k, file) && cfg.IsDeleted(ctx, k)
		if guard.HasState || guard.PolicySet != "" || guard.NeedsApproval {
			s, found := d.graph.get(cfg).Stack(k)
			f.LocalBackend = !found || s.State.Type == "local"
			f.RemoteRuns = s.State.Type == "remote"
		}
		if err := rollout.NotAdmitted(rollout.Admit(d.Request, f)); err != nil {
			refused[k] = err
		}
	}
	return refused
}

// ReadRequirements is [repo.Config.ReadRequirements] for the driver's command.
func (d *Driver) ReadRequirements(ctx context.Context, cfg repo.Config, keys []stack.Key, policies *repo.PolicyOptions) map[stack.Key]repo.Requirements {
	since := map[stack.Key]string{}
	for _, k := range keys {
		if progress := d.Record.Of(k.String()); progress.Applied != "" || progress.Started != "" {
			since[k] = progress.Applied
		}
	}
	scan := func() (*repo.Repository, error) { return d.graph.load(cfg) }
	return cfg.ReadRequirements(ctx, keys, repo.RequirementQuery{Scan: scan, Policies: policies, Since: since})
}

// findBaseRef returns the base of the last rollout if one of the stacks has work left in it, and otherwise "" for the default branch.
func findBaseRef(cfg repo.Config, keys ...stack.Key) string {
	last, _ := LastRollout(cfg) // without a last rollout, no stack has work in it
	isPending := func(r api.StackResult) bool {
		return rollout.Unfinished(r) && slices.ContainsFunc(keys, func(k stack.Key) bool { return k.String() == r.Stack })
	}
	if slices.ContainsFunc(last.Stacks, isPending) {
		return last.BaseRef
	}
	return ""
}

// plansLoss reports whether a plan or a preview of one of the stacks destroys or replaces an object.
func (d *Driver) plansLoss(cfg repo.Config, keys []stack.Key, file string) bool {
	last, _ := LastRollout(cfg) // without a last rollout, only saved plans count
	return slices.ContainsFunc(keys, func(k stack.Key) bool {
		if result := rollout.Find(&last, k); len(keys) > 1 && result.Summary != nil && rollout.Unfinished(result) {
			return result.Summary.Destroy > 0
		}
		if file == "" && !hasPlanFile(cfg, k) {
			return false
		}
		j, err := d.Open(cfg, k, settings.Plan)
		if err != nil {
			return false
		}
		saved, err := j.SavedRun(file)
		return err == nil && saved.Warrant.Summary.Destroy > 0
	})
}

// destroys reports whether the command, or the stack's saved plan, is a destroy.
func (d *Driver) destroys(cfg repo.Config, k stack.Key, file string) bool {
	j, err := d.Open(cfg, k, settings.Plan)
	if err != nil || d.Destroy {
		return d.Destroy
	}
	saved, err := j.SavedRun(file)
	return err == nil && rollout.Destroys(saved.Warrant)
}

// SplitAtRefused returns the error of each unfinished stack that its refusal, or another's, holds back. free has the
// unfinished stacks that an apply of keys can reach.
func (r *Rollout) SplitAtRefused(keys []stack.Key, refused map[stack.Key]error) (held map[string]error, free []stack.Key) {
	pending := slices.DeleteFunc(slices.Clone(keys), func(k stack.Key) bool { return !r.Unfinished(k) })
	first := slices.DeleteFunc(slices.Clone(pending), func(k stack.Key) bool { return refused[k] == nil })
	stopped, free := rollout.SplitAtHeld(r.Repository.Graph, &r.record.state, pending, first, r.Driver.Named)
	held = map[string]error{}
	for _, k := range stopped {
		held[k.String()] = cmp.Or[error](refused[k], problem.New(api.Conflict, "%s changes its outputs, and a stack that reads them is held back", k).
			WithRefusal(rollout.Halfway).
			WithHint("apply it together with that stack; to go on regardless, name it"))
	}
	return held, free
}

// holdRefused holds the task's refused stacks, and those that the rollout check does not let go without them, such as the
// other end of a move. It returns the unfinished stacks that are left.
func (r *Rollout) holdRefused(ctx context.Context, t *task) (free []stack.Key, _ error) {
	refused := maps.Clone(t.refused)
	for {
		if t.held, free = r.SplitAtRefused(t.keys, refused); len(t.held) == 0 || len(free) == 0 {
			return free, nil
		}
		s := r.surveyPlans(ctx, r.record.state, free, settings.Apply)
		violations, err := s.check(ctx)
		errs := s.explainByStack(violations)
		i := slices.IndexFunc(free, func(k stack.Key) bool { return errs[k.String()] != nil })
		if err != nil || i < 0 {
			return free, err
		}
		for _, k := range free[i:] {
			refused[k] = errs[k.String()]
		}
	}
}

// RefuseDestroy returns the first refusal of one of the stacks, because a destroy that cannot finish does not start.
func RefuseDestroy(keys []stack.Key, refused map[stack.Key]error) error {
	for _, k := range keys {
		if refused[k] != nil {
			return fmt.Errorf("nothing is destroyed, because %s is refused: %w", k, refused[k])
		}
	}
	return nil
}
