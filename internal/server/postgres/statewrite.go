package postgres

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (d writeContext) head() *state.Head {
	if d.current == nil {
		return nil
	}
	return d.current.head()
}

// writeCall describes the creation of a state version, for the permission check and the audit log.
func (d writeContext) writeCall(who identity.Principal, action string, w state.Write, decision state.Decision, over state.Reason) call {
	c := stackCall(who, action, identity.StateWrite, d.stack)
	c.detail["serial"], c.detail["lineage"], c.detail["md5"] = strconv.FormatInt(w.Serial, 10), w.Lineage, w.MD5
	switch decision {
	case state.Replay:
		c.detail["replay"] = "true"
	case state.Override:
		c.action, c.needs = "state:force_write", identity.StateRecover
		c.detail["over"] = string(over)
		c.detail["current"] = d.current.ID
	}
	return c
}

// MayWriteState checks permission to write a stack's state, before the upload is read.
func (v *View) MayWriteState(ctx context.Context, who identity.Principal, stack string) error {
	s, err := v.stackFor(ctx, who, stack)
	if err != nil {
		return err
	}
	return v.permitCall(ctx, stackCall(who, "state:write", identity.StateWrite, s))
}

// WriteState creates a pending version, or a finalized one if its content is already stored. A
// repeated write returns the existing version (docs/reference/state.md#writes).
func (u *Update) WriteState(ctx context.Context, who identity.Principal, stack string, n NewState) (StateVersion, error) {
	d, err := u.readWriteContext(ctx, who, stack)
	if err != nil {
		return StateVersion{}, err
	}
	decision, reason, err := u.checkWrite(ctx, who, d, n)
	if err != nil {
		return StateVersion{}, err
	}
	v := StateVersion{ID: newID(state.VersionID), Stack: stack, Status: state.Pending, Serial: n.Serial, Lineage: n.Next(d.head()),
		MD5: n.MD5, Intermediate: n.Intermediate, Created: u.at, Writer: who}
	c := d.writeCall(who, "state:write", n.Write, decision, reason)
	c.detail["version"] = v.ID
	if decision == state.Replay {
		c.detail["version"] = d.current.ID
	}
	if err := u.permitDirectWrite(ctx, c); err != nil {
		return StateVersion{}, err
	}
	err = u.guardChange(ctx, c, func() error {
		if err := n.Check(); err != nil {
			return err
		}
		switch {
		case reason == state.Unheld:
			return lockNotHeldError(d.lock, who)
		case decision == state.Refuse:
			return reason.Refusal(d.head(), n.Write)
		case decision == state.Replay:
			v = *d.current
			u.allowUploads(stack, v.ID, n.Uploads)
			return nil
		case decision == state.Override:
			v.Forced = reason
		}
		v.Lock, v.Details, v.Outputs = d.lock.ID, n.Details, n.Outputs
		if n.Kept != nil {
			v.Kept = *n.Kept
		}
		u.insertState(d, &v, n.Uploads)
		return nil
	})
	return v, err
}

const sqlRunsRemotely = `
	SELECT mode <> 'local' FROM stack_modes WHERE stack = @stack`

// permitDirectWrite requires state:edit to write the state of a remotely executed stack outside a run, because such a
// write bypasses policies and approvals.
func (u *Update) permitDirectWrite(ctx context.Context, c call) error {
	if err := u.permitCall(ctx, c); err != nil || c.who.Kind == identity.Runner {
		return err
	}
	c.needs = identity.StateEdit
	if allowed, err := u.isAllowed(ctx, c.who, c.needs, c.at); err != nil || allowed {
		return err
	}
	var remote bool
	if err := u.tx.QueryRow(ctx, sqlRunsRemotely, pgx.NamedArgs{"stack": c.at.Stack}).Scan(&remote); err != nil || !remote {
		return err
	}
	u.entries = append(u.entries, c.auditEntry(forbidden))
	return problem.New(api.Forbidden, "this stack runs remotely, so writing its state outside a run requires state:edit").
		WithHint("use import, moved or removed blocks in a run, or ask a maintainer; a command that only reads needs -lock=false")
}

// lockNotHeldError returns the error for a write without the caller's own lock.
func lockNotHeldError(l *Lock, who identity.Principal) error {
	if l != nil && !l.belongsTo(who) {
		p := lockedBy(l)
		p.Cause = errors.Join(&state.Refused{Reason: state.Unheld}, p.Cause)
		return p
	}
	return state.Unheld.Refusal(nil, state.Write{})
}

// A pending version need not be committed synchronously: the commit that finalizes it also flushes
// all earlier commits.
const sqlSafeLater = `
	SET LOCAL synchronous_commit = off`

const sqlInsertState = `
	INSERT INTO state_versions (id, stack, status, serial, lineage, md5, forced, intermediate, copy_of, lock, created_at,
		writer_kind, writer_id, writer_name, writer_organisation, details, outputs, resources, format, tool, encrypted)
	VALUES (@id, @stack, 'pending', @serial, @lineage, @md5, @forced, @intermediate, nullif(@copy_of, ''), @lock, @at,
		@kind, @writer, @name, @organisation, nullif(@details, ''), @outputs, 0, 0, '', false)`

// insertState replaces any pending version with v, and finalizes v at once if it has content.
func (u *Update) insertState(d writeContext, v *StateVersion, uploads []Upload) {
	u.discardPending(d)
	u.tx.queueStatement(sqlInsertState, pgx.NamedArgs{"id": v.ID, "stack": v.Stack, "serial": v.Serial, "lineage": v.Lineage,
		"md5": v.MD5, "forced": string(v.Forced), "intermediate": v.Intermediate, "copy_of": v.CopyOf, "lock": v.Lock, "at": v.Created,
		"kind": string(v.Writer.Kind), "writer": v.Writer.ID, "name": v.Writer.Name, "organisation": v.Writer.Organisation,
		"details": v.Details, "outputs": v.Outputs})
	if v.Artifact != "" {
		u.finalizeVersion(d, v)
		return
	}
	u.allowUploads(v.Stack, v.ID, uploads)
	// A runner's pending version is committed synchronously, because losing it would make the run uncertain.
	if v.Writer.Kind != identity.Runner {
		u.tx.queueStatement(sqlSafeLater, nil)
	}
}

const sqlInsertUploads = `
	WITH pruned AS (DELETE FROM state_uploads WHERE stack = @stack AND expires_at < @before)
	INSERT INTO state_uploads (digest, stack, version, body, expires_at)
	SELECT digest, @stack, @version, body, expires FROM unnest(@digests::text[], @bodies::text[], @expire::timestamptz[]) AS u (digest, body, expires)`

// allowUploads registers a version's uploads and deletes long-expired ones.
func (u *Update) allowUploads(stack, version string, uploads []Upload) {
	var digests, bodies []string
	var expire []time.Time
	for _, up := range uploads {
		digests, bodies, expire = append(digests, up.Digest), append(bodies, up.Body), append(expire, up.Expires)
	}
	u.tx.queueStatement(sqlInsertUploads, pgx.NamedArgs{"stack": stack, "version": version, "digests": digests, "bodies": bodies, "expire": expire,
		"before": u.at.Add(-24 * time.Hour)})
}

const sqlDiscardPending = `
	UPDATE state_versions SET status = 'discarded' WHERE stack = @stack AND status = 'pending'`

// discardPending discards a stack's pending state version, if any.
func (u *Update) discardPending(d writeContext) {
	if !d.pending.IsZero() {
		u.tx.queueStatement(sqlDiscardPending, pgx.NamedArgs{"stack": d.stack.ID})
	}
}

const sqlFinalize = `
	UPDATE state_versions SET status = 'finalized', finalized_at = @at, sequence = @sequence, previous_serial = @previous_serial,
		previous_lineage = @previous_lineage, artifact = @artifact, size = @size, details = nullif(@details, ''), json = nullif(@json, ''),
		outputs = @outputs, resources = @resources, format = @format, tool = @tool, encrypted = @encrypted
	WHERE id = @id`

// finalizeVersion makes a version current. The table also enforces that it follows the previous one.
func (u *Update) finalizeVersion(d writeContext, v *StateVersion) {
	v.Status, v.Finalized, v.Sequence = state.Finalized, u.at, 1
	args := pgx.NamedArgs{"id": v.ID, "at": u.at, "artifact": v.Artifact, "size": v.Size, "details": v.Details, "json": v.JSON,
		"outputs": v.Outputs, "resources": v.Resources, "format": v.Format, "tool": v.Tool, "encrypted": v.Encrypted,
		"previous_serial": nil, "previous_lineage": nil}
	if d.current != nil {
		v.Sequence = d.current.Sequence + 1
		args["previous_serial"], args["previous_lineage"] = d.current.Serial, d.current.Lineage
	}
	args["sequence"] = v.Sequence
	u.tx.queueStatement(sqlFinalize, args)
}

// FinalizeState attaches content to a version. A finalized version already has the same content,
// since the MD5 matches. A discarded version is refused.
func (u *Update) FinalizeState(ctx context.Context, who identity.Principal, stack, id string, k Kept) (StateVersion, error) {
	var v StateVersion
	d, err := u.readWriteContextWith(ctx, who, stack, func(b *pgx.Batch, _ *writeContext) {
		b.Queue(sqlState, pgx.NamedArgs{"id": id}).QueryRow(func(row pgx.Row) (err error) {
			v, err = scanState(row)
			return err
		})
	})
	if err == nil && v.Stack != stack {
		err = notFound() // it belongs to another stack
	}
	if err != nil {
		return StateVersion{}, err
	}
	c := stateCall(who, "state:finalize", identity.StateWrite, d.stack, id)
	c.detail["artifact"], c.detail["serial"] = k.Artifact, strconv.FormatInt(v.Serial, 10)
	err = u.guardChange(ctx, c, func() error {
		if v.Status == state.Finalized {
			return nil
		}
		if v.Status != state.Pending || d.lock == nil || d.lock.ID != v.Lock {
			return state.Late.Refusal(nil, state.Write{})
		}
		if k.JSON == "" && !k.Encrypted {
			k.JSON = v.JSON
		}
		v.Kept = k
		u.finalizeVersion(d, &v)
		return nil
	})
	return v, err
}

const sqlSetStateJSON = `
	UPDATE state_versions SET json = @json WHERE id = @id AND json IS NULL AND NOT encrypted AND status IN ('pending', 'finalized')`

// SetStateJSON attaches the `show -json` representation to a version, once. None is stored for an encrypted state
// (docs/reference/state.md#outputs).
func (u *Update) SetStateJSON(ctx context.Context, who identity.Principal, id string, k Kept) error {
	_, s, err := u.readStateVersion(ctx, id)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, stateCall(who, "state:describe", identity.StateWrite, s, id), func() error {
		_, err := u.tx.Exec(ctx, sqlSetStateJSON, pgx.NamedArgs{"id": id, "json": k.JSON})
		return err
	})
}

const sqlUpload = `
	SELECT u.body, u.expires_at, v.* FROM state_uploads u JOIN state_history v ON v.id = u.version WHERE u.digest = @digest`

// AuthenticateUpload returns the version and the body that an upload URL allows, given the digest
// of its secret. The sender acts as the version's creator, who must be able to see it. For an
// expired URL it returns the full result and an error.
func (v *View) AuthenticateUpload(ctx context.Context, digest string) (StateVersion, string, error) {
	up := Upload{Digest: digest}
	var version StateVersion
	var b pgx.Batch
	b.Queue(sqlUpload, pgx.NamedArgs{"digest": digest}).Query(func(rows pgx.Rows) (err error) {
		if rows.Next() {
			version, err = scanState(rows, &up.Body, &up.Expires)
		}
		return err
	})
	if err := v.tx.sendBatch(ctx, &b); err != nil || version.ID == "" {
		return StateVersion{}, "", cmp.Or(err, error(notFound()))
	}
	s, err := v.stackFor(ctx, version.Writer, version.Stack)
	if err == nil {
		err = v.permitCall(ctx, stateCall(version.Writer, "stack:read", identity.StackRead, s, version.ID))
	}
	if err != nil {
		return StateVersion{}, "", err
	}
	if !v.at.Before(up.Expires) {
		err = state.Late.Refusal(nil, state.Write{})
	}
	return version, up.Body, err
}
