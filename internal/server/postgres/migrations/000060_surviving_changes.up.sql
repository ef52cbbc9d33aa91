-- A rename or a rollback after the backup stores no new content, so the state that it concerns is offered
-- even if the database has that version. changed_at is the time of that event.
ALTER TABLE surviving_states ADD COLUMN changed_at timestamptz;

CREATE OR REPLACE VIEW undecided_states AS
SELECT * FROM surviving_states s
WHERE decided_at IS NULL AND (changed_at IS NOT NULL OR NOT EXISTS (SELECT FROM state_versions WHERE stack = s.owner AND artifact = s.artifact));

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(46, 60, '[]') $$;
