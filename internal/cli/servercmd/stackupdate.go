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

// detailFlags change a stack's name, description, project and tags.
type detailFlags struct {
	name, description, project string
	tags, untags               []string
}

var detailFlagNames = []string{"name", "description", "project", "tag", "untag"}

func (d *detailFlags) addFlags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&d.name, "name", "", "rename it to `NAME`")
	f.StringVar(&d.description, "description", "", "describe it with `TEXT`")
	f.StringVar(&d.project, "project", "", "move it to `PROJECT`")
	f.StringArrayVar(&d.tags, "tag", nil, "add or change the tag `KEY[=VALUE]`; repeatable")
	f.StringArrayVar(&d.untags, "untag", nil, "remove the tag `KEY`; repeatable")
}

// changeStack sends the flags that cmd was given, and warns about the effects of a rename or a move.
func (d *detailFlags) changeStack(cmd *cobra.Command, r *connection, s v1.Stack) (now v1.StackDetails, err error) {
	change := v1.ChangeStackDetails{Stack: s.ID, Name: ifChanged(cmd, "name", &d.name), Description: ifChanged(cmd, "description", &d.description), RemoveTags: d.untags}
	if change.SetTags, err = parseTags(d.tags, d.untags); err != nil {
		return now, err
	}
	if cmd.Flags().Changed("project") {
		_, id, _, err := (&grantScope{project: d.project}).resolve(cmd.Context(), r)
		if err != nil || id == "" {
			return now, cmp.Or(err, error(problem.New(api.Invalid, "--project must not be empty").WithHint("assize project list")))
		}
		change.Project = &id
	}
	if err := r.Ask(cmd.Context(), change, &now); err != nil {
		return now, err
	}

	if now.Name != s.Name {
		report.Problem(r.g.Err, "warning", "update each cloud block, backend and terraform_remote_state that names "+s.Name)
	}
	if now.Project != s.Project {
		report.Problem(r.g.Err, "warning", "the stack now gets the roles, variables and policies of its new project")
	}
	return now, nil
}

func (g *globals) showStackDetails(ctx context.Context, r *connection, d v1.StackDetails) error {
	return printResult(g, r, d, "%s is in project %s. Tags: %s", d.Name, cmp.Or(r.projectNames(ctx)[d.Project], d.Project), cmp.Or(formatTags(d.Tags), "none"))
}

func newStackUpdateCmd(g *globals) *cobra.Command {
	const example = "assize stack update network --name network-prod --project production --tag env=prod"
	var details detailFlags
	var cmd *cobra.Command
	cmd = g.newCommand(commandSpec{use: "update STACK", short: "Rename, describe, move or tag a stack, as stack set does", example: "  " + example, args: command.RequireOneArg("stack", example),
		long: "\"assize stack set\" has the same flags, and those for the stack's runs.",
		do: func(ctx context.Context, r *connection, args []string) error {
			s, err := r.enterStack(ctx, args[0])
			if err != nil {
				return err
			}
			now, err := details.changeStack(cmd, r, s)
			if err != nil {
				return err
			}
			return g.showStackDetails(ctx, r, now)
		}})
	details.addFlags(cmd)
	cmd.MarkFlagsOneRequired(detailFlagNames...)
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
