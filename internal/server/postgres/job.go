package postgres

import (
	"context"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
)

const (
	jobWorkers = 8
	jobTimeout = 4 * time.Minute
	// jobRescue is when a running job counts as abandoned by a killed replica.
	jobRescue = jobTimeout + time.Minute
)

// outboundQueue runs jobs that call other servers, so that slow ones cannot delay runs.
const outboundQueue = "outbound"

// Handle registers the function that runs jobs of type T. Call it before [Store.Work].
// A job is retried after an error or a crash, so do must be idempotent.
func Handle[T river.JobArgs](s *Store, do func(context.Context, T) error) {
	var args T
	s.handlers.Store(args.Kind(), func(workers *river.Workers) {
		river.AddWorker(workers, river.WorkFunc(func(ctx context.Context, job *river.Job[T]) error {
			err := do(ctx, job.Args)
			if err != nil {
				s.log.Warn("job failed", "kind", job.Kind, "job", job.ID, "attempt", job.Attempt, "error", err)
			}
			return err
		}))
	})
}

// riverClient returns a River client, which only inserts jobs unless queues are given.
func (s *Store) riverClient(queues map[string]river.QueueConfig, workers *river.Workers) (*river.Client[pgx.Tx], error) {
	// Polling is needed only for retries, because a notification announces each new job.
	poll := 2 * time.Second
	if s.pooled {
		poll = 500 * time.Millisecond
	}
	return river.NewClient(riverpgxv5.New(s.pool), &river.Config{
		Queues: queues, Workers: workers, Logger: slog.New(warningsOnly{s.log.Handler()}),
		JobTimeout: jobTimeout, RescueStuckJobsAfter: jobRescue,
		PollOnly: s.pooled, FetchCooldown: 5 * time.Millisecond, FetchPollInterval: poll,
	})
}

// warningsOnly drops River's periodic statistics.
type warningsOnly struct{ slog.Handler }

func (h warningsOnly) Enabled(ctx context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn && h.Handler.Enabled(ctx, level)
}

// Work processes queued jobs until ctx is done, then finishes the running ones. Any number of processes may call
// it concurrently.
func (s *Store) Work(ctx context.Context) error {
	workers := river.NewWorkers()
	for _, register := range s.handlers.Range {
		register.(func(*river.Workers))(workers)
	}
	client, err := s.riverClient(map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: jobWorkers}, outboundQueue: {MaxWorkers: jobWorkers}}, workers)
	if err != nil {
		return translateError(err)
	}
	if err := client.Start(context.WithoutCancel(ctx)); err != nil {
		return translateError(err)
	}
	<-ctx.Done()
	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), commitTime)
	defer cancel()
	if err := client.Stop(ending); err != nil {
		return translateError(client.StopAndCancel(context.WithoutCancel(ctx)))
	}
	return nil
}

// expire is the job that deletes a token some time after it expires. It is stored together with the token.
type expire struct {
	Token string `json:"token"` // id
}

func (expire) Kind() string { return "token_expire" }

// enqueueJob inserts a job in the change's transaction, so that both commit or neither does
// (docs/operations/database.md#transactions).
func (u *Update) enqueueJob(ctx context.Context, job river.JobArgs, at time.Time) error {
	if err := u.tx.flush(ctx); err != nil {
		return err
	}
	if !at.After(time.Now()) {
		at = time.Time{} // a scheduled job would wait for River's next scheduler pass
	}
	_, err := u.jobs.InsertTx(ctx, u.tx.tx, job, &river.InsertOpts{ScheduledAt: at})
	return err
}
