package servercmd

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/canary"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/executable"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/executor/daytona"
)

func newServerCanaryCmd(g *globals) *cobra.Command {
	c, r := &canary.Canary{}, newConnection(g)
	var kind, file string
	var timeout time.Duration
	cmd := &cobra.Command{
		Use:   "canary {STACK | --verify FILE}",
		Short: "Test a deployed server with a real run, and print the evidence",
		Long: `Apply a change to one output of a dedicated stack. Check the builds, region, apply,
state serial and sandbox cleanup, and print the evidence as JSON. With --repository,
the change goes through a pull request, opened with $` + canary.TokenVariable + `.
Exits with code 3, and prints no evidence, if a condition is not met.`,
		Example: "  assize server canary canary-us --region daytona/us > canary.json\n  assize server canary --verify canary.json --region daytona/us",
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, name := range []string{"build", "region", "repository", "verify"} {
				if f := cmd.Flag(name); f.Changed && f.Value.String() == "" { // an unset shell variable must not disable a check
					return problem.New(api.Invalid, "invalid --%s: must not be empty", name)
				}
			}
			if c.Want.Build == "" {
				c.Want.Build = executable.Build()
			}
			switch {
			case file != "" && len(args) == 0:
				return verifyCanary(g, file, c.Want)
			case file != "" || len(args) != 1:
				return problem.New(api.Invalid, "specify either one stack or --verify").WithHint("assize server canary --help")
			case timeout < time.Second || timeout > 24*time.Hour:
				return problem.New(api.Invalid, "invalid --timeout %s: must be 1s to 24h", timeout)
			case cmd.Flags().Changed("forge") && c.Want.Repository == "":
				return problem.New(api.Invalid, "--forge needs --repository")
			}
			ctx, _, stop := command.WatchInterrupts(cmd.Context())
			defer stop()
			ctx, cancel := context.WithTimeout(ctx, timeout)
			defer cancel()
			return r.runCanary(ctx, c, args[0], kind)
		},
	}
	r.AddFlags(cmd)
	f := cmd.Flags()
	f.StringVar(&c.Want.Build, "build", "", "full `COMMIT` that the server and runners must be built from (default: this program's)")
	f.StringVar(&c.Want.Region, "region", "", "require that every attempt runs on this `HOST`, such as daytona/us")
	f.StringVar(&c.Want.Repository, "repository", "", "use a pull request in `OWNER/NAME` instead of an upload")
	f.StringVar(&kind, "forge", "github", "`KIND` of the repository's forge: github, gitlab or gitea")
	f.DurationVar(&timeout, "timeout", 15*time.Minute, "fail after this `DURATION`")
	f.StringVar(&file, "verify", "", "validate the evidence in `FILE` offline")
	return cmd
}

func (r *connection) runCanary(ctx context.Context, c *canary.Canary, stack, kind string) error {
	s, err := r.enterStack(ctx, stack)
	if err != nil {
		return err
	}
	if c.Want.Repository != "" {
		found, err := r.findRepository(ctx, c.Want.Repository)
		if err != nil {
			return err
		}
		c.Repository, c.Want.Repository = found.ID, found.Name
		if c.Author, err = canary.NewAuthor(kind, found, strings.TrimSpace(os.Getenv(canary.TokenVariable))); err != nil {
			return err
		}
	}
	c.API, c.Stack, c.Daytona = r.Client, s.ID, daytona.Options{URL: os.Getenv("ASSIZE_DAYTONA_URL"), Key: os.Getenv(daytona.KeyVariable)}
	c.Progress = func(step string) { fmt.Fprintln(r.g.Err, page.Visible(step)) }
	e, err := c.Run(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintln(r.g.Err, describeCanary(e, c.Want))
	return page.JSON(r.g.Out, e)
}

func verifyCanary(g *globals, file string, want canary.Requirements) error {
	data, err := command.ReadEvidenceFile(file)
	if err != nil {
		return err
	}
	var e canary.Evidence
	if err := json.Unmarshal(data, &e); err != nil {
		return problem.New(api.Invalid, "invalid canary evidence in %s: %w", file, err).WithHint("a failed canary prints no evidence; run it again")
	}
	if err := e.Validate(want); err != nil {
		return err
	}
	_, err = fmt.Fprintln(g.Out, describeCanary(&e, want))
	return err
}

func describeCanary(e *canary.Evidence, want canary.Requirements) string {
	text := fmt.Sprintf("The canary passed for build %s on %s at %s.", want.Build, e.Server, command.FormatTime(e.Finished))
	if e.PullRequest == nil {
		text += " It used an upload, so no forge was tested."
	}
	return page.Visible(text)
}
