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
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newNotificationCmd(g *globals) *cobra.Command {
	return command.NewGroup("notification", "Send run events to Slack, Microsoft Teams, email or a webhook", newNotificationCreateCmd(g), newNotificationListCmd(g),
		newNotificationUpdateCmd(g), newNotificationTestCmd(g), newNotificationDeleteCmd(g))
}

// A notificationScope is the stack or project that a notification belongs to. It holds the ID of either, and a display name.
type notificationScope struct {
	stack, project string
	name           string
}

// notificationCommand builds a command that takes --stack or --project.
func (g *globals) notificationCommand(a commandSpec, do func(context.Context, *connection, notificationScope, []string) error) *cobra.Command {
	var stack, project string
	a.do = func(ctx context.Context, r *connection, args []string) error {
		scope, err := r.notificationScope(ctx, stack, project)
		if err != nil {
			return err
		}
		return do(ctx, r, scope, args)
	}
	cmd := g.newCommand(a)
	cmd.Flags().StringVar(&stack, "stack", "", "the notification is for `STACK`")
	cmd.Flags().StringVar(&project, "project", "", "the notification is for all stacks of `PROJECT`")
	return cmd
}

func (r *connection) notificationScope(ctx context.Context, stack, project string) (notificationScope, error) {
	if (stack == "") == (project == "") {
		return notificationScope{}, problem.New(api.Invalid, "specify either --stack or --project").WithHint("--stack network")
	}
	if stack != "" {
		s, err := r.findStack(ctx, stack)
		return notificationScope{stack: s.ID, name: "stack " + s.Name}, err
	}
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return notificationScope{}, err
	}
	p, err := r.findProject(ctx, in, project)
	return notificationScope{project: p.ID, name: "project " + p.Name}, err
}

func (s notificationScope) listNotifications(ctx context.Context, r *connection) ([]v1.Notification, error) {
	return listItems[v1.Notification](ctx, r, 0, func(p v1.Paging) httpbind.Request {
		if s.stack != "" {
			return v1.ListStackNotifications{Stack: s.stack, Paging: p}
		}
		return v1.ListProjectNotifications{Project: s.project, Paging: p}
	})
}

// findNotifications returns the notifications with a name or ID. There can be several, because the APIs allow duplicate names.
func (s notificationScope) findNotifications(ctx context.Context, r *connection, called string) ([]v1.Notification, error) {
	all, err := s.listNotifications(ctx, r)
	return slices.DeleteFunc(all, func(n v1.Notification) bool { return n.ID != called && !strings.EqualFold(n.Name, called) }), err
}

// oneNotificationCommand builds a command whose argument is a notification.
func (g *globals) oneNotificationCommand(a commandSpec, do func(context.Context, *connection, v1.Notification) error) *cobra.Command {
	a.args = command.RequireOneArg("notification", strings.TrimSpace(a.example))
	return g.notificationCommand(a, func(ctx context.Context, r *connection, scope notificationScope, args []string) error {
		found, err := scope.findNotifications(ctx, r, args[0])
		switch {
		case err != nil:
			return err
		case len(found) == 0:
			return problem.New(api.NotFound, "%s has no notification %.100q", scope.name, args[0]).WithHint("see assize notification list")
		case len(found) > 1:
			return problem.New(api.Invalid, "%s has %d notifications named %q", scope.name, len(found), args[0]).WithHint("use an ID from assize notification list")
		}
		return do(ctx, r, found[0])
	})
}

// notificationFlags are the flags that "notification create" and "notification update" share.
type notificationFlags struct {
	cmd                     *cobra.Command
	url, urlFile, tokenFile string
	enabled                 bool
	triggers, emails        []string
}

func (f *notificationFlags) addFlags(cmd *cobra.Command) {
	f.cmd = cmd
	cmd.Flags().StringVar(&f.url, "url", "", "`URL` of the webhook")
	cmd.Flags().StringVar(&f.urlFile, "url-file", "", "read a secret URL from `FILE`; - for standard input")
	cmd.Flags().StringVar(&f.tokenFile, "token-file", "", "sign generic requests with the secret in `FILE`; - for standard input")
	cmd.Flags().StringSliceVar(&f.emails, "email", nil, "send email to these `ADDRESSES`, up to 50")
	cmd.Flags().StringSliceVar(&f.triggers, "triggers", nil, "send on these `TRIGGERS`")
	cmd.Flags().BoolVar(&f.enabled, "enabled", true, "send it; pause it with --enabled=false")
	cmd.MarkFlagsMutuallyExclusive("url", "url-file")
}

func (f *notificationFlags) toSettings(g *globals) (v1.NotificationSettings, error) {
	changed := f.cmd.Flags().Changed
	s := v1.NotificationSettings{Enabled: ifChanged(f.cmd, "enabled", &f.enabled), URL: ifChanged(f.cmd, "url", &f.url), Triggers: f.triggers, Emails: f.emails}
	switch {
	case changed("triggers") && len(f.triggers) == 0 || changed("email") && len(f.emails) == 0:
		return s, problem.New(api.Invalid, "--triggers and --email must not be empty").WithHint("to send nothing, use --enabled=false")
	case f.urlFile == "-" && f.tokenFile == "-":
		return s, problem.New(api.Invalid, "--url-file and --token-file cannot both read standard input")
	// The user passed the URL itself, which may be secret; an error from opening it as a file would quote it.
	case strings.Contains(f.urlFile, "://"):
		return s, problem.New(api.Invalid, "--url-file needs the name of a file").WithHint("use --url for a URL")
	}
	if changed("url-file") {
		url, err := g.readSecretFile(f.urlFile)
		if err != nil {
			return s, err
		}
		s.URL = &url
	}
	if changed("token-file") {
		s.Token = new("")
	}
	if f.tokenFile != "" {
		token, err := g.readSecretFile(f.tokenFile)
		if err != nil {
			return s, err
		}
		s.Token = &token
	}
	return s, nil
}

const notificationCreateHelp = `Triggers are run:created, run:planning, run:needs_attention, run:applying,
run:completed, run:errored, assessment:drifted and assessment:failed. The default
is run:needs_attention, run:errored and both assessments. See docs/reference/notifications.md.`

func newNotificationCreateCmd(g *globals) *cobra.Command {
	const example = "assize notification create deploys --stack network --type slack --url-file webhook.txt"
	var flags notificationFlags
	var request v1.NewNotification
	cmd := g.notificationCommand(commandSpec{use: "create NAME", short: "Create a notification", long: notificationCreateHelp, args: command.RequireOneArg("name", example),
		example: "  " + example + "\n  assize notification create oncall --project production --type email --email ops@example.com"},
		func(ctx context.Context, r *connection, scope notificationScope, args []string) error {
			if request.Type == "" {
				return problem.New(api.Invalid, "--type is required").WithHint("use slack, microsoft-teams, email or generic")
			}
			existing, err := scope.findNotifications(ctx, r, args[0])
			if err != nil {
				return err
			}
			if len(existing) > 0 {
				return problem.New(api.Conflict, "%s already has a notification %q", scope.name, args[0]).WithHint("change it with assize notification update")
			}
			request.Name = args[0]
			if request.NotificationSettings, err = flags.toSettings(g); err != nil {
				return err
			}
			var create httpbind.Request = v1.CreateStackNotification{Stack: scope.stack, NewNotification: request}
			if scope.project != "" {
				create = v1.CreateProjectNotification{Project: scope.project, NewNotification: request}
			}
			var n v1.Notification
			if err := r.Ask(ctx, create, &n); err != nil {
				return err
			}
			return printResult(g, r, n, "Created notification %s for %s, on %s.\nTry it with assize notification test.", n.Name, scope.name, strings.Join(n.Triggers, ", "))
		})
	cmd.Flags().StringVar(&request.Type, "type", "", "`TYPE` of the destination: slack, microsoft-teams, email or generic")
	flags.addFlags(cmd)
	return cmd
}

func newNotificationListCmd(g *globals) *cobra.Command {
	return g.notificationCommand(commandSpec{use: "list", short: "List the notifications of a stack or project", args: cobra.NoArgs, example: "  assize notification list --stack network"},
		func(ctx context.Context, r *connection, scope notificationScope, _ []string) error {
			all, err := scope.listNotifications(ctx, r)
			if err != nil {
				return err
			}
			return printTable(g, r, all, "ID,NAME,TYPE,TO,ENABLED,TRIGGERS,LAST DELIVERY", notificationRow)
		})
}

func notificationRow(n v1.Notification) []string {
	to, last := n.Host, ""
	if n.Type == "email" {
		to = strings.Join(slices.Concat(n.Emails, n.Users), ",")
	}
	if n.Last != nil {
		last = strings.TrimSpace(command.FormatTime(n.Last.Sent) + " " + n.Last.Error)
	}
	return []string{n.ID, n.Name, n.Type, to, strconv.FormatBool(n.Enabled), strings.Join(n.Triggers, ","), last}
}

func newNotificationUpdateCmd(g *globals) *cobra.Command {
	var flags notificationFlags
	var name string
	var cmd *cobra.Command
	cmd = g.oneNotificationCommand(commandSpec{use: "update NAME", short: "Change a notification", long: "Each flag replaces its setting. An empty --token-file removes the token.",
		example: "  assize notification update deploys --stack network --triggers run:completed,run:errored"},
		func(ctx context.Context, r *connection, was v1.Notification) error {
			settings, err := flags.toSettings(g)
			if err != nil {
				return err
			}
			change := v1.ChangeNotification{Notification: was.ID, NotificationSettings: settings}
			if cmd.Flags().Changed("name") {
				change.Name = &name
			}
			var n v1.Notification
			if err := r.Ask(ctx, change, &n); err != nil {
				return err
			}
			return printResult(g, r, n, "Updated notification %s.", n.Name)
		})
	flags.addFlags(cmd)
	cmd.Flags().StringVar(&name, "name", "", "new `NAME` of the notification")
	cmd.MarkFlagsOneRequired("name", "url", "url-file", "token-file", "email", "triggers", "enabled")
	return cmd
}

func newNotificationTestCmd(g *globals) *cobra.Command {
	return g.oneNotificationCommand(commandSpec{use: "test NAME", short: "Send a test message", long: "Exits with 1 unless the destination accepts it.",
		example: "  assize notification test deploys --stack network"},
		func(ctx context.Context, r *connection, n v1.Notification) error {
			var d v1.Delivery
			if err := r.Ask(ctx, v1.TestNotification{Notification: n.ID}, &d); err != nil {
				return err
			}
			if !d.Successful {
				return problem.New(api.Unavailable, "cannot deliver notification %q: %s", n.Name, d.Error).WithHint("correct it with assize notification update")
			}
			return printResult(g, r, d, "Delivered a test message to %s.", n.Name)
		})
}

func newNotificationDeleteCmd(g *globals) *cobra.Command {
	return g.oneNotificationCommand(commandSpec{use: "delete NAME", short: "Delete a notification", example: "  assize notification delete deploys --stack network"},
		func(ctx context.Context, r *connection, n v1.Notification) error {
			if err := r.Ask(ctx, v1.DeleteNotification{Notification: n.ID}, nil); err != nil {
				return err
			}
			return printResult(g, r, n, "Deleted notification %s.", n.Name)
		})
}
