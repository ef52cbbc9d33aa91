package hosted

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
)

// NextPlans returns the stacks whose first plan can start, and marks the stacks that are
// blocked or deferred by a dependency.
func (r *Rollout) NextPlans() (ready []*Member) {
	if r.Stale || r.Retired() || len(r.YieldsTo) > 0 {
		return nil
	}
	earlier := map[string]*Member{}
	upstream := map[string]progress{}
	for _, m := range r.Members {
		earlier[m.Key] = m
		var before progress
		for _, key := range m.After {
			before = before.add(upstream[key])
		}
		if r.needsLatePreview(m) {
			m.Status = v1.StackPending
		}
		switch {
		case m.Undecided:
			m.decideFailure(before)
		case m.Is(v1.StackPending) && r.admitPlan(m, earlier):
			ready = append(ready, m)
		}
		unblocked := m.Is(api.StackDeferred) && before.isDone() && !m.IsSkipped()
		// Start a deferred stack's plan here only if no apply is in progress, because an apply plans its deferred
		// stacks itself.
		if unblocked && r.Selected == nil {
			ready = append(ready, m)
		}
		upstream[m.Key] = before.add(m.ownProgress(before))
	}
	return ready
}

// needsLatePreview reports whether a stack was deferred only because it reads a deferred one, whose plan has now turned
// out to remove outputs. Without a preview, the gate would not know that this breaks the reader.
func (r *Rollout) needsLatePreview(m *Member) bool {
	removesOutputs := func(upstream *Member) bool { return upstream.HasPlan() && upstream.Ties.RemovesOutputs }
	return m.Is(api.StackDeferred) && m.Run == "" && r.Selected == nil && slices.ContainsFunc(r.Members.previewedUpstreams(m), removesOutputs)
}

// admitPlan reports whether a pending stack can be planned now. It marks the stack as blocked if a dependency
// has failed, and as deferred if the stack reads a deferred stack.
func (r *Rollout) admitPlan(m *Member, earlier map[string]*Member) bool {
	find := func(keys []string, match func(*Member) bool) int {
		return slices.IndexFunc(keys, func(key string) bool { return earlier[key] != nil && match(earlier[key]) })
	}
	switch failed := find(m.After, (*Member).hasFailed); {
	case r.Kind == v1.RolloutDrift:
		return true
	case failed >= 0:
		m.Status = api.StackBlocked
		m.Error = "it depends on " + m.After[failed]
	case r.SpareReader(m):
	// Leave a stack pending if its plan waits for an approval or a comment. This case must precede the deferral,
	// because a deferred stack is later planned without waiting for either.
	case r.Holds(m):
	case find(m.Reads, func(d *Member) bool { return !d.Status.Good() }) >= 0:
	case find(m.Reads, func(d *Member) bool { return d.Is(api.StackDeferred) }) >= 0:
		m.Status = api.StackDeferred
	default:
		return true
	}
	return false
}

// planKind classifies the plan of the stack's latest run.
func (m *Member) planKind() rollout.PlanKind {
	switch m.Status {
	case api.StackUnchanged:
		return rollout.EmptyPlan
	case api.StackPlanned:
		return rollout.SavedPlan
	case api.StackConditional:
		return rollout.PreviewPlan
	case api.StackDeferred:
		return rollout.DeferredPlan
	}
	return rollout.AbsentPlan
}

// remoteSteps holds the facts that decide the next step towards applying each stack of a rollout.
type remoteSteps struct {
	replan   bool
	outdated map[string]bool // the keys of the stacks that were planned before a dependency's last apply
}

func (r *Rollout) applySteps() remoteSteps {
	steps := remoteSteps{replan: r.Rules.Replan, outdated: map[string]bool{}}
	latest := map[string]int{}
	for _, m := range r.Members {
		upstream := 0
		for _, key := range m.After {
			upstream = max(upstream, latest[key])
		}
		if at := max(upstream, m.AppliedAt); at > 0 {
			latest[m.Key] = at
		}
		if upstream > m.PlannedAt && !r.isSpared(m) {
			steps.outdated[m.Key] = true
		}
	}
	return steps
}

func (s remoteSteps) of(m *Member) rollout.Step {
	switch {
	case m.Linked || m.IsSkipped():
		return rollout.Skip
	case m.awaitsRelease():
		return rollout.ReplanSaved
	}
	return rollout.StepFacts{Plan: m.planKind(), Outdated: s.outdated[m.Key], Replan: s.replan && !m.Replanned}.NextStep()
}

// Needed returns the selected stacks and the stacks that must be applied before them, without any skipped
// stack. A nil selection stands for all stacks.
func (members Members) Needed(selected []string) []*Member {
	return slices.DeleteFunc(members.withPredecessors(selected), (*Member).IsSkipped)
}

func (members Members) withPredecessors(selected []string) []*Member {
	if selected == nil {
		return members.ownMembers()
	}
	needed := members.dependenciesOf(selected)
	for _, key := range selected {
		needed[key] = true
	}
	return slices.DeleteFunc(members.ownMembers(), func(m *Member) bool { return !needed[m.Key] })
}

// dueStacks returns the stacks of the apply in progress that can take their next step, and counts those that are running.
func (r *Rollout) dueStacks(steps remoteSteps) (due []*Member, running int) {
	if r.Selected == nil {
		return nil, 0
	}
	needed := r.Members.Needed(r.Selected)
	running = len(keysOf(needed, (*Member).isRunning))
	if r.Stale || slices.ContainsFunc(needed, (*Member).hasFailed) {
		return nil, running
	}

	awaited := r.awaitedReaders()
	unfinished := map[string]bool{}
	// Include skipped stacks, because they still order the stacks before and after them.
	for _, m := range r.Members.withPredecessors(r.Selected) {
		switch {
		case slices.ContainsFunc(r.Members.listPredecessors(m), func(key string) bool { return unfinished[key] }):
			unfinished[m.Key] = true
		case m.IsSkipped():
		// The stack cannot drop its moved objects until their destination stacks are applied. Count it as finished for
		// now, because a destination may depend on it.
		case m.awaitsRelease() && !r.Members.mayRelease(m):
		case !m.Status.Good(), len(awaited[m.Key]) > 0:
			unfinished[m.Key] = true
		case steps.of(m) != rollout.Skip && slices.Contains(r.Selected, m.Key):
			unfinished[m.Key] = true
			due = append(due, m)
		}
	}
	return due, running
}

// NextApplies returns the stacks to plan again and to apply, once their dependencies are done.
// Nothing starts after a failure that [Rollout.HoldAfterFailures] has not set aside, or after a replan has exceeded its preview.
func (r *Rollout) NextApplies() (replan, apply []*Member) {
	steps := r.applySteps()
	due, running := r.dueStacks(steps)
	for _, m := range due {
		switch {
		case running+len(replan)+len(apply) >= r.Rules.MaxParallel:
			return replan, apply
		case r.Members.sharesState(m, slices.Concat(replan, apply)):
		case steps.of(m) == rollout.ApplySaved:
			apply = append(apply, m)
		default:
			replan = append(replan, m)
		}
	}
	return replan, apply
}

// Unapplied returns the keys of the stacks that an apply would act on.
func (r *Rollout) Unapplied() []string {
	steps := r.applySteps()
	return r.Members.matchingKeys(func(m *Member) bool { return steps.of(m) != rollout.Skip })
}

// Settle ends an apply that has nothing left to do, and derives the rollout's status, blockers and verdict.
func (r *Rollout) Settle() {
	r.HoldAfterFailures()
	if due, running := r.dueStacks(r.applySteps()); len(due)+running == 0 {
		r.Selected = nil
	}
	failsRollout := func(m *Member) bool { return m.hasFailed() && !m.IsSkipped() }
	// A pull request does not wait for the plans of its skipped stacks. A branch offers those of its held ones.
	isAwaited := func(m *Member) bool {
		return m.Is(v1.StackPending, v1.StackPlanning) && (!m.IsSkipped() || r.Kind == v1.RolloutPush)
	}
	switch {
	case r.Retired():
	case r.Selected != nil || len(r.Keys(api.StackApplying)) > 0:
		r.Status = v1.RolloutApplying
	case slices.ContainsFunc(r.Members, isAwaited) || r.AwaitsBasePlans():
		r.Status = v1.RolloutPlanning
	case r.Error != "" || r.breaksPolicies() || slices.ContainsFunc(r.Members, failsRollout):
		r.Status = v1.RolloutFailed
	case r.Applies > 0 && len(r.Unapplied()) == 0:
		r.Status = v1.RolloutApplied
	default:
		r.Status = v1.RolloutPlanned
	}
	r.noteHolds()
	r.Cost = r.Members.totalCost()
	r.Blockers = r.listWaits()
	if r.Appliable() && !r.Stale && !r.Busy() {
		r.Blockers = slices.Concat(r.StackRefusals(), r.ReaderRefusals(r.Members.ApplicableKeys(), nil), r.operationBlockers(), r.skipBlockers())
		if r.needsReview() {
			r.Blockers = slices.Concat(r.Reviews, r.Blockers)
		}
	}
	r.Verdict, r.NextStep = r.decideVerdict()
	if r.PlanOnly && r.Kind == v1.RolloutPullRequest && !r.Busy() {
		r.NextStep = "Assize only plans this repository. Use your other tool to apply it."
	}
	if denied := r.Members.listDeniedPreviews(); len(denied) > 0 && r.Appliable() && r.Status == v1.RolloutPlanned {
		r.Verdict += "; " + countStacks(denied) + " will need an override"
	}
	if removal := r.DescribeRemoval(); removal != "" && !r.Busy() && !r.Retired() && !r.showsOnlyRemoval() {
		r.Verdict += "; " + removal
	}
	if r.IsPaused() {
		r.Verdict += "; applies are paused"
	}
	if len(r.ChangesRequestedBy) > 0 && !r.Retired() {
		r.Verdict += "; changes requested"
	}
	if skipped := r.Members.SkippedKeys(); len(skipped) > 0 && r.Kind == v1.RolloutPush {
		r.Verdict += "; " + countStacks(skipped) + " held"
	} else if len(skipped) > 0 {
		r.Verdict += "; " + countStacks(skipped) + " skipped"
	}
}

// needsReview reports whether missing reviews matter: they hold back an apply, or the merge of a change that needs no apply.
func (r *Rollout) needsReview() bool {
	if len(r.Unapplied()) > 0 || r.Repair || r.proposesPolicies() {
		return true
	}
	return r.Kind != v1.RolloutPush && !r.isMerged() && len(r.Members.SkippedKeys())+len(r.Lowered) > 0
}

// sharesState reports whether a running or starting stack has the same state as m. Such stacks are applied one
// at a time, so that the later plan is refused as stale even if the backend has no state lock.
func (members Members) sharesState(m *Member, starting []*Member) bool {
	return m.State.ID != "" && slices.ContainsFunc(members, func(other *Member) bool {
		sameState := other != m && other.State.Address() == m.State.Address()
		return sameState && (other.isRunning() || slices.Contains(starting, other))
	})
}

// IsReplan reports whether a stack's next plan is part of an apply.
func (r *Rollout) IsReplan(m *Member) bool { return !m.Is(v1.StackPending) && r.Selected != nil }
