-- A list with an input has the values of that variable which the stack's current state holds.
ALTER TABLE state_secrets ADD COLUMN input text, ADD COLUMN withheld boolean NOT NULL DEFAULT false,
	ADD COLUMN source text NOT NULL DEFAULT '';
CREATE INDEX state_secrets_withheld ON state_secrets (stack) WHERE withheld;

DROP TRIGGER explorer_enqueue ON variables;
CREATE TRIGGER explorer_enqueue AFTER INSERT OR UPDATE OF sensitive, value, pull_requests ON variables
	FOR EACH ROW WHEN (NEW.sensitive) EXECUTE FUNCTION explorer_enqueue_variable();

UPDATE explorer_stacks SET inputs = '';
INSERT INTO explorer_queue (stack, backlog) SELECT id, true FROM stacks;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(64, 74, '[]') $$;
