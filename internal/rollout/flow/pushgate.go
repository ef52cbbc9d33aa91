package flow

import (
	"cmp"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// PushFacts are what the gate of a branch needs to know of its merged pull requests.
type PushFacts struct {
	Reviews map[int]ReviewFacts     // by number, for each pull request of [State.ListSources]
	Checks  map[int][]v1.NamedCheck // the named checks, by pull request number
	Within  map[string]bool         // by key, for each [State.SourceRunToCompare]: the stack's plan stays within that run's
}

// sourceOf returns the merged pull request that has reviewed a stack, or nil.
func (b *Branch) sourceOf(r *remote.Rollout, m *remote.Member) *mergedSource {
	if pending := b.Pending[m.Key]; pending != nil && !r.Stale {
		return pending.Source
	}
	return nil
}

// ListSources returns the merged pull requests whose reviews can count for the branch.
func (st *State) ListSources() (all []forge.PullRequest) {
	for _, m := range st.Rollout.Members {
		s := st.Push.sourceOf(st.Rollout, m)
		if s != nil && !slices.ContainsFunc(all, func(pr forge.PullRequest) bool { return pr.Number == s.PullRequest }) {
			all = append(all, forge.PullRequest{Number: s.PullRequest, Author: s.Author, Head: s.Head, Base: st.pushedBranch()})
		}
	}
	return all
}

// SourceRunToCompare returns the reviewed run that a stack's plan has yet to be compared with.
func (b *Branch) SourceRunToCompare(r *remote.Rollout, m *remote.Member) (id string, needed bool) {
	source := b.sourceOf(r, m)
	_, compared := b.Within[m.Key]
	canCompare := source != nil && m.HasPlan() && source.hasOperationOf(m.Operation)
	if compared || !canCompare {
		return "", false
	}
	return source.Run, true
}

// CheckPushGate counts the approvals of the branch's merged pull requests, and stops the branch's apply in progress if the gate now refuses it.
func (st *State) CheckPushGate(facts PushFacts, users People) {
	s := &st.Push
	r := st.Rollout
	if st.Diverged {
		r.Approvers = nil
	}
	s.countReviews(r, facts, st.Diverged, users)
	if r.Selected != nil {
		r.Refusals = slices.Concat(r.PushRefusals(users, s.Requester, r.Selected, s.reviews), r.StackRefusals())
		st.haltApply(r.Refusals)
		st.RedirectReplies(s.Requester)
	}
}

// countReviews works out which approvals and named checks of merged pull requests count for the branch's plans in this pass.
// After a plan has exceeded its preview (diverged), no plan counts as staying within its pull request's plan.
func (b *Branch) countReviews(r *remote.Rollout, facts PushFacts, diverged bool, users People) {
	maps.Copy(facts.Within, b.Within)
	b.Within = facts.Within
	if diverged {
		for _, key := range r.Keys() {
			b.Within[key] = false
		}
	}
	b.reviews = b.listMergedReviews(r, facts, users)
}

// SettlePushGate updates the refusals that apply to every requester. Call it after answering the requests of a pass.
func (st *State) SettlePushGate(users People) {
	r := st.Rollout
	r.Reviews = r.PushRefusals(users, nil, r.Keys(), st.Push.reviews)
	st.Reviews.SettleApprovals()
}

// DecidePushRequest answers an approval or an apply of a branch, and returns nil unless the gate allows
// an apply. A comment applies its own pull request's stacks.
func (st *State) DecidePushRequest(c remote.Command, users People) *Apply {
	if c.Verb == remote.VerbApprove {
		st.approvePush(c.Push)
		return nil
	}

	s := &st.Push
	r := st.Rollout
	keys := st.Rollout.Keys()
	if c.Push.Login == "" && c.Push.Rollout != r.ID {
		return nil // the user sees that the requested rollout is superseded
	}
	if n := s.Notices[c.Push.PullRequest]; n != nil && len(c.Stacks) == 0 {
		keys = slices.DeleteFunc(keys, func(key string) bool { return !slices.Contains(n.Keys, key) })
	}
	selected, unknown := chooseKeys(keys, c.Stacks)
	refusals := slices.Concat(r.PushRefusals(users, c.Push, selected, s.reviews), r.StartRefusals(selected), r.StackRefusalsFor(selected), r.ReaderRefusals(selected, c.Stacks))
	if users.Err() != nil {
		return nil
	}
	switch {
	case len(unknown) > 0:
		refusals = []problem.Notice{{What: remote.LayerPlan, Message: "no planned stack matches " + unknown[0], Hint: "use a key of the rollout"}}
	case c.Push.Login != "" && hasOperation(r, selected):
		refusals = []problem.Notice{{What: remote.LayerRequester, Message: "the plans include a replace or destroy that was requested on the server", Hint: "apply it on the rollout's page"}}
	case st.Diverged:
		refusals = append(refusals, problem.Notice{What: remote.LayerPlan, Message: "a plan has changed since the request", Hint: "review the difference"})
	case c.Push.Login != "" && (Command{unseen: st.plannedAfter(c.Push.Written)}).predatesPlans(selected):
		refusals = append(refusals, earlyComment())
	case len(refusals) == 0 && !slices.ContainsFunc(r.Unapplied(), func(key string) bool { return slices.Contains(selected, key) }):
		refusals = []problem.Notice{{What: remote.LayerPlan, Message: "there is nothing to apply"}}
	}
	r.Requests++
	return st.admitApply(&Apply{Selected: selected, requester: cmp.Or(c.Push.Login, c.Push.User.Name), request: c.Push}, refusals)
}

// listMergedReviews returns two entries for each merged pull request: one for the stacks that stay within
// its plans, and one for the stacks that exceed them.
func (b *Branch) listMergedReviews(r *remote.Rollout, facts PushFacts, users People) (all []remote.MergedReview) {
	index := map[int]int{}
	for _, m := range r.Members {
		source := b.sourceOf(r, m)
		if source == nil {
			continue
		}
		if _, listed := index[source.PullRequest]; !listed {
			read := facts.Reviews[source.PullRequest]
			review := remote.MergedReview{
				PullRequest: v1.PullRequest{Number: source.PullRequest, Title: source.Title, URL: source.URL, Author: source.Author},
				Pushers:     listPushers(r, source.Author, source.Pushers, read.Pushers),
				Checks:      facts.Checks[source.PullRequest],
				Status:      read.Status,
			}
			review.Approvers.ByStack = map[string][]string{}

			index[source.PullRequest] = len(all)
			exceeded := review

			failures := slices.DeleteFunc(slices.Clone(review.Checks), func(c v1.NamedCheck) bool { return c.Status != "fail" })
			exceeded.Checks = append(failures, r.Checks...) // the pull request's checks passed for another plan
			all = append(all, review, exceeded)
		}

		i := index[source.PullRequest]
		if !b.staysWithin(m) {
			i++
		}
		covering, voided := b.pendingOf(m.Key).splitApprovers(m, facts.Reviews[source.PullRequest].Reviews, all[i].Pushers, users)
		all[i].Keys = append(all[i].Keys, m.Key)
		all[i].Approvers.ByStack[m.Key] = covering
		all[i].Voided = rollout.Union(all[i].Voided, voided)
	}
	return all
}

// splitApprovers counts the merged pull request's approvals for the branch's plan of a stack.
func (p *pendingStack) splitApprovers(m *remote.Member, listed []forge.Review, pushers []string, users People) (covering, voided []string) {
	s := p.Source
	if s.Deletes {
		return nil, nil
	}
	reviews := forge.TrackReviews(s.Standing, listed)
	ledger := s.openLedger(m)
	ledger.Record(reviews, s.Head)
	ledger.Spend(m.Key, p.Spent[s.PullRequest])
	standing := listStanding(ledger, reviews, users, slices.Concat(pushers, s.Requesters, []string{s.Author})...)
	return splitApprovers(standing, describePlan(m, append([]string{s.Head}, s.SameCode...)))
}

// staysWithin reports whether the named checks of a merged pull request saw all of a stack's
// changes. A plan during the apply is compared with this one in turn.
func (b *Branch) staysWithin(m *remote.Member) bool {
	if within, compared := b.Within[m.Key]; compared {
		return within
	}
	if m.Is(api.StackUnchanged) {
		b.Within[m.Key] = true
		return true
	}
	return m.Is(api.StackDeferred) || (m.WasDeferred && m.Is(v1.StackPlanning)) // a deferred stack's first plan stops the apply if it has changes
}
