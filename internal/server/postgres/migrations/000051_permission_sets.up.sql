-- If set, a grant gives exactly these permissions, and its role only names it.
ALTER TABLE grants ADD COLUMN permissions text[];

-- An earlier release replaces a grant by writing its role, and must not leave the old permissions.
CREATE FUNCTION clear_permissions() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	NEW.permissions := NULL;
	RETURN NEW;
END $$;
CREATE TRIGGER clear_permissions BEFORE UPDATE OF role ON grants FOR EACH ROW EXECUTE FUNCTION clear_permissions();

-- The grants that give something.
CREATE VIEW held_grants AS
	SELECT user_id, team_id, token_id, coalesce(role, 'custom') AS role, permissions, organisation, project, stack
	FROM grants WHERE role IS NOT NULL OR permissions IS NOT NULL;
