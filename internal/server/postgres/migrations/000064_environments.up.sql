-- Stacks are selected and shown by their environment (docs/reference/selection.md).

-- The stacks of each repository's default branch. It repeats a part of repository_graphs, so that one stack can be looked up.
CREATE TABLE stack_environments (
	repository  text NOT NULL REFERENCES repositories ON DELETE CASCADE,
	key         text NOT NULL,
	environment text NOT NULL,
	position    integer NOT NULL, -- of the environment in the list of assize.yaml, from 1; 0 without a list
	component   text NOT NULL,
	PRIMARY KEY (repository, key)
);

CREATE FUNCTION graph_environments(graph jsonb) RETURNS TABLE (key text, environment text, "position" integer, component text) LANGUAGE sql IMMUTABLE AS $$
	SELECT DISTINCT ON (1) s->>'key', s->>'environment', coalesce((s->>'environment_order')::integer, 0), coalesce(s->>'component', '')
	FROM jsonb_path_query(graph, '$.stacks[*]') s WHERE s->>'environment' <> '' AND s ? 'key'
$$;

INSERT INTO stack_environments SELECT repository, e.* FROM repository_graphs, graph_environments(graph) e;

-- A trigger keeps the table current, because during an upgrade the replicas of an older release store graphs too.
CREATE FUNCTION index_environments() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	DELETE FROM stack_environments WHERE repository = NEW.repository AND key IN (
		SELECT key FROM stack_environments WHERE repository = NEW.repository EXCEPT SELECT key FROM graph_environments(NEW.graph));
	INSERT INTO stack_environments
	SELECT NEW.repository, * FROM graph_environments(NEW.graph) EXCEPT SELECT * FROM stack_environments WHERE repository = NEW.repository
	ON CONFLICT (repository, key) DO UPDATE SET environment = excluded.environment, position = excluded.position, component = excluded.component;
	RETURN NEW;
END $$;

CREATE TRIGGER index_environments AFTER INSERT OR UPDATE OF graph ON repository_graphs FOR EACH ROW EXECUTE FUNCTION index_environments();
CREATE TRIGGER record_pause_members BEFORE INSERT OR UPDATE OF environment OR DELETE ON stack_environments FOR EACH ROW EXECUTE FUNCTION record_pause_members();

-- A tag takes precedence, as it does for policies. A stack that the default branch lacks has the environment of its last rollout.
CREATE FUNCTION environment_of(stack_id text) RETURNS text LANGUAGE sql STABLE AS $$
	SELECT coalesce(
		(SELECT value FROM stack_tags WHERE stack = stack_id AND key = 'environment' AND value <> '' LIMIT 1),
		(SELECT e.environment FROM repository_stacks l JOIN stack_environments e USING (repository, key) WHERE l.stack = stack_id),
		(SELECT record #>> '{rollout,environment}' FROM runs WHERE stack = stack_id AND rollout IS NOT NULL ORDER BY position DESC LIMIT 1))
$$;

CREATE OR REPLACE FUNCTION selected_stacks(selection jsonb) RETURNS TABLE (id text) LANGUAGE sql STABLE AS $$
	SELECT s.id FROM selectable_stacks s
	WHERE s.organisation = selection->>'organisation'
		AND (selection->>'project' IS NULL OR s.project = selection->>'project')
		AND (selection->>'regexp' IS NULL OR s.name ~* (selection->>'regexp') OR s.key ~* (selection->>'regexp'))
		AND (selection->>'environment' IS NULL OR environment_of(s.id) = selection->>'environment')
		AND (selection->'tags' IS NULL OR EXISTS (SELECT FROM (
			SELECT t.stack FROM selectable_tags t, jsonb_array_elements_text(selection->'tags') AS wanted
			WHERE t.organisation = selection->>'organisation'
				AND lower(wanted) IN (lower(t.key), lower(t.key || '=' || t.value), lower(t.key || ':' || t.value), lower(t.key || ': ' || t.value))
			GROUP BY t.stack HAVING count(DISTINCT wanted) = jsonb_array_length(selection->'tags')) matching WHERE matching.stack = s.id))
$$;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(46, 64, '[]') $$;
