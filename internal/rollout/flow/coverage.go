package flow

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// This file describes a rollout's plans to the ledger of approvals, and counts the approvals that cover those plans.

// describeView returns the plans that a rollout's sticky comment shows to reviewers, and the
// progress of the plans that are not ready yet.
func describeView(r *hosted.Rollout) (approval.View, approval.Progress) {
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
	for _, m := range r.DestroyPreview.Members {
		// Record only finished destroy previews. An unfinished preview is not announced either, so an approval given
		// before it is ready never covers its destroy.
		if isPreviewReady(m) {
			v.Runs[m.Key] = m.Run
			v.Operations[m.Key] = digestOperation(m.Operation)
		}
	}
	return v, progress
}

// digestOperation returns one digest for each part of an operation, such as one import or one replacement, so that dropping a part needs
// no new approval. The destroy flag and all targets form a single part, because a plan with fewer targets does need a new approval.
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

// observeShown tells the ledger that the sticky comment now shows the rollout's plans, so that later approvals are tied to those plans.
func (rv *Reviews) observeShown(r *hosted.Rollout, now time.Time) {
	if !r.Stale {
		v, progress := describeView(r)
		v.Since = now
		rv.Ledger.Show(v, progress)
	}
}

// needsCover reports whether a stack's plan has changes that reviewers must have seen for their
// approval to count. One plan is exempt: after a stack's own apply, a further plan releases the
// objects that moved away, and that plan is compared with the applied plan instead.
func needsCover(m *hosted.Member) bool {
	if m.Linked || m.NoChanges {
		return false
	}
	releases := m.AppliedAt > 0 && m.Difference == ""
	return (m.HasPlan() || m.Is(api.StackApplying)) && !releases
}

// describePlan returns what the ledger needs to know to decide whether an approval covers a
// stack's plan. heads are the commits in which the stack has the same code.
func describePlan(m *hosted.Member, heads []string) approval.Plan {
	p := approval.Plan{Key: m.Key, Heads: heads, Operations: digestOperation(m.Operation)}
	if !needsCover(m) {
		return p
	}

	p.Run = m.Run
	p.Destroys = m.Summary == nil || m.Summary.Destroy+m.Summary.Invoke > 0
	// If the plan has changes that its preview did not show, ignore the comparisons with earlier plans, because an
	// unknown value in those plans may hide the extra changes.
	if m.Difference == "" {
		p.Within = m.Within
	}
	if m.ChangesOmitted == 0 {
		p.Addresses = m.ListAddresses()
	}
	return p
}

func (rv *Reviews) planOf(head string, m *hosted.Member) approval.Plan {
	return describePlan(m, rv.listHeads(head, m.Key))
}

// ListUncompared returns the IDs of the earlier runs that users have seen for a stack, and that have not been compared
// with the stack's current plan yet. The caller compares them, and calls [hosted.Member.ObserveCoverage].
func (st *State) ListUncompared(m *hosted.Member) (runs []string) {
	ledger := st.Ledger
	if source := st.Push.sourceOf(st.Rollout, m); source != nil {
		ledger = source.openLedger(m)
		runs = append(runs, ledger.Shown.Runs[m.Key])
	}
	if !needsCover(m) {
		return nil
	}
	ledger = cmp.Or(ledger, &approval.Ledger{})
	runs = append(runs, st.Issues.listShownRuns(m.Key)...)

	runs = append(runs, ledger.Merge.Runs[m.Key])
	if st.HasMergedRuleApproval() {
		runs = append(runs, st.ByRule.View.Runs[m.Key])
	}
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

// spendApprovals marks the changes that a stack's ended apply has made as used, so that the
// existing approvals do not cover the same changes a second time.
func (st *State) spendApprovals(m *hosted.Member) {
	if !m.SpendApprovals() {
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
		st.Issues.spend(m.Key, used)
	}
}

// spend marks changes of a stack as applied, so that no approval so far covers the same changes a second time.
func (rv *Reviews) spend(key string, used approval.Spent) { rv.Ledger.Spend(key, used) }

// listsAllDone reports whether a failed apply's result names every change that was made. It does
// not if one of its address lists is truncated, or if a resource failed after its change was made.
func listsAllDone(a *api.ApplyResult) bool {
	listed := len(a.Done.Addresses) == a.Done.Count && len(a.Failed.Addresses) == a.Failed.Count
	steps := slices.Collect(maps.Values(diagnostic.DecodeSteps(a)))
	return listed && !slices.Contains(steps, diagnostic.StepComplete)
}

// listStanding returns the approvals that have not been withdrawn, from the reviewers who
// have write access and are not among the authors.
func listStanding(ledger *approval.Ledger, reviews []forge.Review, users People, authors ...string) []approval.Entry {
	return slices.DeleteFunc(ledger.Standing(reviews), func(e approval.Entry) bool {
		isAuthor := slices.ContainsFunc(authors, func(login string) bool { return strings.EqualFold(login, e.Reviewer) })
		return isAuthor || !users.CanPush(e.Reviewer)
	})
}

// splitApprovers returns the users whose approval covers a plan, and the users who approved
// the same code but whose approval does not cover the plan.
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

// countApprovals returns, for each stack of the pull request, the users whose approval covers its plan.
// It also returns the users who approved the current code, but whose approval does not cover every plan.
func (rv *Reviews) countApprovals(r *hosted.Rollout, head string, standing []approval.Entry) (approvers hosted.Approvers, voided []string) {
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
func (rv *Reviews) coversAll(r *hosted.Rollout, head string, e approval.Entry) bool {
	if len(r.Members) == 0 {
		return e.Covers(approval.Plan{Heads: rv.listHeads(head, allStacks)})
	}
	return !slices.ContainsFunc(r.Members, func(m *hosted.Member) bool { return !e.Covers(rv.planOf(head, m)) })
}

// mergeConsent returns the requirements that were recorded at the merge, together with the users whose approval by comment still stands.
func (rv *Reviews) mergeConsent() hosted.MergeConsent {
	c := rv.Consent
	c.Approvers = nil
	for _, e := range rv.Ledger.Standing(nil) {
		c.Approvers = append(c.Approvers, e.Reviewer)
	}
	return c
}
