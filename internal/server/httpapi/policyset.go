package httpapi

import (
	"cmp"
	"context"
	"io"
	"math"
	"net/http"
	"strconv"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) policySets() []endpoint {
	publish := newEndpoint("Upload a new version of a policy set and queue its build", identity.PolicyAdmin, s.control.PublishPolicyVersion)
	publish.status = http.StatusAccepted
	return []endpoint{
		newCreateEndpoint("Create a policy set", identity.PolicyAdmin, s.createPolicySet),
		newEndpoint("List policy sets by name", identity.PolicyRead, s.listPolicySets),
		newEndpoint("Delete a policy set that is not attached", identity.PolicyAdmin, s.deletePolicySet),
		publish,
		newEndpoint("List a policy set's versions, newest first", identity.PolicyRead, s.listPolicyVersions),
		newEndpoint("Get a policy version and the result of its build", identity.PolicyRead, s.showPolicyVersion),
		newEndpoint("Download a policy version's source archive or test results", identity.PolicyAdmin, s.downloadPolicyArtifact),
		newCreateEndpoint("Attach a policy version to an organisation or project", identity.PolicyAdmin, s.attachPolicy),
		newCreateEndpoint("Attach a policy version to a stack", identity.PolicyAdmin, s.attachStackPolicy),
		newEndpoint("List the policy attachments in an organisation", identity.PolicyRead, s.listPolicyAttachments),
		newEndpoint("List a stack's policy attachments, including inherited ones", identity.PolicyRead, s.listStackPolicyAttachments),
		newEndpoint("Remove a policy attachment", identity.PolicyAdmin, s.detachPolicy),
		newEndpoint("Get the policies that cover a stack, including those from /api/v2", identity.PolicyRead, s.showStackPolicies),
		newEndpoint("List the local stacks that a mandatory policy or required approvals cover", identity.PolicyRead, s.listUnenforcedStacks),
		newEndpoint("Get a run's policy snapshot, results and overrides", identity.RunRead, s.showRunPolicy),
		newEndpoint("Evaluate a policy version against stored plans; a page can be short or empty", identity.PolicyAdmin, s.replayPolicyVersion),
	}
}

func (s *server) createPolicySet(ctx context.Context, who identity.Principal, in v1.CreatePolicySet) (out v1.PolicySet, err error) {
	err = s.control.Update(ctx, func(u *postgres.Update) error {
		o, err := u.Home(ctx, who, in.Organisation)
		if err == nil {
			out, err = u.CreatePolicySet(ctx, who, in.IdempotencyKey, o.ID, in.Name)
		}
		return err
	})
	return out, err
}

func (s *server) listPolicySets(ctx context.Context, who identity.Principal, in v1.ListPolicySets) (out v1.Page[v1.PolicySet], err error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return out, err
	}
	var all []v1.PolicySet
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err == nil {
			all, err = v.PolicySets(ctx, who, o.ID)
		}
		return err
	})
	key := func(p v1.PolicySet) string { return p.Name }
	return buildPage(c, itemsAfter(c, all, key), key, func(p v1.PolicySet) v1.PolicySet { return p }), err
}

func (s *server) deletePolicySet(ctx context.Context, who identity.Principal, in v1.DeletePolicySet) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.DeletePolicySet(ctx, who, in.IdempotencyKey, in.Set) })
}

func (s *server) listPolicyVersions(ctx context.Context, who identity.Principal, in v1.ListPolicyVersions) (out v1.Page[v1.PolicyVersion], err error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return out, err
	}
	below, err := strconv.ParseInt(cmp.Or(c.after, strconv.Itoa(math.MaxInt32)), 10, 32)
	if err != nil {
		return out, problem.New(api.Invalid, "invalid cursor")
	}
	var found []postgres.PolicyVersion
	err = s.control.View(ctx, func(v *postgres.View) error {
		found, err = v.PolicyVersions(ctx, who, in.Set, int32(below), c.fetchLimit())
		return err
	})
	key := func(p postgres.PolicyVersion) string { return strconv.Itoa(p.Number) }
	return buildPage(c, found, key, func(p postgres.PolicyVersion) v1.PolicyVersion { return p.PolicyVersion }), err
}

func (s *server) showPolicyVersion(ctx context.Context, who identity.Principal, in v1.ShowPolicyVersion) (v1.PolicyVersion, error) {
	var p postgres.PolicyVersion
	err := s.control.View(ctx, func(v *postgres.View) (err error) {
		p, err = v.PolicyVersion(ctx, who, in.Version)
		return err
	})
	return p.PolicyVersion, err
}

func (s *server) downloadPolicyArtifact(ctx context.Context, who identity.Principal, in v1.DownloadPolicyArtifact) (stream, error) {
	content, err := s.control.OpenPolicyArtifact(ctx, who, in.Version, in.Name)
	return stream{size: -1, write: func(w io.Writer) error {
		defer content.Close()
		_, err := io.Copy(w, content)
		return err
	}}, err
}
