package rollout

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// chainGraph returns a graph in which app depends on net.
func chainGraph(t *testing.T) (g stack.Graph, net, app stack.Key) {
	t.Helper()
	net, app = stack.Key{Path: "net"}, stack.Key{Path: "app"}
	g, err := stack.Build(stack.Scanned{Stacks: []stack.Stack{{Key: net}, {Key: app, DependsOn: []string{"net"}}}})
	if err != nil {
		t.Fatal(err)
	}
	return g, net, app
}

func TestQueue(t *testing.T) {
	t.Parallel()
	g, net, app := chainGraph(t)
	for _, tc := range []struct {
		kind   api.RolloutKind
		first  stack.Key
		status api.StackStatus
		want   Action
	}{
		{kind: api.RolloutApply, first: net, status: api.StackApplied, want: Action{Stack: app}},
		{kind: api.RolloutApply, first: net, status: api.StackApplying, want: Action{Stack: app, BlockedBy: "net"}},
		{kind: api.RolloutApply, first: net, status: api.StackSkipped, want: Action{Stack: app, Skip: true}},
		{kind: api.RolloutDestroy, first: app, status: api.StackApplied, want: Action{Stack: net}},
		{kind: api.RolloutDestroy, first: app, status: api.StackRefused, want: Action{Stack: net, BlockedBy: "app"}},
	} {
		q := NewQueue(NewSchedule(g, tc.kind, []stack.Key{app, net}))
		first, _ := q.Next()
		if early, ok := q.Next(); ok || first != (Action{Stack: tc.first}) {
			t.Errorf("%+v: began with %+v and %+v", tc, first, early)
		}
		q.Finish(tc.first, tc.status)
		if got, _ := q.Next(); got != tc.want {
			t.Errorf("%+v: got %+v", tc, got)
		}
	}
}

func TestNextStep(t *testing.T) {
	t.Parallel()
	g, _, app := chainGraph(t)
	saved := func(id string, b api.Binding) *api.Warrant { return &api.Warrant{Run: id, Binding: b} }
	before, after := api.Binding{Rollout: "this"}, api.Binding{Rollout: "this", RolloutVersion: 1}
	planned := api.StackResult{Status: api.StackPlanned, Run: "1"}
	previewed := api.StackResult{Status: api.StackConditional, Run: "1", Upstream: []string{"net"}}
	deferred := api.StackResult{Status: api.StackDeferred, Upstream: []string{"net"}, Deferred: &api.DeferredPlan{}}
	for name, tc := range map[string]struct {
		net   api.StackStatus
		app   api.StackResult
		saved *api.Warrant
		want  Step
		code  api.Code
	}{
		"upstream unchanged": {net: api.StackUnchanged, app: planned, saved: saved("1", before), want: ApplySaved, code: ""},
		"upstream applied":   {net: api.StackApplied, app: planned, saved: saved("1", before), want: ReplanSaved, code: ""},
		"planned afterwards": {net: api.StackApplied, app: planned, saved: saved("2", after), want: ApplySaved, code: ""},
		"planned elsewhere": {
			net:   api.StackApplied,
			app:   planned,
			saved: saved("2", api.Binding{Rollout: "other", RolloutVersion: 9}),
			want:  ReplanSaved,
			code:  "",
		},
		"upstream failed":    {net: api.StackFailed, app: planned, saved: saved("1", before), want: Skip, code: api.Conflict},
		"preview":            {net: api.StackApplied, app: previewed, want: ReplanPreview, code: ""},
		"preview too early":  {net: api.StackPlanned, app: previewed, want: Skip, code: api.Stale},
		"deferred":           {net: api.StackApplied, app: deferred, want: PlanDeferred, code: ""},
		"deferred too early": {net: api.StackPlanned, app: deferred, want: Skip, code: api.Stale},
		"already applied":    {net: api.StackApplied, app: api.StackResult{Status: api.StackApplied}, want: Skip, code: ""},
		"killed apply":       {net: api.StackApplied, app: api.StackResult{Status: api.StackApplying}, want: Skip, code: api.Unavailable},
		"killed replan":      {net: api.StackApplied, app: planned, saved: saved("2", api.Binding{Mode: "apply"}), want: Skip, code: api.Stale},
		"leftover plan": {
			net:   api.StackUnchanged,
			app:   api.StackResult{Status: api.StackSkipped},
			saved: saved("0", api.Binding{}),
			want:  Skip,
			code:  api.Conflict,
		},
		"wrong direction": {
			net:   api.StackUnchanged,
			app:   planned,
			saved: saved("2", api.Binding{Flags: []string{"-destroy"}}),
			want:  Skip,
			code:  api.Stale,
		},
	} {
		r := api.Rollout{ID: "this", Kind: api.RolloutPlan}
		tc.app.Stack = "app"
		upstream := api.StackResult{Stack: "net", Status: tc.net}
		Merge(&r, upstream, tc.app, upstream) // a repeated result is not another apply
		step, err := NextStep(g, &r, app, tc.saved, false)
		if step != tc.want || (err == nil) != (tc.code == "") || err != nil && problem.Code(err) != tc.code {
			t.Errorf("%s: step %d, error %v", name, step, err)
		}
	}
}
