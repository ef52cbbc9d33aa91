-- Remote runs, their attempts and logs (docs/runs.md).

-- record is a run.Remote. The other columns repeat what queries select by.
CREATE TABLE runs (
	id            text PRIMARY KEY CHECK (id ~ '^run_[0-9a-f]{32}$'),
	position      bigint GENERATED ALWAYS AS IDENTITY,
	organisation  text NOT NULL,
	stack         text NOT NULL,
	operation     text NOT NULL,
	source        text NOT NULL,
	stage         text NOT NULL,
	waiting       boolean NOT NULL, -- for the stack's lock
	accepted      boolean NOT NULL,
	expired       boolean NOT NULL,
	record        jsonb NOT NULL,
	created_at    timestamptz NOT NULL,
	reconsider_at timestamptz, -- when the next override expires
	ended_at      timestamptz,
	CONSTRAINT runs_stack FOREIGN KEY (organisation, stack) REFERENCES stacks (organisation, id) ON DELETE CASCADE
);
CREATE INDEX runs_by_stack ON runs (stack, position);
CREATE INDEX runs_by_organisation ON runs (organisation, position);
CREATE INDEX runs_active ON runs (stack, position) WHERE ended_at IS NULL;
CREATE INDEX runs_retained ON runs (ended_at) WHERE NOT expired;
CREATE UNIQUE INDEX runs_one_apply ON runs (stack) WHERE stage IN ('applying', 'uncertain');

-- An attempt outlives a deleted run until its sandbox is gone. (host, slot) is its capacity lease.
CREATE TABLE run_attempts (
	id               text PRIMARY KEY CHECK (id ~ '^att_[0-9A-Za-z]{22}$'),
	run              text REFERENCES runs ON DELETE SET NULL,
	organisation     text NOT NULL,
	stack            text NOT NULL,
	phase            text NOT NULL CHECK (phase IN ('plan', 'policy', 'apply')),
	status           text NOT NULL DEFAULT 'queued' CHECK (status IN ('queued', 'running', 'ended')),
	canceled         boolean NOT NULL DEFAULT false,
	host             text, -- null before the claim and after cleanup
	slot             integer,
	bootstrap_digest text UNIQUE,
	session_digest   text UNIQUE,
	tool_digest      text UNIQUE,
	log_sequence     bigint NOT NULL DEFAULT 0, -- of the next chunk
	log_digest       text NOT NULL DEFAULT '',  -- of the last chunk
	log_size         bigint NOT NULL,           -- includes earlier attempts
	created_at       timestamptz NOT NULL DEFAULT clock_timestamp(),
	started_at       timestamptz,
	seen_at          timestamptz,
	deadline         timestamptz,
	CONSTRAINT run_attempts_lease UNIQUE (host, slot)
);
CREATE INDEX run_attempts_by_run ON run_attempts (run);
CREATE UNIQUE INDEX run_attempts_active ON run_attempts (run) WHERE status <> 'ended';

-- A live log is encrypted chunks in value. After the run they are merged into artifacts.
CREATE TABLE run_logs (
	id       text PRIMARY KEY,
	run      text NOT NULL REFERENCES runs ON DELETE CASCADE,
	phase    text NOT NULL CHECK (phase IN ('plan', 'apply')),
	start    bigint NOT NULL CHECK (start >= 0),
	finish   bigint NOT NULL CHECK (finish > start),
	value    bytea CHECK (substring(value FOR 7) = '\x5345414c454400'),
	artifact text,
	CONSTRAINT run_logs_content CHECK (num_nonnulls(value, artifact) = 1),
	CONSTRAINT run_logs_order UNIQUE (run, phase, finish)
);
ALTER TABLE run_logs ALTER COLUMN value SET STORAGE EXTERNAL;

CREATE TABLE approval_rules (
	stack text PRIMARY KEY REFERENCES stacks ON DELETE CASCADE,
	rule  jsonb NOT NULL
);

CREATE TABLE launch_controls (
	singleton     boolean PRIMARY KEY CHECK (singleton),
	pause_runs    boolean NOT NULL,
	pause_applies boolean NOT NULL,
	only_stacks   text[] NOT NULL,
	suspended     text[] NOT NULL, -- organisations
	reason        text NOT NULL
);

CREATE FUNCTION launch_blocked(organisation text, stack text, phase text) RETURNS boolean LANGUAGE sql STABLE AS $$
	SELECT EXISTS (SELECT FROM launch_controls WHERE pause_runs AND phase = 'plan' OR pause_applies AND phase = 'apply'
		OR organisation = ANY (suspended) OR cardinality(only_stacks) > 0 AND stack <> ALL (only_stacks))
$$;

-- The first download of a release fixes its checksum.
CREATE TABLE tool_pins (
	release text PRIMARY KEY,
	digest  text NOT NULL
);

CREATE INDEX stacks_sharing_state ON stacks (organisation)
	WHERE settings @> '{"global-remote-state": true}' OR settings @> '{"project-remote-state": true}';

CREATE VIEW stack_modes AS
	SELECT s.id AS stack, coalesce(nullif(s.settings->>'execution-mode', ''), nullif(p.settings->>'default-execution-mode', ''),
		nullif(o.settings->>'default-execution-mode', ''), 'local') AS mode
	FROM stacks s JOIN projects p ON p.id = s.project JOIN organisations o ON o.id = s.organisation;

-- Until now clients executed every stack, whatever its mode. Keep it so, and keep what was set.
CREATE TABLE execution_mode_changes (
	stack      text PRIMARY KEY REFERENCES stacks ON DELETE CASCADE,
	mode       text NOT NULL,
	agent_pool text,
	logged     boolean NOT NULL DEFAULT false
);
INSERT INTO execution_mode_changes (stack, mode, agent_pool)
	SELECT s.id, m.mode, s.settings->>'agent-pool-id' FROM stacks s JOIN stack_modes m ON m.stack = s.id WHERE m.mode <> 'local';
UPDATE stacks SET settings = settings - 'agent-pool-id' || '{"execution-mode": "local"}'
	WHERE id IN (SELECT stack FROM execution_mode_changes);
