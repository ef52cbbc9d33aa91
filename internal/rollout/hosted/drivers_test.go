package hosted

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

// A scenario is the planned stacks a to d, in which c depends on a, and d on c.
type scenario struct {
	planned []api.StackStatus
	fails   string // the stack whose apply fails
	replan  bool   // apply.from_plan is false

	steps string // the steps that are taken, in order
}

func scenarioStacks() []v1.RolloutStack {
	return []v1.RolloutStack{{Key: "a"}, {Key: "b"}, {Key: "c", Wave: 1, After: []string{"a"}}, {Key: "d", Wave: 2, After: []string{"c"}}}
}

// outcomeAfter returns a stack's status after a step. A plan without changes stays so.
func (s scenario) outcomeAfter(key string, was api.StackStatus) api.StackStatus {
	switch {
	case key == s.fails:
		return api.StackFailed
	case was == api.StackUnchanged:
		return was
	}
	return api.StackApplied
}

func describeStep(key string, step rollout.Step) string {
	return key + ":" + map[rollout.Step]string{rollout.ApplySaved: "apply", rollout.ReplanSaved: "replan", rollout.ReplanPreview: "replan", rollout.PlanDeferred: "plan"}[step]
}

func (s scenario) runInCheckout(t *testing.T) (taken []string) {
	var scanned stack.Scanned
	var keys []stack.Key
	record, warrants := api.Rollout{ID: "this", Kind: api.RolloutPlan}, map[string]*api.Warrant{}
	for i, planned := range scenarioStacks() {
		keys = append(keys, stack.Key{Path: planned.Key})
		scanned.Stacks = append(scanned.Stacks, stack.Stack{Key: keys[i], DependsOn: planned.After})
		result := api.StackResult{Stack: planned.Key, Status: s.planned[i], Run: "1"}
		switch result.Status {
		case api.StackConditional:
			result.Upstream = planned.After
		case api.StackDeferred:
			result.Upstream, result.Deferred = planned.After, &api.DeferredPlan{}
		default:
			warrants[planned.Key] = &api.Warrant{Run: "1", Binding: api.Binding{Rollout: "this"}}
		}
		rollout.Put(&record, result)
	}
	g, err := stack.Build(scanned)
	if err != nil {
		t.Fatal(err)
	}
	queue := rollout.NewQueue(rollout.NewSchedule(g, api.RolloutApply, keys))
	for action, ok := queue.Next(); ok; action, ok = queue.Next() {
		result := rollout.Find(&record, action.Stack)
		if action.BlockedBy != "" {
			queue.Finish(action.Stack, api.StackBlocked)
			continue
		}
		step, err := rollout.NextStep(g, &record, action.Stack, warrants[result.Stack], s.replan)
		if err != nil {
			t.Fatal(err)
		}
		if step != rollout.Skip {
			taken, result.Status = append(taken, describeStep(result.Stack, step)), s.outcomeAfter(result.Stack, result.Status)
		}
		rollout.Put(&record, result)
		queue.Finish(action.Stack, result.Status)
	}
	return taken
}

func (s scenario) runInPullRequest() (taken []string) {
	r := &Rollout{Baseline: Baseline{Rules: Rules{MaxParallel: 1, Replan: s.replan}}}
	for i, planned := range scenarioStacks() {
		planned.Status = s.planned[i]
		r.Members = append(r.Members, &Member{RolloutStack: planned})
	}
	for r.Selected = r.Keys(); r.Selected != nil; r.Settle() {
		steps := r.applySteps()
		for _, m := range slices.Concat(r.NextApplies()) {
			taken = append(taken, describeStep(m.Key, steps.of(m)))
			m.Status, m.PlannedAt = s.outcomeAfter(m.Key, m.Status), r.Applies
			if m.Is(api.StackApplied) {
				r.Applies++
				m.AppliedAt = r.Applies
			}
		}
	}
	return taken
}

func TestBothDriversTakeTheSameSteps(t *testing.T) {
	t.Parallel()
	const planned, unchanged, previewed, deferred = api.StackPlanned, api.StackUnchanged, api.StackConditional, api.StackDeferred
	type statuses = []api.StackStatus
	for name, s := range map[string]scenario{
		"nothing to do":       {planned: statuses{unchanged, unchanged, unchanged, unchanged}},
		"saved plans":         {planned: statuses{unchanged, planned, unchanged, planned}, steps: "b:apply d:apply"},
		"outdated plans":      {planned: statuses{planned, planned, planned, planned}, steps: "a:apply b:apply c:replan d:replan"},
		"outdated empty plan": {planned: statuses{planned, unchanged, unchanged, planned}, steps: "a:apply c:replan d:replan"},
		"previews":            {planned: statuses{planned, unchanged, previewed, previewed}, steps: "a:apply c:replan d:replan"},
		"deferred":            {planned: statuses{planned, unchanged, deferred, deferred}, steps: "a:apply c:plan d:plan"},
		"from_plan is false":  {planned: statuses{unchanged, planned, unchanged, unchanged}, replan: true, steps: "b:replan"},
		"a dependency fails": {planned: statuses{planned, planned, planned, planned}, fails: "a",
			steps: "a:apply b:apply"},
		"an independent stack fails": {planned: statuses{planned, planned, planned, planned}, fails: "b",
			steps: "a:apply b:apply c:replan d:replan"},
	} {
		if got := strings.Join(s.runInCheckout(t), " "); got != s.steps {
			t.Errorf("%s, in a checkout: got %q, want %q", name, got, s.steps)
		}
		if got := strings.Join(s.runInPullRequest(), " "); got != s.steps {
			t.Errorf("%s, in a pull request: got %q, want %q", name, got, s.steps)
		}
	}
}
