package checkout

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The rollout has applied net, which is then planned again alone.
func TestLaterPlanOfAFinishedStack(t *testing.T) {
	t.Parallel()
	net := stack.Key{Path: "net"}
	for _, tc := range []struct {
		name    string
		flags   []string
		leftOut bool // by an apply without arguments, which only names the plan
	}{
		{name: "complete"},
		{name: "with a replacement", flags: []string{"-replace=a.b"}},
		{name: "targeted", flags: []string{"-target=a.b"}, leftOut: true},
		{name: "refresh-only", flags: []string{"-refresh-only"}, leftOut: true},
		{name: "destroy", flags: []string{"-destroy"}, leftOut: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, nil)
			c.planRollout(api.RolloutPlan, api.Summary{Create: 1}, "net")
			c.markApplied("net")
			if c.Unfinished(net) {
				t.Fatal("the applied stack has work left")
			}

			c.savePlan("net", api.Summary{Update: 1}, tc.flags...)
			if unfinished, since := c.Unfinished(net), c.PlannedSince(); unfinished == tc.leftOut || (len(since) == 1) != tc.leftOut {
				t.Errorf("unfinished: %t; planned since: %v", unfinished, since)
			}
			if again := PlannedAgain(c.Repository.Config, c.record.state); fmt.Sprint(again) != "[net]" {
				t.Errorf("the status would list a newer plan for %v", again)
			}
			_, err := c.Resume([]string{"net"})
			c.check(err)
			if !c.Unfinished(net) {
				t.Error("an apply that names the stack leaves its plan out")
			}
		})
	}
}

// The rollout has a plan for net, and a preview of app. A policy then denies a separate plan of app.
// The test is not parallel, because another test's child process could briefly inherit the record's lock.
func TestSeparateDenialHoldsUpstream(t *testing.T) {
	c := newCheckout(t, nil)
	c.planRollout(api.RolloutPlan, api.Summary{Update: 1}, "net")
	c.check(c.record.putResult(api.StackResult{Stack: "app", Status: api.StackConditional, Upstream: []string{"net"}}))
	c.Close()

	c.open("app").holdUpstreamsAlone()
	last, err := LastRollout(c.Repository.Config)
	c.check(err)
	if want := map[string][]string{"app": {"net"}}; !reflect.DeepEqual(last.FailedPreviews, want) {
		t.Errorf("failed previews: got %v, want %v", last.FailedPreviews, want)
	}
}

// The rollout has plans for app and db. One stack is then planned alone, and the rollout is discarded.
func TestDiscardKeepsSeparatePlans(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name      string
		kind      api.RolloutKind
		applied   bool // app, before the later plan
		later     string
		flags     []string
		remaining string
	}{
		{name: "a stack outside the rollout", kind: api.RolloutPlan, later: "net", remaining: "[net]"},
		{name: "a plan that replaces the rollout's", kind: api.RolloutPlan, later: "app", remaining: "[]"},
		{name: "a finished stack", kind: api.RolloutPlan, applied: true, later: "app", remaining: "[app]"},
		{name: "a destroy in an ordinary rollout", kind: api.RolloutPlan, later: "app", flags: []string{"-destroy"}, remaining: "[app]"},
		{name: "an ordinary plan in a destroy", kind: api.RolloutDestroy, later: "app", remaining: "[app]"},
		{name: "a destroy that replaces the rollout's", kind: api.RolloutDestroy, later: "app", flags: []string{"-destroy"}, remaining: "[]"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, nil)
			c.planRollout(tc.kind, api.Summary{Update: 1}, "app", "db")
			if tc.applied {
				c.markApplied("app")
			}
			c.savePlan(tc.later, api.Summary{Update: 1}, tc.flags...)

			discarded, err := c.DiscardPending()
			c.check(err)
			inRollout, alone := Unapplied(c.Repository)
			if !discarded.Rollout || len(inRollout) > 0 || fmt.Sprint(alone) != tc.remaining {
				t.Errorf("discarded %+v; %v remain in the rollout, and %v alone", discarded, inRollout, alone)
			}
		})
	}
}

// A destroy has plans for app and db. An ordinary plan of either abandons it.
func TestAbandonedDestroy(t *testing.T) {
	t.Parallel()
	var none api.Summary
	applyOrdinaryPlan := func(c *checkout) {
		c.markApplied("db")
		c.check(c.record.setKept(stack.Key{Path: "db"}, true))
	}
	for _, tc := range []struct {
		name                string
		then                func(*checkout)
		ordinary, replanned string
	}{
		{name: "nothing", then: func(*checkout) {}, replanned: "[]"},
		{name: "an ordinary plan of another stack", then: func(c *checkout) { c.savePlan("net", none) }, replanned: "[]"},
		{name: "a new destroy plan", then: func(c *checkout) { c.savePlan("db", none, "-destroy") }, replanned: "[]"},
		{name: "a finished destroy", then: func(c *checkout) { c.markApplied("db") }, replanned: "[]"},
		{name: "a saved ordinary plan", then: func(c *checkout) { c.savePlan("db", none) }, ordinary: "db", replanned: "[]"},
		{name: "an applied ordinary plan", then: applyOrdinaryPlan, ordinary: "db", replanned: "[]"},
		{name: "a destroy plan after the applied one", replanned: "[db]", then: func(c *checkout) {
			applyOrdinaryPlan(c)
			c.savePlan("db", none, "-destroy")
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, nil)
			c.planRollout(api.RolloutDestroy, api.Summary{Destroy: 1}, "app", "db")
			tc.then(c)
			if ordinary, replanned := c.findOrdinaryPlan(); ordinary != tc.ordinary || fmt.Sprint(replanned) != tc.replanned {
				t.Errorf("%q has an ordinary plan, and %v are planned for the destroy again", ordinary, replanned)
			}
		})
	}
}

func TestDestroyNeedsOneWorkspace(t *testing.T) {
	t.Parallel()
	const selected = "db/.terraform/environment"
	for _, tc := range []struct {
		name    string
		files   map[string]string
		environ []string
		want    string
	}{
		{name: "none is selected"},
		{name: "one directory has selected another", files: map[string]string{selected: "review"},
			want: `app has selected the workspace "default", and db has selected "review"`},
		{name: "the environment selects one for all", files: map[string]string{selected: "review"}, environ: []string{"TF_WORKSPACE=prod"}},
		{name: "a stack's settings select its own", files: map[string]string{"db/.assize.yaml": "workspace: review"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, tc.files, tc.environ...)
			err := c.checkOneWorkspace(c.Repository.Keys())
			if (err == nil) != (tc.want == "") || err != nil && (err.Error() != tc.want || !strings.Contains(problem.Hint(err), "TF_WORKSPACE")) {
				t.Errorf("got %v with the hint %q, want %q", err, problem.Hint(err), tc.want)
			}
		})
	}
}
