-- A branch's next pass turns the unapplied skips of its merged pull requests into holds.
UPDATE rollout_subjects SET hinted = true, due_at = least(due_at, now())
WHERE split_part(name, '/', 1) = 'push' AND record->'push'->'pending' IS NOT NULL;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(64, 73, '[]') $$;
