package flow

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func TestRuleJudgesOnlyCurrentPlans(t *testing.T) {
	newState := func() *State {
		st := &State{}
		st.ReadsForRule = true
		st.DefaultBranch = "main"
		st.PullRequest = forge.PullRequest{Open: true, Head: "head", Base: "main"}
		st.Rollout = &hosted.Rollout{}
		st.Rollout.Head = "head"
		return st
	}
	if !newState().CanJudgeHead() {
		t.Error("current plans are not judged")
	}
	for name, edit := range map[string]func(*State){
		"an unread base":    func(st *State) { st.ReadsForRule = false },
		"stale plans":       func(st *State) { st.Rollout.Stale = true },
		"an error":          func(st *State) { st.Rollout.Error = "failed" },
		"another head":      func(st *State) { st.PullRequest.Head = "newer" },
		"another base":      func(st *State) { st.PullRequest.Base = "release" },
		"a base that moved": func(st *State) { st.FetchedTip = "newer" },
	} {
		st := newState()
		edit(st)
		if st.CanJudgeHead() {
			t.Errorf("the plans are judged despite %s", name)
		}
	}
}

func TestRuleApprovalHoldsOnlyForTheMergedHead(t *testing.T) {
	for head, want := range map[string]bool{"approved": true, "newer": false} {
		st := &State{}
		st.PullRequest = forge.PullRequest{Merged: true, Head: head}
		st.ByRule = &ruleApproval{}
		st.ByRule.View.Head = "approved"
		if got := st.HasMergedRuleApproval(); got != want {
			t.Errorf("%s: got %t", head, got)
		}
	}
}
