package checkout

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// holdForReaders lets an apply go on without the stacks whose new outputs a reader cannot take, by adding them to
// the task's held stacks. It reports false if the whole apply must be refused: the violations have another cause,
// no stack is left, or the rest does not pass the rollout check alone.
func (r *Rollout) holdForReaders(ctx context.Context, t *task, s *survey, violations []rollout.Violation, pending []stack.Key) (holds bool, _ error) {
	var broken []stack.Key
	for _, v := range violations {
		if v.Code != rollout.BrokenReader {
			return false, nil
		}
		broken = append(broken, s.stacks[v.Stack].key)
	}
	held, free := rollout.SplitAtHeld(r.Repository.Graph, &r.record.state, pending, broken, r.Driver.Named)
	if len(free) == 0 {
		return false, nil
	}

	rest := r.surveyPlans(ctx, r.record.state, free, settings.Apply)
	remaining, err := rest.check(ctx)
	if err != nil {
		return true, err
	}
	if len(remaining) > 0 {
		return false, nil
	}

	t.awaited = rest.listAwaitedReaders()
	var names []string
	for _, k := range held {
		names = append(names, k.String())
	}
	for _, name := range names {
		notice := problem.Notice{Code: rollout.Halfway, What: "rollout", Hint: s.previewHint(names)}
		notice.Message = name + " changes its outputs, and a stack that reads them is held back"
		if i := slices.IndexFunc(violations, func(v rollout.Violation) bool { return v.Stack == name }); i >= 0 {
			notice.Code = violations[i].Code
			notice.Message = violations[i].Message()
		}
		t.held[name] = run.RefuseAs(problem.New(api.Conflict, "%s", notice.Message).WithHint("%s", notice.Hint), []problem.Notice{notice})
	}
	return true, nil
}

// DescribeHolds returns a sentence for each unfinished stack that a reader's preview holds back.
func DescribeHolds(r api.Rollout) (holds []string) {
	for _, result := range r.Stacks {
		if hold := describeHold(r, result); hold != "" {
			holds = append(holds, hold+".")
		}
	}
	return holds
}

func describeHold(r api.Rollout, result api.StackResult) string {
	var readers []string
	for _, reader := range r.Stacks {
		if slices.Contains(r.FailedPreviews[reader.Stack], result.Stack) {
			readers = append(readers, reader.Stack)
		}
	}
	if len(readers) == 0 || !rollout.Unfinished(result) {
		return ""
	}
	return result.Stack + " is held back unless an apply names it, because " + stack.Abbreviate(readers, rollout.NamesMax) + " cannot be applied with its new outputs"
}

// DescribeObstacles returns the holds and errors that the last rollout has for the stacks, or for the readers that hold
// them back. A person who did not see the output of the plan command needs them to review its plans.
func DescribeObstacles(cfg repo.Config, keys []stack.Key) (obstacles []string) {
	last, _ := LastRollout(cfg) // without a last rollout, there is no obstacle
	isSelected := func(key string) bool {
		return slices.ContainsFunc(keys, func(k stack.Key) bool { return k.String() == key })
	}
	for _, result := range last.Stacks {
		if hold := describeHold(last, result); hold != "" && isSelected(result.Stack) {
			obstacles = append(obstacles, hold)
		}
		concerns := isSelected(result.Stack) || slices.ContainsFunc(last.FailedPreviews[result.Stack], isSelected)
		if result.Error != "" && concerns {
			obstacles = append(obstacles, "in the last rollout, "+result.Stack+" did not pass: "+result.Error)
		}
	}
	return obstacles
}
