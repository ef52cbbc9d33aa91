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
func (rv *Reviews) listHeads(head, key string) []string {
	if !rv.SameCode.Counts {
		return []string{head}
	}
	return rv.SameCode.listHeads(head, key)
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

// ListApprovedHeads returns the earlier heads that the driver must compare with the rollout's, for [State.ObserveCode].
func (rv *Reviews) ListApprovedHeads(r *remote.Rollout, pr forge.PullRequest, baseTip string, reviews []forge.Review) (heads []string) {
	if !pr.Open || r.Stale || r.Error != "" {
		return nil
	}
	if rv.SameCode.Rollout != r.ID {
		rv.SameCode = sameCode{Head: r.Head, Rollout: r.ID}
	}
	if rv.SameCode.Base != baseTip { // the base may have caught up with a difference, or ended a conflict
		rv.SameCode.Base = baseTip
		maps.DeleteFunc(rv.SameCode.Keys, func(_ string, same []string) bool {
			return !slices.Contains(same, allStacks) && len(same) < max(1, len(r.Members))
		})
	}
	rv.SameCode.Counts = r.Rules.KeepApprovals

	for _, e := range rv.Ledger.Standing(reviews) {
		if _, compared := rv.SameCode.Keys[e.Head]; !compared && !e.IsVoid() && e.Head != r.Head {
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
func (rv *Reviews) ObserveCode(r *remote.Rollout, approved string, change CodeChange) {
	same := change.listUnchanged(r.Members)
	if change.None {
		same = []string{allStacks}
	}
	rv.SameCode.Keys = maps.Collect(maps.All(rv.SameCode.Keys))
	rv.SameCode.Keys[approved] = same
}

// suggestKeeping completes the hint for a missing approval, if apply.keep_approvals would have saved a review.
func (rv *Reviews) suggestKeeping(r *remote.Rollout, pr forge.PullRequest) string {
	if rv.SameCode.Counts || !pr.Open {
		return ""
	}
	for _, e := range rv.counted.standing {
		isLost := func(m *remote.Member) bool {
			return !e.Covers(describePlan(m, rv.SameCode.listHeads(pr.Head, m.Key)))
		}
		if len(rv.SameCode.Keys[e.Head]) > 0 && !slices.ContainsFunc(r.Members, isLost) {
			return "; the push changed neither the stacks nor their plans, so `apply.keep_approvals` would have kept the approval"
		}
	}
	return ""
}
