package migrate

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A stateCopy brings one stack's state up to that of its workspace.
type stateCopy struct {
	*pass
	workspace *container
	stack     string
	head      v1.StateVersion // the stack's current version; has no ID if there is none
}

// copyState copies a workspace's state with its configuration and history. It returns false
// if the stack does not have the source's state afterwards.
func (p *pass) copyState(ctx context.Context, w *container, stack string) bool {
	if p.LockSource {
		if !p.checkError(kindLock, w.Name(), p.lockWorkspace(ctx, w)) {
			return false
		}
	} else if w.One("locked-by").Type == "runs" {
		p.addWarning("A run is in progress in " + w.Name() + ", so its state may change after it is copied.")
	} else if w.Flag("locked") && !origin.HasMigrationLock(w.Resource) {
		p.addWarning(w.Name() + " is locked at the source. The lock is not copied, and its holder may still change the state.")
	}
	c := &stateCopy{pass: p, workspace: w, stack: stack}
	if p.dryRun && p.isNew(stack) {
		return p.checkError(kindState, w.Name(), c.planFirstCopy(ctx))
	}
	return p.checkError(kindState, w.Name(), c.run(ctx))
}

func (p *pass) lockWorkspace(ctx context.Context, w *container) error {
	result := created
	if w.Flag("locked") {
		result = unchanged
	}
	if w.Flag("locked") && p.dryRun {
		if _, err := p.source.CheckLock(ctx, w.ID); err != nil {
			return err
		}
	}
	return p.applyChange(kindLock, w.Name(), result, func() error {
		locked, err := p.source.Lock(ctx, w.ID)
		// Take the workspace's current configuration version from the lock response. An apply may have ended since the
		// workspace was read, and the new state must be copied with the matching configuration.
		if locked.One(currentConfiguration).ID != "" && w.Relationships != nil {
			w.Relationships[currentConfiguration] = locked.Relationships[currentConfiguration]
		}
		return err
	})
}

// planFirstCopy reports what copying a workspace's state for the first time would create. It downloads no state,
// because the destination has none to compare with.
func (c *stateCopy) planFirstCopy(ctx context.Context) error {
	name := c.workspace.Name()
	c.checkError(kindConfiguration, name, c.copyConfiguration(ctx, c.workspace, c.stack, true))
	if c.workspace.One("current-state-version").ID == "" {
		return nil
	}
	c.recordResult(kindState, name, created)
	if c.History == 0 {
		return nil
	}
	versions, err := c.source.StateVersions(ctx, c.workspace.Resource)
	for i := 1; i < len(versions) && i <= c.History; i++ {
		c.recordResult(kindHistory, c.versionName(versions[i]), created)
	}
	return err
}

func (c *stateCopy) run(ctx context.Context) error {
	name, source := c.workspace.Name(), c.source.CurrentState(c.workspace.Resource)
	current, err := source.Spool(ctx, io.Discard)
	if errors.Is(err, origin.ErrNone) && c.stacks[c.workspace.ID].One("current-state-version").ID != "" {
		c.noteSurplus(kindState, name, "the workspace has no state, so the stack keeps its own state and configuration")
		return nil
	}
	if errors.Is(err, origin.ErrNone) {
		c.checkError(kindConfiguration, name, c.copyConfiguration(ctx, c.workspace, c.stack, false))
		return nil
	}
	if err != nil {
		return err
	}
	defer current.File.Close()
	if !c.isNew(c.stack) {
		if err := c.destination.Ask(ctx, v1.CurrentState{Stack: c.stack}, &c.head); err != nil && problem.Code(err) != api.NotFound {
			return err
		}
	}
	needed, err := c.isNeeded(ctx, current.Write)
	if err != nil {
		return err
	}
	if !needed && c.head.MD5 != current.MD5 {
		c.noteSurplus(kindState, name, c.keptReason())
		return nil
	}
	// Copy the state last, so that the next pass after an interruption still copies the configuration and history that
	// belong with it.
	result := created
	if needed && c.head.ID != "" {
		result = updated
	}
	err = c.copyConfiguration(ctx, c.workspace, c.stack, result == updated)
	if !c.checkError(kindConfiguration, name, err) && result == updated {
		return problem.New(api.Conflict, "the newer state waits for its configuration")
	}
	if err := c.copyHistory(ctx, current.Write); err != nil {
		return err
	}
	if !needed {
		c.recordResult(kindState, name, unchanged)
		return nil
	}
	return c.applyChange(kindState, name, result, func() error { return c.importVersion(ctx, source.Source, current) })
}

func (c *stateCopy) storedVersions(ctx context.Context) (all []v1.StateVersion, _ error) {
	request := func(p v1.Paging) httpbind.Request { return v1.ListStateVersions{Stack: c.stack, Paging: p} }
	for version, err := range client.All[v1.StateVersion](ctx, c.destination.Client, request) {
		if err != nil {
			return nil, err
		}
		if version.Status == string(state.Finalized) {
			all = append(all, version)
		}
	}
	return all, nil
}

// copyHistory imports a workspace's earlier state versions, oldest first, because versions can only be appended to a
// stack's history.
func (c *stateCopy) copyHistory(ctx context.Context, current state.Write) error {
	if c.History == 0 {
		return nil
	}
	versions, err := c.source.StateVersions(ctx, c.workspace.Resource)
	if err != nil || len(versions) == 0 {
		return err
	}
	var stored []v1.StateVersion
	if c.head.ID != "" {
		if stored, err = c.storedVersions(ctx); err != nil {
			return err
		}
	}
	var missing []origin.StateVersion
	next := current.Serial
	for _, version := range versions[1:min(len(versions), c.History+1)] {
		switch {
		case version.Serial >= next:
			c.recordOmission(kindHistory, c.versionName(version), "a later version was forced over it, with the same or a lower serial")
			continue
		case slices.ContainsFunc(stored, func(v v1.StateVersion) bool { return v.Serial == version.Serial }):
			c.recordOmission(kindHistory, c.workspace.Name(), "versions whose serials the stack already has are neither compared nor copied")
		case c.head.ID != "" && version.Serial <= c.head.Serial:
			c.recordOmission(kindHistory, c.versionName(version), "the stack already has a later version; --history works only on the first copy")
		default:
			missing = append(missing, version)
		}
		next = version.Serial
	}
	for _, version := range slices.Backward(missing) {
		if err := c.copyEarlierVersion(ctx, version, current); err != nil {
			return err
		}
	}
	return nil
}

func (c *stateCopy) copyEarlierVersion(ctx context.Context, version origin.StateVersion, current state.Write) error {
	name := c.versionName(version)
	if c.dryRun {
		c.recordResult(kindHistory, name, created)
		return nil
	}
	earlier, err := version.Spool(ctx, io.Discard)
	if isHidden(err) || err != nil && problem.Code(err) == api.Invalid {
		c.recordOmission(kindHistory, name, "the source no longer has it, or it is not a valid state")
		return nil
	}
	if err != nil {
		return err
	}
	defer earlier.File.Close()
	if earlier.Lineage != current.Lineage || earlier.Serial != version.Serial {
		c.recordOmission(kindHistory, name, "it has another lineage than the current state, or another serial than the source lists")
		return nil
	}
	return c.applyChange(kindHistory, name, created, func() error { return c.importVersion(ctx, version.Source, earlier) })
}

func (c *stateCopy) importVersion(ctx context.Context, source string, s origin.Spooled) error {
	return c.destination.Ask(ctx, v1.ImportState{Stack: c.stack, Source: source, MD5: s.MD5, Body: s.File}, nil)
}

func (c *stateCopy) versionName(v origin.StateVersion) string {
	return fmt.Sprintf("%s: serial %d", c.workspace.Name(), v.Serial)
}
