package control

import (
	"context"
	"errors"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// quarantineState stores the content of a rejected write and returns the rejection, adding any storage
// failure.
func (c *Control) quarantineState(ctx context.Context, who identity.Principal, stack string, got receivedState, w state.Write, refusal error) error {
	reason := rejectionReason(refusal)
	if reason == state.Fits {
		return refusal
	}
	// Store the upload even if the client has disconnected.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	err := c.UpdateStack(ctx, stack, func(u *postgres.Update) error {
		_, err := u.Quarantine(ctx, who, postgres.Quarantined{Stack: stack, Artifact: got.digest, Size: got.size,
			Serial: &w.Serial, Lineage: w.Lineage, MD5: w.MD5, Reason: reason})
		return err
	})
	return errors.Join(refusal, err)
}

// rejectionReason returns the reason for a rejected write, or state.Fits if err is not a rejection.
func rejectionReason(err error) state.Reason {
	var r *state.Refused
	switch {
	case err == nil:
		return state.Fits
	case errors.As(err, &r):
		return r.Reason
	case problem.Code(err) == api.Forbidden:
		// Forbidden counts as a rejected write, because callers without write permission were already refused earlier.
		return state.Denied
	}
	return state.Fits
}

// OpenQuarantined opens a quarantined upload for reading.
func (c *Control) OpenQuarantined(ctx context.Context, who identity.Principal, id string) (postgres.Quarantined, *artifact.Reader, error) {
	var q postgres.Quarantined
	err := c.View(ctx, func(view *postgres.View) (err error) {
		q, err = view.Quarantined(ctx, who, id)
		return err
	})
	if err != nil {
		return q, nil, err
	}
	r, err := c.openArtifact(ctx, artifact.Name{Kind: stateKind, Owner: q.Stack, Digest: q.Artifact})
	return q, r, err
}

// ImportQuarantined makes a quarantined upload the current state version. It stores the upload again, which
// verifies all of it and protects it from a concurrent sweep.
func (c *Control) ImportQuarantined(ctx context.Context, who identity.Principal, id, key string) (postgres.StateVersion, error) {
	q, r, err := c.OpenQuarantined(ctx, who, id)
	if err != nil {
		return postgres.StateVersion{}, err
	}
	defer r.Close()
	got, err := c.receiveState(ctx, q.Stack, r, StateMax)
	if err != nil {
		return postgres.StateVersion{}, err
	}
	if got.broken {
		return postgres.StateVersion{}, problem.New(api.Refused, "cannot import the quarantined upload: it is not a valid state file").
			WithHint("download it, repair it and push the result")
	}
	w := state.Write{Lineage: q.Lineage, MD5: got.md5}
	if q.Serial != nil {
		w.Serial = *q.Serial
	}
	kept, err := c.storeStateDetails(ctx, q.Stack, got, nil)
	if err != nil {
		return postgres.StateVersion{}, err
	}
	var v postgres.StateVersion
	err = c.UpdateStack(ctx, q.Stack, func(u *postgres.Update) (err error) {
		v, err = u.ImportState(ctx, who, id, key, w, kept)
		return err
	})
	return v, err
}
