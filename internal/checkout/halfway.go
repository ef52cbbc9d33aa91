package checkout

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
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
	t.held = map[string]error{}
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
