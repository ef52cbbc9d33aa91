package checkout

import (
	"cmp"
	"context"
	"errors"
	"io"
	"path/filepath"
	"slices"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// reportBytes limits the diagnostics and the apply result of each stack in a rollout.
const reportBytes = 10 << 10

// A Rollout runs one command over several stacks of a repository. Call [Rollout.Lock]
// before planning or applying.
type Rollout struct {
	Driver     *Driver
	Repository *repo.Repository
	BaseRef    string // the base branch of a new rollout; "" for the default
	Parallel   int
	Observer   Observer

	// Hold, which may be nil, lets a CI pipeline refuse planned stacks, because the pipeline's apply runs in another
	// checkout.
	Hold HoldFunc
	// CheckStart returns the reason not to start the apply of another stack. It may be nil.
	CheckStart func() error
	// Continuation says what other CI jobs have left of the plans to apply. Its zero value changes nothing.
	Continuation rollout.Continuation

	record *record
	named  bool // the apply selects its stacks with arguments
}

// An Observer shows a rollout's progress and results to the user.
type Observer interface {
	// Progress receives the rollout's events. It is called by one goroutine at a time.
	Progress(api.RolloutEvent)
	// Attach subscribes to a job's events. The observer must write everything about the job to output.
	Attach(j *Job, output io.Writer)
	// Explain adapts the hints in a job's result and error before they are recorded.
	Explain(j *Job, r *api.StackResult, err error) error
	// Done receives a job's result and output.
	Done(r api.StackResult, output []byte)
}

// Lock locks the repository's rollout record until [Rollout.Close] is called.
func (r *Rollout) Lock() (err error) {
	r.Driver.graph.set(r.Repository)
	r.record, err = lockRecord(r.Repository.Config)
	return err
}

// Close releases the lock on the rollout's record.
func (r *Rollout) Close() {
	if r.record != nil {
		r.record.close()
	}
}

func (r *Rollout) newRecord(kind api.RolloutKind) api.Rollout {
	return api.Rollout{
		Format: api.RolloutFormat, ID: newID("rollout_"), Created: r.Driver.timestamp(),
		Kind: kind, Base: r.Repository.Base.Name, BaseRef: r.BaseRef, Commit: disk.Commit(r.Repository.Config.Root), Stacks: []api.StackResult{},
	}
}

// A task is the work to do on each of several stacks.
type task struct {
	kind api.RolloutKind
	mode settings.Mode
	keys []stack.Key
	work func(context.Context, *Job) (api.StackResult, error)
	// review, if set, amends the results once every stack has finished.
	review func([]api.StackResult) error
	// forecast is set only if the task is an apply, which is checked before it starts. The function returns the
	// error that a stack's apply is certain to end with, and changes nothing.
	forecast func(context.Context, *Job) error

	awaited   map[string][]string // by stack, the former readers that go first; see [rollout.CutoverFacts.AwaitedReaders]
	refused   map[stack.Key]error // the result of [Driver.Admit]
	held      map[string]error    // the stacks that a refusal or the rollout check holds back while the others are applied
	freshness repo.Freshness
	moves     *repo.Moves
	moving    *sync.Mutex // makes the stacks of a move run one at a time; see [Rollout.takeMoveTurn]
}

// executeTask runs a task in dependency order and records the results.
func (r *Rollout) executeTask(ctx context.Context, t task) (api.Rollout, error) {
	var out api.Rollout
	if r.record == nil {
		out = r.newRecord(t.kind)
	} else {
		out = r.record.state
		out.Kind = t.kind
	}
	t.freshness = r.Repository.Freshness(ctx, out.BaseRef)
	if err := r.prepareDirectories(t); err != nil {
		return out, err
	}
	r.Driver.graph.set(r.Repository)
	moves, err := r.Driver.listMoves(ctx, r.Repository.Config, out.BaseRef)
	if err != nil {
		return out, err
	}
	t.moves, t.moving = moves, new(sync.Mutex)
	if t.forecast != nil {
		if refused, err := r.checkApply(ctx, &t); err != nil {
			return out, err
		} else if refused != nil {
			return *refused, nil
		}
	}

	s := r.newScheduler(t, out)
	var states sync.Map
	out.Stacks = s.run(ctx, func(ctx context.Context, k stack.Key, phase func(string)) api.StackResult {
		if err := s.Cyclic[k]; err != nil {
			return r.storeResult(t.kind, r.Driver.concludeStack(api.StackResult{Stack: k.String()}, err))
		}
		if err := t.held[k.String()]; err != nil {
			return r.Driver.concludeStack(api.StackResult{Stack: k.String()}, err)
		}
		defer r.takeMoveTurn(t, k)()
		// Stacks that share a state go one at a time. They would collide on its lock, and in an
		// apply the later plan must be refused as stale.
		if found, _ := r.Repository.Graph.Stack(k); found.State.ID != "" {
			stateLock, _ := states.LoadOrStore(found.State.Address(), new(sync.Mutex))
			stateLock.(*sync.Mutex).Lock()
			defer stateLock.(*sync.Mutex).Unlock()
		}
		return r.storeResult(t.kind, r.executeStack(ctx, t, k, phase))
	})

	var reviewErr error
	if t.review != nil {
		reviewErr = t.review(out.Stacks)
		out.FailedPreviews, out.FormerDependencies = r.record.state.FailedPreviews, r.record.state.FormerDependencies
	}
	out.Counts, out.Cost = rollout.Count(out.Stacks), rollout.TotalCost(out.Stacks)
	if r.record == nil {
		return out, nil
	}
	// A held stack keeps its recorded result, because its plan can still be applied by name.
	started := slices.DeleteFunc(slices.Clone(out.Stacks), func(s api.StackResult) bool { return t.held[s.Stack] != nil })
	return out, errors.Join(reviewErr, r.record.update(func(all *api.Rollout) { rollout.Merge(all, started...) }))
}

// newScheduler returns a scheduler for a task. The scheduler sends its events to the observer, with the rollout's
// details taken from out.
func (r *Rollout) newScheduler(t task, out api.Rollout) *scheduler {
	watch := func(e api.RolloutEvent) {
		if e.Rollout != nil {
			begun := out
			begun.Stacks, begun.Counts = e.Rollout.Stacks, e.Rollout.Counts
			e.Rollout = &begun
		}
		r.Observer.Progress(e)
	}
	return &scheduler{
		Schedule: rollout.NewSchedule(r.Repository.Graph.WithOrder(t.awaited), t.kind, t.keys),
		parallel: r.Parallel, watch: watch, now: r.Driver.Now, planning: t.mode == settings.Plan,
	}
}

// prepareDirectories relocates each private directory that one of the stacks' configurations would read, before any
// stack starts to use its private directory. It also refuses a --var that none of the stacks declares.
func (r *Rollout) prepareDirectories(t task) error {
	undeclared := map[string]int{}
	root := r.Repository.Config.Root
	dirs := []string{root}
	for _, k := range t.keys {
		dirs = append(dirs, filepath.Join(root, filepath.FromSlash(k.Path)))
	}
	for _, k := range t.keys {
		j, err := r.Driver.Open(r.Repository.Config, k, t.mode)
		if err != nil {
			continue // the error is reported later, as the stack's result
		}
		for _, name := range slices.Compact(slices.Sorted(slices.Values(j.Stack.Variables.DropUndeclared()))) {
			undeclared[name]++
			if undeclared[name] == len(t.keys) {
				return undeclaredVariable(name)
			}
		}
		warnings, err := j.Stack.HidePrivate(dirs...)
		r.Repository.Warnings = append(r.Repository.Warnings, warnings...)
		if err != nil {
			return err
		}
	}
	return nil
}

func undeclaredVariable(name string) error {
	return problem.New(api.Invalid, "--var sets %.100q, which is not a declared variable", name).WithHint("check its spelling")
}

// openJob opens a stack of a task, and connects it to the record and the observer.
func (r *Rollout) openJob(t task, k stack.Key, phase func(string)) (*Job, error) {
	j, err := r.Driver.Open(r.Repository.Config, k, t.mode)
	if err != nil {
		return nil, err
	}
	j.record, j.freshness, j.shared = r.record, t.freshness, r.Repository.Scan.Warnings
	j.formerDir = r.Repository.FormerDirs[k.Path]
	j.Stack.Variables.DropUndeclared() // variables that this stack does not declare are meant for other stacks
	if t.mode != settings.Apply {
		j.warn(j.freshness.Warning(k.String()))
	}
	j.reportPhases(phase)
	r.Observer.Attach(j, &j.output)
	return j, nil
}

func (r *Rollout) executeStack(ctx context.Context, t task, k stack.Key, phase func(string)) api.StackResult {
	j, err := r.openJob(t, k, phase)
	if err != nil {
		return r.Driver.concludeStack(api.StackResult{Stack: k.String()}, err)
	}

	if j.Stack.IsUnit() {
		defer r.Driver.turns.take(k.Instance)()
	}
	var result api.StackResult
	log, err := j.runLogged(func() (err error) {
		result, err = t.work(ctx, j)
		return err
	})
	result.Stack, result.Log = k.String(), cmp.Or(log, result.Log)
	return r.concludeJob(j, result, err)
}

// concludeJob completes a job's result, and hands it to the observer.
func (r *Rollout) concludeJob(j *Job, result api.StackResult, err error) api.StackResult {
	result.Warnings, result.Behind = j.Warnings, j.freshness.Behind[result.Stack]
	err = r.Observer.Explain(j, &result, err)
	result = r.Driver.concludeStack(result, err)
	report := j.report.Limit(reportBytes)
	result.Diagnostics, result.DiagnosticsOmitted, result.Apply = report.Diagnostics, report.Omitted, report.Apply
	result.Timings, result.Sections = report.Timings, report.Sections
	result.Encrypted = j.Stack.Work.EncryptsState()
	r.Observer.Done(result, []byte(j.MaskOutput(j.output.String())))
	return result
}

// storeResult writes a stack's result to the rollout's record. If the write fails, the stack counts as failed,
// because the next command would not know its result.
func (r *Rollout) storeResult(kind api.RolloutKind, result api.StackResult) api.StackResult {
	result.At = cmp.Or(result.At, r.Driver.timestamp())
	if r.record == nil {
		return result
	}
	put := r.record.putResult
	if kind == api.RolloutPlan {
		put = r.record.putBatched
	}
	if err := put(result); err != nil && result.Status.Good() {
		return r.Driver.concludeStack(result, err)
	}
	return result
}

// Drift plans the stacks without saving or evaluating the plans.
func (r *Rollout) Drift(ctx context.Context, keys []stack.Key) (api.Rollout, error) {
	return r.executeTask(ctx, task{kind: api.RolloutDrift, mode: settings.Drift, keys: keys, work: detectDrift})
}

func detectDrift(ctx context.Context, j *Job) (api.StackResult, error) {
	r := api.StackResult{Status: api.StackUnchanged}
	runID := newID("run_")
	if err := j.prePlan(ctx, runID); err != nil {
		return r, err
	}
	j.noteFormerInputs(ctx, PlanOptions{})
	planned, err := j.Stack.Plan(ctx, runner.Options{})
	if errors.Is(err, unitrun.ErrExcluded) {
		return skippedResult(), nil
	}
	if err != nil {
		return r, err
	}
	defer planned.Close()
	r.Summary, r.Drift = new(planned.Plan.Summary()), planned.Plan.Drift()
	r.Ignored = planned.Plan.IgnoredChanges()
	for _, d := range r.Drift {
		if d.Cause == api.DriftOutside {
			r.Drifted++
		}
	}
	if (run.DriftCheck{Outside: r.Drifted, HasChanges: planned.Changes && !planned.Plan.OnlyReads()}).Drifted() {
		r.Status = api.StackDrifted
	}
	return r, j.Stack.FinishPlan(ctx, runner.AfterPlan{RunID: runID, File: planned.File(), Show: planned.Show})
}
