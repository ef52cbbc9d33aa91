package servercmd

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newVariableSetsCmd(g *globals) *cobra.Command {
	cmd := command.NewGroup("variable-set", "Manage sets of variables that stacks share", newVariableSetCreateCmd(g), newVariableSetListCmd(g),
		newVariableSetUpdateCmd(g), newVariableSetAttachCmd(g), newVariableSetDetachCmd(g), newVariableSetDeleteCmd(g))
	return cmd
}

func (r *connection) variableSets(ctx context.Context) ([]v1.VariableSet, error) {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return nil, err
	}
	return listItems[v1.VariableSet](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListVariableSets{Organisation: in, Paging: p} })
}

// variableSet finds a variable set by its name, or by the long or short form of its ID.
func (r *connection) variableSet(ctx context.Context, called string) (v1.VariableSet, error) {
	all, err := r.variableSets(ctx)
	for _, s := range all {
		if strings.EqualFold(s.Name, called) || s.ID == called || identity.ShortenID(s.ID) == called {
			return s, nil
		}
	}
	return v1.VariableSet{}, notFoundError(err, "variable-set", called, r.Organisation)
}

// stackIDs finds stacks by name, key or ID.
func (r *connection) stackIDs(ctx context.Context, names []string) ([]string, error) {
	var ids []string
	for _, name := range names {
		s, err := r.findStack(ctx, name)
		if err != nil {
			return nil, err
		}
		ids = append(ids, s.ID)
	}
	return ids, nil
}

// targetFlags name the stacks and projects of a variable set.
type targetFlags struct{ stacks, projects []string }

func (f *targetFlags) addFlags(cmd *cobra.Command, verb string) {
	cmd.Flags().StringSliceVar(&f.stacks, "stacks", nil, verb+" these `STACKS`")
	cmd.Flags().StringSliceVar(&f.projects, "projects", nil, verb+" these `PROJECTS`")
}

func (f *targetFlags) resolveTargets(ctx context.Context, r *connection) (targets v1.VariableSetTargets, err error) {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return targets, err
	}
	for _, name := range f.projects {
		p, err := r.findProject(ctx, in, name)
		if err != nil {
			return targets, err
		}
		targets.Projects = append(targets.Projects, p.ID)
	}
	targets.Stacks, err = r.stackIDs(ctx, f.stacks)
	return targets, err
}

func describeVariableSetScope(s v1.VariableSet) string {
	switch {
	case s.Global && s.Project != "":
		return "all stacks of its project"
	case s.Global:
		return "all stacks"
	}
	return page.Plural(len(s.Stacks), "stack") + " and " + page.Plural(len(s.Projects), "project")
}

func newVariableSetCreateCmd(g *globals) *cobra.Command {
	const example = "assize variable-set create aws --projects production"
	var request v1.CreateVariableSet
	var targets targetFlags
	var owner string
	cmd := g.newCommand(commandSpec{use: "create NAME", short: "Create a variable set", example: "  " + example, args: command.RequireOneArg("name", example),
		long: "Add its variables with \"assize variable set --set NAME\".",
		do: func(ctx context.Context, r *connection, args []string) (err error) {
			if request.VariableSetTargets, err = targets.resolveTargets(ctx, r); err != nil {
				return err
			}
			request.Organisation, request.Name = r.Organisation, args[0]
			if owner != "" {
				p, err := r.findProject(ctx, r.Organisation, owner)
				if err != nil {
					return err
				}
				request.Project = p.ID
			}
			var s v1.VariableSet
			if err := r.Ask(ctx, request, &s); err != nil {
				return err
			}
			return printResult(g, r, s, "Created variable set %s for %s.\nNext: assize variable set --set %q NAME=VALUE", s.Name, describeVariableSetScope(s), s.Name)
		}})
	targets.addFlags(cmd, "attach it to")
	cmd.Flags().StringVar(&owner, "owner-project", "", "let `PROJECT` own it instead of the organisation")
	cmd.Flags().StringVar(&request.Description, "description", "", "describe it with `TEXT`")
	cmd.Flags().BoolVar(&request.Global, "global", false, "give it to all stacks of its owner")
	cmd.Flags().BoolVar(&request.Priority, "priority", false, "let its values win over those of a stack")
	cmd.MarkFlagsMutuallyExclusive("global", "stacks")
	cmd.MarkFlagsMutuallyExclusive("global", "projects")
	return cmd
}

func newVariableSetListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{use: "list", short: "List variable sets", args: cobra.NoArgs, example: "  assize variable-set list",
		do: func(ctx context.Context, r *connection, _ []string) error {
			all, err := r.variableSets(ctx)
			if err != nil {
				return err
			}
			return printTable(g, r, all, "ID,NAME,VARIABLES,PRIORITY,FOR", func(s v1.VariableSet) []string {
				return []string{s.ID, s.Name, strconv.Itoa(s.Variables), strconv.FormatBool(s.Priority), describeVariableSetScope(s)}
			})
		}})
}

// variableSetCommand builds a command that sends one request about a set, and prints the set's new scope.
func (g *globals) variableSetCommand(a commandSpec, request func(context.Context, *connection, v1.VariableSet) (httpbind.Request, error)) *cobra.Command {
	a.args = command.RequireOneArg("variable set", strings.TrimSpace(a.example))
	a.do = func(ctx context.Context, r *connection, args []string) error {
		was, err := r.variableSet(ctx, args[0])
		if err != nil {
			return err
		}
		change, err := request(ctx, r, was)
		if err != nil {
			return err
		}
		var s v1.VariableSet
		if err := r.Ask(ctx, change, &s); err != nil {
			return err
		}
		err = printResult(g, r, s, "Variable set %s applies to %s.", s.Name, describeVariableSetScope(s))
		if detach, ok := change.(v1.DetachVariableSet); ok && err == nil {
			return r.requireDetached(ctx, s, detach.Stacks)
		}
		return err
	}
	return g.newCommand(a)
}

// requireDetached returns an error if a detached stack still gets the variable set, because the set is global or is
// attached to the stack's project.
func (r *connection) requireDetached(ctx context.Context, s v1.VariableSet, stacks []string) error {
	if s.Global {
		return problem.New(api.Conflict, "variable set %s is global, so no stack has lost it", s.Name).WithHint("assize variable-set update %q --global=false", s.Name)
	}
	for _, id := range stacks {
		k, err := r.findStack(ctx, id)
		if err != nil {
			return err
		}
		if slices.Contains(s.Projects, k.Project) {
			return problem.New(api.Conflict, "%s still gets variable set %s through its project", k.Name, s.Name).WithHint("detach that with --projects")
		}
	}
	return nil
}

func newVariableSetUpdateCmd(g *globals) *cobra.Command {
	var name, description string
	var global, priority bool
	var cmd *cobra.Command
	cmd = g.variableSetCommand(commandSpec{use: "update SET", short: "Change the settings of a variable set", example: "  assize variable-set update aws --priority"},
		func(_ context.Context, _ *connection, s v1.VariableSet) (httpbind.Request, error) {
			return v1.ChangeVariableSet{VariableSet: s.ID, Name: ifChanged(cmd, "name", &name), Description: ifChanged(cmd, "description", &description),
				Global: ifChanged(cmd, "global", &global), Priority: ifChanged(cmd, "priority", &priority)}, nil
		})
	cmd.Flags().StringVar(&name, "name", "", "rename it to `NAME`")
	cmd.Flags().StringVar(&description, "description", "", "describe it with `TEXT`")
	cmd.Flags().BoolVar(&global, "global", false, "give it to all stacks of its owner; turn off with --global=false")
	cmd.Flags().BoolVar(&priority, "priority", false, "let its values win over those of a stack")
	cmd.MarkFlagsOneRequired("name", "description", "global", "priority")
	return cmd
}

func newVariableSetAttachCmd(g *globals) *cobra.Command {
	var flags targetFlags
	cmd := g.variableSetCommand(commandSpec{use: "attach SET", short: "Give a variable set to stacks or projects", example: "  assize variable-set attach aws --stacks network,app"},
		func(ctx context.Context, r *connection, s v1.VariableSet) (httpbind.Request, error) {
			targets, err := flags.resolveTargets(ctx, r)
			return v1.AttachVariableSet{VariableSet: s.ID, VariableSetTargets: targets}, err
		})
	flags.addFlags(cmd, "attach it to")
	cmd.MarkFlagsOneRequired("stacks", "projects")
	return cmd
}

func newVariableSetDetachCmd(g *globals) *cobra.Command {
	var flags targetFlags
	cmd := g.variableSetCommand(commandSpec{use: "detach SET", short: "Take a variable set from stacks or projects", example: "  assize variable-set detach aws --stacks app"},
		func(ctx context.Context, r *connection, s v1.VariableSet) (httpbind.Request, error) {
			targets, err := flags.resolveTargets(ctx, r)
			if err != nil {
				return nil, err
			}
			// Refuse to detach a target that is not attached. Success would suggest that a stack has lost a secret which it
			// still gets in another way.
			names, attached := slices.Concat(flags.stacks, flags.projects), slices.Concat(s.Stacks, s.Projects)
			for i, id := range slices.Concat(targets.Stacks, targets.Projects) {
				if !slices.Contains(attached, id) {
					return nil, problem.New(api.NotFound, "variable set %s is not attached to %s; it applies to %s", s.Name, names[i], describeVariableSetScope(s)).
						WithHint("a stack also gets global sets and those of its project; see assize variable list STACK")
				}
			}
			return v1.DetachVariableSet{VariableSet: s.ID, VariableSetTargets: targets}, nil
		})
	flags.addFlags(cmd, "detach it from")
	cmd.MarkFlagsOneRequired("stacks", "projects")
	return cmd
}

func newVariableSetDeleteCmd(g *globals) *cobra.Command {
	const example = "assize variable-set delete aws"
	return g.newCommand(commandSpec{use: "delete SET", short: "Delete a variable set and its variables", example: "  " + example, args: command.RequireOneArg("variable set", example),
		do: func(ctx context.Context, r *connection, args []string) error {
			s, err := r.variableSet(ctx, args[0])
			if err != nil {
				return err
			}
			if err := r.Ask(ctx, v1.DeleteVariableSet{VariableSet: s.ID}, nil); err != nil {
				return err
			}
			return printResult(g, r, s, "Deleted variable set %s and its %s.", s.Name, page.Plural(s.Variables, "variable"))
		}})
}
