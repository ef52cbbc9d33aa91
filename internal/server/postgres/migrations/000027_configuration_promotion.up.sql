-- When an apply last made a version the stack's current one (docs/protocol.md#configuration-versions).
ALTER TABLE configurations ADD COLUMN promoted_at timestamptz;

WITH applies AS (
	SELECT r.record #>> '{request,configuration}' AS id, max((e ->> 'at')::timestamptz) AS at
	FROM runs r, jsonb_array_elements(r.record -> 'events') e
	WHERE e ->> 'action' = 'applying' AND r.record #> '{request,refresh_only}' IS DISTINCT FROM 'true'
	GROUP BY 1
), saved AS (
	SELECT c.stack, max(a.at) AS at FROM configurations c JOIN applies a USING (id) WHERE c.provisional GROUP BY 1
)
UPDATE configurations c SET promoted_at = a.at FROM applies a, saved s
WHERE a.id = c.id AND s.stack = c.stack AND (c.provisional OR s.at > c.created_at);

CREATE INDEX configurations_current ON configurations (stack, coalesce(promoted_at, created_at) DESC);
