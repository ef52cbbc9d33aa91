package servercmd

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/server/daemon"
)

func newServerHealthcheckCmd(g *globals) *cobra.Command {
	settings := daemon.Defaults(os.Getenv)
	var ready bool
	cmd := &cobra.Command{
		Use:   "healthcheck",
		Short: "Check that the server on this machine responds",
		Long: `Request /healthz from the server's listen address, for container health checks.
Exit with 0 if it returns status 200 within 15 seconds, and otherwise with 1.

The command reads the server's environment variables. It sends no credentials
and does not verify the TLS certificate.`,
		Example: `  assize server healthcheck
  assize server healthcheck --ready --listen 0.0.0.0:8080 --insecure-http`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := settings.ReadEnvironment(os.Getenv, cmd.Flags().Changed); err != nil {
				return err
			}
			path := "/healthz"
			if ready {
				path = "/readyz"
			}
			if err := daemon.CheckHealth(cmd.Context(), settings, path); err != nil {
				return err
			}
			_, err := fmt.Fprintln(g.Out, "ok")
			return err
		},
	}
	cmd.Flags().StringVar(&settings.Listen, "listen", settings.Listen, "`HOST:PORT` that the server listens on")
	cmd.Flags().BoolVar(&settings.InsecureHTTP, "insecure-http", false, "connect without TLS")
	cmd.Flags().BoolVar(&ready, "ready", false, "request /readyz, which also checks the database and artifact store")
	return cmd
}
