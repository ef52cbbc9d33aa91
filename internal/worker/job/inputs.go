package job

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"iter"
	"maps"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/masking"
	"github.com/assize-iac/assize/internal/runner/moves"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// inputsFile is the entry of the dependency bundle with the digests of the upstream outputs that the plan read. The apply
// compares them with the current outputs.
const inputsFile = dataDir + "/assize-inputs.json"

// offerUpstreams lets the stack read the outputs and states of other stacks: those that supply its inputs, and those
// that it moves resources to or from.
func (w *stackWorkspace) offerUpstreams(config repo.Config, key stack.Key) {
	w.stack.Moves.Config = moves.Config{Declared: w.Repository.Moved, Related: w.Repository.PastMoves, Locate: w.locateState, BackUp: w.backUpState, StoredState: w.fetchStoredState}
	w.stack.Inputs.Upstreams.StoredOutputs = w.fetchOutputs
	w.stack.Inputs.Upstreams.Settings = func(in stack.Input) (settings.Effective, error) {
		source, err := config.InputSource(key, in)
		maps.DeleteFunc(source.Env, func(name string, _ settings.PerMode) bool { return attempt.IsReservedEnv(name) })
		return source, err
	}
}

func (w *stackWorkspace) listDependencies() (all []masking.Dependency) {
	for _, text := range w.Repository.Dependencies {
		if key, err := stack.ParseKey(text); err == nil && key.Repo == "" {
			outputs := rootmodule.DeclaredOutputs(filepath.Join(w.tree.Name(), key.Path))
			all = append(all, masking.Dependency{States: []stack.State{w.Repository.DependencyStates[text]}, Outputs: outputs})
		}
	}
	return all
}

func (w *stackWorkspace) locateState(side statemove.Side) iter.Seq2[statemove.Backend, error] {
	return func(yield func(statemove.Backend, error) bool) {
		for _, backend := range w.Repository.Locations.Find(side) {
			if !yield(backend, nil) {
				return
			}
		}
	}
}

// leavesNothing reports whether the stack now keeps its state in a new location, and the state in the former location
// has no objects.
func (ph *planPhase) leavesNothing(ctx context.Context) bool {
	r := ph.Repository
	return r != nil && r.Locations.Left.ID != "" && ph.stack.Moves.IsFormerStateEmpty(ctx, r.Key, r.Locations.Left)
}

// fetchStoredState returns a local state that the server stores, or nil.
func (w *stackWorkspace) fetchStoredState(key string) ([]byte, error) {
	if name := w.Repository.LocalStacks[key]; name != "" {
		return w.downloadState(name)
	}
	return nil, nil
}

// fetchOutputs returns the outputs of a stack whose local backend's state the server stores. It returns nil if the
// server has no such state or the state is encrypted, and the tool then has to read the outputs.
func (w *stackWorkspace) fetchOutputs(key string) ([]byte, error) {
	data, err := w.fetchStoredState(key)
	if err != nil || len(data) == 0 {
		return nil, err
	}

	var state struct{ Outputs json.RawMessage }
	if json.Unmarshal(data, &state) != nil || state.Outputs == nil {
		return nil, w.fetchUpstreamStates()
	}
	return state.Outputs, nil
}

// recordInputs stores the digests of the upstream outputs that the plan has read, so that the apply can detect a change.
func (ph *planPhase) recordInputs() error {
	if len(ph.settings.Inputs) == 0 {
		return nil
	}
	salt := rand.Text()
	return ph.writeJSON(inputsFile, api.Binding{Salt: salt, Outputs: ph.stack.Inputs.Digests(salt)})
}

// reportInputError records the failure to read an upstream output as an error diagnostic. That diagnostic keeps the
// rollout from treating the failure as a reason to plan the stack later.
func (ph *planPhase) reportInputError(err error) error {
	ph.result.Report.Diagnostics = append(ph.result.Report.Diagnostics,
		api.Diagnostic{Code: diagnostic.InputFailed, Severity: api.SeverityError, Step: diagnostic.StepPlan, Summary: ph.secrets.Text(err.Error()), Detail: problem.Hint(err)})
	return errors.New("cannot set the stack's inputs")
}

// verifyInputs refuses a plan if the upstream outputs that it read have changed since.
func (ph *applyPhase) verifyInputs(ctx context.Context) error {
	if err := ph.stack.Inputs.Read(ctx, nil, nil); err != nil {
		return err
	}
	return run.Refuse(gate.CompareOutputs(ph.plannedInputs.Outputs, ph.stack.Inputs.Digests(ph.plannedInputs.Salt)))
}

// usesUnits reports whether Terragrunt runs a stack, or any stack that its inputs or moves name.
func usesUnits(config repo.Config, key stack.Key, moved []statemove.Entry) bool {
	for _, e := range moved {
		source, _ := stack.ParseKey(e.Source)
		destination, _ := stack.ParseKey(e.Destination)
		if config.IsUnit(source.Path) || config.IsUnit(destination.Path) {
			return true
		}
	}
	e, _ := config.Declared(key) // Ignore invalid settings here, because they are reported when the stack is opened.
	return config.IsUnit(key.Path) || slices.ContainsFunc(e.Inputs, func(in stack.Input) bool {
		source, _ := stack.ParseKey(in.Stack)
		return config.IsUnit(source.Path)
	})
}
