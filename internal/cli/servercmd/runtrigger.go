package servercmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newRunTriggerCmd(g *globals) *cobra.Command {
	return command.NewGroup("run-trigger", "Run a stack after each apply of another", newRunTriggerCreateCmd(g), newRunTriggerListCmd(g), newRunTriggerDeleteCmd(g))
}

func (r *connection) runTriggers(ctx context.Context, stack string) ([]v1.RunTrigger, error) {
	return listItems[v1.RunTrigger](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListRunTriggers{Stack: stack, Paging: p} })
}

// runTriggerCommand builds a command that takes a stack and --after.
func (g *globals) runTriggerCommand(a commandSpec, do func(ctx context.Context, r *connection, s v1.Stack, source string) error) *cobra.Command {
	var source string
	example := a.example
	a.example, a.args = "  "+example, command.RequireOneArg("stack", example)
	a.do = func(ctx context.Context, r *connection, args []string) error {
		if source == "" {
			return problem.New(api.Invalid, "no source stack was named").WithHint("%s", example)
		}
		s, err := r.enterStack(ctx, args[0])
		if err != nil {
			return err
		}
		return do(ctx, r, s, source)
	}
	cmd := g.newCommand(a)
	cmd.Flags().StringVar(&source, "after", "", "the `SOURCE` stack, whose applies start the runs")
	return cmd
}

func newRunTriggerCreateCmd(g *globals) *cobra.Command {
	return g.runTriggerCommand(commandSpec{use: "create STACK --after SOURCE", short: "Create a run trigger", example: "assize run-trigger create app --after network",
		long: "Both stacks need remote runs. Triggered runs wait for confirmation, unless you run\n\"assize stack set STACK --auto-apply-triggered\"."},
		func(ctx context.Context, r *connection, s v1.Stack, name string) error {
			source, err := r.findStack(ctx, name)
			if err != nil {
				return err
			}
			var t v1.RunTrigger
			if err := r.Ask(ctx, v1.CreateRunTrigger{Stack: s.ID, Source: source.ID}, &t); err != nil {
				return err
			}
			if t.Warning != "" {
				fmt.Fprintln(g.Err, "warning:", t.Warning)
				return printResult(g, r, t, "Created the run trigger from %s to %s.", t.SourceName, t.StackName)
			}
			return printResult(g, r, t, "Each remote apply of %s now starts a run of %s.", t.SourceName, t.StackName)
		})
}

func newRunTriggerListCmd(g *globals) *cobra.Command {
	const example = "assize run-trigger list app"
	return g.newCommand(commandSpec{use: "list STACK", short: "List the run triggers from and to a stack", example: "  " + example, args: command.RequireOneArg("stack", example),
		do: func(ctx context.Context, r *connection, args []string) error {
			s, err := r.findStack(ctx, args[0])
			if err != nil {
				return err
			}
			all, err := r.runTriggers(ctx, s.ID)
			if err != nil {
				return err
			}
			return printTable(g, r, all, "ID,STACK,AFTER", func(t v1.RunTrigger) []string { return []string{t.ID, t.StackName, t.SourceName} })
		}})
}

func newRunTriggerDeleteCmd(g *globals) *cobra.Command {
	return g.runTriggerCommand(commandSpec{use: "delete STACK --after SOURCE", short: "Delete a run trigger", example: "assize run-trigger delete app --after network"},
		func(ctx context.Context, r *connection, s v1.Stack, name string) error {
			all, err := r.runTriggers(ctx, s.ID)
			if err != nil {
				return err
			}
			source, _ := r.findStack(ctx, name) // a user who cannot see the source stack can still match its listed name
			i := slices.IndexFunc(all, func(t v1.RunTrigger) bool { return t.Stack == s.ID && (t.Source == source.ID || t.SourceName == name) })
			if i < 0 {
				return problem.New(api.NotFound, "stack %s has no run trigger after %.100q", s.Name, name).WithHint("assize run-trigger list %s", s.Name)
			}
			if err := r.Ask(ctx, v1.DeleteRunTrigger{Trigger: all[i].ID}, nil); err != nil {
				return err
			}
			return printResult(g, r, all[i], "Applies of %s no longer start runs of %s.", all[i].SourceName, all[i].StackName)
		})
}
