-- The encrypted Ed25519 seed that signs run evidence (docs/evidence.md).

CREATE TABLE signing_keys (
	id    text PRIMARY KEY,
	value bytea NOT NULL CHECK (substring(value FOR 7) = '\x5345414c454400')
);
