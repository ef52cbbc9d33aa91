package flow

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
)

// This file previews the destroys of the stacks that a pull request deletes (docs/reference/comment-commands.md#destroying).
// A preview's run cannot be applied. Approvals record it like any plan that the comment shows, so they cover the plan that
// assize destroy makes later, if that plan stays within the preview.

// previewBytes is the part of the sticky comment that the previews may take.
const previewBytes = comment.PullRequestMax / 2

// SelectDestroyPreview selects the stacks that the new rollout r deletes, at the base commit that still has them, so
// that their destroy can be previewed. It reports whether any stack needs such a preview.
func (st *State) SelectDestroyPreview(r *hosted.Rollout) (s hosted.Selection, needed bool) {
	pr := st.PullRequest
	if !pr.Open || pr.Fork || st.Repository.PlanOnly || r.Error != "" {
		return s, false
	}

	s = hosted.Selection{Commit: cmp.Or(r.EnvBranch.Base, r.BaseCommit), Trusted: r.BaseCommit, EnvBranch: r.EnvBranch, OfDeleted: true}
	for _, gone := range r.ListAbandoned() {
		s.Named = append(s.Named, gone.Key)
	}
	return s, len(s.Named) > 0
}

// AddDestroyPreview gives the new rollout r the deleted stacks to preview, but no more than a pull request can destroy.
// It takes them from base, the rollout that the caller has resolved from [State.SelectDestroyPreview].
func AddDestroyPreview(r, base *hosted.Rollout) { r.AddDestroyPreview(base, requestedMax) }

// SelectDuePreviews returns the deleted stacks whose previews can start. The settings hold a preview back like any other plan.
func (st *State) SelectDuePreviews() (due []*hosted.Member) {
	r := st.Rollout
	if !r.IsLive() || !st.PullRequest.Open || len(r.YieldsTo) > 0 {
		return nil
	}
	for _, m := range r.DestroyPreview.Members {
		if m.Is(v1.StackPending) && !r.Holds(m) {
			due = append(due, m)
			st.ScheduleAfter(st.Poll) // check again later, because the preview cannot start while runs are paused
		}
	}
	return due
}

// SelectChangedPreviews returns the deleted stacks whose unfinished previews have changed since the last pass.
func (st *State) SelectChangedPreviews(runs []hosted.RunProgress) (changed []*hosted.Member) {
	for _, m := range st.Rollout.DestroyPreview.Members {
		isChanged := func(x hosted.RunProgress) bool { return x.ID == m.Run && x.Events != m.Events }
		if !st.Rollout.Stale && m.Is(v1.StackPlanning) && slices.ContainsFunc(runs, isChanged) {
			changed = append(changed, m)
		}
	}
	return changed
}

// ObservePreview updates a deleted stack from the run of its preview.
func (st *State) ObservePreview(m *hosted.Member, x *run.Remote) {
	st.Rollout.DestroyPreview.AsRollout().Observe(m, x)
	if isPreviewReady(m) {
		// Read the approvals again before the comment shows the destroy preview, so that each approval is tied to the
		// plans that its reviewer saw.
		st.Hinted = true
	}
}

func isPreviewReady(m *hosted.Member) bool {
	return m.Is(api.StackPlanned, api.StackUnchanged, api.StackRefused) && m.Summary != nil
}

// hasPreviewed reports whether an operation is the destroy that the current rollout has previewed for all the given stacks.
func (st *State) hasPreviewed(o api.Operation, keys []string) bool {
	if st.Rollout == nil || !o.Destroy || len(o.Targets) > 0 {
		return false
	}
	return !slices.ContainsFunc(keys, func(key string) bool {
		m := st.Rollout.DestroyPreview.Members.Find(key)
		return m == nil || !isPreviewReady(m)
	})
}

// renderDestroyPreview returns the end of the sticky comment, which shows the previews, or "" if there are none.
func (st *State) renderDestroyPreview() string {
	r := st.Rollout
	if len(r.DestroyPreview.Members) == 0 || !st.PullRequest.Open {
		return ""
	}

	var held, planning, empty []string
	for _, m := range r.DestroyPreview.Members {
		switch {
		case r.Holds(m):
			held = append(held, m.Key)
		case m.Is(v1.StackPending, v1.StackPlanning):
			planning = append(planning, m.Key)
		case m.Is(api.StackUnchanged):
			empty = append(empty, m.Key)
		}
	}

	text := "\n---\n\n### Preview of `assize destroy`\n\nNone of this happens unless someone comments `assize destroy STACK`, and its plan is then applied. " +
		"An approval covers the destroys that are shown here, unless its reviewer writes that comment.\n"
	if len(planning) > 0 {
		text += "\nStill being planned: " + report.StackList(planning) + ".\n"
	}
	if len(held) > 0 {
		text += "\nThe settings hold back the preview of " + report.StackList(held) + " like any other plan. To need only one review, request the destroy before it.\n"
	}
	if len(empty) > 0 {
		text += "\nThere is nothing to destroy in " + report.StackList(empty) + ".\n"
	}

	shown := r.DestroyPreview.AsRollout().Document()
	for i := range shown.Stacks {
		shown.Stacks[i].Operation = nil // hide the operation, because no user has requested this destroy
	}
	return text + comment.JobSummary(shown, "the runs of these stacks on the server", previewBytes)
}
