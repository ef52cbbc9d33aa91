package flow

import (
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/rollout/require"
)

// This file has the rules for a repository that is only planned (docs/reference/forges.md#a-trial-beside-another-tool).

// trialCheck has a name of its own, so that no pass from the trial meets branch protection later.
const trialCheck = "assize/trial"

// ReplaceInTrial returns what a trial writes instead of a check, if anything. It always passes,
// because the other tool may require that of every check.
func ReplaceInTrial(c forge.Check) (_ forge.Check, write bool) {
	return forge.Check{Name: trialCheck, State: forge.Success, Title: c.Title, Summary: c.Summary, URL: c.URL}, c.Name == require.ApplyCheck
}

// refuseInTrial refuses every command that could change or lock something.
func (st *State) refuseInTrial(c Command) (refused bool) {
	plainPlan := c.Verb == remote.VerbPlan && !c.Operation.HasOptions() && !c.Operation.EditsState()
	plans := plainPlan || c.Verb == remote.VerbReset
	if !st.Repository.PlanOnly || (plans && st.PullRequest.Open) {
		return false
	}

	st.refuseCommand(c, "Assize only plans this repository's open pull requests. To turn applies on, an owner runs "+
		report.Code("assize repo connect "+st.Repository.Name+" --apply")+".")
	return true
}

// wasTrial reports whether the pull request's merge is for the other tool to apply.
func (st *State) wasTrial() bool {
	return st.Repository.PlanOnly || (st.Rollout != nil && st.Rollout.PlanOnly)
}
