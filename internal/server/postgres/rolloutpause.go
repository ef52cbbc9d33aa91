package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
)

const sqlApplyPauses = `
	SELECT document FROM (SELECT DISTINCT to_jsonb(p) AS document, p.set_at, p.id
		FROM stacks s, blocking_pauses(s.organisation, s.id, 'apply') p WHERE s.id = ANY (@stacks)) found ORDER BY set_at, id`

// ApplyPauses returns the pauses that would hold back an apply of any of the stacks with these IDs, oldest first.
func (s *Store) ApplyPauses(ctx context.Context, stacks []string) ([]v1.Pause, error) {
	return queryRows(ctx, s, sqlApplyPauses, pgx.NamedArgs{"stacks": stacks}, pgx.RowTo[v1.Pause])
}

// Only a pull request that can still be applied has a pass scheduled or running.
const sqlWakePullRequests = `
	UPDATE rollout_subjects SET due_at = now() WHERE (repository, name) IN (SELECT repository, name FROM rollout_subjects
		WHERE (due_at > now() OR lease IS NOT NULL) AND failures = 0 AND split_part(name, '/', 1) = 'pull_request' ORDER BY 1, 2 FOR UPDATE)`

// wakePullRequests has the comments of pull requests brought up to date, because a pause has begun or ended. It
// runs after the commit, so that a pause never waits for a pass. If it fails, each comment follows at its next pass.
func (s *Store) wakePullRequests(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitTime)
	defer cancel()
	if _, err := s.pool.Exec(ctx, sqlWakePullRequests); err == nil {
		s.Notify(ctx, SubjectsTopic)
	}
}
