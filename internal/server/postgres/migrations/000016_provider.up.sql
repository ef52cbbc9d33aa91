-- The provider packages that runs use (docs/execution.md#providers).

CREATE TABLE run_providers (
	run          text NOT NULL REFERENCES runs ON DELETE CASCADE,
	organisation text NOT NULL,
	digest       text NOT NULL CHECK (digest ~ '^[0-9a-f]{64}$'), -- of the unpacked files
	kind         text NOT NULL DEFAULT 'provider' CHECK (kind = 'provider'),
	artifact     text NOT NULL,
	PRIMARY KEY (run, digest),
	CONSTRAINT run_providers_reference FOREIGN KEY (run, kind, organisation, artifact) REFERENCES artifact_references ON DELETE CASCADE
);
CREATE INDEX run_providers_by_digest ON run_providers (organisation, digest);

-- The organisation owns the artifact, so deleting a stack would not release it.
CREATE FUNCTION run_provider_release() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	DELETE FROM artifact_references WHERE (holder, kind, owner, digest) = (OLD.run, OLD.kind, OLD.organisation, OLD.artifact);
	RETURN NULL;
END $$;
CREATE TRIGGER run_provider_release AFTER DELETE ON run_providers FOR EACH ROW EXECUTE FUNCTION run_provider_release();
