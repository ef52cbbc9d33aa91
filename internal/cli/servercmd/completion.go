package servercmd

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

// The user's shell blocks while completions load, so the timeout is short and the lists are limited.
const (
	completionTimeout  = 3 * time.Second
	maxCompletedStacks = 500
	maxCompletedRuns   = 50
)

// A completer lists the values that may start with prefix. A tab separates a value from its description.
type completer func(ctx context.Context, r *connection, prefix string) ([]string, error)

// completers are keyed by the placeholder that a command's usage has for an argument.
var completers = map[string]completer{
	"STACK": completeStacks, "CONSUMER": completeStacks, "RUN": completeRuns, "ROLE": completeRoles, "PROJECT": completeProjects, "TEAM": completeTeams,
}

// AddCompletions makes a shell offer the server's objects for the arguments and flags of a command that has --server.
func AddCompletions(shared *command.Globals, cmd *cobra.Command) {
	g := &globals{shared}
	for _, name := range []string{"stack", "project", "role"} {
		if cmd.Flags().Lookup(name) != nil {
			_ = cmd.RegisterFlagCompletionFunc(name, g.newCompletion(completers[strings.ToUpper(name)])) // the flag exists, and has no other completion
		}
	}
	if cmd.ValidArgs != nil {
		return
	}

	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if list := completers[findPlaceholder(cmd.Use, len(args))]; list != nil {
			return g.newCompletion(list)(cmd, args, prefix)
		}
		return nil, cobra.ShellCompDirectiveDefault
	}
}

// findPlaceholder returns the name that a usage, such as "share STACK [CONSUMER...]", gives the argument at an index, or "".
func findPlaceholder(usage string, index int) string {
	for i, word := range strings.Fields(usage)[1:] {
		word, repeats := strings.CutSuffix(strings.Trim(word, "[]{}"), "...")
		if i == index || repeats {
			name, _, _ := strings.Cut(word, "|")
			return name
		}
	}
	return ""
}

func (g *globals) newCompletion(list completer) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(cmd.Context(), completionTimeout)
		defer cancel()
		r := newConnection(g)
		r.Server, _ = cmd.Flags().GetString("server")
		r.Organisation, _ = cmd.Flags().GetString("organisation") // "" for a command without the flag

		values, _ := list(ctx, r, prefix) // a shell has no place for an error, and the command will report it
		values = slices.DeleteFunc(values, func(value string) bool { return !strings.HasPrefix(value, prefix) })
		return values, cobra.ShellCompDirectiveNoFileComp
	}
}

// listCompletions formats up to most items of a list in the selected organisation.
func listCompletions[T any](ctx context.Context, r *connection, most int, request func(in string, p v1.Paging) httpbind.Request, format func(T) string) ([]string, error) {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return nil, err
	}
	items, err := listItems[T](ctx, r, most, func(p v1.Paging) httpbind.Request { return request(in, p) })
	var values []string
	for _, item := range items {
		values = append(values, format(item))
	}
	return values, err
}

func completeStacks(ctx context.Context, r *connection, prefix string) ([]string, error) {
	request := func(in string, p v1.Paging) httpbind.Request {
		return v1.ListStacks{Organisation: in, Search: prefix, Paging: p}
	}
	return listCompletions(ctx, r, maxCompletedStacks, request, func(s v1.Stack) string { return page.Visible(s.Name) })
}

func completeRuns(ctx context.Context, r *connection, _ string) ([]string, error) {
	request := func(in string, p v1.Paging) httpbind.Request {
		return v1.ListOrganisationRuns{Organisation: in, Paging: p}
	}
	return listCompletions(ctx, r, maxCompletedRuns, request, func(x v1.Run) string {
		return cobra.CompletionWithDesc(page.Visible(x.ID), page.Visible(x.StackName+", "+x.Status))
	})
}

func completeProjects(ctx context.Context, r *connection, _ string) ([]string, error) {
	request := func(in string, p v1.Paging) httpbind.Request { return v1.ListProjects{Organisation: in, Paging: p} }
	return listCompletions(ctx, r, 0, request, func(p v1.Project) string { return page.Visible(p.Name) })
}

func completeTeams(ctx context.Context, r *connection, _ string) ([]string, error) {
	request := func(in string, p v1.Paging) httpbind.Request { return v1.ListTeams{Organisation: in, Paging: p} }
	return listCompletions(ctx, r, 0, request, func(t v1.Team) string { return page.Visible(t.Name) })
}

func completeRoles(context.Context, *connection, string) (names []string, _ error) {
	for _, role := range identity.Roles() {
		names = append(names, string(role))
	}
	return names, nil
}
