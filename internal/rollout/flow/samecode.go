package flow

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// This file carries approvals over a push (docs/reference/pull-requests.md#keep-approvals-after-a-push).

// sameCode holds the comparison of a head with the approved ones, each merged into the base.
type sameCode struct {
	Head    string              `json:"head"`
	Rollout string              `json:"rollout"`
	Base    string              `json:"base,omitempty"`
	Keys    map[string][]string `json:"keys,omitempty"`   // of the unchanged stacks, by approved head; [allStacks] if no file differs
	Counts  bool                `json:"counts,omitempty"` // apply.keep_approvals, as it was before any merge
}

// listHeads returns the commits whose approvals can count for a stack.
func (r *Record) listHeads(key string) []string {
	if !r.SameCode.Counts {
		return []string{r.PullRequest.Head}
	}
	return r.SameCode.listHeads(r.PullRequest.Head, key)
}

func (c sameCode) listHeads(head, key string) []string {
	heads := []string{head}
	for _, approved := range slices.Sorted(maps.Keys(c.Keys)) {
		same := slices.Contains(c.Keys[approved], key) || slices.Contains(c.Keys[approved], allStacks)
		if same && c.Head == head {
			heads = append(heads, approved)
		}
	}
	return heads
}

// ListApprovedHeads returns the earlier heads that the driver must compare with the rollout's, for [Reviews.ObserveCode].
func (rv Reviews) ListApprovedHeads(reviews []forge.Review) (heads []string) {
	st := rv.state
	r := st.Rollout
	if !st.PullRequest.Open || r.Stale || r.Error != "" {
		return nil
	}
	if st.SameCode.Rollout != r.ID {
		st.SameCode = sameCode{Head: r.Head, Rollout: r.ID}
	}
	if st.SameCode.Base != st.PushedTip() { // the base may have caught up with a difference, or ended a conflict
		st.SameCode.Base = st.PushedTip()
		maps.DeleteFunc(st.SameCode.Keys, func(_ string, same []string) bool {
			return !slices.Contains(same, allStacks) && len(same) < max(1, len(r.Members))
		})
	}
	st.SameCode.Counts = r.Rules.KeepApprovals

	for _, e := range st.Ledger.Standing(reviews) {
		if _, compared := st.SameCode.Keys[e.Head]; !compared && !e.IsVoid() && e.Head != r.Head {
			heads = append(heads, e.Head)
		}
	}
	return rollout.Union(heads, nil)
}

// A CodeChange is the difference between approved code and the current one. The zero value means that it is unknown.
type CodeChange struct {
	None     bool
	Stacks   []api.Stack // the stacks that were compared, which excludes deleted and renamed ones
	Affected []*remote.Member
	HasData  bool // a file differs that is neither configuration nor Markdown
}

// listUnchanged returns the keys of the members whose inputs are certainly the same.
func (c CodeChange) listUnchanged(members []*remote.Member) (keys []string) {
	affected := remote.Rollout{Members: c.Affected}
	for _, m := range members {
		compared := slices.ContainsFunc(c.Stacks, func(s api.Stack) bool { return s.Key == m.Key })
		mayReadChange := !m.KnowsFiles || m.MayReadFiles && c.HasData
		if compared && !mayReadChange && affected.Member(m.Key) == nil {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// ObserveCode notes the stacks whose code an approved head has too.
func (rv Reviews) ObserveCode(approved string, change CodeChange) {
	st := rv.state
	same := change.listUnchanged(st.Rollout.Members)
	if change.None {
		same = []string{allStacks}
	}
	st.SameCode.Keys = maps.Collect(maps.All(st.SameCode.Keys))
	st.SameCode.Keys[approved] = same
}

// suggestKeeping completes the hint for a missing approval, if apply.keep_approvals would have saved a review.
func (rv Reviews) suggestKeeping() string {
	st := rv.state
	if st.SameCode.Counts || !st.PullRequest.Open {
		return ""
	}
	for _, e := range st.review.standing {
		isLost := func(m *remote.Member) bool {
			return !e.Covers(describePlan(m, st.SameCode.listHeads(st.PullRequest.Head, m.Key)))
		}
		if len(st.SameCode.Keys[e.Head]) > 0 && !slices.ContainsFunc(st.Rollout.Members, isLost) {
			return "; the push changed neither the stacks nor their plans, so `apply.keep_approvals` would have kept the approval"
		}
	}
	return ""
}
