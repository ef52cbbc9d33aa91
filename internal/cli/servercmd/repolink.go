package servercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

const repoLinkHelp = `A stack gets a speculative plan for each pull request into its branch, and a run
for each push, like a VCS-driven workspace. A policy set gets a version for each
push, and a module for each version tag. The stack must exist; a missing policy
set or module is created.

Settings without a flag keep their values. The command waits up to 10 seconds for
the server to read the branch, and starts no run. See docs/reference/vcs.md.`

// addLinkTargetFlags adds a flag for each kind of link.
func addLinkTargetFlags(cmd *cobra.Command) {
	cmd.Flags().String("stack", "", "`NAME` of the stack")
	cmd.Flags().String("policy-set", "", "`NAME` of the policy set")
	cmd.Flags().String("module", "", "`NAME/PROVIDER` of the module")
}

func readLinkTarget(cmd *cobra.Command) (kind, name string, err error) {
	given := slices.DeleteFunc([]string{"stack", "policy-set", "module"}, func(flag string) bool { return !cmd.Flags().Changed(flag) })
	if len(given) != 1 {
		return "", "", problem.New(api.Invalid, "give exactly one of --stack, --policy-set and --module").WithHint("%s --help", cmd.CommandPath())
	}
	name, err = cmd.Flags().GetString(given[0])
	return given[0], name, err
}

func newRepoLinkCmd(g *globals) *cobra.Command {
	const example = "assize repo link acme/infra --stack network-prod --directory network"
	var branch, directory, tagsRegex, tagPrefix string
	var patterns, prefixes []string
	var always, skipSubmodules bool
	var cmd *cobra.Command
	cmd = g.newCommand(commandSpec{
		use: "link OWNER/NAME", short: "Make a stack, policy set or module follow a repository", args: command.RequireOneArg("repository", example), long: repoLinkHelp,
		example: "  " + example + "\n  assize repo link acme/policies --policy-set baseline\n  assize repo link acme/terraform-aws-vpc --module vpc/aws",
		do: func(ctx context.Context, r *connection, args []string) (err error) {
			isEmpty := func(text string) bool { return text == "" }
			patterns, prefixes = slices.DeleteFunc(patterns, isEmpty), slices.DeleteFunc(prefixes, isEmpty)
			in := v1.SaveLink{Repository: args[0], Branch: ifChanged(cmd, "branch", &branch), Directory: ifChanged(cmd, "directory", &directory),
				TriggerPatterns: ifChanged(cmd, "trigger-pattern", &patterns), TriggerPrefixes: ifChanged(cmd, "trigger-prefix", &prefixes),
				SkipSubmodules: ifChanged(cmd, "skip-submodules", &skipSubmodules),
				AlwaysTrigger:  ifChanged(cmd, "always-trigger", &always), TagsRegex: ifChanged(cmd, "tags-regex", &tagsRegex), TagPrefix: ifChanged(cmd, "tag-prefix", &tagPrefix)}
			if in.Kind, in.Name, err = readLinkTarget(cmd); err != nil {
				return err
			}
			if in.Organisation, err = r.ResolveOrganisation(ctx); err != nil {
				return err
			}
			var l v1.Link
			if err := r.Ask(ctx, in, &l); err != nil {
				return err
			}
			l = r.awaitLink(ctx, l)
			return printResult(g, r, l, "%s", describeSavedLink(l))
		},
	})
	addLinkTargetFlags(cmd)
	f := cmd.Flags()
	f.StringVar(&branch, "branch", "", "follow `BRANCH` (default: the default branch)")
	f.StringVar(&directory, "directory", "", "`DIR` of the root module, policies or module in the repository")
	f.StringArrayVar(&patterns, "trigger-pattern", nil, "act on changes that match `GLOB`; repeatable, and '' removes all")
	f.StringArrayVar(&prefixes, "trigger-prefix", nil, "also run on changed paths that start with `PREFIX` (cf matches cfg/a); repeatable, and '' removes all")
	f.BoolVar(&skipSubmodules, "skip-submodules", false, "leave the repository's submodules out")
	f.BoolVar(&always, "always-trigger", false, "run on every change")
	f.StringVar(&tagsRegex, "tags-regex", "", "run on new tags that match `REGEX` instead of pushes")
	f.StringVar(&tagPrefix, "tag-prefix", "", "publish only the module's tags that start with `PREFIX`")
	return cmd
}

const linkWaitMax = 10 * time.Second

// awaitLink waits until the server has read a new link's repository, which reveals a wrong branch or directory. The link is
// already saved, so after an error or a timeout, awaitLink returns the link as it was last seen.
func (r *connection) awaitLink(ctx context.Context, l v1.Link) v1.Link {
	ctx, stop := context.WithTimeout(ctx, linkWaitMax)
	defer stop()
	for pause := 50 * time.Millisecond; l.Pending; pause = min(2*pause, time.Second) {
		select {
		case <-ctx.Done():
			return l
		case <-time.After(pause):
		}
		all, err := r.listLinks(ctx)
		i := slices.IndexFunc(all, func(each v1.Link) bool { return each.Target == l.Target })
		if err != nil || i < 0 {
			break
		}
		l = all[i]
	}
	return l
}

func describeSavedLink(l v1.Link) string {
	linked := fmt.Sprintf("Linked %s to the directory %s of %s (%s)", l.Name, l.Directory, l.Repository, describeLinkRef(l))
	switch {
	case !l.Active:
		return fmt.Sprintf("Linked %s to %s, but the link has no effect yet: %s", l.Name, l.Repository, l.Problem)
	case l.Problem != "":
		return linked + ", but " + l.Problem
	case l.Pending:
		return linked + ". The server has not read it yet; for its status, run: assize repo links"
	}
	return linked + "."
}

func newRepoUnlinkCmd(g *globals) *cobra.Command {
	var cmd *cobra.Command
	cmd = g.newCommand(commandSpec{
		use: "unlink", short: "Stop a stack, policy set or module from following its repository", args: cobra.NoArgs,
		long: "Its state, configuration, working directory and versions remain.", example: "  assize repo unlink --stack network-prod",
		do: func(ctx context.Context, r *connection, _ []string) (err error) {
			var in v1.DeleteLink
			if in.Kind, in.Name, err = readLinkTarget(cmd); err != nil {
				return err
			}
			if in.Organisation, err = r.ResolveOrganisation(ctx); err != nil {
				return err
			}
			note := r.explainKeptDirectory(ctx, in)
			if err := r.Ask(ctx, in, nil); err != nil {
				return err
			}
			return printResult(g, r, map[string]string{"kind": in.Kind, "name": in.Name}, "Unlinked %s.%s", in.Name, note)
		},
	})
	addLinkTargetFlags(cmd)
	return cmd
}

// explainKeptDirectory returns a note that an unlinked stack keeps its working directory, or "". The stack's stored
// configuration still needs that directory.
func (r *connection) explainKeptDirectory(ctx context.Context, in v1.DeleteLink) string {
	all, _ := r.listLinks(ctx) // ignore an error, because the note about the directory is optional
	for _, l := range all {
		if in.Kind == "stack" && l.Kind == in.Kind && strings.EqualFold(l.Name, in.Name) && l.Directory != "." {
			return fmt.Sprintf(" Its working directory is still %s, so uploads must contain it. To clear it, run: assize stack set %s --working-directory ''", l.Directory, l.Name)
		}
	}
	return ""
}

func newRepoLinksCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "links", short: "List the stacks, policy sets and modules that follow a repository", args: cobra.NoArgs, example: "  assize repo links",
		do: func(ctx context.Context, r *connection, _ []string) error {
			all, err := r.listLinks(ctx)
			if err != nil {
				return err
			}
			return printTable(g, r, all, "KIND,NAME,REPOSITORY,FOLLOWS,DIRECTORY,COMMIT,STATUS", func(l v1.Link) []string {
				status := cmp.Or(l.Problem, "active")
				if !l.Active {
					status = "inactive: " + status
				} else if l.Pending {
					status = "not read yet"
				}
				return []string{l.Kind, l.Name, l.Repository, describeLinkRef(l), l.Directory, fmt.Sprintf("%.8s", l.Commit), status}
			})
		},
	})
}

func (r *connection) listLinks(ctx context.Context) ([]v1.Link, error) {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return nil, err
	}
	return listItems[v1.Link](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListLinks{Organisation: in, Paging: p} })
}

func describeLinkRef(l v1.Link) string {
	switch {
	case l.Kind == "module":
		return "tags " + l.TagPrefix + "vX.Y.Z"
	case l.TagsRegex != "":
		return "tags " + l.TagsRegex
	}
	return cmp.Or(l.Branch, "default branch")
}

// explainLinks returns a sentence that counts the links to a newly connected repository, or "" if it has none. It ignores
// errors, because the repository is already connected.
func (r *connection) explainLinks(ctx context.Context, repository string) string {
	all, _ := r.listLinks(ctx)
	all = slices.DeleteFunc(all, func(l v1.Link) bool { return !strings.EqualFold(l.Repository, repository) })
	if len(all) == 0 {
		return ""
	}
	return "\nIt has " + problem.Count(len(all), "link", "links") + ", for which pushes start runs or publish versions. Check with: assize repo links"
}

// refuseUnmergedFiles refuses an uploaded configuration for a stack that follows a repository, so that nobody bypasses the
// branch by mistake. It is not a permission check, so it passes if the links cannot be listed.
func (r *connection) refuseUnmergedFiles(ctx context.Context, s v1.Stack) error {
	all, _ := r.listLinks(ctx)
	for _, l := range all {
		if l.Target == s.ID && l.Active {
			return problem.New(api.Invalid, "stack %s follows %s, and --archive would apply files from elsewhere", s.Name, l.Repository).
				WithHint("merge the change, or add --plan-only or --ignore-link")
		}
	}
	return nil
}
