package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// releaseLock releases the state lock that a lost runner has left. It needs the lock's ID, so that it cannot release
// the lock of an apply that has started since.
func (c *ciRecovery) releaseLock(ctx context.Context, key string) error {
	id := strings.TrimSpace(cmp.Or(c.lockID, os.Getenv(ci.AcceptVariable)))
	if !diagnostic.IsLockID(id) {
		return problem.New(api.Invalid, "invalid lock ID %.100q: must have 1 to 100 letters, digits and hyphens", id).
			WithHint("set accept, or --lock-id, to the ID that the failed apply has printed")
	}
	if c.discard || c.export != "" {
		return problem.New(api.Invalid, "--unlock cannot be combined with --discard or --export")
	}
	if err := cmp.Or(c.prepare(ctx), c.requireBranch()); err != nil {
		return err
	}
	j, err := stackRef{dir: c.choice.dir, key: key}.openJob(c.g, settings.Apply)
	if err != nil {
		return err
	}
	unlock, err := tofu.ParseCommandLine([]string{"force-unlock", "-force", id})
	if err != nil {
		return err
	}
	if err := c.g.execIn(ctx, j, unlock, true); err != nil {
		c.g.printError(err)
		return problem.New(api.Unavailable, "the lock of %s was not released", key).
			WithHint("run the failed job again; if the state is still locked, it prints the ID of the current lock")
	}
	fmt.Fprintf(c.g.Out, "Released the lock of %s.\nNext: check for resources that the lost job has created but not stored, and run the failed job again.\n", key)
	return nil
}
