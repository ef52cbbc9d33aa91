package flow

import (
	"cmp"
	"strconv"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// DependsOnSiblings reports whether a check has changed, and the caller must read the other pull requests with the same
// head commit before writing it. Those pull requests share the commit's checks.
func (st *State) DependsOnSiblings(c forge.Check) bool {
	return checkDigest(st.Rollout.ID, c) != st.Published.Checks[c.Name] && (c.State == forge.Success || st.mayYieldChecks())
}

func (st *State) mayYieldChecks() bool {
	return st.PullRequest.Fork || !st.PullRequest.Open
}

// DecideChecks returns the checks to write to the forge, and counts them as published. siblings are the other pull
// requests with the same head commit. They share its checks, so their results can keep a check from passing.
func (st *State) DecideChecks(checks []forge.Check, siblings []hosted.Sibling) []forge.Check {
	var shared []forge.Check
	for _, own := range checks {
		c := hosted.ShareCheck(own, siblings)
		if c.State != own.State {
			// Poll, because another pull request with the same head commit is holding this check back. If that pull
			// request is closed before the server has read it, no event will announce that.
			st.ScheduleAfter(st.Poll)
		}
		shared = append(shared, c)
	}
	return st.Published.replaceChecks(st.Rollout, shared)
}

// replaceChecks counts the checks as published, and returns the checks that have changed. Passing checks come last:
// GitLab requires no check by name, so it would allow the merge if a passing check stood alone for a moment.
func (pub *Publisher) replaceChecks(r *hosted.Rollout, checks []forge.Check) (changed []forge.Check) {
	digests := map[string]string{}
	var passes []forge.Check
	for _, c := range checks {
		if digests[c.Name] = checkDigest(r.ID, c); digests[c.Name] == pub.Checks[c.Name] {
			continue
		}

		c.URL = cmp.Or(c.URL, r.URL)
		c.Summary = cmp.Or(c.Summary, checkSummary(r))
		if c.State == forge.Success {
			passes = append(passes, c)
		} else {
			changed = append(changed, c)
		}
	}
	pub.Checks = digests
	return append(changed, passes...)
}

// ObserveUnwrittenCheck notes that writing a check has failed, so that the next pass writes the check again.
func (pub *Publisher) ObserveUnwrittenCheck(c forge.Check) { pub.Checks[c.Name] = "" }

// MayInheritChecks reports whether a pull request has just been opened, reopened, retargeted or pushed
// to. Its head commit may then carry checks that were written for another pull request or base.
func (st *State) MayInheritChecks(pr forge.PullRequest) bool {
	last := st.PullRequest
	changed := !last.Open || last.Head != pr.Head || last.Base != pr.Base
	return pr.Open && !pr.Fork && changed
}

// ResetChecks returns a pending check for each named check that the head commit already has,
// so that the earlier results do not count for this pull request.
func (pub *Publisher) ResetChecks(pr forge.PullRequest, names []string) (pending []forge.Check) {
	pub.Checks = nil
	pub.Reset = pr.Head
	for _, name := range names {
		pending = append(pending, forge.Check{Name: "assize/" + name, State: forge.Pending, Title: "No result yet for #" + strconv.Itoa(pr.Number),
			Summary: "The earlier results of this commit do not count for this pull request."})
	}
	return pending
}

// ResultsDigest returns a digest of the pull request's results. When it changes, the other
// pull requests with the same head commit must write their checks again.
func (st *State) ResultsDigest() string {
	r := st.Rollout
	pr := st.PullRequest
	plan, apply := r.CheckStates()
	parts := []any{r.ID, pr.Open, pr.Head, pr.Base, plan, apply, r.Checks}
	// A fork's or a closed pull request may have overwritten the checks of a new pull request with the same head
	// commit, and never corrects that itself. So make the digest change with each of its writes, which tells the other
	// pull request to write its checks again.
	if st.mayYieldChecks() {
		parts = append(parts, r.Verdict, st.Published.Checks)
	}
	return rollout.ShortDigest(parts...)
}

// ObserveResultsAnnounced notes that the other pull requests with the same head commit have been told of this pull request's results.
func (pub *Publisher) ObserveResultsAnnounced(digest, head string) {
	pub.Announced = digest
	pub.AnnouncedHead = head
}

// ObserveResetAnnounced notes that the other pull requests with the same head commit have been told that its checks were made pending.
func (pub *Publisher) ObserveResetAnnounced() { pub.Reset = "" }
