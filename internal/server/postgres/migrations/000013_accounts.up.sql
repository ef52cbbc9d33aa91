-- Disabled users, token lifetime, group mapping, the state-reader role and notification deliveries.

ALTER TABLE users ADD COLUMN disabled_at timestamptz;

CREATE INDEX tokens_creator ON tokens (created_by);

CREATE TABLE token_policy (
	single      boolean PRIMARY KEY DEFAULT true CHECK (single),
	max_seconds bigint NOT NULL CHECK (max_seconds >= 0) -- 0: no limit
);
INSERT INTO token_policy (max_seconds) VALUES (0);

-- Sign-in removes only the memberships that it added.
ALTER TABLE team_memberships ADD COLUMN from_group boolean NOT NULL DEFAULT false;

-- Existing grants keep their role, so the upgrade widens none.
ALTER TABLE grants
	DROP CONSTRAINT grants_role_check,
	ADD CONSTRAINT grants_role_check CHECK (role IN ('reader', 'state-reader', 'planner', 'applier', 'maintainer', 'owner'));

-- The latest response for each notification configuration.
CREATE TABLE notification_responses (
	notification text PRIMARY KEY REFERENCES deposits ON DELETE CASCADE,
	response     jsonb NOT NULL CHECK (jsonb_typeof(response) = 'object')
);
