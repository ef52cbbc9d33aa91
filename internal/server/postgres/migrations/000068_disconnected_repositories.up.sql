-- The variables of a disconnected repository keep its former ID, until the repository is connected again.
-- It then gets its project and its protection of secrets back too.
ALTER TABLE variables DROP CONSTRAINT variables_repository_fkey;
CREATE TABLE disconnected_repositories (
	organisation text NOT NULL REFERENCES organisations ON DELETE CASCADE,
	origin       text NOT NULL, -- see repository_origin
	id           text NOT NULL,
	project      text NOT NULL,
	withholds_secrets boolean NOT NULL,
	PRIMARY KEY (organisation, origin)
);

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(64, 68, '[]') $$;
