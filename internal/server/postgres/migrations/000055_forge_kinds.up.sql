-- The server knows the kinds, so a new one needs no migration.
ALTER TABLE forge_connections DROP CONSTRAINT forge_connections_kind_check,
	ADD CONSTRAINT forge_connections_kind_check CHECK (kind ~ '^[a-z]{1,20}$');

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(46, 55, '[]') $$;
