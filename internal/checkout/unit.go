package checkout

import (
	"context"
	"path"
	"slices"
	"strconv"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// passedUpstreams returns the keys of the stacks whose outputs Assize or Terragrunt passes to a stack.
func (p *planner) passedUpstreams(j *Job) (keys []string) {
	if !j.Stack.IsUnit() {
		return p.stacks.InputSources(j.Key)
	}
	unit, err := j.Stack.Unit.Scan()
	if err != nil { // ignore the error here, because the Terragrunt unit's plan reports it
		return nil
	}

	for _, dir := range unit.Upstreams() {
		if k, ok := p.stacks.Resolve(j.Key, dir); ok {
			keys = append(keys, k.String())
		}
	}
	return keys
}

// skippedResult returns the result of a unit that Terragrunt excludes. The unit's dependents are not blocked.
func skippedResult() api.StackResult {
	return api.StackResult{Status: api.StackUnchanged, SkipReason: run.SkipReason}
}

// noteFormerInputs tells a Terragrunt unit which of its inputs had secrets in earlier commits, so that its
// plan masks the old values.
func (j *Job) noteFormerInputs(ctx context.Context, o PlanOptions) {
	switch {
	case !j.Stack.IsUnit():
	case o.verified != nil && o.verified.Unit != nil:
		// A replan reuses the earlier plan's list of formerly secret inputs. The two plans are compared, and must mark
		// the same values as sensitive.
		j.Stack.UnitDetails.SetFormerInputs(o.verified.Unit.FormerInputs)
	default:
		j.Stack.UnitDetails.SetFormerInputs(j.Config.FormerSecretInputs(ctx, j.Key.Path))
	}
}

// checkUnitOrder refuses a Terragrunt unit if its environment variables make it depend on a stack in this
// rollout which the graph does not place first (docs/reference/terragrunt.md#unknown-values).
func (p *planner) checkUnitOrder(j *Job) error {
	dependencies := p.stacks.Dependencies(j.Key)
	for _, key := range p.passedUpstreams(j) {
		upstream, _ := stack.ParseKey(key)
		if upstream != j.Key && slices.Contains(p.keys, upstream) && !slices.Contains(dependencies, upstream) {
			return problem.New(api.Invalid, "%s depends on %s in this environment, but the graph has no such dependency", j.Key, upstream).
				WithHint("set the variable that selects it under env, or add depends_on: [%s] to %s", upstream, path.Join(j.Key.Path, repo.DirectoryConfigName))
		}
	}
	return nil
}

// scannedReads returns the states that a stack reads according to the graph. A Terragrunt unit needs this,
// because the blocks of its module can be found only once Terragrunt has created the working directory.
func (p *planner) scannedReads(k stack.Key) scan.Reading {
	s, _ := p.stacks.Stack(k)
	states := map[string]stack.State{}
	for i, state := range s.Reads {
		states[strconv.Itoa(i)] = state
	}
	return scan.Reading{Reads: []scan.Read{{States: states}}}
}

// plannedOutputs returns the planned outputs of all dependencies of a stack, including indirect dependencies,
// because Terragrunt may evaluate an upstream unit's configuration in order to read that unit's outputs.
func (p *planner) plannedOutputs(j *Job) map[string]map[string]plan.Output {
	var keys []string
	for _, k := range p.stacks.Dependencies(j.Key) {
		keys = append(keys, k.String())
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.pending.Of(keys).ByKey()
}

// instanceTurns lets Terragrunt units run concurrently only if they belong to the same instance. The instances share
// Terragrunt's caches, and a job uses its working directory for longer than Terragrunt locks that directory.
type instanceTurns struct {
	mu      sync.Mutex
	current string
	running int
	idle    chan struct{} // closed when no unit is running
}

func (t *instanceTurns) take(instance string) (release func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for t.running > 0 && t.current != instance {
		idle := t.idle
		t.mu.Unlock()
		<-idle
		t.mu.Lock()
	}

	if t.running == 0 {
		t.current, t.idle = instance, make(chan struct{})
	}
	t.running++
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.running--; t.running == 0 {
			close(t.idle)
		}
	}
}
