package flow

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// PushFacts are what the gate needs to know about a branch's merged pull requests, before it allows an apply of the branch.
type PushFacts struct {
	Reviews map[int]ReviewFacts     // by pull request number, for each pull request that [State.ListSources] returns
	Checks  map[int][]v1.NamedCheck // the named checks, by pull request number
	Within  map[string]bool         // by stack key, whether the branch's plan stays within the plan of the run that [Branch.SourceRunToCompare] returns

	BranchChecks      []forge.CheckResult // the checks of the rollout's own commit, for the gate of an issue
	BranchChecksError error
}

// sourceOf returns the merged pull request in which a pending stack's code was reviewed. It
// returns nil if there is none, or if the rollout r is stale.
func (b *Branch) sourceOf(r *hosted.Rollout, m *hosted.Member) *mergedSource {
	if pending := b.Pending[m.Key]; pending != nil && !r.Stale {
		return pending.Source
	}
	return nil
}

// ListSources returns the merged pull requests whose approvals can count for the plans of the branch's rollout.
func (st *State) ListSources() (all []forge.PullRequest) {
	for _, m := range st.Rollout.Members {
		s := st.Push.sourceOf(st.Rollout, m)
		if s != nil && !slices.ContainsFunc(all, func(pr forge.PullRequest) bool { return pr.Number == s.PullRequest }) {
			all = append(all, forge.PullRequest{Number: s.PullRequest, Author: s.Author, Head: s.Head, Base: st.pushedBranch()})
		}
	}
	return all
}

// SourceRunToCompare returns the ID of the run that planned a stack in its merged pull
// request, if the branch's plan of the stack has yet to be compared with that run's plan.
func (b *Branch) SourceRunToCompare(r *hosted.Rollout, m *hosted.Member) (id string, needed bool) {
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
		r.VoidApprovals()
	}
	s.countReviews(r, facts, st.Diverged, users)
	for _, x := range st.Issues.listActive() {
		x.countApprovals(r, facts, users)
	}
	if !st.Repository.WithholdsSecrets {
		s.checkSourceRules(r)
	}
	if r.Selected != nil {
		r.RecheckRequest(st.recheckApply(users))
		st.haltApply(r.Refusals)
	}
}

// countReviews works out which approvals and named checks of merged pull requests count for the branch's plans.
// diverged means that a plan has had more changes than its preview showed. In that case no plan of the branch counts as
// matching the plan that was reviewed in its pull request.
func (b *Branch) countReviews(r *hosted.Rollout, facts PushFacts, diverged bool, users People) {
	maps.Copy(facts.Within, b.Within)
	b.facts = facts
	b.Within = facts.Within
	if diverged {
		for _, key := range r.Keys() {
			b.Within[key] = false
		}
	}
	for _, m := range r.Members {
		m.ObserveObjectors(b.pendingOf(m.Key).Objectors)
	}
	b.reviews = b.listMergedReviews(r, facts, users)
}

// SettlePushGate stores in a branch's rollout the refusals that any user's apply would meet.
// Call it after the pass has answered its requests to approve or apply.
func (st *State) SettlePushGate(users People) {
	r := st.Rollout
	r.ObserveReviewLayer(r.PushRefusals(users, nil, r.Keys(), st.Push.reviews))
	st.Reviews.SettleApprovals()
}

// DecidePushRequest answers a request to approve, apply or cancel a branch's rollout. It returns an apply only if the gate
// allows one. A comment on a merged pull request that names no stacks applies only that pull request's stacks.
func (st *State) DecidePushRequest(c hosted.Command, users People) *Apply {
	if c.Verb == hosted.VerbApprove {
		st.approvePush(c.Push)
		return nil
	}
	if c.Verb == hosted.VerbCancel {
		st.cancelBranchApply(c.Push, users)
		return nil
	}

	s := &st.Push
	r := st.Rollout
	if c.Push.Login == "" && c.Push.Rollout != r.ID {
		return nil // the request is for an earlier rollout; no reply is needed, because the user sees that this rollout is superseded
	}
	keys, strangers := st.listOffered(c)
	selected, unknown := chooseKeys(keys, c.Stacks)
	if len(c.Push.Releases)+len(c.Push.Environments) > 0 || s.Promotion != nil { // they only narrow the names
		_, unknown = chooseKeys(rollout.Union(r.Keys(), sortedKeys(s.Pending)), c.Stacks)
	}
	a := &Apply{Selected: selected, requester: cmp.Or(c.Push.Login, c.Push.User.Name), request: c.Push, named: c.Stacks}
	held := s.selectPromoted(r, a)
	if s.Due {
		st.ScheduleAfter(time.Millisecond)
	}
	if s.Due && s.Promotion != nil {
		s.noteAsker(c.Push)
	}
	if c.Push.PullRequest != 0 {
		a.unseen = st.plannedAfter(c.Push.Written)
		if s.predatesDestroys(r, c.Push, a.Selected) {
			a.unseen = a.Selected
		}
	}
	refusals := st.admit(a, users)
	switch {
	case users.Err() != nil:
		return nil
	case len(strangers) > 0:
		refusals = strangers
	case len(held) > 0:
		refusals = held
	case len(unknown) > 0:
		refusals = []problem.Notice{{What: hosted.LayerPlan, Message: "no planned stack matches " + unknown[0], Hint: "use a key of the rollout"}}
	case len(refusals) == 0 && !overlaps(a.Selected, r.Unapplied()):
		refusals = []problem.Notice{{What: hosted.LayerPlan, Message: "there is nothing to apply"}}
	}
	r.AnswerRequest(refusals)
	return st.answerApply(a, refusals)
}

// listOffered returns the stacks among which a request to apply a branch selects. It refuses the releases and
// environments that none of the branch's stacks has.
func (st *State) listOffered(c hosted.Command) (keys []string, refusals []problem.Notice) {
	s := &st.Push
	r := st.Rollout
	keys = r.Keys()
	switch n, x := s.Notices[c.Push.PullRequest], st.Issues.find(c.Push.Issue); {
	case x != nil:
		keys = x.listMembers(r).Keys()
	case n != nil && len(c.Stacks) == 0:
		own := slices.Concat(n.Keys, s.listHeldFor(r, []int{c.Push.PullRequest}))
		keys = slices.DeleteFunc(keys, func(key string) bool { return !slices.Contains(own, key) })
	}
	if len(c.Push.Releases) > 0 && len(c.Stacks) == 0 {
		held := s.listHeldFor(r, listNamedReleases(c.Push))
		keys = slices.DeleteFunc(keys, func(key string) bool { return !slices.Contains(held, key) })
	}
	if names := c.Push.Environments; len(names) > 0 {
		keys = slices.DeleteFunc(keys, func(key string) bool { return !slices.Contains(names, r.Member(key).Environment) })
	}

	for _, number := range c.Push.Releases {
		if !slices.ContainsFunc(r.Releases, func(x v1.Release) bool { return x.PullRequest.Number == number }) {
			refusals = append(refusals, problem.Notice{What: hosted.LayerPlan, Message: "no stack is held for " + hosted.HolderName(number), Hint: "see `assize rollout list` for the releases"})
		}
	}
	for _, name := range c.Push.Environments {
		if s.Promotion == nil && !slices.ContainsFunc(r.Members, func(m *hosted.Member) bool { return m.Environment == name }) {
			refusals = append(refusals, problem.Notice{What: hosted.LayerPlan, Message: fmt.Sprintf("no unapplied stack has the environment %.100q", name)})
		}
	}
	return keys, refusals
}

// listMergedReviews returns the approvals and checks that count for the branch's stacks, in two entries for each merged pull request. The
// first entry has the stacks whose plans stay within the pull request's plans, and the second has the stacks whose plans exceed them.
func (b *Branch) listMergedReviews(r *hosted.Rollout, facts PushFacts, users People) (all []hosted.MergedReview) {
	index := map[int]int{}
	for _, m := range r.Members {
		source := b.sourceOf(r, m)
		if source == nil {
			continue
		}
		read := facts.Reviews[source.PullRequest]
		failures := slices.DeleteFunc(slices.Clone(facts.Checks[source.PullRequest]), func(c v1.NamedCheck) bool { return c.Status != "fail" })
		if b.exceedsPassedRelease(m) { // only what speaks against the release still counts
			against := hosted.MergedReview{Keys: []string{m.Key}, Objectors: hosted.Objectors(users, read.Reviews), Checks: failures}
			all = append(all, hosted.MergedReview{}, against)
			continue
		}
		if _, listed := index[source.PullRequest]; !listed {
			review := hosted.MergedReview{
				PullRequest: v1.PullRequest{Number: source.PullRequest, Title: source.Title, URL: source.URL, Author: source.Author},
				Pushers:     listPushers(r, source.Author, source.Pushers, read.Pushers),
				Objectors:   hosted.Objectors(users, read.Reviews),
				Checks:      facts.Checks[source.PullRequest],
				Status:      read.Status,
			}
			review.Approvers.ByStack = map[string][]string{}

			index[source.PullRequest] = len(all)
			exceeded := review

			// The pull request's named checks passed for a different plan, so only their failures carry over.
			exceeded.Checks = append(failures, r.Checks...)
			all = append(all, review, exceeded)
		}

		i := index[source.PullRequest]
		if !b.staysWithin(m) {
			i++
		}
		covering, voided := b.pendingOf(m.Key).splitApprovers(m, read.Reviews, all[i].Pushers, users)
		all[i].Keys = append(all[i].Keys, m.Key)
		all[i].Approvers.ByStack[m.Key] = covering
		all[i].Voided = rollout.Union(all[i].Voided, voided)
	}
	return all
}

// splitApprovers returns the users whose approval of the merged pull request covers the
// branch's plan of a stack, and the users whose approval does not cover that plan.
func (p *pendingStack) splitApprovers(m *hosted.Member, listed []forge.Review, pushers []string, users People) (covering, voided []string) {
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

// staysWithin reports whether the branch's plan of a stack has only changes that the merged pull
// request's plan had too, so that the pull request's named checks still count. A later plan during
// the apply is compared with the branch's plan, so the result holds for that plan too.
func (b *Branch) staysWithin(m *hosted.Member) bool {
	if within, compared := b.Within[m.Key]; compared {
		return within
	}
	if m.Is(api.StackUnchanged) {
		b.Within[m.Key] = true
		return true
	}
	// A deferred stack has no plan to compare yet. Count it as staying within the pull request's plan, because the
	// apply stops for a review if the stack's first plan has changes.
	return m.Is(api.StackDeferred) || (m.WasDeferred && m.Is(v1.StackPlanning))
}
