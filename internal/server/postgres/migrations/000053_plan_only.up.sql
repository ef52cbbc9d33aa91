ALTER TABLE repositories ADD COLUMN plan_only boolean NOT NULL DEFAULT false;

-- A stack that runs locally, or has left its repository, gets no check that could clear its drift.
CREATE OR REPLACE VIEW current_drift_checks AS
SELECT id, stack, position, stage FROM runs c
WHERE source = 'drift' AND NOT EXISTS (SELECT FROM runs WHERE stack = c.stack AND stage = 'applied' AND ended_at > c.created_at
		AND record #> '{request,targets}' IS NULL AND record #> '{request,exclude}' IS NULL)
	AND CASE WHEN rollout IS NULL THEN EXISTS (SELECT FROM stack_modes WHERE stack = c.stack AND mode <> 'local')
		ELSE EXISTS (SELECT FROM repository_stacks WHERE stack = c.stack) END;
