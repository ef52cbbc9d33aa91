-- Policy sets, their versions and their attachments (docs/policy-sets.md).

CREATE TABLE policy_sets (
	id           text PRIMARY KEY CHECK (id ~ '^pls_[0-9A-Za-z]{22}$'),
	organisation text NOT NULL REFERENCES organisations ON DELETE CASCADE,
	name         text NOT NULL,
	created_at   timestamptz NOT NULL,
	CONSTRAINT policy_sets_in_organisation UNIQUE (organisation, id)
);
CREATE UNIQUE INDEX policy_sets_name ON policy_sets (organisation, lower(name));

CREATE TABLE policy_versions (
	id            text PRIMARY KEY CHECK (id ~ '^plv_[0-9A-Za-z]{22}$'),
	policy_set    text NOT NULL REFERENCES policy_sets ON DELETE CASCADE,
	number        integer NOT NULL CHECK (number > 0),
	status        text NOT NULL CHECK (status IN ('pending', 'published', 'failed')),
	source_digest text NOT NULL CHECK (source_digest ~ '^sha256:[0-9a-f]{64}$'),
	build         jsonb NOT NULL DEFAULT '{}',
	created_by    text NOT NULL,
	created_at    timestamptz NOT NULL,
	CONSTRAINT policy_versions_number UNIQUE (policy_set, number),
	CONSTRAINT policy_versions_in_set UNIQUE (policy_set, id),
	CONSTRAINT policy_versions_bundle CHECK ((status = 'published') = (build ? 'bundle_digest'))
);

CREATE FUNCTION policy_version_is_immutable() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	RAISE EXCEPTION 'a built policy version cannot be changed';
END $$;
CREATE TRIGGER policy_versions_immutable BEFORE UPDATE ON policy_versions
	FOR EACH ROW WHEN (OLD.status <> 'pending') EXECUTE FUNCTION policy_version_is_immutable();

CREATE TABLE policy_attachments (
	id                   text PRIMARY KEY CHECK (id ~ '^pla_[0-9A-Za-z]{22}$'),
	organisation         text NOT NULL,
	project              text,
	stack                text,
	target               text NOT NULL GENERATED ALWAYS AS (coalesce(stack, project, organisation)) STORED,
	policy_set           text NOT NULL,
	version              text NOT NULL,
	enforcement          text NOT NULL CHECK (enforcement IN ('advisory', 'soft_mandatory', 'hard_mandatory')),
	forbid_auto_override boolean NOT NULL,
	created_at           timestamptz NOT NULL,
	CONSTRAINT policy_attachments_once UNIQUE (policy_set, target),
	CONSTRAINT policy_attachments_one_scope CHECK (num_nonnulls(project, stack) <= 1),
	CONSTRAINT policy_attachments_set FOREIGN KEY (organisation, policy_set) REFERENCES policy_sets (organisation, id) ON DELETE CASCADE,
	CONSTRAINT policy_attachments_version FOREIGN KEY (policy_set, version) REFERENCES policy_versions (policy_set, id) ON DELETE CASCADE,
	CONSTRAINT policy_attachments_project FOREIGN KEY (organisation, project) REFERENCES projects (organisation, id) ON DELETE CASCADE,
	CONSTRAINT policy_attachments_stack FOREIGN KEY (organisation, stack) REFERENCES stacks (organisation, id) ON DELETE CASCADE
);
CREATE INDEX policy_attachments_by_project ON policy_attachments (organisation, project);
CREATE INDEX policy_attachments_by_stack ON policy_attachments (organisation, stack);

-- Responses to requests with an Idempotency-Key.
CREATE TABLE policy_requests (
	principal   text NOT NULL,
	key         text NOT NULL,
	fingerprint text NOT NULL,
	response    json NOT NULL,
	created_at  timestamptz NOT NULL,
	PRIMARY KEY (principal, key)
);
CREATE INDEX policy_requests_by_age ON policy_requests (created_at);
