package flow

import (
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file is the gate of a server (docs/reference/pull-requests.md#the-apply-gate).
//
// An entry point, such as a comment, a merge, an approval rule, an issue or the API, only states an [Apply]: who asks,
// for which stacks, and what that person was shown. [State.admit] returns every reason against it. The entry point then
// decides what a refusal means for its user: a reply, a wait, or another attempt in a later pass.
//
// Consent and the stacks' results can change while an apply runs, so [State.recheckApply] checks those again in every
// pass. The other refusals matter only at the start.

// An Apply is a request to apply stacks. Once the gate has admitted it, the caller tries to lock the stacks, and then
// calls [State.StartApply].
type Apply struct {
	Selected []string

	requester string
	rule      string              // the ID of the approval rule that asks in place of a requester
	ofMerge   bool                // the requester has asked by merging the pull request
	request   *hosted.PushRequest // set only for the apply of a branch's rollout

	named    []string // the keys and patterns as the requester wrote them
	unseen   []string // the keys of the stacks whose plans the requester cannot have seen
	keepOpen bool
}

// admit returns the reasons against starting an apply. The result counts only if users has no error afterwards.
func (st *State) admit(a *Apply, users People) []problem.Notice {
	r := st.Rollout
	return slices.Concat(
		st.consentRefusals(a, users),
		r.ReaderRefusals(a.Selected, a.named),
		st.unknownRefusals(a),
		st.unseenRefusals(a),
		r.StartRefusals(a.Selected),
		st.stackRefusals(a),
	)
}

// recheckApply returns the reasons against continuing the apply in progress.
func (st *State) recheckApply(users People) []problem.Notice {
	r := st.Rollout
	if r.Selected == nil {
		return nil
	}
	a := &Apply{Selected: r.Selected, requester: r.AppliedBy, rule: r.AppliedByRule, request: st.Push.Requester}
	return slices.Concat(st.consentRefusals(a, users), st.stackRefusals(a))
}

// consentRefusals returns the refusals of the gate's requester and review layers.
func (st *State) consentRefusals(a *Apply, users People) []problem.Notice {
	r := st.Rollout
	switch {
	case st.Kind == v1.RolloutPush:
		return st.pushRefusals(users, a.request, a.Selected)
	case a.rule != "":
		return slices.Concat(st.ruleRefusals(a.rule), st.reviewRefusals(users, a.Selected))
	}
	return slices.Concat(
		r.RequesterRefusals(users, a.requester, a.Selected),
		r.SelfApprovalRefusals(users, st.Reviews.mergeConsent(), a.requester, st.counted.approvers, a.Selected),
		st.reviewRefusals(users, a.Selected),
	)
}

// pushRefusals is [State.consentRefusals] for a request to apply a branch.
func (st *State) pushRefusals(users People, request *hosted.PushRequest, selected []string) []problem.Notice {
	if request == nil || request.Issue == 0 {
		return st.Rollout.PushRefusals(users, request, selected, st.Push.reviews)
	}
	x := st.Issues.find(request.Issue)
	if x == nil {
		return []problem.Notice{{What: hosted.LayerRequester, Message: "the issue on which the apply was requested no longer exists"}}
	}
	return st.Rollout.IssueRefusals(users, request.Login, selected, st.Push.reviews, x.review.IssueReview)
}

// ruleRefusals returns the reason why an approval rule may not start or continue an apply.
func (st *State) ruleRefusals(id string) []problem.Notice {
	if d := st.Rollout.ApprovalRule; d == nil || !d.AutoApply {
		return []problem.Notice{{What: hosted.LayerRequester, Message: "the rule " + id + " no longer applies these plans", Hint: "review them, then comment `assize apply`"}}
	}
	if facts := st.counted.Merge; facts != nil && facts.CheckHold().Kind == v1.HoldChecksFailed {
		return []problem.Notice{{What: hosted.LayerRequester, Message: facts.CheckHold().Reason, Hint: "fix them, or run them again"}}
	}
	return nil
}

// unknownRefusals returns a refusal for each fact that the gate needs and does not have yet.
func (st *State) unknownRefusals(a *Apply) (refusals []problem.Notice) {
	r := st.Rollout
	if st.PullRequest.Open && st.PullRequest.Mergeable == nil {
		refusals = append(refusals, problem.Notice{What: hosted.LayerReview, Message: "the forge has not checked for conflicts yet", Hint: "comment again"})
	}
	if st.lacksMergeStatus() {
		refusals = append(refusals, problem.Notice{What: hosted.LayerReview, Message: "the checks and branch protection have not been read yet", Hint: "comment again"})
	}
	if st.UnreadRename != 0 {
		refusals = append(refusals, problem.Notice{What: hosted.LayerPlan, Message: "the server is still renaming the stacks of " + hosted.HolderName(st.UnreadRename), Hint: "comment again"})
	}
	if overlaps(a.Selected, r.Held()) {
		refusals = append(refusals, problem.Notice{What: hosted.LayerPlan, Message: "planning waits for an approval or for `assize plan`", Hint: "follow the next step in Assize's comment"})
	}
	return refusals
}

// unseenRefusals returns the reasons why the request may have been meant for other plans than the present ones.
func (st *State) unseenRefusals(a *Apply) (refusals []problem.Notice) {
	switch {
	case st.Diverged:
		refusals = append(refusals, problem.Notice{What: hosted.LayerPlan, Message: "a plan has changed since the request", Hint: "review the difference"})
	case !overlaps(a.Selected, a.unseen):
	case a.ofMerge:
		n := problem.Notice{What: hosted.LayerPlan, Message: "these plans differ from those before the merge", Hint: "review them, then comment `assize apply`"}
		if len(st.Ledger.Merge.Runs) == 0 {
			n.Message += ", when no plans were ready"
		}
		refusals = append(refusals, n)
	default:
		refusals = append(refusals, problem.Notice{Code: hosted.PlansPending, What: hosted.LayerPlan, Message: "the comment was written before the plans were ready", Hint: "review them, then comment again"})
	}

	if a.ofMerge && st.predatesResume(st.PullRequest.MergedAt) {
		refusals = append(refusals, restoredRefusal())
	}
	isComment := a.request != nil && a.request.Login != ""
	if isComment && hasOperation(st.Rollout, a.Selected) {
		refusals = append(refusals, problem.Notice{What: hosted.LayerRequester, Message: "the plans include a replace or destroy that was requested on the server", Hint: "apply it on the rollout's page"})
	}
	return refusals
}

// stackRefusals returns the refusals of the gate's plan, check and lock layers.
func (st *State) stackRefusals(a *Apply) []problem.Notice {
	if a.request != nil && a.request.Issue != 0 {
		return st.Rollout.IssueStackRefusals(a.Selected)
	}
	return st.Rollout.StackRefusalsFor(a.Selected)
}

func overlaps(keys, others []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return slices.Contains(others, key) })
}
