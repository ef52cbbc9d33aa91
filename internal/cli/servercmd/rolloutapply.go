package servercmd

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
)

const (
	pushArgument = `ROLLOUT is the ID or URL of the plans that you have reviewed; see assize rollout list --kind push.
See docs/reference/default-branch.md for the rules.`
	rolloutPoll = 500 * time.Millisecond
	gateWait    = 5 * time.Minute
)

func newRolloutApplyCmd(g *globals) *cobra.Command {
	var in v1.ApplyRollout
	cmd := g.newCommand(commandSpec{use: "apply ROLLOUT [KEY...]", short: "Apply the default branch's unapplied changes, and wait for the result",
		long: pushArgument, args: cobra.MinimumNArgs(1), example: "  assize rollout apply ROLLOUT network:prod\n  assize rollout apply ROLLOUT --release 12 --environment prod",
		do: func(ctx context.Context, r *connection, args []string) error {
			x, err := r.sendRolloutRequest(ctx, args[0], func(id string) httpbind.Request {
				in.Rollout, in.Stacks = id, args[1:]
				return in
			})
			if err != nil {
				return err
			}
			if x.Status == v1.RolloutApplying && !r.JSON {
				fmt.Fprintf(g.Out, "%s: %s\n", x.Verdict, x.URL)
			}
			if x, err = r.awaitApply(ctx, g.Err, x.ID); err != nil {
				return err
			}
			if err := applyOutcome(x, in); err != nil {
				return err
			}
			return printResult(g, r, x, "%s.", x.Verdict)
		}})
	cmd.Flags().IntSliceVar(&in.Releases, "release", nil, "promote the pull request with this `NUMBER` to the stacks that are held for it (repeatable)")
	cmd.Flags().StringArrayVar(&in.Environments, "environment", nil, "apply only the environment with this `NAME` (repeatable)")
	return cmd
}

func newRolloutApproveCmd(g *globals) *cobra.Command {
	const example = "assize rollout approve ROLLOUT"
	return g.newCommand(commandSpec{use: "approve ROLLOUT", short: "Approve the plans of the default branch's unapplied changes",
		long: pushArgument, args: command.RequireOneArg("rollout", example), example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			x, err := r.sendRolloutRequest(ctx, args[0], func(id string) httpbind.Request { return v1.ApproveRollout{Rollout: id} })
			if err != nil {
				return err
			}
			if err := gateRefusal(x); err != nil {
				return err
			}
			return printResult(g, r, x, "The rollout has %s. They count when another user applies it.", problem.Count(len(x.Approvers), "approval", "approvals"))
		}})
}

// sendRolloutRequest sends a request about a rollout, and returns the rollout once the server has acted on it.
func (r *connection) sendRolloutRequest(ctx context.Context, arg string, request func(id string) httpbind.Request) (before v1.Rollout, err error) {
	id, err := r.rolloutID(ctx, arg)
	if err != nil {
		return before, err
	}
	if err := r.Ask(ctx, v1.ShowRollout{Rollout: id}, &before); err != nil {
		return before, err
	}
	if err := r.Ask(ctx, request(id), nil); err != nil {
		return before, err
	}
	deadline := time.Now().Add(gateWait)
	isHandled := func(x v1.Rollout) bool { return x.Requests > before.Requests || x.Status == v1.RolloutSuperseded }
	after, err := r.awaitRollout(ctx, id, func(x v1.Rollout) bool { return isHandled(x) || time.Now().After(deadline) })
	if err == nil && !isHandled(after) {
		err = problem.New(api.Unavailable, "the request is still queued after %s, perhaps because the forge is unreachable", gateWait).
			WithHint("follow it with: assize rollout show %s", id)
	}
	return after, err
}

// awaitApply returns the rollout once its apply has ended. Meanwhile it prints each new reason for which the rollout waits.
func (r *connection) awaitApply(ctx context.Context, out io.Writer, id string) (v1.Rollout, error) {
	printed := map[string]bool{"": true}
	return r.awaitRollout(ctx, id, func(x v1.Rollout) bool {
		if x.Status != v1.RolloutApplying {
			return true
		}

		var reasons []string
		for _, b := range x.Blockers {
			reasons = append(reasons, problem.Join(b.Message, b.Hint))
		}
		for _, s := range x.Stacks {
			reasons = append(reasons, s.Waiting)
		}
		for _, reason := range reasons {
			if !printed[reason] {
				printed[reason] = true
				fmt.Fprintln(out, "assize: waiting:", page.Visible(reason))
			}
		}
		return false
	})
}

func (r *connection) awaitRollout(ctx context.Context, id string, done func(v1.Rollout) bool) (v1.Rollout, error) {
	for {
		var x v1.Rollout
		if err := r.pollServer(ctx, v1.ShowRollout{Rollout: id}, &x); err != nil || done(x) {
			return x, err
		}
		if !retry.Sleep(ctx, rolloutPoll) {
			return x, ctx.Err()
		}
	}
}

// gateRefusal returns an error if a rollout was superseded, or if the gate refused the last request to approve or apply it.
func gateRefusal(x v1.Rollout) error {
	if x.Status == v1.RolloutSuperseded {
		return problem.New(api.Refused, "rollout %s was superseded", x.ID).WithHint("review the new plans: assize rollout list --kind push")
	}
	var reasons []string
	for _, refusal := range x.Refusals {
		reasons = append(reasons, problem.Join(refusal.What+": "+refusal.Message, refusal.Hint))
	}
	for _, link := range problem.RefusalLinks(x.Refusals) {
		reasons = append(reasons, "see: "+link)
	}
	if len(reasons) > 0 {
		return problem.New(api.Refused, "the gate refuses:\n  %s", strings.Join(reasons, "\n  "))
	}
	return nil
}

// applyOutcome returns nil if every named stack of a rollout is applied or unchanged, and otherwise an error with the exit
// code. Without keys, it checks all stacks.
func applyOutcome(x v1.Rollout, in v1.ApplyRollout) error {
	left := slices.DeleteFunc(slices.Clone(x.Stacks), func(s v1.RolloutStack) bool {
		isNamed := len(in.Stacks) == 0 || slices.Contains(in.Stacks, s.Key)
		isInEnvironment := len(in.Environments) == 0 || slices.Contains(in.Environments, s.Environment)
		// A promotion leaves out the stacks of other changes, and ends the holds of those that it starts.
		isMeant := s.Skip == nil && (len(in.Releases) == 0 || !s.Status.Good()) || s.Skip != nil && slices.Contains(in.Releases, s.Skip.Release)
		return !isNamed || !isInEnvironment || !isMeant || s.Status == api.StackApplied || s.Status == api.StackUnchanged
	})
	ignored := x.Status == v1.RolloutSuperseded && x.AppliedBy == ""
	if len(left) == 0 && !ignored && x.Error == "" && len(x.Refusals) == 0 {
		return nil
	}
	failed := slices.ContainsFunc(left, func(s v1.RolloutStack) bool { return s.Status == api.StackFailed || s.Status == v1.StackUncertain })
	if err := gateRefusal(x); err != nil && !failed {
		return err
	}
	code := command.ExitRefused
	if failed {
		code = command.ExitError
	}
	// The apply never started, so the failure is in a stack's plan.
	if refused := gateRefusal(x); refused != nil && x.AppliedBy == "" {
		return &command.Exit{Code: code, Err: problem.New(api.Refused, "not every stack was applied: %s; %w", x.Verdict, refused).
			WithHint("correct it, or name the stacks that do not depend on it: assize rollout apply %s KEY...", x.ID)}
	}
	return &command.Exit{Code: code, Err: problem.New(api.Refused, "not every stack was applied: %s", x.Verdict).WithHint("assize rollout show %s", x.ID)}
}
