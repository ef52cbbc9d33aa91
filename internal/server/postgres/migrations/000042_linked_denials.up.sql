-- A soft-mandatory failure denies the plan of a linked stack, because no later plan of its pull request can be overridden.
CREATE OR REPLACE VIEW run_statuses AS
SELECT id, position, organisation, stack, source, stage, record, rollout, created_at, ended_at, found_drift,
	CASE
		WHEN stage = 'needs_approval' AND rollout IS NOT NULL
			AND coalesce((SELECT (rule->>'required')::int FROM approval_rules WHERE stack = r.stack), 0) <= (
				SELECT count(DISTINCT a #>> '{by,id}') FROM jsonb_path_query(record, '$.approvals[*] ? (@.by.kind == "person" || @.by.kind == "token")') a
				WHERE a->'automatic' IS NULL) THEN 'planned'
		WHEN stage = 'failed' AND rollout IS NOT NULL AND record #> '{rollout,deferred}' IS NOT NULL THEN 'deferred'
		WHEN stage <> 'finished' AND NOT (stage = 'denied' AND rollout IS NOT NULL AND record #> '{rollout,linked}' IS NULL
			AND record @> '{"composition": {"outcome": "soft_failed"}}') THEN stage
		WHEN (source = 'drift' OR record #> '{request,refresh_only}' IS NOT NULL) AND found_drift THEN 'drifted'
		WHEN source = 'drift' OR record->>'has_changes' = 'false' THEN 'unchanged'
		WHEN record #> '{rollout,pull_request}' IS NOT NULL AND record #> '{rollout,linked}' IS NULL THEN 'previewed'
		ELSE 'planned'
	END AS status,
	(record #>> '{warrant,summary,blast_radius}')::int AS changes
FROM (SELECT *, record->>'drifted' <> '0' OR record #> '{request,refresh_only}' IS NULL AND record->>'has_changes' = 'true' AS found_drift FROM runs) r;
