package servercmd

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/convert/migrate"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

const migrateSecretsHelp = `FILE is the template that assize migrate wrote, of at most 16 MiB, or - for
standard input. It names the organisation. Empty entries are skipped, so you can
load a file several times. The command exits 1 while a value is missing.`

func newMigrateSecretsCmd(g *globals) *cobra.Command {
	const example = "assize migrate secrets assize-secrets.yaml"
	var pullRequests bool
	cmd := g.newCommand(commandSpec{use: "secrets FILE", short: "Load the sensitive values that a migration could not copy", long: migrateSecretsHelp,
		example: "  " + example, args: command.RequireOneArg("file", example),
		do: func(ctx context.Context, r *connection, args []string) error {
			template, err := g.readSecretsTemplate(args[0])
			if err != nil {
				return err
			}
			if r.Organisation != "" && !strings.EqualFold(r.Organisation, template.Organisation) {
				return problem.New(api.Invalid, "the template is for another organisation than %s", r.Organisation).WithHint("omit --organisation")
			}
			template.PullRequests = pullRequests
			results, err := migrate.Destination{Client: r.Client, Organisation: template.Organisation}.LoadSecrets(ctx, template)
			if err != nil {
				return err
			}
			err = printTable(g, r, results, "SECRET,OUTCOME", func(l migrate.Loaded) []string {
				return []string{l.String(), strings.TrimSuffix(l.Outcome+": "+l.Error+l.Detail, ": ")}
			})
			open := slices.DeleteFunc(results, func(l migrate.Loaded) bool {
				return l.Outcome != migrate.SecretMissing && l.Outcome != migrate.SecretFailed
			})
			if err != nil || len(open) == 0 {
				return err
			}
			return problem.New(api.Invalid, "%s not set", problem.Count(len(open), "value is", "values are")).
				WithHint("complete the file and load it again; delete it afterwards")
		}})
	cmd.Flags().BoolVar(&pullRequests, pullRequestsFlag, false, "give the loaded values to the plans of unapproved pull requests, as HCP Terraform does")
	return cmd
}

func (g *globals) readSecretsTemplate(name string) (migrate.Template, error) {
	if name == "-" {
		return migrate.ReadTemplate("standard input", g.In)
	}
	file, err := os.Open(name)
	if err != nil {
		return migrate.Template{}, problem.New(api.Invalid, "cannot read the template: %w", err).WithHint("run assize migrate again to write one")
	}
	defer file.Close()
	return migrate.ReadTemplate(name, file)
}

const migrateVerifyHelp = `Start a plan-only run of each migrated stack's current configuration on the
server. The command exits 1 if a plan has changes or fails, or if a stack with
state cannot be planned there.`

func newMigrateVerifyCmd(g *globals) *cobra.Command {
	var o migrate.Options
	var timeout time.Duration
	var skipLocal bool
	cmd := g.newCommand(commandSpec{use: "verify [STACK...]", short: "Plan the migrated stacks and report those that are not empty", long: migrateVerifyHelp,
		example: "  assize migrate verify\n  assize migrate verify network --json", args: cobra.ArbitraryArgs,
		do: func(ctx context.Context, r *connection, args []string) error {
			if err := checkParallel(o.Parallel); err != nil {
				return err
			}
			if timeout <= 0 {
				return problem.New(api.Invalid, "invalid --timeout %s: must be greater than 0", timeout).WithHint("--timeout 30m")
			}
			organisation, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			ctx, _, stop := command.WatchInterrupts(ctx)
			defer stop()
			progress := command.NewProgress(g.Err, g.Out, organisation)
			o.Progress = g.migrationProgress(progress)
			o.Waiting = func(stack, reason string) {
				defer progress.Pause()() // pausing the progress line also keeps other goroutines from writing
				fmt.Fprintln(g.Err, "assize: waiting:", page.Visible(stack+": "+reason))
			}
			checks, err := migrate.Destination{Client: r.Client, Organisation: organisation}.Verify(ctx, args, timeout, o)
			progress.Stop()
			if err != nil {
				return err
			}
			return g.showMigrationChecks(r, checks, skipLocal)
		}})
	cmd.Flags().BoolVar(&skipLocal, "skip-local", false, "do not fail for stacks in local mode, which the server cannot plan")
	cmd.Flags().IntVar(&o.Parallel, "parallel", 4, "number of concurrent plans")
	cmd.Flags().DurationVar(&timeout, "timeout", 30*time.Minute, "cancel a plan that has not ended after this `DURATION`")
	return cmd
}

func (g *globals) showMigrationChecks(r *connection, checks []migrate.Check, skipLocal bool) error {
	err := printTable(g, r, checks, "STACK,PLAN,RUN,DETAIL", func(c migrate.Check) []string {
		if c.Outcome == migrate.PlanChanges {
			c.Detail = runChanges(v1.Run{Summary: c.Summary, HasChanges: true})
		}
		return []string{c.Stack, c.Outcome, c.Run, c.Detail}
	})
	if err != nil {
		return err
	}
	var skipped []string
	skip := func(noun string, match func(migrate.Check) bool) {
		listed := len(checks)
		if checks = slices.DeleteFunc(checks, match); len(checks) < listed {
			skipped = append(skipped, page.Plural(listed-len(checks), noun))
		}
	}
	skip("unused stack", func(c migrate.Check) bool { return c.Outcome == migrate.PlanUnused })
	skip("local stack", func(c migrate.Check) bool { return skipLocal && c.Local })
	total := page.Plural(len(checks), "stack")
	if len(skipped) > 0 {
		total += " (" + strings.Join(skipped, " and ") + " not planned)"
	}
	if open := slices.DeleteFunc(checks, migrate.Check.Passed); len(open) > 0 {
		hint := "follow the details above"
		if i := slices.IndexFunc(open, func(c migrate.Check) bool { return c.Run != "" }); i >= 0 {
			hint = "read a plan with assize run logs " + open[i].Run
		} else if slices.ContainsFunc(open, func(c migrate.Check) bool { return c.Local }) {
			hint += "; once you have planned the local stacks, pass --skip-local"
		}
		return problem.New(api.Invalid, "%d of %s did not plan empty", len(open), total).WithHint("%s", hint)
	}
	if !r.JSON {
		_, err = fmt.Fprintf(g.Out, "\nNo changes in %s.\n", total)
	}
	return err
}

const migrateReleaseHelp = `A stack refuses remote runs until assize migrate has copied its state, tags,
variables and policy sets. Release it if you have supplied the failed part in
another way, or do not need it. A later copy that fails holds it again.`

func newMigrateReleaseCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{use: "release STACK...", short: "Let stacks run although their migration is incomplete", long: migrateReleaseHelp,
		example: "  assize migrate release network", args: cobra.MinimumNArgs(1),
		do: func(ctx context.Context, r *connection, args []string) error {
			var stacks []v1.Stack
			for _, name := range args {
				stack, err := r.findStack(ctx, name)
				if err != nil {
					return err
				}
				stacks = append(stacks, stack)
			}
			for _, stack := range stacks {
				if err := (migrate.Destination{Client: r.Client}).Release(ctx, stack.ID); err != nil {
					return err
				}
			}
			return printResult(g, r, stacks, "Released %s.", strings.Join(args, ", "))
		}})
}
