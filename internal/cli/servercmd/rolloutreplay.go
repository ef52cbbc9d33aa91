package servercmd

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// rolloutsPerPullRequest limits the rollouts that are listed for each pull request that the user asks for.
const rolloutsPerPullRequest = 10

type replayedPullRequest struct {
	PullRequest v1.PullRequest  `json:"pull_request"`
	Rollout     string          `json:"rollout"`
	Decision    v1.RuleDecision `json:"decision"`
}

func newRolloutReplayCmd(g *globals) *cobra.Command {
	const example = "assize rollout replay acme/infra"
	var candidate string
	var limit uint16
	cmd := g.newCommand(commandSpec{use: "replay OWNER/NAME", short: "Show which past pull requests your approval rules would have approved",
		long: "Evaluate the approval_rules of a file against the stored plans of recent pull requests.\nIt assumes that only a pull request's author has pushed to it, and changes nothing.",
		args: command.RequireOneArg("repository", example), example: "  " + example,
		do: func(ctx context.Context, r *connection, args []string) error {
			text, err := os.ReadFile(candidate)
			if err != nil {
				return problem.New(api.Invalid, "cannot read the rules: %w", err).WithHint("name a file with --candidate")
			}
			repository, err := r.findRepository(ctx, args[0])
			if err != nil {
				return err
			}
			rollouts, err := listItems[v1.Rollout](ctx, r, int(limit)*rolloutsPerPullRequest, func(p v1.Paging) httpbind.Request {
				return v1.ListRollouts{Repository: repository.ID, Kind: v1.RolloutPullRequest, Paging: p}
			})
			if err != nil {
				return err
			}

			all := []replayedPullRequest{}
			for _, group := range groupByPullRequest(rollouts, int(limit)) {
				replayed, err := r.replayRules(ctx, group, string(text))
				if err != nil {
					return err
				}
				all = append(all, replayed)
			}
			return printTable(g, r, all, "FOR,AUTHOR,OUTCOME,RULE,REASON", func(x replayedPullRequest) []string {
				subject := rolloutSubject(v1.Rollout{RepositoryName: repository.Name, PullRequest: &x.PullRequest})
				return []string{subject, x.PullRequest.Author, strings.ReplaceAll(x.Decision.Outcome, "_", " "), cmp.Or(x.Decision.Rule, "-"), cmp.Or(x.Decision.Reason, "-")}
			})
		}})
	cmd.Flags().StringVar(&candidate, "candidate", "assize.yaml", "read the rules from `FILE`")
	cmd.Flags().Uint16Var(&limit, "limit", 50, "replay the newest `N` pull requests; 0 for all")
	return cmd
}

// groupByPullRequest returns the rollouts of the newest pull requests. In each group, the applied rollouts come first.
func groupByPullRequest(newestFirst []v1.Rollout, limit int) (groups [][]v1.Rollout) {
	for _, x := range newestFirst {
		i := slices.IndexFunc(groups, func(group []v1.Rollout) bool { return group[0].PullRequest.Number == x.PullRequest.Number })
		switch {
		case i < 0 && (limit == 0 || len(groups) < limit):
			groups = append(groups, []v1.Rollout{x})
		case i < 0:
		case x.Status == v1.RolloutApplied && groups[i][0].Status != v1.RolloutApplied:
			groups[i] = slices.Insert(groups[i], 0, x)
		default:
			groups[i] = append(groups[i], x)
		}
	}
	return groups
}

// replayRules returns the decision about the first of a pull request's rollouts that has all its plans.
func (r *connection) replayRules(ctx context.Context, rollouts []v1.Rollout, settings string) (replayed replayedPullRequest, _ error) {
	for _, x := range rollouts {
		replayed = replayedPullRequest{PullRequest: *x.PullRequest, Rollout: x.ID}
		if err := r.Ask(ctx, v1.ReplayApprovalRules{Rollout: x.ID, Settings: settings}, &replayed.Decision); err != nil || replayed.Decision.Outcome != v1.RuleUndecided {
			return replayed, err
		}
	}
	return replayed, nil
}
