-- Forge connections, their repositories and received webhooks (docs/forges.md).

CREATE TABLE forge_connections (
	id           text PRIMARY KEY CHECK (id ~ '^frg_[0-9A-Za-z]{22}$'),
	organisation text NOT NULL REFERENCES organisations ON DELETE CASCADE,
	name         text NOT NULL,
	kind         text NOT NULL CHECK (kind IN ('github', 'gitea')),
	url          text NOT NULL,
	app_id       bigint NOT NULL,
	account      text NOT NULL,
	sign_in      boolean NOT NULL,
	value        bytea NOT NULL,
	CONSTRAINT forge_connections_in_organisation UNIQUE (organisation, id)
);
CREATE UNIQUE INDEX forge_connections_name ON forge_connections (organisation, lower(name));
CREATE UNIQUE INDEX forge_connections_sign_in ON forge_connections (sign_in) WHERE sign_in;
CREATE INDEX forge_connections_by_app ON forge_connections (app_id);

CREATE TABLE repositories (
	id           text PRIMARY KEY CHECK (id ~ '^rep_[0-9A-Za-z]{22}$'),
	organisation text NOT NULL REFERENCES organisations ON DELETE CASCADE,
	project      text NOT NULL,
	connection   text NOT NULL,
	name         text NOT NULL,
	url          text NOT NULL,
	executor     text NOT NULL CHECK (executor IN ('sandbox', 'actions')),
	remote_id    bigint NOT NULL,
	installation bigint NOT NULL,
	inaccessible boolean NOT NULL DEFAULT false,
	FOREIGN KEY (organisation, project) REFERENCES projects (organisation, id),
	FOREIGN KEY (organisation, connection) REFERENCES forge_connections (organisation, id),
	CONSTRAINT repositories_on_forge UNIQUE (connection, remote_id)
);
CREATE UNIQUE INDEX repositories_name ON repositories (organisation, lower(name));
CREATE INDEX repositories_by_project ON repositories (organisation, project);
CREATE INDEX repositories_by_connection ON repositories (organisation, connection);

CREATE TABLE webhook_deliveries (
	connection  text NOT NULL REFERENCES forge_connections ON DELETE CASCADE,
	id          text NOT NULL,
	received_at timestamptz NOT NULL DEFAULT now(),
	PRIMARY KEY (connection, id)
);
CREATE INDEX webhook_deliveries_by_age ON webhook_deliveries (received_at);
