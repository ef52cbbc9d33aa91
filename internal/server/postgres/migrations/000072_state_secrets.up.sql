-- Each value is an encrypted list of secret texts that a stack's states hold. A row without a version applies to all of
-- the stack's states. A row without a value says that its version has been searched, and has no secrets of its own.
CREATE TABLE state_secrets (
	id text PRIMARY KEY,
	stack text NOT NULL REFERENCES stacks ON DELETE CASCADE,
	version text UNIQUE REFERENCES state_versions ON DELETE CASCADE,
	value bytea CHECK (substring(value FROM 1 FOR 7) = '\x5345414c454400')
);
CREATE INDEX state_secrets_by_stack ON state_secrets (stack, version);

-- The Explorer's indexer records the secrets of each current state, before their variables can change.
UPDATE explorer_stacks SET inputs = '';
INSERT INTO explorer_queue (stack, backlog) SELECT id, true FROM stacks;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(64, 72, '[]') $$;
