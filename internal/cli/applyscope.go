package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/report"
	drawing "github.com/assize-iac/assize/internal/report/board"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file decides what an apply without arguments applies (docs/reference/rollouts.md#which-plans-are-applied).

// A scopeDecision says how an apply goes on if the last plan is later than the last rollout.
type scopeDecision int

const (
	refuseOlder  scopeDecision = iota // older plans would destroy or replace objects, and nobody can confirm them
	askOlder                          // the user chooses
	applyLast                         // only the last plan, without the rollout
	applyRollout                      // the rollout, with the last plan if that fits into it
)

func decideScope(s checkout.ApplyScope, canAsk bool) scopeDecision {
	destroys := func(p checkout.OlderPlan) bool { return p.Changes.Destroy+p.Changes.Replace > 0 }
	switch {
	case len(s.Older) > 0 && canAsk:
		return askOlder
	case slices.ContainsFunc(s.Older, destroys):
		return refuseOlder
	case len(s.Older) == 0 && (s.Pending || s.Unfinished) && !s.Member && !s.Resuming:
		return applyLast
	}
	return applyRollout
}

// chooseScope returns the stacks of the rollout to apply, or else the one stack to apply without the rollout.
func (r *rolloutCommand) chooseScope(ctx context.Context, keys []stack.Key, yes bool) (_ []stack.Key, alone string, _ error) {
	scope, found := r.DescribeScope(keys)
	if !found {
		return keys, "", nil
	}
	if r.choice.narrows() { // those flags choose among the rollout's stacks, and may exclude the last plan
		scope.Pending = false
		scope.Unfinished = false
	}

	decision := decideScope(scope, r.g.canAsk(yes))
	switch {
	case decision == askOlder:
		decision = r.g.askScope(ctx, scope)
	case decision == applyRollout && len(scope.Older) > 0:
		report.Problem(r.g.Err, "note", describeLastPlan(scope)+"; also applying the earlier plans of "+abbreviateOlder(scope))
	}

	switch decision {
	case applyLast:
		r.warnLeftPlans(scope.Stack)
		return nil, scope.Stack, nil
	case applyRollout:
		if k, err := stack.ParseKey(scope.Stack); err == nil && scope.Pending && scope.CanJoin {
			keys = append(keys, k)
		}
		r.warnUnsavedPlan(scope, keys)
		return keys, "", nil
	}
	return nil, "", r.refuseOlderPlans(scope)
}

// chooseWithoutRollout returns the stack of the last plan, for an apply that cannot resume a rollout because of cause.
func (r *rolloutCommand) chooseWithoutRollout(cause error) (alone string, _ error) {
	later, _ := checkout.ReadLaterPlan(r.Repository.Config)
	if !later.Saved {
		return "", cause
	}
	r.warnLeftPlans(later.Stack)
	if !later.HasWork(r.Repository.Config) {
		return "", r.finishEmpty("The last plan, of " + page.Visible(later.Stack) + ", has been applied or discarded; there is nothing left to do.")
	}
	return later.Stack, nil
}

func describeLastPlan(s checkout.ApplyScope) string {
	if s.Stack == "" {
		return "the last plan command did not finish"
	}
	return "the last plan showed only " + s.Stack
}

func abbreviateOlder(s checkout.ApplyScope) string {
	var plans []string
	for _, p := range s.Older {
		plans = append(plans, p.Key+" ("+drawing.ChangeCounts(p.Changes)+")")
	}
	return stack.Abbreviate(plans, 10)
}

// askScope lists the older plans and asks whether to apply them. Any other answer refuses.
func (g *globals) askScope(ctx context.Context, s checkout.ApplyScope) scopeDecision {
	width := 0
	for _, p := range s.Older {
		width = max(width, len(p.Key))
	}
	fmt.Fprintf(g.Err, "assize: %s. These earlier plans are not applied yet:\n", page.Visible(describeLastPlan(s)))
	for _, p := range s.Older {
		fmt.Fprintf(g.Err, "  %-*s  %s\n", width, page.Visible(p.Key), drawing.ChangeCounts(p.Changes))
	}
	question := `Enter "all" to apply them`
	if s.Pending {
		question = `Enter "last" to apply only ` + s.Stack + `, or "all" to apply the earlier plans`
	}
	if s.Pending && (s.Member || s.CanJoin) {
		question += " too"
	}
	fmt.Fprintf(g.Err, "%s: ", page.Visible(question))

	answer, _ := g.ReadLine(ctx, false) // treat a read error as no answer
	switch strings.TrimSpace(answer) {
	case "all", "rollout": // earlier releases asked for "rollout" or "newest"
		return applyRollout
	case "last", "newest":
		if s.Pending {
			return applyLast
		}
	}
	return refuseOlder
}

// refuseOlderPlans returns the refusal that gives the command for each choice.
func (r *rolloutCommand) refuseOlderPlans(s checkout.ApplyScope) error {
	c := r.choice
	hint := "for the whole rollout: assize apply --all" + c.commandArgs() + inDir(c.dir) + "; to drop it: assize discard" + inDir(c.dir)
	if s.Pending {
		hint = "for only the last plan: assize apply" + stackRef{c.dir, s.Stack}.commandArgs() + "; " + hint
	}
	return problem.New(api.Refused, "nothing was applied: %s, but the last rollout still has the earlier plans of %s", describeLastPlan(s), abbreviateOlder(s)).
		WithRefusal("ambiguous_apply").
		WithHint("%s", hint)
}

// warnUnsavedPlan says that an apply of keys leaves out the stack of the last plan, if that plan was not saved for it.
func (r *rolloutCommand) warnUnsavedPlan(s checkout.ApplyScope, keys []stack.Key) {
	if s.Stack == "" || s.Saved || r.choice.narrows() || slices.Contains(keyNames(keys), s.Stack) {
		return
	}
	r.g.printWarnings(s.Stack + " is not applied, because its last plan saved nothing for this command; run assize plan" + stackRef{r.choice.dir, s.Stack}.commandArgs())
}

// warnLeftPlans names the work that an apply of only the last plan leaves.
func (r *rolloutCommand) warnLeftPlans(last string) {
	inRollout, alone := checkout.Unapplied(r.Repository)
	isLast := func(k stack.Key) bool { return k.String() == last }
	if left := keyNames(slices.DeleteFunc(inRollout, isLast)); len(left) > 0 {
		r.g.printWarnings("the last rollout is still pending for " + stack.Abbreviate(left, 10) + "; run assize apply --all" + inDir(r.choice.dir))
	}
	for _, k := range slices.DeleteFunc(alone, isLast) {
		r.g.printWarnings(k.String() + " has an earlier saved plan, which is not applied; run assize apply" + stackRef{r.choice.dir, k.String()}.commandArgs())
	}
}
