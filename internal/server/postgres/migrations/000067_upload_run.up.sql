-- The run whose discard withdraws an upload: '' until the upload has a run, and NULL once no discard withdraws it.
ALTER TABLE configurations ADD COLUMN upload_run text;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(64, 67, '[]') $$;
