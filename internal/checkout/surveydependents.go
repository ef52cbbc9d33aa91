package checkout

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file finds out whether the dependents of a destroyed stack are still in use.

// inUseMax limits the reading of states before a destroy: the search stops once this many dependents are found in
// use. One dependent is enough to refuse the destroy; a few more make the message complete in most repositories.
const inUseMax = 5

// checkUnreadable refuses a destroy if the graph may lack some of its dependents, because their configuration
// could not be read.
func (s *survey) checkUnreadable() error {
	var destroyed []stack.Key
	for _, facts := range s.listFacts() {
		if facts.Applies && facts.DestroysAll && !facts.IgnoreDependents {
			destroyed = append(destroyed, s.stacks[facts.Key].key)
		}
	}
	return s.repository.CheckUnreadableDependents(destroyed)
}

// ignoreSkippedUnits drops the dependencies of the units that Terragrunt leaves out of a destroy. Terragrunt
// ignores those dependencies too (docs/reference/terragrunt.md#excluded-units).
func (s *survey) ignoreSkippedUnits() {
	kept, _ := s.repository.WithoutSkipped(s.repository.Keys())
	for _, st := range s.stacks {
		if st.result.SkipReason == run.SkipReason || st.result.Status == "" && !slices.Contains(kept, st.key) {
			st.DependsOn = nil
		}
	}
}

// addWorkspaceDependents handles a key of the form PATH:WORKSPACE that the graph lacks. For each dependent of
// PATH, the workspace with the same name counts as a dependent of that key.
func (s *survey) addWorkspaceDependents(k stack.Key) {
	if _, listed := s.repository.Graph.Stack(k); listed || k.Instance == "" {
		return
	}

	for _, dependent := range s.repository.Keys() {
		if slices.Contains(s.findStack(dependent).DependsOn, k.Path) && (dependent.Instance == "" || dependent.Instance == k.Instance) {
			twin := s.findStack(stack.Key{Path: dependent.Path, Instance: k.Instance})
			twin.DependsOn = append(twin.DependsOn, k.String())
		}
	}
}

// addEmptyDependents reads the states of the dependents that would block a destroy, and marks the dependents that are empty.
func (s *survey) addEmptyDependents(ctx context.Context) {
	inUse := 0
	for _, v := range rollout.Check(s.listFacts()) {
		for _, key := range v.Others {
			dependent := s.stacks[key]
			if v.Code != rollout.RemainingDependent || dependent.stateRead || inUse == inUseMax {
				continue
			}

			dependent.stateRead = true
			if dependent.Empty, dependent.stateErr = s.isEmpty(ctx, dependent, s.stacks[v.Stack]); !dependent.Empty {
				inUse++
			}
		}
	}
}

func (s *survey) isEmpty(ctx context.Context, dependent, destroyed *surveyedStack) (bool, error) {
	j, err := s.openSilently(dependent.key)
	if err != nil {
		return false, err
	}

	// If the dependent's directory has another workspace selected, the tool would read the state of another environment.
	if name, _ := j.Stack.Env.ExternalWorkspace(); name != destroyed.workspace && !j.Stack.Env.ConfiguresWorkspace() && !destroyed.configured {
		return false, problem.New(api.Conflict, "it has selected another workspace, %q", cmp.Or(name, "default"))
	}

	contents, err := j.readContents(ctx)
	wasDestroyed := s.last.Kind == api.RolloutDestroy && dependent.result.Status != "" && !dependent.isPending()

	// A dependency whose destroy failed halfway has lost its outputs. Without those outputs, Terragrunt can neither read
	// the dependent unit's state nor apply the unit again, so a unit that was destroyed counts as empty.
	if failure, ok := errors.AsType[*unitrun.Failure](err); ok && failure.LacksOutputs() && wasDestroyed {
		return true, nil
	}

	// A stack with only outputs is still in use, because it passes its dependencies' values on to other stacks.
	return err == nil && contents.Resources == 0 && (contents.Outputs == 0 || wasDestroyed), err
}
