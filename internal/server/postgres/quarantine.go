package postgres

import (
	"context"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/state"
)

// A Quarantined is a rejected state upload, retained for inspection.
type Quarantined struct {
	ID       string
	Stack    string
	Artifact string // digest
	Size     int64
	Serial   *int64 // as claimed; nil if absent
	Lineage  string
	MD5      string
	Reason   state.Reason
	At       time.Time
	Writer   identity.Principal
}

// Limits on a stack's quarantine. The oldest entries are dropped first.
const (
	quarantineItems = 100
	quarantineBytes = 2 << 30
	lineageMax      = 255 // bytes of the claimed lineage
)

const sqlSameQuarantined = `
	SELECT id, stack, artifact, size, serial, lineage, md5, reason, created_at, writer_kind, writer_id, writer_name, writer_organisation
	FROM state_quarantine WHERE stack = @stack AND artifact = @artifact AND reason = @reason AND writer_id = @writer
	ORDER BY created_at DESC LIMIT 1`

const sqlInsertQuarantined = `
	INSERT INTO state_quarantine (id, stack, artifact, size, serial, lineage, md5, reason, created_at,
		writer_kind, writer_id, writer_name, writer_organisation)
	VALUES (@id, @stack, @artifact, @size, @serial, @lineage, @md5, @reason, @at, @kind, @writer, @name, @organisation)`

// sqlDropQuarantined counts emergency states and backups apart, because one of them may be a state's only copy.
const sqlDropQuarantined = `
	DELETE FROM state_quarantine WHERE id IN (
		SELECT id FROM (
			SELECT id, row_number() OVER newest AS place, sum(size) OVER newest AS total
			FROM state_quarantine WHERE stack = @stack
			WINDOW newest AS (PARTITION BY CASE WHEN reason IN ('emergency', 'backup') THEN reason END ORDER BY created_at DESC, id DESC)
		) AS q WHERE place > 1 AND (place > @items OR total > @bytes))
	RETURNING id, artifact, size`

// Quarantine stores a rejected upload. Identical content from the same writer is stored once, so
// that retries do not evict other entries.
func (u *Update) Quarantine(ctx context.Context, who identity.Principal, q Quarantined) (Quarantined, error) {
	s, err := u.readStack(ctx, q.Stack)
	if err != nil {
		return Quarantined{}, err
	}
	q.ID, q.At, q.Writer, q.Lineage = newID(state.QuarantineID), u.at, who, truncateBytes(sanitizeText(q.Lineage), lineageMax)
	args := pgx.NamedArgs{"id": q.ID, "stack": q.Stack, "artifact": q.Artifact, "size": q.Size, "serial": q.Serial, "lineage": q.Lineage,
		"md5": truncateBytes(sanitizeText(q.MD5), lineageMax), "reason": string(q.Reason), "at": q.At, "kind": string(who.Kind), "writer": who.ID, "name": who.Name, "organisation": who.Organisation}
	c := stackCall(who, "state:quarantine", identity.StateWrite, s)
	c.detail["artifact"], c.detail["reason"], c.detail["quarantine"] = q.Artifact, string(q.Reason), q.ID
	err = u.guardChange(ctx, c, func() error {
		rows, err := u.tx.Query(ctx, sqlSameQuarantined, args)
		if err != nil {
			return err
		}
		same, err := pgx.CollectRows(rows, scanQuarantined)
		if err != nil || len(same) > 0 {
			if len(same) > 0 {
				q = same[0]
			}
			return err
		}
		if _, err := u.tx.Exec(ctx, sqlInsertQuarantined, args); err != nil {
			return err
		}
		return u.dropQuarantined(ctx, who, s)
	})
	return q, err
}

// dropQuarantined evicts the oldest entries and audits their removal.
func (u *Update) dropQuarantined(ctx context.Context, who identity.Principal, s Stack) error {
	rows, err := u.tx.Query(ctx, sqlDropQuarantined, pgx.NamedArgs{"stack": s.ID, "items": quarantineItems, "bytes": int64(quarantineBytes)})
	if err != nil {
		return err
	}
	var id, artifact string
	var size int64
	_, err = pgx.ForEachRow(rows, []any{&id, &artifact, &size}, func() error {
		c := stackCall(who, "state:quarantine_drop", "", s)
		c.detail["quarantine"], c.detail["artifact"], c.detail["size"] = id, artifact, strconv.FormatInt(size, 10)
		u.entries = append(u.entries, c.auditEntry(done))
		return nil
	})
	return err
}

func scanQuarantined(row pgx.CollectableRow) (Quarantined, error) {
	var q Quarantined
	err := row.Scan(&q.ID, &q.Stack, &q.Artifact, &q.Size, &q.Serial, &q.Lineage, &q.MD5, &q.Reason, &q.At,
		&q.Writer.Kind, &q.Writer.ID, &q.Writer.Name, &q.Writer.Organisation)
	q.At = q.At.UTC()
	return q, err
}

const sqlQuarantinedOf = `
	SELECT id, stack, artifact, size, serial, lineage, md5, reason, created_at, writer_kind, writer_id, writer_name, writer_organisation
	FROM state_quarantine WHERE stack = @stack ORDER BY created_at DESC, id DESC`

// QuarantinedOf returns a stack's rejected uploads, newest first.
func (v *View) QuarantinedOf(ctx context.Context, who identity.Principal, stack string) ([]Quarantined, error) {
	s, err := v.readStack(ctx, stack)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, stackCall(who, "state:inspect", identity.StateRecover, s)); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlQuarantinedOf, pgx.NamedArgs{"stack": stack})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, scanQuarantined)
}

const sqlQuarantined = `
	SELECT id, stack, artifact, size, serial, lineage, md5, reason, created_at, writer_kind, writer_id, writer_name, writer_organisation
	FROM state_quarantine WHERE id = @id`

func (v *View) readQuarantined(ctx context.Context, id string) (Quarantined, Stack, error) {
	rows, err := v.tx.Query(ctx, sqlQuarantined, pgx.NamedArgs{"id": id})
	if err != nil {
		return Quarantined{}, Stack{}, err
	}
	q, err := pgx.CollectExactlyOneRow(rows, scanQuarantined)
	if err != nil {
		return Quarantined{}, Stack{}, err
	}
	s, err := v.readStack(ctx, q.Stack)
	return q, s, err
}

// Quarantined returns a rejected upload if the principal may read its content.
func (v *View) Quarantined(ctx context.Context, who identity.Principal, id string) (Quarantined, error) {
	q, s, err := v.readQuarantined(ctx, id)
	if err != nil {
		return Quarantined{}, err
	}
	c := stackCall(who, "state:inspect", identity.StateRecover, s)
	c.detail["quarantine"] = id
	return q, v.permitCall(ctx, c)
}
