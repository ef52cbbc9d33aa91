package servercmd

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

func newModuleCmd(g *globals) *cobra.Command {
	return command.NewGroup("module", "Manage the private module registry", newModulePublishCmd(g), newModuleListCmd(g), newModuleDeleteCmd(g))
}

// moduleAddress parses NAME/PROVIDER, and returns the address of that private module in the selected organisation.
func (r *connection) moduleAddress(ctx context.Context, text string) (v1.ModuleAddress, error) {
	name, provider, _ := strings.Cut(text, "/")
	if name == "" || provider == "" || strings.ContainsAny(provider, "/.") || strings.Contains(name, ".") {
		return v1.ModuleAddress{}, problem.New(api.Invalid, "invalid module %.100q: must be NAME/PROVIDER", text).WithHint("for example: network/aws")
	}
	in, err := r.ResolveOrganisation(ctx)
	return v1.ModuleAddress{Organisation: in, Name: name, Provider: provider}, err
}

// moduleVersion checks a module version, and removes the leading v that Git tags usually have.
func moduleVersion(text string) (string, error) {
	version := strings.TrimPrefix(text, "v")
	if version == "" || version[0] < '0' || version[0] > '9' {
		return "", problem.New(api.Invalid, "invalid module version %.128q", text).WithHint("use a semantic version such as 1.2.3")
	}
	return version, nil
}

// moduleSource returns a private module's address, as it is written in the source argument of a module block.
func (r *connection) moduleSource(name, provider string) string {
	_, host, _ := strings.Cut(r.Address(), "://")
	return strings.Join([]string{host, r.Organisation, name, provider}, "/")
}

// warnUnusableRegistry warns if the tools would reject the host in a module's source.
func (g *globals) warnUnusableRegistry(address string) {
	if _, host, _ := strings.Cut(address, "://"); !strings.Contains(host, ".") {
		fmt.Fprintf(g.Err, "assize: warning: OpenTofu and Terraform cannot install modules from %s: a registry's hostname must have a dot\n", page.Visible(host))
		fmt.Fprintln(g.Err, "assize: hint: start the server with such a name in --public-url, or on one machine with --listen 127.0.0.1:PORT, and log in there")
	}
}

const modulePublishHelp = `Upload DIR, by default the current directory, and create the module if necessary.
These are left out: state, tfplan, *.tfplan, *.tfvars, *.tfbackend, *.env, .env.*,
.envrc, CLI configuration files, assize-secrets*.yaml and the directories .git,
.terraform, .terragrunt-cache, .direnv and .assize.
The limit is 100 MiB. A version cannot be published twice.`

func newModulePublishCmd(g *globals) *cobra.Command {
	const example = "assize module publish network/aws 1.2.0 modules/network"
	return g.newCommand(commandSpec{use: "publish NAME/PROVIDER VERSION [DIR]", short: "Publish a version of a module", long: modulePublishHelp, example: "  " + example,
		args: argumentsBetween(2, 3, "a module, a version and optionally a directory", example),
		do: func(ctx context.Context, r *connection, args []string) error {
			at, err := r.moduleAddress(ctx, args[0])
			if err != nil {
				return err
			}
			version, err := moduleVersion(args[1])
			if err != nil {
				return err
			}
			body, files, err := packModule(cmp.Or(command.OptionalArg(args, 2), "."))
			if err != nil {
				return err
			}
			var m v1.RegistryModule
			if err := r.Ask(ctx, v1.PublishModule{ModuleAddress: at, Version: version, Body: body}, &m); err != nil {
				return err
			}
			g.warnUnusableRegistry(r.Address())
			return printResult(g, r, m, "Published %s/%s %s with %s.\n  source  = %q\n  version = %q",
				m.Name, m.Provider, version, page.Plural(files, "file"), r.moduleSource(m.Name, m.Provider), version)
		}})
}

func argumentsBetween(least, most int, expected, example string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most {
			return problem.New(api.Invalid, "expected %s", expected).WithHint("%s", example)
		}
		return nil
	}
}

func newModuleListCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{use: "list", short: "List private modules and their versions", args: cobra.NoArgs, example: "  assize module list",
		do: func(ctx context.Context, r *connection, _ []string) error {
			in, err := r.ResolveOrganisation(ctx)
			if err != nil {
				return err
			}
			all, err := listItems[v1.RegistryModule](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListRegistryModules{Organisation: in, Paging: p} })
			if err != nil {
				return err
			}
			if len(all) > 0 {
				g.warnUnusableRegistry(r.Address())
			}
			return printTable(g, r, all, "MODULE,SOURCE,VERSIONS", func(m v1.RegistryModule) []string {
				vcslink.SortVersions(m.Versions)
				return []string{m.Name + "/" + m.Provider, r.moduleSource(m.Name, m.Provider), strings.Join(m.Versions, ", ")}
			})
		}})
}

func newModuleDeleteCmd(g *globals) *cobra.Command {
	const example = "assize module delete network/aws 1.2.0"
	var all bool
	cmd := g.newCommand(commandSpec{use: "delete NAME/PROVIDER {VERSION | --all}", short: "Delete a version or a whole module", example: "  " + example,
		args: argumentsBetween(1, 2, "a module, and a version or --all", example),
		do: func(ctx context.Context, r *connection, args []string) error {
			if all == (len(args) == 2) {
				return problem.New(api.Invalid, "specify either a version or --all").WithHint("%s", example)
			}
			at, err := r.moduleAddress(ctx, args[0])
			if err != nil {
				return err
			}
			var request httpbind.Request = v1.DeleteModule{ModuleAddress: at}
			deleted := v1.RegistryModule{Name: at.Name, Provider: at.Provider, Versions: []string{}}
			if !all {
				version, err := moduleVersion(args[1])
				if err != nil {
					return err
				}
				request, deleted.Versions = v1.DeleteModuleVersion{ModuleAddress: at, Version: version}, []string{version}
			}
			if err := r.Ask(ctx, request, nil); err != nil {
				return err
			}
			return printResult(g, r, deleted, "Deleted %s.", strings.Join(args, " "))
		}})
	cmd.Flags().BoolVar(&all, "all", false, "delete the module with all its versions")
	return cmd
}
