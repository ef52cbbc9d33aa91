package servercmd

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// scopedPolicyCmd returns a command that needs exactly one of --stack, --project and --everywhere. It checks the flags'
// values, so that an empty shell variable cannot select the whole organisation.
func scopedPolicyCmd(g *globals, at *grantScope, a commandSpec) *cobra.Command {
	cmd := g.newCommand(a)
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if *at == (grantScope{}) {
			return problem.New(api.Invalid, "a scope is required").WithHint("use --stack STACK, --project PROJECT, or --everywhere for the whole organisation")
		}
		return nil
	}
	at.addFlags(cmd)
	cmd.Flags().BoolVar(&at.everywhere, "everywhere", false, "use the whole organisation as the scope")
	cmd.MarkFlagsMutuallyExclusive("stack", "project", "everywhere")
	return cmd
}

func newPolicyAttachCmd(g *globals) *cobra.Command {
	const example = "assize policy attach baseline --everywhere"
	var at grantScope
	var o v1.AttachmentOptions
	var enforcement string
	var cmd *cobra.Command
	cmd = scopedPolicyCmd(g, &at, commandSpec{
		use: "attach SET[@VERSION]", short: "Enforce a policy set on an organisation, project or stack", args: command.RequireOneArg("policy set", example),
		long: `The attachment pins one version, by default the newest published one. It applies
to remote runs that are created afterwards. Under a mandatory set, new stacks are
remote, and a local stack refuses applies until its execution mode is chosen.`,
		example: "  " + example + "\n  assize policy attach costs@3 --stack network-prod --enforcement soft_mandatory --replace",
		do: func(ctx context.Context, r *connection, args []string) error {
			in, project, stack, err := at.resolve(ctx, r)
			if err != nil {
				return err
			}
			name, _, pinned := strings.Cut(args[0], "@")
			switch set, err := r.findCloudSet(ctx, name); {
			case err != nil:
				return err
			case set != nil && (pinned || slices.ContainsFunc([]string{"enforcement", "replace"}, cmd.Flags().Changed)):
				return problem.New(api.Invalid, "policy set %s has no numbered versions, and its policies set their own enforcement", set.Name()).WithHint("give only the set and a scope; change levels with assize policy edit")
			case set != nil:
				return r.attachCloudSet(ctx, set, at)
			}
			v, err := r.policyVersion(ctx, args[0])
			if err != nil {
				return err
			}
			o.Version, o.Enforcement = v.ID, api.Enforcement(strings.ReplaceAll(enforcement, "-", "_"))
			var request httpbind.Request = v1.AttachPolicy{Organisation: in, Project: project, AttachmentOptions: o}
			if stack != "" {
				request = v1.AttachStackPolicy{Stack: stack, AttachmentOptions: o}
			}
			var a v1.PolicyAttachment
			if err := r.Ask(ctx, request, &a); err != nil {
				return err
			}
			if a.Warning != "" && a.Enforcement != api.Advisory {
				a.Warning += "; a stack that is local only by default now refuses applies, and assize doctor lists those"
			}
			warnUnenforced(g, a)
			return printResult(g, r, a, "Attached %s@%d to %s %s as %s.", a.SetName, a.Number, a.Scope, a.TargetName, a.Enforcement)
		},
	})
	cmd.Flags().StringVar(&enforcement, "enforcement", string(api.HardMandatory), "`MODE`: advisory, soft_mandatory or hard_mandatory")
	cmd.Flags().Bool("forbid-auto-override", true, "always on: -auto-approve never overrides a soft failure")
	cmd.Flags().BoolVar(&o.Replace, "replace", false, "replace the set's attachment in this scope, including its settings")
	return cmd
}

func warnUnenforced(g *globals, attachments ...v1.PolicyAttachment) {
	for _, a := range attachments {
		if a.Warning != "" {
			report.Problem(g.Err, "warning", a.SetName+" is "+a.Warning)
		}
	}
}

// policyAttachments returns the attachments of published policy sets that overlap a scope, and the ID of the
// scope's stack or project.
func (r *connection) policyAttachments(ctx context.Context, at grantScope) ([]v1.PolicyAttachment, string, error) {
	in, project, stack, err := at.resolve(ctx, r)
	if err != nil {
		return nil, "", err
	}
	all, err := listItems[v1.PolicyAttachment](ctx, r, 0, func(p v1.Paging) httpbind.Request {
		if stack != "" {
			return v1.ListStackPolicyAttachments{Stack: stack, Paging: p}
		}
		return v1.ListPolicyAttachments{Organisation: in, Project: project, Paging: p}
	})
	return all, cmp.Or(stack, project), err
}

func newPolicyDetachCmd(g *globals) *cobra.Command {
	const example = "assize policy detach costs --stack network-prod"
	var at grantScope
	return scopedPolicyCmd(g, &at, commandSpec{
		use: "detach SET", short: "Stop enforcing a policy set on an organisation, project or stack", args: command.RequireOneArg("policy set", example),
		long: "Existing runs keep the policies that they were created with. A set from /api/v2\nexcludes a project or stack that a wider attachment would still cover.", example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			all, target, err := r.policyAttachments(ctx, at)
			if err != nil {
				return err
			}
			for _, a := range all {
				if (a.Set == args[0] || strings.EqualFold(a.SetName, args[0])) && (a.Target == target || at.everywhere && a.Scope == "organisation") {
					if err := r.Ask(ctx, v1.DetachPolicy{Attachment: a.ID}, nil); err != nil {
						return err
					}
					return printResult(g, r, a, "Detached %s from %s %s.", a.SetName, a.Scope, a.TargetName)
				}
			}
			set, err := r.findCloudSet(ctx, args[0])
			if set == nil {
				return cmp.Or(err, notAttached(args[0]))
			}
			return r.detachCloudSet(ctx, set, at)
		},
	})
}

func notAttached(set string) error {
	return problem.New(api.NotFound, "policy set %s is not attached in exactly this scope", page.Visible(set)).WithHint("assize policy attachments")
}

func newPolicyAttachmentsCmd(g *globals) *cobra.Command {
	var at grantScope
	cmd := g.newCommand(commandSpec{
		use: "attachments", short: "List where a server's policy sets are attached", args: cobra.NoArgs,
		example: "  assize policy attachments\n  assize policy attachments --project networks",
		do: func(ctx context.Context, r *connection, _ []string) error {
			all, _, err := r.policyAttachments(ctx, at)
			if err != nil {
				return err
			}
			cloud, err := r.cloudAttachments(ctx, at)
			if err != nil {
				return err
			}
			all = append(all, cloud...)
			warnUnenforced(g, all...)
			return printTable(g, r, all, "SET,VERSION,SCOPE,TARGET,ENFORCEMENT,ID", func(a v1.PolicyAttachment) []string {
				return []string{a.SetName, versionCell(a.Number), a.Scope, a.TargetName, cmp.Or(string(a.Enforcement), "per policy"), a.ID}
			})
		},
	})
	at.addFlags(cmd)
	return cmd
}
