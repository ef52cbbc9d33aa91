package postgres

import (
	"context"
	"errors"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// A GuestRollout is a rollout with what decides which parts of it a member of its repository may read.
type GuestRollout struct {
	*hosted.Rollout
	Source forge.Repository
	Hidden []string // the keys of the stacks that are linked or in another project, and so have their own readers
}

// GuestRollout checks no permission: the caller must ask the forge about the repository.
func (s *Store) GuestRollout(ctx context.Context, id string) (g GuestRollout, err error) {
	var nobody identity.Principal
	err = s.View(ctx, func(v *View) (err error) {
		if g.Rollout, g.Source, err = v.Rollout(ctx, Server(), id); err != nil {
			return err
		}
		if g.Hidden, err = v.deniedKeys(ctx, nobody, identity.RunRead, g.Source, g.Rollout); err != nil {
			return err
		}
		return v.hideReplayedPlans(ctx, nobody, g.Source, g.PolicyChange)
	})
	if err != nil {
		return GuestRollout{}, err
	}
	for _, m := range g.Members {
		if m.Linked && !slices.Contains(g.Hidden, m.Key) {
			g.Hidden = append(g.Hidden, m.Key)
		}
	}
	return g, nil
}

// RefuseDisabledSignIn returns an error if an issuer's account belongs to a user who is disabled.
func (s *Store) RefuseDisabledSignIn(ctx context.Context, issuer, subject string) error {
	return s.View(ctx, func(v *View) error {
		var id, name string
		err := v.tx.QueryRow(ctx, sqlSignedIn, pgx.NamedArgs{"issuer": issuer, "subject": subject}).Scan(&id, &name)
		if errors.Is(err, pgx.ErrNoRows) {
			return nil
		} else if err != nil {
			return err
		}
		return v.refuseDisabled(ctx, id)
	})
}
