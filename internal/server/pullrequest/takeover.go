package pullrequest

import (
	"context"

	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// failTakeovers marks a rollout's stacks as failed, without a run, if they name an existing server stack that the
// repository may not use (docs/reference/forges.md#existing-stacks). The rollout's other stacks continue.
func (k *stackKeeper) failTakeovers(ctx context.Context, r *hosted.Rollout, wanted map[string]string) error {
	missing := map[string]string{}
	for _, m := range r.Members {
		if k.state.Stacks[m.Key].Stack == "" && !m.Unreadable {
			missing[m.Key] = wanted[m.Key]
		}
	}
	if len(missing) == 0 {
		return nil
	}

	withheld, err := k.Store.WithheldStacks(ctx, k.state.Repository, missing)
	for _, m := range r.Members {
		if existing := withheld[m.Key]; existing != "" {
			m.RefuseTakeover(k.state.Repository.Name, existing)
		}
	}
	return err
}

// readTakeovers records whether any of the takeovers that the rollout waits for has been allowed.
func (k *stackKeeper) readTakeovers(ctx context.Context) (err error) {
	var names []string
	for _, m := range k.state.Rollout.Members {
		if m.Takeover != "" {
			names = append(names, m.Takeover)
		}
	}
	if len(names) > 0 {
		k.state.TakeoverAllowed, err = k.Store.AnyTakeoverAllowed(ctx, k.state.Repository.ID, names)
	}
	return err
}
