package postgres

import (
	"context"
	"encoding/json"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A PolicyVersion is a version with the organisation that owns its artifacts.
type PolicyVersion struct {
	v1.PolicyVersion
	Organisation string // ID
}

// RequirePublished returns an error unless the version can be evaluated.
func (p PolicyVersion) RequirePublished() error {
	if p.Status == v1.PolicyPublished {
		return nil
	}
	return problem.New(api.Conflict, "%s@%d is not published: its status is %s", p.SetName, p.Number, p.Status).WithAction(problem.ListPolicies.For(p.SetName))
}

// BuildPolicy is the job that builds a pending version.
type BuildPolicy struct {
	Version string `json:"version"`
}

// Kind implements river.JobArgs.
func (BuildPolicy) Kind() string { return "policy_build" }

const sqlInsertPolicyVersion = `
	INSERT INTO policy_versions (id, policy_set, number, status, source_digest, created_by, created_at)
	SELECT @id, @set, coalesce(max(number), 0) + 1, 'pending', @digest, @by, @at FROM policy_versions WHERE policy_set = @set`

// CreatePolicyVersion adds a pending version for an uploaded source, and queues its build.
func (u *Update) CreatePolicyVersion(ctx context.Context, who identity.Principal, key, set, digest string) (v1.PolicyVersion, error) {
	return runIdempotently(ctx, u, who, key, []any{"publish", set, digest}, func() (none v1.PolicyVersion, _ error) {
		c, err := u.policySetCall(ctx, who, "policy_version:create", identity.PolicyAdmin, set)
		if err != nil {
			return none, err
		}
		id := newID("plv_")
		c.object, c.detail["source"] = id, digest
		err = u.guardChange(ctx, c, func() error {
			args := pgx.NamedArgs{"id": id, "set": set, "digest": digest, "by": who.Name, "at": u.at}
			if _, err := u.tx.Exec(ctx, sqlInsertPolicyVersion, args); err != nil {
				return err
			}
			u.addReference(id, KindPolicySource, c.at.Organisation, digest)
			return u.enqueueJob(ctx, BuildPolicy{id}, time.Time{})
		})
		if err != nil {
			return none, err
		}
		p, err := u.policyVersion(ctx, id)
		return p.PolicyVersion, err
	})
}

const sqlPolicyVersions = `
	SELECT v.id, s.id, s.name, s.organisation, v.number, v.status, v.source_digest, v.build, v.created_by, v.created_at
	FROM policy_versions v JOIN policy_sets s ON s.id = v.policy_set
	WHERE v.id = @id OR v.policy_set = @set AND v.number < @before ORDER BY v.number DESC LIMIT @limit`

func scanPolicyVersion(row pgx.Row) (p PolicyVersion, err error) {
	err = row.Scan(&p.ID, &p.Set, &p.SetName, &p.Organisation, &p.Number, &p.Status, &p.SourceDigest, &p.PolicyBuild, &p.CreatedBy, &p.Created)
	p.Created = p.Created.UTC()
	return p, err
}

func (v *View) policyVersion(ctx context.Context, id string) (PolicyVersion, error) {
	return scanPolicyVersion(v.tx.QueryRow(ctx, sqlPolicyVersions, pgx.NamedArgs{"id": id}))
}

// PolicyVersion returns one version.
func (v *View) PolicyVersion(ctx context.Context, who identity.Principal, id string) (PolicyVersion, error) {
	p, err := v.policyVersion(ctx, id)
	if err != nil {
		return p, err
	}
	return p, v.permitCall(ctx, policyCall(who, "policy_version:read", identity.PolicyRead, p.Organisation, id))
}

// PolicyVersions returns a set's versions below a number, newest first.
func (v *View) PolicyVersions(ctx context.Context, who identity.Principal, set string, before int32, limit int) ([]PolicyVersion, error) {
	c, err := v.policySetCall(ctx, who, "policy_version:read", identity.PolicyRead, set)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, c); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlPolicyVersions, pgx.NamedArgs{"set": set, "before": before, "limit": limit})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (PolicyVersion, error) { return scanPolicyVersion(row) })
}

// PolicyVersionToBuild returns the version of a [BuildPolicy] job.
func (s *Store) PolicyVersionToBuild(ctx context.Context, job BuildPolicy) (p PolicyVersion, err error) {
	err = s.View(ctx, func(v *View) error {
		p, err = v.policyVersion(ctx, job.Version)
		return err
	})
	return p, err
}

const sqlFinishPolicyBuild = `
	UPDATE policy_versions SET status = @status, build = @build WHERE id = @id`

// FinishPolicyBuild publishes or fails a pending version. The first result is final.
func (s *Store) FinishPolicyBuild(ctx context.Context, job BuildPolicy, b v1.PolicyBuild) error {
	build, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return s.Update(ctx, func(u *Update) error {
		p, err := u.policyVersion(ctx, job.Version)
		if err != nil || p.Status != v1.PolicyPending {
			return err
		}
		status := v1.PolicyPublished
		if b.FailureCode != "" {
			status = v1.PolicyFailed
		}
		c := policyCall(identity.Principal{Kind: identity.Job, ID: job.Kind(), Name: "policy build"}, "policy_version:build", "", p.Organisation, p.ID)
		c.detail = map[string]string{"name": p.SetName, "status": status, "bundle": b.BundleDigest, "tests": b.TestsDigest}
		return u.recordChange(ctx, c, func() error {
			for kind, digest := range map[string]string{KindPolicyBundle: b.BundleDigest, KindPolicyResult: b.TestsDigest} {
				if digest != "" {
					u.addReference(p.ID, kind, p.Organisation, digest)
				}
			}
			_, err := u.tx.Exec(ctx, sqlFinishPolicyBuild, pgx.NamedArgs{"id": p.ID, "status": status, "build": string(build)})
			return err
		})
	})
}
