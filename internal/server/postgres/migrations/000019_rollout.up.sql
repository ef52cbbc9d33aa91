-- Rollouts of connected repositories (docs/pull-requests.md).

-- A subject is what one replica reconciles at a time: a pull request, a merge group, the
-- drift schedule, or with the empty name the repository itself.
CREATE TABLE rollout_subjects (
	repository   text NOT NULL REFERENCES repositories ON DELETE CASCADE,
	name         text NOT NULL,
	record       jsonb NOT NULL DEFAULT '{}',
	rollout      text NOT NULL DEFAULT '', -- the current one
	commands     jsonb NOT NULL DEFAULT '[]',
	hinted       boolean NOT NULL DEFAULT true, -- the forge must be read again
	due_at       timestamptz DEFAULT now(),
	lease        text,
	leased_until timestamptz,
	failures     integer NOT NULL DEFAULT 0,
	error        text NOT NULL DEFAULT '',
	PRIMARY KEY (repository, name)
);
CREATE INDEX rollout_subjects_due ON rollout_subjects (coalesce(leased_until, due_at));
CREATE INDEX rollout_subjects_rollout ON rollout_subjects (rollout);

-- record and members are a rollout.Remote.
CREATE TABLE rollouts (
	id         text PRIMARY KEY,
	number     bigint GENERATED ALWAYS AS IDENTITY,
	repository text NOT NULL REFERENCES repositories ON DELETE CASCADE,
	record     jsonb NOT NULL,
	members    jsonb NOT NULL,
	touches    text[] NOT NULL, -- of an unfinished pull request: stack keys, and keys with resource addresses
	updated_at timestamptz NOT NULL
);
CREATE INDEX rollouts_by_repository ON rollouts (repository, number);
CREATE INDEX rollouts_open ON rollouts (repository) WHERE touches <> '{}';

CREATE FUNCTION rollout_release() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	DELETE FROM artifact_references WHERE holder = OLD.id;
	RETURN NULL;
END $$;
CREATE TRIGGER rollout_release AFTER DELETE ON rollouts FOR EACH ROW EXECUTE FUNCTION rollout_release();

ALTER TABLE runs ADD COLUMN rollout text GENERATED ALWAYS AS (record #>> '{rollout,id}') STORED;
CREATE INDEX runs_by_rollout ON runs (rollout) WHERE rollout IS NOT NULL;

CREATE TABLE repository_stacks (
	repository text NOT NULL REFERENCES repositories ON DELETE CASCADE,
	key        text NOT NULL,
	stack      text NOT NULL UNIQUE REFERENCES stacks ON DELETE CASCADE,
	locked_by  integer NOT NULL DEFAULT 0,     -- pull request
	applied    boolean NOT NULL DEFAULT false, -- the holder has released an apply
	unlocks    integer NOT NULL DEFAULT 0,     -- plans from before an unlock are stale
	drifted    boolean NOT NULL DEFAULT false,
	PRIMARY KEY (repository, key)
);

CREATE TABLE commit_graphs (
	repository text NOT NULL REFERENCES repositories ON DELETE CASCADE,
	commit     text NOT NULL,
	graph      json NOT NULL,
	created_at timestamptz NOT NULL DEFAULT now(),
	PRIMARY KEY (repository, commit)
);

CREATE TABLE repository_graphs (
	repository text PRIMARY KEY REFERENCES repositories ON DELETE CASCADE,
	commit     text NOT NULL,
	graph      jsonb NOT NULL
);

-- By commit, so that planning again does not clear a failure.
CREATE TABLE named_checks (
	repository text NOT NULL REFERENCES repositories ON DELETE CASCADE,
	commit     text NOT NULL,
	key        text NOT NULL,
	name       text NOT NULL,
	status     text NOT NULL CHECK (status IN ('pass', 'warn', 'fail')),
	summary    text NOT NULL,
	url        text NOT NULL,
	PRIMARY KEY (repository, commit, key, name)
);
