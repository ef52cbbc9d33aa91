package postgres

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/rollout/remote"
	"github.com/assize-iac/assize/internal/run"
)

// The limit bounds the queries of one pass. The stacks of a rollout mostly share their pools.
const sqlRunsQueuedForAgents = `
	SELECT r.id FROM runs r WHERE r.rollout = @rollout AND r.ended_at IS NULL AND r.record ? 'agent_pool'
		AND (SELECT true FROM run_attempts WHERE run = r.id AND status = 'queued' LIMIT 1) ORDER BY r.position LIMIT 50`

// AgentWaits says why no agent takes the runs of a rollout, by run ID.
const sqlBlockedRuns = `
	SELECT r.id, l.holder_name, coalesce(l.reason, ''), coalesce((SELECT stage FROM runs WHERE id = l.holder_id), ''),
		(SELECT reason FROM blocking_pauses(r.organisation, r.stack, CASE r.stage WHEN 'plan_queued' THEN 'plan' ELSE 'apply' END) LIMIT 1)
	FROM runs r LEFT JOIN LATERAL (
		SELECT holder_id, holder_name, reason FROM state_locks WHERE stack = r.stack AND r.waiting
		UNION ALL SELECT holder_id, holder_name, reason FROM stack_reservations WHERE stack = r.stack AND r.waiting AND expires_at > now() LIMIT 1) l ON true
	WHERE r.rollout = @rollout AND r.stage IN ('plan_queued', 'apply_queued')`

type blockedRun struct {
	ID          string
	Holder      *string
	Reason      string
	HolderStage run.Stage
	Pause       *string // its reason
}

// RunWaits says why the runs of a rollout do not go on, by run ID.
func (s *Store) RunWaits(ctx context.Context, id string) (map[string]remote.Wait, error) {
	args, waits := pgx.NamedArgs{"rollout": id}, map[string]remote.Wait{}
	blocked, err := queryRows(ctx, s, sqlBlockedRuns, args, pgx.RowToStructByPos[blockedRun])
	if err != nil {
		return nil, err
	}
	for _, b := range blocked {
		if b.Holder != nil {
			waits[b.ID] = remote.Wait{Lock: &remote.StackLock{Holder: *b.Holder, Reason: b.Reason, Run: b.HolderStage}}
		} else if b.Pause != nil {
			waits[b.ID] = remote.Wait{Pause: pausedMessage + reasonSuffix(*b.Pause)}
		}
	}

	queued, err := queryRows(ctx, s, sqlRunsQueuedForAgents, args, pgx.RowTo[string])
	if err != nil || len(queued) == 0 {
		return waits, err
	}
	err = s.Lookup(ctx, func(v *View) error {
		for _, id := range queued {
			reason, err := v.explainWait(ctx, &Run{Remote: run.Remote{ID: id}})
			if err != nil {
				return err
			}
			waits[id] = cmp.Or(waits[id], remote.Wait{Agent: reason})
		}
		return nil
	})
	return waits, err
}

// explainLockWait names the lock that a released run waits for, or returns "".
func (v *View) explainLockWait(ctx context.Context, r *Run) (string, error) {
	l, err := v.readLock(ctx, r.Stack.ID)
	if l == nil {
		return "", err
	}
	held := lockedBy(l)
	return held.Message + "; " + held.Hint, nil
}
