package control

import (
	"context"
	"io"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Recovery is an operator's decision about an uncertain apply.
type Recovery struct {
	Reason          string
	State           string // ID of the current state version that the operator checked
	ImportEmergency bool
}

// RecoverRun ends an uncertain run as failed and releases its lock.
func (c *Control) RecoverRun(ctx context.Context, who identity.Principal, id string, x Recovery) (*postgres.Run, error) {
	r, err := c.readRun(ctx, who, id, identity.StateRecover)
	if err != nil {
		return nil, err
	}
	decision, stack := postgres.Recovery{Reason: x.Reason, State: x.State}, r.Stack.ID
	if x.ImportEmergency {
		if decision.Import, err = c.readEmergencyState(ctx, who, r); err != nil {
			return nil, err
		}
	}
	err = c.UpdateStack(ctx, stack, func(u *postgres.Update) error {
		r, err = u.RecoverRun(ctx, who, id, decision)
		return err
	})
	return r, err
}

func (c *Control) readEmergencyState(ctx context.Context, who identity.Principal, r *postgres.Run) (*postgres.NewState, error) {
	if r.Quarantined == "" {
		return nil, problem.New(api.Invalid, "run %s has no emergency state", r.ID).WithHint("recover it without an import")
	}
	_, body, err := c.OpenQuarantined(ctx, who, r.Quarantined)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	got, err := c.receiveState(ctx, r.Stack.ID, body, StateMax)
	if err != nil {
		return nil, err
	}
	w := got.completeWrite(state.Write{})
	if got.broken {
		return nil, problem.New(api.Refused, "the emergency state is not a valid state file").WithHint("recover without importing it, then repair and push it")
	}
	kept, err := c.storeStateDetails(ctx, r.Stack.ID, got, nil)
	return &postgres.NewState{Write: w, Kept: &kept}, err
}

func (c *Control) quarantineAttemptState(ctx context.Context, a postgres.Attempt, f run.File, body io.Reader) error {
	got, err := c.receiveState(ctx, a.Stack, body, StateMax)
	if err != nil {
		return err
	}
	q := postgres.Quarantined{Artifact: got.digest, Size: got.size, Serial: got.Serial, Lineage: got.Lineage, MD5: got.md5}
	if f == run.FileBackup {
		return c.store.QuarantineBackup(ctx, a, q)
	}
	return c.store.QuarantineEmergencyState(ctx, a, q)
}
