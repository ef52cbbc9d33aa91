// Package servercmd implements the commands that call or administer a server.
package servercmd

import (
	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/internal/cli/command"
)

// globals wraps the streams and options that all commands share, so that this package can define methods on them.
type globals struct{ *command.Globals }

// NewServerCommands returns the commands that run a server and manage its resources.
func NewServerCommands(shared *command.Globals) []*cobra.Command {
	g := &globals{shared}
	stacks := newStackCmd(g)
	stacks.AddCommand(newStackUpdateCmd(g))
	stacks.AddCommand(newStackSharingCmds(g)...)
	return []*cobra.Command{
		newServerCmd(g), newAgentCmd(g), newLoginCmd(g), newLogoutCmd(g),
		stacks, newVariableCmd(g), newCredentialCmd(g), newRunCmd(g),
		newRolloutCmd(g), newSearchCmd(g), newForgeCmd(g), newRepoCmd(g),
		newVariableSetsCmd(g), newRunTriggerCmd(g), newNotificationCmd(g), newSSHKeyCmd(g),
		newModuleCmd(g), newProjectCmd(g), newMigrateCmd(g), newAuditCmd(g),
		newArtifactCmd(g), newSigningKeyCmd(g),
	}
}

// NewAccessCommands returns the commands for users, teams, roles and tokens.
func NewAccessCommands(shared *command.Globals) []*cobra.Command {
	g := &globals{shared}
	return []*cobra.Command{
		newWhoamiCmd(g), newOrganisationCmd(g), newTeamCmd(g), newMemberCmd(g),
		newUserCmd(g), newGrantCmd(g), newTokenCmd(g), newAdministratorCmd(g),
	}
}

// NewPolicyCommands returns the subcommands of `assize policy` for policy sets.
func NewPolicyCommands(shared *command.Globals) []*cobra.Command {
	g := &globals{shared}
	return []*cobra.Command{
		newPolicyPublishCmd(g), newPolicyListCmd(g), newPolicyDeleteCmd(g), newPolicyAttachCmd(g),
		newPolicyDetachCmd(g), newPolicyAttachmentsCmd(g), newPolicyDownloadCmd(g), newPolicyEditCmd(g),
	}
}

// NewStateCommands returns the subcommands of `assize state` for state on a server.
func NewStateCommands(shared *command.Globals) []*cobra.Command {
	g := &globals{shared}
	return []*cobra.Command{
		newStatePullCmd(g), newStatePushCmd(g), newStateVersionsCmd(g), newStateRollbackCmd(g), newStateDeleteVersionCmd(g),
		newStateImportCmd(g), newStateExportCmd(g), newStateQuarantineCmd(g), newStateDeletedCmd(g), newStateSurvivingCmd(g),
	}
}

// NewUnlockCommand returns `assize unlock`.
func NewUnlockCommand(shared *command.Globals) *cobra.Command {
	return newUnlockKeysCmd(&globals{shared})
}
