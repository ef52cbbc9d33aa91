package servercmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/server/backup"
	"github.com/assize-iac/assize/internal/server/daemon"
)

func newServerBackupCmd(g *globals) *cobra.Command {
	var copyKey string
	cmd := maintenanceCmd(g, &cobra.Command{
		Use:   "backup LOCATION",
		Short: "Back up the database and artifacts",
		Long: `Write a consistent, encrypted backup to an empty directory or S3 prefix. Run it
with the server's settings; servers can keep running.

The backup does not contain the encryption keys, and cannot be restored without
them. If the server generated its own key, the first backup needs --copy-key.
See docs/operations/backup.md.`,
		Example: `  assize server backup /backups/monday --data /srv/assize --copy-key ~/assize.key
  assize server backup 's3://backups/monday?region=eu-central-1'`,
		Args: command.RequireOneArg("backup location", "assize server backup /backups/monday"),
	}, "Backed up", func(m daemon.Maintenance, ctx context.Context, location string) (*backup.Report, error) {
		m.CopyKey = copyKey
		return m.Backup(ctx, location)
	})
	cmd.Flags().StringVar(&copyKey, "copy-key", "", "copy the server's generated encryption key to `FILE`, which a restore needs")
	return cmd
}

func newServerRestoreCmd(g *globals) *cobra.Command {
	return maintenanceCmd(g, &cobra.Command{
		Use:   "restore LOCATION",
		Short: "Restore a backup into an empty database",
		Long: `Restore a backup and verify the result. Run it before starting the new server,
with that server's settings and the original encryption keys.

The database must be empty. The artifact store must be empty, or the original
one if the original database is no longer used.

The restored server applies nothing and writes to no forge until
"assize run resume". See docs/operations/backup.md.`,
		Example: `  assize server restore /backups/monday --data /srv/restored --artifact-key-file artifacts.key`,
		Args:    command.RequireOneArg("backup location", "assize server restore /backups/monday"),
	}, "Restored", daemon.Maintenance.Restore)
}

func newServerVerifyCmd(g *globals) *cobra.Command {
	return maintenanceCmd(g, &cobra.Command{
		Use:   "verify",
		Short: "Check the database against the artifact store",
		Long: `Read every artifact that the database refers to and decrypt every secret. Exit
with 1 if any is missing or damaged. Unsupported stored settings are listed as
warnings (docs/reference/unsupported.md). Run it with the server's settings; servers can
keep running.`,
		Example: `  assize server verify --data /srv/assize`,
		Args:    cobra.NoArgs,
	}, "Verified", func(m daemon.Maintenance, ctx context.Context, _ string) (*backup.Report, error) {
		return m.Verify(ctx)
	})
}

// maintenanceCmd completes a backup, restore or verify command. It gives cmd the server's flags, and makes it call
// run and print the report.
func maintenanceCmd(g *globals, cmd *cobra.Command, verb string, run func(daemon.Maintenance, context.Context, string) (*backup.Report, error)) *cobra.Command {
	m := daemon.Maintenance{Settings: daemon.Defaults(os.Getenv)}
	settingFlags(cmd, &m.Settings)
	// All of the server's flags are accepted, so that its command line can be reused.
	for _, s := range m.Settings.Table() {
		if s.Flag != "" && s.Flag != "data" && !strings.Contains(s.Flag, "artifact") {
			cmd.Flags().Lookup(s.Flag).Hidden = true
		}
	}
	asJSON := cmd.Flags().Bool("json", false, "print JSON")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := m.Settings.ReadEnvironment(os.Getenv, cmd.Flags().Changed); err != nil {
			return err
		}
		ctx, _, stop := command.WatchInterrupts(cmd.Context())
		defer stop()
		p := command.NewProgress(g.Err, g.Out, cmd.Name())
		p.StartStep("reading")
		m.Progress = func(done, total int) { p.UpdateStep(fmt.Sprintf("%d of %d artifacts", done, total)) }
		r, err := run(m, ctx, cmd.Flags().Arg(0))
		p.Stop()
		switch {
		case err != nil && (r == nil || len(r.Problems) == 0):
			return err
		case *asJSON:
			jsonErr := page.JSON(g.Out, r)
			return cmp.Or(err, jsonErr)
		}
		for _, line := range r.Problems {
			fmt.Fprintln(g.Out, "problem:", page.Visible(line))
		}
		for _, line := range r.Warnings {
			fmt.Fprintln(g.Out, "warning:", page.Visible(line))
		}
		for _, use := range r.Unsupported {
			fmt.Fprintf(g.Out, "warning: %s\n  set on: %s\n", use.Setting, page.Visible(strings.Join(use.Where, ", ")))
		}
		if err == nil {
			_, err = fmt.Fprintf(g.Out, "%s the database as of %s and %s (%s).\nChecked %s and %s. Keys in use: %s.\n",
				verb, r.Snapshot.Format(time.RFC3339), page.Plural(r.Artifacts, "artifact"), page.Plural(int(r.Bytes), "byte"),
				page.Plural(r.References, "reference"), page.Plural(r.Secrets, "secret"), strings.Join(r.Keys, ", "))
		}
		return err
	}
	return cmd
}
