package servercmd

import (
	"context"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newStackSharingCmds(g *globals) []*cobra.Command {
	share := g.sharingCommand(true, commandSpec{use: "share STACK [CONSUMER...]", short: "Let the runs of other stacks read a stack's state",
		long:    "Consumers can read the whole state, with its secrets, through terraform_remote_state.",
		example: "  assize stack share network app database\n  assize stack share network --whole-project"})
	unshare := g.sharingCommand(false, commandSpec{use: "unshare STACK [CONSUMER...]", short: "Undo \"assize stack share\"",
		long:    "Exits with 3 if a consumer keeps access through the project or organisation.",
		example: "  assize stack unshare network app"})
	return []*cobra.Command{share, unshare, newStackConsumersCmd(g)}
}

// sharingCommand builds "assize stack share" if share is true, and otherwise "assize stack unshare".
func (g *globals) sharingCommand(share bool, a commandSpec) *cobra.Command {
	var project, organisation bool
	a.args = func(_ *cobra.Command, args []string) error {
		if len(args) == 0 || len(args) == 1 && !project && !organisation {
			example, _, _ := strings.Cut(strings.TrimSpace(a.example), "\n")
			return problem.New(api.Invalid, "expected a stack, and its consumers, --whole-project or --whole-organisation").WithHint("%s", example)
		}
		return nil
	}
	a.do = func(ctx context.Context, r *connection, args []string) error {
		s, err := r.enterStack(ctx, args[0])
		if err != nil {
			return err
		}
		consumers, err := r.stackIDs(ctx, args[1:])
		if err != nil {
			return err
		}
		change := v1.ChangeStateSharing{Stack: s.ID, Remove: consumers}
		if share {
			change.Add, change.Remove = consumers, nil
		}
		if project {
			change.Project = &share
		}
		if organisation {
			change.Organisation = &share
		}
		var now v1.StateSharing
		if err := r.Ask(ctx, change, &now); err != nil {
			return err
		}
		if err := g.showStateSharing(r, s, now); err != nil || share {
			return err
		}
		return r.requireUnshared(ctx, s, consumers, now)
	}
	cmd := g.newCommand(a)
	cmd.Flags().BoolVar(&project, "whole-project", false, "every stack of the same project")
	cmd.Flags().BoolVar(&organisation, "whole-organisation", false, "every stack of the organisation")
	return cmd
}

// requireUnshared returns an error if a removed consumer can still read the stack's state, because the state is shared with
// the whole project or organisation.
func (r *connection) requireUnshared(ctx context.Context, s v1.Stack, consumers []string, now v1.StateSharing) error {
	if now.Organisation {
		return problem.New(api.Conflict, "every stack can still read the state of %s", s.Name).WithHint("assize stack unshare %s --whole-organisation", s.Name)
	}
	if !now.Project {
		return nil
	}
	for _, id := range consumers {
		consumer, err := r.findStack(ctx, id)
		if err != nil {
			return err
		}
		if consumer.Project == s.Project {
			return problem.New(api.Conflict, "%s can still read the state of %s", consumer.Name, s.Name).WithHint("assize stack unshare %s --whole-project", s.Name)
		}
	}
	return nil
}

func newStackConsumersCmd(g *globals) *cobra.Command {
	const example = "assize stack consumers network"
	return g.newCommand(commandSpec{use: "consumers STACK", short: "List the stacks that may read a stack's state", example: "  " + example, args: command.RequireOneArg("stack", example),
		do: func(ctx context.Context, r *connection, args []string) error {
			s, err := r.findStack(ctx, args[0])
			if err != nil {
				return err
			}
			var sharing v1.StateSharing
			if err := r.Ask(ctx, v1.ShowStateSharing{Stack: s.ID}, &sharing); err != nil {
				return err
			}
			return g.showStateSharing(r, s, sharing)
		}})
}

func (g *globals) showStateSharing(r *connection, s v1.Stack, sharing v1.StateSharing) error {
	var readers []string
	if sharing.Organisation {
		readers = append(readers, "the whole organisation")
	}
	if sharing.Project {
		readers = append(readers, "its whole project")
	}
	for _, consumer := range sharing.Consumers {
		readers = append(readers, consumer.Name)
	}
	if n := sharing.HiddenConsumers; n == 1 {
		readers = append(readers, "a stack that you cannot see")
	} else if n > 1 {
		readers = append(readers, strconv.Itoa(n)+" stacks that you cannot see")
	}
	if len(readers) == 0 {
		readers = []string{"no stack"}
	}
	return printResult(g, r, sharing, "%s shares its state with %s.", s.Name, strings.Join(readers, ", "))
}
