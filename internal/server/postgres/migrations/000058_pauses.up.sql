-- Pauses that end separately (docs/guides/runs.md#launch-controls).
CREATE TABLE pauses (
	id            text PRIMARY KEY CHECK (id ~ '^pau_[0-9A-Za-z]{22}$'),
	pause_runs    boolean NOT NULL,
	pause_applies boolean NOT NULL,
	only_stacks   text[] NOT NULL,
	suspended     text[] NOT NULL, -- organisations
	reason        text NOT NULL,
	set_by        text NOT NULL,   -- a user's name
	set_at        timestamptz NOT NULL
);

ALTER TABLE launch_controls ADD COLUMN set_by text NOT NULL DEFAULT '', ADD COLUMN set_at timestamptz;

-- Clients and replicas of earlier releases write their one pause to launch_controls.
-- The conditions on the keys keep serializable transactions from locking whole tables.
CREATE VIEW all_pauses AS
SELECT * FROM pauses WHERE id > ''
UNION ALL SELECT 'default', pause_runs, pause_applies, only_stacks, suspended, reason, set_by, set_at FROM launch_controls
	WHERE singleton AND (pause_runs OR pause_applies OR only_stacks <> '{}' OR suspended <> '{}')
UNION ALL SELECT 'restore', false, true, '{}', '{}', 'restored from a backup', '', NULL FROM launch_controls WHERE singleton AND restored;

CREATE FUNCTION blocking_pauses(organisation text, stack text, phase text) RETURNS SETOF all_pauses LANGUAGE sql STABLE AS $$
	SELECT * FROM all_pauses WHERE pause_runs AND phase = 'plan' OR pause_applies AND phase = 'apply'
		OR organisation = ANY (suspended) OR cardinality(only_stacks) > 0 AND stack <> ALL (only_stacks)
$$;

CREATE OR REPLACE FUNCTION launch_blocked(organisation text, stack text, phase text) RETURNS boolean LANGUAGE plpgsql STABLE AS $$
BEGIN
	RETURN stack_held(stack) OR EXISTS (SELECT FROM blocking_pauses(organisation, stack, phase));
END $$;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(46, 58, '[]') $$;
