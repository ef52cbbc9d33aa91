package postgres

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

const runPoliciesMax = 256

// snapshotPolicies returns the policies of a new run and keeps their artifacts for it.
func (u *Update) snapshotPolicies(ctx context.Context, s Stack, runID string) ([]run.Policy, error) {
	all, err := u.effectivePolicies(ctx, s)
	if err != nil {
		return nil, err
	}
	if len(all) > runPoliciesMax {
		return nil, problem.New(api.Conflict, "%d policies apply to stack %s; the limit is %d", len(all), s.Name, runPoliciesMax).
			WithHint("combine policies, or detach a policy set")
	}
	for _, p := range all {
		// Refuse a policy set that covers the stack twice. Attaching it to both a stack and its project is rejected,
		// but the stack can later move to a project that has the set.
		if slices.ContainsFunc(all, func(q run.Policy) bool { return q.Set == p.Set && q.Attachment != p.Attachment }) {
			return nil, problem.New(api.Conflict, "policy set %s is attached to both stack %s and its project", p.SetName, s.Name).
				WithAction(problem.DetachPolicy.For(p.SetName, "--stack", s.Name))
		}
		if p.Kind == run.PolicyPublished {
			u.addReference(runID, KindPolicyBundle, s.Organisation, p.Digest)
		} else if p.Digest != "" {
			u.addReference(runID, "deposit", p.Version, p.Digest)
		}
	}
	return all, nil
}

const sqlPublishedPolicies = `
	SELECT CASE WHEN a.stack IS NOT NULL THEN 'stack' WHEN a.project IS NOT NULL THEN 'project' ELSE 'organisation' END AS scope,
		s.name || CASE WHEN jsonb_array_length(v.build->'policies') > 1 THEN '/' || (p.policy->>'path') ELSE '' END AS name,
		'published' AS kind, a.enforcement, a.forbid_auto_override, s.id AS set, s.name AS set_name, a.id AS attachment,
		v.id AS version, v.number, v.build->>'bundle_digest' AS digest, p.policy->>'path' AS path,
		coalesce(p.policy->>'check_stage', '') AS check_stage
	FROM policy_attachments a JOIN policy_sets s ON s.id = a.policy_set JOIN policy_versions v ON v.id = a.version,
		jsonb_array_elements(v.build->'policies') WITH ORDINALITY p (policy, n)
	WHERE a.organisation = @organisation AND a.target IN (@organisation, @project, @stack)
	ORDER BY a.id COLLATE "C", p.n`

// sqlUploadedPolicies selects the policies of the sets created through /api/v2: each set's individual policies and its
// newest uploaded version. A set whose repository has yet to supply a version yields a policy without content, which
// fails.
const sqlUploadedPolicies = `
	WITH sets AS (
		SELECT id, name, settings, ARRAY(
			SELECT relation FROM deposit_links WHERE deposit = d.id AND leads_to IN (@project, @stack)) AS links
		FROM deposits d WHERE place = @organisation AND kind = 'pset')
	SELECT CASE WHEN s.settings->>'global' = 'true' THEN 'organisation' WHEN 'projects' = ANY(s.links) THEN 'project' ELSE 'stack' END AS scope,
		concat_ws('/', s.name, p.name) AS name, coalesce(p.settings->>'kind', s.settings->>'kind', 'sentinel') AS kind,
		CASE p.settings->>'enforcement-level' WHEN 'advisory' THEN 'advisory'
			WHEN 'soft-mandatory' THEN 'soft_mandatory' WHEN 'hard-mandatory' THEN 'hard_mandatory'
			ELSE CASE WHEN s.settings->>'overridable' = 'true' THEN 'soft_mandatory' ELSE 'hard_mandatory' END END AS enforcement,
		s.id AS set, s.name AS set_name, p.id AS version, coalesce(p.digest, '') AS digest, coalesce(p.name, '') AS path,
		coalesce(p.settings->>'query', '') AS query
	FROM sets s, LATERAL (
		SELECT d.id, d.name, d.settings, d.digest FROM deposit_links l JOIN deposits d ON d.id = l.other
		WHERE l.deposit = s.id AND l.relation = 'policies'
		UNION ALL
		(SELECT id, name, settings, digest FROM deposits WHERE place = s.id AND kind = 'psv' AND digest IS NOT NULL
		ORDER BY created_at DESC, id DESC LIMIT 1)
		UNION ALL SELECT s.id, NULL, NULL, NULL WHERE jsonb_typeof(s.settings->'vcs-repo') = 'object'
			AND (SELECT true FROM deposits WHERE place = s.id AND kind = 'psv' AND digest IS NOT NULL LIMIT 1) IS NULL) p
	WHERE (s.settings->>'global' = 'true' OR s.links && '{projects,stacks}') AND NOT s.links && '{project_exclusions,stack_exclusions}'
	ORDER BY s.name COLLATE "C", p.name COLLATE "C"`

// effectivePolicies returns the policies that cover a stack, the widest scope first.
func (v *View) effectivePolicies(ctx context.Context, s Stack) (all []run.Policy, err error) {
	for _, query := range []string{sqlPublishedPolicies, sqlUploadedPolicies} {
		rows, err := v.tx.Query(ctx, query, pgx.NamedArgs{"organisation": s.Organisation, "project": s.Project, "stack": s.ID})
		if err != nil {
			return nil, err
		}
		if all, err = pgx.AppendRows(all, rows, pgx.RowToStructByNameLax[run.Policy]); err != nil {
			return nil, err
		}
	}
	taken := map[string]bool{}
	for i, p := range all {
		// Two policies can have the same name, because /api/v2 and the native API have separate namespaces. The later
		// one gets its set's ID as a suffix.
		if taken[p.Name] {
			all[i].Name += " (" + p.Set + ")"
		}
		taken[p.Name] = true
	}
	scopes := []string{"organisation", "project", "stack"}
	slices.SortStableFunc(all, func(a, b run.Policy) int { return slices.Index(scopes, a.Scope) - slices.Index(scopes, b.Scope) })
	return all, nil
}

const sqlHasAttachedChecks = `
	SELECT EXISTS (
		SELECT FROM policy_attachments a JOIN policy_versions v ON v.id = a.version, jsonb_array_elements(v.build->'policies') p
		WHERE a.organisation = @organisation AND p->>'check_stage' <> '')`

// HasAttachedChecks reports whether a policy set with a check is attached anywhere in an organisation.
func (s *Store) HasAttachedChecks(ctx context.Context, organisation string) (attached bool, err error) {
	err = s.Lookup(ctx, func(v *View) error {
		return v.tx.QueryRow(ctx, sqlHasAttachedChecks, pgx.NamedArgs{"organisation": organisation}).Scan(&attached)
	})
	return attached, err
}
