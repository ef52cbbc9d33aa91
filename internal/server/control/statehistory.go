package control

import (
	"context"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan/secret"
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
	secrets := secret.Collector{}
	before, err := c.stateToCompare(ctx, who, stack, from, secrets)
	if err != nil {
		return nil, err
	}
	after, err := c.stateToCompare(ctx, who, stack, to, secrets)
	if err != nil {
		return nil, err
	}
	return statediff.Compare(before, after, secrets)
}

// stateToCompare returns the content of a state version for a diff, and adds its secrets to the given ones. It does not use
// [Control.OpenState], because viewing a diff must not be recorded as a read by the holder of the state's lock.
func (c *Control) stateToCompare(ctx context.Context, who identity.Principal, stack, id string, secrets secret.Collector) ([]byte, error) {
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
	own, err := c.stateSecrets(ctx, v)
	if err != nil {
		return nil, err
	}
	secrets.Merge(own)
	body, err := c.openArtifact(ctx, artifact.Name{Kind: stateKind, Owner: v.Stack, Digest: v.Artifact})
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(body)
}

// MaskedOutputs returns a stack's current outputs for display. Those that hold a secret are Sensitive and have no value,
// even for a caller who may read the state.
func (c *Control) MaskedOutputs(ctx context.Context, who identity.Principal, stack string) ([]state.Output, error) {
	v, err := Read(ctx, c, who, (*postgres.View).CurrentOutputs, stack)
	if err != nil {
		return nil, err
	}
	outputs, err := c.markedOutputs(ctx, v)
	for i, o := range outputs {
		if o.Sensitive || v.Encrypted {
			outputs[i].Sensitive, outputs[i].Value = true, nil
		}
	}
	return outputs, err
}
