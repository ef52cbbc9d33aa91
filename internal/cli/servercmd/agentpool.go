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
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newAgentPoolCmd(g *globals) *cobra.Command {
	return command.NewGroup("pool", "Manage agent pools", newAgentPoolCreateCmd(g), newAgentPoolListCmd(g), newAgentPoolSetCmd(g), newAgentPoolDefaultCmd(g), newAgentPoolDeleteCmd(g))
}

// agentPools returns the organisation's agent pools. Given a name or ID, it returns only the matching pool.
func (r *connection) agentPools(ctx context.Context, name ...string) ([]v1.AgentPool, error) {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return nil, err
	}
	all, err := listItems[v1.AgentPool](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListAgentPools{Organisation: in, Paging: p} })
	if err != nil || len(name) == 0 {
		return all, err
	}
	for _, p := range all {
		if p.ID == name[0] || strings.EqualFold(p.Name, name[0]) {
			return []v1.AgentPool{p}, nil
		}
	}
	return nil, problem.New(api.NotFound, "agent pool %q not found in %s", name[0], in).WithHint("assize agent pool list")
}

// poolCommand builds a command whose one argument is an agent pool.
func (g *globals) poolCommand(a commandSpec, do func(context.Context, *connection, v1.AgentPool) error) *cobra.Command {
	a.args = command.RequireOneArg("agent pool", strings.TrimSpace(a.example))
	a.do = func(ctx context.Context, r *connection, args []string) error {
		found, err := r.agentPools(ctx, args[0])
		if err != nil {
			return err
		}
		return do(ctx, r, found[0])
	}
	return g.newCommand(a)
}

// poolScopeFlags adds the flags that select which stacks may use an agent pool. It returns a function that applies
// the flags to a pool's scope.
func poolScopeFlags(cmd *cobra.Command) func(*connection, *v1.AgentPoolScope) error {
	f := cmd.Flags()
	all := f.Bool("all-stacks", false, "allow every stack that is not excluded")
	stacks := f.StringSlice("stacks", nil, "allow these `STACKS`")
	projects := f.StringSlice("projects", nil, "allow the stacks of these `PROJECTS`")
	excluded := f.StringSlice("exclude", nil, "never allow these `STACKS`")
	cmd.MarkFlagsMutuallyExclusive("all-stacks", "stacks")
	cmd.MarkFlagsMutuallyExclusive("all-stacks", "projects")
	return func(r *connection, scope *v1.AgentPoolScope) error {
		in, err := r.ResolveOrganisation(cmd.Context())
		stack := func(name string) (string, error) { s, err := r.findStack(cmd.Context(), name); return s.ID, err }
		project := func(name string) (string, error) { p, err := r.findProject(cmd.Context(), in, name); return p.ID, err }
		replace := func(flag string, names []string, ids *[]string, find func(string) (string, error)) {
			if f.Changed(flag) {
				*ids = make([]string, len(names))
			}
			for i := 0; err == nil && i < len(names); i++ {
				(*ids)[i], err = find(names[i])
			}
		}
		if *all {
			scope.Stacks, scope.Projects = nil, nil
		}
		if slices.ContainsFunc([]string{"all-stacks", "stacks", "projects"}, f.Changed) {
			scope.AllStacks = *all
		}
		replace("stacks", *stacks, &scope.Stacks, stack)
		replace("projects", *projects, &scope.Projects, project)
		replace("exclude", *excluded, &scope.Excluded, stack)
		return err
	}
}

func describePoolScope(p v1.AgentPool) string {
	text := "all stacks"
	if !p.AllStacks {
		text = page.Plural(len(p.Stacks), "stack") + " and " + page.Plural(len(p.Projects), "project")
	}
	if len(p.Excluded) > 0 {
		text += ", except " + page.Plural(len(p.Excluded), "stack")
	}
	return text
}

func newAgentPoolCreateCmd(g *globals) *cobra.Command {
	const example = "assize agent pool create datacenter --projects production"
	var applyFlags func(*connection, *v1.AgentPoolScope) error
	cmd := g.newCommand(commandSpec{use: "create NAME", short: "Create a pool", long: "By default, every stack of the organisation may use it.", example: "  " + example, args: command.RequireOneArg("name", example),
		do: func(ctx context.Context, r *connection, args []string) error {
			scope := v1.AgentPoolScope{AllStacks: true}
			if err := applyFlags(r, &scope); err != nil {
				return err
			}
			var p v1.AgentPool
			if err := r.Ask(ctx, v1.CreateAgentPool{Organisation: r.Organisation, Name: args[0], AgentPoolScope: scope}, &p); err != nil {
				return err
			}
			return printResult(g, r, p, "Created agent pool %s for %s.\nNext: assize agent token create %q", p.Name, describePoolScope(p), p.Name)
		}})
	applyFlags = poolScopeFlags(cmd)
	return cmd
}

func newAgentPoolSetCmd(g *globals) *cobra.Command {
	var applyFlags func(*connection, *v1.AgentPoolScope) error
	cmd := g.poolCommand(commandSpec{use: "set POOL", short: "Select the stacks that may use a pool", long: "Each flag replaces its list; an empty value clears it.",
		example: "  assize agent pool set datacenter --stacks network,database"},
		func(ctx context.Context, r *connection, was v1.AgentPool) error {
			if err := applyFlags(r, &was.AgentPoolScope); err != nil {
				return err
			}
			var p v1.AgentPool
			if err := r.Ask(ctx, v1.SetAgentPoolScope{Pool: was.ID, AgentPoolScope: was.AgentPoolScope}, &p); err != nil {
				return err
			}
			return printResult(g, r, p, "Agent pool %s allows %s.", p.Name, describePoolScope(p))
		})
	applyFlags = poolScopeFlags(cmd)
	return cmd
}

func newAgentPoolDefaultCmd(g *globals) *cobra.Command {
	const example = "assize agent pool default datacenter"
	var none bool
	cmd := g.newCommand(commandSpec{use: "default [POOL]", short: "Set the organisation's default pool", example: "  " + example, args: cobra.MaximumNArgs(1),
		long: "It executes all stacks without an execution mode of their own or of their\nproject, and the new stacks of connected repositories.",
		do: func(ctx context.Context, r *connection, args []string) error {
			if none == (len(args) == 1) {
				return problem.New(api.Invalid, "specify either a pool or --none").WithHint(example)
			}
			found, err := r.agentPools(ctx, args...)
			if err != nil {
				return err
			}
			q, result := v1.SetDefaultAgentPool{Organisation: r.Organisation}, "There is no default pool. Stacks that inherited it are now local."
			if !none {
				q.Pool, result = found[0].ID, "Stacks that inherit their execution mode now run in "+found[0].Name+"."
			}
			if err := r.Ask(ctx, q, nil); err != nil {
				return err
			}
			return printResult(g, r, q, "%s", result)
		}})
	cmd.Flags().BoolVar(&none, "none", false, "remove the default")
	return cmd
}

func newAgentPoolListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{use: "list", short: "List pools", args: cobra.NoArgs, example: "  assize agent pool list",
		do: func(ctx context.Context, r *connection, _ []string) error {
			all, err := r.agentPools(ctx)
			if err != nil {
				return err
			}
			return printTable(g, r, all, "ID,NAME,ALLOWS", func(p v1.AgentPool) []string { return []string{p.ID, p.Name, describePoolScope(p)} })
		}})
}

func newAgentPoolDeleteCmd(g *globals) *cobra.Command {
	return g.poolCommand(commandSpec{use: "delete POOL", short: "Delete an unused pool and its tokens", example: "  assize agent pool delete datacenter"},
		func(ctx context.Context, r *connection, p v1.AgentPool) error {
			if err := r.Ask(ctx, v1.DeleteAgentPool{Pool: p.ID}, nil); err != nil {
				return err
			}
			return printResult(g, r, p, "Deleted agent pool %s.", p.Name)
		})
}
