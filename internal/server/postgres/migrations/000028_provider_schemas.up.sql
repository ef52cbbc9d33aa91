-- Schemas of stored providers, extracted without user code (docs/provider-host.md#shared-schemas).
CREATE TABLE provider_schemas (
	organisation text NOT NULL,
	digest       text NOT NULL, -- of the provider
	queue        text NOT NULL, -- that extracted it: '' for the server, or an agent pool
	content      bytea NOT NULL, -- empty if the provider gave no schema
	checksum     bytea NOT NULL,
	created_at   timestamptz NOT NULL DEFAULT now(),
	PRIMARY KEY (organisation, digest, queue)
);

-- The digest of the provider whose schema a policy attempt extracts, instead of rendering the plan.
ALTER TABLE run_attempts ADD COLUMN extracts text;
