package rollout

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An approval can take days, in which other pipelines apply, and a failed apply job can be repeated. This file decides
// what is left of such a job's work (docs/reference/ci.md#late-and-repeated-jobs).

// ContinuationFacts describe an apply job when it starts.
type ContinuationFacts struct {
	PipelineFacts
	ID   string         // of the job's rollout
	Seen PipelineRecord // the record when the plans were made
	Work PipelineWork

	Due    []string // the selected stacks that a new pipeline of the job's commit would plan now
	Moving []string // the stacks whose plans move objects between states
	// Overtaken has a refusal for each plan that destroys objects of a stack which a newer commit has changed.
	Overtaken map[string]error
	// Unended has a refusal for each plan that may create objects again which a killed job has left out of the state.
	Unended map[string]error
	// Dependencies has the direct and indirect dependencies of each stack. Predecessors also has the stacks that are only
	// ordered before it.
	Dependencies, Predecessors map[string][]string
}

// A Continuation says how an apply job treats the stacks that other jobs, or its own earlier attempts, have worked on.
// It applies the other plans as they are.
type Continuation struct {
	Applied []string         // nothing is left to do
	Replan  []string         // applied only if the approved plan covers a new one
	Held    map[string]error // left to the next pipeline
	Work    PipelineWork     // the part of the job's work that it records
}

// IsDone reports whether an earlier attempt of the job has applied all its plans.
func (f ContinuationFacts) IsDone() bool {
	attempted := slices.ContainsFunc(f.Work.Selected, func(key string) bool { return f.Record.Of(key).Rollout == f.ID })
	pending := slices.ContainsFunc(f.Work.Selected, func(key string) bool { return f.Record.Of(key).Pending })
	return attempted && !pending
}

// Continue returns an error only if the job must do nothing at all.
func (f ContinuationFacts) Continue() (Continuation, error) {
	c := Continuation{Held: map[string]error{}}
	if err := f.CheckOrder(nil); err != nil {
		return c, err
	}
	for _, key := range f.Work.Selected {
		f.classify(&c, key)
	}
	f.reopenDependents(&c)
	f.holdMoves(&c)
	f.holdSuccessors(&c)
	leftAlone := f.holdOvertaken(&c)
	c.Replan = slices.DeleteFunc(c.Replan, func(key string) bool { return c.Held[key] != nil })
	for _, key := range f.Work.Selected {
		// The graph of today's commit does not order deleted stacks, so their destroy goes on only as a whole.
		if f.Work.DestroyAt != "" && c.Held[key] != nil {
			return c, c.Held[key]
		}
	}
	c.Work = f.narrowWork(c, leftAlone)
	return c, nil
}

// isTouched reports whether a job has started to change a stack since the plans were made.
func (f ContinuationFacts) isTouched(key string) bool {
	return f.Record.Of(key).isTouchedSince(f.Seen.Of(key))
}

func (f ContinuationFacts) isTakenOver(key string) bool {
	return f.Positions[f.Record.Of(key).Started] == Newer
}

func (f ContinuationFacts) classify(c *Continuation, key string) {
	was, now := f.Seen.Of(key), f.Record.Of(key)
	isDue := slices.Contains(f.Due, key)
	if !slices.Contains(f.Work.Planned, key) {
		isOutdated := now.Pending && !was.Pending && !slices.Contains(f.Work.Outdated, key)
		if isDue && (f.isTouched(key) || isOutdated) && !f.isTakenOver(key) {
			c.Held[key] = newOutdatedError(key)
		}
		return
	}

	isDisturbed := f.isTouched(key) || f.isTakenOver(key) || slices.ContainsFunc(f.Dependencies[key], f.isTouched)
	// A manual run can be meant to repair drift or to apply new variables, which another job's apply may not have done.
	isSettled := !isDue && (!f.Work.Forced || now.Rollout == f.ID)
	switch {
	case isDisturbed && isSettled:
		c.Applied = append(c.Applied, key)
	case f.isTakenOver(key):
		c.Held[key] = f.CheckOrder([]string{key})
	case !slices.Contains(f.Work.Ready, key): // the plan job has left it out already
	case f.Unended[key] != nil:
		c.Held[key] = f.Unended[key]
	case !isDisturbed:
	case len(now.Unsaved) > 0:
		c.Held[key] = problem.New(api.Refused, "an apply could not write the state of %s, so its plan may create resources again", key).
			WithRefusal("unsaved_state").
			WithHint("recover that state with a manual run, and run the job again")
	case len(f.Work.Changing) == 0 || f.Work.DestroyAt != "": // a job without changes has no approval and no credentials
		c.Held[key] = newOutdatedError(key)
	default:
		c.Replan = append(c.Replan, key)
	}
}

const replanHint = "run the whole pipeline again, which makes a new plan"

func newOutdatedError(key string) error {
	return problem.New(api.Stale, "another job has worked on %s or its dependencies since these plans were made", key).
		WithRefusal("outdated_pipeline").
		WithHint(replanHint)
}

// reopenDependents plans an applied stack again if this job has yet to change one of its dependencies.
func (f ContinuationFacts) reopenDependents(c *Continuation) {
	remains := func(key string) bool {
		return slices.Contains(f.Work.Changing, key) && !slices.Contains(c.Applied, key)
	}
	var applied []string
	for _, key := range c.Applied {
		switch {
		case f.isTakenOver(key) || !slices.ContainsFunc(f.Dependencies[key], remains):
			applied = append(applied, key)
		case slices.Contains(f.Work.Ready, key):
			c.Replan = append(c.Replan, key)
		}
	}
	c.Applied = applied
}

// holdMoves lets a move go on only as it was planned, because each of its plans relies on the states of both sides.
func (f ContinuationFacts) holdMoves(c *Continuation) {
	isRevised := func(key string) bool {
		return c.Held[key] != nil || slices.Contains(c.Applied, key) || slices.Contains(c.Replan, key)
	}
	if !slices.ContainsFunc(f.Moving, isRevised) {
		return
	}
	for _, key := range f.Moving {
		if c.Held[key] == nil && !slices.Contains(c.Applied, key) && slices.Contains(f.Work.Ready, key) {
			c.Held[key] = newOutdatedError(key)
		}
	}
}

// holdSuccessors holds the stacks that wait for a held one.
func (f ContinuationFacts) holdSuccessors(c *Continuation) {
	order := Order[string]{
		Dependencies: func(key string) []string { return f.Dependencies[key] },
		Predecessors: func(key string) []string { return f.Predecessors[key] },
		HasChanges: func(key string) bool {
			return slices.Contains(f.Work.Changing, key) && !slices.Contains(c.Applied, key)
		},
	}
	for before := 0; before < len(c.Held); { // a held move holds further stacks
		before = len(c.Held)
		for _, key := range f.Work.Ready {
			first, waits := order.FindAwaited(key, func(other string) bool { return c.Held[other] != nil })
			if waits && c.Held[key] == nil && !slices.Contains(c.Applied, key) {
				c.Held[key] = problem.New(api.Refused, "it waits for %s, which is not applied yet", first).WithRefusal("order").WithHint(replanHint)
			}
		}
		f.holdMoves(c)
	}
}

// holdOvertaken returns the stacks that are held only because of a newer commit. The job does not record them, or it
// would outdate the plans of that commit's pipeline.
func (f ContinuationFacts) holdOvertaken(c *Continuation) (keys []string) {
	before := maps.Clone(c.Held)
	for key, refusal := range f.Overtaken {
		if c.Held[key] == nil && !slices.Contains(c.Applied, key) {
			c.Held[key] = refusal
		}
	}
	f.holdMoves(c)
	f.holdSuccessors(c)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Held)), func(key string) bool { return before[key] != nil })
}

// narrowWork leaves out the stacks of newer jobs and those in leftAlone, and keeps each other held stack pending.
func (f ContinuationFacts) narrowWork(c Continuation, leftAlone []string) PipelineWork {
	selectedWhere := func(test func(string) bool) []string {
		return slices.DeleteFunc(slices.Clone(f.Work.Selected), func(key string) bool {
			return f.isTakenOver(key) || slices.Contains(leftAlone, key) || !test(key)
		})
	}
	w := f.Work
	w.Selected = selectedWhere(func(string) bool { return true })
	w.Planned = selectedWhere(func(key string) bool { return slices.Contains(f.Work.Planned, key) || c.Held[key] != nil })
	w.Ready = selectedWhere(func(key string) bool {
		return slices.Contains(c.Applied, key) || slices.Contains(f.Work.Ready, key) && c.Held[key] == nil
	})
	w.Changing = selectedWhere(func(key string) bool {
		return slices.Contains(f.Work.Changing, key) && c.Held[key] == nil && !slices.Contains(c.Applied, key)
	})
	if len(w.Changing) < len(f.Work.Changing) {
		isChanging := func(key string) bool { return slices.Contains(w.Changing, key) }
		w.Outdated = slices.DeleteFunc(slices.Clone(w.Outdated), func(key string) bool {
			return !f.Record.Of(key).Pending && !slices.ContainsFunc(f.Dependencies[key], isChanging)
		})
	}
	return w
}
