-- Nobody has chosen to give the stored secrets to unapproved pull requests, so all of them start as withheld.
ALTER TABLE variables ADD COLUMN pull_requests boolean NOT NULL DEFAULT false;
ALTER TABLE ssh_keys ADD COLUMN pull_requests boolean NOT NULL DEFAULT false;
ALTER TABLE repositories ADD COLUMN shares_secrets boolean NOT NULL DEFAULT false;

CREATE INDEX variables_withheld ON variables (organisation) WHERE sensitive AND NOT pull_requests AND NOT apply_only;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(64, 66, '[]') $$;
