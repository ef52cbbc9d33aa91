package servercmd

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newStackUpdateCmd(g *globals) *cobra.Command {
	const example = "assize stack update network --name network-prod --project production --tag env=prod"
	var name, description, project string
	var tags, untags []string
	var cmd *cobra.Command
	cmd = g.newCommand(commandSpec{use: "update STACK", short: "Rename, describe, move or tag a stack", example: "  " + example, args: command.RequireOneArg("stack", example),
		long: "For the settings of its runs, use \"assize stack set\".",
		do: func(ctx context.Context, r *connection, args []string) error {
			s, err := r.enterStack(ctx, args[0])
			if err != nil {
				return err
			}
			change := v1.ChangeStackDetails{Stack: s.ID, Name: ifChanged(cmd, "name", &name), Description: ifChanged(cmd, "description", &description), RemoveTags: untags}
			if change.SetTags, err = parseTags(tags, untags); err != nil {
				return err
			}
			if cmd.Flags().Changed("project") {
				_, id, _, err := (&grantScope{project: project}).resolve(ctx, r)
				if err != nil || id == "" {
					return cmp.Or(err, error(problem.New(api.Invalid, "--project must not be empty").WithHint("assize project list")))
				}
				change.Project = &id
			}
			var d v1.StackDetails
			if err := r.Ask(ctx, change, &d); err != nil {
				return err
			}
			if d.Name != s.Name {
				report.Problem(g.Err, "warning", "update each cloud block, backend and terraform_remote_state that names "+s.Name)
			}
			if d.Project != s.Project {
				report.Problem(g.Err, "warning", "the stack now gets the roles, variables and policies of its new project")
			}
			return printResult(g, r, d, "%s is in project %s. Tags: %s", d.Name, cmp.Or(r.projectNames(ctx)[d.Project], d.Project), cmp.Or(formatTags(d.Tags), "none"))
		}})
	f := cmd.Flags()
	f.StringVar(&name, "name", "", "rename it to `NAME`")
	f.StringVar(&description, "description", "", "describe it with `TEXT`")
	f.StringVar(&project, "project", "", "move it to `PROJECT`")
	f.StringArrayVar(&tags, "tag", nil, "add or change the tag `KEY[=VALUE]`; repeatable")
	f.StringArrayVar(&untags, "untag", nil, "remove the tag `KEY`; repeatable")
	cmd.MarkFlagsOneRequired("name", "description", "project", "tag", "untag")
	return cmd
}

func parseTags(pairs, removed []string) (map[string]string, error) {
	tags := map[string]string{}
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		if _, repeated := tags[key]; repeated || slices.Contains(removed, key) {
			return nil, problem.New(api.Invalid, "tag %.130q is given twice", key).WithHint("remove one of them")
		}
		tags[key] = value
	}
	for _, key := range removed {
		if key == "" || strings.Contains(key, "=") {
			return nil, problem.New(api.Invalid, "invalid --untag %.130q: must be a key without a value", key).WithHint("--untag env")
		}
	}
	return tags, nil
}

func formatTags(tags map[string]string) string {
	var pairs []string
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		pairs = append(pairs, strings.TrimSuffix(key+"="+tags[key], "="))
	}
	return strings.Join(pairs, ", ")
}
