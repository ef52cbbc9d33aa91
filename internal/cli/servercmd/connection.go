package servercmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A connection adds the lookups and requests of this package to the shared connection.
type connection struct {
	command.Connection
	g *globals
}

func newConnection(g *globals) *connection {
	return &connection{Connection: command.Connection{Version: g.Version}, g: g}
}

// listItems fetches the pages of a list from the server. It returns up to most items, or all items if most is 0.
func listItems[T any](ctx context.Context, r *connection, most int, of func(v1.Paging) httpbind.Request) ([]T, error) {
	items := []T{}
	for item, err := range client.All[T](ctx, r.Client, of) {
		if err != nil {
			return nil, err
		}
		items = append(items, item)
		if len(items) == most {
			break
		}
	}
	return items, nil
}

// A commandSpec describes a command that calls a server.
type commandSpec struct {
	use, short string
	long       string // the help text after the short description; may be empty
	example    string
	args       cobra.PositionalArgs
	site       bool // the command concerns the whole server, so it takes no organisation
	do         func(ctx context.Context, r *connection, args []string) error
}

// newCommand builds a command that has a --json flag, and connects to the server before it runs.
func (g *globals) newCommand(a commandSpec) *cobra.Command {
	r := newConnection(g)
	cmd := &cobra.Command{
		Use:     a.use,
		Short:   a.short,
		Long:    strings.TrimSpace(a.short + ".\n\n" + a.long),
		Example: a.example,
		Args:    a.args,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := r.Connect(); err != nil {
				return err
			}
			return a.do(cmd.Context(), r, args)
		},
	}
	if a.site {
		r.AddServerFlag(cmd)
	} else {
		r.AddFlags(cmd)
	}
	r.AddJSONFlag(cmd)
	return cmd
}

// requireTwoArgs accepts exactly two arguments.
func requireTwoArgs(first, second, example string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) != 2 {
			return problem.New(api.Invalid, "expected two arguments: %s and %s", first, second).WithHint("%s", example)
		}
		return nil
	}
}
