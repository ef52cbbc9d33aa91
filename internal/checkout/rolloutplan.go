package checkout

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Plan starts a new rollout and plans its stacks. First it removes the previous rollout and the stacks' saved
// plans, and records every stack as skipped, so that a killed command cannot leave a rollout that looks
// complete (docs/reference/rollouts.md#planning).
func (r *Rollout) Plan(ctx context.Context, keys []stack.Key, o PlanOptions) (api.Rollout, error) {
	kind := api.RolloutPlan
	if o.Flags.Destroy {
		kind = api.RolloutDestroy
	}
	started := r.newRecord(kind)
	checkReferences := r.Repository.CheckReferences
	// In a pipeline, Hold refuses each stack that depends on a missing stack, so only a cycle stops the whole plan.
	if r.Hold != nil {
		checkReferences = r.Repository.Graph.CheckDeclaredCycles
	}
	if err := checkReferences(keys); err != nil {
		return started, err
	}
	if o.Flags.Destroy {
		if err := r.checkOneWorkspace(keys); err != nil {
			return started, err
		}
	}
	started.Incomplete = len(r.Repository.Scan.Problems) > 0
	started.FormerDependencies = r.carryFormerDependencies(keys)
	earlier, release := r.holdPlans(keys)
	defer release()
	warnings, err := r.voidPlans(r.pendingDestroys())
	r.Repository.Warnings = append(r.Repository.Warnings, warnings...)
	if err != nil { // keep the last rollout's record, which guards the destroy plans that could not be removed
		return started, err
	}
	if err := forgetLaterPlan(r.Repository.Config); err != nil {
		return started, err
	}
	started.Stacks = rollout.NewSchedule(r.Repository.Graph, kind, keys).Results(api.StackSkipped)
	if err := r.record.update(func(all *api.Rollout) { *all = started }); err != nil || len(keys) == 0 {
		return started, err
	}
	_, _ = r.voidPlans(keys) // if a saved plan cannot be removed, the stack's new plan reports that failure
	files, err := scan.Checkout(r.Repository.Config.Root)
	if err != nil {
		return started, err
	}
	p := &planner{
		options: o, earlier: earlier, keys: keys, files: files, stacks: r.Repository.Graph, owners: map[stack.State]stack.Key{}, pending: preview.Pending{},
		changed: map[string]bool{}, altered: map[string]bool{}, deferred: map[string]bool{}, observed: map[stack.Key]stack.Observed{},
		unaffected: map[stack.Key]bool{},
	}
	for _, k := range keys {
		if s, ok := p.stacks.Stack(k); ok && s.State != (stack.State{}) {
			p.owners[s.State.Address()] = k
		}
	}
	if !o.Flags.Destroy {
		if p.provider, err = preview.Serve(); err != nil {
			return started, err
		}
		defer p.provider.Close()
	}
	review := func(results []api.StackResult) error {
		r.checkEdges(p.observed, p.pending, results)
		p.suggestMoves(results)
		p.noteUnpreviewed(r.record, results)
		if err := r.recordFormerDependencies(ctx, keys, results, p.observed); err != nil {
			return err
		}
		if err := r.checkPlanned(ctx, keys, results); err != nil || r.Hold == nil {
			return err
		}
		return r.applyHolds(ctx, keys, results, p.observed)
	}
	return r.executeTask(ctx, task{kind: kind, mode: settings.Plan, keys: keys, work: p.planInWorkspace, review: review})
}

// A planner plans each stack of a rollout against the planned outputs of the stacks before it (docs/concepts/preview.md).
type planner struct {
	keys     []stack.Key // the stacks of the rollout
	options  PlanOptions
	earlier  map[stack.Key]*earlierPlan
	files    fs.FS
	stacks   stack.Graph
	owners   map[stack.State]stack.Key // the rollout's stacks, by the address of their state
	provider *preview.Provider         // supplies planned upstream outputs to previews; nil in a destroy, where upstream stacks go last

	mu       sync.Mutex
	pending  preview.Pending
	changed  map[string]bool // the keys of the stacks that have changes or are deferred
	altered  map[string]bool // the keys of the stacks that change or remove an existing output; see [rollout.AltersOutputs]
	deferred map[string]bool
	observed map[stack.Key]stack.Observed
	turnover []statemove.Turnover

	unaffected map[stack.Key]bool // the stacks whose preview failed, but which use no output that changes
}

// planInWorkspace calls planStack, and adds the selected workspace to the result, because the apply must use
// the same workspace.
func (p *planner) planInWorkspace(ctx context.Context, j *Job) (api.StackResult, error) {
	workspace, fromVariable := j.Stack.Env.ExternalWorkspace()
	if workspace != "" && !fromVariable && len(p.keys) > 1 {
		j.warn(fmt.Sprintf("it uses the workspace %q, which is selected in its directory; TF_WORKSPACE selects one for all stacks", workspace))
	}
	result, err := p.planStack(ctx, j)
	result.Workspace = workspace
	return result, err
}

func (p *planner) planStack(ctx context.Context, j *Job) (api.StackResult, error) {
	o := p.options
	o.earlier = p.earlier[j.Key]
	dir, reading, err := p.stateReads(ctx, j)
	if err != nil {
		return api.StackResult{}, err
	}
	if upstream := p.deferredInputs(j, reading); len(upstream) > 0 {
		return p.deferStack(j, upstream)
	}
	pending := p.pendingInputs(j, reading)
	if len(pending) > 0 {
		var memory preview.Memory
		defer memory.Close()
		o.upstream, o.overlay = pending.Keys(), p.overlayFunc(j, preview.Mirroring{Path: dir, Reading: reading, Upstreams: pending.Upstreams()}, &memory)
		o.outputs = p.plannedOutputs(j)
	}
	planned, err := j.planStack(ctx, o)
	if errors.Is(err, unitrun.ErrExcluded) {
		return skippedResult(), nil
	}
	use := runner.UsesAltered
	if err != nil && planned.Plan == nil && ctx.Err() == nil {
		use = j.Stack.ClassifyOutputUse(reading, pending)
		if upstream, reason := p.findDeferral(j, pending, use, err); reason != "" {
			j.output.Reset() // hide the failed plan's output, whose advice does not fit a deferred stack; the log keeps it
			j.warn(reason)
			return p.deferStack(j, upstream)
		}
		if p.hasNothingToDestroy(ctx, j, err) {
			j.output.Reset()
			return api.StackResult{Status: api.StackUnchanged, SkipReason: "its state is empty"}, nil
		}
		_, err = j.restoreAfterLock(o, pending.Annotate(err, j.output.String()))
	}
	if planned.Plan != nil && len(p.keys) > 1 { // record the plan's creates and destroys even if a policy denies the plan
		turnover := statemove.TurnoverOf(j.Key.String(), planned.Plan)
		turnover.Environment, turnover.Encrypted = j.settings.Environment, j.Stack.Work.EncryptsState()
		p.mu.Lock()
		p.turnover = append(p.turnover, turnover)
		p.mu.Unlock()
	}
	if err != nil && len(pending) > 0 {
		p.holdUpstreams(j, listBlamedUpstreams(j, planned, reading, pending, use))
	}
	if err != nil && !planned.Saved {
		return planned.stackResult(), err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.observed[j.Key] = planned.states
	if planned.Changes && p.provider != nil {
		s, _ := p.stacks.Stack(j.Key)
		p.changed[j.Key.String()], p.altered[j.Key.String()] = true, rollout.AltersOutputs(planned.Plan)
		p.pending.Add(s, planned.Plan, planned.Warrant.Binding.State)
	}
	return planned.stackResult(), err // err is set if the plan needs an override
}

// stateReads returns the directory in which the tool runs, relative to the repository's root, and the states
// that the configuration in that directory reads.
func (p *planner) stateReads(ctx context.Context, j *Job) (dir string, reading scan.Reading, err error) {
	if j.Stack.IsUnit() {
		return "", p.scannedReads(j.Key), p.checkUnitOrder(j)
	}
	if p.provider == nil && !j.Stack.Specified() || j.Stack.ResolveTool(ctx) != nil {
		// If the tool cannot be found, return no error here, because the plan reports it.
		return "", reading, nil
	}
	if dir, err = filepath.Rel(j.Config.Root, j.Stack.Work.ToolDir()); err != nil {
		return "", reading, err
	}
	effective := j.Stack.Env.ScanSettings(dir)
	if reading, err = scan.Reads(p.files, effective, j.Stack.Work.Tool().Name); err != nil || !j.Stack.Specified() {
		return effective.Path, reading, err
	}
	for i, read := range reading.Reads { // report positions in the CUE source
		if at := j.Stack.Spec.Positions()[read.Block+"."+read.Kind+"."+read.Name]; at.File != "" {
			reading.Reads[i].Position = fmt.Sprintf("%s:%d", path.Join(j.Key.Path, at.File), at.Line)
		}
	}
	return effective.Path, reading, p.checkOrder(j.Key, reading)
}

// checkOrder refuses a CUE specification that, once evaluated, reads the state of a stack in this rollout
// which the graph does not place first (docs/concepts/scan.md#cue-specifications).
func (p *planner) checkOrder(k stack.Key, reading scan.Reading) error {
	s, _ := p.stacks.Stack(k)
	dependencies := p.stacks.Dependencies(k)
	for _, r := range reading.Reads {
		for _, state := range r.States {
			if owner, ok := p.owners[state]; ok && owner != k && !slices.Contains(s.Reads, state) && !slices.Contains(dependencies, owner) {
				return problem.New(api.Invalid, "%s: %s reads the state of %s, but the graph has no such dependency", r.Position, k, owner).
					WithHint("add depends_on: [%s] to %s", owner, path.Join(k.Path, repo.DirectoryConfigName))
			}
		}
	}
	return nil
}

// pendingInputs returns the planned outputs that a stack reads. It warns about changing
// dependencies whose effect the plan cannot show.
func (p *planner) pendingInputs(j *Job, reading scan.Reading) preview.Pending {
	p.mu.Lock()
	defer p.mu.Unlock()
	pending, dependencies := p.pending.ReadBy(reading), p.stacks.Dependencies(j.Key)
	upstreams := p.passedUpstreams(j)
	maps.Copy(pending, p.pending.Of(upstreams))
	// Keep only the planned outputs of the stack's dependencies. Whether any other stack has been planned by now is a
	// matter of chance.
	maps.DeleteFunc(pending, func(key string, _ preview.PendingStack) bool {
		return !slices.ContainsFunc(dependencies, func(k stack.Key) bool { return k.String() == key })
	})
	for _, e := range p.stacks.Shape().Edges {
		if _, read := pending[e.To]; e.From == j.Key.String() && (e.Kind == api.DependsOn || e.Probable) && p.changed[e.To] && !read && !slices.Contains(upstreams, e.To) {
			j.Warnings = append(j.Warnings, e.To+" changes and is applied first; this plan does not preview the effect")
		}
	}
	return pending
}

// overlayFunc returns the function that prepares a preview's working directory.
func (p *planner) overlayFunc(j *Job, m preview.Mirroring, memory *preview.Memory) func(string) (*runner.Overlay, error) {
	return func(into string) (*runner.Overlay, error) {
		tool := j.Stack.Work.Tool()
		environ, err := p.provider.Environ(tool.Name, tool.Getenv)
		if err != nil {
			return nil, err
		}
		if j.Stack.IsUnit() {
			if m.Path, m.Reading, err = j.Stack.Unit.Reads(); err != nil {
				return nil, err
			}
		}
		if j.Stack.Work.EncryptsState() {
			m.Memory = memory
		}
		m.Inputs = j.Stack.Passed.Unknown()
		m.Root, m.Into, m.Tool, m.DataDir = j.Config.Root, into, tool.Name, j.Stack.Session().DataDir()
		dir, warnings, err := preview.Mirror(m)
		j.Warnings = append(j.Warnings, warnings...)
		// The expressions abspath and path.cwd put the mirror's path into the plan, so replace it with the checkout's path.
		native := func(raw []byte) ([]byte, error) {
			return preview.Native(bytes.ReplaceAll(raw, []byte(filepath.ToSlash(m.Into)), []byte(filepath.ToSlash(m.Root))))
		}
		return &runner.Overlay{Dir: dir, Environ: []string{environ}, Native: native}, err
	}
}
