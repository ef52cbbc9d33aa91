//go:build integration

package pullrequest_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/support/problem"
)

// requestPlan asks for a plan of a stack on the default branch, as its page does.
func (w *world) requestPlan(token, key string, o api.Operation) error {
	who, err := w.control.Authenticate(w.t.Context(), token)
	w.must(err)
	g, err := w.control.RepositoryGraph(w.t.Context(), who, w.repository, "")
	w.must(err)
	for _, k := range g.Stacks {
		if k.Key == key {
			_, err := w.control.PlanDefaultBranch(w.t.Context(), who, k.Stack, o, time.Minute)
			return err
		}
	}
	w.t.Fatalf("no stack %s", key)
	return nil
}

// checkAuthorCannotApprove leaves the stack dns with a rule that its requester cannot meet.
func (w *world) checkAuthorCannotApprove(author, other, tip string) {
	ctx := w.t.Context()
	who, err := w.control.Authenticate(ctx, author)
	w.must(err)
	w.must(w.requestPlan(author, "dns", api.Operation{Destroy: true}))
	r := w.awaitPushRollout(tip, forge.Pending, "Unapplied changes in 1 stack")
	w.must(w.control.ChangeRunSettings(ctx, who, r.Stacks[0].Stack, &gate.ApprovalRequirement{Required: 1, NoSelfApproval: true}, func(*run.Settings) {}))
	if err := w.control.ApproveRollout(ctx, who, r.ID); err == nil || !strings.Contains(err.Error(), "your own run") {
		w.t.Errorf("the author's approval: %v", err)
	}

	// Planning again adds an author, and keeps the one who asked for the destroy.
	second, err := w.control.Authenticate(ctx, other)
	w.must(err)
	w.must(w.control.RerunRollout(ctx, second, r.ID))
	w.waitUntil("a new rollout", func() (any, bool) {
		latest := w.pushRollouts()[0]
		return latest, latest.ID != r.ID
	})
	x, err := w.control.Run(ctx, who, w.awaitPushRollout(tip, forge.Pending, "Unapplied changes in 1 stack").Stacks[0].Run)
	w.must(err)
	if x.Creator.ID != second.ID || !slices.Contains(x.Authors, who.ID) || !slices.Contains(x.Authors, second.ID) {
		w.t.Errorf("got the creator %v and the authors %v", x.Creator, x.Authors)
	}
}

func TestRequestedPlansOfTheDefaultBranch(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "tool: tofu\n"}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	w.awaitIdle()
	admin, carl, tip, destroy := w.server.Token, w.newUser("carl", "applier"), w.Tip(), api.Operation{Destroy: true}
	if err := w.requestPlan(carl, "dns", destroy); problem.Code(err) != api.Forbidden {
		t.Fatalf("an applier's destroy: %v", err)
	}
	if err := w.requestPlan(admin, "dns", api.Operation{Replace: []string{"not an address"}}); problem.Code(err) != api.Invalid {
		t.Fatalf("an invalid address: %v", err)
	}

	apply := func(requester string, o api.Operation) api.Summary {
		w.must(w.requestPlan(requester, "dns", o))
		r := w.awaitPushRollout(tip, forge.Pending, "Unapplied changes in 1 stack")
		w.rolloutCommand(admin, "apply "+r.ID, 3, "have 0")
		w.rolloutCommand(carl, "approve "+r.ID, 0)
		if o.Destroy {
			who, err := w.control.Authenticate(t.Context(), admin)
			w.must(err)
			w.must(w.control.ChangeRunSettings(t.Context(), who, r.Stacks[0].Stack, nil, func(s *run.Settings) { s.AllowDestroyPlan = false }))
			w.rolloutCommand(admin, "apply "+r.ID, 3, "no longer allows destroy plans", "--allow-destroy")
			w.must(w.control.ChangeRunSettings(t.Context(), who, r.Stacks[0].Stack, nil, func(s *run.Settings) { s.AllowDestroyPlan = true }))
		}
		w.rolloutCommand(admin, "apply "+r.ID, 0, "Applied 1 stack")
		if r := w.awaitPushRollout(tip, forge.Success, "Applied"); r.Status != v1.RolloutApplied || len(r.Blockers) > 0 {
			t.Fatalf("got %+v", r)
		}
		return *r.Stacks[0].Summary
	}
	if got := apply(carl, api.Operation{}); got.Create != 1 {
		t.Errorf("the plan: %+v", got)
	}

	w.must(w.requestPlan(admin, "dns", api.Operation{Replace: []string{"terraform_data.x"}}))
	if r := w.awaitPushRollout(tip, forge.Pending, "Unapplied changes in 1 stack"); r.Stacks[0].Summary.Replace != 1 {
		t.Fatalf("the replace: %+v", r.Stacks)
	}
	tip = w.Commit("main", files{"README.md": "text"})
	if r := w.awaitPushRollout(tip, forge.Success, "Nothing to apply"); !strings.Contains(strings.Join(r.Warnings, ""), "withdrawn") {
		t.Fatalf("after a push: %+v", r)
	}

	w.checkAuthorCannotApprove(admin, carl, tip)
	if got := apply(admin, destroy); got.Destroy != 1 || got.Create != 0 {
		t.Errorf("the destroy: %+v", got)
	}
	w.must(w.requestPlan(admin, "net", destroy))
	if r := w.pushRollouts()[0]; r.Error != "" {
		t.Errorf("a dependent that was never applied blocks the destroy: %+v", r)
	}
	w.must(w.requestPlan(carl, "net", api.Operation{}))
	w.awaitPushRollout(tip, forge.Pending, "Unapplied changes in 1 stack")
}
