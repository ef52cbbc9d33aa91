package flow

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/stack"
)

// ListChecks returns the checks that the forge should show on the rollout's head commit, or
// nil if the existing checks must stay as they are.
func (st *State) ListChecks() []forge.Check {
	r := st.Rollout
	if (r.Stale && !st.PullRequest.Open) || r.PlanOnly != st.Repository.PlanOnly {
		return nil
	}
	plan, apply := r.CheckStates()
	title := checkTitle(r)
	checks := []forge.Check{{Name: require.PlanCheck, State: plan, Title: title}, {Name: require.ApplyCheck, State: apply, Title: title}}
	if plan == forge.Success {
		checks[0].Title = describePlans(r)
	} else if len(r.Diagnostics) > 0 {
		checks[0].Title = errorTitle(r.Verdict, r.Diagnostics[0])
	}
	if plan != forge.Pending { // annotate assize/plan, because assize/apply can stay pending and a pending check shows no annotations
		checks[0].Summary = checkSummary(r)
		annotateCheck(&checks[0], r)
	}
	checks = slices.Concat(checks, namedChecks(r.ReportedChecks()), st.Published.stackChecks(st.Rollout))
	for i, c := range checks {
		if st.HidesProgress && c.State == forge.Pending { // a new text would only cost a request
			checks[i].Title = ""
			checks[i].Summary = ""
		}
	}
	return checks
}

// checkTitle returns the rollout's headline. While plans run it names their stacks, because there may be no comment yet.
func checkTitle(r *hosted.Rollout) string {
	title := report.Headline(r.Document())
	if r.Status == v1.RolloutPlanning && r.Kind == v1.RolloutPullRequest {
		title += " · " + page.Visible(stack.Abbreviate(r.Keys(), 10))
	}
	return page.Clip(title, checkTitleMax)
}

// checkSummary returns the comment's heading without the stacks, which the check's title counts.
func checkSummary(r *hosted.Rollout) string {
	doc := r.Rollout
	doc.NextStep = forgeDocument(r).NextStep
	return report.RolloutHeading(doc)
}

// describePlans returns the title of a passing assize/plan. It counts applied changes too, so that an apply does not change the title.
func describePlans(r *hosted.Rollout) string {
	if r.OnlyRemoves() {
		return checkTitle(r)
	}
	var totals page.Totals
	for _, m := range r.Members {
		if !m.IsSkipped() && !m.Is(api.StackUnchanged) {
			totals.Add(m.Summary, m.OutputChanges)
			totals.AddCauses(m.Causes)
		}
	}
	title := "Planned " + page.Plural(len(r.Members), "stack")
	if totals.Stacks > 0 {
		title += " · " + totals.Describe(false)
	} else if len(r.Keys(api.StackUnchanged)) == len(r.Members) {
		title += " · no changes"
	}
	if removal := r.DescribeRemoval(); removal != "" {
		title += "; " + removal
	}
	return page.Clip(title, checkTitleMax)
}

// checkDigest returns a digest of a check's content, to tell whether the check must be written again. It
// ignores the summary of assize/plan, which changes with every verdict and is not worth another write.
func checkDigest(rolloutID string, c forge.Check) string {
	if c.Name == require.PlanCheck {
		c.Summary = ""
	}
	if len(c.Annotations) > 0 {
		return rollout.ShortDigest(rolloutID, c.State, c.Title, c.Annotations)
	}
	return rollout.ShortDigest(rolloutID, c.State, c.Title, c.Summary)
}

// namedChecks combines the named checks that were reported for single stacks into one check
// on the forge for each name. The argument must be sorted by name.
func namedChecks(all []v1.NamedCheck) (checks []forge.Check) {
	for len(all) > 0 {
		n := slices.IndexFunc(all, func(c v1.NamedCheck) bool { return c.Name != all[0].Name })
		if n < 0 {
			n = len(all)
		}
		c := forge.Check{Name: "assize/" + all[0].Name, State: forge.Success, Title: "No reported stack failed", Summary: report.CheckDetails(all[:n])}
		if slices.ContainsFunc(all[:n], func(c v1.NamedCheck) bool { return c.Status == "fail" }) {
			c.State = forge.Failure
			c.Title = "A stack failed"
		}
		checks = append(checks, c)
		all = all[n:]
	}
	return checks
}

const stackChecksMax = 10 // the most stacks that get their own check on one commit; a check for every stack would use up the forge's rate limit

// stackChecks returns a check for each stack that has failed on the head commit. A forge cannot
// delete a check, so the check goes on showing its stack's status when the commit is planned again.
func (pub *Publisher) stackChecks(r *hosted.Rollout) (checks []forge.Check) {
	if pub.Commit != r.Head {
		pub.Commit = r.Head
		pub.Stacks = nil
	}
	for _, key := range r.Keys(api.StackFailed, api.StackRefused, v1.StackUncertain) {
		if len(pub.Stacks) < stackChecksMax && !slices.Contains(pub.Stacks, key) {
			pub.Stacks = append(pub.Stacks, key)
		}
	}
	for _, key := range pub.Stacks {
		c := forge.Check{Name: require.StackCheckPrefix + page.Clip(page.Visible(key), 200), State: forge.Failure, Title: "Failed"}
		m := r.Member(key)
		switch {
		case r.Error != "":
		case m == nil:
			c.State = forge.Success
			c.Title = "No longer affected"
		case m.IsSkipped():
			c.State = forge.Success
			c.Title = "Skipped"
		case m.Is(v1.StackPending, v1.StackPlanning):
			c.State = forge.Pending
			c.Title = "Planning"
		case m.NeedsOverride():
			c.Title = "Denied, unless overridden"
		case m.Status.Good() || m.Is(api.StackApplying):
			c.State = forge.Success
			c.Title = "Planned"
		case m.Is(api.StackRefused) && m.Unevaluated:
			c.Title = "A policy or check has an error"
		case m.Is(api.StackRefused) && m.OnlyChecks:
			c.Title = "Denied by a check"
		case m.Is(api.StackRefused):
			c.Title = "Denied by policy"
		case m.EndedByCancel():
			explainFailure(&c, m)
			c.Title = "Cancelled"
		default:
			explainFailure(&c, m)
		}
		if m != nil {
			c.URL = m.RunURL
		}
		checks = append(checks, c)
	}
	return checks
}
