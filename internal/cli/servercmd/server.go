package servercmd

import (
	"context"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/support/problem"
)

const serverHelp = `Store state, execute remote runs and pull requests, and serve the web UI, with
access control and an audit log.

By default the server starts a private Postgres, listens on localhost, and
creates a certificate authority, an encryption key and an admin token in its
data directory. In production, configure a database, an artifact store and a TLS
certificate; any number of replicas can share them. See docs/operations/server.md.

Each flag has an environment variable. Secrets have no flags:
`

func newServerCmd(g *globals) *cobra.Command {
	settings := daemon.Defaults(os.Getenv)
	cmd := &cobra.Command{
		Use:   "server",
		Short: "Run the server for state, remote runs and pull requests",
		Long:  serverHelp + daemon.Variables(),
		Example: `  assize server
  assize server --data /srv/assize --listen localhost:9443
  assize server --forge gitlab --forge-token-file token.txt --repositories acme/infra
  DATABASE_URL=postgres://... assize server --listen 0.0.0.0:443 --public-url https://assize.example.com \
    --tls-cert server.pem --tls-key server-key.pem --artifacts s3://bucket/assize --artifact-key-file artifacts.key`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				return command.RejectUnknown(cmd, args)
			}
			if err := settings.ReadEnvironment(os.Getenv, cmd.Flags().Changed); err != nil {
				return err
			}
			return runServer(cmd.Context(), g, settings)
		},
	}
	settingFlags(cmd, &settings)
	cmd.AddCommand(newServerBackupCmd(g), newServerRestoreCmd(g), newServerVerifyCmd(g), newServerKeygenCmd(g), newServerRotateCmd(g))
	cmd.AddCommand(newServerHealthcheckCmd(g), newServerAdminTokenCmd(g), newServerCanaryCmd(g))
	return cmd
}

// settingFlags adds the flags of a server's settings.
func settingFlags(cmd *cobra.Command, settings *daemon.Settings) { tableFlags(cmd, settings.Table()) }

func tableFlags(cmd *cobra.Command, table []daemon.Setting) {
	for _, s := range table {
		if s.Flag == "" {
			continue
		}
		cmd.Flags().Var(s.Value, s.Flag, s.Meaning)
		if s.Value.Type() == "bool" {
			cmd.Flags().Lookup(s.Flag).NoOptDefVal = "true"
		}
	}
}

// runServer runs the server until the first signal, and then waits for running work. A second signal cuts that wait short.
func runServer(parent context.Context, g *globals, settings daemon.Settings) error {
	ctx, force, stop := command.WatchInterrupts(parent)
	defer stop()
	settings.Runs.Engines = g.Engines
	settings.Version, settings.Manual = g.Version, g.Manual
	server, err := daemon.Start(ctx, settings, serverLog(g.Err, settings.LogFormat, settings.LogLevel))
	if err != nil {
		return err
	}
	server.Welcome(g.Out)
	err = server.Wait(ctx)
	if errStop := stopServer(context.WithoutCancel(parent), server, force); err == nil {
		err = errStop
	}
	return err
}

// lastWait is how long to wait for cancelled work after the second signal.
const lastWait = 20 * time.Second

// stopServer stops a server gracefully, or quickly once force is closed.
func stopServer(ctx context.Context, server *daemon.Server, force <-chan struct{}) error {
	ctx, cut := context.WithCancel(ctx)
	defer cut()
	stopped := make(chan error, 1)
	go func() { stopped <- server.Stop(ctx) }()
	select {
	case err := <-stopped:
		return err
	case <-force:
		cut()
	}
	select {
	case err := <-stopped:
		return err
	case <-time.After(lastWait):
		return problem.New(api.Limited, "the server did not shut down cleanly; acknowledged writes are safe")
	}
}

// serverLog returns the server's logger.
func serverLog(w io.Writer, format string, level slog.Level) *slog.Logger {
	options := &slog.HandlerOptions{Level: level}
	if format == "json" {
		return slog.New(slog.NewJSONHandler(w, options))
	}
	return slog.New(slog.NewTextHandler(w, options))
}
