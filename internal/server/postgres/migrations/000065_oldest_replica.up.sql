-- Only the last release may keep serving. A replica of an earlier one would count approvals that have been voided.
CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(64, 65, '[]') $$;
