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
	Artifact string // "" while the package is only in the cache of the server's executor
}

// sqlFindProvider finds the organisation's stored copy of a provider package. Its row lock keeps the artifact
// referenced until the caller's new reference commits.
const sqlFindProvider = `
	SELECT artifact FROM run_providers WHERE organisation = @organisation AND digest = @digest AND artifact IS NOT NULL LIMIT 1 FOR KEY SHARE`

const sqlCountProviders = `
	SELECT count(*), count(*) FILTER (WHERE digest = @digest) > 0 FROM run_providers WHERE run = @run`

const sqlUseProvider = `
	INSERT INTO run_providers (run, organisation, digest, artifact) VALUES (@run, @organisation, @digest, nullif(@artifact, ''))`

// UseProvider retains a provider package for an attempt's run. It prefers the organisation's stored copy to p.Artifact,
// and returns NotFound if there is neither.
func (s *Store) UseProvider(ctx context.Context, a Attempt, p ProviderPackage) error {
	return s.addRunProvider(ctx, a, p, false)
}

// UseCachedProvider is [Store.UseProvider] for a package that the server's executor has, and that
// need not be stored yet. [Store.UnstoredProviders] lists the package until it is stored.
func (s *Store) UseCachedProvider(ctx context.Context, a Attempt, digest string) error {
	return s.addRunProvider(ctx, a, ProviderPackage{Digest: digest}, true)
}

func (s *Store) addRunProvider(ctx context.Context, a Attempt, p ProviderPackage, cached bool) error {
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
		if artifact != "" {
			u.addReference(a.Run, KindProvider, a.Organisation, artifact)
		} else if !cached {
			return problem.New(api.NotFound, "the provider package is not stored")
		}
		args["artifact"] = artifact
		u.tx.queueStatement(sqlUseProvider, args)
		return nil
	})
	return err
}

const sqlAttemptProviders = `
	SELECT digest, coalesce(artifact, '') FROM run_providers WHERE run = @run
	UNION SELECT digest, coalesce(artifact, '') FROM run_providers WHERE @plan AND run = (
		SELECT id FROM (SELECT id, position FROM runs WHERE stack = @stack ORDER BY position DESC LIMIT 20) recent
		WHERE EXISTS (SELECT FROM run_providers WHERE run = recent.id) ORDER BY position DESC LIMIT 1)`

// AttemptProviders returns the provider packages of an attempt's run. A plan attempt has not selected its packages yet,
// so it also gets the packages that the stack used last.
func (s *Store) AttemptProviders(ctx context.Context, a Attempt) ([]ProviderPackage, error) {
	return queryRows(ctx, s, sqlAttemptProviders, pgx.NamedArgs{"run": a.Run, "stack": a.Stack, "plan": a.Phase == run.PhasePlan}, pgx.RowToStructByPos[ProviderPackage])
}

// An UnstoredProvider is a package that a run uses, and that is only in the cache of the server's executor.
type UnstoredProvider struct {
	Run, Stack, Organisation, Digest string
}

const sqlUnstoredProviders = `
	SELECT p.run, r.stack, p.organisation, p.digest FROM run_providers p JOIN runs r ON r.id = p.run WHERE p.artifact IS NULL`

// UnstoredProviders returns the packages from [Store.UseCachedProvider] that have no artifact yet.
func (s *Store) UnstoredProviders(ctx context.Context) ([]UnstoredProvider, error) {
	return queryRows(ctx, s, sqlUnstoredProviders, nil, pgx.RowToStructByPos[UnstoredProvider])
}

const sqlLockUnstoredProvider = `
	SELECT EXISTS (SELECT FROM run_providers WHERE run = @run AND digest = @digest AND artifact IS NULL FOR UPDATE)`

const sqlAttachProvider = `
	UPDATE run_providers SET artifact = @artifact WHERE run = @run AND digest = @digest`

// AttachProvider records the stored artifact of a provider package that a run uses. It prefers the organisation's
// stored copy to artifact, which may be "". done is false if the run still needs an artifact.
func (s *Store) AttachProvider(ctx context.Context, p UnstoredProvider, artifact string) (done bool, err error) {
	err = s.UpdateStack(ctx, p.Stack, func(u *Update) error {
		args := pgx.NamedArgs{"run": p.Run, "organisation": p.Organisation, "digest": p.Digest}
		var unstored bool
		if err := u.tx.QueryRow(ctx, sqlLockUnstoredProvider, args).Scan(&unstored); err != nil {
			return err
		}
		chosen := artifact
		if err := u.tx.QueryRow(ctx, sqlFindProvider, args).Scan(&chosen); err != nil && !errors.Is(err, pgx.ErrNoRows) {
			return err
		}
		done = !unstored || chosen != ""
		if unstored && chosen != "" {
			args["artifact"] = chosen
			u.addReference(p.Run, KindProvider, p.Organisation, chosen)
			u.tx.queueStatement(sqlAttachProvider, args)
		}
		return nil
	})
	return done, err
}
