-- One selection of stacks for lists, searches and pauses (docs/reference/selection.md).

-- The changes of a deleted stack are still found by its tags.
ALTER TABLE explorer_deleted_stacks ADD COLUMN tags jsonb NOT NULL DEFAULT '{}';

CREATE VIEW selectable_stacks AS
SELECT id, organisation, project, name, (SELECT key FROM repository_stacks WHERE stack = s.id) AS key FROM stacks s
UNION ALL SELECT stack, organisation, project, name, key FROM explorer_deleted_stacks;

CREATE VIEW selectable_tags AS
SELECT organisation, stack, key, value FROM stack_tags
UNION ALL SELECT d.organisation, d.stack, t.key, t.value FROM explorer_deleted_stacks d, jsonb_each_text(d.tags) t;

-- The planner inlines this function, so it can test one stack without reading the others. The result includes deleted stacks.
CREATE FUNCTION selected_stacks(selection jsonb) RETURNS TABLE (id text) LANGUAGE sql STABLE AS $$
	SELECT s.id FROM selectable_stacks s
	WHERE s.organisation = selection->>'organisation'
		AND (selection->>'project' IS NULL OR s.project = selection->>'project')
		AND (selection->>'regexp' IS NULL OR s.name ~* (selection->>'regexp') OR s.key ~* (selection->>'regexp'))
		AND (selection->'tags' IS NULL OR EXISTS (SELECT FROM (
			SELECT t.stack FROM selectable_tags t, jsonb_array_elements_text(selection->'tags') AS wanted
			WHERE t.organisation = selection->>'organisation'
				AND lower(wanted) IN (lower(t.key), lower(t.key || '=' || t.value), lower(t.key || ':' || t.value), lower(t.key || ': ' || t.value))
			GROUP BY t.stack HAVING count(DISTINCT wanted) = jsonb_array_length(selection->'tags')) matching WHERE matching.stack = s.id))
$$;

ALTER TABLE pauses ADD COLUMN selection jsonb;

CREATE OR REPLACE VIEW all_pauses AS
SELECT * FROM pauses WHERE id > ''
UNION ALL SELECT 'default', pause_runs, pause_applies, only_stacks, suspended, reason, set_by, set_at, NULL FROM launch_controls
	WHERE singleton AND (pause_runs OR pause_applies OR only_stacks <> '{}' OR suspended <> '{}')
UNION ALL SELECT 'restore', false, true, '{}', '{}', 'restored from a backup', '', NULL, NULL FROM launch_controls WHERE singleton AND restored;

-- A commit can give a directory or its state to another stack of the server, so a pause follows the key and the state's address too.
CREATE FUNCTION stack_identities(stack_id text) RETURNS TABLE (identity text) LANGUAGE sql STABLE AS $$
	SELECT stack_id
	UNION ALL SELECT repository || '//' || key FROM repository_stacks WHERE stack = stack_id
	UNION ALL SELECT repository || ' ' || encode(sha256(convert_to(state::text, 'UTF8')), 'hex') FROM repository_stacks WHERE stack = stack_id AND state IS NOT NULL
$$;

-- The identities of the stacks that a pause has selected so far. They stay paused even if they no longer match.
CREATE TABLE pause_members (
	pause    text NOT NULL REFERENCES pauses ON DELETE CASCADE,
	identity text NOT NULL,
	PRIMARY KEY (pause, identity)
);

-- Runs before each edit that could take a stack out of a selection. Only the first edit of a transaction records the
-- members, because later edits would see stacks that match only halfway through the transaction.
CREATE FUNCTION record_pause_members() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
	pause_id text;
	chosen jsonb;
BEGIN
	IF current_setting('assize.pause_members_recorded', true) IS DISTINCT FROM 'on' THEN
		PERFORM set_config('assize.pause_members_recorded', 'on', true);
		FOR pause_id, chosen IN SELECT id, selection FROM pauses WHERE selection IS NOT NULL ORDER BY id FOR KEY SHARE LOOP
			INSERT INTO pause_members SELECT pause_id, i.identity FROM selected_stacks(chosen) s JOIN stacks USING (id), stack_identities(s.id) i
			EXCEPT SELECT pause, identity FROM pause_members WHERE pause = pause_id
			ORDER BY 2 ON CONFLICT DO NOTHING;
		END LOOP;
	END IF;
	RETURN coalesce(NEW, OLD);
END $$;

CREATE TRIGGER record_pause_members BEFORE UPDATE OF name, project ON stacks FOR EACH ROW
	WHEN (NEW.name <> OLD.name OR NEW.project <> OLD.project) EXECUTE FUNCTION record_pause_members();
CREATE TRIGGER record_deleted_pause_members BEFORE DELETE ON stacks FOR EACH ROW EXECUTE FUNCTION record_pause_members();
CREATE TRIGGER record_pause_members BEFORE INSERT OR UPDATE OR DELETE ON tagged FOR EACH ROW EXECUTE FUNCTION record_pause_members();
CREATE TRIGGER record_pause_members BEFORE DELETE ON tags FOR EACH ROW EXECUTE FUNCTION record_pause_members();
CREATE TRIGGER record_pause_members BEFORE INSERT OR UPDATE OF key, state OR DELETE ON repository_stacks FOR EACH ROW EXECUTE FUNCTION record_pause_members();

CREATE FUNCTION pause_covers(pause_id text, chosen jsonb, stack_id text) RETURNS boolean LANGUAGE plpgsql STABLE STRICT AS $$
BEGIN
	RETURN EXISTS (SELECT FROM pause_members WHERE pause = pause_id AND identity = ANY (array(SELECT * FROM stack_identities(stack_id))))
		OR EXISTS (SELECT FROM selected_stacks(chosen) WHERE id = stack_id);
END $$;

CREATE OR REPLACE FUNCTION blocking_pauses(organisation text, stack text, phase text) RETURNS SETOF all_pauses LANGUAGE sql STABLE AS $$
	SELECT * FROM all_pauses WHERE (pause_runs AND phase = 'plan' OR pause_applies AND phase = 'apply'
			OR organisation = ANY (suspended) OR cardinality(only_stacks) > 0 AND stack <> ALL (only_stacks))
		AND (selection IS NULL OR pause_covers(id, selection, stack))
$$;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(46, 62, '[]') $$;
