package postgres

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A StateVersion is one version of a stack's state. The fields after Writer are set once it is
// finalized.
type StateVersion struct {
	ID           string
	Stack        string // id
	Status       state.Status
	Serial       int64
	Lineage      string
	MD5          string
	Forced       state.Reason // the check that a forced write overrode
	Intermediate bool         // a later version from the same operation will follow
	CopyOf       string       // id of the version that was rolled back to, or ""
	Lock         string       // id of the lock under which it was created
	Created      time.Time
	Writer       identity.Principal
	Finalized    time.Time
	Sequence     int64 // 1 for the first of the stack
	Kept
}

// Kept identifies a state version's stored content by digest, and summarises it.
type Kept struct {
	Artifact  string // digest of the state's content
	Size      int64
	Details   string // digest of the artifact that lists the outputs and resources, or ""
	JSON      string // digest of the `show -json` representation, or ""
	Outputs   int    // number of outputs
	Resources int
	Format    int
	Tool      string // version of tofu or terraform that wrote the state
	Encrypted bool
}

func (v StateVersion) head() *state.Head {
	return &state.Head{Serial: v.Serial, Lineage: v.Lineage, MD5: v.MD5}
}

// A NewState is a request to write a state version.
type NewState struct {
	state.Write
	Key          string // lock ID, if the tool supplied one
	Intermediate bool
	Outputs      int      // number of outputs sent before the state, stored in Details
	Details      string   // digest of the artifact that holds the outputs, or ""
	Uploads      []Upload // the uploads still allowed
	Kept         *Kept    // set if the content is stored; otherwise the version is pending
}

// An Upload lets the bearer of its secret upload either the raw state or the JSON state of one state version.
type Upload struct {
	Digest  string // of the secret
	Body    string // "state" or "json"
	Expires time.Time
}

// scanState scans a version, preceded by any extra columns.
func scanState(row pgx.Row, before ...any) (StateVersion, error) {
	var v StateVersion
	err := row.Scan(append(before, &v.ID, &v.Stack, &v.Status, &v.Serial, &v.Lineage, &v.MD5, &v.Forced, &v.Intermediate, &v.CopyOf, &v.Lock, &v.Created,
		&v.Writer.Kind, &v.Writer.ID, &v.Writer.Name, &v.Writer.Organisation, &v.Finalized, &v.Sequence,
		&v.Artifact, &v.Size, &v.Details, &v.JSON, &v.Outputs, &v.Resources, &v.Format, &v.Tool, &v.Encrypted)...)
	v.Created, v.Finalized = v.Created.UTC(), v.Finalized.UTC()
	return v, err
}

const sqlState = `
	SELECT * FROM state_history WHERE id = @id`

// readStateVersion returns a version and the stack that it is of.
func (v *View) readStateVersion(ctx context.Context, id string) (StateVersion, Stack, error) {
	version, err := scanState(v.tx.QueryRow(ctx, sqlState, pgx.NamedArgs{"id": id}))
	if err != nil {
		return StateVersion{}, Stack{}, err
	}
	s, err := v.readStack(ctx, version.Stack)
	return version, s, err
}

const sqlCurrentStates = `
	SELECT current.* FROM unnest(@stacks::text[]) AS s (id), LATERAL (
		SELECT * FROM state_history WHERE stack = s.id AND sequence > 0 ORDER BY sequence DESC LIMIT 1) AS current`

// currentVersions returns the current state version of each stack, by stack ID.
func (v *View) currentVersions(ctx context.Context, stacks ...string) (map[string]*StateVersion, error) {
	rows, err := v.tx.Query(ctx, sqlCurrentStates, pgx.NamedArgs{"stacks": stacks})
	if err != nil {
		return nil, err
	}
	return collectCurrentVersions(rows)
}

// collectCurrentVersions scans rows into current state versions by stack ID.
func collectCurrentVersions(rows pgx.Rows) (map[string]*StateVersion, error) {
	all := map[string]*StateVersion{}
	found, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (StateVersion, error) { return scanState(row) })
	for _, version := range found {
		all[version.Stack] = &version
	}
	return all, err
}

// currentVersion returns the current version, or nil if there is none yet.
func (v *View) currentVersion(ctx context.Context, stack string) (*StateVersion, error) {
	all, err := v.currentVersions(ctx, stack)
	return all[stack], err
}

// State returns the version with this ID, without its content.
func (v *View) State(ctx context.Context, who identity.Principal, id string) (StateVersion, error) {
	version, s, err := v.readStateVersion(ctx, id)
	if err != nil {
		return StateVersion{}, err
	}
	return version, v.permitCall(ctx, stateCall(who, "stack:read", identity.StackRead, s, version.ID))
}

// CurrentState returns the metadata of a stack's current state version.
func (v *View) CurrentState(ctx context.Context, who identity.Principal, stack string) (StateVersion, error) {
	s, err := v.stackFor(ctx, who, stack)
	if err != nil {
		return StateVersion{}, err
	}
	if err := v.permitCall(ctx, stackCall(who, "stack:read", identity.StackRead, s)); err != nil {
		return StateVersion{}, err
	}
	version, err := v.currentVersion(ctx, stack)
	if err != nil {
		return StateVersion{}, err
	}
	if version == nil {
		return StateVersion{}, noState()
	}
	return *version, nil
}

func noState() *problem.Error { return problem.New(api.NotFound, "the stack has no state yet") }

const sqlStates = `
	SELECT * FROM state_history WHERE stack = @stack ORDER BY created_at DESC, id DESC LIMIT @limit OFFSET @offset`

const sqlCountStates = `
	SELECT count(*) FROM state_history WHERE stack = @stack`

// States returns a page of a stack's versions, newest first, and the total count.
func (v *View) States(ctx context.Context, who identity.Principal, stack string, offset, limit int) ([]StateVersion, int, error) {
	s, err := v.readStack(ctx, stack)
	if err != nil {
		return nil, 0, err
	}
	if err := v.permitCall(ctx, stackCall(who, "stack:read", identity.StackRead, s)); err != nil {
		return nil, 0, err
	}
	var total int
	if err := v.tx.QueryRow(ctx, sqlCountStates, pgx.NamedArgs{"stack": stack}).Scan(&total); err != nil {
		return nil, 0, err
	}
	rows, err := v.tx.Query(ctx, sqlStates, pgx.NamedArgs{"stack": stack, "limit": limit, "offset": offset})
	if err != nil {
		return nil, 0, err
	}
	all, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (StateVersion, error) { return scanState(row) })
	return all, total, err
}

// ReadState returns a state version if the principal may read its content.
func (v *View) ReadState(ctx context.Context, who identity.Principal, id string) (StateVersion, error) {
	version, s, err := v.readStateVersion(ctx, id)
	if err != nil {
		return StateVersion{}, err
	}
	return version, v.permitCall(ctx, stateCall(who, "state:read", identity.StateRead, s, version.ID))
}

// ReadOutputs returns a version if the principal may read its outputs, and reports whether that
// includes sensitive ones.
func (v *View) ReadOutputs(ctx context.Context, who identity.Principal, id string) (StateVersion, bool, error) {
	version, s, err := v.readStateVersion(ctx, id)
	if err != nil {
		return StateVersion{}, false, err
	}
	if err := v.permitCall(ctx, stateCall(who, "state:outputs", identity.StateOutputs, s, version.ID)); err != nil {
		return StateVersion{}, false, err
	}
	grants, err := v.grantsOf(ctx, who)
	return version, identity.Allowed(grants, identity.StateRead, s.scope()), err
}

const sqlCurrentOutputs = `
	SELECT * FROM state_history WHERE stack = @stack AND sequence > 0 AND NOT intermediate ORDER BY sequence DESC LIMIT 1`

// CurrentOutputs returns the version that supplies a stack's outputs: the newest one that is not an intermediate
// snapshot.
func (v *View) CurrentOutputs(ctx context.Context, who identity.Principal, stack string) (StateVersion, error) {
	s, err := v.readStack(ctx, stack)
	if err != nil {
		return StateVersion{}, err
	}
	if err := v.permitCall(ctx, stackCall(who, "state:outputs", identity.StateOutputs, s)); err != nil {
		return StateVersion{}, err
	}
	version, err := scanState(v.tx.QueryRow(ctx, sqlCurrentOutputs, pgx.NamedArgs{"stack": stack}))
	if errors.Is(err, pgx.ErrNoRows) {
		return StateVersion{}, noState()
	}
	return version, err
}

// stateCall describes an action on a state version, for the permission check and the audit log.
func stateCall(who identity.Principal, action string, needs identity.Permission, s Stack, version string) call {
	c := stackCall(who, action, needs, s)
	c.detail["version"] = version
	return c
}

const sqlSeen = `
	UPDATE state_locks SET seen = @version WHERE stack = @stack AND id = @lock`

// SeeState is like ReadState, but if the caller holds the lock it records on the lock that this
// version was read (docs/reference/state.md#forced-writes). The record is invisible to others and is
// not audited.
func (u *Update) SeeState(ctx context.Context, who identity.Principal, id string) (StateVersion, error) {
	version, s, err := u.readStateVersion(ctx, id)
	if err != nil {
		return StateVersion{}, err
	}
	if err := u.permitCall(ctx, stateCall(who, "state:read", identity.StateRead, s, version.ID)); err != nil {
		return StateVersion{}, err
	}
	l, err := u.readLock(ctx, version.Stack)
	if err != nil || !l.TracksRead(ctx, who, id) {
		return version, err
	}
	_, err = u.tx.Exec(ctx, sqlSeen, pgx.NamedArgs{"version": readMark(ctx, id), "stack": version.Stack, "lock": l.ID})
	return version, err
}

// checkDeletable refuses to delete a stack whose resources may still exist. An encrypted state cannot be
// checked.
func (u *Update) checkDeletable(ctx context.Context, stack string) error {
	l, err := u.readLock(ctx, stack)
	if err != nil {
		return err
	}
	if l != nil {
		return lockedBy(l)
	}
	v, err := u.currentVersion(ctx, stack)
	switch {
	case err != nil || v == nil:
		return err
	case v.Encrypted:
		return problem.New(api.Conflict, "the state of this stack is encrypted, so it may still have resources").
			WithHint("destroy its resources, then force-delete the stack")
	case v.Resources > 0:
		return problem.New(api.Conflict, "this stack still has %d resources", v.Resources).
			WithHint("destroy them first, or force-delete the stack and leave them unmanaged")
	}
	return nil
}
