package flow

import (
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
)

// This file has the rules for a trial, in which Assize only plans a repository while another
// tool still applies it (docs/reference/forges.md#a-trial-beside-another-tool).

// trialCheck is the name of the only check that Assize writes during a trial. It differs from the
// usual names, so that a check that passed during the trial cannot satisfy branch protection later.
const trialCheck = "assize/trial"

// ReplaceInTrial returns the check to write during a trial instead of c, and whether to write it at all: only assize/apply
// is replaced. The replacement always passes, because the repository's other tool may require every check to pass.
func ReplaceInTrial(c forge.Check) (_ forge.Check, write bool) {
	return forge.Check{Name: trialCheck, State: forge.Success, Title: c.Title, Summary: c.Summary, URL: c.URL}, c.Name == require.ApplyCheck
}

// refuseInTrial refuses, during a trial, every command that could change or lock a stack.
// Only a plain plan, a cancel or a reset on an open pull request is allowed.
func (st *State) refuseInTrial(c Command) (refused bool) {
	plainPlan := c.Verb == hosted.VerbPlan && !c.Operation.HasOptions() && !c.Operation.EditsState()
	plans := plainPlan || c.Verb == hosted.VerbReset || c.Verb == hosted.VerbCancel
	if !st.Repository.PlanOnly || (plans && st.PullRequest.Open) {
		return false
	}

	st.refuseCommand(c, "Assize only plans this repository's open pull requests. To turn applies on, an owner runs "+
		report.Code("assize repo connect "+st.Repository.Name+" --apply")+".")
	return true
}

// wasTrial reports whether the repository is connected for plans only (a trial), or was when the rollout began. Another
// tool then applies the merged pull request.
func (st *State) wasTrial() bool {
	return st.Repository.PlanOnly || (st.Rollout != nil && st.Rollout.PlanOnly)
}
