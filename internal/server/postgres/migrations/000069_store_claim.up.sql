-- This database's claim on the artifact store (docs/operations/artifacts.md#the-claim).
CREATE TABLE store_claim (
	single     boolean PRIMARY KEY DEFAULT true CHECK (single),
	id         text    NOT NULL DEFAULT gen_random_uuid()::text, -- changes with each restore
	generation bigint  NOT NULL DEFAULT 0,                       -- higher than that of the database that it was restored from
	renewals   bigint  NOT NULL DEFAULT 0,
	replaces   bytea   NOT NULL DEFAULT ''                       -- the store's claim as last seen during the pause after a restore
);
INSERT INTO store_claim DEFAULT VALUES;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(64, 69, '[]') $$;
