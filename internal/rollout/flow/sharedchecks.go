package flow

import (
	"cmp"
	"strconv"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

// DependsOnSiblings reports whether a check has changed, and may be written only as the other
// pull requests with the same commit allow.
func (pub Publisher) DependsOnSiblings(c forge.Check) bool {
	return checkDigest(pub.state.Rollout.ID, c) != pub.state.Published.Checks[c.Name] && (c.State == forge.Success || pub.mayYieldChecks())
}

func (pub Publisher) mayYieldChecks() bool {
	return pub.state.PullRequest.Fork || !pub.state.PullRequest.Open
}

// DecideChecks returns the checks to write, and counts them as published. Passes come last: GitLab
// requires no check by name, so one that stood alone for a moment would allow the merge.
func (pub Publisher) DecideChecks(checks []forge.Check, siblings []remote.Sibling) (changed []forge.Check) {
	st := pub.state
	r := st.Rollout
	digests := map[string]string{}
	var passes []forge.Check
	for _, own := range checks {
		c := remote.ShareCheck(own, siblings)
		if c.State != own.State {
			st.ScheduleAfter(st.Poll) // a sibling that is closed before it is read announces nothing
		}
		if digests[c.Name] = checkDigest(r.ID, c); digests[c.Name] == st.Published.Checks[c.Name] {
			continue
		}

		c.URL = cmp.Or(c.URL, r.URL)
		c.Summary = cmp.Or(c.Summary, report.RolloutHeading(r.Rollout))
		if c.State == forge.Success {
			passes = append(passes, c)
		} else {
			changed = append(changed, c)
		}
	}
	st.Published.Checks = digests
	return append(changed, passes...)
}

// ObserveUnwrittenCheck has the next pass write a check again.
func (pub Publisher) ObserveUnwrittenCheck(c forge.Check) { pub.state.Published.Checks[c.Name] = "" }

// MayInheritChecks reports whether a pull request has just been opened, reopened, retargeted or pushed.
func (pub Publisher) MayInheritChecks(pr forge.PullRequest) bool {
	last := pub.state.PullRequest
	changed := !last.Open || last.Head != pr.Head || last.Base != pr.Base
	return pr.Open && !pr.Fork && changed
}

// ResetChecks returns a pending check for each one that the head already has.
func (pub Publisher) ResetChecks(pr forge.PullRequest, names []string) (pending []forge.Check) {
	pub.state.Published.Checks = nil
	pub.state.Published.Reset = pr.Head
	for _, name := range names {
		pending = append(pending, forge.Check{Name: "assize/" + name, State: forge.Pending, Title: "No result yet for #" + strconv.Itoa(pr.Number),
			Summary: "The earlier results of this commit do not count for this pull request."})
	}
	return pending
}

// ResultsDigest changes whenever the siblings must write their checks again.
func (pub Publisher) ResultsDigest() string {
	st := pub.state
	r := st.Rollout
	pr := st.PullRequest
	plan, apply := r.CheckStates()
	parts := []any{r.ID, pr.Open, pr.Head, pr.Base, plan, apply, r.Checks}
	if pub.mayYieldChecks() { // a fork or a closed pull request never corrects a write that raced with a new sibling's
		parts = append(parts, r.Verdict, st.Published.Checks)
	}
	return rollout.ShortDigest(parts...)
}
