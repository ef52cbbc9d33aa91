package postgres

import (
	"context"
	"encoding/json"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/state"
)

type clientSessionKey struct{}

// WithClientSession attributes a request to one client process. Sessions tell apart jobs
// that share a token; they grant nothing (docs/reference/state.md#shared-tokens).
func WithClientSession(ctx context.Context, session string) context.Context {
	return context.WithValue(ctx, clientSessionKey{}, session)
}

// ClientSession returns the request's client process, or "" if it is unknown.
func ClientSession(ctx context.Context) string {
	session, _ := ctx.Value(clientSessionKey{}).(string)
	return session
}

// readMark returns the value that [Lock.Seen] has once this client has downloaded the state version.
func readMark(ctx context.Context, version string) string { return version + ClientSession(ctx) }

// admitsSession reports whether the lock is open to the requesting process. A lock taken without
// a session, as by assize stack lock, is open to all of its holder's processes.
func (l *Lock) admitsSession(ctx context.Context) bool {
	return l.Session == "" || l.Session == ClientSession(ctx)
}

// TracksRead reports whether a download of the version must be recorded with [Update.SeeState].
func (l *Lock) TracksRead(ctx context.Context, who identity.Principal, version string) bool {
	return l != nil && l.heldBy(who, l.Key()) && l.admitsSession(ctx) && l.mayInferForce() && l.Seen != readMark(ctx, version)
}

// mayInferForce reports whether the lock's holder could be forcing a state write without saying so. The http backend's
// reads carry no lock ID, so for its locks the decision uses the command that the lock names.
func (l *Lock) mayInferForce() bool {
	if l.Key() == "" {
		return l.Holder.Kind != identity.Runner
	}
	var d struct{ Operation string }
	_ = json.Unmarshal(l.Document, &d)
	return d.Operation == "state-push" || d.Operation == "migration destination state"
}

// brokenLockMemory is how long the holder of a broken lock is assumed to be running.
const brokenLockMemory = 7 * 24 * time.Hour

const sqlRememberBrokenLock = `
	WITH pruned AS (DELETE FROM state_broken_locks WHERE stack = @stack AND broken_at <= @since)
	INSERT INTO state_broken_locks (stack, id, holder_id, session, serial, broken_at) VALUES (@stack, @id, @holder, @session, @serial, @at)`

// rememberBroken records a lock that is being broken, so that later writes by its holder can be recognised. A lock with
// a lock ID needs no record, because that ID already identifies those writes.
func (u *Update) rememberBroken(d writeContext) {
	if d.lock.Key() != "" || d.lock.isReservation() {
		return
	}
	serial := int64(-1)
	if d.current != nil {
		serial = d.current.Serial
	}
	u.tx.queueStatement(sqlRememberBrokenLock, pgx.NamedArgs{"stack": d.stack.ID, "id": d.lock.ID, "holder": d.lock.Holder.ID,
		"session": d.lock.Session, "serial": serial, "at": u.at, "since": u.at.Add(-brokenLockMemory)})
}

// sqlLostLock reports whether a state write may come from a job whose lock was broken. Such a job writes serials above
// the one at which the lock was broken. So if the client has no session to identify it, a write without a higher serial
// must come from another job.
const sqlLostLock = `
	SELECT EXISTS (SELECT FROM state_broken_locks
		WHERE stack = @stack AND holder_id = @holder AND session = @session AND (session <> '' OR serial < @serial) AND broken_at > @since)`

// checkWrite checks a write against the lock and the current version.
func (u *Update) checkWrite(ctx context.Context, who identity.Principal, d writeContext, n NewState) (state.Decision, state.Reason, error) {
	l, session := d.lock, ClientSession(ctx)
	switch {
	case !l.heldBy(who, n.Key):
		return state.Refuse, state.Unheld, nil
	case !l.admitsSession(ctx):
		return state.Refuse, state.OtherProcess, nil
	}
	seen := d.current != nil && l.Seen == readMark(ctx, d.current.ID) && l.mayInferForce()
	decision, reason := state.CheckWrite(d.head(), n.Write, seen)
	identified := n.Key != "" || l.Session != "" || who.Kind == identity.Runner
	inferred := decision == state.Override && !n.Force
	if identified || session == "" && !inferred {
		return decision, reason, nil
	}
	var lost bool
	err := u.tx.QueryRow(ctx, sqlLostLock, pgx.NamedArgs{"stack": d.stack.ID, "holder": who.ID, "session": session,
		"serial": n.Serial, "since": u.at.Add(-brokenLockMemory)}).Scan(&lost)
	if lost {
		return state.Refuse, state.Doubtful, err
	}
	return decision, reason, err
}
