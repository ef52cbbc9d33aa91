package httpapi

import (
	"context"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A policyTarget is a stack's ID, or an organisation's name with an optional project ID.
type policyTarget struct{ organisation, project, stack string }

func (t policyTarget) resolveID(ctx context.Context, v *postgres.View, who identity.Principal) (string, error) {
	if t.stack != "" {
		s, err := v.Stack(ctx, who, t.stack)
		return s.ID, err
	}
	o, err := v.Home(ctx, who, t.organisation)
	if err != nil || t.project == "" {
		return o.ID, err
	}
	p, err := v.Project(ctx, who, t.project)
	if err == nil && p.Organisation != o.ID {
		err = problem.New(api.NotFound, "the project belongs to another organisation")
	}
	return p.ID, err
}

func (s *server) attachPolicy(ctx context.Context, who identity.Principal, in v1.AttachPolicy) (v1.PolicyAttachment, error) {
	return s.attachTo(ctx, who, policyTarget{organisation: in.Organisation, project: in.Project}, in.IdempotencyKey, in.AttachmentOptions)
}

func (s *server) attachStackPolicy(ctx context.Context, who identity.Principal, in v1.AttachStackPolicy) (v1.PolicyAttachment, error) {
	return s.attachTo(ctx, who, policyTarget{stack: in.Stack}, in.IdempotencyKey, in.AttachmentOptions)
}

func (s *server) attachTo(ctx context.Context, who identity.Principal, t policyTarget, key string, o v1.AttachmentOptions) (out v1.PolicyAttachment, err error) {
	err = s.control.Update(ctx, func(u *postgres.Update) error {
		id, err := t.resolveID(ctx, &u.View, who)
		if err == nil {
			out, err = u.AttachPolicy(ctx, who, key, id, o)
		}
		return err
	})
	return out, err
}

func (s *server) listPolicyAttachments(ctx context.Context, who identity.Principal, in v1.ListPolicyAttachments) (v1.Page[v1.PolicyAttachment], error) {
	return s.attachmentsOf(ctx, who, policyTarget{organisation: in.Organisation, project: in.Project}, in.Paging)
}

func (s *server) listStackPolicyAttachments(ctx context.Context, who identity.Principal, in v1.ListStackPolicyAttachments) (v1.Page[v1.PolicyAttachment], error) {
	return s.attachmentsOf(ctx, who, policyTarget{stack: in.Stack}, in.Paging)
}

func (s *server) attachmentsOf(ctx context.Context, who identity.Principal, t policyTarget, p v1.Paging) (out v1.Page[v1.PolicyAttachment], err error) {
	c, err := parsePaging(p)
	if err != nil {
		return out, err
	}
	var all []v1.PolicyAttachment
	err = s.control.View(ctx, func(v *postgres.View) error {
		id, err := t.resolveID(ctx, v, who)
		if err == nil {
			all, err = v.PolicyAttachments(ctx, who, id)
		}
		return err
	})
	// sorts attachments in the order in which they are evaluated
	key := func(a v1.PolicyAttachment) string { return a.Scope + " " + a.ID }
	return buildPage(c, itemsAfter(c, all, key), key, func(a v1.PolicyAttachment) v1.PolicyAttachment { return a }), err
}

func (s *server) detachPolicy(ctx context.Context, who identity.Principal, in v1.DetachPolicy) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.DetachPolicy(ctx, who, in.IdempotencyKey, in.Attachment) })
}

func (s *server) showStackPolicies(ctx context.Context, who identity.Principal, in v1.ShowStackPolicies) (out v1.StackPolicies, err error) {
	var all []run.Policy
	err = s.control.View(ctx, func(v *postgres.View) error {
		all, out.Warning, err = v.StackPolicies(ctx, who, in.Stack)
		return err
	})
	for _, p := range all {
		out.Policies = append(out.Policies, appliedPolicy(p))
	}
	return out, err
}

func (s *server) listUnenforcedStacks(ctx context.Context, who identity.Principal, in v1.ListUnenforcedStacks) (out v1.UnenforcedStacks, err error) {
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err == nil {
			out.Items, err = v.UnenforcedStacks(ctx, who, o.ID)
		}
		return err
	})
	return out, err
}

func appliedPolicy(p run.Policy) v1.AppliedPolicy {
	return v1.AppliedPolicy{Name: p.Name, Kind: string(p.Kind), Scope: p.Scope, Set: p.Set, Version: p.Version, Number: p.Number,
		Attachment: p.Attachment, BundleDigest: p.Digest, Enforcement: p.Enforcement, ForbidAutoOverride: p.ForbidAutoOverride}
}
