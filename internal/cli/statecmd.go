package cli

import (
	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/cli/servercmd"
)

func newStateCmd(g *globals) *cobra.Command {
	here := []*cobra.Command{newStateListCmd(g), newStateShowCmd(g), newStateQueryCmd(g), newStateMvCmd(g), newStateRmCmd(g)}
	there := servercmd.NewStateCommands(g.Globals)
	cmd := command.NewGroup("state", "Inspect and change state", append(here, there...)...)
	cmd.Long = stateHelp
	cmd.AddGroup(&cobra.Group{ID: "here", Title: "Commands for a stack in this repository:"}, &cobra.Group{ID: "there", Title: "Commands for state on an Assize server:"})
	for _, c := range here {
		c.GroupID = "here"
	}
	for _, c := range there {
		c.GroupID = "there"
	}
	return cmd
}

const stateHelp = `Inspect and change state.

list, show, query, mv and rm work on a stack in this repository, with any
backend, and mask sensitive values. The other commands work on complete state
files on an Assize server, including their secrets.

"assize state import" copies state to a server. To import an existing resource
into a stack, use "assize import".`
