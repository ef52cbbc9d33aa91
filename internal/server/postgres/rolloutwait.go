package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/run"
)

// The limit bounds the queries of one pass. The stacks of a rollout mostly share their pools.
const sqlRunsQueuedForAgents = `
	SELECT r.id FROM runs r WHERE r.rollout = @rollout AND r.ended_at IS NULL AND r.record ? 'agent_pool'
		AND (SELECT true FROM run_attempts WHERE run = r.id AND status = 'queued' LIMIT 1) ORDER BY r.position LIMIT 50`

// AgentWaits says why no agent takes the runs of a rollout, by run ID.
func (s *Store) AgentWaits(ctx context.Context, rollout string) (map[string]string, error) {
	ids, err := queryRows(ctx, s, sqlRunsQueuedForAgents, pgx.NamedArgs{"rollout": rollout}, pgx.RowTo[string])
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	reasons := map[string]string{}
	err = s.Lookup(ctx, func(v *View) (err error) {
		for _, id := range ids {
			if reasons[id], err = v.explainWait(ctx, &Run{Remote: run.Remote{ID: id}}); err != nil {
				return err
			}
		}
		return nil
	})
	return reasons, err
}
