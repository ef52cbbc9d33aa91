//go:build integration

package postgres_test

import (
	"context"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

var aDigest = "sha256:" + strings.Repeat("0", 64)

// anArchive is an archive that is assumed to exist.
var anArchive = postgres.Archive{Digest: aDigest, Size: 1}

func (w world) configurationCalls(ctx context.Context, who identity.Principal) map[string]func(*postgres.Update) error {
	return map[string]func(*postgres.Update) error{
		"Configuration":  func(u *postgres.Update) error { _, err := u.Configuration(ctx, who, w.configuration); return err },
		"Configurations": func(u *postgres.Update) error { _, _, err := u.Configurations(ctx, who, w.stack.ID, 0, 9); return err },
		"CheckConfigurationSource": func(u *postgres.Update) error {
			return u.CheckConfigurationSource(ctx, who, w.stack.ID, w.configuration)
		},
		"CurrentConfiguration": func(u *postgres.Update) error {
			_, err := u.CurrentConfiguration(ctx, who, w.stack.ID)
			return err
		},
		"CreateConfiguration": func(u *postgres.Update) error {
			_, _, err := u.CreateConfiguration(ctx, who, w.stack.ID, postgres.Configuration{Source: "terraform"})
			return err
		},
		"KeepConfiguration": func(u *postgres.Update) error {
			_, err := u.KeepConfiguration(ctx, who, w.configuration, anArchive)
			return err
		},
		"ConfigurationToRead": func(u *postgres.Update) error {
			_, err := u.ConfigurationToRead(ctx, who, w.configuration)
			if problem.Code(err) == api.NotFound && strings.Contains(err.Error(), "pending") {
				return nil // permitted, but it does not exist
			}
			return err
		},
		"ArchiveConfiguration": func(u *postgres.Update) error { return u.ArchiveConfiguration(ctx, who, w.configuration) },
	}
}

// TestUploader checks that the upload secret acts as the version's creator, as long as that principal
// has the permission.
func TestUploader(t *testing.T) {
	t.Parallel()
	store, conn := openStore(t)
	w := newWorld(t, store)
	grantRole(t, store, w.owner, w.member.ID, identity.Planner, w.org)
	var created postgres.Configuration
	var secret string
	mustUpdate(t, store, func(u *postgres.Update) (err error) {
		created, secret, err = u.CreateConfiguration(t.Context(), w.member, w.stack.ID, postgres.Configuration{Source: "tfe-api"})
		return err
	})
	uploader := func(id, secret string) (who identity.Principal, err error) {
		err = store.View(t.Context(), func(v *postgres.View) error { who, _, err = v.Uploader(t.Context(), id, secret); return err })
		return who, err
	}
	if who, err := uploader(created.ID, secret); err != nil || who != w.member {
		t.Errorf("%+v, %v", who, err)
	}
	for name, shown := range map[string][2]string{
		"no secret":              {created.ID, ""},
		"another's secret":       {w.configuration, secret},
		"another secret":         {created.ID, secret[:len(secret)-1]},
		"no version":             {"cfg_0000000000000000000000", secret},
		"the digest as a secret": {created.ID, aDigest},
	} {
		if who, err := uploader(shown[0], shown[1]); problem.Code(err) != api.NotFound {
			t.Errorf("%s: %+v, %v", name, who, err)
		}
	}
	if n := queryCount(t, conn, "SELECT count(*) FROM configurations c WHERE c::text LIKE '%' || $1 || '%'", secret); n != 0 {
		t.Error("the table holds the secret")
	}
	mustUpdate(t, store, func(u *postgres.Update) error {
		return u.Revoke(t.Context(), w.owner, w.member.ID, identity.Grant{Role: identity.Planner, Scope: w.org})
	})
	if _, err := uploader(created.ID, secret); problem.Code(err) != api.NotFound {
		t.Errorf("the upload URL still works after the role was revoked: %v", err)
	}
	executeSQL(t, conn, "UPDATE configurations SET created_at = created_at - interval '25 hours'")
	if _, err := uploader(w.configuration, w.secret); problem.Code(err) != api.Conflict {
		t.Errorf("after a day: %v", err)
	}
}
