-- A stored agent token keeps working, so NULL means that it never expires.
ALTER TABLE agent_tokens ADD COLUMN expires_at timestamptz;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(64, 70, '[]') $$;
