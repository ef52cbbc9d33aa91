package postgres

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/inventory"
)

// A StackIndex is the Explorer's current record of a stack.
type StackIndex struct {
	Inputs string // digest of the [IndexSources] that the record was built from
	Gap    string // why Resources are incomplete

	Resources []inventory.Resource
	Observed  v1.Observation

	Versions         []inventory.Version
	VersionsObserved v1.Observation
}

const sqlIndexedResources = `
	SELECT observed, array(SELECT resource FROM explorer_resources WHERE stack = @stack ORDER BY position) FROM explorer_stacks WHERE stack = @stack`

const sqlIndexedVersions = `
	SELECT kind, name, version FROM explorer_versions WHERE stack = @stack AND observed->>'id' = @run`

// IndexedResources returns the resources in the index, which outlive the plan that they came from.
func (s *Store) IndexedResources(ctx context.Context, stack string) (resources []inventory.Resource, observed v1.Observation, err error) {
	err = s.Lookup(ctx, func(v *View) error {
		return v.tx.QueryRow(ctx, sqlIndexedResources, pgx.NamedArgs{"stack": stack}).Scan(&observed, &resources)
	})
	return resources, observed, err
}

// IndexedVersions returns the tool, provider and module versions that the Explorer's index has for a stack, if they
// came from the given run.
func (s *Store) IndexedVersions(ctx context.Context, stack, run string) ([]inventory.Version, error) {
	return queryRows(ctx, s, sqlIndexedVersions, pgx.NamedArgs{"stack": stack, "run": run}, pgx.RowToStructByPos[inventory.Version])
}

const sqlSaveStackIndex = `
	WITH saved AS (UPDATE explorer_stacks SET inputs = @inputs, contents = @contents, observed = @observed, gap = @gap WHERE stack = @stack),
		deleted AS (DELETE FROM explorer_versions WHERE stack = @stack)
	INSERT INTO explorer_versions (stack, organisation, kind, name, version, search, observed)
	SELECT @stack, @organisation, v.*, @versions_observed FROM unnest(@kinds::text[], @names::text[], @versions::text[], @texts::text[]) v`

// SaveIndex replaces a stack's resources and versions.
func (s *Store) SaveIndex(ctx context.Context, c *IndexClaim, x StackIndex) error {
	var objects, texts, documents []string
	digest := sha256.New()
	for _, r := range x.Resources {
		document, err := json.Marshal(r)
		if err != nil {
			return err
		}
		digest.Write(document)
		objects, texts, documents = append(objects, r.Object()), append(texts, r.Text()), append(documents, string(document))
	}
	contents := fmt.Sprintf("%x", digest.Sum(nil))
	var kinds, names, versions, versionTexts []string
	for _, v := range x.Versions {
		kinds, names = append(kinds, v.Kind), append(names, v.Name)
		versions, versionTexts = append(versions, v.Version), append(versionTexts, v.Text())
	}
	return s.underClaim(ctx, c, func(u *Update, indexed string) error {
		u.tx.queueStatement(sqlSaveStackIndex, pgx.NamedArgs{"stack": c.Stack, "organisation": c.Organisation, "inputs": x.Inputs, "contents": contents,
			"observed": x.Observed, "gap": x.Gap, "versions_observed": x.VersionsObserved,
			"kinds": kinds, "names": names, "versions": versions, "texts": versionTexts})
		if indexed == contents {
			return nil
		}
		return u.replaceResources(ctx, c, objects, texts, documents)
	})
}

const sqlDeleteResources = `
	WITH deleted AS (DELETE FROM explorer_resources WHERE stack = @stack RETURNING object)
	SELECT array(SELECT object FROM deleted WHERE object IS NOT NULL)`

const sqlInsertResources = `
	WITH keyed AS (INSERT INTO explorer_keys (stack, keys) VALUES (@stack, @keys) ON CONFLICT (stack) DO UPDATE SET keys = excluded.keys)
	INSERT INTO explorer_resources (stack, position, object, search, resource)
	SELECT @stack, position, nullif(object, ''), search, resource::json
	FROM unnest(@objects::text[], @texts::text[], @documents::text[]) WITH ORDINALITY AS r (object, search, resource, position)`

// sqlLockDuplicates takes a lock that is held until the commit. If two stacks start to manage the same cloud object at
// once, the second transaction therefore sees the duplicate.
const sqlLockDuplicates = `
	SELECT pg_advisory_xact_lock(hashtextextended('assize explorer ' || @organisation, 0))`

const sqlUpdateDuplicates = `
	WITH touched AS MATERIALIZED (
		SELECT o.object, (SELECT count(DISTINCT r.stack) > 1 FROM explorer_resources r
			WHERE r.object = o.object AND (SELECT organisation FROM explorer_stacks WHERE stack = r.stack) = @organisation) AS duplicate
		FROM (SELECT DISTINCT unnest(@objects::text[]) AS object) o WHERE o.object <> ''
	), resolved AS (
		DELETE FROM explorer_duplicates WHERE organisation = @organisation AND object = ANY (array(SELECT object FROM touched WHERE NOT duplicate)))
	INSERT INTO explorer_duplicates (organisation, object) SELECT @organisation, object FROM touched WHERE duplicate ON CONFLICT DO NOTHING`

func (u *Update) replaceResources(ctx context.Context, c *IndexClaim, objects, texts, documents []string) error {
	var earlier []string
	if err := u.tx.QueryRow(ctx, sqlDeleteResources, pgx.NamedArgs{"stack": c.Stack}).Scan(&earlier); err != nil {
		return err
	}
	u.tx.queueStatement(sqlInsertResources, pgx.NamedArgs{"stack": c.Stack, "keys": inventory.Keys(texts...), "objects": objects, "texts": texts, "documents": documents})
	u.tx.queueStatement(sqlLockDuplicates, pgx.NamedArgs{"organisation": c.Organisation})
	u.tx.queueStatement(sqlUpdateDuplicates, pgx.NamedArgs{"organisation": c.Organisation, "objects": append(earlier, objects...)})
	return nil
}

const sqlInsertEvent = `
	WITH event AS (
		INSERT INTO explorer_events (id, stack, organisation, at, changes, keys, record)
		VALUES (@id, @stack, @organisation, @at, @changes, @keys, @record) ON CONFLICT DO NOTHING RETURNING id)
	INSERT INTO explorer_changes (event, address, moved_from, action, result, address_search, id, search, imported, forgotten, position)
	SELECT event.id, c.* FROM event,
		unnest(@addresses::text[], @moves::text[], @actions::text[], @results::text[], @address_texts::text[], @ids::text[], @texts::text[],
			@imported::boolean[], @forgotten::boolean[]) WITH ORDINALITY c`

// SaveEvent stores the changes of an event. common has the fields that they share.
func (s *Store) SaveEvent(ctx context.Context, c *IndexClaim, common v1.ResourceChange, changes []inventory.Change) error {
	var addresses, moves, actions, results, addressTexts, ids, texts []string
	var imported, forgotten []bool
	for _, change := range changes {
		addresses, moves = append(addresses, change.Address), append(moves, change.MovedFrom)
		imported, forgotten = append(imported, change.Imported), append(forgotten, change.Forgotten)
		actions, results = append(actions, change.Action), append(results, change.Result)
		addressTexts, ids, texts = append(addressTexts, change.AddressText()), append(ids, change.ID), append(texts, change.Text())
	}
	return s.underClaim(ctx, c, func(u *Update, _ string) error {
		u.tx.queueStatement(sqlInsertEvent, pgx.NamedArgs{"id": common.Observed.ID, "stack": c.Stack, "organisation": c.Organisation, "at": common.Observed.At,
			"changes": len(changes), "keys": inventory.Keys(texts...), "record": common, "addresses": addresses, "moves": moves,
			"actions": actions, "results": results, "address_texts": addressTexts, "ids": ids, "texts": texts, "imported": imported, "forgotten": forgotten})
		return nil
	})
}

const sqlObjectManagers = `
	SELECT r.object, array_agg(DISTINCT r.stack) FROM explorer_resources r
	WHERE r.object = ANY (@objects) AND r.stack <> @stack AND (SELECT organisation FROM explorer_stacks WHERE stack = r.stack) = @organisation
	GROUP BY r.object`

// ObjectManagers returns the IDs of the organisation's other stacks that manage each of the objects.
func (s *Store) ObjectManagers(ctx context.Context, organisation, except string, objects []string) (map[string][]string, error) {
	type row struct {
		Object string
		Stacks []string
	}
	args := pgx.NamedArgs{"stack": except, "organisation": organisation, "objects": objects}
	rows, err := queryRows(ctx, s, sqlObjectManagers, args, pgx.RowToStructByPos[row])
	managers := map[string][]string{}
	for _, r := range rows {
		managers[r.Object] = r.Stacks
	}
	return managers, err
}
