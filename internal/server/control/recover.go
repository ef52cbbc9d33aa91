package control

import (
	"context"
	"io"
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
)

// SweepGrace is how long unreferenced artifacts are kept, including those of deleted stacks
// (docs/reference/state.md#deleted-stacks).
const SweepGrace = 30 * 24 * time.Hour

// RollbackState restores an earlier version. It first reads the whole content, so that a damaged
// version cannot become current.
func (c *Control) RollbackState(ctx context.Context, who identity.Principal, id, key string) (postgres.StateVersion, error) {
	var v postgres.StateVersion
	err := c.View(ctx, func(view *postgres.View) (err error) {
		v, err = view.ReadState(ctx, who, id)
		return err
	})
	if err != nil {
		return v, err
	}
	if v.Status == state.Finalized {
		err = c.verifyArtifact(ctx, artifact.Name{Kind: stateKind, Owner: v.Stack, Digest: v.Artifact})
	}
	if err != nil {
		return v, err
	}
	err = c.UpdateStack(ctx, v.Stack, func(u *postgres.Update) (err error) {
		v, err = u.RollbackState(ctx, who, id, key)
		return err
	})
	return v, err
}

// verifyArtifact reads an artifact to its end, which verifies it.
func (c *Control) verifyArtifact(ctx context.Context, name artifact.Name) error {
	r, err := c.openArtifact(ctx, name)
	if err != nil {
		return err
	}
	defer r.Close()
	_, err = io.Copy(io.Discard, r)
	return err
}

// OpenDeletedState opens the last state of a deleted stack.
func (c *Control) OpenDeletedState(ctx context.Context, who identity.Principal, stack string) (postgres.DeletedStack, *artifact.Reader, error) {
	var g postgres.DeletedStack
	err := c.Update(ctx, func(u *postgres.Update) (err error) {
		g, err = u.ReadDeletedStack(ctx, who, stack)
		return err
	})
	if err != nil {
		return g, nil, err
	}
	r, err := c.artifacts.Open(ctx, artifact.Name{Kind: stateKind, Owner: g.Stack, Digest: g.Artifact})
	return g, r, err
}
