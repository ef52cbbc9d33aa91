package github

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	gh "github.com/google/go-github/v93/github"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
)

// restoreApprovedCommits corrects each approval that is older than the head commit: it gets the commit that was the
// head at that time, or no commit. After a force push that keeps the diff, GitHub reports the approval for the new
// head, although the new head's plans can differ.
func (c *Client) restoreApprovedCommits(ctx context.Context, number int, reviews []forge.Review) error {
	if !slices.ContainsFunc(reviews, func(r forge.Review) bool { return r.State == forge.Approved }) {
		return nil
	}
	// This is cheap: callers have just read the pull request, and a 304 response costs no quota.
	pr, _, err := c.rest.PullRequests.Get(ctx, c.owner, c.name, number)
	if err != nil {
		return describeError(err)
	}
	head := pr.GetHead().GetSHA()
	approvesHead := func(r forge.Review) bool { return r.State == forge.Approved && r.Commit == head }
	if !slices.ContainsFunc(reviews, approvesHead) {
		return nil
	}

	pushes, err := c.listPushes(ctx, pr)
	if err != nil && !isUnreadable(err) {
		return err
	}
	var undecided []*forge.Review
	for i, r := range reviews {
		if !approvesHead(r) {
			continue
		}
		if commit, known := findHeadAt(r.Submitted, head, pushes); known {
			reviews[i].Commit = commit
		} else {
			undecided = append(undecided, &reviews[i])
		}
	}
	if len(undecided) == 0 {
		return nil
	}

	forced, err := c.readLastForcePush(ctx, number)
	for _, r := range undecided {
		if forced.After(r.Submitted) {
			r.Commit = ""
		}
	}
	return err
}

// isUnreadable reports whether GitHub withholds something from the App, so that a retry would not help.
func isUnreadable(err error) bool {
	return err != nil && (errors.Is(err, forge.ErrNotFound) || problem.Code(err) == api.Refused)
}

// findHeadAt returns a branch's commit at a time. It is not known for a fork, for a branch that was renamed
// later, or while the activity lags. A push in the same second counts as earlier, since bots approve that fast.
func findHeadAt(at time.Time, head string, newestFirst []*gh.RepositoryActivity) (commit string, known bool) {
	for _, push := range slices.Backward(newestFirst) {
		if push.GetTimestamp().After(at) {
			return push.Before, strings.Trim(push.Before, "0") != ""
		}
	}
	return head, len(newestFirst) > 0 && newestFirst[0].After == head
}

// readLastForcePush returns the time of the last force push among a pull request's events, or the zero time.
func (c *Client) readLastForcePush(ctx context.Context, number int) (last time.Time, _ error) {
	events, err := listAll(func(o gh.ListOptions) ([]*gh.IssueEvent, *gh.Response, error) {
		return c.rest.Issues.ListIssueEvents(ctx, c.owner, c.name, number, &o)
	})
	for _, e := range events {
		if e.GetEvent() == "head_ref_force_pushed" && e.GetCreatedAt().After(last) {
			last = e.GetCreatedAt().Time
		}
	}
	return last, forgehttp.IgnoreNotFound(err)
}
