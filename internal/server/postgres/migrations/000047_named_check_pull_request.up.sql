CREATE INDEX rollouts_by_head ON rollouts (repository, (record->>'head'));

-- The pull request that a named check was reported for; 0 for other rollouts.
ALTER TABLE named_checks
	ADD COLUMN pull_request bigint NOT NULL DEFAULT 0,
	DROP CONSTRAINT named_checks_pkey,
	ADD PRIMARY KEY (repository, commit, pull_request, key, name);

-- An existing check goes to the last pull request that planned its stack at that commit.
UPDATE named_checks c SET pull_request = coalesce((
	SELECT (record #>> '{pull_request,number}')::bigint FROM rollouts
	WHERE repository = c.repository AND record->>'head' = c.commit AND record->>'kind' = 'pull_request'
		AND members @> jsonb_build_array(jsonb_build_object('key', c.key))
	ORDER BY number DESC LIMIT 1), 0);
