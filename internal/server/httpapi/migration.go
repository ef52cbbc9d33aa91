package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) migrationEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List what migrations have copied", identity.StackCreate, s.listMigrationCopies),
		newEndpoint("Record what a migration has copied", identity.StackCreate, s.saveMigrationCopies),
	}
}

func (s *server) listMigrationCopies(ctx context.Context, who identity.Principal, in v1.ListMigrationCopies) (out v1.Page[v1.MigrationCopy], _ error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return out, err
	}

	var found []v1.MigrationCopy
	err = s.control.View(ctx, func(v *postgres.View) error {
		o, err := v.Home(ctx, who, in.Organisation)
		if err == nil {
			found, err = v.MigrationCopies(ctx, who, o.ID, c.after, c.fetchLimit())
		}
		return err
	})
	return buildPage(c, found, func(m v1.MigrationCopy) string { return m.Key }, func(m v1.MigrationCopy) v1.MigrationCopy { return m }), err
}

func (s *server) saveMigrationCopies(ctx context.Context, who identity.Principal, in v1.SaveMigrationCopies) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error {
		o, err := u.Home(ctx, who, in.Organisation)
		if err != nil {
			return err
		}
		return u.SaveMigrationCopies(ctx, who, o.ID, in.Copies)
	})
}
