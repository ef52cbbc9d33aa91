package postgres

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

const sqlStacksToAdvance = `
	SELECT DISTINCT stack FROM runs r WHERE ended_at IS NULL AND (
		waiting AND NOT EXISTS (SELECT FROM state_locks l WHERE l.stack = r.stack)
		OR stage IN ('needs_override', 'needs_approval') AND (reconsider_at < now() OR operation = 'save_plan' AND record #>> '{before,digest}' <>
			(SELECT artifact FROM state_versions v WHERE v.stack = r.stack AND sequence IS NOT NULL ORDER BY sequence DESC LIMIT 1)))`

// AdvanceRuns reacts to changes that are not transitions of a run: a released lock, an
// expired override, or a new state under a saved plan.
func (s *Store) AdvanceRuns(ctx context.Context) error {
	stacks, err := queryRows(ctx, s, sqlStacksToAdvance, nil, pgx.RowTo[string])
	for _, stack := range stacks {
		err = errors.Join(err, s.UpdateStack(ctx, stack, func(u *Update) error {
			if err := u.reconsiderRuns(ctx, stack); err != nil {
				return err
			}
			return u.advanceQueue(ctx, stack)
		}))
	}
	return err
}

const sqlSilentAttempts = `
	SELECT a.id, run, a.organisation, a.stack, phase, false, canceled, true, a.created_at, started_at, deadline
	FROM run_attempts a JOIN runs r ON r.id = a.run
	WHERE status = 'running' AND r.stage <> 'uncertain' AND (seen_at < now() - make_interval(secs => @silence)
		OR canceled AND phase = 'plan' AND EXISTS (SELECT FROM jsonb_array_elements(r.record->'events') e
			WHERE e->>'action' = 'cancel_requested' AND (e->>'at')::timestamptz < now() - make_interval(secs => @stop))) LIMIT 32`

// AbandonSilentAttempts gives up on attempts whose runner and host have both been silent,
// and on canceled plans that have not ended within [attempt.KillDelay].
func (s *Store) AbandonSilentAttempts(ctx context.Context, silence time.Duration) error {
	silent, err := s.queryAttempts(ctx, sqlSilentAttempts, pgx.NamedArgs{"silence": silence.Seconds(), "stop": attempt.KillDelay.Seconds()})
	for _, a := range silent {
		_, failed := s.inAttempt(ctx, a, func(u *Update, r *Run, by run.Actor) error {
			if r.Granted == nil {
				u.endAttempt(r, a)
			}
			r.LoseAttempt(by, run.OutcomeUncertain, "the runner stopped responding")
			return nil
		})
		if !errors.Is(failed, ErrAttemptOver) {
			err = errors.Join(err, failed)
		}
	}
	return err
}

// TriggerRun is the job that starts a run of Stack after the run Source was applied.
type TriggerRun struct {
	Stack, Source string
	AfterRestore  bool `json:",omitempty"` // the job comes from a backup
}

// Kind identifies the job.
func (TriggerRun) Kind() string { return "run_trigger" }

const sqlTriggeredStacks = `
	SELECT array(SELECT stack FROM run_triggers WHERE source = @stack)`

// queueFollowUps queues the jobs of a run that has ended.
func (u *Update) queueFollowUps(ctx context.Context, r *Run) error {
	var stacks []string
	// Archive the logs only after five minutes: clients are still reading them, which is cheaper from the database.
	err := u.enqueueJob(ctx, ArchiveLogs{r.ID}, u.at.Add(5*time.Minute))
	if err == nil && r.Stage == run.StageApplied {
		err = u.tx.QueryRow(ctx, sqlTriggeredStacks, pgx.NamedArgs{"stack": r.Stack.ID}).Scan(&stacks)
	}
	for i := 0; err == nil && i < len(stacks); i++ {
		err = u.enqueueJob(ctx, TriggerRun{Stack: stacks[i], Source: r.ID}, time.Time{})
	}
	return err
}

// A DriftCheck is a stack that is due for a drift run. Last is its newest run.
type DriftCheck struct{ Stack, Last string }

const sqlDriftChecks = `
	SELECT s.id, (SELECT id FROM runs WHERE stack = s.id ORDER BY position DESC LIMIT 1)
	FROM stacks s JOIN organisations o ON o.id = s.organisation JOIN stack_modes m ON m.stack = s.id
	WHERE m.mode <> 'local' AND (s.settings @> '{"assessments-enabled": true}' OR o.settings @> '{"assessments-enforced": true}')
		AND EXISTS (SELECT FROM runs WHERE stack = s.id AND accepted) AND NOT launch_blocked(o.id, s.id, 'plan')
		AND NOT EXISTS (SELECT FROM vcs_links l JOIN configurations c
				ON c.id = (SELECT record #>> '{request,configuration}' FROM runs WHERE stack = s.id AND accepted ORDER BY ended_at DESC LIMIT 1)
			WHERE l.stack = s.id AND l.progress->>'stored' IS NULL AND c.earlier_source AND (c.creator_kind = 'server' OR l.progress->>'error' IS NOT NULL))
		AND NOT EXISTS (SELECT FROM runs WHERE stack = s.id AND (stage IN ('applying', 'uncertain')
			OR (accepted OR source = 'drift') AND coalesce(ended_at, now()) > now() - make_interval(secs => @interval)))
	ORDER BY random() LIMIT 20`

// DriftChecks returns a batch of stacks that have been neither applied nor checked within interval. It leaves out the
// stacks whose VCS link has changed and has no commit to check yet.
func (s *Store) DriftChecks(ctx context.Context, interval time.Duration) ([]DriftCheck, error) {
	return queryRows(ctx, s, sqlDriftChecks, pgx.NamedArgs{"interval": interval.Seconds()}, pgx.RowToStructByPos[DriftCheck])
}

const sqlRunsToExpire = `
	WITH orphans AS (DELETE FROM run_attempts WHERE run IS NULL AND host IS NULL)
	SELECT id, stack FROM runs WHERE NOT expired AND ended_at < now() - make_interval(secs => @retention) ORDER BY ended_at LIMIT 500`

const sqlExpireRun = `
	WITH logs AS (DELETE FROM run_logs WHERE run = @run) DELETE FROM run_attempts WHERE run = @run AND host IS NULL`

// ExpireRuns releases the plans, variables and logs of a batch of old runs. Their history
// and policy results stay.
func (s *Store) ExpireRuns(ctx context.Context, retention time.Duration) error {
	old, err := queryRows(ctx, s, sqlRunsToExpire, pgx.NamedArgs{"retention": retention.Seconds()}, pgx.RowToStructByPos[struct{ ID, Stack string }])
	for _, o := range old {
		err = errors.Join(err, s.UpdateStack(ctx, o.Stack, func(u *Update) error {
			_, err := u.ChangeRun(ctx, Server(), o.ID, "", "", func(r *Run, _ run.Actor) error {
				r.Expired, r.Report = true, r.Report.WithoutValues()
				u.removeReferences(r.ID, KindRunInput, KindPlan, KindPlanJSON, KindDependencies, KindProvider, KindLog)
				u.tx.queueStatement(sqlExpireRun, pgx.NamedArgs{"run": r.ID})
				return nil
			})
			return err
		}))
	}
	return err
}

const sqlRunCounts = `
	SELECT jsonb_object_agg(stage, count) FROM (SELECT stage, count(*) FROM runs WHERE ended_at IS NULL GROUP BY 1) counts`

// RunCounts returns the number of unfinished runs in each stage.
func (s *Store) RunCounts(ctx context.Context) (counts map[run.Stage]int, err error) {
	err = s.pool.QueryRow(ctx, sqlRunCounts).Scan(&counts)
	return counts, translateError(err)
}
