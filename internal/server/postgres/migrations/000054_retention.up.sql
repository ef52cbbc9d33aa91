-- A deleted version keeps its row, which the next one refers to.
ALTER TABLE state_versions ADD COLUMN deleted_at timestamptz;

CREATE OR REPLACE VIEW state_history AS
	SELECT id, stack, status, serial, lineage, md5, forced, intermediate, coalesce(copy_of, '') AS copy_of, lock, created_at,
		writer_kind, writer_id, writer_name, writer_organisation, coalesce(finalized_at, created_at) AS finalized_at,
		coalesce(sequence, 0) AS sequence, coalesce(artifact, '') AS artifact, coalesce(size, 0) AS size,
		coalesce(details, '') AS details, coalesce(json, '') AS json, outputs, resources, format, tool, encrypted
	FROM state_versions WHERE deleted_at IS NULL;

-- The versions that a complete one has replaced, and that no unfinished run needs.
CREATE VIEW replaced_states AS
	SELECT v.id, v.stack, next.finalized_at AS replaced_at FROM state_versions v,
		LATERAL (SELECT finalized_at FROM state_versions WHERE stack = v.stack AND sequence > v.sequence AND NOT intermediate ORDER BY sequence LIMIT 1) next
	WHERE v.deleted_at IS NULL
		AND NOT EXISTS (SELECT FROM runs WHERE stack = v.stack AND ended_at IS NULL AND v.id IN (record #>> '{before,id}', record #>> '{after,id}'));

CREATE OR REPLACE FUNCTION state_append_only() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
	later text[] := ARRAY['status', 'finalized_at', 'sequence', 'previous', 'artifact', 'size', 'details', 'json',
		'outputs', 'resources', 'format', 'tool', 'encrypted', 'previous_serial', 'previous_lineage'];
BEGIN
	IF TG_OP = 'DELETE' AND NOT EXISTS (SELECT FROM stacks WHERE id = OLD.stack) THEN
		RETURN OLD;
	ELSIF TG_OP = 'UPDATE' AND OLD.status = 'pending' AND to_jsonb(NEW) - later = to_jsonb(OLD) - later THEN
		RETURN NEW;
	ELSIF TG_OP = 'UPDATE' AND OLD.status = 'finalized' AND OLD.json IS NULL
		AND to_jsonb(NEW) - ARRAY['json', 'previous'] = to_jsonb(OLD) - ARRAY['json', 'previous'] THEN
		RETURN NEW; -- it may come after the state
	ELSIF TG_OP = 'UPDATE' AND to_jsonb(NEW) - ARRAY['deleted_at', 'previous'] = to_jsonb(OLD) - ARRAY['deleted_at', 'previous']
		AND EXISTS (SELECT FROM replaced_states WHERE id = OLD.id) THEN
		RETURN NEW;
	END IF;
	RAISE EXCEPTION 'a version of a state is append-only: no % of it', TG_OP USING ERRCODE = 'insufficient_privilege';
END $$;

-- The schemas whose servers work with this one. The last migration of each release restates it.
CREATE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(46, 54, '[]') $$;
