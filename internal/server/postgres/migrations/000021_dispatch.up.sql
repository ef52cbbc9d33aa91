-- The GitHub Actions executor (docs/github-actions.md).

-- A dispatch outlives a disconnected repository, so that it can fail its attempts.
CREATE TABLE dispatches (
	id           text PRIMARY KEY,
	repository   text NOT NULL,
	commit       text NOT NULL,
	mode         text NOT NULL CHECK (mode IN ('plan', 'apply', 'drift')),
	wave         integer NOT NULL,
	environment  text NOT NULL,
	ref          text NOT NULL DEFAULT '',
	sent         boolean NOT NULL DEFAULT false,
	workflow_run bigint,
	created_at   timestamptz NOT NULL DEFAULT now(),
	due_at       timestamptz NOT NULL DEFAULT now(),
	CONSTRAINT dispatches_workflow_run UNIQUE (repository, workflow_run)
);
CREATE INDEX dispatches_by_age ON dispatches (created_at);

ALTER TABLE run_attempts
	ADD COLUMN dispatch text REFERENCES dispatches ON DELETE SET NULL,
	ADD COLUMN check_run text; -- of the job that claimed it
CREATE INDEX run_attempts_by_dispatch ON run_attempts (dispatch) WHERE dispatch IS NOT NULL;

CREATE TABLE used_job_tokens (
	id      text PRIMARY KEY,
	used_at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX used_job_tokens_by_age ON used_job_tokens (used_at);
