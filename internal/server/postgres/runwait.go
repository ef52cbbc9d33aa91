package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/run/wait"
)

// replicaFacts holds the reasons for runs to wait that only this replica knows. All other reasons are in the database.
type replicaFacts struct {
	storageLow, sandboxesLow atomic.Bool
	executor                 atomic.Pointer[Worker] // nil if this replica executes no runs
}

// ReportDiskSpace records whether this replica lacks room for results or for sandboxes.
func (s *Store) ReportDiskSpace(storageLow, sandboxesLow bool) {
	s.replica.storageLow.Store(storageLow)
	s.replica.sandboxesLow.Store(sandboxesLow)
}

// ReportExecutor records the worker that executes this replica's runs, so that a wait for its capacity can be
// explained.
func (s *Store) ReportExecutor(w Worker) { s.replica.executor.Store(&w) }

// sqlWaitFacts returns the facts that explain why a run waits, as a JSON wait.Facts. TestEveryConditionIsExplained
// keeps it in step with the scheduler's statements. An agent whose token was revoked cannot report its exit, so a pool
// without tokens counts as having no agents online.
const sqlWaitFacts = `
	SELECT r.id, now() - coalesce(a.started_at, a.created_at,
			(jsonb_path_query_array(r.record, '$.events[*] ? (@.action == "apply_queued").at')->>-1)::timestamptz, r.created_at),
		jsonb_build_object(
			'Stack', (SELECT name FROM stacks WHERE id = r.stack),
			'Key', r.record #>> '{rollout,key}',
			'NeedsLock', r.waiting,
			'Lock', (SELECT jsonb_build_object('Holder', holder_name, 'Reason', reason, 'Run', (SELECT stage FROM runs WHERE id = holder_id))
					FROM state_locks WHERE r.waiting AND stack = r.stack
				UNION ALL SELECT jsonb_build_object('Holder', holder_name, 'Reason', reason, 'Expires', expires_at)
					FROM stack_reservations WHERE r.waiting AND stack = r.stack AND expires_at > now() LIMIT 1),
			'Held', stack_held(r.stack),
			'Pauses', array(SELECT to_jsonb(p) FROM blocking_pauses(r.organisation, r.stack, a.phase) p
				UNION SELECT to_jsonb(p) FROM all_pauses p WHERE id = 'restore' AND a.queue = 'actions' ORDER BY 1),
			'StoppingRun', (SELECT run FROM run_attempts s WHERE a.phase <> 'policy' AND status = 'running' AND queue = a.queue AND stack = r.stack AND canceled
				AND (SELECT rollout IS NOT NULL AND stage <> 'uncertain' FROM runs WHERE id = s.run) LIMIT 1),
			'Claimed', a.status = 'running',
			'Placement', a.placement,
			'Pool', (SELECT jsonb_build_object('Name', p.name,
					'AllowsStack', (SELECT true FROM agent_pool_access WHERE pool = p.id AND stack = r.stack),
					'Online', 'active' = ANY (statuses) AND (SELECT true FROM agent_tokens WHERE pool = p.id LIMIT 1),
					'Draining', 'draining' = ANY (statuses))
				FROM agent_pools p, LATERAL (SELECT array_agg(status) AS statuses FROM agents
					WHERE pool = p.id AND seen_at > now() - interval '1 minute' AND a.placement IN ('', placement)) recent
				WHERE p.id = a.queue),
			'InActions', a.queue = 'actions',
			'Dispatched', (SELECT sent FROM dispatches WHERE id = a.dispatch),
			'Full', (SELECT count(*) >= nullif(@capacity::int, 0) FROM run_attempts WHERE host = @host AND slot IS NOT NULL AND status = 'running'),
			'OthersRun', (SELECT true FROM run_attempts WHERE a.queue = '' AND host IS NOT NULL AND slot IS NOT NULL AND queue = '' AND a.placement IN ('', placement) LIMIT 1))
	FROM runs r LEFT JOIN LATERAL (SELECT * FROM run_attempts WHERE run = r.id OFFSET 0) a
		ON a.status = 'queued' OR a.status = 'running' AND a.session_digest IS NULL
	WHERE r.id = ANY (@ids) AND (r.waiting OR a.id IS NOT NULL)`

// readWaitFacts returns the facts of those runs that need a lock or a sandbox, by ID.
func (v *View) readWaitFacts(ctx context.Context, ids []string) (map[string]wait.Facts, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	own := cmp.Or(v.replica.executor.Load(), &Worker{})
	rows, err := v.tx.Query(ctx, sqlWaitFacts, pgx.NamedArgs{"ids": ids, "host": own.HostKey(), "capacity": own.Capacity})
	if err != nil {
		return nil, err
	}
	facts := map[string]wait.Facts{}
	var id string
	var waited time.Duration
	var document []byte
	_, err = pgx.ForEachRow(rows, []any{&id, &waited, &document}, func() error {
		f := wait.Facts{Waited: waited, StorageLow: v.replica.storageLow.Load(), SandboxDiskLow: v.replica.sandboxesLow.Load()}
		err := json.Unmarshal(document, &f)
		facts[id] = f
		return err
	})
	return facts, err
}

// explainWaits sets the Wait of each run.
func (v *View) explainWaits(ctx context.Context, runs []*Run) error {
	var ids []string
	for _, r := range runs {
		if r.NeedsAttempt() != "" || r.NeedsLock() && r.Lock == "" {
			ids = append(ids, r.ID)
		}
	}
	facts, err := v.readWaitFacts(ctx, ids)
	for _, r := range runs {
		if f, waits := facts[r.ID]; waits {
			r.Wait = wait.Explain(f)
		}
	}
	return err
}

// selectWaitFacts returns the facts of the runs whose IDs a query selects.
func (s *Store) selectWaitFacts(ctx context.Context, query string, args pgx.NamedArgs) (facts map[string]wait.Facts, err error) {
	ids, err := queryRows(ctx, s, query, args, pgx.RowTo[string])
	if err != nil {
		return nil, err
	}
	err = s.Lookup(ctx, func(v *View) (err error) {
		facts, err = v.readWaitFacts(ctx, ids)
		return err
	})
	return facts, err
}

const sqlActiveRolloutRuns = `
	SELECT id FROM runs WHERE rollout = @rollout AND stage IN ('queued', 'plan_queued', 'planning', 'checking', 'apply_queued')`

// RunWaits returns the reason why each of a rollout's runs is waiting, by run ID.
func (s *Store) RunWaits(ctx context.Context, id string) (map[string]wait.Wait, error) {
	facts, err := s.selectWaitFacts(ctx, sqlActiveRolloutRuns, pgx.NamedArgs{"rollout": id})
	waits := map[string]wait.Wait{}
	for id, f := range facts {
		// A large rollout's runs queue for sandboxes behind each other, so report that kind of wait only if it lasts.
		if w := wait.Explain(f); w.Cause != wait.Busy || wait.IsStuck(f) {
			waits[id] = w
		}
	}
	return waits, err
}

// Runs that wait for the same thing on one stack have the same cause, so only the oldest of them is selected.
const sqlLongestWaiting = `
	SELECT id FROM (SELECT DISTINCT ON (stack, stage, waiting) id, position FROM runs
		WHERE ended_at IS NULL AND stage IN ('queued', 'plan_queued', 'planning', 'checking', 'apply_queued')
		ORDER BY stack, stage, waiting, position) first ORDER BY position LIMIT 5000`

// OldestWaits returns the longest current wait of each cause. A run behind a paused one counts as paused.
func (s *Store) OldestWaits(ctx context.Context) (map[wait.Cause]time.Duration, error) {
	facts, err := s.selectWaitFacts(ctx, sqlLongestWaiting, nil)
	oldest := map[wait.Cause]time.Duration{}
	for _, f := range facts {
		cause := wait.Explain(f).Cause
		if cause == wait.RunAhead && wait.Explain(facts[f.Lock.Holder]).Cause == wait.Paused {
			cause = wait.Paused
		}
		if cause != "" {
			oldest[cause] = max(oldest[cause], f.Waited)
		}
	}
	return oldest, err
}
