package postgres

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ErrSweeping means that another process holds the maintenance lease.
var ErrSweeping = errors.New("another process is sweeping artifacts, rotating keys or taking a backup")

// The maintenance lease is renewed at each interval. A holder that cannot renew it stops after two intervals, well
// before it expires.
const (
	maintenanceLease    = 30 * time.Second
	maintenanceInterval = 8 * time.Second
)

// Maintenance is the exclusive right to delete or rewrite artifacts.
type Maintenance struct {
	store  *Store
	holder string
	marked *Reference // the artifact that is being deleted
}

const sqlTakeMaintenance = `
	INSERT INTO maintenance_lease AS l (holder, expires_at) VALUES (@holder, now() + @lease)
	ON CONFLICT (single) DO UPDATE SET holder = excluded.holder, expires_at = excluded.expires_at WHERE l.expires_at < now()`

const sqlRenewMaintenance = `
	UPDATE maintenance_lease SET expires_at = now() + @lease WHERE holder = @holder AND expires_at > now()`

const sqlEndMaintenance = `
	WITH pruned AS (DELETE FROM artifact_deletions WHERE marked_at < now() - interval '1 day')
	DELETE FROM maintenance_lease WHERE holder = @holder`

// Maintain runs fn under the maintenance lease, or returns [ErrSweeping]. The context
// passed to fn is cancelled if the lease is lost. No connection is held meanwhile.
func (s *Store) Maintain(ctx context.Context, fn func(context.Context, *Maintenance) error) error {
	m := &Maintenance{store: s, holder: newID("")}
	args := pgx.NamedArgs{"holder": m.holder, "lease": maintenanceLease}
	tag, err := s.pool.Exec(ctx, sqlTakeMaintenance, args)
	if err != nil {
		return translateError(err)
	}
	if tag.RowsAffected() == 0 {
		return ErrSweeping
	}
	leased, cancel := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	renewing.Go(func() {
		defer cancel()
		for sleep(leased, maintenanceInterval) == nil && s.renewMaintenance(leased, args) {
		}
	})
	defer func() {
		cancel()
		renewing.Wait()
		ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), commitTime)
		defer stop()
		_, _ = s.pool.Exec(ctx, sqlEndMaintenance, args) // otherwise it expires
	}()
	err = fn(leased, m)
	if leased.Err() != nil && ctx.Err() == nil {
		return withCause(problem.New(api.Unavailable, "the maintenance lease could not be renewed").
			WithHint("check the database connection, then repeat the operation"), err)
	}
	return translateError(err)
}

func (s *Store) renewMaintenance(ctx context.Context, args pgx.NamedArgs) bool {
	ctx, cancel := context.WithTimeout(ctx, maintenanceInterval)
	defer cancel()
	tag, err := s.pool.Exec(ctx, sqlRenewMaintenance, args)
	return err == nil && tag.RowsAffected() == 1
}

const sqlMarkDeletion = `
	INSERT INTO artifact_deletions (kind, owner, digest, holder, marked_at)
	SELECT @kind, @owner, @digest, holder, now() FROM maintenance_lease WHERE holder = @holder AND expires_at > now()
	ON CONFLICT (kind, owner, digest) DO UPDATE SET holder = excluded.holder, marked_at = excluded.marked_at RETURNING true`

const sqlFinishDeletion = `
	UPDATE artifact_deletions SET holder = NULL WHERE kind = @kind AND owner = @owner AND digest = @digest`

// MarkUnreferenced reports whether an artifact is unreferenced, and if so marks it as being deleted until the next
// call. The caller must check the artifact's age afterwards: by then, a concurrent upload has either renewed the
// artifact or will see the mark. The states of stacks that were deleted after the time since still count as referenced.
func (m *Maintenance) MarkUnreferenced(ctx context.Context, r Reference, since time.Time) (bool, error) {
	pool := m.store.pool
	if m.marked != nil {
		if _, err := pool.Exec(ctx, sqlFinishDeletion, m.marked.args()); err != nil {
			return false, translateError(err)
		}
		m.marked = nil
	}
	query := referenceQueries[r.Kind].exists
	if query == "" {
		return false, nil
	}
	args := r.args()
	args["since"], args["holder"] = since, m.holder
	var referenced, marked bool
	if err := pool.QueryRow(ctx, query, args).Scan(&referenced); err != nil || referenced {
		return false, translateError(err)
	}
	m.marked = &r
	err := pool.QueryRow(ctx, sqlMarkDeletion, args).Scan(&marked)
	if errors.Is(err, pgx.ErrNoRows) {
		return false, ErrSweeping // the lease has expired
	}
	return marked, translateError(err)
}

const sqlDeletion = `
	SELECT EXISTS (SELECT FROM maintenance_lease l WHERE l.holder = d.holder AND l.expires_at > now())
	FROM artifact_deletions d WHERE kind = @kind AND owner = @owner AND digest = @digest`

// Deletion reports whether an artifact was recently marked for deletion, and whether
// that deletion is still in progress.
func (s *Store) Deletion(ctx context.Context, r Reference) (marked, active bool, err error) {
	conn, err := s.pool.Acquire(ctx)
	if err != nil {
		return false, false, translateError(unreachableError(err))
	}
	defer conn.Release()
	err = conn.QueryRow(ctx, sqlDeletion, cachedArgs(r.args())).Scan(&active)
	if errors.Is(err, pgx.ErrNoRows) {
		return false, false, nil
	}
	return true, active, translateError(connectionError(ctx, conn, err))
}

const sqlNextRelease = `
	SELECT id, kind, owner, digest FROM artifact_releases WHERE id > @id ORDER BY id LIMIT 1`

const sqlDeleteRelease = `
	DELETE FROM artifact_releases WHERE id = @id`

// EachReleased marks each artifact that has lost its last reference and calls remove.
// Artifacts that are not gone afterwards stay queued.
func (m *Maintenance) EachReleased(ctx context.Context, remove func(Reference) (gone bool, err error)) error {
	for id := int64(0); ; {
		var r Reference
		err := m.store.pool.QueryRow(ctx, sqlNextRelease, pgx.NamedArgs{"id": id}).Scan(&id, &r.Kind, &r.Owner, &r.Digest)
		if errors.Is(err, pgx.ErrNoRows) {
			return nil
		}
		if err != nil {
			return err
		}
		finished := true
		unreferenced, err := m.MarkUnreferenced(ctx, r, time.Time{})
		if unreferenced {
			finished, err = remove(r)
		}
		if err == nil && finished {
			_, err = m.store.pool.Exec(ctx, sqlDeleteRelease, pgx.NamedArgs{"id": id})
		}
		if err != nil {
			return err
		}
	}
}
