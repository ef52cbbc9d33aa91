package postgres

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// sqlAssignExtraction picks a provider whose schema the run still lacks. An attempt trusts only the schemas that the
// server's executor or its own agent pool extracted. A CI job runs user code, so it extracts none. A damaged row counts
// as absent.

const sqlAssignExtraction = `
	WITH missing AS (
		SELECT p.digest FROM run_attempts a JOIN run_providers p USING (run)
		WHERE a.id = @id AND a.queue <> 'actions' AND NOT EXISTS (SELECT FROM provider_schemas s
			WHERE (s.organisation, s.digest) = (p.organisation, p.digest) AND s.queue IN ('', a.queue) AND sha256(s.content) = s.checksum)
		ORDER BY md5(a.id || p.digest) LIMIT 1 -- so that concurrent runs take different ones
	), assigned AS (
		UPDATE run_attempts SET extracts = missing.digest FROM missing WHERE id = @id AND extracts IS NULL RETURNING extracts
	)
	SELECT coalesce((SELECT extracts FROM assigned), extracts, '') FROM run_attempts WHERE id = @id`

// AssignExtraction returns the digest of the one provider whose schema a policy attempt
// must extract, or "" if its run has all schemas.
func (s *Store) AssignExtraction(ctx context.Context, a Attempt) (digest string, err error) {
	err = s.pool.QueryRow(ctx, sqlAssignExtraction, cachedArgs{"id": a.ID}).Scan(&digest)
	return digest, translateError(err)
}

const sqlStoreSchema = `
	INSERT INTO provider_schemas AS s (organisation, digest, queue, content, checksum)
	SELECT organisation, extracts, queue, @content, sha256(@content) FROM run_attempts
	WHERE id = @id AND status = 'running' AND extracts = coalesce(@digest, extracts)
	ON CONFLICT (organisation, digest, queue) DO UPDATE SET created_at = now(),
		content = CASE WHEN s.content <> '' AND sha256(s.content) = s.checksum THEN s.content ELSE excluded.content END,
		checksum = CASE WHEN s.content <> '' AND sha256(s.content) = s.checksum THEN s.checksum ELSE excluded.checksum END`

func notExtracting() error {
	return problem.New(api.Forbidden, "the attempt was not told to extract this provider's schema")
}

// StoreSchema stores the provider schema that an attempt was assigned to extract, unless it is already stored.
func (s *Store) StoreSchema(ctx context.Context, a Attempt, digest string, content []byte) error {
	tag, err := s.pool.Exec(ctx, sqlStoreSchema, pgx.NamedArgs{"id": a.ID, "digest": digest, "content": content})
	if err == nil && tag.RowsAffected() == 0 {
		return notExtracting()
	}
	return translateError(err)
}

// EndExtraction ends an attempt and queues the next attempt of the same phase. If the attempt stored no schema, an
// empty schema is stored, so that the next attempt does not repeat the extraction.
func (s *Store) EndExtraction(ctx context.Context, a Attempt) error {
	_, err := s.inAttempt(ctx, a, func(u *Update, r *Run, _ run.Actor) error {
		tag, err := u.tx.Exec(ctx, sqlStoreSchema, pgx.NamedArgs{"id": a.ID, "digest": nil, "content": []byte{}})
		if err != nil || tag.RowsAffected() == 0 {
			return cmp.Or(err, notExtracting())
		}
		u.endAttempt(r, a)
		return nil
	})
	return err
}

const sqlProviderSchema = `
	SELECT s.content FROM run_attempts a JOIN provider_schemas s USING (organisation)
	WHERE a.id = @id AND s.digest = @digest AND s.queue IN ('', a.queue) AND s.content <> '' AND sha256(s.content) = s.checksum
	ORDER BY s.queue DESC LIMIT 1`

// Schema returns a provider's schema for an attempt, or NotFound.
func (s *Store) Schema(ctx context.Context, a Attempt, digest string) ([]byte, error) {
	found, err := queryRows(ctx, s, sqlProviderSchema, pgx.NamedArgs{"id": a.ID, "digest": digest}, pgx.RowTo[[]byte])
	if err != nil || len(found) == 0 {
		return nil, cmp.Or(err, error(problem.New(api.NotFound, "the provider's schema is not stored")))
	}
	return found[0], nil
}

const sqlExpireSchemas = `
	DELETE FROM provider_schemas s WHERE content = '' AND created_at < now() - interval '1 day'
		OR NOT EXISTS (SELECT FROM run_providers p WHERE (p.organisation, p.digest) = (s.organisation, s.digest))`

// ExpireSchemas deletes the schemas of packages that are gone, and lets failed extractions be tried again.
func (s *Store) ExpireSchemas(ctx context.Context) error {
	_, err := s.pool.Exec(ctx, sqlExpireSchemas)
	return translateError(err)
}
