-- A server without other replicas stores a large provider after the plan that first uses it (docs/concepts/execution.md#providers).
ALTER TABLE run_providers ALTER COLUMN artifact DROP NOT NULL;
CREATE INDEX run_providers_unstored ON run_providers (run) WHERE artifact IS NULL;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(46, 63, '[]') $$;
