ALTER TABLE rollouts ADD COLUMN merged boolean GENERATED ALWAYS AS (record #>> '{pull_request,merged}' = 'true') STORED;

-- A stack's status describes its infrastructure (docs/guides/web-lists.md#statuses).
--   outcome: the last run that applied, or that compared the whole stack and found nothing to change
--   attempt: the latest run that was meant to be applied-- A pull request's run counts once it is merged, or its apply starts.
CREATE OR REPLACE VIEW stack_statuses AS
SELECT stack, run, last_check, failed_check,
	coalesce((SELECT status FROM run_statuses WHERE id = run), 'idle') AS status,
	coalesce((SELECT CASE WHEN NOT found_drift THEN 'no_drift'
			WHEN EXISTS (SELECT FROM drift_findings f WHERE f.run = c.id AND NOT f.ignored) THEN 'drifted' ELSE 'drift_ignored' END
		FROM run_statuses c WHERE id = last_check), '') AS drift,
	greatest(created_at, (SELECT coalesce(ended_at, created_at) FROM runs WHERE id = run),
		(SELECT finalized_at FROM state_versions WHERE stack = t.stack AND sequence IS NOT NULL ORDER BY sequence DESC LIMIT 1)) AS updated_at,
	(SELECT id FROM run_statuses WHERE id IN (run, attempt) AND status IN ('failed', 'denied') ORDER BY position DESC LIMIT 1) AS failure
FROM (SELECT stack, created_at, attempt,
	coalesce(holder,
		(SELECT coalesce((SELECT id FROM runs WHERE id = attempt AND ended_at IS NULL AND o.stage IN ('applied', 'finished')), o.id) FROM runs o WHERE o.id = outcome),
		attempt) AS run,
	(SELECT id FROM current_drift_checks WHERE stack = s.stack AND stage = 'finished' AND position = (
		SELECT max(position) FROM runs WHERE stack = s.stack AND source = 'drift' AND stage = 'finished')) AS last_check,
	-- A failed check leaves the findings of the one before it in place.
	(SELECT id FROM current_drift_checks WHERE stack = s.stack AND stage = 'failed' AND position = (
		SELECT max(position) FROM runs WHERE stack = s.stack AND source = 'drift' AND stage IN ('finished', 'failed'))) AS failed_check
	FROM (SELECT k.id AS stack, k.created_at,
		(SELECT id FROM runs WHERE stack = k.id AND ended_at IS NULL AND record->>'lock' <> '' LIMIT 1) AS holder,
		(SELECT id FROM runs r WHERE stack = k.id AND operation <> 'plan_only' AND (record->>'granted' IS NOT NULL
			OR stage = 'finished' AND record->>'has_changes' = 'false' AND (record #> '{rollout,pull_request}' IS NULL OR (SELECT merged FROM rollouts WHERE id = r.rollout))
				AND NOT record->'request' ?| '{targets,exclude,refresh_only}')
			ORDER BY position DESC LIMIT 1) AS outcome,
		(SELECT id FROM runs r WHERE stack = k.id AND operation <> 'plan_only' AND (record->>'granted' IS NOT NULL
			OR stage NOT IN ('discarded', 'canceled') AND (record #> '{rollout,pull_request}' IS NULL OR (SELECT merged FROM rollouts WHERE id = r.rollout))
				AND (rollout IS NULL OR EXISTS (SELECT FROM rollouts WHERE id = r.rollout AND NOT retired)))
			AND (stage <> 'finished' OR NOT record->'request' ?| '{targets,exclude}')
			ORDER BY position DESC LIMIT 1) AS attempt
		FROM stacks k) s) t;

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(46, 59, '[]') $$;
