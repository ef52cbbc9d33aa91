//go:build integration

package gitlab

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

func TestOwnApproval(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	merger := w.Client.(forge.AutoMerger)
	pr, err := w.PullRequest(ctx, 1)
	check(t, err)
	foresee := func() forge.MergeOutlook {
		status, err := w.MergeStatus(ctx, pr)
		check(t, err)
		outlook, err := merger.ForeseeMerge(ctx, pr, "squash", status)
		check(t, err)
		return outlook
	}

	for _, tt := range []struct {
		required int
		resets   bool
		want     string
	}{
		{required: 2, resets: true, want: forge.SeveralApprovals},
		{required: 1, want: forge.KeepsApprovals},
		{required: 1, resets: true},
	} {
		w.project.RequiredApprovals = tt.required
		w.project.ResetApprovals = tt.resets
		if got := foresee(); got.NoApproval != tt.want || got.Account != "assize" || len(got.Unmet) != 1 || got.Unmet[0] != got.Approval {
			t.Errorf("%+v: got %+v", tt, got)
		}
	}

	if merger.Approve(ctx, forge.PullRequest{Number: 1, Head: "another"}, "") == nil {
		t.Error("a commit that is not the head was approved")
	}
	check(t, merger.Approve(ctx, pr, ""))
	if got := foresee(); len(got.Unmet) > 0 {
		t.Errorf("after the approval: %+v", got)
	}
	for range 2 {
		check(t, merger.WithdrawApproval(ctx, 1, ""))
	}
	if got := foresee(); got.Approval == "" {
		t.Errorf("after the withdrawal: %+v", got)
	}
}
