package servercmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

type unlockOptions struct {
	repository, reason string
	forceState         bool
}

func newUnlockKeysCmd(g *globals) *cobra.Command {
	var o unlockOptions
	cmd := g.newCommand(commandSpec{use: "unlock KEY...", short: "Release stacks from the pull requests that hold them",
		long: "Needs an API token. Before using --force-state, check that the lock's holder has stopped.", args: cobra.MinimumNArgs(1),
		example: "  assize unlock network:prod --repository acme/infra --reason abandoned",
		do: func(ctx context.Context, r *connection, keys []string) error {
			o.repository = cmp.Or(o.repository, os.Getenv("GITHUB_REPOSITORY"))
			return r.unlockKeys(ctx, o, keys)
		}})
	cmd.Flags().StringVar(&o.repository, "repository", "", "`OWNER/NAME` of the repository (default: $GITHUB_REPOSITORY)")
	cmd.Flags().StringVar(&o.reason, "reason", "", "`TEXT` for the audit log")
	cmd.Flags().BoolVar(&o.forceState, "force-state", false, "also break the stacks' state locks on the server")
	return cmd
}

func (r *connection) unlockKeys(ctx context.Context, o unlockOptions, keys []string) error {
	stacks, err := r.stacksToUnlock(ctx, o, keys)
	if err != nil {
		return err
	}
	held, queued, broken := map[int][]string{}, 0, []string{}
	for _, s := range stacks {
		if s.LockedBy > 0 { // only a pull request's lock is released here; the default branch releases its own locks
			held[s.LockedBy], queued = append(held[s.LockedBy], s.Key), queued+1
		}
		if !o.forceState {
			continue
		}
		if err := r.Ask(ctx, v1.BreakLock{Stack: s.Stack, Reason: o.reason}, &v1.Lock{}); err == nil {
			broken = append(broken, s.Key)
		} else if problem.Code(err) != api.Conflict { // a conflict means that the state was not locked
			return fmt.Errorf("%s: %w", s.Key, err)
		}
	}
	for _, number := range slices.Sorted(maps.Keys(held)) {
		id, err := r.rolloutID(ctx, fmt.Sprintf("%s#%d", o.repository, number))
		if err == nil {
			err = r.Ask(ctx, v1.UnlockRollout{Rollout: id, Stacks: held[number], Reason: o.reason}, nil)
		}
		if err != nil {
			return err
		}
	}
	var sentences []string
	if queued > 0 {
		sentences = append(sentences, "The unlock of "+problem.Count(queued, "stack", "stacks")+" is queued.")
	}
	if o.forceState {
		sentences = append(sentences, "Broke "+problem.Count(len(broken), "state lock", "state locks")+" on the server; for another backend, use tofu force-unlock.")
	}
	return printResult(r.g, r, map[string]any{"pull_requests": held, "state_locks": broken}, "%s", strings.Join(sentences, " "))
}

// stacksToUnlock returns the repository's stacks with these keys. It fails if any key is invalid, so that nothing is
// unlocked after a mistake.
func (r *connection) stacksToUnlock(ctx context.Context, o unlockOptions, keys []string) (stacks []v1.RepositoryStack, err error) {
	if o.repository == "" {
		return nil, problem.New(api.Invalid, "no repository is selected").WithHint("add --repository OWNER/NAME")
	}
	var graph v1.RepositoryGraph
	repository, err := r.findRepository(ctx, o.repository)
	if err == nil {
		err = r.Ask(ctx, v1.ShowRepositoryGraph{Repository: repository.ID}, &graph)
	}
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		i := slices.IndexFunc(graph.Stacks, func(s v1.RepositoryStack) bool { return s.Key == key && (s.LockedBy > 0 || o.forceState) })
		switch {
		case i < 0 && o.forceState:
			return nil, problem.New(api.NotFound, "%s has no stack with the key %q", o.repository, key).WithHint("list the keys with assize stacks")
		case i < 0:
			return nil, problem.New(api.NotFound, "no pull request of %s holds a stack with the key %q", o.repository, key).WithHint("assize rollout list %s", o.repository)
		}
		stacks = append(stacks, graph.Stacks[i])
	}
	return stacks, nil
}
