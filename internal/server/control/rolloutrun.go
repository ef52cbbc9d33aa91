package control

import (
	"context"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// StoreRolloutInput stores a commit's archive or a policy bundle for the runs of a
// rollout, and returns its digest.
func (c *Control) StoreRolloutInput(ctx context.Context, organisation, kind string, data []byte) (string, error) {
	return c.putArtifact(ctx, kind, organisation, data)
}

// RolloutPlan returns a run's unmasked plan for the server's own use. Renderers also
// mask the values of the run's sensitive variables.
func (c *Control) RolloutPlan(ctx context.Context, r *postgres.Run) (*plan.Plan, error) {
	p, secrets, err := c.runPlan(ctx, r)
	if err != nil {
		return nil, err
	}
	return p.WithSecrets(secrets), nil
}
