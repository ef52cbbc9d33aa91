package pullrequest

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const approversMax = 100

// evaluatePushGate checks an apply of the default branch again, and carries out the requests.
func (p *pass) evaluatePushGate(ctx context.Context, requests []rollout.Command) error {
	s, r, users := &p.Push, p.rollout, p.newPeople(ctx)
	if r == nil {
		return nil
	}
	if p.Diverged {
		r.Approvers, s.Within = nil, map[string]bool{}
		for _, key := range r.Keys() {
			s.Within[key] = false
		}
	}
	merged, err := p.readMergedReviews(ctx, users)
	if err != nil {
		return err
	}
	s.reviews = merged
	if r.Selected != nil {
		r.Refusals = slices.Concat(r.PushRefusals(users, s.Requester, r.Selected, merged), r.StackRefusals())
		p.haltApply(r.Refusals)
		p.redirectReplies(s.Requester)
	}
	for _, c := range requests {
		if c.Verb == rollout.VerbApprove {
			p.approvePush(c.Push)
		} else if err := p.applyPush(ctx, users, c, merged); err != nil {
			return err
		}
		p.redirectReplies(c.Push)
	}
	r.Reviews, p.Diverged = r.PushRefusals(users, nil, r.Keys(), merged), false
	return users.err
}

func (p *pass) approvePush(request *rollout.PushRequest) {
	r := p.rollout
	if request.Rollout != r.ID {
		return
	}
	r.Requests++
	r.Refusals = nil
	switch {
	case r.Stale || r.Busy() || p.Diverged:
		r.Refusals = []problem.Notice{{What: rollout.LayerPlan, Message: "the plans have changed", Hint: "review them again"}}
	case slices.ContainsFunc(r.Approvers, func(a v1.Approver) bool { return a.ID == request.User.ID }):
	case len(r.Approvers) >= approversMax:
		r.Refusals = []problem.Notice{{What: rollout.LayerReview, Message: "a rollout can have at most 100 approvals"}}
	default:
		r.Approvers = append(r.Approvers, request.User)
	}
}

// applyPush evaluates all five gate layers and takes the locks. A comment applies its own pull request's stacks.
func (p *pass) applyPush(ctx context.Context, users *people, c rollout.Command, merged []rollout.MergedReview) error {
	s, r, keys := &p.Push, p.rollout, p.rollout.Keys()
	if c.Push.Login == "" && c.Push.Rollout != r.ID {
		return nil // the user sees that theirs is superseded
	}
	if n := s.Notices[c.Push.PullRequest]; n != nil && len(c.Stacks) == 0 {
		keys = slices.DeleteFunc(keys, func(key string) bool { return !slices.Contains(n.Keys, key) })
	}
	selected, unknown := chooseKeys(keys, c.Stacks)
	refusals := slices.Concat(r.PushRefusals(users, c.Push, selected, merged), r.StartRefusals(selected), r.StackRefusalsFor(selected), r.ReaderRefusals(selected, c.Stacks))
	if users.err != nil {
		return users.err
	}
	switch {
	case len(unknown) > 0:
		refusals = []problem.Notice{{What: rollout.LayerPlan, Message: "no planned stack matches " + unknown[0], Hint: "use a key of the rollout"}}
	case c.Push.Login != "" && hasOperation(r, selected):
		refusals = []problem.Notice{{What: rollout.LayerRequester, Message: "the plans include a replace or destroy that was requested on the server", Hint: "apply it on the rollout's page"}}
	case p.Diverged:
		refusals = append(refusals, problem.Notice{What: rollout.LayerPlan, Message: "a plan has changed since the request", Hint: "review the difference"})
	case len(refusals) == 0 && !slices.ContainsFunc(r.Unapplied(), func(key string) bool { return slices.Contains(selected, key) }):
		refusals = []problem.Notice{{What: rollout.LayerPlan, Message: "there is nothing to apply"}}
	case len(refusals) == 0:
		locked, err := p.Store.LockStacks(ctx, p.repository, p.subject, r, selected)
		if err != nil {
			return err
		}
		if !locked {
			p.scheduleAfter(time.Second)
			refusals = []problem.Notice{{What: rollout.LayerLock, Message: "a pull request has just locked these stacks", Hint: "they are planned again on release"}}
		}
	}
	r.Requests++
	r.Refusals = refusals
	if len(refusals) > 0 {
		p.queueReply("**Apply refused.**\n\n" + report.GateRefusals(problem.Refusals(refusals)))
		return nil
	}
	r.Selected, r.AppliedBy, s.Requester = selected, cmp.Or(c.Push.Login, c.Push.User.Name), c.Push
	r.Settle()
	return nil
}

// applyRequester returns the principal under which the apply in progress is audited.
func (p *pass) applyRequester() identity.Principal {
	who := postgres.ForgeUser(p.rollout.AppliedBy)
	if request := p.Push.Requester; request != nil && request.Login == "" {
		who.Name = request.User.Name + " (" + cmp.Or(p.rollout.EnvBranch.Name, "default") + " branch)"
	}
	return who
}

// readMergedReviews returns the approvals and named checks of the pending stacks' merged pull requests.
func (p *pass) readMergedReviews(ctx context.Context, users *people) (all []rollout.MergedReview, err error) {
	index := map[int]int{} // of a pull request's two entries in all: within its plans, and beyond them
	for _, m := range p.rollout.Members {
		pending := p.Push.Pending[m.Key]
		if pending == nil || pending.Source == nil || p.rollout.Stale {
			continue
		}
		source := pending.Source
		if _, read := index[source.PullRequest]; !read {
			review, err := p.readMergedReview(ctx, users, source)
			if err != nil {
				return nil, err
			}
			index[source.PullRequest] = len(all)
			unapproved := review
			unapproved.Approvers, unapproved.Voided = nil, review.Approvers
			failures := slices.DeleteFunc(slices.Clone(review.Checks), func(c v1.NamedCheck) bool { return c.Status != "fail" })
			unapproved.Checks = append(failures, p.rollout.Checks...) // its passes were about another plan
			all = append(all, review, unapproved)
		}
		within, err := p.staysWithin(ctx, m, source)
		if err != nil {
			return nil, err
		}
		i := index[source.PullRequest]
		if !within {
			i++
		}
		all[i].Keys = append(all[i].Keys, m.Key)
	}
	return all, users.err
}

func (p *pass) readMergedReview(ctx context.Context, users *people, source *mergedSource) (rollout.MergedReview, error) {
	reviews, err := p.client.Reviews(ctx, source.PullRequest)
	if err != nil {
		return rollout.MergedReview{}, err
	}
	reviewed := v1.Rollout{Repository: p.repository.ID, PullRequest: &v1.PullRequest{Number: source.PullRequest}}
	checks, err := p.Store.NamedChecks(ctx, &rollout.Remote{Rollout: reviewed, Head: source.Head})
	if err != nil {
		return rollout.MergedReview{}, err
	}
	pr := forge.PullRequest{Number: source.PullRequest, Author: source.Author, Head: source.Head, Base: p.pushedBranch()}
	pushers, err := p.readPushers(ctx, pr, source.Pushers)
	if err != nil {
		return rollout.MergedReview{}, err
	}
	reviews = withoutReviewsBy(slices.Concat(pushers, source.Requesters), reviews[min(source.VoidReviews, len(reviews)):])
	review := rollout.MergedReview{Author: pr.Author, Pushers: pushers, Checks: checks, Approvers: rollout.Approvers(users, pr, reviews)}
	if !p.rollout.NeedsMergeStatus() {
		return review, nil
	}
	status, err := p.client.MergeStatus(ctx, pr)
	if err == nil {
		review.Status = &status
	} else if problem.Code(err) != api.Refused { // without a status, the gate refuses
		return review, err
	}
	return review, nil
}

// staysWithin reports whether the reviewers of a merged pull request saw all of a stack's
// changes. A plan during the apply is compared with this one in turn.
func (p *pass) staysWithin(ctx context.Context, m *rollout.Member, source *mergedSource) (bool, error) {
	s := &p.Push
	if within, compared := s.Within[m.Key]; compared {
		return within, nil
	}
	if m.Is(api.StackDeferred) || m.WasDeferred && m.Is(v1.StackPlanning) {
		return true, nil // its first plan stops the apply if it has changes
	}
	within := m.Is(api.StackUnchanged)
	if m.HasPlan() && source.hasOperationOf(m.Operation) {
		var err error
		if within, err = p.isPlanWithin(ctx, source.Run, m.Run); err != nil {
			return false, err
		}
	} else if !within {
		return false, nil // it has no plan yet, or one of another kind
	}
	if s.Within == nil {
		s.Within = map[string]bool{}
	}
	s.Within[m.Key] = within
	return within, nil
}
