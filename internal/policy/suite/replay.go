package suite

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
)

// maxShown limits the findings kept per plan: a faulty candidate may add one for every change of a
// thousand plans.
const maxShown = 100

// Replay compares two policy sets' verdicts on one plan. The caller fills in the plan's path and
// digest.
func Replay(present, candidate []api.Verdict) api.ReplayedPlan {
	before, after := sortedFindings(present), sortedFindings(candidate)
	out := api.ReplayedPlan{Present: policy.Compose(present), Candidate: policy.Compose(candidate)}
	out.Added, out.MoreAdded = shortenFindings(subtractFindings(after, before))
	out.Removed, out.MoreGone = shortenFindings(subtractFindings(before, after))
	out.Difference = classifyDifference(out.Present, out.Candidate)
	if out.Difference == api.Same && len(out.Added)+len(out.Removed) > 0 {
		out.Difference = api.OtherFinding
	}
	out.Errors = slices.Concat(replayErrors("present", present), replayErrors("candidate", candidate))
	return out
}

// classifyDifference classifies a candidate's effect. An errored outcome cannot be compared, so it never
// counts as unchanged (docs/reference/testing.md#replaying-stored-plans).
func classifyDifference(present, candidate api.Outcome) api.Difference {
	switch before, after := isConclusive(present), isConclusive(candidate); {
	case !before && !after:
		return api.Unjudged
	case !before:
		return api.NewlyJudged
	case !after:
		return api.NewlyErrored
	case present == candidate:
		return api.Same
	case candidate == api.Passed:
		return api.NewlyPassed
	}
	return api.NewlyRefused
}

func isConclusive(o api.Outcome) bool { return o == api.Passed || o == api.Failed }

func replayErrors(side string, verdicts []api.Verdict) (out []api.ReplayedError) {
	for _, v := range verdicts {
		if policy.Stand(v) == api.StandsErrored {
			text := cmp.Or(v.Error, "its verdict has no outcome")
			out = append(out, api.ReplayedError{Side: side, Policy: v.Path, Error: text, Hint: v.Hint})
		}
	}
	return out
}

func sortedFindings(verdicts []api.Verdict) (all []api.Finding) {
	for _, v := range verdicts {
		all = append(all, v.Findings...)
	}
	slices.SortStableFunc(all, compareFindings)
	return all
}

// compareFindings treats two findings as equal if they have the same level and object. It ignores messages, which get
// reworded. A CUE rule is named after its file, which differs for the candidate, so CUE findings are told apart by
// their attribute instead.
func compareFindings(a, b api.Finding) int {
	return cmp.Or(cmp.Compare(findingLine(a), findingLine(b)), cmp.Compare(findingSubject(a), findingSubject(b)))
}

func findingLine(f api.Finding) string {
	if f.Engine == api.CUE {
		f.Rule = "-"
	}
	return lineOf(f)
}

func findingSubject(f api.Finding) string {
	if f.Engine == api.CUE {
		return f.Path
	}
	return ""
}

// subtractFindings returns the findings of a that b does not have; both must be sorted. Each finding of b cancels only
// one equal finding of a.
func subtractFindings(a, b []api.Finding) []api.Finding {
	out := []api.Finding{}
	for _, f := range a {
		for len(b) > 0 && compareFindings(b[0], f) < 0 {
			b = b[1:]
		}
		if len(b) > 0 && compareFindings(b[0], f) == 0 {
			b = b[1:]
		} else {
			out = append(out, f)
		}
	}
	return out
}

func shortenFindings(all []api.Finding) (shown []api.Finding, more int) {
	n := min(len(all), maxShown)
	return all[:n:n], len(all) - n
}

// replayOutcome returns one plan's replay outcome: passed if nothing is newly blocked, failed if
// something is, and errored if that is unknown or d is invalid.
func replayOutcome(d api.Difference) api.Outcome {
	switch d {
	case api.Same, api.NewlyPassed, api.OtherFinding:
		return api.Passed
	case api.NewlyRefused:
		return api.Failed
	}
	return api.Errored
}

// Sum counts replayed plans and keeps those whose results differ. A replay without plans proves
// nothing.
func Sum(plans []api.ReplayedPlan) api.Replay {
	out := api.Replay{Outcome: api.Passed, Plans: []api.ReplayedPlan{}}
	out.Counts.Plans = len(plans)
	for _, p := range plans {
		*counterFor(&out.Counts, p.Difference)++
		out.Outcome = policy.Worse(out.Outcome, replayOutcome(p.Difference))
		if p.Difference != api.Same {
			out.Plans = append(out.Plans, p)
		}
	}
	if len(plans) == 0 {
		out.Outcome = api.Errored
	}
	return out
}

// counterFor returns the counter for d. An invalid difference counts as an unread plan.
func counterFor(c *api.ReplayCounts, d api.Difference) *int {
	switch d {
	case api.Same:
		return &c.Same
	case api.NewlyRefused:
		return &c.NewlyRefused
	case api.NewlyPassed:
		return &c.NewlyPassed
	case api.NewlyErrored:
		return &c.NewlyErrored
	case api.NewlyJudged:
		return &c.NewlyJudged
	case api.Unjudged:
		return &c.Unjudged
	case api.OtherFinding:
		return &c.Findings
	}
	return &c.Unread
}
