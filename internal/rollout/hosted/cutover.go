package hosted

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/support/problem"
)

// awaitedReaders maps each stack that destroys objects or removes outputs to the stacks that used to read it
// and must be applied first; see [rollout.CutoverFacts.AwaitedReaders].
func (r *Rollout) awaitedReaders() map[string][]string {
	former := maps.Collect(maps.All(r.PendingCutovers))
	for _, m := range r.Members {
		if len(m.FormerDependencies) > 0 {
			former[m.Key] = slices.Concat(former[m.Key], m.FormerDependencies)
		}
	}
	return rollout.CutoverFacts{FormerDependencies: former, HasLeft: r.Members.isDone, HasLosses: r.Members.hasLosses, Predecessors: r.Members.predecessorsOf}.AwaitedReaders()
}

func (members Members) isDone(key string) bool {
	m := members.Find(key)
	return m != nil && m.Is(api.StackApplied, api.StackUnchanged)
}

func (members Members) hasLosses(key string) bool {
	m := members.Find(key)
	if m == nil || !m.HasPlan() {
		return false
	}
	return m.Ties.RemovesOutputs || m.PlansDestroy()
}

func (members Members) predecessorsOf(key string) []string {
	if m := members.Find(key); m != nil {
		return m.predecessors()
	}
	return nil
}

// NoteCutovers adds a warning for each stack that is applied after the stacks that used to read it, because
// the waves do not show that order.
func (r *Rollout) NoteCutovers() {
	awaited := r.awaitedReaders()
	for _, key := range slices.Sorted(maps.Keys(awaited)) {
		r.Warn(problem.Notice{Code: rollout.Cutover, Subject: key, Stacks: append([]string{key}, awaited[key]...), Message: rollout.DescribeCutover(key, awaited[key])})
	}
}

// formerReaderHint tells the user how to continue after a [rollout.FormerReader] violation. The keys in v have
// already passed through hintKey.
func (r *Rollout) formerReaderHint(v rollout.Violation, reader *Member) string {
	skip := "to leave " + v.Stack + " until after the merge, comment: assize skip " + v.Stack + " --reason TEXT"
	switch {
	case reader == nil:
		return "apply the base branch's change of " + v.Others[0] + " first, or comment: assize plan " + v.Others[0]
	case reader.Linked:
		return skip
	case reader.IsSkipped():
		return "withdraw the skip with assize reset; or, " + skip
	}
	return "name " + v.Others[0] + " too"
}
