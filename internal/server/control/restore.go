package control

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// RestoreStatus tells a site administrator whether the server is paused after a restore, and
// what has changed since the backup.
func (c *Control) RestoreStatus(ctx context.Context, who identity.Principal, in v1.ShowRestore) (v1.Restore, error) {
	status, err := viewResult(ctx, c, func(v *postgres.View) (v1.Restore, error) { return v.RestoreStatus(ctx, who) })
	if err != nil || !status.Paused {
		return status, err
	}

	if status.States, err = c.FindSurvivingStates(ctx); err != nil {
		return status, err
	}
	status.Repositories, err = c.runs.ChangedRepositories(ctx, in.Repository)
	return status, err
}

// Pauses returns the pauses that concern the caller.
func (c *Control) Pauses(ctx context.Context, who identity.Principal) ([]v1.Pause, error) {
	return viewResult(ctx, c, func(v *postgres.View) ([]v1.Pause, error) { return v.Pauses(ctx, who) })
}
