-- What pull requests have applied to a stack without being merged, by their number.
ALTER TABLE repository_stacks ADD COLUMN unmerged jsonb NOT NULL DEFAULT '{}';

UPDATE repository_stacks l SET unmerged = jsonb_build_object(locked_by::text, jsonb_build_object('commit', coalesce((
	SELECT record #>> '{request,commit}' FROM runs WHERE stack = l.stack AND record->>'granted' IS NOT NULL
		AND record #>> '{rollout,pull_request}' = l.locked_by::text ORDER BY position DESC LIMIT 1), ''),
	'added', EXISTS (SELECT FROM rollouts WHERE repository = l.repository AND record #>> '{pull_request,number}' = l.locked_by::text
		AND members @> jsonb_build_array(jsonb_build_object('key', l.key, 'added', true, 'status', 'applied')))))
WHERE applied AND locked_by > 0;
