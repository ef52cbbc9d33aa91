package servercmd

import (
	"context"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// selectionFlags are the flags with which every command selects a server's stacks (docs/reference/selection.md).
type selectionFlags struct {
	cmd   *cobra.Command
	given v1.StackSelection // the selection as the flags give it, with the project's name or ID not yet resolved
}

func (f *selectionFlags) addTo(cmd *cobra.Command) {
	f.cmd = cmd
	cmd.Flags().StringVar(&f.given.Project, "project", "", "only the stacks in `PROJECT`")
	cmd.Flags().StringArrayVar(&f.given.Tags, "tag", nil, "only the stacks with the tag `KEY[=VALUE]`; repeatable")
	cmd.Flags().StringVar(&f.given.Environment, "environment", "", "only the stacks of the environment `NAME`")
	cmd.Flags().StringVar(&f.given.Pattern, "pattern", "", "only the stacks whose name or key matches `GLOB`, such as 'prod-*'")
}

// isGiven reports whether the command has any of the flags.
func (f *selectionFlags) isGiven() bool {
	return slices.ContainsFunc([]string{"project", "tag", "pattern", "environment"}, f.cmd.Flags().Changed)
}

// resolve returns the selection with the ID of its project. It refuses an empty value, as from an unset
// variable of a script, which would select every stack.
func (f *selectionFlags) resolve(ctx context.Context, r *connection) (v1.StackSelection, error) {
	s := f.given
	changed := f.cmd.Flags().Changed
	if changed("project") && s.Project == "" || changed("pattern") && s.Pattern == "" || slices.Contains(s.Tags, "") {
		return s, problem.New(api.Invalid, "--project, --tag and --pattern cannot be empty").WithHint("give a value, or omit the flag to select every stack")
	}
	if changed("environment") && s.Environment == "" {
		return s, problem.New(api.Invalid, "--environment cannot be empty").WithHint("give a name, or omit the flag to select every stack")
	}
	if s.Environment != "" {
		if err := r.checkEnvironment(ctx, s.Environment); err != nil {
			return s, err
		}
	}
	if s.Project == "" {
		return s, nil
	}
	organisation, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return s, err
	}
	project, err := r.findProject(ctx, organisation, s.Project)
	s.Project = project.ID
	return s, err
}

// checkEnvironment refuses an environment that no stack of the organisation has.
func (r *connection) checkEnvironment(ctx context.Context, name string) error {
	organisation, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return err
	}
	stacks, err := r.listSelected(ctx, organisation, "", v1.StackSelection{Environment: name}, 1)
	if err == nil && len(stacks) == 0 {
		return problem.New(api.NotFound, "no stack has the environment %.100q", name).WithHint("in a checkout of the repository, assize stacks lists the environments")
	}
	return err
}

const emptySelection = "no stack matches the selection; assize stack list shows the names, and assize stack show STACK shows the tags"

// noteEmptySelection explains an empty list if its selection has no stack, which usually means a typing mistake.
func (g *globals) noteEmptySelection(ctx context.Context, r *connection, organisation string, s v1.StackSelection) {
	stacks, err := r.listSelected(ctx, organisation, "", s, 1)
	if err == nil && len(stacks) == 0 {
		report.Problem(g.Err, "note", emptySelection)
	}
}

// listSelected returns up to limit selected stacks that have search in their names. A limit of 0 means all.
func (r *connection) listSelected(ctx context.Context, organisation, search string, s v1.StackSelection, limit int) ([]v1.Stack, error) {
	filter := s.Filter()
	return listItems[v1.Stack](ctx, r, limit, func(p v1.Paging) httpbind.Request {
		return v1.ListStacks{Organisation: organisation, Search: search, Project: filter.Project, Tags: filter.Tags, Pattern: filter.Pattern, Environment: filter.Environment, Paging: p}
	})
}
