package backup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/server/tfc"
	"github.com/assize-iac/assize/internal/server/unsupported"
)

// Verify checks that every artifact the database refers to is intact, and that every secret
// decrypts. Servers can keep running.
func (in Installation) Verify(ctx context.Context) (*Report, error) {
	r, err := in.inspectContents(ctx)
	if err != nil {
		return r, err
	}
	// A verification must fail on missing artifacts, so it ignores AllowMissing, which may be set in the server's
	// environment.
	in.AllowMissing = false
	return r, in.checkReport(r, "verification failed")
}

func (in Installation) inspectContents(ctx context.Context) (*Report, error) {
	store, err := postgres.Open(ctx, in.Database)
	if err != nil {
		return nil, err
	}
	defer store.Close()
	installation, err := store.Installed(ctx)
	if err != nil {
		return nil, fmt.Errorf("reading the installation from the database: %w", err)
	}
	keys := &artifact.UsedKeys{Keys: in.Keys}
	in.Artifacts = in.Artifacts.WithKeys(keys)
	if err := in.Artifacts.CheckInstallation(ctx, installation); err != nil {
		return nil, err
	}
	r := in.newReport()
	if err := withoutSweeps(ctx, store, func(ctx context.Context) error { return in.readArtifacts(ctx, store, r) }); err != nil {
		return r, err
	}
	if r.Unsupported, err = store.Unsupported(ctx); err != nil {
		return r, err
	}
	if err := listWithheld(ctx, store, r); err != nil {
		return r, err
	}
	err = openSecrets(ctx, store, keys, r)
	r.Keys = slices.DeleteFunc(r.Keys, keys.IsUnused)
	return r, err
}

func (in Installation) readArtifacts(ctx context.Context, store *postgres.Store, r *Report) error {
	references, err := store.References(ctx, time.Now().Add(-control.SweepGrace))
	if err != nil {
		return err
	}
	r.References = len(references)
	names, err := listArtifacts(ctx, in.Artifacts, references, r)
	if err == nil {
		_, err = in.transferArtifacts(ctx, in.Artifacts, nil, names, r)
	}
	return err
}

// openSecrets checks that every secret in the database can be decrypted. To visit them all, it runs a key rotation that
// changes no secret.
func openSecrets(ctx context.Context, store *postgres.Store, keys artifact.Keys, r *Report) error {
	_, err := store.RotateSecrets(ctx, func(id, field string, text []byte) ([]byte, bool, error) {
		if _, err := sealed.Open(ctx, keys, sealed.Location{ID: id, Field: field}, text); err != nil {
			r.Problems = append(r.Problems, fmt.Sprintf("cannot decrypt %s of %s: %v", field, id, err))
		} else {
			r.Secrets++
		}
		return nil, false, nil
	})
	return err
}

// listWithheld adds to r each team access from an earlier release that gives fewer permissions than its level suggests,
// and names the role that would give the missing permissions.
func listWithheld(ctx context.Context, store *postgres.Store, r *Report) error {
	return store.RoundedAccesses(ctx, func(name string, a postgres.Access) error {
		lacking, err := tfc.Withheld(a)
		if err != nil || lacking == 0 {
			return err
		}

		setting := fmt.Sprintf("%s access from an earlier release does not give%s: to grant it, set the access again through /api/v2", a.Level, lacking.Join(" "))
		if a.Role != "" {
			setting += fmt.Sprintf(", or run assize grant give %s%s TEAM in that scope", a.Role, lacking.Join("+"))
		}
		if i := slices.IndexFunc(r.Unsupported, func(u unsupported.Use) bool { return u.Setting == setting }); i >= 0 {
			r.Unsupported[i].Where = append(r.Unsupported[i].Where, name)
		} else {
			r.Unsupported = append(r.Unsupported, unsupported.Use{Setting: setting, Where: []string{name}})
		}
		return nil
	})
}
