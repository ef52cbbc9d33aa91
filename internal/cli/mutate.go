package cli

import (
	"fmt"
	"runtime"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/mutate"
	"github.com/assize-iac/assize/internal/policy/suite"
	"github.com/assize-iac/assize/internal/support/problem"
)

// mutants is the default mutant limit, which takes a few minutes for Rego on two cores.
const mutants = 1000

// addMutation adds the mutation results to out, or the reason why mutation was skipped.
func (t *testedPolicy) addMutation(g *globals, limit int, out *api.TestedPolicy) {
	if out.Unmutated = suite.Unready(*out); out.Unmutated != "" {
		return
	}
	var err error
	if out.Mutation, err = t.runMutation(g, limit); err != nil {
		out.Error, out.Hint = err.Error(), problem.Hint(err)
	}
}

// runMutation tests the policy's mutants, one per core at a time, and returns the survivors in source
// order.
func (t *testedPolicy) runMutation(g *globals, limit int) (*api.Mutation, error) {
	all, err := mutate.Of(t.src)
	if err != nil {
		return nil, err
	}
	tried := mutate.Cut(all, limit)
	out := &api.Mutation{Mutants: len(tried), Left: len(all) - len(tried), Survivors: []api.Mutant{}}
	survives := make([]bool, len(tried))
	bar := command.NewProgress(g.Err, g.Out, t.src.Path)
	defer bar.Stop()
	next := make(chan int)
	var wg sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			for i := range next {
				survives[i] = t.mutantSurvives(tried[i].Source)
			}
		})
	}
	bar.StartStep("trying mutants")
	for i := range tried {
		bar.UpdateStep(fmt.Sprintf("trying mutant %d of %d", i+1, len(tried)))
		next <- i
	}
	close(next)
	wg.Wait()
	for i, m := range tried {
		if survives[i] {
			out.Survivors = append(out.Survivors, m.Mutant)
		}
	}
	return out, nil
}

// mutantSurvives reports whether a mutant passes all of the policy's tests. A mutant that fails to
// evaluate is killed.
func (t *testedPolicy) mutantSurvives(src policy.Source) bool {
	session := t.openSession(src)
	defer session.Close()
	for _, f := range t.fixtures {
		if !f.want.Matches(session.Evaluate(f.plan)) {
			return false
		}
	}
	tests, err := policy.Test(t.engines, t.withTests(src))
	if err != nil {
		return false
	}
	for _, test := range tests {
		if test.Outcome != api.Passed {
			return false
		}
	}
	return true
}
