-- The users whom an organisation has removed. While they are not members, their groups do not bring them back.
CREATE TABLE removed_members (
	user_id      text NOT NULL REFERENCES users ON DELETE CASCADE,
	organisation text NOT NULL REFERENCES organisations ON DELETE CASCADE,
	PRIMARY KEY (user_id, organisation)
);
CREATE INDEX removed_members_organisation ON removed_members (organisation);

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(64, 71, '[]') $$;
