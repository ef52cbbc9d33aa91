package flow

import (
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// This file describes a rollout to the ledger of approvals, and counts those that cover its plans.

// describeView returns what a rollout's comment shows.
func describeView(r *remote.Rollout) (approval.View, approval.Progress) {
	v := approval.View{Head: r.Head, Rollout: r.ID, Runs: map[string]string{}, Operations: map[string][]string{}}
	progress := approval.Progress{Held: len(r.Held()) > 0, Code: plannedCode(r)}
	for _, m := range r.Members {
		if m.Operation != nil {
			v.Operations[m.Key] = digestOperation(m.Operation)
		}
		switch {
		case m.Is(v1.StackPending, v1.StackPlanning) && !m.FollowsApply():
			progress.Planning = append(progress.Planning, m.Key)
		case m.Is(v1.StackPlanning):
			v.Runs[m.Key] = m.Reviewed
		case m.HasPlan() || m.Is(api.StackRefused, api.StackApplying) || m.PartlyApplied:
			v.Runs[m.Key] = m.Run
		default:
			v.Runs[m.Key] = ""
		}
	}
	return v, progress
}

// digestOperation identifies the parts of an operation. Fewer parts need no new approval, but fewer targets do.
func digestOperation(o *api.Operation) (parts []string) {
	if o == nil {
		return nil
	}
	if o.Destroy || len(o.Targets) > 0 {
		parts = append(parts, rollout.ShortDigest(o.Destroy, rollout.Union(o.Targets, nil)))
	}
	for _, address := range o.Replace {
		parts = append(parts, rollout.ShortDigest("replace", address))
	}
	for _, address := range o.Remove {
		parts = append(parts, rollout.ShortDigest("remove", address))
	}
	for _, i := range o.Imports {
		parts = append(parts, rollout.ShortDigest("import", i.Address, i.ID))
	}
	return parts
}

// observeShown notes that the pull request's comment is up to date.
func (rv *Reviews) observeShown(r *remote.Rollout, now time.Time) {
	if !r.Stale {
		v, progress := describeView(r)
		v.Since = now
		rv.Ledger.Show(v, progress)
	}
}

// needsCover reports whether a stack has changes that an approval must have shown. The plan that
// follows a stack's own apply releases moved objects, and is compared with the applied one instead.
func needsCover(m *remote.Member) bool {
	if m.Linked || m.NoChanges {
		return false
	}
	releases := m.AppliedAt > 0 && m.Difference == ""
	return (m.HasPlan() || m.Is(api.StackApplying)) && !releases
}

// describePlan returns a stack's plan. heads are the commits that have its code.
func describePlan(m *remote.Member, heads []string) approval.Plan {
	p := approval.Plan{Key: m.Key, Heads: heads, Operations: digestOperation(m.Operation)}
	if !needsCover(m) {
		return p
	}

	p.Run = m.Run
	p.Destroys = m.Summary == nil || m.Summary.Destroy+m.Summary.Invoke > 0
	if m.Difference == "" { // otherwise an unknown value may hide what exceeds its preview
		p.Within = m.Within
	}
	if m.ChangesOmitted == 0 {
		p.Addresses = listAddresses(m)
	}
	return p
}

func (rv *Reviews) planOf(head string, m *remote.Member) approval.Plan {
	return describePlan(m, rv.listHeads(head, m.Key))
}

// ListUncompared returns the earlier runs that the driver must compare with a stack's plan, for [remote.Member.Within].
func (st *State) ListUncompared(m *remote.Member) (runs []string) {
	ledger := st.Ledger
	if source := st.Push.sourceOf(st.Rollout, m); source != nil {
		ledger = source.openLedger(m)
		runs = append(runs, ledger.Shown.Runs[m.Key])
	}
	if ledger == nil || !needsCover(m) {
		return nil
	}

	runs = append(runs, ledger.Merge.Runs[m.Key])
	if st.Waiting != nil && st.Waiting.Seen != nil {
		runs = append(runs, st.Waiting.Seen.Runs[m.Key])
	}
	for _, e := range ledger.Entries {
		runs = append(runs, e.Runs[m.Key])
	}
	return slices.DeleteFunc(rollout.Union(runs, nil), func(run string) bool {
		_, compared := m.Within[run]
		return compared || run == "" || run == m.Run
	})
}

// spendApprovals takes the changes of a stack's ended apply from the approvals.
func (st *State) spendApprovals(m *remote.Member) {
	ended := m.Is(api.StackApplied) || m.PartlyApplied
	if !ended || m.Spent {
		return
	}

	used := approval.Spent{All: m.Is(api.StackApplied), Unknown: true}
	if a := m.Apply; a != nil && m.Is(api.StackFailed) {
		used = approval.Spent{All: a.Complete, Addresses: a.Done.Addresses, Unknown: !listsAllDone(a)}
	}
	if st.Ledger != nil {
		st.Reviews.spend(m.Key, used)
	} else {
		st.Push.spend(m.Key, used)
	}
	m.Spent = true
}

// spend marks changes of a stack as applied, so that no approval so far covers the same changes a second time.
func (rv *Reviews) spend(key string, used approval.Spent) { rv.Ledger.Spend(key, used) }

// listsAllDone is false if a list is cut, or if a resource failed after its change was made.
func listsAllDone(a *api.ApplyResult) bool {
	listed := len(a.Done.Addresses) == a.Done.Count && len(a.Failed.Addresses) == a.Failed.Count
	return listed && !slices.ContainsFunc(a.Failed.Addresses, func(address string) bool { return strings.HasSuffix(address, diagnostic.NoteComplete) })
}

// listStanding returns the standing approvals of those who may approve. Authors cannot.
func listStanding(ledger *approval.Ledger, reviews []forge.Review, users People, authors ...string) []approval.Entry {
	return slices.DeleteFunc(ledger.Standing(reviews), func(e approval.Entry) bool {
		isAuthor := slices.ContainsFunc(authors, func(login string) bool { return strings.EqualFold(login, e.Reviewer) })
		return isAuthor || !users.CanPush(e.Reviewer)
	})
}

// splitApprovers returns the users whose approval covers a plan, and the others who have approved its code.
func splitApprovers(standing []approval.Entry, p approval.Plan) (covering, voided []string) {
	for _, e := range standing {
		if e.Covers(p) {
			covering = append(covering, e.Reviewer)
		} else if slices.Contains(p.Heads, e.Commit) {
			voided = append(voided, e.Reviewer)
		}
	}
	return covering, voided
}

// countApprovals is [splitApprovers] for each stack of the pull request.
func (rv *Reviews) countApprovals(r *remote.Rollout, head string, standing []approval.Entry) (approvers remote.Approvers, voided []string) {
	approvers.OfHead, voided = splitApprovers(standing, approval.Plan{Heads: rv.listHeads(head, allStacks)})
	approvers.ByStack = map[string][]string{}
	for _, m := range r.Members {
		covering, others := splitApprovers(standing, rv.planOf(head, m))
		approvers.ByStack[m.Key] = covering
		voided = rollout.Union(voided, others)
	}
	return approvers, voided
}

// coversAll reports whether an approval counts for the whole rollout.
func (rv *Reviews) coversAll(r *remote.Rollout, head string, e approval.Entry) bool {
	if len(r.Members) == 0 {
		return e.Covers(approval.Plan{Heads: rv.listHeads(head, allStacks)})
	}
	return !slices.ContainsFunc(r.Members, func(m *remote.Member) bool { return !e.Covers(rv.planOf(head, m)) })
}

// mergeConsent returns the consent with everyone whose approval by comment stands.
func (rv *Reviews) mergeConsent() remote.MergeConsent {
	c := rv.Consent
	c.Approvers = nil
	for _, e := range rv.Ledger.Standing(nil) {
		c.Approvers = append(c.Approvers, e.Reviewer)
	}
	return c
}
