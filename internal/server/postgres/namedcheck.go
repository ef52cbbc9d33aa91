package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
)

const sqlSetNamedCheck = `
	INSERT INTO named_checks (repository, commit, key, name, status, summary, url, details, run)
	SELECT @repository, @commit, @key, @name, @status, @summary, @url, @details, @run
	WHERE (SELECT count(DISTINCT name) FROM named_checks WHERE repository = @repository AND commit = @commit AND name <> @name) < 20
	ON CONFLICT (repository, commit, key, name)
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
		args := pgx.NamedArgs{"repository": repository.ID, "commit": r.Head, "key": check.Key, "keys": []string{check.Key}, "name": check.Name,
			"status": check.Status, "summary": check.Summary, "url": check.URL, "details": check.Details, "run": ""}
		if m := r.Member(check.Key); m.HasPlan() {
			args["run"] = m.Run
		}
		u.tx.queueStatement(sqlWakeOverlapping, args) // a newer rollout may have the same head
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
	FROM named_checks WHERE repository = @repository AND commit = @commit ORDER BY name, key`

// NamedChecks returns the named checks of a rollout's head.
func (s *Store) NamedChecks(ctx context.Context, r *rollout.Remote) ([]v1.NamedCheck, error) {
	return queryRows(ctx, s, sqlNamedChecks, pgx.NamedArgs{"repository": r.Repository, "commit": r.Head}, pgx.RowToStructByPos[v1.NamedCheck])
}

// A PassedPlan is a plan for which named checks were reported without a failure.
type PassedPlan struct {
	Key string
	Run string // "" if the stack had no plan yet
}

const sqlPassedPlans = `
	SELECT DISTINCT key, run FROM named_checks WHERE repository = @repository AND commit = @commit AND status <> 'fail' ORDER BY key, run`

// PassedPlans returns the passed plans of a rollout's head.
func (s *Store) PassedPlans(ctx context.Context, r *rollout.Remote) ([]PassedPlan, error) {
	return queryRows(ctx, s, sqlPassedPlans, pgx.NamedArgs{"repository": r.Repository, "commit": r.Head}, pgx.RowToStructByPos[PassedPlan])
}

const sqlMovePasses = `
	UPDATE named_checks SET run = @to WHERE repository = @repository AND commit = @commit AND key = @key AND run = @run AND status <> 'fail'`

// MovePasses makes the checks that a plan has passed count for the plan of another run.
func (s *Store) MovePasses(ctx context.Context, r *rollout.Remote, from PassedPlan, to string) error {
	_, err := s.pool.Exec(ctx, sqlMovePasses, pgx.NamedArgs{"repository": r.Repository, "commit": r.Head, "key": from.Key, "run": from.Run, "to": to})
	return translateError(err)
}

const sqlDeletePasses = `
	DELETE FROM named_checks WHERE repository = @repository AND commit = @commit AND key = @key AND run = @run AND status <> 'fail'`

// DeletePasses deletes the checks that a plan has passed.
func (s *Store) DeletePasses(ctx context.Context, r *rollout.Remote, of PassedPlan) error {
	_, err := s.pool.Exec(ctx, sqlDeletePasses, pgx.NamedArgs{"repository": r.Repository, "commit": r.Head, "key": of.Key, "run": of.Run})
	return translateError(err)
}
