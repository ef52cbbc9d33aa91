-- The changes of a deleted stack stay in the Explorer. Roles on the stack are deleted with it,
-- so those on its last project and on its organisation decide who sees them.
CREATE TABLE explorer_deleted_stacks (
	stack        text PRIMARY KEY,
	organisation text NOT NULL REFERENCES organisations ON DELETE CASCADE,
	project      text NOT NULL, -- may be deleted too
	name         text NOT NULL,
	key          text NOT NULL  -- in its repository, or ''
);
CREATE INDEX explorer_deleted_stacks_by_project ON explorer_deleted_stacks (organisation, project);

ALTER TABLE explorer_events DROP CONSTRAINT explorer_events_stack_fkey;

-- An organisation's deletion removes its stacks and these rows, and so all of its events.
CREATE FUNCTION explorer_delete_events() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	DELETE FROM explorer_events WHERE stack = OLD.stack
		AND (changes = 0 OR NOT EXISTS (SELECT FROM explorer_deleted_stacks WHERE stack = OLD.stack));
	RETURN NULL;
END $$;
CREATE TRIGGER explorer_delete_events AFTER DELETE ON explorer_stacks FOR EACH ROW EXECUTE FUNCTION explorer_delete_events();
CREATE TRIGGER explorer_delete_events AFTER DELETE ON explorer_deleted_stacks FOR EACH ROW EXECUTE FUNCTION explorer_delete_events();

-- The state versions that came from another backend.
CREATE TABLE state_imports (
	stack   text NOT NULL REFERENCES stacks ON DELETE CASCADE,
	version text NOT NULL,
	PRIMARY KEY (stack, version)
);
INSERT INTO state_imports SELECT DISTINCT v.stack, v.id FROM audit_entries a JOIN state_versions v ON v.id = a.detail->>'became'
	WHERE a.action = 'state:import';

UPDATE explorer_changes SET action = CASE action WHEN 'destroy' THEN 'forget' ELSE 'import' END
	WHERE event IN (SELECT version FROM state_imports UNION ALL SELECT id FROM state_versions WHERE copy_of IS NOT NULL);
