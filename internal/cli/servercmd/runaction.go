package servercmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// changeRun sends a request and shows the run that it returns.
func (g *globals) changeRun(ctx context.Context, r *connection, request httpbind.Request) error {
	var x v1.Run
	if err := r.Ask(ctx, request, &x); err != nil {
		return err
	}
	// The response does not say what the queued apply waits for, so read the run again.
	if run.Stage(x.Status) == run.StageApplyQueued && x.Waiting == "" {
		var now v1.Run
		// Ignore an error from this read, because the action on the run has already succeeded.
		if r.Ask(ctx, v1.ShowRun{Run: x.ID}, &now) == nil {
			x.Waiting = now.Waiting
		}
	}
	return g.showRun(ctx, r, x)
}

func newRunStartCmd(g *globals) *cobra.Command {
	var q v1.CreateRun
	var archive string
	var auto, detach, ignoreLink bool
	var cmd *cobra.Command
	cmd = g.newCommand(commandSpec{use: "start STACK", short: "Start a run and follow its logs", args: command.RequireOneArg("stack", "assize run start network-prod"),
		long:    "The run uses the stack's current configuration, or the .tar.gz file in --archive.\nThat file becomes current, unless the run is refused, plan-only or an unapplied saved plan.\nExit codes are those of \"assize run logs --follow\".",
		example: "  assize run start network-prod --plan-only\n  assize run start network-prod --archive network.tar.gz --auto-apply",
		do: func(ctx context.Context, r *connection, args []string) error {
			s, err := r.enterStack(ctx, args[0])
			if err == nil && archive != "" && !q.PlanOnly && !ignoreLink {
				err = r.refuseUnmergedFiles(ctx, s)
			}
			if err != nil {
				return err
			}
			if archive != "" {
				file, err := os.Open(archive)
				if info, _ := file.Stat(); info != nil && info.IsDir() {
					err = errors.Join(errors.New("it is a directory, not a .tar.gz file"), file.Close())
				}
				if err != nil {
					return problem.New(api.Invalid, "cannot read --archive: %w", err).WithHint("git archive -o config.tar.gz HEAD")
				}
				defer file.Close()
				var uploaded v1.Configuration
				if err := r.Ask(ctx, v1.UploadConfiguration{Stack: s.ID, Speculative: q.PlanOnly, Provisional: true, Body: file}, &uploaded); err != nil {
					return err
				}
				q.Configuration = uploaded.ID
			}
			q.Stack, q.IdempotencyKey, q.AutoApply = s.ID, rand.Text(), ifChanged(cmd, "auto-apply", &auto)
			var x v1.Run
			switch err := r.Ask(ctx, q, &x); {
			case err != nil:
				return err
			case detach:
				return g.showRun(ctx, r, x)
			case r.JSON:
				return g.followRun(ctx, r, x, nil)
			}
			fmt.Fprintf(g.Out, "Started %s (%s).\n", page.Visible(x.ID), page.Visible(x.Status))
			return g.followRun(ctx, r, x, []string{"plan", "apply"})
		}})
	f := cmd.Flags()
	f.StringVar(&archive, "archive", "", "upload the configuration in `FILE`")
	f.BoolVar(&ignoreLink, "ignore-link", false, "let --archive be applied to a stack that follows a repository")
	f.StringVarP(&q.Message, "message", "m", "", "describe the run with `TEXT`")
	f.StringVar(&q.Commit, "commit", "", "record that the configuration is commit `SHA`")
	f.StringVar(&q.Repository, "repository-id", "", "`ID` of the commit's repository")
	f.BoolVar(&q.PlanOnly, "plan-only", false, "plan and check, but never apply")
	f.BoolVar(&q.SavePlan, "save-plan", false, "plan without blocking the queue, to approve later")
	f.BoolVar(&q.Destroy, "destroy", false, "plan to destroy every resource")
	f.BoolVar(&q.RefreshOnly, "refresh-only", false, "only update the state")
	f.StringArrayVar(&q.Targets, "target", nil, "limit the plan to `ADDRESS` (repeatable)")
	f.StringArrayVar(&q.Replace, "replace", nil, "replace `ADDRESS` (repeatable)")
	f.BoolVar(&auto, "auto-apply", false, "confirm the plan automatically; required approvals still apply")
	f.BoolVar(&detach, "detach", false, "return once the run is queued")
	return cmd
}

func newRunApproveCmd(g *globals) *cobra.Command {
	var q v1.ApproveRun
	cmd := g.runCommand(commandSpec{use: "approve RUN", short: "Approve a run's plan and policy results",
		long: "The apply starts once the run has every override and approval that it needs.\nOn a terminal, a destroy run lists its resources and asks for the stack's name.", example: "  assize run approve RUN"},
		func(ctx context.Context, r *connection, x v1.Run) error {
			if err := g.confirmDestroyRun(ctx, r, x); err != nil {
				return err
			}
			q.Run = x.ID
			return g.changeRun(ctx, r, q)
		})
	cmd.Flags().StringVarP(&q.Comment, "message", "m", "", "add a comment with `TEXT`")
	cmd.Flags().StringVar(&q.PlanDigest, "plan-digest", "", "refuse unless the plan has `DIGEST`")
	return cmd
}

func newRunOverrideCmd(g *globals) *cobra.Command {
	var justification, only string
	var lifetime time.Duration
	var yes bool
	cmd := g.runCommand(commandSpec{use: "override RUN", short: "Override a run's soft-mandatory policy failures",
		long:    "The last override of a confirmed run starts its apply. The command says so first,\nand asks on a terminal.",
		example: `  assize run override RUN --justification "Planned migration"`},
		func(ctx context.Context, r *connection, x v1.Run) error {
			soft := run.Run{Warrant: api.Warrant{Composition: x.Policy}}.SoftFailures()
			soft = slices.DeleteFunc(soft, func(s api.Result) bool { return only != "" && path.Clean(s.Policy) != path.Clean(only) })
			if len(soft) == 0 {
				return problem.New(api.Refused, "run %s has no matching soft-mandatory failure", x.ID).WithHint("assize run show %s", x.ID)
			}
			if err := g.confirmOverride(ctx, x, len(soft), yes); err != nil {
				return err
			}
			if err := g.confirmDestroyRun(ctx, r, x); err != nil { // an override can start the apply
				return err
			}
			for _, s := range soft {
				q := v1.OverrideRun{Run: x.ID, Result: s.Digest, Justification: justification, Expires: time.Now().Add(lifetime)}
				if err := r.Ask(ctx, q, &v1.Run{}); err != nil {
					return err
				}
			}
			return g.changeRun(ctx, r, v1.ShowRun{Run: x.ID})
		})
	cmd.Flags().StringVar(&justification, "justification", "", "record `TEXT` as the reason (required)")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask before an override that starts the apply")
	cmd.Flags().StringVar(&only, "policy", "", "override only the policy `NAME`")
	cmd.Flags().DurationVar(&lifetime, "for", time.Hour, "expire after `TIME`, at most 24h")
	return cmd
}

// confirmOverride warns if overriding this number of policy results would start the run's apply at once. On a terminal, it
// then asks for confirmation.
func (g *globals) confirmOverride(ctx context.Context, x v1.Run, results int, yes bool) error {
	if len(x.Blockers) == 0 || len(x.Blockers) > results || slices.ContainsFunc(x.Blockers, func(b api.Refusal) bool { return b.What != "override" }) {
		return nil
	}
	fmt.Fprintf(g.Err, "Run %s is already confirmed, so this override applies it to %s at once: %s.\n", page.Visible(x.ID), page.Visible(x.StackName), runChanges(x))
	if x.Source == string(run.FromCLI) && !slices.ContainsFunc(x.Events, func(e v1.RunEvent) bool { return e.Action == "approved" }) {
		fmt.Fprintln(g.Err, "The command that started it may already have reported a failure.")
	}
	if yes || !g.CanPrompt() || g.Confirm(ctx, "Override and apply?") {
		return nil
	}
	return problem.New(api.Refused, "run %s was not overridden: its apply needs confirmation", x.ID).WithHint("pass --yes, or run assize run discard %s", x.ID)
}

func newRunDiscardCmd(g *globals) *cobra.Command {
	var comment string
	cmd := g.runCommand(commandSpec{use: "discard RUN", short: "Discard a run that is queued or waiting for review", example: "  assize run discard RUN"},
		func(ctx context.Context, r *connection, x v1.Run) error {
			return g.changeRun(ctx, r, v1.DiscardRun{Run: x.ID, Comment: comment})
		})
	cmd.Flags().StringVarP(&comment, "message", "m", "", "add a comment with `TEXT`")
	return cmd
}

func newRunCancelCmd(g *globals) *cobra.Command {
	var q v1.CancelRun
	cmd := g.runCommand(commandSpec{use: "cancel RUN", short: "Stop a run", example: "  assize run cancel RUN",
		long: "A plan or apply is interrupted, saves its state and releases its lock. If it does\nnot stop, --force kills it. After a killed apply, the stack stays locked until\n\"assize run recover\"."},
		func(ctx context.Context, r *connection, x v1.Run) error {
			q.Run = x.ID
			return g.changeRun(ctx, r, q)
		})
	cmd.Flags().StringVarP(&q.Comment, "message", "m", "", "add a comment with `TEXT`")
	cmd.Flags().BoolVar(&q.Force, "force", false, "kill a plan or apply that was already canceled")
	return cmd
}

func newRunCommentCmd(g *globals) *cobra.Command {
	var comment string
	cmd := g.runCommand(commandSpec{use: "comment RUN", short: "Comment on a run", example: `  assize run comment RUN -m "Wait for the maintenance window"`},
		func(ctx context.Context, r *connection, x v1.Run) error {
			return g.changeRun(ctx, r, v1.CommentOnRun{Run: x.ID, Comment: comment})
		})
	cmd.Flags().StringVarP(&comment, "message", "m", "", "`TEXT` of the comment (required)")
	return cmd
}
