//go:build integration

package postgres_test

import (
	"context"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (w world) explorerCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	org := w.org.Organisation
	q := postgres.ExplorerQuery{Organisation: org}
	return map[string]func(*postgres.Update) error{
		"SearchResources": func(u *postgres.Update) error { _, err := u.SearchResources(ctx, who, q); return err },
		"SearchVersions":  func(u *postgres.Update) error { _, err := u.SearchVersions(ctx, who, q); return err },
		"CountVersions":   func(u *postgres.Update) error { _, err := u.CountVersions(ctx, who, q); return err },
		"SearchChanges":   func(u *postgres.Update) error { _, err := u.SearchChanges(ctx, who, q); return err },
		"Duplicates":      func(u *postgres.Update) error { _, err := u.Duplicates(ctx, who, q); return err },
		"IndexStatus":     func(u *postgres.Update) error { _, err := u.IndexStatus(ctx, who, org); return err },
		"MayDeleteStack":  func(u *postgres.Update) error { return u.MayDeleteStack(ctx, who, w.stack.ID, false) },
		"VisibleStacks": func(u *postgres.Update) error {
			_, err := u.VisibleStacks(ctx, who, org, []string{w.stack.ID})
			return err
		},
		"RequestStackPlan": func(u *postgres.Update) error {
			_, _, err := u.RequestStackPlan(ctx, who, w.stack.ID, api.Operation{})
			return err
		},
	}
}
