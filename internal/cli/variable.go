package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/httpbind"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report/page"
)

func newVariableCmd(g *Globals) *cobra.Command {
	return group("variable", "Manage the variables of a stack's remote runs", newVariableListCmd(g), newVariableSetCmd(g), newVariableDeleteCmd(g))
}

func newVariableListCmd(g *Globals) *cobra.Command {
	const example = "assize variable list network"
	return g.command(asking{use: "list STACK", short: "List a stack's variables, including those of variable sets", example: "  " + example, args: exactlyOne("stack", example),
		do: func(ctx context.Context, r *remote, args []string) error {
			s, err := r.stack(ctx, args[0])
			if err != nil {
				return err
			}
			all, err := gather[v1.Variable](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListVariables{Stack: s.ID, Paging: p} })
			if err != nil {
				return err
			}
			return show(g, r, all, "NAME,CATEGORY,SET,VALUE", func(v v1.Variable) []string {
				if v.Sensitive {
					v.Value = "(sensitive)"
				}
				return []string{v.Key, v.Category, v.Set, page.Clip(v.Value, 80)}
			})
		}})
}

func newVariableSetCmd(g *Globals) *cobra.Command {
	var q v1.SetVariable
	cmd := g.command(asking{use: "set STACK NAME [VALUE]", short: "Set a variable", args: cobra.RangeArgs(2, 3),
		long:    "Without VALUE, read it from standard input, which keeps a secret out of the\nprocess list. A single line loses its newline. The limit is 256 KiB.",
		example: "  assize variable set network region eu-west-1\n  assize variable set network AWS_SECRET_ACCESS_KEY --env --sensitive < key.txt",
		do: func(ctx context.Context, r *remote, args []string) error {
			s, err := r.stack(ctx, args[0])
			if err != nil {
				return err
			}
			if q.Stack, q.Key = s.ID, args[1]; len(args) == 3 {
				q.Value = args[2]
			} else if q.Value, err = g.readValue(); err != nil || q.Value == "" {
				return cmp.Or(err, error(problem.New(api.Invalid, "standard input is empty").WithHint(`pass "" as VALUE to set an empty value`)))
			}
			var v v1.Variable
			if err := r.Ask(ctx, q, &v); err != nil {
				return err
			}
			return say(g, r, v, "Set %s on %s.", v.Key, s.Name)
		}})
	cmd.Flags().BoolVar(&q.Env, "env", false, "set an environment variable")
	cmd.Flags().BoolVar(&q.Sensitive, "sensitive", false, "never show the value again, and mask it in logs")
	cmd.Flags().BoolVar(&q.HCL, "hcl", false, "read the value as HCL, for lists and maps")
	cmd.MarkFlagsMutuallyExclusive("env", "hcl")
	return cmd
}

func (g *Globals) readValue() (string, error) {
	if f, ok := g.In.(*os.File); ok && isTerminal(f) {
		fmt.Fprint(g.Err, "Value: ")
		defer fmt.Fprintln(g.Err)
		return readHidden(f)
	}
	text, err := io.ReadAll(io.LimitReader(g.In, 512<<10)) // more than the server accepts
	if line, rest, _ := strings.Cut(string(text), "\n"); rest == "" {
		return strings.TrimSuffix(line, "\r"), err
	}
	return string(text), err
}

func newVariableDeleteCmd(g *Globals) *cobra.Command {
	const example = "assize variable delete network region"
	var env bool
	cmd := g.command(asking{use: "delete STACK NAME", short: "Delete a variable", example: "  " + example, args: both("a stack", "a name", example),
		do: func(ctx context.Context, r *remote, args []string) error {
			s, err := r.stack(ctx, args[0])
			if err != nil {
				return err
			}
			if err := r.Ask(ctx, v1.DeleteVariable{Stack: s.ID, Key: args[1], Env: env}, nil); err != nil {
				return err
			}
			return say(g, r, s, "Deleted %s from %s.", args[1], s.Name)
		}})
	cmd.Flags().BoolVar(&env, "env", false, "delete an environment variable")
	return cmd
}
