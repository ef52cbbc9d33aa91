package postgres

import (
	"context"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/server/unsupported"
)

// sqlAllSettings returns one row for each resource, with its attributes named as in /api/v2.
const sqlAllSettings = `
	WITH access AS (
		SELECT g.organisation, g.stack, g.role, g.flags, coalesce(s.name, p.name) || ' (team ' || t.name || ')' AS name
		FROM grants g JOIN teams t ON t.id = g.team_id JOIN projects p ON p.id = g.project LEFT JOIN stacks s ON s.id = g.stack
		WHERE g.level IS NOT NULL
	), resources (organisation, type, name, attributes) AS (
		SELECT id, 'organizations', NULL, settings FROM organisations
		UNION ALL SELECT organisation, 'projects', name, settings FROM projects
		UNION ALL SELECT organisation, 'workspaces', name, settings FROM stacks
		UNION ALL SELECT t.organisation, 'teams', t.name, t.settings || jsonb_build_object('organization-access', g.flags)
			FROM teams t LEFT JOIN grants g ON g.team_id = t.id AND g.project IS NULL
		UNION ALL SELECT organisation, CASE WHEN stack IS NULL THEN 'team-projects' ELSE 'team-workspaces' END, name, flags
			FROM access WHERE flags IS NOT NULL
		UNION ALL SELECT organisation, 'notification-configurations', id,
			settings || jsonb_build_object('subscribable', CASE WHEN team IS NOT NULL THEN 'teams' END) FROM deposits WHERE kind = 'ntf'
		UNION ALL SELECT organisation, 'policies', name, settings FROM deposits WHERE kind = 'pol'
		UNION ALL SELECT organisation, 'policy-sets', name, settings FROM deposits WHERE kind = 'pset'
		UNION ALL SELECT organisation, 'vars', id, '{"category": "policy-set"}' FROM deposits WHERE kind = 'par'
		UNION ALL SELECT organisation, 'registry-modules', name, settings FROM deposits WHERE kind = 'mod'
		UNION ALL SELECT organisation, 'oauth-clients', id, '{}' FROM deposits WHERE kind = 'oac'
		UNION ALL SELECT organisation, 'unlinked workspaces', name, settings FROM stacks
			WHERE id NOT IN (SELECT target FROM vcs_links WHERE repository IS NOT NULL)
		UNION ALL SELECT organisation, CASE kind WHEN 'mod' THEN 'unlinked registry-modules' ELSE 'unlinked policy-sets' END, name, settings FROM deposits
			WHERE id IN (SELECT target FROM vcs_links WHERE repository IS NULL)
	)
	SELECT r.type, concat_ws('/', o.name, r.name), r.attributes
	FROM resources r JOIN organisations o ON o.id = r.organisation ORDER BY 2`

// Unsupported lists the stored settings that have no effect, in all organisations.
func (s *Store) Unsupported(ctx context.Context) ([]unsupported.Use, error) {
	where := map[string][]string{}
	err := s.View(ctx, func(v *View) error {
		rows, err := v.tx.Query(ctx, sqlAllSettings)
		if err != nil {
			return err
		}
		var resource, name string
		var attributes map[string]any
		_, err = pgx.ForEachRow(rows, []any{&resource, &name, &attributes}, func() error {
			for _, setting := range unsupported.Find(resource, attributes) {
				where[setting.String()] = append(where[setting.String()], name)
			}
			return nil
		})
		return err
	})
	uses := []unsupported.Use{}
	for _, setting := range slices.Sorted(maps.Keys(where)) {
		uses = append(uses, unsupported.Use{Setting: setting, Where: where[setting]})
	}
	return uses, err
}
