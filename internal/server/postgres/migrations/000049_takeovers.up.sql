-- Which repositories may use a stack (docs/guides/forges.md#existing-stacks).
CREATE TABLE takeovers (
	stack      text NOT NULL REFERENCES stacks ON DELETE CASCADE,
	origin     text NOT NULL,
	repository text REFERENCES repositories ON DELETE SET NULL,
	key        text NOT NULL, -- that asked for the stack
	status     text NOT NULL CHECK (status IN ('requested', 'allowed', 'created')),
	PRIMARY KEY (stack, origin)
);
CREATE INDEX takeovers_by_repository ON takeovers (repository, status);

-- Identifies a repository across renames and reconnections.
CREATE FUNCTION repository_origin(repository text) RETURNS text LANGUAGE sql STABLE AS $$
	SELECT c.url || '#' || r.remote_id FROM repositories r JOIN forge_connections c ON c.id = r.connection WHERE r.id = repository
$$;

INSERT INTO takeovers SELECT stack, repository_origin(repository), repository, key, 'allowed' FROM repository_stacks;

INSERT INTO takeovers SELECT DISTINCT u.stack, repository_origin(p.id), p.id, '', 'created'
FROM unlinked_stacks u JOIN runs r ON r.stack = u.stack AND r.rollout IS NOT NULL JOIN repositories p ON p.id = r.record #>> '{request,repository}'
ON CONFLICT DO NOTHING;
