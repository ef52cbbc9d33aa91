package job

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"iter"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/diagnostic"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/remote/attempt"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/moves"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/statemove"
)

// inputsFile is the entry of the dependency bundle that binds the stack's inputs.
const inputsFile = dataDir + "/assize-inputs.json"

// offerUpstreams gives the stack access to those that its inputs or moves name.
func (j *job) offerUpstreams(config repo.Config, key stack.Key) {
	j.stack.Moves.Config = moves.Config{Declared: j.Repository.Moved, Related: j.Repository.PastMoves, Locate: j.locateState, BackUp: j.backUpState, StoredState: j.fetchStoredState}
	j.stack.Inputs.Upstreams.StoredOutputs = j.fetchOutputs
	j.stack.Inputs.Upstreams.Settings = func(in stack.Input) (settings.Effective, error) {
		source, err := config.InputSource(key, in)
		maps.DeleteFunc(source.Env, func(name string, _ settings.PerMode) bool { return attempt.IsReservedEnv(name) })
		return source, err
	}
}

func (j *job) locateState(side statemove.Side) iter.Seq2[statemove.Backend, error] {
	return func(yield func(statemove.Backend, error) bool) {
		for _, backend := range j.Repository.Locations.Find(side) {
			if !yield(backend, nil) {
				return
			}
		}
	}
}

// leavesNothing reports whether the stack's state has a new address, and the former one has no objects.
func (j *job) leavesNothing(ctx context.Context) bool {
	r := j.Repository
	return r != nil && r.Locations.Left.ID != "" && j.stack.Moves.IsFormerStateEmpty(ctx, r.Key, r.Locations.Left)
}

// fetchStoredState returns a local state that the server stores, or nil.
func (j *job) fetchStoredState(key string) ([]byte, error) {
	if name := j.Repository.LocalStacks[key]; name != "" {
		return j.downloadState(name)
	}
	return nil, nil
}

// fetchOutputs returns the outputs in a local state that the server stores. Otherwise, and if the
// state is encrypted, the tool has to read them.
func (j *job) fetchOutputs(key string) ([]byte, error) {
	data, err := j.fetchStoredState(key)
	if err != nil || len(data) == 0 {
		return nil, err
	}

	var state struct{ Outputs json.RawMessage }
	if json.Unmarshal(data, &state) != nil || state.Outputs == nil {
		return nil, j.fetchUpstreamStates()
	}
	return state.Outputs, nil
}

// recordInputs binds the apply to the inputs that the plan has read.
func (j *job) recordInputs() error {
	if len(j.settings.Inputs) == 0 {
		return nil
	}
	salt := rand.Text()
	return j.writeJSON(inputsFile, api.Binding{Salt: salt, Outputs: j.stack.Inputs.Digests(salt)})
}

// reportInputError adds a diagnostic, which keeps the rollout from deferring the stack.
func (j *job) reportInputError(err error) error {
	j.result.Report.Diagnostics = append(j.result.Report.Diagnostics,
		api.Diagnostic{Code: diagnostic.InputFailed, Severity: api.SeverityError, Step: diagnostic.StepPlan, Summary: j.secrets.Text(err.Error()), Detail: problem.Hint(err)})
	return errors.New("cannot set the stack's inputs")
}

// verifyInputs refuses a plan whose inputs have other values now.
func (j *job) verifyInputs(ctx context.Context) error {
	if err := j.stack.Inputs.Read(ctx, nil, nil); err != nil {
		return err
	}
	return run.Refuse(gate.CompareOutputs(j.plannedInputs.Outputs, j.stack.Inputs.Digests(j.plannedInputs.Salt)))
}

// usesUnits reports whether Terragrunt runs a stack, or one that its inputs or moves name.
func usesUnits(config repo.Config, key stack.Key, moved []statemove.Entry) bool {
	for _, e := range moved {
		source, _ := stack.ParseKey(e.Source)
		destination, _ := stack.ParseKey(e.Destination)
		if config.IsUnit(source.Path) || config.IsUnit(destination.Path) {
			return true
		}
	}
	e, _ := config.Declared(key) // opening the stack reports the error
	return config.IsUnit(key.Path) || slices.ContainsFunc(e.Inputs, func(in stack.Input) bool {
		source, _ := stack.ParseKey(in.Stack)
		return config.IsUnit(source.Path)
	})
}
