package control

import (
	"cmp"
	"context"
	"math"
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A PolicySetStatus is a set with its newest versions, published or not.
type PolicySetStatus struct {
	v1.PolicySet
	Versions []postgres.PolicyVersion // newest first
}

// PolicySets lists an organisation's sets by name, each with up to limit versions.
func (c *Control) PolicySets(ctx context.Context, who identity.Principal, organisation string, limit int) ([]PolicySetStatus, error) {
	return viewResult(ctx, c, func(v *postgres.View) (all []PolicySetStatus, err error) {
		sets, err := v.PolicySets(ctx, who, organisation)
		slices.SortFunc(sets, func(a, b v1.PolicySet) int { return cmp.Compare(a.Name, b.Name) })
		for _, set := range sets {
			versions, err := v.PolicyVersions(ctx, who, set.ID, math.MaxInt32, limit)
			if err != nil {
				return nil, err
			}
			all = append(all, PolicySetStatus{set, versions})
		}
		return all, err
	})
}

// PolicyVersions returns a set's versions below a number, newest first.
func (c *Control) PolicyVersions(ctx context.Context, who identity.Principal, set string, before int64, limit int) ([]postgres.PolicyVersion, error) {
	return viewResult(ctx, c, func(v *postgres.View) ([]postgres.PolicyVersion, error) {
		return v.PolicyVersions(ctx, who, set, int32(min(before, math.MaxInt32)), limit)
	})
}

// CreatePolicySet creates a set without versions.
func (c *Control) CreatePolicySet(ctx context.Context, who identity.Principal, organisation, name string) (v1.PolicySet, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (v1.PolicySet, error) {
		return u.CreatePolicySet(ctx, who, "", organisation, name)
	})
}

// AttachPolicy attaches a published version to an organisation, project or stack.
func (c *Control) AttachPolicy(ctx context.Context, who identity.Principal, target string, o v1.AttachmentOptions) (v1.PolicyAttachment, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (v1.PolicyAttachment, error) { return u.AttachPolicy(ctx, who, "", target, o) })
}

// StackPolicies returns the policies that cover a stack, including those from /api/v2.
func (c *Control) StackPolicies(ctx context.Context, who identity.Principal, stack string) ([]run.Policy, error) {
	return viewResult(ctx, c, func(v *postgres.View) ([]run.Policy, error) {
		all, _, err := v.StackPolicies(ctx, who, stack)
		return all, err
	})
}
