package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/state/document"
)

// This file implements inspection of a local stack's state. It never prints secrets
// (docs/reference/spec.md#query-state).

func newStateListCmd(g *globals) *cobra.Command {
	var at stackRef
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "list [ADDRESS...] [STACK]",
		Short: "List the resources in a stack's state",
		Long: `List the resource addresses in a stack's state, or the CUE paths for a specification.
An ADDRESS limits the list to that resource or module.`,
		Example: `  assize state list
  assize state list module.web infra/network:prod`,
		Args: addressArgs(0, "assize state list module.web"),
		RunE: func(cmd *cobra.Command, args []string) error {
			names := at.takeStack(args, 0)
			return g.readState(cmd.Context(), at, func(s *document.State) error {
				if asJSON {
					return listObjectsAsJSON(g.Out, s, names)
				}
				if len(s.Document.Resources) == 0 && len(names) == 0 {
					report.Problem(g.Err, "note", "the stack's state has no resources")
				}
				return listObjects(g.Out, s, names, "")
			})
		},
	}
	cmd.Flags().StringVarP(&at.dir, "chdir", "C", ".", "work in `DIR`")
	g.addToolFlags(cmd, "var", "var-file", "no-color")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the resources as JSON, with sensitive values masked")
	return cmd
}

func newStateShowCmd(g *globals) *cobra.Command {
	var at stackRef
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "show ADDRESS [STACK]",
		Short: "Show a resource in a stack's state",
		Long: `Show the attributes of a resource in a stack's state, with sensitive values masked.
In a specification, ADDRESS is a CUE path.`,
		Example: `  assize state show web.front
  assize state show 'aws_instance.web[0]' infra/network:prod --json`,
		Args: wantWords("an address", 1, "assize state show web.front"),
		RunE: func(cmd *cobra.Command, args []string) error {
			at.key = command.OptionalArg(args, 1)
			return g.readState(cmd.Context(), at, func(s *document.State) error {
				found, err := s.Find(args[0])
				if err != nil {
					return err
				}
				if asJSON {
					return page.JSON(g.Out, found.Object)
				}
				return g.showHeld(found.Object)
			})
		},
	}
	cmd.Flags().StringVarP(&at.dir, "chdir", "C", ".", "work in `DIR`")
	g.addToolFlags(cmd, "var", "var-file", "no-color")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the resource as JSON")
	return cmd
}

// showHeld prints a resource from the state in human-readable form, omitting nulls.
func (g *globals) showHeld(r api.Held) error {
	tainted := ""
	if r.Tainted {
		tainted = ", tainted"
	}
	fmt.Fprintf(g.Out, "%s\n", page.Visible(fmt.Sprintf("%s: %s of %s%s", r.Addr, r.Type, r.Provider, tainted)))
	width := 0
	maps.DeleteFunc(r.Values, func(k string, v any) bool { return v == nil })
	for k := range r.Values {
		width = max(width, len(k))
	}
	for _, k := range slices.Sorted(maps.Keys(r.Values)) {
		fmt.Fprintf(g.Out, "  %s\n", page.Visible(fmt.Sprintf("%-*s = %s", width, k, document.Text(r.Values[k]))))
	}
	return nil
}

const stateQueryHelp = `Evaluate a CUE expression over a stack's state and print the result as JSON. The
expression can use these fields:

  format, lineage, serial
  resources: [{addr, mode, type, name, provider, values: {...}}, ...]
  outputs: {NAME: VALUE, ...}

The CUE standard library is available without imports. Sensitive values are replaced
by {"$sensitive": true} before evaluation, so they cannot be printed or compared.`

func newStateQueryCmd(g *globals) *cobra.Command {
	var at stackRef
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "query EXPR [STACK]",
		Short: "Query a stack's state with a CUE expression",
		Long:  stateQueryHelp,
		Example: `  assize state query '[for r in resources {r.addr}]'
  assize state query '[for r in resources if r.type == "random_pet" {r.values.id}]'
  assize state query 'strings.ToUpper(outputs.region)' infra/network:prod`,
		Args: wantWords("an expression", 1, "assize state query '[for r in resources {r.addr}]'"),
		RunE: func(cmd *cobra.Command, args []string) error {
			at.key = command.OptionalArg(args, 1)
			return g.readState(cmd.Context(), at, func(s *document.State) error {
				out, err := policy.Query(g.Engines, api.CUE, args[0], s.JSON())
				if err != nil {
					return err
				}
				return page.JSON(g.Out, json.RawMessage(out))
			})
		},
	}
	cmd.Flags().StringVarP(&at.dir, "chdir", "C", ".", "work in `DIR`")
	g.addToolFlags(cmd, "var", "var-file", "no-color")
	cmd.Flags().BoolVar(&asJSON, "json", true, "print JSON (the only output format)")
	return cmd
}

// readState reads one stack's state and passes it to do. The tool's own output is not treated as the command's result.
func (g *globals) readState(ctx context.Context, at stackRef, do func(*document.State) error) error {
	if err := at.requireStack(); err != nil {
		return err
	}
	j, err := at.openJob(g, settings.Plan)
	if err != nil {
		return err
	}
	ctx, w, stop := g.attachJob(ctx, j, true)
	defer stop()
	j.Stack.Console.Terse = true
	j.Stack.Spec.ReuseTags()
	if err := j.Stack.ResolveTool(ctx); err != nil {
		return err
	}
	s, err := j.Stack.State(ctx)
	if err != nil {
		return err
	}
	w.progress.StartStep("")
	g.warnServerState(ctx, j)
	return do(s)
}
