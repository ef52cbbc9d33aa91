//go:build integration

package postgres_test

import (
	"context"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/vcslink"
)

func (w world) overviewCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	list := postgres.ListQuery{Organisation: w.org.Organisation, Limit: 1}
	return map[string]func(*postgres.Update) error{
		"Deployments": func(u *postgres.Update) error { _, err := u.Deployments(ctx, who, w.org.Organisation); return err },
		"Releases":    func(u *postgres.Update) error { _, err := u.Releases(ctx, who, w.org.Organisation); return err },
		"AppliedCommits": func(u *postgres.Update) error {
			_, err := u.AppliedCommits(ctx, who, w.org.Organisation, []string{w.stack.ID})
			return err
		},
		"Overview":   func(u *postgres.Update) error { _, err := u.Overview(ctx, who, w.org.Organisation, 1); return err },
		"VCSLinks":   func(u *postgres.Update) error { _, err := u.VCSLinks(ctx, who, w.org.Organisation, ""); return err },
		"ForgeNames": func(u *postgres.Update) error { _, err := u.ForgeNames(ctx, who, w.org.Organisation); return err },
		"EditVCSLink": func(u *postgres.Update) error {
			_, err := u.EditVCSLink(ctx, who, w.org.Organisation, vcslink.Stack, w.stack.Name, func(l *vcslink.Link) { l.Repository = "acme/infra" })
			return err
		},
		"StackList": func(u *postgres.Update) error { _, _, err := u.StackList(ctx, who, list); return err },
		"RunList":   func(u *postgres.Update) error { _, _, err := u.RunList(ctx, who, list); return err },
		"Drift":     func(u *postgres.Update) error { _, err := u.Drift(ctx, who, list); return err },
		"AuditList": func(u *postgres.Update) error {
			_, err := u.AuditList(ctx, who, postgres.AuditQuery{Organisation: w.org.Organisation})
			return err
		},
		"IgnoreDrift":   func(u *postgres.Update) error { return u.IgnoreDrift(ctx, who, w.run, postgres.DriftIgnore{}) },
		"UnignoreDrift": func(u *postgres.Update) error { return u.UnignoreDrift(ctx, who, w.run, run.DriftKind{}) },
		"StackSources":  func(u *postgres.Update) error { _, err := u.StackSources(ctx, who, w.org.Organisation); return err },
	}
}
