package postgres

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
)

// Artifact kinds whose references are rows of artifact_references.
const (
	KindRunInput     = "run_input"
	KindPlan         = "plan"
	KindPlanJSON     = "plan_json"
	KindLog          = "log"
	KindPolicyResult = "policy_result"
	KindDependencies = "dependencies"
	KindProvider     = "provider"
	KindPolicySource = "policy_source"
	KindPolicyBundle = "policy_bundle"
)

// A Reference names an artifact. It converts to and from artifact.Name.
type Reference struct{ Kind, Owner, Digest string }

func (r Reference) args() pgx.NamedArgs {
	return pgx.NamedArgs{"kind": r.Kind, "owner": r.Owner, "digest": r.Digest}
}

// referenceQueries holds, for each kind, a query for whether an artifact is referenced
// and one that lists all references. Artifacts of other kinds are never deleted.
var referenceQueries = map[string]struct{ exists, list string }{
	"state":          {sqlRefersToState, sqlStateReferences},
	"details":        {sqlRefersToDetails, sqlDetailsReferences},
	"json":           {sqlRefersToJSON, sqlJSONReferences},
	"configuration":  {sqlRefersToConfiguration, sqlConfigurationReferences},
	"deposit":        {sqlRefersToResource, sqlResourceReferences},
	KindStackLabel:   {sqlRefersToLabel, sqlReferences},
	KindRunInput:     {sqlRefersTo, sqlReferences},
	KindPlan:         {sqlRefersTo, sqlReferences},
	KindPlanJSON:     {sqlRefersTo, sqlReferences},
	KindLog:          {sqlRefersTo, sqlReferences},
	KindPolicyResult: {sqlRefersTo, sqlReferences},
	KindDependencies: {sqlRefersTo, sqlReferences},
	KindProvider:     {sqlRefersTo, sqlReferences},
	KindPolicySource: {sqlRefersTo, sqlReferences},
	KindPolicyBundle: {sqlRefersTo, sqlReferences},
}

// References lists every artifact that the database needs, from one snapshot. It includes
// the last state of each stack deleted after since.
func (s *Store) References(ctx context.Context, since time.Time) (all []Reference, err error) {
	err = s.View(ctx, func(v *View) error {
		if err = v.tx.flush(ctx); err == nil {
			all, err = listReferences(ctx, v.tx.tx, since)
		}
		return err
	})
	return all, err
}

func listReferences(ctx context.Context, tx pgx.Tx, since time.Time) ([]Reference, error) {
	var all []Reference
	for _, kind := range slices.Sorted(maps.Keys(referenceQueries)) {
		query := referenceQueries[kind].list
		rows, err := tx.Query(ctx, query, pgx.NamedArgs{"kind": kind, "since": since})
		if err != nil {
			return nil, err
		}
		r := Reference{Kind: kind}
		if _, err := pgx.ForEachRow(rows, []any{&r.Owner, &r.Digest}, func() error { all = append(all, r); return nil }); err != nil {
			return nil, err
		}
	}
	return all, nil
}

const sqlRefer = `
	INSERT INTO artifact_references (holder, kind, owner, digest, scope)
	VALUES (@holder, @kind, @owner, @digest, (SELECT coalesce(nullif(@stack, ''), organisation) FROM deposits WHERE id = @owner))
	ON CONFLICT DO NOTHING`

// addReference retains an artifact until holder releases it or the owner, a stack or an organisation, is deleted. If
// the owner is a resource, the reference outlives it. The reference then ends with the stack that this transaction
// updates or, if there is none, with the organisation.
func (u *Update) addReference(holder, kind, owner, digest string) {
	u.tx.queueStatement(sqlRefer, pgx.NamedArgs{"holder": holder, "kind": kind, "owner": owner, "digest": digest, "stack": u.lockedStack})
}

const sqlUnrefer = `
	DELETE FROM artifact_references WHERE holder = @holder AND (@all OR kind = ANY(@kinds))`

// removeReferences releases the holder's artifacts of these kinds, or all of them if none is given.
func (u *Update) removeReferences(holder string, kinds ...string) {
	u.tx.queueStatement(sqlUnrefer, pgx.NamedArgs{"holder": holder, "all": len(kinds) == 0, "kinds": kinds})
}

const sqlRefersTo = `
	SELECT EXISTS (SELECT FROM artifact_references WHERE owner = @owner AND kind = @kind AND digest = @digest)`

const sqlReferences = `
	SELECT DISTINCT owner, digest FROM artifact_references WHERE kind = @kind ORDER BY 1, 2`

const sqlStateReferences = `
	SELECT stack, artifact FROM state_versions WHERE deleted_at IS NULL AND artifact IS NOT NULL
	UNION SELECT stack, artifact FROM state_quarantine
	UNION SELECT stack, artifact FROM state_graves WHERE deleted_at > @since ORDER BY 1, 2`

const sqlDetailsReferences = `
	SELECT DISTINCT stack, details FROM state_versions WHERE deleted_at IS NULL AND details IS NOT NULL AND status <> 'discarded' ORDER BY 1, 2`

const sqlJSONReferences = `
	SELECT DISTINCT stack, json FROM state_versions WHERE deleted_at IS NULL AND json IS NOT NULL AND status <> 'discarded' ORDER BY 1, 2`

const sqlConfigurationReferences = `
	SELECT stack, digest FROM configurations WHERE digest IS NOT NULL
	UNION SELECT owner, digest FROM artifact_references WHERE kind = @kind ORDER BY 1, 2`

const sqlResourceReferences = `
	SELECT id, digest FROM deposits WHERE digest IS NOT NULL
	UNION SELECT owner, digest FROM artifact_references WHERE kind = @kind ORDER BY 1, 2`

const sqlRefersToState = `
	SELECT EXISTS (SELECT FROM state_versions WHERE deleted_at IS NULL AND stack = @owner AND artifact = @digest)
		OR EXISTS (SELECT FROM state_quarantine WHERE stack = @owner AND artifact = @digest)
		OR EXISTS (SELECT FROM surviving_states WHERE owner = @owner AND artifact = @digest AND (decided_at IS NULL OR decided_at > @since))
		OR restore_paused()
		OR EXISTS (SELECT FROM state_graves WHERE stack = @owner AND deleted_at > @since)`

const sqlRefersToDetails = `
	SELECT EXISTS (SELECT FROM state_versions WHERE deleted_at IS NULL AND stack = @owner AND details = @digest AND status <> 'discarded')
		OR EXISTS (SELECT FROM state_graves WHERE stack = @owner AND deleted_at > @since)`

const sqlRefersToJSON = `
	SELECT EXISTS (SELECT FROM state_versions WHERE deleted_at IS NULL AND stack = @owner AND json = @digest AND status <> 'discarded')
		OR EXISTS (SELECT FROM state_graves WHERE stack = @owner AND deleted_at > @since)`

const sqlRefersToConfiguration = `
	SELECT EXISTS (SELECT FROM configurations WHERE stack = @owner AND digest = @digest)
		OR EXISTS (SELECT FROM artifact_references WHERE owner = @owner AND kind = @kind AND digest = @digest)`

const sqlRefersToResource = `
	SELECT EXISTS (SELECT FROM deposits WHERE id = @owner AND digest = @digest)
		OR EXISTS (SELECT FROM artifact_references WHERE owner = @owner AND kind = @kind AND digest = @digest)`
