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
func (st *State) DependsOnSiblings(c forge.Check) bool {
	return checkDigest(st.Rollout.ID, c) != st.Published.Checks[c.Name] && (c.State == forge.Success || st.mayYieldChecks())
}

func (st *State) mayYieldChecks() bool { return st.PullRequest.Fork || !st.PullRequest.Open }

// DecideChecks returns the checks to write, and counts them as published. Passes come last: GitLab
// requires no check by name, so one that stood alone for a moment would allow the merge.
func (st *State) DecideChecks(checks []forge.Check, siblings []remote.Sibling) (changed []forge.Check) {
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
func (st *State) ObserveUnwrittenCheck(c forge.Check) { st.Published.Checks[c.Name] = "" }

// MayInheritChecks reports whether a pull request has just been opened, reopened, retargeted or pushed.
func (st *State) MayInheritChecks(pr forge.PullRequest) bool {
	last := st.PullRequest
	changed := !last.Open || last.Head != pr.Head || last.Base != pr.Base
	return pr.Open && !pr.Fork && changed
}

// ResetChecks returns a pending check for each one that the head already has.
func (st *State) ResetChecks(pr forge.PullRequest, names []string) (pending []forge.Check) {
	st.Published.Checks = nil
	st.Published.Reset = pr.Head
	for _, name := range names {
		pending = append(pending, forge.Check{Name: "assize/" + name, State: forge.Pending, Title: "No result yet for #" + strconv.Itoa(pr.Number),
			Summary: "The earlier results of this commit do not count for this pull request."})
	}
	return pending
}

// ResultsDigest changes whenever the siblings must write their checks again.
func (st *State) ResultsDigest() string {
	r := st.Rollout
	pr := st.PullRequest
	plan, apply := r.CheckStates()
	parts := []any{r.ID, pr.Open, pr.Head, pr.Base, plan, apply, r.Checks}
	if st.mayYieldChecks() { // it never corrects a write that raced with a new sibling's
		parts = append(parts, r.Verdict, st.Published.Checks)
	}
	return rollout.ShortDigest(parts...)
}
