package hosted

import (
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Shown is a rollout as one user may see it, without the stacks that are hidden from that user.
type Shown struct {
	Document           v1.Rollout
	Blockers, Refusals []problem.Notice // the typed form of Document.Blockers and Document.Refusals
}

// HideStacks returns the rollout without the plans and results of some stacks. The hidden stacks' keys may
// remain in messages, because everyone who can read the repository knows the keys.
func (r *Rollout) HideStacks(keys []string) Shown {
	doc := r.Document()
	if len(keys) == 0 {
		return Shown{doc, r.Blockers, r.Refusals}
	}

	isHidden := func(key string) bool { return slices.Contains(keys, key) }
	doc.Stacks = slices.DeleteFunc(doc.Stacks, func(s v1.RolloutStack) bool { return isHidden(s.Key) })
	doc.Checks = slices.DeleteFunc(slices.Clone(doc.Checks), func(c v1.NamedCheck) bool { return isHidden(c.Key) })
	doc.Diffs = usedDiffs(doc)
	doc.Cost = nil
	if doc.ApprovalRule != nil && isHidden(doc.ApprovalRule.Stack) {
		doc.ApprovalRule = nil
	}

	doc.Warnings, _ = problem.Retract(r.Warnings, r.Notices, func(n problem.Notice) bool { return slices.ContainsFunc(n.Stacks, isHidden) })
	doc.Risks = slices.DeleteFunc(doc.Risks, func(risk string) bool { return !slices.Contains(doc.Warnings, risk) })
	doc.Warnings = append(doc.Warnings,
		"Not shown, because you have no role in its project: "+problem.Count(len(keys), "stack", "stacks")+". Your apply covers only the stacks that are shown.")

	blockers := hideRefusals(r.Blockers, isHidden)
	refusals := hideRefusals(r.Refusals, isHidden)
	doc.Blockers = problem.Refusals(blockers)
	doc.Refusals = problem.Refusals(refusals)
	return Shown{doc, blockers, refusals}
}

// hideRefusals removes the hidden stacks from refusals. The refusals that cannot be reworded are replaced by
// one general refusal, because the gate would look open without any.
func hideRefusals(all []problem.Notice, isHidden func(key string) bool) (shown []problem.Notice) {
	replaced := false
	for _, n := range all {
		visible := slices.DeleteFunc(slices.Clone(n.Stacks), isHidden)
		switch {
		case len(visible) == len(n.Stacks):
			shown = append(shown, n)
		case len(visible) > 0 && n.Summary != "":
			if n.Code == ChecksPending { // replace the hint, because the original may name stacks that the user may not see
				n = n.WithHint("wait for them")
			}
			shown = append(shown, listStacks(n, visible))
		case !replaced:
			replaced = true
			shown = append(shown, problem.Notice{What: n.What, Message: "a stack that you cannot see is blocked", Hint: "ask someone who has a role in its project"})
		}
	}
	return shown
}

func usedDiffs(doc v1.Rollout) map[string]v1.Diff {
	used := map[string]v1.Diff{}
	for _, s := range doc.Stacks {
		if s.Review == nil {
			continue
		}
		for _, use := range slices.Concat(s.Review.Changes.Listed, s.Review.Difference.Listed, s.Review.SinceApproval.Listed) {
			if diff, found := doc.Diffs[use.Diff]; found {
				used[use.Diff] = diff
			}
		}
	}
	return used
}
