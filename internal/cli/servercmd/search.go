package servercmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A search holds the options and state that the subcommands of "assize search" share.
type search struct {
	*connection
	text, stack string // the search terms, and --stack, which is replaced by its ID once found
	filter      v1.StackFilter
	limit       int
	readsState  bool
	searchesIDs bool     // the search matches IDs and names, not only addresses
	notes       []string // warnings that the results may be incomplete

	stackMissing error // the error from looking up --stack, if no such stack exists
}

// newSearchCommand adds the common search flags to cmd. The command calls do once it has resolved the
// organisation and the stack.
func newSearchCommand(g *globals, cmd *cobra.Command, do func(context.Context, *search) error) *cobra.Command {
	s := &search{connection: newConnection(g)}
	s.AddFlags(cmd)
	s.AddJSONFlag(cmd)
	cmd.Flags().IntVar(&s.limit, "limit", 50, "maximum number of results; 0 for all")
	var flags selectionFlags
	flags.addTo(cmd)
	if cmd.Args == nil {
		cmd.Args = cobra.ArbitraryArgs
		cmd.Flags().StringVar(&s.stack, "stack", "", "search only this `STACK`")
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if s.limit < 0 {
			return problem.New(api.Invalid, "invalid --limit %d: must be 0 or greater", s.limit).WithHint("--limit 200, or 0 for all")
		}
		s.text = strings.Join(args, " ")
		if s.stack != "" {
			stack, err := s.enterStack(cmd.Context(), s.stack)
			switch {
			case err == nil:
				s.stack = stack.ID
			case cmd.Name() == "changes" && problem.Code(err) == api.NotFound: // a deleted stack still has recorded changes
				s.stackMissing = err
			default:
				return err
			}
		}
		if _, err := s.ResolveOrganisation(cmd.Context()); err != nil {
			return err
		}
		selection, err := flags.resolve(cmd.Context(), s.connection)
		if err != nil {
			return err
		}
		s.filter = selection.Filter()
		return do(cmd.Context(), s)
	}
	return cmd
}

func newSearchCmd(g *globals) *cobra.Command {
	cmd := newSearchCommand(g, &cobra.Command{
		Use:   "search [TERM...]",
		Short: "Find the stack that manages a resource",
		Long: `Find resources by ID, ARN, name, tag or address, in all stacks whose state you
may read. Every term must match; case and punctuation are ignored. KEY=VALUE
matches a whole tag. AS OF is the time of the state or run that the answer comes
from.

To search for the name of a subcommand, put -- before it.`,
		Example: `  assize search i-0a1b2c3d4e5f67890
  assize search aws_s3_bucket team=payments`,
	}, searchResources)
	cmd.AddCommand(newSearchVersionsCmd(g), newSearchChangesCmd(g), newSearchDuplicatesCmd(g))
	return cmd
}

func searchResources(ctx context.Context, s *search) error {
	s.readsState = true
	request := func(p v1.Paging) httpbind.Request {
		return v1.SearchResources{Organisation: s.Organisation, Query: s.text, Stack: s.stack, StackFilter: s.filter, Paging: p}
	}
	return showResults(ctx, s, request, "STACK,ADDRESS,ID,NAME,AS OF,TAGS", func(r v1.IndexedResource) []string {
		return []string{r.Stack.Label(), r.Address, r.ID, cmp.Or(r.Name, r.Tags["Name"]), command.FormatTime(r.Observed.At), describeTags(r.Tags, s.text)}
	})
}

// describeTags formats up to three tags of a resource. Tags that contain a search term come first.
func describeTags(tags map[string]string, text string) string {
	const most = 3
	terms := strings.Fields(strings.ToLower(text))
	var matching, others []string
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		tag := key + "=" + tags[key]
		if slices.ContainsFunc(terms, func(term string) bool { return strings.Contains(strings.ToLower(tag), term) }) {
			matching = append(matching, tag)
		} else {
			others = append(others, tag)
		}
	}
	all := slices.Concat(matching, others)
	if len(all) > most {
		all = append(all[:most], fmt.Sprintf("%d more", len(tags)-most))
	}
	return strings.Join(all, ", ")
}

func newSearchVersionsCmd(g *globals) *cobra.Command {
	var kind, version string
	cmd := newSearchCommand(g, &cobra.Command{
		Use:   "versions [TERM...]",
		Short: "Find the stacks that use a provider, module or tool version",
		Long: `List the providers, remote modules and tools of each stack. A stack that never
ran on the server has no modules and no provider versions.`,
		Example: `  assize search versions hashicorp/aws --version 5.31
  assize search versions --kind tool`,
	}, func(ctx context.Context, s *search) error {
		request := func(p v1.Paging) httpbind.Request {
			return v1.SearchVersions{Organisation: s.Organisation, Query: s.text, Stack: s.stack, StackFilter: s.filter, Kind: kind, Version: version, Paging: p}
		}
		if version != "" {
			unknown, err := listItems[v1.VersionUse](ctx, s.connection, 1, func(p v1.Paging) httpbind.Request {
				return v1.SearchVersions{Organisation: s.Organisation, Query: s.text, Stack: s.stack, StackFilter: s.filter, Kind: kind, Version: version, UnknownVersion: true, Paging: p}
			})
			if err != nil {
				return err
			}
			for _, u := range unknown {
				s.notes = append(s.notes, "Not compared: unknown or unpinned versions, such as "+u.Name+" in "+u.Stack.Label()+"; omit --version to list them.")
			}
		}
		return showResults(ctx, s, request, "KIND,NAME,VERSION,STACK,AS OF", func(u v1.VersionUse) []string {
			return []string{u.Kind, u.Name, u.Version, u.Stack.Label(), command.FormatTime(u.Observed.At)}
		})
	})
	cmd.Flags().StringVar(&kind, "kind", "", "only this `KIND`: provider, module or tool")
	cmd.Flags().StringVar(&version, "version", "", "only this `VERSION`, those that start with its components, or a constraint such as '< 4'")
	return cmd
}

func newSearchChangesCmd(g *globals) *cobra.Command {
	var address, since, until string
	cmd := newSearchCommand(g, &cobra.Command{
		Use:   "changes [TERM...]",
		Short: "List changes to resources, with their pull requests and approvers",
		Long: `List the changes that applies and state writes made, newest first. A TIME is a
date in UTC, an RFC 3339 time, or an age such as 12h or 7d. The changes of
deleted stacks are kept.`,
		Example: `  assize search changes --project production --since 7d
  assize search changes --stack network --address aws_vpc.main`,
	}, func(ctx context.Context, s *search) error {
		request := func(p v1.Paging) httpbind.Request {
			return v1.SearchChanges{Organisation: s.Organisation, Query: s.text, Stack: s.stack, StackFilter: s.filter, Address: address, Since: since, Until: until, Paging: p}
		}
		s.searchesIDs = s.text != ""
		if s.stackMissing != nil {
			s.stack = strings.TrimPrefix(s.stack, s.Organisation+"/")
		}
		err := showResults(ctx, s, request, "AT,STACK,ACTION,ADDRESS,BY,APPROVED BY,PULL REQUEST,SOURCE", describeResourceChange)
		if s.stackMissing != nil && err != nil && problem.Code(err) == api.NotFound {
			return s.stackMissing
		}
		return err
	})
	cmd.Flags().StringVar(&address, "address", "", "only the resource with this exact `ADDRESS`")
	cmd.Flags().StringVar(&since, "since", "", "only changes from this `TIME` on")
	cmd.Flags().StringVar(&until, "until", "", "only changes before this `TIME`, or up to the end of this date")
	return cmd
}

func describeResourceChange(c v1.ResourceChange) []string {
	action, pullRequest := c.Actions(), ""
	if c.Result != "done" {
		action += " (" + c.Result + ")"
	}
	if c.PullRequest != 0 {
		pullRequest = fmt.Sprintf("#%d", c.PullRequest)
	}
	return []string{command.FormatTime(c.Observed.At), c.Stack.Label(), action, c.Address, c.By, strings.Join(c.ApprovedBy, ", "), pullRequest, c.Observed.ID}
}

func newSearchDuplicatesCmd(g *globals) *cobra.Command {
	return newSearchCommand(g, &cobra.Command{
		Use:   "duplicates",
		Short: "List cloud objects that several stacks manage",
		Long: `List the cloud objects that several stacks manage. Stacks whose state you may
not read are only counted. AS OF is the time of the oldest source.`,
		Example: `  assize search duplicates`,
		Args:    cobra.NoArgs,
	}, func(ctx context.Context, s *search) error {
		s.readsState = true
		request := func(p v1.Paging) httpbind.Request {
			return v1.ListDuplicates{Organisation: s.Organisation, StackFilter: s.filter, Paging: p}
		}
		return showResults(ctx, s, request, "TYPE,ID,MANAGED BY,AS OF", describeDuplicate)
	})
}

func describeDuplicate(d v1.Duplicate) []string {
	var managers []string
	var oldest v1.Observation
	for i, r := range d.Resources {
		managers = append(managers, r.Stack.Label()+" ("+r.Address+")")
		if i == 0 || r.Observed.At.Before(oldest.At) {
			oldest = r.Observed
		}
	}
	if d.OtherStacks > 0 {
		managers = append(managers, page.Plural(d.OtherStacks, "other stack"))
	}
	return []string{d.Type, d.ID, strings.Join(managers, ", "), command.FormatTime(oldest.At)}
}

// showResults prints the results of a search. On standard error, it explains why the results may be incomplete.
func showResults[T any](ctx context.Context, s *search, request func(v1.Paging) httpbind.Request, columns string, row func(T) []string) error {
	// Read the index's status before searching. Otherwise a stack that is indexed between the two requests would be missing
	// from the results without a note.
	var status v1.IndexStatus
	if err := s.Ask(ctx, v1.ShowIndexStatus{Organisation: s.Organisation}, &status); err != nil {
		return err
	}
	most := s.limit
	if most > 0 {
		most++
	}
	items, err := listItems[T](ctx, s.connection, most, request)
	if err != nil {
		return err
	}
	notes := append(s.notes, describeIndexStatus(status, s.readsState)...)
	if s.searchesIDs && status.Restricted > 0 {
		notes = append(notes, "Searched by address only, because IDs and names need the state-reader role: "+page.Plural(status.Restricted, "stack")+".")
	}
	if s.limit > 0 && len(items) > s.limit {
		items = items[:s.limit]
		notes = append(notes, "There are more results; use --limit 0 for all.")
	}
	if len(items) == 0 && !s.JSON {
		notes = append([]string{"No matches."}, notes...)
	} else if err := printTable(s.g, s.connection, items, columns, row); err != nil {
		return err
	}
	for _, note := range notes {
		fmt.Fprintln(s.g.Err, page.Visible(note))
	}
	return nil
}

func describeIndexStatus(status v1.IndexStatus, readsState bool) (notes []string) {
	if readsState && status.Restricted > 0 {
		notes = append(notes, "Not searched, because it needs the state-reader role: "+page.Plural(status.Restricted, "stack")+".")
	}
	if status.Pending > 0 {
		notes = append(notes, "Still being indexed: "+page.Plural(status.Pending, "stack")+".")
	}
	for _, gap := range status.Gaps {
		notes = append(notes, "Incomplete: "+gap.Stack.Label()+": "+gap.Reason+".")
	}
	if more := status.Incomplete - len(status.Gaps); more > 0 {
		notes = append(notes, "Incomplete: "+page.Plural(more, "more stack")+".")
	}
	return notes
}
