package checkout

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
)

// A scheduler executes the actions of a [rollout.Queue] in goroutines.
type scheduler struct {
	rollout.Schedule
	parallel int                    // less than 1 means 1
	watch    func(api.RolloutEvent) // may be nil
	now      func() time.Time
	planning bool

	mu      sync.Mutex // guards results and calls of watch
	results []api.StackResult
}

// A stackFunc runs one stack and reports each phase that it enters.
type stackFunc func(ctx context.Context, k stack.Key, phase func(string)) api.StackResult

// unordered makes s start every stack, whatever the results of the others.
func (s *scheduler) unordered() *scheduler {
	s.Awaited = func(stack.Key) []stack.Key { return nil }
	return s
}

// run returns one result per stack, by wave and key (docs/reference/rollouts.md#order-and-status).
// After an interrupt it starts nothing, but waits for running stacks.
func (s *scheduler) run(ctx context.Context, work stackFunc) []api.StackResult {
	s.results = s.Results("")
	index := map[string]int{}
	for i, r := range s.results {
		index[r.Stack] = i
	}
	s.emitEvent(api.RolloutEvent{Event: "begin", Rollout: &api.Rollout{
		Format: api.RolloutFormat, Stacks: slices.Clone(s.results), Counts: api.RolloutCounts{Stacks: len(s.results)},
	}})
	queue, finished, running := rollout.NewQueue(s.Schedule), make(chan stack.Key), 0
	for {
		for running < max(1, s.parallel) {
			a, ok := queue.Next()
			if !ok {
				break
			}
			i := index[a.Stack.String()]
			switch {
			case a.BlockedBy != "":
				s.finishStack(i, api.StackResult{Status: api.StackBlocked, Via: a.BlockedBy}, 0)
			case a.Skip || ctx.Err() != nil:
				s.finishStack(i, api.StackResult{Status: api.StackSkipped}, 0)
			default:
				running++
				go func() {
					defer func() { finished <- a.Stack }()
					s.runStack(ctx, i, a.Stack, work)
				}()
				continue
			}
			queue.Finish(a.Stack, s.results[i].Status)
		}
		if running == 0 {
			return s.results
		}
		k := <-finished
		running--
		queue.Finish(k, s.queueStatus(s.results[index[k.String()]]))
	}
}

// queueStatus returns the status that decides whether later stacks start. A saved plan that only lacks an
// override does not block the plans of later stacks, so that the whole rollout can be reviewed at once.
func (s *scheduler) queueStatus(result api.StackResult) api.StackStatus {
	if s.planning && result.Status == api.StackRefused && result.Warrant != "" {
		return api.StackPlanned
	}
	return result.Status
}

// runStack runs work for one stack, and records a result even if work panics (docs/reference/rollouts.md#order-and-status).
func (s *scheduler) runStack(ctx context.Context, i int, k stack.Key, work stackFunc) {
	started := s.now()
	var result api.StackResult
	defer func() {
		_ = recover() // do not show the panic's value, which may contain data from the plan
		s.finishStack(i, rollout.Validated(result), s.now().Sub(started))
	}()
	result = work(ctx, k, func(phase string) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.results[i].Status == "" {
			s.emitEvent(api.RolloutEvent{Event: "phase", Stack: k.String(), Phase: phase})
		}
	})
}

func (s *scheduler) finishStack(i int, result api.StackResult, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	result.Stack, result.Wave, result.Seconds = s.results[i].Stack, s.results[i].Wave, float64(took.Milliseconds())/1000
	s.results[i] = result
	s.emitEvent(api.RolloutEvent{Event: "stack", Stack: result.Stack, Result: &result})
}

func (s *scheduler) emitEvent(e api.RolloutEvent) {
	if s.watch != nil {
		e.Time = rollout.Timestamp(s.now())
		s.watch(e)
	}
}
