package servercmd

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/support/problem"
)

const rotateHelp = `Rewrap the data keys of all artifacts and secrets with the first key in the key
file.

Add the new key above the old one, restart every server, and run this command
with the server's settings. Remove the old key after it succeeds. Rotation can
be interrupted and resumed. Servers can keep running, unless they use a private
Postgres. See docs/guides/secrets.md.`

func newServerRotateCmd(g *globals) *cobra.Command {
	settings := daemon.Defaults(os.Getenv)
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Rotate the encryption key",
		Long:  rotateHelp,
		Example: `  assize server rotate
  DATABASE_URL=postgres://... assize server rotate --artifacts s3://bucket/assize --artifact-key-file artifacts.key`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := settings.ReadEnvironment(os.Getenv, cmd.Flags().Changed); err != nil {
				return err
			}
			return g.serverRotate(cmd.Context(), settings, asJSON)
		},
	}
	settingFlags(cmd, &settings)
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON")
	return cmd
}

func (g *globals) serverRotate(parent context.Context, settings daemon.Settings, asJSON bool) error {
	ctx, _, stop := command.WatchInterrupts(parent)
	defer stop()
	p := command.NewProgress(g.Err, g.Out, "artifacts")
	p.StartStep("rewrapping")
	r, err := daemon.Rotate(ctx, settings, func(looked, anew int) { p.UpdateStep(fmt.Sprintf("rewrapped %d of %d", anew, looked)) })
	p.Stop()
	if err != nil && ctx.Err() != nil {
		return problem.New(api.Limited, "key rotation was interrupted; %s so far", describeRotation(r)).
			WithHint("keep all keys, and run the command again to resume")
	}
	if err != nil {
		return err
	}
	if asJSON {
		return page.JSON(g.Out, r)
	}
	fmt.Fprintf(g.Out, "Rotated to %s: %s.\n", r.Key, describeRotation(r))
	if len(r.Unneeded) > 0 {
		_, err = fmt.Fprintf(g.Out, "Once every server lists that key first, you can remove %s.\n", strings.Join(r.Unneeded, ", "))
	}
	return err
}

// describeRotation summarises what a key rotation re-encrypted.
func describeRotation(r daemon.Rotation) string {
	return page.Plural(r.Secrets, "secret") + " and " + page.Plural(r.Artifacts, "artifact") + " rewrapped"
}
