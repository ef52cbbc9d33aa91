package postgres

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A ProviderPackage is a stored provider.
type ProviderPackage struct {
	Digest   string // of the unpacked files
	Artifact string
}

// The row lock keeps the artifact referenced until the new reference commits.
const sqlFindProvider = `
	SELECT artifact FROM run_providers WHERE organisation = @organisation AND digest = @digest LIMIT 1 FOR KEY SHARE`

const sqlCountProviders = `
	SELECT count(*), count(*) FILTER (WHERE digest = @digest) > 0 FROM run_providers WHERE run = @run`

const sqlUseProvider = `
	INSERT INTO run_providers (run, organisation, digest, artifact) VALUES (@run, @organisation, @digest, @artifact)`

// UseProvider retains a package for an attempt's run. It prefers the organisation's
// stored copy to p.Artifact, and returns NotFound if there is neither.
func (s *Store) UseProvider(ctx context.Context, a Attempt, p ProviderPackage) error {
	_, err := s.inAttempt(ctx, a, func(u *Update, _ *Run, _ run.Actor) error {
		args := pgx.NamedArgs{"run": a.Run, "organisation": a.Organisation, "digest": p.Digest}
		count, used, artifact := 0, false, p.Artifact
		if err := u.tx.QueryRow(ctx, sqlCountProviders, args).Scan(&count, &used); err != nil || used {
			return err
		}
		if count >= attempt.ProvidersMax {
			return problem.New(api.TooLarge, "a run can use at most %d providers", attempt.ProvidersMax).WithHint("split the stack")
		}
		if err := u.tx.QueryRow(ctx, sqlFindProvider, args).Scan(&artifact); err != nil && !errors.Is(err, pgx.ErrNoRows) {
			return err
		}
		if artifact == "" {
			return problem.New(api.NotFound, "the provider package is not stored")
		}
		args["artifact"] = artifact
		u.addReference(a.Run, KindProvider, a.Organisation, artifact)
		u.tx.queueStatement(sqlUseProvider, args)
		return nil
	})
	return err
}

const sqlAttemptProviders = `
	SELECT digest, artifact FROM run_providers WHERE run = @run
	UNION SELECT digest, artifact FROM run_providers WHERE @plan AND run = (
		SELECT id FROM (SELECT id, position FROM runs WHERE stack = @stack ORDER BY position DESC LIMIT 20) recent
		WHERE EXISTS (SELECT FROM run_providers WHERE run = recent.id) ORDER BY position DESC LIMIT 1)`

// AttemptProviders returns the packages of an attempt's run. A plan has yet to select
// its own, and also gets those that the stack used last.
func (s *Store) AttemptProviders(ctx context.Context, a Attempt) ([]ProviderPackage, error) {
	return queryRows(ctx, s, sqlAttemptProviders, pgx.NamedArgs{"run": a.Run, "stack": a.Stack, "plan": a.Phase == run.PhasePlan}, pgx.RowToStructByPos[ProviderPackage])
}
