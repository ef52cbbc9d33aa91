package daemon

import (
	"cmp"
	"context"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/backup"
	"github.com/assize-iac/assize/internal/server/postgres/cluster"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Maintenance backs up, restores and verifies the data of a server with the given settings
// (docs/operations/backup.md). A report may accompany an error.
type Maintenance struct {
	Settings Settings
	Progress func(done, total int) // counts artifacts; may be nil
	CopyKey  string                // the file to which a backup copies the key that the server generated
}

// Backup writes a backup to an empty directory or S3 prefix.
func (m Maintenance) Backup(ctx context.Context, location string) (*backup.Report, error) {
	if err := cmp.Or(m.Settings.checkExisting(), m.checkLocation(location)); err != nil {
		return nil, err
	}
	return m.run(ctx, OpenArtifacts, func(in backup.Installation) (*backup.Report, error) {
		if err := m.secureKeys(ctx, in.Keys, location); err != nil {
			return nil, err
		}
		to, err := createArtifacts(ctx, location, in.Keys)
		if err != nil {
			return nil, err
		}
		defer to.Close()
		return in.Backup(ctx, to)
	})
}

// Restore loads a backup into an empty database or data directory.
func (m Maintenance) Restore(ctx context.Context, location string) (*backup.Report, error) {
	if err := cmp.Or(m.Settings.Check(), m.checkLocation(location)); err != nil {
		return nil, err
	}
	if m.Settings.Database == "" {
		if err := makeData(m.Settings.Data); err != nil {
			return nil, err
		}
	}
	return m.run(ctx, createArtifacts, func(in backup.Installation) (*backup.Report, error) {
		from, err := OpenArtifacts(ctx, location, in.Keys)
		if err != nil {
			return nil, err
		}
		defer from.Close()
		return in.Restore(ctx, from)
	})
}

// Verify checks the database against the artifact store.
func (m Maintenance) Verify(ctx context.Context) (*backup.Report, error) {
	if err := m.Settings.checkExisting(); err != nil {
		return nil, err
	}
	return m.run(ctx, OpenArtifacts, func(in backup.Installation) (*backup.Report, error) { return in.Verify(ctx) })
}

// checkLocation refuses a backup inside the artifact store, where it would share the store's fate.
func (m Maintenance) checkLocation(location string) error {
	if location == "" || isInside(location, m.Settings.artifactLocation()) {
		return problem.New(api.Invalid, "invalid backup location: must be a directory or S3 prefix outside the artifact store").
			WithHint("use another disk or bucket")
	}
	return nil
}

// isInside reports whether a path or S3 URL is the same as parent, or below it.
func isInside(location, parent string) bool {
	normalise := func(location string) string {
		if u, err := url.Parse(location); err == nil && inBucket(location) {
			location = u.Query().Get("endpoint") + " " + u.Host + u.Path
		} else if absolute, err := filepath.Abs(location); err == nil {
			location = absolute
		}
		return strings.TrimRight(location, "/") + "/"
	}
	return strings.HasPrefix(normalise(location), normalise(parent))
}

type storeOpener func(context.Context, string, artifact.Keys) (*artifact.Store, error)

// run opens the server's data for fn. It shares the private Postgres of a running server.
func (m Maintenance) run(ctx context.Context, open storeOpener, fn func(backup.Installation) (*backup.Report, error)) (_ *backup.Report, err error) {
	s := &Server{settings: m.Settings}
	defer s.releaseResources()
	if s.keys, err = s.settings.loadKeys(ctx); err != nil {
		return nil, err
	}
	if s.artifacts, err = open(ctx, s.settings.artifactLocation(), s.keys); err != nil {
		return nil, err
	}
	if s.settings.Database == "" {
		s.settings.Database = cluster.RunningURL(filepath.Join(s.settings.Data, dirPostgres), "postgres")
	}
	database, err := s.databaseURL(ctx)
	if err != nil {
		return nil, err
	}
	report, err := fn(backup.Installation{
		Database: database, Artifacts: s.artifacts, Keys: s.keys, AllowMissing: s.settings.AllowMissingArtifacts, Progress: m.Progress,
	})
	return report, withCause(err)
}
