-- The pause after a restore (docs/operations/backup.md#resume).
ALTER TABLE launch_controls
	ADD COLUMN restored    boolean NOT NULL DEFAULT false, -- and not resumed yet
	ADD COLUMN backup_at   timestamptz,
	ADD COLUMN resumed_at  timestamptz,
	ADD COLUMN restore_ids text[] NOT NULL DEFAULT '{}';   -- values of --restore-id that have had their pause

CREATE FUNCTION restore_paused() RETURNS boolean LANGUAGE sql STABLE AS $$
	SELECT EXISTS (SELECT FROM launch_controls WHERE restored)
$$;

CREATE OR REPLACE FUNCTION launch_blocked(organisation text, stack text, phase text) RETURNS boolean LANGUAGE sql STABLE AS $$
	SELECT EXISTS (SELECT FROM launch_controls WHERE pause_runs AND phase = 'plan' OR (pause_applies OR restored) AND phase = 'apply'
		OR organisation = ANY (suspended) OR cardinality(only_stacks) > 0 AND stack <> ALL (only_stacks))
$$;
