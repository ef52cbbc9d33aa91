package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// LogValue names the column that holds the encrypted chunks of live logs.
const LogValue = "run_logs.value"

// LogTopic is notified when a run's log grows.
func LogTopic(id string) string { return id + "/log" }

// logOf returns the log that a phase of a run writes to.
func logOf(phase run.Phase) run.Phase {
	if phase == run.PhasePolicy || phase == run.PhaseCheck {
		return run.PhasePlan
	}
	return phase
}

// A LogChunk is the bytes [Start, Finish) of a log, either encrypted in Value or in an artifact.
type LogChunk struct {
	ID            string
	Start, Finish int64
	Value         []byte
	Artifact      string
}

// A LogAppend is an encrypted chunk from a runner. Size and Digest are of its plaintext.
type LogAppend struct {
	ID       string
	Sequence int64
	Size     int
	Digest   string
	Value    []byte
}

const sqlAppendLog = `
	WITH a AS (UPDATE run_attempts SET log_sequence = log_sequence + 1, log_digest = @digest, log_size = log_size + @size
		WHERE id = @attempt AND run IS NOT NULL AND status IS NOT DISTINCT FROM 'running' AND log_sequence = @sequence AND log_size + @size <= @most RETURNING run, log_size)
	INSERT INTO run_logs (id, run, phase, start, finish, value) SELECT @id, run, @phase, log_size - @size, log_size, @value FROM a`

const sqlLogPosition = `
	SELECT log_sequence, log_digest FROM run_attempts WHERE id = @attempt AND run IS NOT NULL AND status IS NOT DISTINCT FROM 'running'`

// AppendLog adds the attempt's next chunk. An exact repeat of the last one is ignored.
func (s *Store) AppendLog(ctx context.Context, a Attempt, c LogAppend) error {
	args := pgx.NamedArgs{"attempt": a.ID, "phase": string(logOf(a.Phase)), "id": c.ID, "sequence": c.Sequence, "size": c.Size,
		"digest": c.Digest, "value": c.Value, "most": attempt.LogMax}
	tag, err := s.pool.Exec(ctx, sqlAppendLog, cachedArgs(args))
	if err != nil {
		return translateError(err)
	}
	if tag.RowsAffected() == 1 {
		s.Notify(ctx, LogTopic(a.Run))
		return nil
	}
	var next int64
	var last string
	switch err := s.pool.QueryRow(ctx, sqlLogPosition, args).Scan(&next, &last); {
	case errors.Is(err, pgx.ErrNoRows):
		return attemptOver()
	case err != nil || c.Sequence == next-1 && c.Digest == last:
		return translateError(err)
	case c.Sequence == next:
		return problem.New(api.TooLarge, "the log exceeds %d bytes", attempt.LogMax)
	}
	return problem.New(api.Conflict, "log chunk %d is out of order or differs from the stored one; expected %d", c.Sequence, next)
}

// A LogRange is part of a log.
type LogRange struct {
	Stack   string
	Chunks  []LogChunk
	Size    int64   // of all chunks of the log
	End     *string // the text after the log's last chunk; nil while the log can grow
	Expired bool
}

const sqlLogHead = `
	SELECT s.organisation, s.project, s.id, s.name, r.expired, r.record->'log_ends'->>@phase::text,
		(SELECT coalesce(max(finish), 0) FROM run_logs WHERE run = @run AND phase = @phase)
	FROM runs r JOIN stacks s ON s.id = r.stack WHERE r.id = @run`

const sqlLogChunks = `
	SELECT id, start, finish, value, coalesce(artifact, '') FROM run_logs
	WHERE run = @run AND phase = @phase AND finish > @from AND finish <= coalesce(
		(SELECT min(finish) FROM run_logs WHERE run = @run AND phase = @phase AND finish >= @to), @to)
	ORDER BY finish LIMIT 5000`

// RunLog returns the chunks of a run's log that overlap the bytes [from, to). If there are many, it returns only the
// first 5,000.
func (v *View) RunLog(ctx context.Context, who identity.Principal, id string, phase run.Phase, from, to int64) (l LogRange, err error) {
	args := pgx.NamedArgs{"run": id, "phase": string(phase), "from": from, "to": to}
	var s Stack
	if err := v.tx.QueryRow(ctx, sqlLogHead, args).Scan(&s.Organisation, &s.Project, &s.ID, &s.Name, &l.Expired, &l.End, &l.Size); err != nil {
		return LogRange{}, err
	}
	if err := v.permitRun(ctx, stackCall(who, "run:read", identity.RunRead, s)); err != nil {
		return LogRange{}, err
	}
	l.Stack = s.ID
	if from >= l.Size {
		return l, nil
	}
	rows, err := v.tx.Query(ctx, sqlLogChunks, args)
	if err != nil {
		return l, err
	}
	l.Chunks, err = pgx.CollectRows(rows, pgx.RowToStructByPos[LogChunk])
	return l, err
}

// ArchiveLogs is the job that moves a finished run's logs to the artifact store.
type ArchiveLogs struct{ Run string }

// Kind identifies the job.
func (ArchiveLogs) Kind() string { return "run_archive_logs" }

const sqlMergeLog = `
	WITH earlier AS (DELETE FROM run_logs WHERE run = @run AND phase = @phase AND finish > @start AND finish < @finish)
	UPDATE run_logs SET start = @start, value = NULL, artifact = @artifact WHERE run = @run AND phase = @phase AND finish = @finish`

// MergeLog replaces the log chunks in c's byte range with the single artifact that c names.
func (s *Store) MergeLog(ctx context.Context, stack, id string, phase run.Phase, c LogChunk) error {
	return s.UpdateStack(ctx, stack, func(u *Update) error {
		tag, err := u.tx.Exec(ctx, sqlMergeLog, pgx.NamedArgs{"run": id, "phase": string(phase), "start": c.Start, "finish": c.Finish, "artifact": c.Artifact})
		if err == nil && tag.RowsAffected() == 1 {
			u.addReference(id, KindLog, stack, c.Artifact)
		}
		return err
	})
}

const sqlLogValues = `
	SELECT id, value FROM run_logs WHERE id > @after AND value IS NOT NULL ORDER BY id LIMIT 100`

const sqlReplaceLogValue = `
	UPDATE run_logs SET value = @value WHERE id = @id AND value = @was`
