//go:build integration

package postgres_test

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/workload"
)

func (w world) credentialCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	p := workload.Profile{Organisation: w.org.Organisation, CredentialSettings: v1.CredentialSettings{Name: "prod", Cloud: "aws", Stack: w.stack.ID,
		Plan: "arn:aws:iam::123456789012:role/plan", Apply: "arn:aws:iam::123456789012:role/apply"}}
	return map[string]func(*postgres.Update) error{
		"CredentialProfiles": func(u *postgres.Update) error {
			_, err := u.CredentialProfiles(ctx, who, p.Organisation, identity.OrganisationRead)
			return err
		},
		"SaveCredentialProfile": func(u *postgres.Update) error {
			return u.SaveCredentialProfile(ctx, who, p.Organisation, v1.SaveCredentialProfile{CredentialSettings: p.CredentialSettings})
		},
		"RecordVerification":      func(u *postgres.Update) error { return u.RecordVerification(ctx, who, p) },
		"DeleteCredentialProfile": func(u *postgres.Update) error { return u.DeleteCredentialProfile(ctx, who, p) },
	}
}
