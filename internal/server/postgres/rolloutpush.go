package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// lockHolderOf returns the pull request number under which a run's rollout locks its stack, or the reserved number of
// the default branch. No other rollout has runs that can be applied.
func lockHolderOf(m *run.Membership) int { return cmp.Or(m.PullRequest, v1.HeldByDefaultBranch) }

// CommandPush queues an apply or approve command for the current rollout of a default branch.
func (u *Update) CommandPush(ctx context.Context, who identity.Principal, id string, command hosted.Command) error {
	r, repository, err := u.Rollout(ctx, who, id)
	if err != nil {
		return err
	}
	if len(command.Stacks) == 0 && command.Verb == hosted.VerbApply {
		if command.Stacks, err = u.visibleKeys(ctx, who, repository, r); err != nil {
			return err
		}
		if unheld := slices.DeleteFunc(slices.Clone(command.Stacks), func(key string) bool { return r.Member(key).IsSkipped() }); len(command.Releases) == 0 && len(unheld) > 0 {
			command.Stacks = unheld
		}
	}
	c := rolloutCall(who, "rollout:"+command.Verb, identity.RunApply, repository, id)
	c.detail["commit"], c.detail["stacks"] = r.Commit, strings.Join(command.Stacks, " ")
	if len(command.Releases)+len(command.Environments) > 0 {
		c.detail["releases"], c.detail["environments"] = strings.Trim(fmt.Sprint(command.Releases), "[]"), strings.Join(command.Environments, " ")
	}
	return u.guardChange(ctx, c, func() error {
		var subject string
		err := u.tx.QueryRow(ctx, sqlSubjectOfRollout, pgx.NamedArgs{"rollout": id}).Scan(&subject)
		switch {
		case r.Kind != v1.RolloutPush:
			return problem.New(api.Invalid, "cannot %s rollout %s: its kind is %s, not push", command.Verb, id, r.Kind).
				WithAction(problem.ListRollouts.Action("--kind", "push").Between("review and apply a pull request on the forge; for the default branch, see ", ""))
		case errors.Is(err, pgx.ErrNoRows) || r.Retired() || r.Stale:
			return problem.New(api.Conflict, "cannot %s rollout %s: it is no longer the latest", command.Verb, id).WithAction(problem.ListRollouts.Action("--kind", "push"))
		case err != nil:
			return err
		case r.Busy():
			return problem.New(api.Conflict, "cannot %s rollout %s while it is %s", command.Verb, id, r.Status).WithAction(problem.ShowRollout.For(id).Between("wait for it: ", ""))
		case command.Verb == "approve" && who.Kind != identity.Person:
			return problem.New(api.Forbidden, "only a user can approve a rollout").WithHint("use a user token")
		}
		if err := requireMembers(r, command.Stacks...); err != nil {
			return err
		}
		if err := u.permitMembers(ctx, c, repository, r, command.Stacks...); err != nil {
			return err
		}
		command.Push = &hosted.PushRequest{Rollout: id, User: v1.Approver{ID: who.ID, Name: who.Name}, Releases: command.Releases, Environments: command.Environments}
		if who.Kind != identity.Person {
			command.Push.User.ID = ""
		}
		return u.queueCommands(ctx, repository.ID, subject, command)
	})
}

// A PullRequestSubject is the stored state of a pull request's reconciliation.
type PullRequestSubject struct {
	Record   json.RawMessage
	Rollout  string
	Due      bool // a pass is running, or an event waits for one
	Failures int
	Merged   bool
}

const sqlPullRequestSubjects = `
	SELECT record, rollout, hinted OR lease IS NOT NULL, failures, pr @> '{"Merged": true}' IS TRUE
	FROM rollout_subjects, LATERAL (SELECT record->'pull_request' AS pr) p
	WHERE repository = @repository AND starts_with(name, 'pull_request/') AND (
		pr @> '{"Open": true}' OR pr IS NULL AND (hinted OR lease IS NOT NULL)
		OR pr @> '{"Merged": true}' AND (pr->>'MergeCommit' = ANY (@commits) OR pr->>'Head' = ANY (@commits)))
	ORDER BY pr->>'Updated' DESC, name`

// PullRequestSubjects returns the pull requests that are open, unread, or merged as one of the
// commits, the most recently updated first.
func (s *Store) PullRequestSubjects(ctx context.Context, repository string, commits []string) ([]PullRequestSubject, error) {
	return queryRows(ctx, s, sqlPullRequestSubjects, pgx.NamedArgs{"repository": repository, "commits": commits}, pgx.RowToStructByPos[PullRequestSubject])
}

// EncodeRecord returns the stored form of a [Subject]'s reconciliation state. SQL queries read some of its fields.
func (*Store) EncodeRecord(record any) ([]byte, error) { return json.Marshal(record) }

// DecodeRecord reverses [Store.EncodeRecord].
func (*Store) DecodeRecord(stored []byte, record any) error { return json.Unmarshal(stored, record) }

const sqlSubjectRecords = `
	SELECT record FROM rollout_subjects WHERE repository = @repository AND name = @name AND record IS NOT NULL`

// SubjectRecords returns the stored reconciliation state of one of a repository's [Subject] values, if it has any.
func (s *Store) SubjectRecords(ctx context.Context, repository, name string) ([]json.RawMessage, error) {
	return queryRows(ctx, s, sqlSubjectRecords, pgx.NamedArgs{"repository": repository, "name": name}, pgx.RowTo[json.RawMessage])
}

const sqlHintEnvBranches = `
	UPDATE rollout_subjects SET hinted = true, due_at = least(due_at, now())
	WHERE repository = @repository AND name = '' AND (record->'branch_tips' IS NOT NULL OR lease IS NOT NULL)`

// hintEnvBranches schedules a repository's reconciliation if the repository has environment branches, or if a
// reconciliation in progress may be about to find some.
func (s *Store) hintEnvBranches(ctx context.Context, repository string) error {
	tag, err := s.pool.Exec(ctx, sqlHintEnvBranches, pgx.NamedArgs{"repository": repository})
	if tag.RowsAffected() > 0 {
		s.Notify(ctx, SubjectsTopic)
	}
	return translateError(err)
}

const sqlHintIssue = `
	UPDATE rollout_subjects SET due_at = least(due_at, now()),
		commands = CASE WHEN jsonb_array_length(commands) < 50 THEN commands || @commands::jsonb ELSE commands END
	WHERE repository = @repository AND name LIKE 'push%'
		AND (lease IS NOT NULL OR record->'branch_issues'->'all' @> jsonb_build_array(jsonb_build_object('number', @number::bigint)))`

// hintIssue has the branch that takes an issue's commands read its comments. It also tells a branch that is being
// reconciled, which may have an issue that it has not saved yet. Anybody may be able to comment, so these hints
// leave room in the queue for commands.
func (s *Store) hintIssue(ctx context.Context, repository string, number int) error {
	args := hintArgs(repository, "", hosted.Command{Issue: number})
	args["number"] = number
	tag, err := s.pool.Exec(ctx, sqlHintIssue, args)
	if tag.RowsAffected() > 0 {
		s.Notify(ctx, SubjectsTopic)
	}
	return translateError(err)
}
