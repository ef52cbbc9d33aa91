package ci

import (
	"context"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A merge queue or train merges as soon as its job passes, so nobody reads that job's plan. The job
// writes no record, and checks its plan against the reviews as the pipeline after the merge will.

// queueRef matches the ref of an entry in GitHub's queue or GitLab's train, and captures its pull request.
var queueRef = lazy.Regexp(`^refs/(?:heads/gh-readonly-queue/.+/pr-(\d+)-\w+|merge-requests/(\d+)/train)$`)

// ReadQueue finds the pull requests that a queued job plans together: its own, and those ahead of it.
func (j *Job) ReadQueue(ctx context.Context) error {
	refs, err := j.Checkout.ListRemoteRefs(ctx, "refs/heads/gh-readonly-queue/*", "refs/merge-requests/*/train")
	if err != nil {
		return err
	}
	// Fetch the branch after listing the queue's refs. The forge deletes an entry's ref when it merges the entry, so
	// the opposite order could miss that entry.
	if j.Tip, err = j.Checkout.FetchBranch(ctx, j.Target); err != nil {
		return err
	}
	for ref, commit := range refs {
		match := queueRef().FindStringSubmatch(ref)
		if match == nil {
			continue
		}
		isPlanned, err := j.Checkout.Contains(ctx, j.Commit, commit)
		if err != nil {
			return err
		}
		isMerged, err := j.Checkout.Contains(ctx, j.Tip, commit)
		if err != nil {
			return err
		}
		number, _ := strconv.Atoi(match[1] + match[2]) // an invalid number gives 0, which matches no pull request
		if isPlanned && !isMerged && !slices.Contains(j.Queued, number) {
			j.Queued = append(j.Queued, number)
		}
	}
	slices.Sort(j.Queued)
	return nil
}

// readQueued returns the changes to a stack that the pull requests in the merge queue have shown for review. recorded
// is true if every one of those pull requests has a record of its plan.
func (r *Reviews) readQueued(ctx context.Context, k stack.Key, commits []string) (changes []shown.Change, recorded bool, _ error) {
	recorded = true
	for _, number := range r.job.Queued {
		records, err := r.readPullRequest(ctx, number)
		if err != nil {
			return nil, false, err
		}
		recorded = recorded && len(records) > 0
		for _, record := range records {
			changes = append(changes, r.listShown(record, k, commits)...)
		}
	}
	return changes, recorded, nil
}

// CheckQueued returns an error if the plan of a merge queue job destroys an object whose destruction no pull request
// showed for review.
func (h *Holds) CheckQueued(ctx context.Context, k stack.Key, result api.StackResult, changes []shown.Change) error {
	if !slices.ContainsFunc(changes, shown.Change.IsLoss) {
		return nil
	}
	base := h.History.Base(k.String())
	reviewed, recorded, err := h.Reviews.Since(ctx, base, k)
	if err != nil {
		return problem.New(api.Unavailable, "cannot read the reviews of %s: %w", k, err).WithHint("queue the pull request again")
	}
	if !recorded && !h.RequireReview && len(result.MayMoveTo) == 0 {
		return nil
	}

	losses, _ := shown.Unreviewed(reviewed, changes)
	code := shown.AcceptCode(k.String(), base, losses)
	if len(losses) == 0 || slices.Contains(h.Accepted, code) {
		return nil
	}
	next := "once the pull requests ahead are merged, run this one's pipeline again, review its new plan, and queue it again"
	if h.Job.Forge.Token == "" {
		next = "give all jobs " + TokenVariable + ", without which no review is recorded"
	}
	return problem.New(api.Refused, "%s: no review of the queued pull requests showed this: %s", k, listChanges(losses)).
		WithRefusal("unreviewed_destroy").
		WithHint("%s; or, to accept exactly this, set %s=%s for the job", next, AcceptVariable, code)
}
