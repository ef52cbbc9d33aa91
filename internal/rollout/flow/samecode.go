package flow

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file decides which approvals stay valid after a push (docs/reference/pull-requests.md#keep-approvals-after-a-push).

// sameCode stores which stacks have the same code in the pull request's current head as in each
// earlier, approved head. Both heads are merged into the base branch before they are compared.
type sameCode struct {
	Head    string              `json:"head"`
	Rollout string              `json:"rollout"`
	Base    string              `json:"base,omitempty"`
	Keys    map[string][]string `json:"keys,omitempty"`   // by approved head, the keys of the unchanged stacks; just [allStacks] if no file differs
	Counts  bool                `json:"counts,omitempty"` // the value of apply.keep_approvals while the pull request was open; if false, approvals of earlier heads do not count
}

// listHeads returns the commits whose approvals can count for a stack: the current head and,
// with apply.keep_approvals, the earlier heads in which the stack has the same code.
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

// ListApprovedHeads returns the earlier head commits that have an approval and have not been compared with the
// rollout's head yet. The caller compares each of them, and calls [Reviews.ObserveCode].
func (rv *Reviews) ListApprovedHeads(r *hosted.Rollout, pr forge.PullRequest, baseTip string, reviews []forge.Review) (heads []string) {
	if !pr.Open || r.Stale || r.Error != "" {
		return nil
	}
	if rv.SameCode.Rollout != r.ID {
		rv.SameCode = sameCode{Head: r.Head, Rollout: r.ID}
	}
	// If the base branch has a new commit, compare again each approved head that was found to differ from the current
	// head. The new commit may have removed the difference or a merge conflict.
	if rv.SameCode.Base != baseTip {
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

// A CodeChange is the difference between the code that was approved and the current code.
// The zero value means that the difference is unknown.
type CodeChange struct {
	None     bool
	Stacks   []api.Stack // the stacks that could be compared, which excludes deleted and renamed stacks
	Affected []*hosted.Member
	HasData  bool // a file other than configuration or Markdown differs, which a stack may read as data
}

// listUnchanged returns the keys of the members whose input files are certainly the same in the approved and the current code.
func (c CodeChange) listUnchanged(members []*hosted.Member) (keys []string) {
	affected := hosted.Rollout{Members: c.Affected}
	for _, m := range members {
		compared := slices.ContainsFunc(c.Stacks, func(s api.Stack) bool { return s.Key == m.Key })
		mayReadChange := !m.KnowsFiles || m.MayReadFiles && c.HasData
		if compared && !mayReadChange && affected.Member(m.Key) == nil {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// ObserveCode records which stacks have the same code in the rollout's head as in an earlier, approved head.
func (rv *Reviews) ObserveCode(r *hosted.Rollout, approved string, change CodeChange) {
	same := change.listUnchanged(r.Members)
	if change.None {
		same = []string{allStacks}
	}
	rv.SameCode.Keys = maps.Collect(maps.All(rv.SameCode.Keys))
	rv.SameCode.Keys[approved] = same
}

// suggestKeeping returns an addition to the hint for a missing approval, if apply.keep_approvals
// is off and would have kept an earlier approval valid. Otherwise it returns "".
func (rv *Reviews) suggestKeeping(r *hosted.Rollout, pr forge.PullRequest) string {
	if rv.SameCode.Counts || !pr.Open {
		return ""
	}
	for _, e := range rv.counted.standing {
		isLost := func(m *hosted.Member) bool {
			return !e.Covers(describePlan(m, rv.SameCode.listHeads(pr.Head, m.Key)))
		}
		if len(rv.SameCode.Keys[e.Head]) > 0 && !slices.ContainsFunc(r.Members, isLost) {
			return "; the push changed neither the stacks nor their plans, so `apply.keep_approvals` would have kept the approval"
		}
	}
	return ""
}
