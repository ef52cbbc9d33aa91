package servercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newStackCmd(g *globals) *cobra.Command {
	return command.NewGroup("stack", "Manage and lock stacks on a server",
		newStackListCmd(g), newStackShowCmd(g), newStackCreateCmd(g), newStackSetCmd(g), newStackDeleteCmd(g),
		newStackLockCmd(g), newStackUnlockCmd(g))
}

func newStackListCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var search string
	var selection selectionFlags
	cmd := &cobra.Command{
		Use:   "list",
		Short: "List the stacks of an organisation",
		Long: `List the stacks that you can view on the server, sorted by name. For the stacks
in your repository, use "assize stacks".`,
		Example: `  assize stack list --search prod
  assize stack list --project production --tag team=payments`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return g.stackList(cmd.Context(), r, search, selection) },
	}
	r.AddFlags(cmd)
	r.AddJSONFlag(cmd)
	cmd.Flags().StringVar(&search, "search", "", "list only stacks with `TEXT` in their name")
	selection.addTo(cmd)
	return cmd
}

func (g *globals) stackList(ctx context.Context, r *connection, search string, flags selectionFlags) error {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return err
	}
	selection, err := flags.resolve(ctx, r)
	if err != nil {
		return err
	}
	stacks, err := r.listSelected(ctx, in, search, selection, 0)
	if err != nil {
		return err
	}
	if len(stacks) == 0 && flags.isGiven() {
		report.Problem(g.Err, "note", emptySelection)
	}
	projects := r.projectNames(ctx)
	return printTable(g, r, stacks, "NAME,ID,PROJECT,UPDATED", func(s v1.Stack) []string {
		return []string{s.Name, s.ID, cmp.Or(projects[s.Project], s.Project), command.FormatTime(s.Updated)}
	})
}

// projectNames returns the names of the organisation's projects, by ID. It omits the projects that the user cannot list.
func (r *connection) projectNames(ctx context.Context) map[string]string {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil || r.JSON {
		return nil
	}
	all, _ := r.listProjects(ctx, in) // if projects cannot be listed, their IDs stand in for their names
	names := map[string]string{}
	for _, p := range all {
		names[p.ID] = p.Name
	}
	return names
}

func newStackShowCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	cmd := &cobra.Command{
		Use:   "show STACK",
		Short: "Show one stack",
		Long: `Show a stack's project, tags, current state version and lock. STACK is a name,
ORGANISATION/NAME, an ID, or a key in a connected repository, such as
network:prod or acme/infra//network:prod.`,
		Example: `  assize stack show network-prod`,
		Args:    command.RequireOneArg("stack", "assize stack show network-prod"),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := r.enterStack(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return g.stackShow(cmd.Context(), r, s)
		},
	}
	r.AddFlags(cmd)
	r.AddJSONFlag(cmd)
	return cmd
}

// A stackDetails is a stack with the details to display.
type stackDetails struct {
	held bool // the stack is on hold, because a newer state has survived a restore
	v1.Stack
	Description string            `json:"description,omitempty"`
	Tags        map[string]string `json:"tags,omitempty"`
	Lock        *v1.Lock          `json:"lock,omitempty"`
	State       *v1.StateVersion  `json:"state,omitempty"` // the current state version

	BackendResources *int `json:"backend_resources,omitempty"`
}

func (g *globals) stackShow(ctx context.Context, r *connection, s v1.Stack) error {
	doc := stackDetails{Stack: s}
	var details v1.StackDetails
	if err := r.Ask(ctx, v1.ShowStackDetails{Stack: s.ID}, &details); err != nil {
		return err
	}
	doc.Description, doc.Tags = details.Description, details.Tags
	doc.BackendResources = details.BackendResources
	var held v1.Locking
	if err := r.Ask(ctx, v1.ShowLock{Stack: s.ID}, &held); err != nil {
		return err
	}
	doc.Lock = held.Lock
	var current v1.StateVersion
	switch err := r.Ask(ctx, v1.CurrentState{Stack: s.ID}, &current); {
	case err == nil:
		doc.State = &current
	case problem.Code(err) != api.NotFound:
		return err
	}
	if r.JSON {
		return page.JSON(g.Out, doc)
	}
	doc.Project = cmp.Or(r.projectNames(ctx)[s.Project], s.Project)
	surviving, _ := r.listSurviving(ctx, false) // a failure costs only the remark
	doc.held = slices.ContainsFunc(surviving, func(x v1.SurvivingState) bool { return x.Stack == s.ID || x.LaterName == s.Name })
	return doc.printText(g)
}

// printText prints a stack's details as text.
func (s stackDetails) printText(g *globals) error {
	p := page.New(g.PageOptions())
	p.Line(0, s.Name)
	p.Line(2, "id       "+s.ID)
	p.Line(2, "project  "+page.Visible(s.Project))
	if s.Description != "" {
		p.Line(2, "about    "+page.Visible(s.Description))
	}
	if len(s.Tags) > 0 {
		p.Line(2, "tags     "+page.Visible(formatTags(s.Tags)))
	}
	switch v := s.State; {
	case s.BackendResources != nil:
		p.Line(2, "state    in its own backend, with "+page.Plural(*s.BackendResources, "resource")+" at its last run")
	case v == nil:
		p.Line(2, "state    none yet")
	default:
		p.Line(2, fmt.Sprintf("state    serial %d, %s, %s, since %s by %s: %s", v.Serial, page.Plural(v.Resources, "resource"),
			page.Plural(int(v.Size), "byte"), command.FormatTime(v.Created), page.Visible(v.Writer.Name), v.ID))
	}
	if s.held {
		p.Line(2, "held     a newer state has survived a restore; see assize state surviving list")
	}
	switch l := s.Lock; {
	case l == nil:
		p.Line(2, "lock     not locked")
	default:
		why := ""
		if !l.Expires.IsZero() {
			why = ", reserved until " + command.FormatTime(l.Expires)
		}
		if l.Reason != "" {
			why += ": " + page.Visible(l.Reason)
		}
		p.Line(2, fmt.Sprintf("lock     %s, since %s%s", page.Visible(l.Holder.Name), command.FormatTime(l.Since), why))
	}
	_, err := p.WriteTo(g.Out)
	return err
}

func newStackCreateCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var project, mode string
	cmd := &cobra.Command{
		Use:   "create NAME",
		Short: "Create a stack",
		Long: `Create an empty stack on the server. With a cloud block, tofu and terraform
create missing stacks automatically.`,
		Example: `  assize stack create network-prod
  assize stack create network-prod --project networks`,
		Args: command.RequireOneArg("stack", "assize stack create network-prod"),
		RunE: func(cmd *cobra.Command, args []string) error {
			in, err := r.ResolveOrganisation(cmd.Context())
			if err != nil {
				return err
			}
			wanted := v1.CreateStack{Organisation: in, Name: args[0], ExecutionMode: mode}
			if project != "" {
				p, err := r.findProject(cmd.Context(), in, project)
				if err != nil {
					return err
				}
				wanted.Project = p.ID
			}
			var s v1.Stack
			if err := r.Ask(cmd.Context(), wanted, &s); err != nil {
				return err
			}
			return printResult(g, r, s, "Created %s: %s", s.Name, s.ID)
		},
	}
	r.AddFlags(cmd)
	r.AddJSONFlag(cmd)
	cmd.Flags().StringVar(&mode, "execution-mode", "", "`MODE`: remote runs on the server, local on the client")
	cmd.Flags().StringVar(&project, "project", "", "create the stack in `PROJECT` instead of the default project")
	return cmd
}

func newStackDeleteCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var force bool
	cmd := &cobra.Command{
		Use:   "delete STACK",
		Short: "Delete a stack and all versions of its state",
		Long: `Delete a stack and all its state versions. If the state has resources, --force
is required; they are not destroyed and become unmanaged.`,
		Example: `  assize stack delete network-old`,
		Args:    command.RequireOneArg("stack", "assize stack delete network-old"),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := r.findStack(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if err := r.Ask(cmd.Context(), v1.DeleteStack{Stack: s.ID, Force: force}, nil); err != nil {
				return addLockHint(err, s)
			}
			return printResult(g, r, s, "Deleted %s.", s.Name)
		},
	}
	r.AddFlags(cmd)
	r.AddJSONFlag(cmd)
	cmd.Flags().BoolVar(&force, "force", false, "delete even if the state still has resources")
	return cmd
}
