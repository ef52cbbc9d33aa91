ALTER TABLE explorer_changes ADD COLUMN imported boolean NOT NULL DEFAULT false, ADD COLUMN forgotten boolean NOT NULL DEFAULT false;

-- The index may hold encoded copies of secrets, so it is built again.
DELETE FROM explorer_events e WHERE changes > 0
	AND (EXISTS (SELECT FROM state_versions WHERE id = e.id) OR EXISTS (SELECT FROM runs WHERE id = e.id AND NOT expired));
UPDATE explorer_stacks SET inputs = '', lease = NULL, leased_until = '-infinity';
INSERT INTO explorer_queue (stack, backlog) SELECT stack, true FROM explorer_stacks;

-- The remaining changes have lost their plan or their stack. They keep only an ID that cannot be encoded text.
UPDATE explorer_changes SET id = '' WHERE id ~ '[%+=]' OR id ~ '[A-Za-z0-9/]{12}' AND id ~ '[A-Z]' AND id ~ '[a-z]';
UPDATE explorer_changes SET search = address_search || ' ' || trim(regexp_replace(lower(id), '[^[:alnum:]]+', ' ', 'g')) || ' |';

-- A run that finds no changes in its targets says nothing about the rest of the stack.
CREATE OR REPLACE VIEW stack_statuses AS
SELECT stack, run, last_check, failed_check,
	coalesce((SELECT status FROM run_statuses WHERE id = run), 'idle') AS status,
	coalesce((SELECT CASE WHEN NOT found_drift THEN 'no_drift'
			WHEN EXISTS (SELECT FROM drift_findings f WHERE f.run = c.id AND NOT f.ignored) THEN 'drifted' ELSE 'drift_ignored' END
		FROM run_statuses c WHERE id = last_check), '') AS drift,
	greatest(created_at, (SELECT coalesce(ended_at, created_at) FROM runs WHERE id = run),
		(SELECT finalized_at FROM state_versions WHERE stack = t.stack AND sequence IS NOT NULL ORDER BY sequence DESC LIMIT 1)) AS updated_at
FROM (SELECT s.id AS stack, s.created_at,
	coalesce(
		(SELECT id FROM runs WHERE stack = s.id AND ended_at IS NULL AND record->>'lock' <> '' LIMIT 1),
		(SELECT id FROM runs r WHERE stack = s.id AND operation <> 'plan_only' AND (record->>'granted' IS NOT NULL
			OR stage NOT IN ('discarded', 'canceled') AND (rollout IS NULL OR EXISTS (SELECT FROM rollouts WHERE id = r.rollout AND NOT retired)))
			AND (stage <> 'finished' OR record #> '{request,targets}' IS NULL AND record #> '{request,exclude}' IS NULL)
			ORDER BY position DESC LIMIT 1)) AS run,
	(SELECT id FROM current_drift_checks WHERE stack = s.id AND stage = 'finished' AND position = (
		SELECT max(position) FROM runs WHERE stack = s.id AND source = 'drift' AND stage = 'finished')) AS last_check,
	-- A failed check leaves the findings of the one before it in place.
	(SELECT id FROM current_drift_checks WHERE stack = s.id AND stage = 'failed' AND position = (
		SELECT max(position) FROM runs WHERE stack = s.id AND source = 'drift' AND stage IN ('finished', 'failed'))) AS failed_check
	FROM stacks s) t;
