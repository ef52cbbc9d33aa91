package backup

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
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
	if err := in.reportSurvivors(ctx, r); err != nil {
		return r, fmt.Errorf("the backup was restored, but the search for newer states failed; the server repeats it when it starts: %w", err)
	}
	return r, in.checkReport(r, "the backup was restored, but verification failed")
}

// reportSurvivors puts a hold on each stack that has a newer state in the artifact store than in the restored database,
// and adds a warning that names the stack.
func (in Installation) reportSurvivors(ctx context.Context, r *Report) error {
	store, err := postgres.Open(ctx, in.Database)
	if err != nil {
		return err
	}
	defer store.Close()
	found, err := control.New(store, in.Artifacts, in.Keys).FindSurvivingStates(ctx)
	for _, x := range found {
		r.Warnings = append(r.Warnings, fmt.Sprintf("stack %s has a state that is newer than the backup; start the server, then see `assize state surviving list`", x.Name))
	}
	r.Warnings = slices.Compact(r.Warnings)
	return err
}
