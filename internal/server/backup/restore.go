package backup

import (
	"context"
	"fmt"
	"io"

	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// Restore loads a backup into an empty database, and an artifact store that is empty or the
// same installation's, and verifies the result. The database is loaded last and atomically,
// so a restore that fails before then can be repeated.
func (in Installation) Restore(ctx context.Context, from *artifact.Store) (*Report, error) {
	m, err := readManifest(ctx, from)
	if err != nil {
		return nil, err
	}
	if err := postgres.CheckRestore(ctx, in.Database, m.Database); err != nil {
		return nil, err
	}
	if err := in.Artifacts.Bind(ctx, m.Database.Installation); err != nil {
		return nil, err
	}
	required := map[artifact.Name]bool{}
	for _, name := range m.Artifacts {
		required[name] = true
	}
	r := in.newReport()
	if _, err := in.transferArtifacts(ctx, from, in.Artifacts, required, r); err != nil {
		return r, err
	}
	if err := in.checkReport(r, "the backup is damaged, and the database was not restored"); err != nil {
		return r, err
	}
	warnings, err := postgres.Restore(ctx, in.Database, m.Database, m.Snapshot, func(table postgres.Table) (io.ReadCloser, error) {
		return from.Open(ctx, artifact.Name{Kind: kindBackup, Owner: ownerTable, Digest: table.Digest})
	})
	if err != nil {
		return r, err
	}
	if r, err = in.inspectContents(ctx); err != nil {
		return r, fmt.Errorf("the backup was restored, but not verified: %w", err)
	}
	r.Snapshot, r.Warnings = m.Snapshot, append(r.Warnings, warnings...)
	return r, in.checkReport(r, "the backup was restored, but verification failed")
}
