//go:build integration

package control_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestUploadDuringDeletion(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.lockStack(t, w.owner)
	text := stateFile(1, "racing")
	r := postgres.Reference{Kind: "state", Owner: w.stack, Digest: artifact.Digest([]byte(text))}
	err := w.store.Maintain(t.Context(), func(ctx context.Context, m *postgres.Maintenance) error {
		if marked, err := m.MarkUnreferenced(ctx, r, time.Now()); !marked {
			t.Fatal("not marked:", err)
		}
		if _, err := w.writeInline(t, w.owner, stateRequest(1, text), text); problem.Code(err) != api.Unavailable {
			t.Errorf("upload during the deletion: %v", err)
		}
		// A process that lost its lease deletes nothing more, and blocks nothing.
		if _, err := w.conn.Exec(ctx, "UPDATE maintenance_lease SET expires_at = now()"); err != nil {
			return err
		}
		if _, err := w.writeInline(t, w.owner, stateRequest(1, text), text); err != nil {
			return err
		}
		r.Kind = postgres.KindPlan
		if marked, err := m.MarkUnreferenced(ctx, r, time.Now()); marked || err == nil {
			t.Errorf("marked without the lease: %v, %v", marked, err)
		}
		return w.store.Maintain(ctx, func(context.Context, *postgres.Maintenance) error { return nil })
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestDeleteReleased(t *testing.T) {
	t.Parallel()
	w, ctx := newWorld(t), t.Context()
	store, err := artifact.OpenTree(w.dir, w.keys)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	for holder, text := range map[string]string{"a": "own", "b": "shared", "c": "shared"} {
		n, _, err := store.Add(ctx, postgres.KindPlan, w.stack, strings.NewReader(text))
		if err == nil {
			_, err = w.conn.Exec(ctx, "INSERT INTO artifact_references (holder, kind, owner, digest) VALUES ($1, $2, $3, $4)", holder, n.Kind, n.Owner, n.Digest)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		sql                         string
		deleted, stored, referenced int
	}{
		{"DELETE FROM artifact_references WHERE holder = 'a'", 0, 2, 1}, // too young
		{"DELETE FROM artifact_references WHERE holder = 'b'", 1, 1, 1},
		{"DELETE FROM stacks", 1, 0, 0},
	} {
		_, errSQL := w.conn.Exec(ctx, step.sql)
		deleted, errDelete := w.DeleteReleased(ctx)
		references, errList := w.store.References(ctx, time.Now())
		stored := 0
		for range store.List(ctx) {
			stored++
		}
		if err := errors.Join(errSQL, errDelete, errList); err != nil || deleted != step.deleted || stored != step.stored || len(references) != step.referenced {
			t.Errorf("%+v: deleted %d, stored %d, references %v, %v", step, deleted, stored, references, err)
		}
		w.ageArtifacts(t, 2*time.Hour)
	}
}
