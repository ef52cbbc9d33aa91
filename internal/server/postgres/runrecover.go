package postgres

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Recovery is an operator's decision about an uncertain apply.
type Recovery struct {
	Reason string
	State  string // ID of the current state version that the operator checked; "" if there is none

	// Import, if set, describes the state that the run's apply could not save. It becomes the stack's current state.
	Import *NewState
}

const sqlRunnerAlive = `
	SELECT EXISTS (SELECT FROM run_attempts WHERE run = @run AND (slot IS NOT NULL AND NOT stopped OR status = 'running') AND seen_at > now() - interval '1 minute')`

const sqlHandOverLock = `
	UPDATE state_locks SET holder_kind = @kind, holder_id = @holder WHERE id = @id`

const sqlUncertainRun = `
	SELECT coalesce((SELECT id FROM runs WHERE stack = @stack AND stage = 'uncertain'), '')`

// requireRecovered refuses a stack whose state may lack what an interrupted apply did.
func (u *Update) requireRecovered(ctx context.Context, stack string) error {
	var id string
	if err := u.tx.QueryRow(ctx, sqlUncertainRun, pgx.NamedArgs{"stack": stack}).Scan(&id); err != nil || id == "" {
		return err
	}
	return problem.New(api.Conflict, "an earlier apply of the stack was interrupted").WithAction(problem.RecoverRun.For(id).Between("run: ", ""))
}

// RecoverRun ends an uncertain run and releases its lock.
func (u *Update) RecoverRun(ctx context.Context, who identity.Principal, id string, x Recovery) (*Run, error) {
	return u.ChangeRun(ctx, who, id, "run:recover", identity.StateRecover, func(r *Run, by run.Actor) error {
		var alive bool
		recoverErr := r.Recover(by, x.Reason)
		scanErr := u.tx.QueryRow(ctx, sqlRunnerAlive, pgx.NamedArgs{"run": id}).Scan(&alive)
		switch err := cmp.Or(recoverErr, scanErr); {
		case err != nil:
			return err
		case alive:
			return problem.New(api.Conflict, "the sandbox of run %s is still running", id).WithHint("wait for it to stop, then try again")
		case x.State != r.Now.State.ID:
			return problem.New(api.Stale, "the current state version is %q, not %q", r.Now.State.ID, x.State).WithAction(problem.RecoverRun.For(id))
		}
		r.After = r.Now.State
		if x.Import == nil {
			return nil
		}
		if r.OwnBackend() {
			return problem.New(api.Refused, "the stack's state is in its own backend").
				WithHint("download %s from the quarantine, upload it with tofu state push, then recover without importing it", r.Quarantined)
		}
		if r.After.ID != "" && (x.Import.Lineage != r.After.Lineage || x.Import.Serial < r.After.Serial) {
			return problem.New(api.Refused, "the emergency state does not follow the current state: it has another lineage or a lower serial").
				WithHint("recover without importing it; it stays in the quarantine as %s", r.Quarantined)
		}
		u.tx.queueStatement(sqlHandOverLock, pgx.NamedArgs{"id": r.Lock, "kind": string(who.Kind), "holder": who.ID})
		v, err := u.ImportState(ctx, who, r.Quarantined, "", x.Import.Write, *x.Import.Kept)
		r.After = run.Snapshot{State: api.State{Lineage: v.Lineage, Serial: v.Serial}, ID: v.ID, Digest: v.Artifact}
		return err
	})
}

// QuarantineEmergencyState keeps state that an apply could not save. It comes from the
// sandbox of user code, so only [Update.RecoverRun] makes it current.
func (s *Store) QuarantineEmergencyState(ctx context.Context, a Attempt, q Quarantined) error {
	_, err := s.inAttempt(ctx, a, func(u *Update, r *Run, _ run.Actor) error {
		if r.Quarantined != "" {
			return nil
		}
		q.Stack, q.Reason = a.Stack, "emergency"
		kept, err := u.Quarantine(ctx, r.Runner(), q)
		r.Quarantined = kept.ID
		return err
	})
	return err
}

// QuarantineBackup keeps the state of another backend as it was before a move.
func (s *Store) QuarantineBackup(ctx context.Context, a Attempt, q Quarantined) error {
	_, err := s.inAttempt(ctx, a, func(u *Update, r *Run, _ run.Actor) error {
		q.Stack, q.Reason = a.Stack, "backup"
		_, err := u.Quarantine(ctx, r.Runner(), q)
		return err
	})
	return err
}
