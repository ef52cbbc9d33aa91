package control

import (
	"context"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// describeInputs adds a run's inputs to the manifest of a plan or an apply. Apply-only variables leave the server only
// through [Control.GrantApply].
func (c *Control) describeInputs(ctx context.Context, a postgres.Attempt, r *postgres.Run, s attempt.Session, m *attempt.Manifest) error {
	inputs, err := c.toolInputs(ctx, r)
	if err != nil {
		return err
	}

	m.Inputs = inputs.ForManifest()
	if a.Phase != run.PhaseApply || len(inputs.ApplyVariables) == 0 {
		return nil
	}
	if s.GrantVariables {
		m.GrantHasVariables = true
		return nil
	}

	// An older runner reads variables only from the manifest, so the permission to apply, which carries the apply's
	// variables, is granted now.
	grant, err := c.GrantApply(ctx, a)
	if err != nil {
		return err
	}
	m.Inputs = m.Inputs.WithGranted(grant.Variables)
	return nil
}
