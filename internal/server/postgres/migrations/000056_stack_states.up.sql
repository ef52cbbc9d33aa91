-- A pull request's lock covers every key that has the same state.
ALTER TABLE repository_stacks ADD COLUMN state jsonb;
CREATE INDEX repository_stacks_state ON repository_stacks USING hash (state);

UPDATE repository_stacks l SET state = m->'state'
FROM rollout_subjects s JOIN rollouts r ON r.id = s.rollout,
	jsonb_array_elements(CASE WHEN jsonb_typeof(r.members) = 'array' THEN r.members END) m
WHERE s.repository = l.repository AND s.name = 'pull_request/' || l.locked_by AND m->>'stack' = l.stack
	AND m #>> '{state,ID}' <> '' AND m #>> '{state,Type}' <> 'local';

CREATE OR REPLACE FUNCTION compatible_schemas() RETURNS int8range LANGUAGE sql STABLE AS $$ SELECT int8range(46, 56, '[]') $$;
