package control

import (
	"context"
	"io"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/policyset"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// PublishPolicyVersion streams a source archive to storage and creates a pending version.
func (c *Control) PublishPolicyVersion(ctx context.Context, who identity.Principal, in v1.PublishPolicyVersion) (out v1.PolicyVersion, err error) {
	var organisation string
	err = c.View(ctx, func(v *postgres.View) error {
		organisation, err = v.PermitPolicyAdmin(ctx, who, in.Set)
		return err
	})
	if err != nil {
		return out, err
	}
	tooLarge := problem.New(api.TooLarge, "the policy archive exceeds %d MiB", archiveMax>>20).WithHint("remove large fixtures, or split the policy set")
	if in.Size > archiveMax {
		return out, tooLarge
	}
	name, _, err := c.addArtifact(ctx, postgres.KindPolicySource, organisation, &limit{from: in.Source, left: archiveMax, over: tooLarge})
	if err != nil {
		return out, err
	}
	if err := c.checkArchive(ctx, name, readArchive); err != nil {
		return out, err
	}
	err = c.Update(ctx, func(u *postgres.Update) error {
		out, err = u.CreatePolicyVersion(ctx, who, in.IdempotencyKey, in.Set, name.Digest)
		return err
	})
	return out, err
}

// managedPolicyVersion returns a version to a caller who may manage its set.
func (c *Control) managedPolicyVersion(ctx context.Context, who identity.Principal, id string) (p postgres.PolicyVersion, err error) {
	err = c.View(ctx, func(v *postgres.View) error {
		if p, err = v.PolicyVersion(ctx, who, id); err == nil {
			_, err = v.PermitPolicyAdmin(ctx, who, p.Set)
		}
		return err
	})
	return p, err
}

// OpenPolicyArtifact opens a version's "source" or "tests" artifact. The caller must be allowed to manage the policy
// set, and not only to read it, because test fixtures may hold secrets.
func (c *Control) OpenPolicyArtifact(ctx context.Context, who identity.Principal, version, name string) (io.ReadCloser, error) {
	p, err := c.managedPolicyVersion(ctx, who, version)
	switch {
	case err != nil:
		return nil, err
	case name == "source":
		return c.openArtifact(ctx, artifact.Name{Kind: postgres.KindPolicySource, Owner: p.Organisation, Digest: p.SourceDigest})
	case name == "tests" && p.TestsDigest != "":
		return c.openArtifact(ctx, artifact.Name{Kind: postgres.KindPolicyResult, Owner: p.Organisation, Digest: p.TestsDigest})
	}
	return nil, problem.New(api.NotFound, "the version has no such artifact").WithHint("use source, or tests once they have run")
}

const (
	policyBuildTime  = 3 * time.Minute // shorter than the time limit of the job that builds the version
	policyBuildRetry = time.Hour
)

func (c *Control) buildPolicyVersion(ctx context.Context, job postgres.BuildPolicy) error {
	p, err := c.store.PolicyVersionToBuild(ctx, job)
	if problem.Code(err) == api.NotFound {
		return nil // the policy set was deleted after the job was queued
	} else if err != nil || p.Status != v1.PolicyPending {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, min(policyBuildTime, time.Until(p.Created.Add(policyBuildRetry))))
	defer cancel()
	build, err := c.buildPolicyArtifacts(limited, p)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		build = v1.PolicyBuild{FailureCode: "timeout", Error: "the build did not finish in time",
			Hint: "a build gets three minutes; if the tests take less, check the server log and publish again"}
	} else if err != nil {
		return err
	}
	return c.store.FinishPolicyBuild(ctx, job, build)
}

func (c *Control) buildPolicyArtifacts(ctx context.Context, p postgres.PolicyVersion) (v1.PolicyBuild, error) {
	source, err := c.openArtifact(ctx, artifact.Name{Kind: postgres.KindPolicySource, Owner: p.Organisation, Digest: p.SourceDigest})
	if err != nil {
		return v1.PolicyBuild{}, err
	}
	defer source.Close()
	b, err := policyset.Build(ctx, c.runs.Engines, source)
	if err == nil && b.Tests != nil {
		b.TestsDigest, err = c.putArtifact(ctx, postgres.KindPolicyResult, p.Organisation, b.Tests)
	}
	if err == nil && b.Bundle != nil {
		b.BundleDigest, err = c.putArtifact(ctx, postgres.KindPolicyBundle, p.Organisation, b.Bundle)
	}
	return b.PolicyBuild, err
}
