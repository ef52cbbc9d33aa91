-- Artifact references and garbage collection without session locks (docs/database.md#artifact-references).

CREATE TABLE artifact_references (
	holder       text NOT NULL CHECK (holder <> ''), -- ID of the run, policy version or other user of the artifact
	kind         text NOT NULL CHECK (kind ~ '^[a-z][a-z0-9_]{0,31}$'),
	owner        text NOT NULL,
	scope        text CHECK (coalesce(scope, owner) ~ '^(stk|org)_'), -- whose deletion ends the reference; NULL for the owner
	digest       text NOT NULL CHECK (digest ~ '^sha256:[0-9a-f]{64}$'),
	stack        text GENERATED ALWAYS AS (CASE WHEN starts_with(coalesce(scope, owner), 'stk_') THEN coalesce(scope, owner) END) STORED
		REFERENCES stacks ON DELETE CASCADE,
	organisation text GENERATED ALWAYS AS (CASE WHEN starts_with(coalesce(scope, owner), 'org_') THEN coalesce(scope, owner) END) STORED
		REFERENCES organisations ON DELETE CASCADE,
	PRIMARY KEY (holder, kind, owner, digest)
);
CREATE INDEX artifact_references_artifact ON artifact_references (owner, kind, digest);
CREATE INDEX artifact_references_stack ON artifact_references (stack) WHERE stack IS NOT NULL;
CREATE INDEX artifact_references_organisation ON artifact_references (organisation) WHERE organisation IS NOT NULL;

-- Queue of artifacts that lost a reference, so that retention need not list the bucket.
CREATE TABLE artifact_releases (
	id     bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
	kind   text NOT NULL,
	owner  text NOT NULL,
	digest text NOT NULL
);

CREATE FUNCTION artifact_release() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	INSERT INTO artifact_releases (kind, owner, digest) VALUES (OLD.kind, OLD.owner, OLD.digest);
	RETURN NULL;
END $$;
CREATE TRIGGER artifact_release AFTER DELETE ON artifact_references FOR EACH ROW EXECUTE FUNCTION artifact_release();

-- At most one process sweeps, rotates keys or takes a backup.
CREATE TABLE maintenance_lease (
	single     boolean PRIMARY KEY DEFAULT true CHECK (single),
	holder     text NOT NULL,
	expires_at timestamptz NOT NULL
);

-- Written before an artifact is deleted, and read after one is uploaded.
CREATE TABLE artifact_deletions (
	kind      text NOT NULL,
	owner     text NOT NULL,
	digest    text NOT NULL,
	holder    text, -- of the maintenance lease; NULL once the deletion has finished
	marked_at timestamptz NOT NULL,
	PRIMARY KEY (kind, owner, digest)
);

-- Tells apart processes that share a token (docs/state.md#shared-tokens).
ALTER TABLE state_locks ADD COLUMN session text NOT NULL DEFAULT '';

-- Recently broken locks, whose holders may still be running.
CREATE TABLE state_broken_locks (
	stack     text NOT NULL REFERENCES stacks ON DELETE CASCADE,
	id        text NOT NULL,
	holder_id text NOT NULL,
	session   text NOT NULL,
	serial    bigint NOT NULL, -- current when the lock was broken; -1 without a state
	broken_at timestamptz NOT NULL,
	PRIMARY KEY (stack, id)
);

-- Expiring locks that exclude everyone but the holder (docs/state.md#reservations).
CREATE TABLE stack_reservations (
	stack               text PRIMARY KEY REFERENCES stacks ON DELETE CASCADE,
	id                  text NOT NULL,
	holder_kind         text NOT NULL,
	holder_id           text NOT NULL CHECK (holder_id <> ''),
	holder_name         text NOT NULL,
	holder_organisation text NOT NULL,
	reason              text NOT NULL,
	created_at          timestamptz NOT NULL,
	expires_at          timestamptz NOT NULL
);

-- Lets one UPDATE both advance a chain and return the digest that it replaced.
ALTER TABLE audit_heads ADD COLUMN previous text;

-- Matches state_history.sequence, so that finding the current version does not read them all.
CREATE INDEX state_versions_current ON state_versions (stack, coalesce(sequence, 0)) WHERE coalesce(sequence, 0) > 0;

-- The same checks without {64}, which is slow to match on every state write. Existing rows have passed them.
ALTER TABLE audit_entries DROP CONSTRAINT audit_entries_digest_check,
	ADD CONSTRAINT audit_entries_digest_check CHECK (length(digest) = 71 AND digest ~ '^sha256:[0-9a-f]+$') NOT VALID;
ALTER TABLE state_uploads DROP CONSTRAINT state_uploads_digest_check,
	ADD CONSTRAINT state_uploads_digest_check CHECK (length(digest) = 71 AND digest ~ '^sha256:[0-9a-f]+$') NOT VALID;
ALTER TABLE state_versions DROP CONSTRAINT state_versions_artifact_check,
	ADD CONSTRAINT state_versions_artifact_check CHECK (length(artifact) = 71 AND artifact ~ '^sha256:[0-9a-f]+$') NOT VALID;
