package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
)

func newUnlockKeysCmd(g *Globals) *cobra.Command {
	var name, reason string
	cmd := g.command(asking{use: "unlock KEY...", short: "Release stacks from the pull requests that hold them",
		long: "Needs an API token. State locks are not affected.", args: cobra.MinimumNArgs(1),
		example: "  assize unlock network:prod --repository acme/infra --reason abandoned",
		do: func(ctx context.Context, r *remote, keys []string) error {
			name := cmp.Or(name, os.Getenv("GITHUB_REPOSITORY"))
			held, err := r.lockHolders(ctx, name, keys)
			if err != nil {
				return err
			}
			for _, number := range slices.Sorted(maps.Keys(held)) {
				id, err := r.rolloutID(ctx, fmt.Sprintf("%s#%d", name, number))
				if err == nil {
					err = r.Ask(ctx, v1.UnlockRollout{Rollout: id, Stacks: held[number], Reason: reason}, nil)
				}
				if err != nil {
					return err
				}
			}
			return say(g, r, map[string]any{"pull_requests": held}, "The unlock of %s is queued.", problem.Count(len(keys), "stack", "stacks"))
		}})
	cmd.Flags().StringVar(&name, "repository", "", "`OWNER/NAME` of the repository (default: $GITHUB_REPOSITORY)")
	cmd.Flags().StringVar(&reason, "reason", "", "`TEXT` for the audit log")
	return cmd
}

// lockHolders groups stack keys by the pull request that holds them.
func (r *remote) lockHolders(ctx context.Context, name string, keys []string) (map[int][]string, error) {
	if name == "" {
		return nil, problem.New(api.Invalid, "no repository is selected").WithHint("add --repository OWNER/NAME")
	}
	var graph v1.RepositoryGraph
	repository, err := r.repository(ctx, name)
	if err == nil {
		err = r.Ask(ctx, v1.ShowRepositoryGraph{Repository: repository.ID}, &graph)
	}
	if err != nil {
		return nil, err
	}
	held := map[int][]string{}
	for _, key := range keys {
		i := slices.IndexFunc(graph.Stacks, func(s v1.RepositoryStack) bool { return s.Key == key && s.LockedBy != 0 })
		if i < 0 {
			return nil, problem.New(api.NotFound, "no pull request of %s holds a stack with the key %q", name, key).WithHint("assize rollout list %s", name)
		}
		held[graph.Stacks[i].LockedBy] = append(held[graph.Stacks[i].LockedBy], key)
	}
	return held, nil
}
