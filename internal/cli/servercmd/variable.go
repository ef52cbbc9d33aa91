package servercmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newVariableCmd(g *globals) *cobra.Command {
	return command.NewGroup("variable", "Manage the variables of remote runs", newVariableListCmd(g), newVariableSetCmd(g),
		newVariableAllowCmd(g), newVariableDisallowCmd(g), newVariableDeleteCmd(g))
}

func newVariableListCmd(g *globals) *cobra.Command {
	var scope variableScope
	cmd := g.newCommand(commandSpec{use: "list [STACK]", short: "List the variables of a stack, repository, project or set", args: cobra.ArbitraryArgs,
		long:    "For a stack, list the values that its runs get, and where each is set.\nFOR is all, applies, or reviewed: all but the plans of unapproved pull requests.",
		example: "  assize variable list network\n  assize variable list --repository acme/infra",
		do: func(ctx context.Context, r *connection, args []string) error {
			rest, err := scope.resolveOwner(ctx, r, args)
			if err != nil {
				return err
			}
			if len(rest) > 0 {
				return problem.New(api.Invalid, "too many arguments").WithHint("name one stack, --repository, --project or --set")
			}
			all, err := scope.listVariables(ctx, r)
			if err != nil {
				return err
			}
			names := map[string]string{}
			if !r.JSON && slices.ContainsFunc(all, func(v v1.Variable) bool { return v.Set != "" }) {
				sets, _ := r.variableSets(ctx) // a user who may not list variable sets sees their IDs instead
				for _, set := range sets {
					names[set.ID] = "set " + set.Name
				}
			}
			return printTable(g, r, all, "NAME,CATEGORY,FROM,FOR,VALUE", func(v v1.Variable) []string {
				if name := names[v.Set]; name != "" {
					v.Set = name
				}
				return variableRow(v)
			})
		}})
	scope.addFlags(cmd)
	return cmd
}

func variableRow(v v1.Variable) []string {
	from, phases := "stack", "all"
	switch {
	case v.Set != "":
		from = v.Set
	case v.Stacks != "":
		from = "stacks " + v.Stacks
	case v.Repository != "":
		from = "repository"
	case v.Project != "":
		from = "project"
	}
	if v.ApplyOnly {
		phases = "applies"
	} else if isWithheld(v) {
		phases = "reviewed"
	}
	if v.HCL {
		v.Category += " (HCL)"
	}
	if v.Sensitive {
		v.Value = "(sensitive)"
	}
	if v.Missing {
		v.Value = "(missing)"
	}
	return []string{v.Key, v.Category, from, phases, page.Clip(v.Value, 80)}
}

const variableSetHelp = `Name a stack, or use --repository or --project to reach stacks that do not exist
yet, too. A stack's own value wins, then the most specific --stacks pattern, the
repository and the project. --set changes a variable set.

Give NAME=VALUE pairs, a --file with one on each line, or NAME and VALUE. Without
VALUE, read it from standard input, which keeps a secret out of the process list.
A single line loses its newline. The limits are 256 KiB a value (128,000 bytes
with --env), and 200 variables and 1 MiB a command.

A variable that is named like a secret is sensitive without --sensitive=false.
The plan of a pull request that needs a sensitive variable waits for an approval,
unless the variable has --pull-requests. A new value keeps that choice, but must
repeat it if the variable also has an --apply-only secret.`

func newVariableSetCmd(g *globals) *cobra.Command {
	var scope variableScope
	var options v1.VariableValue
	var file string
	var pullRequests bool
	var cmd *cobra.Command
	cmd = g.newCommand(commandSpec{use: "set [STACK] {NAME [VALUE] | NAME=VALUE... | --file FILE}", short: "Set variables", args: cobra.ArbitraryArgs,
		long: variableSetHelp,
		example: "  assize variable set network region eu-west-1\n  assize variable set network AWS_SECRET_ACCESS_KEY --env --sensitive < key.txt\n" +
			"  assize variable set --project platform region=eu-west-1 owner=platform\n" +
			"  assize variable set --repository acme/infra --stacks 'prod/**' --env --sensitive --apply-only --file prod.env",
		do: func(ctx context.Context, r *connection, args []string) error {
			args, err := scope.resolveOwner(ctx, r, args)
			if err != nil {
				return err
			}
			assignments, err := g.readAssignments(args, file)
			if err != nil {
				return err
			}
			options.Readable = cmd.Flags().Changed("sensitive") && !options.Sensitive
			options.PullRequests = ifChanged(cmd, pullRequestsFlag, &pullRequests)
			var values []v1.VariableValue
			for _, a := range assignments {
				options.Key, options.Value = a.name, a.value
				values = append(values, options)
			}
			if !cmd.Flags().Changed("hcl") && !options.Env {
				if err := scope.keepHCL(ctx, r, values); err != nil {
					return err
				}
			}
			return g.setVariables(ctx, r, scope, values, file == "" && !strings.Contains(args[0], "="))
		}})
	scope.addFlags(cmd)
	cmd.Flags().StringVar(&file, "file", "", "read NAME=VALUE lines from `FILE`; - for standard input")
	cmd.Flags().BoolVar(&options.Env, "env", false, "set environment variables")
	cmd.Flags().BoolVar(&options.Sensitive, "sensitive", false, "never show the values again, and mask them in logs")
	cmd.Flags().BoolVar(&options.HCL, "hcl", false, "read the values as HCL, for lists and maps; an HCL variable stays one without --hcl=false")
	cmd.Flags().BoolVar(&options.ApplyOnly, "apply-only", false, "give the values to applies, and never to plans")
	cmd.Flags().BoolVar(&pullRequests, pullRequestsFlag, false, "give sensitive values to the plans of unapproved pull requests, and so to everyone who can push")
	cmd.MarkFlagsMutuallyExclusive("env", "hcl")
	return cmd
}

// setVariables sets the variables and reports the result. With --json, it prints one object if single is true, as for the form
// with a single NAME, and otherwise a list.
func (g *globals) setVariables(ctx context.Context, r *connection, scope variableScope, values []v1.VariableValue, single bool) error {
	set, err := scope.changeVariables(ctx, r, v1.VariableChanges{Set: values})
	if err != nil {
		return err
	}
	var names []string
	for _, v := range set {
		if v.HCL {
			v.Key += " (HCL)"
		}
		if v.Sensitive && !values[0].Sensitive {
			v.Key += " (sensitive)"
		}
		names = append(names, v.Key)
	}
	var document any = set
	if single && len(set) == 1 {
		document = set[0]
	}
	target := scope.name
	if values[0].ApplyOnly {
		target += ", for applies only"
	} else if slices.ContainsFunc(set, func(v v1.Variable) bool { return v.PullRequests }) {
		target += ", for unapproved pull requests too"
	}
	if err := printResult(g, r, document, "Set %s on %s.", strings.Join(names, ", "), target); err != nil {
		return err
	}
	if err := scope.noteSharingRepositories(ctx, r, set); err != nil || r.JSON {
		return err
	}
	return scope.warnOfMistakes(ctx, r, set)
}

func newVariableDeleteCmd(g *globals) *cobra.Command {
	const example = "assize variable delete network region"
	var scope variableScope
	var options v1.VariableName
	cmd := g.newCommand(commandSpec{use: "delete [STACK] NAME...", short: "Delete variables", args: cobra.ArbitraryArgs,
		example: "  " + example + "\n  assize variable delete --repository acme/infra --stacks 'prod/**' --env API_TOKEN",
		do: func(ctx context.Context, r *connection, args []string) error {
			names, err := scope.resolveOwner(ctx, r, args)
			if err != nil {
				return err
			}
			if len(names) == 0 {
				return problem.New(api.Invalid, "no variable was named").WithHint("%s", example)
			}
			var changes v1.VariableChanges
			for _, name := range names {
				options.Key = name
				changes.Delete = append(changes.Delete, options)
			}
			if _, err := scope.changeVariables(ctx, r, changes); err != nil {
				return err
			}
			return printResult(g, r, scope.owner, "Deleted %s from %s.", strings.Join(names, ", "), scope.name)
		}})
	scope.addFlags(cmd)
	cmd.Flags().BoolVar(&options.Env, "env", false, "delete environment variables")
	cmd.Flags().BoolVar(&options.ApplyOnly, "apply-only", false, "delete the values that only applies get")
	return cmd
}
