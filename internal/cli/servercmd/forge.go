package servercmd

import (
	"cmp"
	"context"
	"strconv"

	"github.com/spf13/cobra"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

func newForgeCmd(g *globals) *cobra.Command {
	return command.NewGroup("forge", "Connect a server to GitHub, GitLab or Gitea", newForgeAddCmd(g), newForgeListCmd(g), newForgeSyncCmd(g), newForgeRemoveCmd(g))
}

func newForgeAddCmd(g *globals) *cobra.Command {
	const example = "assize forge add gitea --url https://git.example.com --token-file token.txt"
	var in v1.SaveForge
	cmd := g.newCommand(commandSpec{
		use: "add github|gitlab|gitea", short: "Add a forge, or replace its credentials", args: command.RequireOneArg("kind of forge", example),
		long: `The server verifies the credentials and stores them encrypted. To create a new GitHub
App instead, open /setup on the server. See docs/guides/forges.md.`,
		example: "  " + example + "\n  assize forge add github --app-id 1234 --private-key-file app.pem --webhook-secret-file secret.txt",
		do: func(ctx context.Context, r *connection, args []string) (err error) {
			for _, secret := range []*string{&in.Token, &in.PrivateKey, &in.WebhookSecret, &in.ClientSecret} {
				if *secret, err = daemon.ReadCredential(*secret); err != nil {
					return err
				}
			}
			if in.Organisation, err = r.ResolveOrganisation(ctx); err != nil {
				return err
			}
			in.Kind, in.Name = args[0], cmp.Or(in.Name, args[0])
			var f v1.Forge
			if err := r.Ask(ctx, in, &f); err != nil {
				return err
			}
			return printResult(g, r, f, "Saved forge %s: %s at %s. Next: assize repo connect OWNER/NAME", f.Name, f.Account, f.URL)
		},
	})
	flags := cmd.Flags()
	flags.StringVar(&in.Name, "name", "", "`NAME` of the forge (default: its kind)")
	flags.StringVar(&in.URL, "url", "", "`URL` of Gitea, a self-managed GitLab or GitHub Enterprise")
	flags.StringVar(&in.Token, "token-file", "", "`FILE` with the GitLab or Gitea access token")
	flags.Int64Var(&in.AppID, "app-id", 0, "`ID` of the GitHub App")
	flags.StringVar(&in.PrivateKey, "private-key-file", "", "`FILE` with the App's private key")
	flags.StringVar(&in.WebhookSecret, "webhook-secret-file", "", "`FILE` with the App's webhook secret")
	flags.StringVar(&in.ClientID, "client-id", "", "OAuth client `ID`, to turn sign-in on")
	flags.BoolVar(&in.DisableSignIn, "disable-sign-in", false, "turn sign-in off")
	flags.StringVar(&in.ClientSecret, "client-secret-file", "", "`FILE` with the OAuth client secret")
	flags.BoolVar(&in.TrustEmails, "trust-emails", false, "let sign-in accept the unverified email addresses of a self-hosted forge")
	return cmd
}

func newForgeListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "list", short: "List the organisation's forges", args: cobra.NoArgs, example: "  assize forge list",
		do: func(ctx context.Context, r *connection, _ []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			all, err := listItems[v1.Forge](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListForges{Organisation: in, Paging: p} })
			if err != nil {
				return err
			}
			return printTable(g, r, all, "NAME,KIND,URL,ACCOUNT,SIGN-IN", func(f v1.Forge) []string {
				return []string{f.Name, f.Kind, f.URL, f.Account, strconv.FormatBool(f.SignIn)}
			})
		},
	})
}

func newForgeSyncCmd(g *globals) *cobra.Command {
	var in v1.SyncForge
	cmd := g.newCommand(commandSpec{
		use: "sync", short: "Update connected repositories and list the accessible ones", args: cobra.NoArgs, example: "  assize forge sync",
		do: func(ctx context.Context, r *connection, _ []string) (err error) {
			if in.Organisation, err = r.ResolveOrganisation(ctx); err != nil {
				return err
			}
			var out v1.ForgeSync
			if err := r.Ask(ctx, in, &out); err != nil {
				return err
			}
			return printTable(g, r, out.Repositories, "REPOSITORY", func(name string) []string { return []string{name} })
		},
	})
	cmd.Flags().StringVar(&in.Forge, "forge", "", "`NAME` of the forge, if there are several")
	return cmd
}

func newForgeRemoveCmd(g *globals) *cobra.Command {
	const example = "assize forge remove gitea"
	return g.newCommand(commandSpec{
		use: "remove NAME", short: "Delete a forge's credentials from the server", args: command.RequireOneArg("forge", example), example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err == nil {
				err = r.Ask(ctx, v1.DeleteForge{Organisation: in, Forge: args[0]}, nil)
			}
			if err != nil {
				return err
			}
			return printResult(g, r, map[string]string{"name": args[0]}, "Removed forge %s. Revoke its credentials on the forge too.", args[0])
		},
	})
}
