package cli

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/bundle"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

const inspectHelp = `Verify a bundle and show its digests, settings and files. The command fails if
this version of Assize cannot compile the bundle's policy.`

func newPolicyInspectCmd(g *globals) *cobra.Command {
	var format string
	cmd := &cobra.Command{
		Use:   "inspect BUNDLE",
		Short: "Show a bundle's digests, settings and files",
		Long:  inspectHelp,
		Example: `  assize policy inspect policy.tar.gz
  assize policy inspect policy.tar.gz --format json`,
		Args: command.RequireOneArg("bundle", "assize policy inspect policy.tar.gz"),
		RunE: func(_ *cobra.Command, args []string) error {
			return runInspect(g, format, args[0])
		},
	}
	cmd.Flags().StringVar(&format, "format", "text", "output format: text or json")
	return cmd
}

func runInspect(g *globals, format, path string) error {
	write := report.Bundle
	switch format {
	case "text":
	case "json":
		write = func(w io.Writer, b api.Bundle) error { return page.JSON(w, b) }
	default:
		return problem.New(api.Invalid, "invalid --format %s", format).WithHint("use text or json")
	}
	if !repo.IsBundle(path) {
		return problem.New(api.Invalid, "%s does not have a bundle's file extension", path).WithHint("bundles end in .tar.gz or .tgz")
	}
	data, err := repo.ReadBundle(".", path)
	if err != nil {
		return err
	}
	src, b, err := bundle.Open(data)
	if err != nil {
		return err
	}
	src.Path, b.Path = path, path
	var unusable error
	b.Contract, unusable = policy.Contract(g.Engines, src)
	if err := write(g.Out, b); err != nil {
		return problem.New(api.Internal, "the result could not be written: %w", err)
	}
	return unusable
}
