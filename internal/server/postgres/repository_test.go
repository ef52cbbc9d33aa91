//go:build integration

package postgres_test

import (
	"context"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func forgeCalls(ctx context.Context, who identity.Principal, r forge.Repository) map[string]func(*postgres.Update) error {
	c := forge.Connection{ID: r.Connection, Organisation: r.Organisation, Name: "rollouts", Kind: forge.Gitea, Sealed: []byte{1}}
	errOf := func(_ any, err error) error { return err }
	return map[string]func(*postgres.Update) error{
		"Connections":       func(u *postgres.Update) error { return errOf(u.Connections(ctx, who, r.Organisation)) },
		"PrepareConnection": func(u *postgres.Update) error { return errOf(u.PrepareConnection(ctx, who, c)) },
		"SaveConnection":    func(u *postgres.Update) error { return u.SaveConnection(ctx, who, c) },
		"DeleteConnection":  func(u *postgres.Update) error { return u.DeleteConnection(ctx, who, c) },
		"Repository":        func(u *postgres.Update) error { return errOf(u.Repository(ctx, who, r.ID)) },
		"Repositories":      func(u *postgres.Update) error { return errOf(u.Repositories(ctx, who, r.Organisation)) },
		"FormerRepository":  func(u *postgres.Update) error { return errOf(u.FormerRepository(ctx, who, r)) },
		"ConnectRepository": func(u *postgres.Update) error { return errOf(u.ConnectRepository(ctx, who, r)) },
		"RepositorySources": func(u *postgres.Update) error { return errOf(u.RepositorySources(ctx, who, r.ID)) },
		"ChangeRepositorySources": func(u *postgres.Update) error {
			return errOf(u.ChangeRepositorySources(ctx, who, r.ID, []string{"https://git.test/a/b"}, nil))
		},
		"DisconnectRepository":      func(u *postgres.Update) error { return u.DisconnectRepository(ctx, who, r.ID) },
		"ForceDisconnectRepository": func(u *postgres.Update) error { return u.ForceDisconnectRepository(ctx, who, r.ID) },
	}
}

func TestForgesAreHiddenFromStrangers(t *testing.T) {
	t.Parallel()
	store, w := policyWorld(t)
	_, repository, _ := newRollout(t, store, w)
	stranger, _ := createOrganisation(t, store, "other")
	for name, call := range forgeCalls(t.Context(), stranger, repository) {
		if err := store.Update(t.Context(), call); problem.Code(err) != api.NotFound {
			t.Errorf("%s: got %v, want not found", name, err)
		}
	}
}

func TestVariablesReturnWithTheirRepository(t *testing.T) {
	t.Parallel()
	store, w := policyWorld(t)
	ctx := t.Context()
	_, repository, _ := newRollout(t, store, w)
	secret := postgres.Variable{ID: "var_0000000000000000000001", Category: "env", Key: "TOKEN", Sensitive: true, Value: []byte("SEALED\x00value")}
	mustUpdate(t, store, func(u *postgres.Update) error {
		return u.SaveVariables(ctx, w.owner, postgres.VariableOwner{Repository: repository.ID}, postgres.VariableBatch{Set: []postgres.Variable{secret}})
	})

	// The second repository has the first one's name, but is another on the forge.
	for _, next := range []struct {
		remoteID  int64
		variables int
	}{{repository.RemoteID + 1, 0}, {repository.RemoteID, 1}, {repository.RemoteID, 1}} {
		mustUpdate(t, store, func(u *postgres.Update) error { return u.DisconnectRepository(ctx, w.owner, repository.ID) })
		wanted := repository
		wanted.ID, wanted.RemoteID = "", next.remoteID
		var found []postgres.Variable
		mustUpdate(t, store, func(u *postgres.Update) (err error) {
			if repository, err = u.ConnectRepository(ctx, w.owner, wanted); err == nil {
				found, err = u.OwnedVariables(ctx, w.owner, postgres.VariableOwner{Repository: repository.ID})
			}
			return err
		})
		if len(found) != next.variables {
			t.Errorf("repository %d has %d variables, want %d", next.remoteID, len(found), next.variables)
		}
	}
}
