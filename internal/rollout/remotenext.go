package rollout

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
)

// NextPlans returns the stacks whose first plan can start, and marks those that are
// blocked or deferred by a dependency.
func (r *Remote) NextPlans() (ready []*Member) {
	if r.Stale || r.Retired() {
		return nil
	}
	earlier := map[string]*Member{}
	for _, m := range r.Members {
		if earlier[m.Key] = m; m.Status != v1.StackPending {
			continue
		}
		find := func(keys []string, match func(*Member) bool) int {
			return slices.IndexFunc(keys, func(key string) bool { return earlier[key] != nil && match(earlier[key]) })
		}
		switch failed := find(m.After, (*Member).failed); {
		case r.Kind == v1.RolloutDrift:
			ready = append(ready, m)
		case failed >= 0:
			m.Status, m.Error = api.StackBlocked, "it depends on "+m.After[failed]
		case find(m.Reads, func(d *Member) bool { return !d.Status.Good() }) >= 0:
		case find(m.Reads, func(d *Member) bool { return d.Is(api.StackDeferred) }) >= 0:
			m.Status = api.StackDeferred
		default:
			ready = append(ready, m)
		}
	}
	return ready
}

// steps returns what applying each stack takes now, as [NextStep] does in a checkout.
func (r *Remote) steps() map[string]Step {
	steps, latest := map[string]Step{}, map[string]int{}
	for _, m := range r.Members {
		upstream := 0
		for _, key := range m.After {
			upstream = max(upstream, latest[key])
		}
		latest[m.Key] = max(upstream, m.AppliedAt)
		switch outdated := upstream > m.PlannedAt; {
		case m.Is(api.StackDeferred):
			steps[m.Key] = PlanDeferred
		case m.Is(api.StackConditional), m.Is(api.StackUnchanged) && outdated:
			steps[m.Key] = ReplanPreview
		case m.Is(api.StackPlanned) && (outdated || r.Rules.Replan && !m.Replanned):
			steps[m.Key] = ReplanSaved
		case m.Is(api.StackPlanned):
			steps[m.Key] = ApplySaved
		}
	}
	return steps
}

// NextApplies returns the stacks to plan again and to apply, once their dependencies are done.
// Nothing starts after a failure, or after a replan has exceeded its preview.
func (r *Remote) NextApplies() (replan, apply []*Member) {
	unrelated := r.unrelatedFailure(r.Selected)
	if r.Stale || slices.ContainsFunc(r.Members, func(m *Member) bool { return m.failed() && !unrelated(m) }) {
		return nil, nil
	}
	steps, free := r.steps(), r.Rules.MaxParallel-len(r.keys((*Member).running))
	unfinished := map[string]bool{} // the stack, or one that it depends on
	for _, m := range r.Members {
		step := steps[m.Key]
		due := step != Skip && slices.Contains(r.Selected, m.Key)
		waits := slices.ContainsFunc(m.After, func(key string) bool { return unfinished[key] })
		unfinished[m.Key] = due || waits || m.running()
		if !due || waits || free <= 0 || r.sharesState(m, slices.Concat(replan, apply)) {
			continue
		}
		if step == ApplySaved {
			apply, free = append(apply, m), free-1
		} else {
			replan, free = append(replan, m), free-1
		}
	}
	return replan, apply
}

// Unapplied returns the keys of the stacks that an apply would act on.
func (r *Remote) Unapplied() []string {
	steps := r.steps()
	return r.keys(func(m *Member) bool { return steps[m.Key] != Skip })
}

// Settle ends an apply that has nothing left to do, and derives the rollout's status.
func (r *Remote) Settle() {
	running := slices.ContainsFunc(r.Members, (*Member).running)
	if replan, apply := r.NextApplies(); !running && len(replan)+len(apply) == 0 {
		r.Selected = nil
	}
	switch {
	case r.Retired():
	case r.Selected != nil || len(r.Keys(api.StackApplying)) > 0:
		r.Status = v1.RolloutApplying
	case running || len(r.Keys(v1.StackPending)) > 0:
		r.Status = v1.RolloutPlanning
	case r.Error != "" || slices.ContainsFunc(r.Members, (*Member).failed):
		r.Status = v1.RolloutFailed
	case r.Applies > 0 && len(r.Unapplied()) == 0:
		r.Status = v1.RolloutApplied
	default:
		r.Status = v1.RolloutPlanned
	}
	r.Blockers = nil
	if r.Kind == v1.RolloutPullRequest && !r.Stale && !r.Busy() {
		r.Blockers = r.StackRefusals()
		if len(r.Unapplied()) > 0 {
			r.Blockers = slices.Concat(r.Reviews, r.Blockers)
		}
	}
	r.Verdict, r.NextStep = r.verdict()
}

// sharesState reports whether a running or starting stack has the same state as m. Such
// stacks go one at a time, so the later plan is refused as stale even without a state lock.
func (r *Remote) sharesState(m *Member, starting []*Member) bool {
	return m.State.ID != "" && slices.ContainsFunc(r.Members, func(other *Member) bool {
		return other != m && other.State == m.State && (other.running() || slices.Contains(starting, other))
	})
}
