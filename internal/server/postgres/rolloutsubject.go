package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// SubjectsTopic is notified when a repository, pull request or branch becomes due for reconciliation.
const SubjectsTopic = "subjects"

// A Subject is a unit of reconciliation, such as a repository, pull request or branch, that one replica leases at a
// time. The [Store] methods that handle it are for the server's own use.
type Subject struct {
	Repository string
	Name       string // a rollout kind, optionally followed by a slash and an argument; "" for the repository itself
	Record     json.RawMessage
	Rollout    string
	Commands   []hosted.Command // queued through the API, and already authorised
	Hinted     bool
	Lease      string
	Failures   int
	Resumed    *time.Time // when the pause after the last restore ended
	Abandoned  bool       // the last lease expired

	// Postponed tells [Store.ReleaseSubject] that a rate limit has stopped the work, which does not count as a failure.
	Postponed bool `db:"-"`
}

// ErrLeaseLost means that another replica has taken over the lease on a [Subject].
var ErrLeaseLost = errors.New("the subject's lease has expired")

func (s Subject) args(more pgx.NamedArgs) pgx.NamedArgs {
	more["repository"], more["name"], more["lease"] = s.Repository, s.Name, s.Lease
	return more
}

const sqlHintSubject = `
	INSERT INTO rollout_subjects AS s (repository, name, commands) VALUES (@repository, @name, @commands)
	ON CONFLICT (repository, name) DO UPDATE SET hinted = true, due_at = least(s.due_at, now()),
		commands = CASE WHEN jsonb_array_length(s.commands) < 100 THEN s.commands || excluded.commands ELSE s.commands END`

func hintArgs(repository, name string, commands ...hosted.Command) pgx.NamedArgs {
	text, _ := json.Marshal(append([]hosted.Command{}, commands...)) // these types always encode
	return pgx.NamedArgs{"repository": repository, "name": name, "commands": json.RawMessage(text)}
}

// QueueReconcile durably schedules a reconciliation that rereads the forge.
func (s *Store) QueueReconcile(ctx context.Context, repository string, h forge.Hint) error {
	switch {
	case h.PullRequest > 0:
		return s.QueueSubject(ctx, repository, "pull_request/"+strconv.Itoa(h.PullRequest))
	case h.Issue > 0:
		return s.hintIssue(ctx, repository, h.Issue)
	case h.MergeGroup != "":
		return s.QueueSubject(ctx, repository, "merge_group/"+h.MergeGroup)
	}
	if err := s.QueueLinks(ctx, repository); err != nil {
		return err
	}
	if h.OtherRef {
		return s.hintEnvBranches(ctx, repository)
	}
	return s.QueueSubject(ctx, repository, "")
}

// QueueSubject is like [Store.QueueReconcile], but for any [Subject] of a repository, and can queue commands for it.
func (s *Store) QueueSubject(ctx context.Context, repository, name string, commands ...hosted.Command) error {
	_, err := s.pool.Exec(ctx, sqlHintSubject, hintArgs(repository, name, commands...))
	s.Notify(ctx, SubjectsTopic)
	return translateError(err)
}

// queueCommands queues commands for a pull request or branch. It refuses a user's commands while reconciliation is
// paused, because they would take effect much later.
func (u *Update) queueCommands(ctx context.Context, repository, subject string, commands ...hosted.Command) error {
	if err := u.checkResumed(ctx); err != nil {
		return err
	}

	u.tx.queueStatement(sqlHintSubject, hintArgs(repository, subject, commands...))
	u.notifyListeners(SubjectsTopic)
	return nil
}

// sqlWakeRollout makes a rollout's reconciliation due now, unless it is backing off after a failure. If the retry is
// already running, it is made due anyway, because that retry may succeed without having seen this event.
const sqlWakeRollout = `
	UPDATE rollout_subjects SET due_at = least(due_at, CASE WHEN failures = 0 OR lease IS NOT NULL THEN now() END) WHERE rollout = @rollout`

func (u *Update) wakeRollout(id string) {
	u.tx.queueStatement(sqlWakeRollout, pgx.NamedArgs{"rollout": id})
	u.notifyListeners(SubjectsTopic)
}

const sqlWakeOverlapping = `
	UPDATE rollout_subjects SET due_at = least(due_at, now()) WHERE repository = @repository AND name IN (
		SELECT s.name FROM rollouts r JOIN rollout_subjects s ON s.rollout = r.id
		WHERE r.repository = @repository AND touches <> '{}' AND r.id IS DISTINCT FROM @except AND touches && (@keys::text[] || array(
			SELECT o.key FROM repository_stacks k JOIN repository_stacks o USING (repository, state) WHERE repository = @repository AND k.key = ANY (@keys)))
		ORDER BY 1 FOR UPDATE OF s)`

// WakeRollouts schedules the other unfinished rollouts that affect one of r's stacks.
func (s *Store) WakeRollouts(ctx context.Context, r *hosted.Rollout) error {
	_, err := s.pool.Exec(ctx, sqlWakeOverlapping, pgx.NamedArgs{"repository": r.Repository, "keys": r.Keys(), "except": r.ID})
	s.Notify(ctx, SubjectsTopic)
	return translateError(err)
}

const sqlAddRepositorySubjects = `
	INSERT INTO rollout_subjects (repository, name) SELECT id, '' FROM repositories ON CONFLICT DO NOTHING`

// AddRepositorySubjects schedules the first reconciliation of each repository that has no repository-level [Subject]
// yet.
func (s *Store) AddRepositorySubjects(ctx context.Context) error {
	_, err := s.pool.Exec(ctx, sqlAddRepositorySubjects)
	return translateError(err)
}

const sqlClaimSubject = `
	UPDATE rollout_subjects s SET lease = @lease, leased_until = now() + make_interval(secs => @seconds), due_at = NULL, hinted = false
	FROM (SELECT repository, name, hinted OR lease IS NOT NULL AS hinted, lease IS NOT NULL AS abandoned FROM rollout_subjects
		WHERE coalesce(leased_until, due_at) <= now() AND NOT restore_paused() AND repository <> ALL(@except)
		ORDER BY coalesce(leased_until, due_at) LIMIT 1 FOR UPDATE SKIP LOCKED) due
	WHERE s.repository = due.repository AND s.name = due.name
	RETURNING s.repository, s.name, record, rollout, commands, due.hinted, lease, failures, (SELECT resumed_at FROM launch_controls), abandoned`

// ClaimSubject leases a unit of reconciliation, such as a pull request or branch, that is due or whose last lease has
// expired. The result's Lease is "" if there is none, and while the server is paused after a restore. It skips the
// repositories in except.
func (s *Store) ClaimSubject(ctx context.Context, lease time.Duration, except ...string) (Subject, error) {
	args := pgx.NamedArgs{"lease": newID(""), "seconds": lease.Seconds(), "except": append([]string{}, except...)}
	found, err := queryRows(ctx, s, sqlClaimSubject, args, pgx.RowToStructByPos[Subject])
	if err != nil || len(found) == 0 {
		return Subject{}, err
	}
	return found[0], nil
}

const sqlRenewSubject = `
	UPDATE rollout_subjects SET leased_until = now() + make_interval(secs => @seconds) WHERE repository = @repository AND name = @name AND lease = @lease`

// RenewSubject extends the lease on a [Subject], or returns [ErrLeaseLost].
func (s *Store) RenewSubject(ctx context.Context, subject Subject, lease time.Duration) error {
	tag, err := s.pool.Exec(ctx, sqlRenewSubject, subject.args(pgx.NamedArgs{"seconds": lease.Seconds()}))
	if err != nil || tag.RowsAffected() == 0 {
		return cmp.Or(translateError(err), ErrLeaseLost)
	}
	return nil
}

const sqlReleaseSubject = `
	UPDATE rollout_subjects SET lease = NULL, leased_until = NULL, error = @error, hinted = hinted OR @error <> '',
		failures = CASE WHEN @error = '' THEN 0 WHEN @postponed THEN failures ELSE failures + 1 END,
		due_at = least(CASE WHEN @error = '' OR hinted THEN due_at END, now() + make_interval(secs => nullif(@seconds::float8, 0)))
	WHERE repository = @repository AND name = @name AND lease = @lease`

// ReleaseSubject ends the lease on a unit of reconciliation, such as a pull request or branch. It is due again after
// next, unless next is 0. After a failure, it is due sooner only if an event arrived during the lease.
func (s *Store) ReleaseSubject(ctx context.Context, subject Subject, next time.Duration, failure string) error {
	args := pgx.NamedArgs{"seconds": next.Seconds(), "error": clipForAudit(failure), "postponed": subject.Postponed}
	_, err := s.pool.Exec(ctx, sqlReleaseSubject, subject.args(args))
	return translateError(err)
}

const sqlHoldSubject = `
	SELECT FROM rollout_subjects WHERE repository = @repository AND name = @name AND lease = @lease FOR UPDATE`

// holdSubject returns [ErrLeaseLost] unless this replica still holds the lease on subject, so that a replica that has
// lost its lease cannot write.
func (u *Update) holdSubject(ctx context.Context, subject Subject) error {
	tag, err := u.tx.Exec(ctx, sqlHoldSubject, subject.args(pgx.NamedArgs{}))
	if err != nil || tag.RowsAffected() == 0 {
		return cmp.Or(err, ErrLeaseLost)
	}
	return nil
}

// inRepository runs fn in a READ COMMITTED transaction. It takes the organisation's lock in shared mode, so it excludes
// only the [Store.Update] calls that change that organisation.
func (s *Store) inRepository(ctx context.Context, repository forge.Repository, fn func(*Update) error) error {
	u, err := s.updateWithRetry(ctx, pgx.ReadCommitted, nil, func(u *Update) error {
		u.tx.queueStatement(sqlShareOrganisation, pgx.NamedArgs{"chain": chainOf(repository.Organisation)})
		return fn(u)
	})
	return s.updateError(ctx, u, err)
}

const sqlKnownPullRequests = `
	SELECT record->'pull_request' FROM rollout_subjects WHERE repository = @repository AND record @> '{"pull_request": {"Open": true}}'`

// KnownPullRequests returns the pull requests that were open when they were last read.
func (s *Store) KnownPullRequests(ctx context.Context, repository string) ([]forge.PullRequest, error) {
	return queryRows(ctx, s, sqlKnownPullRequests, pgx.NamedArgs{"repository": repository}, pgx.RowTo[forge.PullRequest])
}
