package control

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/problem"
)

// OpenState opens a version's state file. A read by the lock holder is recorded on the lock
// (docs/reference/state.md#forced-writes).
func (c *Control) OpenState(ctx context.Context, who identity.Principal, id string) (postgres.StateVersion, *artifact.Reader, error) {
	var v postgres.StateVersion
	var lock *postgres.Lock
	err := c.View(ctx, func(view *postgres.View) (err error) {
		if v, err = view.ReadState(ctx, who, id); err != nil {
			return err
		}
		lock, err = view.StackLock(ctx, who, v.Stack)
		return err
	})
	if err != nil {
		return v, nil, err
	}
	if v.Status != state.Finalized {
		return v, nil, problem.New(api.NotFound, "the state version has no content")
	}
	if lock.TracksRead(ctx, who, v.ID) {
		err := c.UpdateStack(ctx, v.Stack, func(u *postgres.Update) error { _, err := u.SeeState(ctx, who, id); return err })
		if err != nil {
			return v, nil, err
		}
	}
	r, err := c.openArtifact(ctx, artifact.Name{Kind: stateKind, Owner: v.Stack, Digest: v.Artifact})
	return v, r, err
}

// OpenStateJSON opens a version's `show -json` representation.
func (c *Control) OpenStateJSON(ctx context.Context, who identity.Principal, id string) (*artifact.Reader, error) {
	var v postgres.StateVersion
	err := c.View(ctx, func(view *postgres.View) (err error) {
		v, err = view.ReadState(ctx, who, id)
		return err
	})
	if err == nil && v.JSON == "" {
		err = problem.New(api.NotFound, "the state version has no JSON representation")
	}
	if err != nil {
		return nil, err
	}
	return c.openArtifact(ctx, artifact.Name{Kind: jsonKind, Owner: v.Stack, Digest: v.JSON})
}

// Outputs returns a version's outputs, sorted by name. Sensitive values require permission to read the state.
func (c *Control) Outputs(ctx context.Context, who identity.Principal, id string) ([]state.Output, error) {
	outputs, all, err := c.stateOutputs(ctx, who, id)
	for i := range outputs {
		if outputs[i].Sensitive && !all {
			outputs[i].Value = nil
		}
	}
	return outputs, err
}

// stateOutputs returns a version's outputs and whether the principal may see the sensitive ones. A principal
// that may read the state gets the tool's own marks, on which the nonsensitive_values of tfe_outputs depend.
func (c *Control) stateOutputs(ctx context.Context, who identity.Principal, id string) (outputs []state.Output, all bool, err error) {
	var v postgres.StateVersion
	err = c.View(ctx, func(view *postgres.View) (err error) {
		v, all, err = view.ReadOutputs(ctx, who, id)
		return err
	})
	if err != nil || v.Status != state.Finalized {
		return nil, false, err
	}
	if !all {
		outputs, err = c.markedOutputs(ctx, v)
		return outputs, false, err
	}
	d, err := c.detailsOf(ctx, v)
	return d.Outputs, true, err
}

// markedOutputs returns a version's outputs, of which all that hold a secret are Sensitive.
func (c *Control) markedOutputs(ctx context.Context, v postgres.StateVersion) ([]state.Output, error) {
	d, err := c.detailsOf(ctx, v)
	if err != nil || len(d.Outputs) == 0 {
		return nil, err
	}
	secrets, err := c.stateSecrets(ctx, v)
	if err != nil {
		return nil, err
	}
	statediff.MarkOutputs(d.Outputs, secrets)
	return d.Outputs, nil
}

// Resources returns the resources that could be read from a stack's current state, and its version.
func (c *Control) Resources(ctx context.Context, who identity.Principal, stack string) ([]state.Resource, postgres.StateVersion, error) {
	var v postgres.StateVersion
	err := c.View(ctx, func(view *postgres.View) (err error) {
		if v, err = view.CurrentState(ctx, who, stack); err == nil {
			v, err = view.ReadState(ctx, who, v.ID)
		}
		return err
	})
	if err != nil {
		return nil, v, err
	}
	d, err := c.detailsOf(ctx, v)
	return d.Resources, v, err
}

// Output returns one output of a state version, by index. A caller that may not see a sensitive output is refused,
// because a response without the value could be mistaken for the real value.
func (c *Control) Output(ctx context.Context, who identity.Principal, id string, index int) (state.Output, error) {
	outputs, all, err := c.stateOutputs(ctx, who, id)
	if err != nil {
		return state.Output{}, err
	}
	if index >= len(outputs) {
		return state.Output{}, problem.New(api.NotFound, "output not found")
	}
	if outputs[index].Sensitive && !all {
		err = c.View(ctx, func(view *postgres.View) error { _, err := view.ReadState(ctx, who, id); return err })
	}
	if err != nil {
		return state.Output{}, err
	}
	return outputs[index], nil
}
