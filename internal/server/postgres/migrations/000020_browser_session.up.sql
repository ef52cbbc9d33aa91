-- Web UI sessions and one-time sign-in links (docs/web.md#sessions).

CREATE TABLE browser_sessions (
	digest     text PRIMARY KEY CHECK (digest ~ '^sha256:[0-9a-f]{64}$'),
	user_id    text NOT NULL REFERENCES users ON DELETE CASCADE,
	token_id   text REFERENCES tokens ON DELETE CASCADE,
	link       boolean NOT NULL,
	created_at timestamptz NOT NULL,
	active_at  timestamptz NOT NULL,
	expires_at timestamptz NOT NULL
);
CREATE INDEX browser_sessions_user ON browser_sessions (user_id);
CREATE INDEX browser_sessions_token ON browser_sessions (token_id);
CREATE INDEX browser_sessions_expires ON browser_sessions (expires_at);
