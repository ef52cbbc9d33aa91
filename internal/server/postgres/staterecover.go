package postgres

import (
	"context"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// RollbackState restores an earlier version by creating one with the same content. The serial and
// lineage are unchanged too, because tools compare them with those in the content
// (docs/reference/state.md#versions).
func (u *Update) RollbackState(ctx context.Context, who identity.Principal, id, key string) (StateVersion, error) {
	old, s, err := u.readStateVersion(ctx, id)
	if err != nil {
		return StateVersion{}, err
	}
	v := old
	v.CopyOf = old.ID
	c := stateCall(who, "state:rollback", identity.StateRecover, s, id)
	return u.guardRecovery(ctx, c, key, v, func() error {
		if old.Status != state.Finalized {
			return problem.New(api.Conflict, "cannot roll back to a state version that was never finalized")
		}
		return u.enqueueJob(ctx, LabelStack{Stack: s.ID}, time.Time{})
	})
}

// ImportState makes a quarantined upload the current version. The caller has just parsed the
// content and stored it again.
func (u *Update) ImportState(ctx context.Context, who identity.Principal, quarantined, key string, w state.Write, k Kept) (StateVersion, error) {
	q, s, err := u.readQuarantined(ctx, quarantined)
	if err != nil {
		return StateVersion{}, err
	}
	v := StateVersion{Stack: s.ID, Serial: w.Serial, Lineage: w.Lineage, MD5: w.MD5, Kept: k}
	c := stackCall(who, "state:import", identity.StateRecover, s)
	c.detail["quarantine"] = q.ID
	return u.guardRecovery(ctx, c, key, v, func() error {
		if k.Artifact != q.Artifact {
			return problem.New(api.Conflict, "the content does not match the quarantined upload")
		}
		return w.Check()
	})
}

// guardRecovery makes v the current version even if it does not follow the previous one, as c's
// permission allows. Like every write, it needs the caller's own lock and its key.
func (u *Update) guardRecovery(ctx context.Context, c call, key string, v StateVersion, check func() error) (StateVersion, error) {
	d, err := u.readWriteContext(ctx, c.who, v.Stack)
	if err != nil {
		return StateVersion{}, err
	}
	v.ID, v.Created, v.Writer, v.Intermediate = newID(state.VersionID), u.at, c.who, false
	c.detail["became"], c.detail["artifact"] = v.ID, v.Artifact
	c.detail["serial"], c.detail["lineage"] = strconv.FormatInt(v.Serial, 10), v.Lineage
	err = u.guardChange(ctx, c, func() error {
		if err := check(); err != nil {
			return err
		}
		if !d.lock.heldBy(c.who, key) {
			return lockNotHeldError(d.lock, c.who)
		}
		if !d.lock.admitsSession(ctx) {
			return state.OtherProcess.Refusal(nil, state.Write{})
		}
		w := state.Write{Serial: v.Serial, Lineage: v.Lineage, MD5: v.MD5}
		v.Lineage = w.Next(d.head())
		v.Lock, v.Forced = d.lock.ID, w.Over(d.head())
		u.insertState(d, &v, nil)
		return nil
	})
	return v, err
}

// A DeletedStack holds the last state of a deleted stack.
type DeletedStack struct {
	Stack, Organisation string // ids
	Name                string
	Serial              int64
	Lineage             string
	Artifact            string // digest
	Size                int64
	At                  time.Time
}

const sqlDeletedStacks = `
	SELECT stack, organisation, name, serial, lineage, artifact, size, deleted_at FROM state_graves
	WHERE organisation = @organisation ORDER BY deleted_at DESC, stack`

// DeletedStacks returns an organisation's deleted stacks that had a state.
func (v *View) DeletedStacks(ctx context.Context, who identity.Principal, organisation string) ([]DeletedStack, error) {
	err := v.permitCall(ctx, call{who: who, action: "state:exhume", needs: identity.OrganisationAdmin,
		at: identity.Scope{Organisation: organisation}, object: organisation})
	if err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlDeletedStacks, pgx.NamedArgs{"organisation": organisation})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, scanDeletedStack)
}

func scanDeletedStack(row pgx.CollectableRow) (DeletedStack, error) {
	g, err := pgx.RowToStructByPos[DeletedStack](row)
	g.At = g.At.UTC()
	return g, err
}

const sqlDeletedStack = `
	SELECT stack, organisation, name, serial, lineage, artifact, size, deleted_at FROM state_graves WHERE stack = @stack`

// ReadDeletedStack returns a DeletedStack if the principal may read its content. The read is audited, because
// nothing else remains of the stack.
func (u *Update) ReadDeletedStack(ctx context.Context, who identity.Principal, stack string) (DeletedStack, error) {
	rows, err := u.tx.Query(ctx, sqlDeletedStack, pgx.NamedArgs{"stack": stack})
	if err != nil {
		return DeletedStack{}, err
	}
	g, err := pgx.CollectExactlyOneRow(rows, scanDeletedStack)
	if err != nil {
		return DeletedStack{}, err
	}
	c := call{who: who, action: "state:exhume", needs: identity.OrganisationAdmin, at: identity.Scope{Organisation: g.Organisation},
		object: stack, detail: map[string]string{"name": g.Name, "artifact": g.Artifact}}
	return g, u.guardChange(ctx, c, func() error { return nil })
}
