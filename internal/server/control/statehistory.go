package control

import (
	"context"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/problem"
)

// diffMax is the size in bytes of the largest state that can be diffed. States are compared in memory.
const diffMax = 16 << 20

// StatesBefore returns a stack's versions before the given one, or its newest for "".
func (c *Control) StatesBefore(ctx context.Context, who identity.Principal, stack, id string, limit int) ([]postgres.StateVersion, error) {
	return viewResult(ctx, c, func(v *postgres.View) ([]postgres.StateVersion, error) {
		if id == "" {
			all, _, err := v.States(ctx, who, stack, 0, limit)
			return all, err
		}
		last, err := v.State(ctx, who, id)
		if err != nil {
			return nil, err
		}
		return v.StatesBefore(ctx, who, stack, last.Created, id, limit)
	})
}

// DiffStates compares two versions of a stack, masking sensitive values. An ID of "" is the empty state.
func (c *Control) DiffStates(ctx context.Context, who identity.Principal, stack, from, to string) ([]statediff.Change, error) {
	release, err := c.Heavy(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	before, err := c.stateToCompare(ctx, who, stack, from)
	if err != nil {
		return nil, err
	}
	after, err := c.stateToCompare(ctx, who, stack, to)
	if err != nil {
		return nil, err
	}
	inputs, err := c.collectInputs(ctx, postgres.Server(), stack, NewRun{})
	if err != nil {
		return nil, err
	}
	return statediff.Compare(before, after, inputs.Secrets())
}

// stateToCompare returns the content of a state version for a diff. It does not use [Control.OpenState], because
// viewing a diff must not be recorded as a read by the holder of the state's lock.
func (c *Control) stateToCompare(ctx context.Context, who identity.Principal, stack, id string) ([]byte, error) {
	if id == "" {
		return []byte(`{"version":4}`), nil
	}
	v, err := Read(ctx, c, who, (*postgres.View).ReadState, id)
	switch {
	case err != nil:
		return nil, err
	case v.Stack != stack || v.Status != state.Finalized:
		return nil, problem.New(api.NotFound, "the stack has no such uploaded state version")
	case v.Encrypted:
		return nil, problem.New(api.Invalid, "cannot compare state that the client encrypted")
	case v.Size > diffMax:
		return nil, problem.New(api.Invalid, "cannot compare state larger than %d MiB", diffMax>>20).WithHint("download both versions")
	}
	body, err := c.openArtifact(ctx, artifact.Name{Kind: stateKind, Owner: v.Stack, Digest: v.Artifact})
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(body)
}

// MaskedOutputs returns a stack's current outputs. Those that are marked, or that contain
// a sensitive variable, are Sensitive and have no value.
func (c *Control) MaskedOutputs(ctx context.Context, who identity.Principal, stack string) ([]state.Output, error) {
	v, err := Read(ctx, c, who, (*postgres.View).CurrentOutputs, stack)
	if err != nil {
		return nil, err
	}
	inputs, err := c.collectInputs(ctx, postgres.Server(), stack, NewRun{})
	if err != nil {
		return nil, err
	}
	outputs, err := c.Outputs(ctx, who, v.ID)
	statediff.MaskOutputs(outputs, inputs.Secrets())
	return outputs, err
}
