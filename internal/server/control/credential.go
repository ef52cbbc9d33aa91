package control

import (
	"cmp"
	"context"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/workload"
)

func (c *Control) credentialProfiles(ctx context.Context, who identity.Principal, organisation string, needs identity.Permission) ([]workload.Profile, error) {
	return viewResult(ctx, c, func(v *postgres.View) ([]workload.Profile, error) {
		o, err := v.Home(ctx, who, organisation)
		if err != nil {
			return nil, err
		}
		return v.CredentialProfiles(ctx, who, o.ID, needs)
	})
}

func (c *Control) findProfile(ctx context.Context, who identity.Principal, in v1.ShowCredentialProfile, needs identity.Permission) (workload.Profile, error) {
	all, err := c.credentialProfiles(ctx, who, in.Organisation, needs)
	for _, p := range all {
		if strings.EqualFold(p.Name, in.Profile) {
			return p, err
		}
	}
	return workload.Profile{}, cmp.Or(err, error(problem.New(api.NotFound, "credential profile %.90q not found", in.Profile).WithAction(problem.ListCredentials.Action())))
}

// CredentialProfiles lists the profiles of the named organisation.
func (c *Control) CredentialProfiles(ctx context.Context, who identity.Principal, organisation string) (out []v1.CredentialProfile, _ error) {
	all, err := c.credentialProfiles(ctx, who, organisation, identity.OrganisationRead)
	for _, p := range all {
		out = append(out, p.Describe(c.Issuer()))
	}
	return out, err
}

// CredentialProfile returns one profile.
func (c *Control) CredentialProfile(ctx context.Context, who identity.Principal, in v1.ShowCredentialProfile) (v1.CredentialProfile, error) {
	p, err := c.findProfile(ctx, who, in, identity.OrganisationRead)
	return p.Describe(c.Issuer()), err
}

// SaveCredentialProfile adds or replaces a profile.
func (c *Control) SaveCredentialProfile(ctx context.Context, who identity.Principal, in v1.SaveCredentialProfile) (v1.CredentialProfile, error) {
	err := c.Update(ctx, func(u *postgres.Update) error {
		o, err := u.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		return u.SaveCredentialProfile(ctx, who, o.ID, in)
	})
	if err != nil {
		return v1.CredentialProfile{}, err
	}
	return c.CredentialProfile(ctx, who, v1.ShowCredentialProfile{Organisation: in.Organisation, Profile: in.Name})
}

// VerifyCredentialProfile tests a profile against its cloud. A wrong trust policy undoes
// an earlier verification; an outage does not.
func (c *Control) VerifyCredentialProfile(ctx context.Context, who identity.Principal, in v1.VerifyCredentialProfile) (none v1.CredentialProfile, _ error) {
	p, err := c.findProfile(ctx, who, v1.ShowCredentialProfile(in), identity.OrganisationAdmin)
	if err != nil {
		return none, err
	}
	signer, err := c.activeSigner(ctx)
	if err != nil {
		return none, err
	}
	switch err = c.issuer.Verify(ctx, signer, p); {
	case err == nil:
		p.Verified = p.Fingerprint(c.Issuer())
	case problem.Code(err) == api.Refused:
		p.Verified = ""
	default:
		return none, err
	}
	described := p.Describe(c.Issuer())
	if saveErr := c.Update(ctx, func(u *postgres.Update) error { return u.RecordVerification(ctx, who, p) }); saveErr != nil {
		return described, saveErr
	}
	return described, err
}

// DeleteCredentialProfile deletes a profile. Runs that were created with it get no more tokens.
func (c *Control) DeleteCredentialProfile(ctx context.Context, who identity.Principal, in v1.DeleteCredentialProfile) error {
	p, err := c.findProfile(ctx, who, v1.ShowCredentialProfile(in), identity.OrganisationAdmin)
	if err != nil {
		return err
	}
	return c.Update(ctx, func(u *postgres.Update) error { return u.DeleteCredentialProfile(ctx, who, p) })
}
