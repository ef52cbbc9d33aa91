-- What assize migrate has copied, so that it restores nothing that was removed since.
CREATE TABLE migration_copies (
	organisation text NOT NULL REFERENCES organisations ON DELETE CASCADE,
	key          text COLLATE "C" NOT NULL CHECK (key ~ '^[0-9a-f]{64}$'),
	object       text NOT NULL CHECK (length(object) <= 100),
	PRIMARY KEY (organisation, key)
);

-- For a token that was created with another token, the creator of the first in that chain.
ALTER TABLE tokens ADD COLUMN first_creator text;
ALTER TABLE agent_tokens ADD COLUMN first_creator text;
CREATE INDEX tokens_first_creator ON tokens (first_creator);
