package postgres

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/stack"
)

// EffectiveVariables returns the variables that a stack's runs get
// (docs/reference/secrets.md#variable-precedence). A key appears twice if applies get another value.
func (v *View) EffectiveVariables(ctx context.Context, who identity.Principal, stack string) ([]Variable, error) {
	owner, err := v.variableOf(ctx, stack)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, variableCall(who, "variable:read", identity.VariableRead, owner)); err != nil {
		return nil, err
	}
	return v.effectiveVariables(ctx, stack, "")
}

const sqlVariablePatterns = `
	SELECT repository, key, array(SELECT DISTINCT pattern FROM variables v WHERE v.repository = l.repository AND pattern <> '')
	FROM repository_stacks l WHERE stack = @of`

// sqlReachingVariables lists the variables that reach a stack, in order of precedence. The nearest wins, but
// priority sets override all others, and among them the farthest wins. A project's sets are nearer than the
// organisation's, and names compare by code point, as in HCP Terraform.
const sqlReachingVariables = `
	WITH reach AS (
		SELECT s.id, CASE WHEN s.legacy_order THEN lower(s.name) END AS legacy_name, s.name,
			min(CASE WHEN s.project IS NULL OR s.legacy_order THEN by.rank ELSE by.project_rank END) * CASE WHEN s.priority THEN -1 ELSE 1 END AS rank
		FROM stacks k JOIN variable_sets s ON s.organisation = k.organisation AND (s.project IS NULL OR s.project = k.project)
		JOIN LATERAL (
			SELECT 3 AS rank, 1 AS project_rank FROM variable_set_stacks WHERE variable_set = s.id AND stack = k.id
			UNION ALL SELECT 6, 2 FROM variable_set_projects WHERE variable_set = s.id AND project = k.project
			UNION ALL SELECT 7, 2 WHERE s.global
		) by ON true
		WHERE k.id = @of GROUP BY s.id
	)
	SELECT v.id, v.organisation, k.project, coalesce(v.stack, ''), coalesce(v.variable_set, ''),
		v.category, v.key, v.description, v.hcl, v.sensitive, v.value, v.version, coalesce(v.repository, ''), v.pattern, v.apply_only, v.missing, v.pull_requests
	FROM stacks k JOIN LATERAL (
		SELECT *, 0 AS rank, NULL::text AS legacy_name, '' AS set_name FROM variables WHERE stack = k.id
		UNION ALL SELECT *, 4, NULL::text, '' FROM variables WHERE repository = @repository AND pattern = ANY (@patterns)
		UNION ALL SELECT *, 5, NULL, '' FROM variables WHERE project = k.project
		UNION ALL SELECT v.*, r.rank, r.legacy_name, r.name FROM reach r JOIN variables v ON v.variable_set = r.id
	) v ON true
	WHERE k.id = @of
	ORDER BY v.category, v.key, v.rank, array_position(@patterns, v.pattern), v.legacy_name NULLS LAST, v.set_name COLLATE "C", v.variable_set, v.apply_only DESC`

// effectiveVariables returns the variables that a stack's runs receive. It matches the patterns of repository variables
// against key, or against the stack's stored key if key is "". The two keys differ while a pull request moves the
// stack.
func (v *View) effectiveVariables(ctx context.Context, stack, key string) ([]Variable, error) {
	var repository, ownKey string
	var patterns []string
	err := v.tx.QueryRow(ctx, sqlVariablePatterns, pgx.NamedArgs{"of": stack}).Scan(&repository, &ownKey, &patterns)
	if err != nil && !errors.Is(err, pgx.ErrNoRows) {
		return nil, err
	}
	patterns = append(rankPatterns(patterns, cmp.Or(key, ownKey)), "")
	rows, err := v.tx.Query(ctx, sqlReachingVariables, pgx.NamedArgs{"of": stack, "repository": repository, "patterns": patterns})
	if err != nil {
		return nil, err
	}
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Variable])
	return dropOverridden(all), err
}

// rankPatterns returns the patterns that match a key, the most specific first.
func rankPatterns(patterns []string, key string) []string {
	patterns = slices.DeleteFunc(patterns, func(pattern string) bool { return !stack.Selects(pattern, key) })
	specificity := func(pattern string) int {
		if !stack.IsPattern(pattern) {
			return patternMax + len(pattern)
		}
		return len(pattern) - strings.Count(pattern, "*") - strings.Count(pattern, "?")
	}
	slices.SortFunc(patterns, func(a, b string) int { return cmp.Or(specificity(b)-specificity(a), strings.Compare(a, b)) })
	return patterns
}

// dropOverridden takes variables in order of precedence, and keeps for each key the first value for applies and the
// first for plans. An apply-only value must not override a value of higher precedence, or a stack could be planned in
// one cloud account and applied in another.
func dropOverridden(ranked []Variable) (effective []Variable) {
	for _, x := range ranked {
		if len(effective) > 0 {
			last := effective[len(effective)-1]
			if last.Category == x.Category && last.Key == x.Key && (x.ApplyOnly || !last.ApplyOnly) {
				continue
			}
		}
		effective = append(effective, x)
	}
	return effective
}
