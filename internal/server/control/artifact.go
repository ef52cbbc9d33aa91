package control

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// addArtifact stores r and protects it from garbage collection for at least 45 minutes,
// within which the caller must commit a reference. Never call it inside a transaction.
func (c *Control) addArtifact(ctx context.Context, kind, owner string, r io.Reader) (artifact.Name, int64, error) {
	name, size, err := c.artifacts.Add(ctx, kind, owner, r)
	if err == nil {
		err = c.checkNotCollected(ctx, name)
	}
	return name, size, err
}

// putArtifact is addArtifact for data in memory. It returns the digest.
func (c *Control) putArtifact(ctx context.Context, kind, owner string, data []byte) (string, error) {
	name, _, err := c.addArtifact(ctx, kind, owner, bytes.NewReader(data))
	return name.Digest, err
}

// checkNotCollected detects an upload that raced with the deletion of an old, identical
// artifact (docs/operations/database.md#artifact-references).
func (c *Control) checkNotCollected(ctx context.Context, name artifact.Name) error {
	marked, active, err := c.store.Deletion(ctx, postgres.Reference(name))
	if err != nil || !marked {
		return err
	}
	if !active {
		r, err := c.artifacts.Open(ctx, name)
		if err == nil {
			return r.Close()
		}
		if problem.Code(err) != api.NotFound {
			return err
		}
	}
	return problem.New(api.Unavailable, "the upload collided with garbage collection; nothing was changed").WithHint("retry the upload")
}

// openArtifact opens an artifact that the database references. A missing artifact is reported as unavailable, because a
// client would take "not found" to mean that there is no state.
func (c *Control) openArtifact(ctx context.Context, name artifact.Name) (*artifact.Reader, error) {
	r, err := c.artifacts.Open(ctx, name)
	if problem.Code(err) != api.NotFound {
		return r, err
	}
	p := problem.New(api.Unavailable, "content is missing from the artifact store").
		WithHint("ask the server operator to check that the artifact disk is mounted and intact")
	p.Cause = err
	return nil, p
}

// Sweep deletes the artifacts whose references were released, and the unreferenced artifacts that are older than grace.
// It does nothing while another process holds the maintenance lease, or another database may use the store.
func (c *Control) Sweep(ctx context.Context, grace time.Duration) (artifact.Swept, error) {
	var swept artifact.Swept
	now := time.Now()
	err := c.collectGarbage(ctx, func(ctx context.Context, m *postgres.Maintenance) (err error) {
		swept, err = c.artifacts.Sweep(ctx, now, grace, func(ctx context.Context, n artifact.Name) (bool, error) {
			unreferenced, err := m.MarkUnreferenced(ctx, postgres.Reference(n), now.Add(-grace))
			return !unreferenced, err
		})
		return err
	})
	if errors.Is(err, postgres.ErrSweeping) {
		return swept, nil
	}
	released, errReleased := c.DeleteReleased(ctx)
	swept.Artifacts += released
	return swept, errors.Join(err, errReleased)
}

// DeleteReleased deletes artifacts that have lost their last row in artifact_references, without waiting for
// [SweepGrace], and returns their number. An artifact that was written within [artifact.Grace] is left for a later
// call. Nothing is deleted while other maintenance is running.
func (c *Control) DeleteReleased(ctx context.Context) (int, error) {
	deleted := map[postgres.Reference]bool{}
	err := c.collectGarbage(ctx, func(ctx context.Context, m *postgres.Maintenance) error {
		return m.EachReleased(ctx, func(r postgres.Reference) (bool, error) {
			gone, err := c.artifacts.Collect(ctx, time.Now(), artifact.Name(r))
			if gone {
				deleted[r] = true
			}
			return gone, err
		})
	})
	if errors.Is(err, postgres.ErrSweeping) {
		err = nil
	}
	return len(deleted), err
}
