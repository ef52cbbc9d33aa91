package servercmd

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

func newCredentialCmd(g *globals) *cobra.Command {
	return command.NewGroup("credential", "Give remote runs short-lived cloud credentials", newCredentialAddCmd(g), newCredentialListCmd(g),
		profileCmd(g, "show", "Print a credential profile's trust policies", showProfile),
		profileCmd(g, "verify", "Test a credential profile's trust policies with its cloud", verifyProfile),
		profileCmd(g, "remove", "Delete a credential profile", removeProfile))
}

func newCredentialAddCmd(g *globals) *cobra.Command {
	const example = "assize credential add prod --cloud aws --stack network --plan ARN --apply ARN"
	var at grantScope
	var in v1.SaveCredentialProfile
	cmd := scopedPolicyCmd(g, &at, commandSpec{
		use: "add NAME", short: "Add a credential profile and print its trust policies", args: command.RequireOneArg("profile name", example), example: "  " + example,
		long: `An identity is an AWS role ARN, an Azure client ID or a Google Cloud service account
email. Runs in the profile's scope fail until you verify it. See docs/guides/cloud-credentials.md.`,
		do: func(ctx context.Context, r *connection, args []string) (err error) {
			if in.Organisation, in.Project, in.Stack, err = at.resolve(ctx, r); err != nil {
				return err
			}
			in.Name = args[0]
			return printProfile(ctx, r, in)
		},
	})
	flags := cmd.Flags()
	flags.StringVar(&in.Cloud, "cloud", "", "`CLOUD`: aws, azure or gcp")
	flags.StringVar(&in.Plan, "plan", "", "`IDENTITY` for plans")
	flags.StringVar(&in.Apply, "apply", "", "`IDENTITY` for approved applies")
	flags.StringVar(&in.Speculative, "speculative", "", "`IDENTITY` for plans of pull requests (default: none)")
	flags.StringVar(&in.Tenant, "tenant", "", "Azure tenant `ID`")
	flags.StringVar(&in.Provider, "provider", "", "full `NAME` of the Google Cloud workload identity provider")
	flags.StringVar(&in.Alias, "alias", "", "`NAME` of an additional provider configuration")
	flags.BoolVar(&in.Replace, "replace", false, "replace all settings of an existing profile")
	return cmd
}

func newCredentialListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "list", short: "List the organisation's credential profiles", args: cobra.NoArgs, example: "  assize credential list",
		do: func(ctx context.Context, r *connection, _ []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			all, err := listItems[v1.CredentialProfile](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListCredentialProfiles{Organisation: in, Paging: p} })
			if err != nil {
				return err
			}
			return printTable(g, r, all, "NAME,CLOUD,ALIAS,SCOPE,SPECULATIVE,VERIFIED", func(p v1.CredentialProfile) []string {
				return []string{p.Name, p.Cloud, p.Alias, p.Scope, strconv.FormatBool(p.Speculative != ""), strconv.FormatBool(p.Verified)}
			})
		},
	})
}

func profileCmd(g *globals, verb, short string, do func(context.Context, *connection, v1.ShowCredentialProfile) error) *cobra.Command {
	example := "assize credential " + verb + " prod"
	return g.newCommand(commandSpec{
		use: verb + " NAME", short: short, args: command.RequireOneArg("profile name", example), example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			return do(ctx, r, v1.ShowCredentialProfile{Organisation: in, Profile: args[0]})
		},
	})
}

func showProfile(ctx context.Context, r *connection, in v1.ShowCredentialProfile) error {
	return printProfile(ctx, r, in)
}

func verifyProfile(ctx context.Context, r *connection, in v1.ShowCredentialProfile) error {
	var p v1.CredentialProfile
	if err := r.Ask(ctx, v1.VerifyCredentialProfile(in), &p); err != nil {
		return err
	}
	return printResult(r.g, r, p, "Verified %s. New runs of %s use it.", p.Name, p.Scope)
}

func removeProfile(ctx context.Context, r *connection, in v1.ShowCredentialProfile) error {
	if err := r.Ask(ctx, v1.DeleteCredentialProfile(in), nil); err != nil {
		return err
	}
	return printResult(r.g, r, map[string]string{"name": in.Profile}, "Removed %s. Remove its trust policies in the cloud too.", in.Profile)
}

// printProfile sends a request that returns a credential profile, and prints the profile's setup steps as a shell script.
func printProfile(ctx context.Context, r *connection, request httpbind.Request) error {
	var p v1.CredentialProfile
	if err := r.Ask(ctx, request, &p); err != nil {
		return err
	}
	if r.JSON {
		return page.JSON(r.g.Out, p)
	}
	text := fmt.Sprintf("# Profile %s: %s credentials for %s\n", p.Name, p.Cloud, p.Scope)
	text += "# The cloud must reach the issuer URL; for a private server, set its --workload-issuer first.\n"
	if p.Setup != "" {
		text += "\n# Register this server, once:\n" + p.Setup + "\n"
	}
	for _, t := range p.Trust {
		text += fmt.Sprintf("\n# Trust policy of the %s identity, %s:\n%s\n", t.Phase, t.Identity, t.Command)
	}
	if p.Verified {
		text += "\n# Verified."
	} else {
		text += "\n# Not verified. Runs in its scope fail until you run: assize credential verify " + p.Name
	}
	for line := range strings.SplitSeq(text, "\n") {
		if _, err := fmt.Fprintln(r.g.Out, page.Visible(line)); err != nil {
			return err
		}
	}
	return nil
}
