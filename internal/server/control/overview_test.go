//go:build integration

package control_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
)

func TestWaitingForMe(t *testing.T) {
	w, ctx := newRunWorld(t), t.Context()
	applier, second, planner := w.newMember(t, "abe", identity.Applier), w.newMember(t, "bea", identity.Applier), w.newMember(t, "pat", identity.Planner)
	expect := func(when string, want map[identity.Principal]int) {
		t.Helper()
		for who, count := range want {
			overview, err := w.Overview(ctx, who, w.org, 10)
			w.must(err)
			if len(overview.Waiting) != count {
				t.Errorf("%s: %d runs wait for %s, want %d", when, len(overview.Waiting), who.Name, count)
			}
		}
	}
	w.must(w.ChangeRunSettings(ctx, w.owner, w.stack, &gate.ApprovalRequirement{Required: 2, NoSelfApproval: true}, func(*run.Settings) {}))
	id := w.startRun(run.Request{SavePlan: true, Source: run.FromCLI})
	w.runPlanPhases()
	expect("only planned", map[identity.Principal]int{w.owner: 1, applier: 0})

	w.must(w.CommentOnRun(ctx, w.owner, id, "Checkout of main at 1a2b3c4d"))
	w.must(w.ConfirmRun(ctx, w.owner, id, ""))
	expect("applied by its author", map[identity.Principal]int{w.owner: 0, applier: 1, planner: 0})
	if title := w.expectStage(id, run.StageNeedsApproval).Title(); title != "Checkout of main at 1a2b3c4d" {
		t.Errorf("got the title %q", title)
	}

	w.must(w.ApproveRun(ctx, applier, id, "", ""))
	w.executeSQL(t, `UPDATE runs SET record = record || '{"stage": "needs_override"}' WHERE id = $1`, id)
	expect("in need of an override too", map[identity.Principal]int{w.owner: 1, applier: 0, second: 1})
}
