-- The stack that last had a name, so that links to the web UI survive a rename. A stack's
-- current name takes precedence.
CREATE TABLE former_stack_names (
	organisation text NOT NULL,
	name         text NOT NULL, -- in lower case
	stack        text NOT NULL REFERENCES stacks ON DELETE CASCADE,
	PRIMARY KEY (organisation, name)
);
CREATE INDEX former_stack_names_by_stack ON former_stack_names (stack);

CREATE FUNCTION keep_former_stack_name() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	INSERT INTO former_stack_names VALUES (OLD.organisation, lower(OLD.name), OLD.id)
	ON CONFLICT (organisation, name) DO UPDATE SET stack = excluded.stack;
	RETURN NULL;
END $$;
CREATE TRIGGER keep_former_stack_name AFTER UPDATE OF name ON stacks
	FOR EACH ROW WHEN (lower(NEW.name) <> lower(OLD.name)) EXECUTE FUNCTION keep_former_stack_name();

-- The Explorer now reads more forms of tags and labels.
UPDATE explorer_stacks SET inputs = '';
INSERT INTO explorer_queue (stack, backlog) SELECT stack, true FROM explorer_stacks;
