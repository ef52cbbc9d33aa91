package postgres

import (
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Lock gives its holder the exclusive right to write a stack's state.
type Lock struct {
	ID       string
	Stack    string // id
	Holder   identity.Principal
	Team     string // id of the team whose token holds it, or ""
	Reason   string
	Document json.RawMessage // as written by the tool that took the lock; otherwise nil
	Seen     string          // readMark of the version that the holder has read since taking the lock
	Session  string          // the client process that took it, if known
	Since    time.Time
	Expires  time.Time // set only for a reservation
}

// Key returns the lock ID that the tool supplied, or "".
func (l Lock) Key() string {
	var d struct{ ID string }
	_ = json.Unmarshal(l.Document, &d)
	return d.ID
}

// ShownKey returns the identifier shown to tools that generate their own lock IDs: the lock's key,
// or its ID if it has no key.
func (l Lock) ShownKey() string {
	if key := l.Key(); key != "" {
		return key
	}
	return l.ID
}

// heldBy reports whether the principal may use l: it must be the holder, and present the key of a
// lock that the tool created (docs/reference/state.md#locks).
func (l *Lock) heldBy(who identity.Principal, key string) bool {
	return l.belongsTo(who) && l.Key() == key && !l.isReservation()
}

func (l *Lock) belongsTo(who identity.Principal) bool {
	return l != nil && l.Holder.Kind == who.Kind && l.Holder.ID == who.ID
}

// A LockRequest describes a lock to acquire.
type LockRequest struct {
	Reason   string
	Document json.RawMessage // the tool's own lock info: an object with an ID field
	Reserve  time.Duration   // if set, take a reservation that expires after this time
	Purpose  LockPurpose
}

// A LockPurpose is the kind of command that wants a lock, as inferred from the request.
type LockPurpose int

// The values of LockPurpose.
const (
	LockToHold        LockPurpose = iota // a manual lock, or a command that only reads
	LockForAnyCommand                    // a tool's command that may write
	LockToWrite                          // a command that edits the state
	LockToApply                          // an apply or a destroy
)

// permitPurpose refuses a lock to a command whose state write would be refused, so that the command fails before it
// changes anything (docs/reference/state.md#refused-writes). If a stack's plans run locally, an unknown command is let
// through, because it may be a plan by a user who can only plan.
func (u *Update) permitPurpose(ctx context.Context, c call, purpose LockPurpose) error {
	if purpose == LockToHold {
		return nil
	}
	if purpose != LockForAnyCommand {
		c.needs = identity.StateWrite
	}
	return u.permitDirectWrite(ctx, c)
}

const reasonMax = 500 // bytes

const sqlLocks = `
	SELECT id, stack, holder_kind, holder_id, holder_name, holder_organisation,
		coalesce((SELECT team_id FROM tokens t WHERE holder_kind = 'token' AND t.id = holder_id), ''),
		reason, document, coalesce(seen, ''), session, created_at, expires_at
	FROM (SELECT id, stack, holder_kind, holder_id, holder_name, holder_organisation, reason, document, seen, session, created_at, NULL AS expires_at
			FROM state_locks WHERE stack = ANY(@stacks)
		UNION ALL SELECT id, stack, holder_kind, holder_id, holder_name, holder_organisation, reason, NULL, NULL, '', created_at, expires_at
			FROM stack_reservations WHERE stack = ANY(@stacks) AND expires_at > now()) AS l`

// readLocks returns the locks of stacks, by stack ID.
func (v *View) readLocks(ctx context.Context, stacks ...string) (map[string]*Lock, error) {
	rows, err := v.tx.Query(ctx, sqlLocks, pgx.NamedArgs{"stacks": stacks})
	if err != nil {
		return nil, err
	}
	return collectLocks(rows)
}

// collectLocks returns each stack's lock, or its reservation if it is not locked.
func collectLocks(rows pgx.Rows) (map[string]*Lock, error) {
	all := map[string]*Lock{}
	return all, scanLocks(rows, func(l *Lock) {
		if !l.isReservation() || all[l.Stack] == nil {
			all[l.Stack] = l
		}
	})
}

func scanLocks(rows pgx.Rows, each func(*Lock)) error {
	var l Lock
	var expires *time.Time
	_, err := pgx.ForEachRow(rows, []any{&l.ID, &l.Stack, &l.Holder.Kind, &l.Holder.ID, &l.Holder.Name, &l.Holder.Organisation,
		&l.Team, &l.Reason, &l.Document, &l.Seen, &l.Session, &l.Since, &expires}, func() error {
		one := l
		one.Since = l.Since.UTC()
		if expires != nil {
			one.Expires = expires.UTC()
		}
		each(&one)
		return nil
	})
	return err
}

// readLock returns a stack's lock, or nil if it is unlocked.
func (v *View) readLock(ctx context.Context, stack string) (*Lock, error) {
	all, err := v.readLocks(ctx, stack)
	return all[stack], err
}

// StackLock returns a stack's lock, or nil if it is unlocked.
func (v *View) StackLock(ctx context.Context, who identity.Principal, stack string) (*Lock, error) {
	s, err := v.stackFor(ctx, who, stack)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, stackCall(who, "stack:read", identity.StackRead, s)); err != nil {
		return nil, err
	}
	return v.readLock(ctx, stack)
}

const sqlInsertLock = `
	INSERT INTO state_locks (stack, id, holder_kind, holder_id, holder_name, holder_organisation, reason, document, session, created_at)
	VALUES (@stack, @id, @kind, @holder, @name, @organisation, @reason, @document, @session, @at)`

const sqlHolderTeam = `
	SELECT coalesce(team_id, '') FROM tokens WHERE id = @id`

// LockStack acquires a stack's lock. The current holder also gets a locked error unless the key
// matches, because the request may come from another of its processes.
func (u *Update) LockStack(ctx context.Context, who identity.Principal, stack string, r LockRequest) (Lock, error) {
	var setting partialSetting
	var team, protection string
	var held bool
	var pauses []v1.Pause
	var local []v1.LocalStack
	d, err := u.readWriteContextWith(ctx, who, stack, func(b *pgx.Batch, _ *writeContext) {
		setting.queueQuery(b, stack)
		if r.Purpose != LockToHold {
			b.Queue(sqlStackHeld, pgx.NamedArgs{"stack": stack}).Query(intoOptional(&held))
		}
		// A runner's lock request ignores pauses, because they were checked when its run's apply was granted.
		if r.Purpose != LockToHold && who.Kind != identity.Runner {
			b.Queue(sqlPausesOfLock, pgx.NamedArgs{"stack": stack}).Query(intoOptional(&pauses))
			queueLocalStacks(b, identity.Scope{Stack: stack}, &local)
		}
		if r.Purpose == LockToApply && who.Kind != identity.Runner {
			b.Queue(sqlRemoteProtection, pgx.NamedArgs{"stack": stack}).Query(intoOptional(&protection))
		}
		if who.Kind == identity.Bearer {
			b.Queue(sqlHolderTeam, pgx.NamedArgs{"id": who.ID}).Query(intoOptional(&team))
		}
	})
	if err != nil {
		return Lock{}, err
	}
	grants := u.grants
	l := Lock{ID: newID(state.LockID), Stack: stack, Holder: who, Reason: sanitizeText(r.Reason), Document: r.Document, Session: ClientSession(ctx), Since: u.at}
	c := stackCall(who, "state:lock", identity.StateLock, d.stack)
	c.detail["lock"], c.detail["reason"] = l.ID, l.Reason
	if r.Reserve > 0 {
		l.Expires = u.at.Add(r.Reserve).Truncate(time.Microsecond)
		c.detail["expires"] = l.Expires.Format(time.RFC3339)
	}
	if err := u.permitPurpose(ctx, c, r.Purpose); err != nil {
		return Lock{}, err
	}
	err = u.guardChange(ctx, c, func() error {
		if key := l.Key(); key != "" && d.lock.heldBy(who, key) {
			l = *d.lock // a retry after a lost response
			return nil
		}
		if held {
			return launchError(wait.Facts{Stack: d.stack.Name, Held: true})
		}
		if len(pauses) > 0 {
			return pausedLockError(pauses, r.Purpose)
		}
		if slices.ContainsFunc(local, escapesByDefault) {
			return escapingLockError(local[0])
		}
		if protection != "" {
			return outsideApplyError(d.stack, protection)
		}
		if d.lock.blocksPrincipal(who) {
			return lockedBy(d.lock)
		}
		u.insertLock(l)
		return nil
	})
	if err == nil && !l.isReservation() {
		stored := l
		stored.Team, d.stack.Lock = team, &stored
		u.retainReads(setting, d.stack, grants)
	}
	return l, err
}

// sanitizeText sanitises client-supplied text for storage and display.
func sanitizeText(text string) string {
	return truncateBytes(strings.ToValidUTF8(strings.ReplaceAll(text, "\x00", ""), "\uFFFD"), reasonMax)
}

// truncateBytes truncates text to the given number of bytes.
func truncateBytes(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "")
}

func nullableDocument(document json.RawMessage) any {
	if len(document) == 0 || !utf8.Valid(document) {
		return nil
	}
	return document
}

// lockedBy returns the error for a lock that another holder has. Clients match on the words in the
// middle of the message (tfe-api, 0.4).
func lockedBy(l *Lock) *problem.Error {
	period := l.Since.Format(time.RFC3339)
	if l.isReservation() {
		period += ", reserved until " + l.Expires.Format(time.RFC3339)
	}
	p := problem.New(api.Locked, "the stack %s %q since %s%s", lockedByPhrase(l.Holder.Kind), l.Holder.Name, period, reasonSuffix(l.Reason)).
		WithAction(problem.UnlockStack.Action("--force").Between("wait, or contact the lock holder; to break the lock, use ", " or tofu force-unlock"))
	if l.Holder.Kind == identity.Runner {
		id := l.Holder.ID
		p = p.WithAction(problem.RecoverRun.For(id).Between("a run's lock cannot be broken; wait, or use assize run cancel "+id+", or ", " if it is uncertain"))
	}
	p.LockHolder = string(l.Holder.Kind)
	p.Cause = &Held{Lock: *l}
	return p
}

// Held is the cause of a "stack is locked" error, and carries the lock.
type Held struct{ Lock Lock }

func (h *Held) Error() string { return "the lock " + h.Lock.ID }

func lockedByPhrase(kind identity.Kind) string {
	switch kind {
	case identity.Bearer:
		return "is locked by Team token"
	case identity.Runner:
		return "is locked by Run"
	}
	return "is locked by User"
}

func reasonSuffix(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + strconv.Quote(reason)
}

func alreadyUnlockedError() error {
	return problem.New(api.Conflict, "the stack is already unlocked").WithHint("no action is needed")
}

const sqlDeleteLock = `
	DELETE FROM state_locks WHERE stack = @stack`

// UnlockStack releases the caller's own lock. key is the tool's lock ID, or "" for a lock without
// one. A pending version whose upload may be in flight delays the release until the grace period
// ends, when the version is discarded (docs/reference/state.md#locks).
func (u *Update) UnlockStack(ctx context.Context, who identity.Principal, stack, key string) error {
	var setting partialSetting
	d, err := u.readWriteContextWith(ctx, who, stack, func(b *pgx.Batch, d *writeContext) {
		d.queuePendingVersion(b, stack)
		setting.queueQuery(b, stack)
	})
	if err != nil {
		return err
	}
	grants := u.grants
	err = u.guardChange(ctx, stackCall(who, "state:unlock", identity.StateLock, d.stack), func() error {
		switch session := ClientSession(ctx); {
		case d.lock == nil:
			return alreadyUnlockedError()
		case !d.lock.belongsTo(who) || d.lock.Key() != key:
			return lockedBy(d.lock)
		case session != "" && session != d.lock.Session: // tofu or terraform may release only the lock that the same process took
			return lockedBy(d.lock)
		case !d.pending.IsZero() && u.at.Sub(d.pending) < pendingGrace:
			return statePendingError()
		case session != d.lock.Session: // a user releases the lock by hand, while the tool that took it may still be running
			u.rememberBroken(d)
		}
		u.releaseLock(d)
		return nil
	})
	if err == nil && !d.lock.isReservation() {
		d.stack.Lock = d.reservation
		u.retainReads(setting, d.stack, grants)
	}
	return err
}

// pendingGrace is how long a pending version keeps its lock.
const pendingGrace = 30 * time.Second

func statePendingError() error {
	return problem.New(api.Unavailable, "the latest state version is still pending: its upload has not finished").
		WithHint("try again; a pending version is discarded after %v", pendingGrace)
}

// releaseLock removes a stack's lock, and discards the pending state version that was begun under it.
func (u *Update) releaseLock(d writeContext) {
	if d.lock.isReservation() {
		u.tx.queueStatement(sqlDeleteReservation, pgx.NamedArgs{"stack": d.stack.ID})
		return
	}
	u.discardPending(d)
	u.tx.queueStatement(sqlDeleteLock, pgx.NamedArgs{"stack": d.stack.ID})
}

// ForceUnlock breaks a stack's lock regardless of the holder, and audits the holder and any reason
// given. Breaking one's own lock needs only permission to lock, so that users can recover from a
// client that crashed.
func (u *Update) ForceUnlock(ctx context.Context, who identity.Principal, stack, why string) (Lock, error) {
	d, err := u.readWriteContext(ctx, who, stack)
	if err != nil {
		return Lock{}, err
	}
	l := d.lock
	c := stackCall(who, "state:force_unlock", identity.StateForceUnlock, d.stack)
	if why != "" {
		c.detail["why"] = sanitizeText(why)
	}
	if l != nil {
		if l.belongsTo(who) {
			c.needs = identity.StateLock
		}
		c.detail["lock"], c.detail["holder"], c.detail["holder_name"] = l.ID, l.Holder.ID, l.Holder.Name
		c.detail["since"], c.detail["reason"] = l.Since.Format(time.RFC3339), l.Reason
	}
	err = u.guardChange(ctx, c, func() error {
		if l == nil {
			return alreadyUnlockedError()
		}
		if l.Holder.Kind == identity.Runner {
			return lockedBy(l)
		}
		u.rememberBroken(d)
		u.releaseLock(d)
		return nil
	})
	if err != nil {
		return Lock{}, err
	}
	return *l, nil
}

// LockStatus returns the status of a stack's lock, as it affects a tofu or terraform command that the caller is about
// to start.
func (v *View) LockStatus(ctx context.Context, who identity.Principal, stack string) (state.LockStatus, error) {
	l, err := v.StackLock(ctx, who, stack)
	if err != nil {
		return "", err
	}
	var pauses []v1.Pause
	if err := v.tx.QueryRow(ctx, sqlPausesOfLock, pgx.NamedArgs{"stack": stack}).Scan(&pauses); err != nil {
		return "", err
	}
	local, err := v.localStacks(ctx, identity.Scope{Stack: stack})
	if err != nil {
		return "", err
	}

	switch {
	case len(pauses) > 0:
		return state.LockPaused, nil
	case l.heldBy(who, "") && l.Session == "" && !slices.ContainsFunc(local, escapesByDefault):
		return state.LockShared, nil
	}
	return state.LockRequired, nil
}
