package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/state"
)

// KindStackLabel is the artifact kind of a [StackLabel]. The stack owns it.
const KindStackLabel = "stack_label"

// A StackLabel names the owner of states in the artifact store, for a database that has lost the stack.
type StackLabel struct {
	Organisation     string `json:"organisation"` // ID
	OrganisationName string `json:"organisation_name"`
	StackName        string `json:"stack_name"`
}

// LabelStack is the job that stores the label of a stack after a rename or a rollback.
type LabelStack struct{ Stack string }

// Kind identifies the job.
func (LabelStack) Kind() string { return "label_stack" }

const sqlRefersToLabel = `
	SELECT restore_paused() OR EXISTS (SELECT FROM stacks WHERE id = @owner)
		OR EXISTS (SELECT FROM state_graves WHERE stack = @owner AND deleted_at > @since)`

// A StateOwner describes a stack for the search for states that survived a database restore. Its JSON form is stored as
// a label in the artifact store.
type StateOwner struct {
	StackLabel
	Updated time.Time   `json:"updated"`           // orders the labels of a stack
	Current *OwnedState `json:"current,omitempty"` // nil if the stack has no state; stored in a label only after a rollback
}

// An OwnedState is the current state of a [StateOwner].
type OwnedState struct {
	state.Stored
	Artifact   string // digest
	RolledBack bool
}

const sqlStateOwner = `
	SELECT o.id, o.name, s.name, s.updated_at, (SELECT jsonb_build_object('Serial', serial, 'Lineage', lineage, 'Written', finalized_at,
			'Artifact', artifact, 'RolledBack', copy_of IS NOT NULL)
		FROM state_versions WHERE stack = s.id AND sequence IS NOT NULL ORDER BY sequence DESC LIMIT 1)
	FROM stacks s JOIN organisations o ON o.id = s.organisation WHERE s.id = @id`

// StateOwner returns a stack, or nil if the database lacks it.
func (s *Store) StateOwner(ctx context.Context, id string) (*StateOwner, error) {
	found, err := queryRows(ctx, s, sqlStateOwner, pgx.NamedArgs{"id": id}, pgx.RowToAddrOfStructByPos[StateOwner])
	if len(found) == 0 {
		return nil, err
	}
	return found[0], err
}

// sqlUnknownStates selects the state digests that the database has no record of. A deleted state version keeps its row,
// and so counts as known. An undecided state that was unreadable counts as unknown, because its encryption key may be
// back.
const sqlUnknownStates = `
	SELECT unnest(@digests::text[]) WHERE NOT EXISTS (SELECT FROM state_graves WHERE stack = @owner)
	EXCEPT SELECT artifact FROM state_versions WHERE stack = @owner
	EXCEPT SELECT artifact FROM state_quarantine WHERE stack = @owner
	EXCEPT SELECT artifact FROM surviving_states WHERE owner = @owner AND (readable OR decided_at IS NOT NULL)`

// UnknownStates returns those of a stack's state digests that the database has no record of.
func (s *Store) UnknownStates(ctx context.Context, owner string, digests []string) ([]string, error) {
	return queryRows(ctx, s, sqlUnknownStates, pgx.NamedArgs{"owner": owner, "digests": digests}, pgx.RowTo[string])
}

const sqlInsertSurvivor = `
	INSERT INTO surviving_states (id, owner, artifact, organisation, organisation_name, stack_name, renamed, readable, serial, lineage, resources, written_at, changed_at)
	SELECT id, owner, artifact, organisation, organisation_name, stack_name, renamed, readable, serial, lineage, resources, written_at, changed_at
	FROM json_populate_recordset(NULL::surviving_states, @rows)
	ON CONFLICT (owner, artifact) DO UPDATE SET readable = excluded.readable, serial = excluded.serial, lineage = excluded.lineage,
		resources = excluded.resources, organisation = excluded.organisation, organisation_name = excluded.organisation_name,
		stack_name = excluded.stack_name, renamed = excluded.renamed, written_at = excluded.written_at, changed_at = excluded.changed_at,
		decided_at = CASE WHEN excluded.changed_at > surviving_states.decided_at THEN NULL ELSE surviving_states.decided_at END`

// RecordSurvivors stores the states found in the artifact store that a restored database lacks. Their stacks are then
// blocked until each state is adopted or discarded.
func (s *Store) RecordSurvivors(ctx context.Context, found []Survivor) error {
	rows := []map[string]any{}
	for _, x := range found {
		rows = append(rows, map[string]any{
			"id": newID(state.SurvivorID), "owner": x.Owner, "artifact": x.Artifact,
			"organisation": x.Organisation, "organisation_name": x.OrganisationName, "stack_name": cmp.Or(x.LaterName, x.StackName), "renamed": x.LaterName != "",
			"readable": x.Readable, "serial": x.Serial, "lineage": sanitizeText(x.Lineage), "resources": x.Resources, "written_at": x.Written,
			"changed_at": x.Changed,
		})
	}
	document, err := json.Marshal(rows)
	if err == nil {
		_, err = s.executeStatement(ctx, sqlInsertSurvivor, pgx.NamedArgs{"rows": string(document)})
	}
	return err
}

const sqlRecordCopy = `
	INSERT INTO surviving_states
	SELECT @id, @stack, artifact, organisation, organisation_name, stack_name, false, readable, serial, lineage, resources, now(), now()
	FROM surviving_states WHERE id = @original ON CONFLICT DO NOTHING`

// RecordSurvivorCopy records the copy of a surviving state that an adoption stores for another stack. If the adoption
// is then refused, the search does not offer the copy as a further surviving state.
func (s *Store) RecordSurvivorCopy(ctx context.Context, original, stack string) error {
	_, err := s.executeStatement(ctx, sqlRecordCopy, pgx.NamedArgs{"id": newID(state.SurvivorID), "original": original, "stack": stack})
	return err
}
