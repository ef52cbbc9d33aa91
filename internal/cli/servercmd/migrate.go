package servercmd

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/convert/migrate"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

const migrateHelp = `SOURCE is tfe://HOST/ORGANISATION on HCP Terraform, Terraform Enterprise or
another server with their API. Set ASSIZE_IMPORT_TOKEN or TF_TOKEN_<host> to the
user token of one of its owners.

The command shows a plan and asks before it copies projects, workspaces, state,
configurations, variables and their sets, teams, access, state sharing, run
triggers, notifications, agent pools, OPA policies and private modules. It ends
with a list of what it did not copy, and a template for the sensitive values.

Run it again to resume, or to copy what is new. It lists every difference that
it keeps, deletes only with --prune, and changes the source only with --lock-source.
What you have removed from an earlier copy stays removed.
It exits 1 if an object fails, a list cannot be read, or a stack is left on hold.`

const (
	historyMax      = 1_000_000
	migrateParallel = 8
)

type migrateOptions struct {
	migrate.Options
	history     string
	policySets  []string
	secretsFile string
	dryRun, yes bool
}

func newMigrateCmd(g *globals) *cobra.Command {
	const example = "assize migrate tfe://app.terraform.io/acme"
	var o migrateOptions
	cmd := g.newCommand(commandSpec{use: "migrate SOURCE", short: "Copy an organisation from Terraform Cloud", long: migrateHelp, args: command.RequireOneArg("source", example),
		example: "  " + example + " --dry-run\n  " + example + " --lock-source --history all\n  " + example + " --workspace 'network-*' --yes",
		do: func(ctx context.Context, r *connection, args []string) error {
			ctx, _, stop := command.WatchInterrupts(ctx)
			defer stop()
			return g.runMigrate(ctx, r, args[0], o)
		}})
	flags := cmd.Flags()
	flags.BoolVar(&o.dryRun, "dry-run", false, "show the plan and copy nothing")
	flags.BoolVar(&o.yes, "yes", false, "skip confirmation; required without a terminal")
	flags.BoolVar(&o.LockSource, "lock-source", false, "lock each workspace before copying its state, and leave it locked")
	flags.BoolVar(&o.Overwrite, "overwrite", false, "replace settings and values that differ, and copy into existing stacks of the same name")
	flags.BoolVar(&o.Prune, "prune", false, "remove the variables, access, attachments and other parts of copied objects that the source lacks")
	flags.StringArrayVar(&o.Restore, "restore", nil, "copy the removed object `NAME` again, or all; repeatable")
	flags.StringVar(&o.history, "history", "0", "also copy up to `N` earlier state versions of each workspace, or all")
	flags.StringArrayVar(&o.Workspaces, "workspace", nil, "copy only the workspaces that match `PATTERN`; repeatable")
	flags.StringArrayVar(&o.policySets, "policy-set", nil, "take the files of a versioned OPA policy set from a directory, as `NAME=DIR`; repeatable")
	flags.StringSliceVar(&o.SourceLacks, "source-lacks", nil, "go on if the source refuses to list `FEATURE`, such as policies or teams; repeatable")
	flags.StringVar(&o.secretsFile, "secrets-file", "assize-secrets.yaml", "write the template for sensitive values to `FILE`")
	flags.IntVar(&o.Parallel, "parallel", migrateParallel, "number of workspaces to copy at once")
	cmd.AddCommand(newMigrateSecretsCmd(g), newMigrateVerifyCmd(g), newMigrateReleaseCmd(g), newMigrateProviderCmd(g))
	return cmd
}

// parseFlags checks the flags and completes the options from them.
func (o *migrateOptions) parseFlags() (err error) {
	if o.history == "all" {
		o.History = historyMax
	} else if o.History, err = strconv.Atoi(o.history); err != nil || o.History < 0 || o.History > historyMax {
		return problem.New(api.Invalid, "invalid --history %.40q: must be all, or from 0 to %d", o.history, historyMax)
	}
	o.PolicySets = map[string]string{}
	for _, pair := range o.policySets {
		name, dir, _ := strings.Cut(pair, "=")
		if info, err := os.Stat(dir); err != nil || !info.IsDir() {
			return problem.New(api.Invalid, "invalid --policy-set %.200q: must be NAME=DIR with an existing directory", pair).WithHint("--policy-set baseline=policies/baseline")
		}
		o.PolicySets[name] = dir
	}
	return checkParallel(o.Parallel)
}

func (g *globals) runMigrate(ctx context.Context, r *connection, address string, o migrateOptions) error {
	if err := o.parseFlags(); err != nil {
		return err
	}
	organisation, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return err
	}
	source, err := origin.OpenOrganisation(ctx, address, os.Getenv)
	if err != nil {
		return err
	}
	progress := command.NewProgress(g.Err, g.Out, source.ID)
	defer progress.Stop()
	o.Progress = g.migrationProgress(progress)
	m, err := migrate.Read(ctx, source, migrate.Destination{Client: r.Client, Organisation: organisation}, o.Options)
	if err != nil {
		return err
	}
	report, err := m.Plan(ctx)
	progress.StartStep("")
	if err != nil {
		return err
	}
	if o.dryRun {
		return g.endMigration(r, report, "")
	}
	if report.HasChanges() {
		if err := g.confirmMigration(ctx, r, report, o.yes); err != nil {
			return err
		}
		report, err = m.Copy(ctx)
		progress.StartStep("")
		if err != nil {
			return err
		}
	} else if err := m.SaveJournal(ctx); err != nil {
		return err
	}
	report.DryRun = false // if there was nothing to copy, the plan's report is the final report
	template := ""
	if len(report.Secrets) > 0 {
		if template, err = migrate.WriteTemplate(o.secretsFile, organisation, report.Secrets); err != nil {
			_ = g.endMigration(r, report, "") // the copy is done, so print its report despite the error
			return err
		}
	}
	return g.endMigration(r, report, template)
}

// migrationProgress returns the progress callback of a migration. On a terminal, the callback updates a progress line;
// elsewhere it logs every hundredth item.
func (g *globals) migrationProgress(p *command.Progress) func(step string, done, total int) {
	var mu sync.Mutex
	return func(step string, done, total int) {
		text := fmt.Sprintf("%s %d/%d", step, done, total)
		p.UpdateStep(text)
		if !p.Visible() && done > 0 && done%100 == 0 {
			mu.Lock()
			defer mu.Unlock()
			fmt.Fprintln(g.Err, "assize: "+text)
		}
	}
}

func (g *globals) confirmMigration(ctx context.Context, r *connection, plan *migrate.Report, yes bool) error {
	out := g.Out
	if r.JSON {
		out = g.Err
	}
	p := page.New(g.PageOptions())
	addMigrationTable(p, plan, r.Address())
	if !yes { // with --yes, the final report lists the omissions
		addMigrationOmissions(p, plan)
	}
	p.Line(0, "")
	if _, err := p.WriteTo(out); err != nil || yes {
		return err
	}
	if !g.CanPrompt() {
		return problem.New(api.Refused, "nothing was copied: the migration needs confirmation").WithHint("pass --yes")
	}
	if !g.Confirm(ctx, "Copy this organisation?") {
		return problem.New(api.Refused, "nothing was copied: the migration was not confirmed")
	}
	return nil
}

// endMigration prints a migration's report. It returns an error if an object could not be copied, or if a stack is on hold
// because its copy is incomplete.
func (g *globals) endMigration(r *connection, report *migrate.Report, template string) (err error) {
	if r.JSON {
		err = page.JSON(g.Out, struct {
			*migrate.Report
			Template string `json:"secrets_file,omitempty"`
		}{report, template})
	} else {
		p := page.New(g.PageOptions())
		addMigrationTable(p, report, r.Address())
		addMigrationOmissions(p, report)
		addMigrationSteps(p, report, template)
		_, err = p.WriteTo(g.Out)
	}
	if err != nil {
		return err
	}
	return checkMigration(report)
}

func checkMigration(report *migrate.Report) error {
	if report.Failures() == 0 && len(report.Held) == 0 {
		return nil
	}
	if report.Failures() == 0 {
		return problem.New(api.Invalid, "the migration of %s is incomplete", page.Plural(len(report.Held), "stack")).
			WithHint("copy the objects listed above, or run assize migrate release")
	}
	verb := "could not"
	if report.DryRun {
		verb = "cannot"
	}
	return problem.New(api.Invalid, "%s %s be copied", page.Plural(report.Failures(), "object"), verb).
		WithHint("fix the failures above, and run the command again")
}
