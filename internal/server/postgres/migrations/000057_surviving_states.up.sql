-- States that the artifact store has and a restored database lacks (docs/operations/backup.md#surviving-states).
CREATE TABLE surviving_states (
	id                text PRIMARY KEY CHECK (id ~ '^sur_[0-9A-Za-z]{22}$'),
	owner             text NOT NULL, -- ID of the stack that wrote it, which the database may lack too
	artifact          text NOT NULL CHECK (artifact ~ '^sha256:[0-9a-f]{64}$'),
	organisation      text NOT NULL, -- this ID and the two names are empty if the owner is unknown
	organisation_name text NOT NULL,
	stack_name        text NOT NULL,
	renamed           boolean NOT NULL, -- the owner got stack_name after the backup
	readable          boolean NOT NULL,
	serial            bigint NOT NULL,
	lineage           text NOT NULL,
	resources         integer NOT NULL,
	written_at        timestamptz NOT NULL,
	decided_at        timestamptz,
	UNIQUE (owner, artifact)
);
CREATE INDEX surviving_states_undecided ON surviving_states (owner) WHERE decided_at IS NULL;
CREATE INDEX surviving_states_named ON surviving_states (lower(stack_name)) WHERE decided_at IS NULL;

-- The search can find an upload that is about to become a version.
CREATE VIEW undecided_states AS
SELECT * FROM surviving_states s
WHERE decided_at IS NULL AND NOT EXISTS (SELECT FROM state_versions WHERE stack = s.owner AND artifact = s.artifact);

-- A state holds its owner and, if that stack or its rename is lost, the stack that takes its name.
CREATE VIEW state_holds AS
SELECT u.id AS state, s.id AS stack FROM undecided_states u JOIN stacks s ON s.id = u.owner
UNION ALL
SELECT u.id, s.id FROM undecided_states u JOIN stacks s ON lower(s.name) = lower(u.stack_name) JOIN organisations o ON o.id = s.organisation
WHERE (o.id = u.organisation OR o.name = u.organisation_name) AND (u.renamed OR NOT EXISTS (SELECT FROM stacks WHERE id = u.owner));

-- Every lock and claim asks. PL/pgSQL keeps its plans, and the first test usually ends it.
CREATE FUNCTION stack_held(stack_id text) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
	IF NOT EXISTS (SELECT FROM surviving_states WHERE decided_at IS NULL) THEN
		RETURN false;
	END IF;
	RETURN EXISTS (SELECT FROM state_holds WHERE stack = stack_id);
END $$;

CREATE OR REPLACE FUNCTION launch_blocked(organisation text, stack text, phase text) RETURNS boolean LANGUAGE sql STABLE AS $$
	SELECT stack_held(stack) OR EXISTS (SELECT FROM launch_controls WHERE pause_runs AND phase = 'plan' OR (pause_applies OR restored) AND phase = 'apply'
		OR organisation = ANY (suspended) OR cardinality(only_stacks) > 0 AND stack <> ALL (only_stacks))
$$;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(46, 57, '[]') $$;
