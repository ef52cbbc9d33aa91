package postgres

import (
	"context"
	"errors"
	"slices"

	"github.com/jackc/pgx/v5"
)

// IndexSources are the inputs to a stack's Explorer entries. A missing one is nil.
type IndexSources struct {
	State      *StateVersion
	OwnBackend *Run // the last run that saw a state outside the server
	Applied    *Run // the last run that began an apply
	Current    *Run // the last run of the stack's accepted configuration, or else the last run that planned
	Secrets    []Variable
}

// sqlIndexRuns orders runs by when they saw the state: at the end of the apply, or else when the run was created.
// Besides the newest runs it always considers the last applied or accepted run, which many later plans could otherwise
// hide.
const sqlIndexRuns = `
	WITH candidates AS (
		(SELECT id FROM runs WHERE stack = @stack ORDER BY position DESC LIMIT 20)
		UNION (SELECT id FROM runs WHERE stack = @stack AND (stage = 'applied' OR accepted) ORDER BY position DESC LIMIT 1)
	), planned AS MATERIALIZED (
		SELECT id, granted, own_backend, stage = 'applied' OR accepted OR drift AS merged,
			CASE WHEN granted THEN coalesce(ended_at, now()) ELSE created_at END AS at
		FROM candidates JOIN runs USING (id), LATERAL (SELECT jsonb_typeof(record->'granted') = 'object' AS granted,
			record #> '{rollout,own_backend}' = 'true' AS own_backend, source = 'drift' OR record #>> '{rollout,mode}' = 'drift' AS drift) r
		WHERE record #>> '{files,results}' <> '')
	SELECT coalesce((SELECT id FROM planned WHERE own_backend ORDER BY at DESC LIMIT 1), ''),
		coalesce((SELECT id FROM planned WHERE granted ORDER BY at DESC LIMIT 1), ''),
		coalesce((SELECT id FROM planned ORDER BY merged IS TRUE DESC, at DESC LIMIT 1), '')`

// IndexSources returns the state version, runs and secrets from which a stack's Explorer entries are built.
func (s *Store) IndexSources(ctx context.Context, stack string) (from IndexSources, err error) {
	err = s.Lookup(ctx, func(v *View) error {
		var own, applied, current string
		if err := v.tx.QueryRow(ctx, sqlIndexRuns, pgx.NamedArgs{"stack": stack}).Scan(&own, &applied, &current); err != nil {
			return err
		}
		if current != "" {
			runs, err := v.loadRuns(ctx, Server(), own, applied, current)
			if err != nil {
				return err
			}
			byID := map[string]*Run{}
			for _, r := range runs {
				byID[r.ID] = r
			}
			from.OwnBackend, from.Applied, from.Current = byID[own], byID[applied], byID[current]
		}
		variables, err := v.effectiveVariables(ctx, stack, "")
		if err != nil {
			return err
		}
		from.Secrets = slices.DeleteFunc(variables, func(x Variable) bool { return !x.Sensitive || x.Missing })
		from.State, err = v.currentVersion(ctx, stack)
		return err
	})
	return from, err
}

// An IndexEvent is an ended run, or a state version that no run wrote.
type IndexEvent struct {
	ID             string
	Run            *Run          // nil for a state version, and for a run that began no apply
	Before, After  *StateVersion // nil where there is none
	PullRequestURL string
	StateOnly      bool // an import or a rollback, which changes no cloud object
}

const sqlUnindexedEvents = `
	WITH next AS MATERIALIZED (
		SELECT id FROM (
			SELECT id, ended_at AS at FROM runs WHERE stack = @stack AND stage IN ('applied', 'failed', 'canceled')
			UNION ALL SELECT id, finalized_at FROM state_versions WHERE stack = @stack AND status = 'finalized' AND writer_kind <> 'runner') e
		WHERE NOT EXISTS (SELECT FROM explorer_events WHERE id = e.id) ORDER BY at DESC LIMIT @limit)
	SELECT next.id, coalesce(jsonb_typeof(r.record->'granted') = 'object', false),
		coalesce(r.record #>> '{before,id}', (SELECT id FROM state_versions WHERE stack = v.stack AND sequence = v.previous), ''),
		coalesce(r.record #>> '{after,id}', v.id, ''),
		coalesce((SELECT record #>> '{pull_request,url}' FROM rollouts WHERE id = r.rollout),
			(SELECT o.record #>> '{pull_request,url}' FROM rollouts o
			WHERE r.record #> '{rollout,merged}' IS NOT NULL AND o.repository = r.record #>> '{request,repository}'
				AND o.record #> '{pull_request,number}' = r.record #> '{rollout,merged}' ORDER BY o.number DESC LIMIT 1), ''),
		v.copy_of IS NOT NULL OR EXISTS (SELECT FROM state_imports WHERE stack = v.stack AND version = v.id)
	FROM next LEFT JOIN runs r ON r.id = next.id LEFT JOIN state_versions v ON v.id = next.id
	ORDER BY coalesce(r.ended_at, v.finalized_at) DESC`

type eventRow struct {
	ID                 string
	Granted            bool
	Before, After, URL string
	StateOnly          bool
}

// UnindexedEvents returns the newest events of a stack that the index lacks.
func (s *Store) UnindexedEvents(ctx context.Context, stack string, limit int) (events []IndexEvent, err error) {
	found, err := queryRows(ctx, s, sqlUnindexedEvents, pgx.NamedArgs{"stack": stack, "limit": limit}, pgx.RowToStructByPos[eventRow])
	if err != nil || len(found) == 0 {
		return nil, err
	}
	err = s.Lookup(ctx, func(v *View) error {
		for _, row := range found {
			e, err := v.loadEvent(ctx, row)
			if err != nil {
				return err
			}
			events = append(events, e)
		}
		return nil
	})
	return events, err
}

func (v *View) loadEvent(ctx context.Context, row eventRow) (e IndexEvent, err error) {
	e = IndexEvent{ID: row.ID, PullRequestURL: row.URL, StateOnly: row.StateOnly}
	switch {
	case row.Granted:
		if e.Run, err = v.loadRun(ctx, Server(), row.ID); err != nil {
			return e, err
		}
	case row.After != row.ID:
		return e, nil
	}
	if e.Before, err = v.optionalState(ctx, row.Before); err == nil {
		e.After, err = v.optionalState(ctx, row.After)
	}
	if errors.Is(err, pgx.ErrNoRows) { // a deleted version cannot be compared
		e.Before, e.After, err = nil, nil, nil
	}
	return e, err
}

func (v *View) optionalState(ctx context.Context, id string) (*StateVersion, error) {
	if id == "" {
		return nil, nil
	}
	version, err := scanState(v.tx.QueryRow(ctx, sqlState, pgx.NamedArgs{"id": id}))
	return &version, err
}
