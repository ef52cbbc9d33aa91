package servercmd

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/convert/migrate"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

const migrateProviderHelp = `Copied objects get new IDs. Run this after assize migrate and assize migrate secrets
if the hashicorp/tfe provider manages the organisation. OLD is that configuration's
state, of at most 256 MiB. The command writes it to the new file NEW with the IDs
of the copies, for terraform state push. It changes neither server.`

func newMigrateProviderCmd(g *globals) *cobra.Command {
	const example = "assize migrate provider-state tfe://app.terraform.io/acme old.tfstate new.tfstate"
	return g.newCommand(commandSpec{use: "provider-state SOURCE OLD NEW", short: "Point the state of the tfe provider at the copied objects", long: migrateProviderHelp,
		example: "  " + example, args: argumentsBetween(3, 3, "a source, a state file and a new file", example),
		do: func(ctx context.Context, r *connection, args []string) error {
			t, err := g.translateProviderState(ctx, r, args[0], args[1])
			if err != nil {
				return err
			}
			file, err := os.OpenFile(args[2], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if err == nil {
				_, err = file.Write(t.State)
				err = errors.Join(err, file.Close())
			}
			if err != nil {
				return problem.New(api.Invalid, "cannot write the new state: %w", err).WithHint("name a file that does not exist")
			}
			if t.Missing > 0 {
				report.Problem(g.Err, "warning", problem.Count(t.Missing, "sensitive variable has", "sensitive variables have")+
					" no value yet, which the provider cannot see; run assize migrate secrets")
			}
			var unmatched strings.Builder
			if len(t.Unmatched) > 0 {
				unmatched.WriteString("\nThese have no copy, so the provider will plan to create them:")
			}
			for _, address := range t.Unmatched {
				unmatched.WriteString("\n  " + page.Visible(address))
			}
			return printResult(g, r, t, "Wrote %s with the new IDs of %s.%s\nNext: point the provider at %s, and run terraform state push %s",
				args[2], page.Plural(t.Translated, "resource"), &unmatched, r.Address(), args[2])
		}})
}

func (g *globals) translateProviderState(ctx context.Context, r *connection, address, name string) (none migrate.Translation, _ error) {
	file, err := os.Open(name)
	if err != nil {
		return none, problem.New(api.Invalid, "cannot read the state: %w", err).WithHint("terraform state pull > old.tfstate")
	}
	defer file.Close()
	state, err := migrate.ReadProviderState(name, file)
	if err != nil {
		return none, err
	}
	organisation, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return none, err
	}
	source, err := origin.OpenOrganisation(ctx, address, os.Getenv)
	if err != nil {
		return none, err
	}
	progress := command.NewProgress(g.Err, g.Out, source.ID)
	defer progress.Stop()
	options := migrate.Options{Parallel: migrateParallel, Progress: g.migrationProgress(progress)}
	m, err := migrate.Read(ctx, source, migrate.Destination{Client: r.Client, Organisation: organisation}, options)
	if err != nil {
		return none, err
	}
	plan, err := m.Plan(ctx)
	if err != nil {
		return none, err
	}
	return state.Translate(plan)
}
