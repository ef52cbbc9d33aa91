package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// namedCheckArgs adds the arguments that select a rollout's named checks.
func namedCheckArgs(r *hosted.Rollout, more pgx.NamedArgs) pgx.NamedArgs {
	more["repository"], more["commit"], more["pull_request"] = r.Repository, r.Head, 0
	if r.PullRequest != nil {
		more["pull_request"] = r.PullRequest.Number
	}
	return more
}

const sqlSetNamedCheck = `
	INSERT INTO named_checks (repository, commit, pull_request, key, name, status, summary, url, details, run)
	SELECT @repository, @commit, @pull_request, @key, @name, @status, @summary, @url, @details, @run
	WHERE (SELECT count(DISTINCT name) FROM named_checks WHERE repository = @repository AND commit = @commit AND name <> @name) < 20
	ON CONFLICT (repository, commit, pull_request, key, name)
	DO UPDATE SET status = excluded.status, summary = excluded.summary, url = excluded.url, details = excluded.details, run = excluded.run`

// SetNamedCheck records a check for a rollout's head. It needs run:apply because it can
// replace a failure.
func (u *Update) SetNamedCheck(ctx context.Context, who identity.Principal, id string, check v1.NamedCheck) error {
	r, repository, err := u.Rollout(ctx, who, id)
	if err != nil {
		return err
	}
	c := rolloutCall(who, "rollout:check", identity.RunApply, repository, id)
	c.detail["stack"], c.detail["name"], c.detail["status"] = check.Key, check.Name, check.Status
	return u.guardRollout(ctx, c, func() error {
		if err := requireMembers(r, check.Key); err != nil {
			return err
		}
		if err := u.permitMembers(ctx, c, repository, r, check.Key); err != nil {
			return err
		}
		args := namedCheckArgs(r, pgx.NamedArgs{"key": check.Key, "keys": []string{check.Key}, "name": check.Name,
			"status": check.Status, "summary": check.Summary, "url": check.URL, "details": check.Details, "run": ""})
		if m := r.Member(check.Key); m.HasPlan() {
			args["run"] = m.Run
		}
		u.tx.queueStatement(sqlWakeOverlapping, args) // a newer rollout may have the same head commit, and must see the check too
		u.wakeRollout(id)
		tag, err := u.tx.Exec(ctx, sqlSetNamedCheck, args)
		if err == nil && tag.RowsAffected() == 0 {
			return problem.New(api.Conflict, "a commit can have at most 20 check names")
		}
		return err
	})
}

const sqlNamedChecks = `
	SELECT key, name, status, summary, url, CASE WHEN row_number() OVER (ORDER BY details = '', status <> 'fail', name, key) <= 50 THEN details ELSE '' END
	FROM (SELECT DISTINCT ON (name, key) * FROM named_checks
		WHERE repository = @repository AND commit = @commit AND (pull_request = @pull_request OR status = 'fail')
		ORDER BY name, key, pull_request <> @pull_request, pull_request) c
	ORDER BY name, key`

// NamedChecks returns the named checks of a rollout's head commit. A passed check counts only for the pull request that
// it was reported for. A failed check counts for every pull request that has no result of its own.
func (s *Store) NamedChecks(ctx context.Context, r *hosted.Rollout) ([]v1.NamedCheck, error) {
	return queryRows(ctx, s, sqlNamedChecks, namedCheckArgs(r, pgx.NamedArgs{}), pgx.RowToStructByPos[v1.NamedCheck])
}

const sqlCommitCheckNames = `
	SELECT unnest(ARRAY['apply', 'plan'] || ARRAY(SELECT DISTINCT name FROM named_checks WHERE repository = @repository AND commit = @commit))
	WHERE EXISTS (SELECT FROM rollouts WHERE repository = @repository AND record->>'head' = @commit AND record->>'kind' IN ('pull_request', 'merge_group'))`

// CommitCheckNames returns the checks that rollouts may have passed on a commit, without the prefix "assize/".
func (s *Store) CommitCheckNames(ctx context.Context, repository, commit string) ([]string, error) {
	return queryRows(ctx, s, sqlCommitCheckNames, pgx.NamedArgs{"repository": repository, "commit": commit}, pgx.RowTo[string])
}

// A PassedPlan is a plan for which named checks were reported without a failure.
type PassedPlan struct {
	Key string
	Run string // "" if the stack had no plan yet
}

const sqlPassedPlans = `
	SELECT DISTINCT key, run FROM named_checks WHERE repository = @repository AND commit = @commit AND pull_request = @pull_request AND status <> 'fail' ORDER BY key, run`

// PassedPlans returns the passed plans of a rollout's head.
func (s *Store) PassedPlans(ctx context.Context, r *hosted.Rollout) ([]PassedPlan, error) {
	return queryRows(ctx, s, sqlPassedPlans, namedCheckArgs(r, pgx.NamedArgs{}), pgx.RowToStructByPos[PassedPlan])
}

const sqlMovePasses = `
	UPDATE named_checks SET run = @to WHERE repository = @repository AND commit = @commit AND pull_request = @pull_request
		AND key = @key AND run = @run AND status <> 'fail'`

// MovePasses transfers the named checks that passed for one plan to the plan of another run.
func (s *Store) MovePasses(ctx context.Context, r *hosted.Rollout, from PassedPlan, to string) error {
	_, err := s.pool.Exec(ctx, sqlMovePasses, namedCheckArgs(r, pgx.NamedArgs{"key": from.Key, "run": from.Run, "to": to}))
	return translateError(err)
}

const sqlDeletePasses = `
	DELETE FROM named_checks WHERE repository = @repository AND commit = @commit AND pull_request = @pull_request
		AND key = @key AND run = @run AND status <> 'fail'`

// DeletePasses deletes the checks that a plan has passed.
func (s *Store) DeletePasses(ctx context.Context, r *hosted.Rollout, of PassedPlan) error {
	_, err := s.pool.Exec(ctx, sqlDeletePasses, namedCheckArgs(r, pgx.NamedArgs{"key": of.Key, "run": of.Run}))
	return translateError(err)
}
