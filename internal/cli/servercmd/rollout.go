package servercmd

import (
	"context"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
	grouping "github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newRolloutCmd(g *globals) *cobra.Command {
	return command.NewGroup("rollout", "Inspect and control the rollouts of pull requests and default branches",
		newRolloutListCmd(g), newRolloutShowCmd(g), newRolloutRerunCmd(g), newRolloutUnlockCmd(g), newRolloutCheckCmd(g), newRolloutDriftCmd(g),
		newRolloutApproveCmd(g), newRolloutApplyCmd(g), newRolloutReplayCmd(g))
}

const rolloutArgument = "ROLLOUT is an ID, a URL, or OWNER/NAME#NUMBER for the latest rollout of a pull request."

// rolloutID returns the rollout ID for a command's argument, which is an ID, a URL, or OWNER/NAME#NUMBER for the latest
// rollout of a pull request.
func (r *connection) rolloutID(ctx context.Context, arg string) (string, error) {
	name, suffix, _ := strings.Cut(arg, "#")
	number, err := strconv.Atoi(suffix)
	if err != nil || number <= 0 {
		return path.Base(name), nil
	}
	repository, err := r.findRepository(ctx, name)
	if err != nil {
		return "", err
	}
	var found v1.Page[v1.Rollout]
	if err := r.Ask(ctx, v1.ListRollouts{Repository: repository.ID, PullRequest: number, Paging: v1.Paging{Limit: 1}}, &found); err != nil {
		return "", err
	}
	if len(found.Items) == 0 {
		return "", problem.New(api.NotFound, "%s has no rollout", arg).WithHint("assize rollout list")
	}
	return found.Items[0].ID, nil
}

// rolloutAction builds a command that sends one request about the rollout in its first argument, and then prints done.
func (g *globals) rolloutAction(a commandSpec, done string, request func(id string, args []string) httpbind.Request) *cobra.Command {
	a.long = rolloutArgument
	a.do = func(ctx context.Context, r *connection, args []string) error {
		id, err := r.rolloutID(ctx, args[0])
		if err == nil {
			err = r.Ask(ctx, request(id, args[1:]), nil)
		}
		if err == nil {
			err = printResult(g, r, map[string]string{"rollout": id}, "%s", done)
		}
		return err
	}
	return g.newCommand(a)
}

func newRolloutListCmd(g *globals) *cobra.Command {
	var q v1.ListRollouts
	var limit uint16
	cmd := g.newCommand(commandSpec{use: "list [OWNER/NAME]", short: "List rollouts, newest first, and the releases that wait for a promotion", args: cobra.MaximumNArgs(1),
		example: "  assize rollout list acme/infra --status failed",
		do: func(ctx context.Context, r *connection, args []string) (err error) {
			var repository v1.Repository
			if q.Organisation, err = r.ResolveOrganisation(ctx); err == nil && len(args) == 1 {
				repository, err = r.findRepository(ctx, args[0])
			}
			if err != nil {
				return err
			}
			all, err := listItems[v1.Rollout](ctx, r, int(limit), func(p v1.Paging) httpbind.Request {
				q.Repository, q.Paging = repository.ID, p
				return q
			})
			if err != nil {
				return err
			}
			err = printTable(g, r, all, "ID,FOR,COMMIT,STATUS,VERDICT,CREATED", func(x v1.Rollout) []string {
				return []string{x.ID, rolloutSubject(x), fmt.Sprintf("%.8s", x.Commit), x.Status, x.Verdict, command.FormatTime(x.Created)}
			})
			isFiltered := q.Status+q.Commit != "" || (q.Kind != "" && q.Kind != v1.RolloutPush)
			if err != nil || r.JSON || isFiltered {
				return err
			}
			return printReleases(ctx, g, r, q)
		}})
	cmd.Flags().StringVar(&q.Status, "status", "", "list only rollouts with this `STATUS`")
	cmd.Flags().StringVar(&q.Kind, "kind", "", "list only one `KIND`: pull_request, push, merge_group, drift or upstream")
	cmd.Flags().StringVar(&q.Commit, "commit", "", "list only rollouts of this full `SHA`")
	cmd.Flags().Uint16Var(&limit, "limit", 20, "list at most `N` rollouts; 0 lists all")
	return cmd
}

func rolloutSubject(x v1.Rollout) string {
	if x.PullRequest != nil {
		return x.RepositoryName + "#" + strconv.Itoa(x.PullRequest.Number)
	}
	return x.RepositoryName + " (" + x.Kind + ")"
}

func rolloutHeadline(x v1.Rollout) string {
	commits := fmt.Sprintf("%.8s", x.Commit)
	if x.MergedWith != "" {
		commits += fmt.Sprintf(" merged with base %.8s", x.MergedWith)
	}
	return strings.TrimSpace(fmt.Sprintf("%s at %s: %s. %s", rolloutSubject(x), commits, x.Verdict, x.NextStep))
}

func newRolloutShowCmd(g *globals) *cobra.Command {
	const example = "assize rollout show acme/infra#12"
	return g.newCommand(commandSpec{use: "show ROLLOUT", short: "Show a rollout's verdict, stacks and changes", long: rolloutArgument,
		args: command.RequireOneArg("rollout", example), example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			var x v1.Rollout
			id, err := r.rolloutID(ctx, args[0])
			if err == nil {
				err = r.Ask(ctx, v1.ShowRollout{Rollout: id}, &x)
			}
			if err != nil {
				return err
			}
			if r.JSON {
				return page.JSON(g.Out, x)
			}
			p := page.New(g.PageOptions())
			p.Line(0, page.Visible(rolloutHeadline(x)))
			if len(x.ChangesRequestedBy) > 0 {
				p.Line(2, page.Visible("changes requested by "+strings.Join(x.ChangesRequestedBy, ", ")))
			}
			if x.ApprovalRule != nil {
				p.Prose(2, 4, page.Plain, x.ApprovalRule.Describe())
			}
			printOperations(p, x.Stacks)
			for _, b := range x.Blockers {
				p.Prose(2, 4, page.Plain, problem.Join(b.What+": "+b.Message, b.Hint))
			}
			for _, link := range problem.RefusalLinks(x.Blockers) {
				p.Prose(2, 4, page.Plain, "see: "+link)
			}
			if x.Error != "" && len(x.Blockers) == 0 {
				p.Prose(2, 4, page.Plain, x.Error)
			}
			report.WritePolicyChange(p, x.PolicyChange)
			if _, err := p.WriteTo(g.Out); err != nil || len(x.Stacks) == 0 {
				return err
			}
			err = printTable(g, r, x.Stacks, "WAVE,STACK,STATUS,CHANGES,RUN,ERROR", func(s v1.RolloutStack) []string {
				changes := runChanges(v1.Run{Summary: s.Summary, HasChanges: s.Status != api.StackUnchanged})
				if s.SkipReason != "" {
					changes = s.SkipReason
				}
				return []string{strconv.Itoa(s.Wave + 1), s.Key, report.StackStatusName(s), changes, s.Run, s.Error}
			})
			if err != nil {
				return err
			}
			return comment.Terminal(g.Out, grouping.Rollout(x), comment.TerminalOptions{Options: g.PageOptions(), Elsewhere: func(s *v1.RolloutStack) string {
				if s == nil || s.RunURL == "" {
					return x.URL
				}
				return s.RunURL
			}})
		}})
}

func printOperations(p *page.Page, stacks []v1.RolloutStack) {
	for _, s := range stacks {
		if s.Operation == nil {
			continue
		}
		for _, part := range s.Operation.Parts() {
			p.Line(2, page.Visible("operation on "+s.Key+": "+part))
		}
	}
}

func newRolloutRerunCmd(g *globals) *cobra.Command {
	const example = "assize rollout rerun acme/infra#12"
	return g.rolloutAction(commandSpec{use: "rerun ROLLOUT", short: "Plan a rollout's stacks again", args: command.RequireOneArg("rollout", example), example: "  " + example},
		"A new rollout is queued.", func(id string, _ []string) httpbind.Request { return v1.RerunRollout{Rollout: id} })
}

func newRolloutUnlockCmd(g *globals) *cobra.Command {
	var reason string
	cmd := g.rolloutAction(commandSpec{use: "unlock ROLLOUT [KEY...]", short: "Release a pull request's locks", args: cobra.MinimumNArgs(1),
		example: "  assize rollout unlock acme/infra#12 --reason abandoned"},
		"The unlock is queued.", func(id string, keys []string) httpbind.Request {
			return v1.UnlockRollout{Rollout: id, Stacks: keys, Reason: reason}
		})
	cmd.Flags().StringVar(&reason, "reason", "", "`TEXT` for the audit log")
	return cmd
}

func newRolloutCheckCmd(g *globals) *cobra.Command {
	var c v1.SetRolloutCheck
	cmd := g.rolloutAction(commandSpec{use: "check ROLLOUT KEY", short: "Report an external check for a stack", args: requireTwoArgs("a rollout", "a stack key", "assize rollout check --help"),
		example: "  assize rollout check ROLLOUT network:prod --name cost --status pass"},
		"The check is recorded.", func(id string, args []string) httpbind.Request {
			c.Rollout, c.Key = id, args[0]
			return c
		})
	cmd.Flags().StringVar(&c.Name, "name", "", "`NAME` of the check (required)")
	cmd.Flags().StringVar(&c.Status, "status", "", "`STATUS`: pass, warn, or fail, which blocks the apply (required)")
	cmd.Flags().StringVar(&c.Summary, "summary", "", "`TEXT` for the pull request comment")
	cmd.Flags().StringVar(&c.URL, "details-url", "", "`URL` of the full result")
	command.AddDetailsFlag(cmd, &c.Details)
	return cmd
}

func newRolloutDriftCmd(g *globals) *cobra.Command {
	const example = "assize rollout drift acme/infra"
	return g.newCommand(commandSpec{use: "drift OWNER/NAME", short: "Check a repository's default branch for drift",
		args: command.RequireOneArg("repository", example), example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			repository, err := r.findRepository(ctx, args[0])
			if err == nil {
				err = r.Ask(ctx, v1.StartDrift{Repository: repository.ID}, nil)
			}
			if err == nil {
				err = printResult(g, r, repository, "A drift rollout is queued; see assize rollout list --kind drift.")
			}
			return err
		}})
}
