package migrate

import (
	"context"
	"io"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Serials do not show which side has changed since the last pass: both may have been applied,
// and a rollback repeats an earlier serial. So the order of the two histories decides.

const (
	conflictDiverged = "the stack's state does not descend from the workspace's, nor the reverse, by the versions that both still keep"
	conflictSource   = "the workspace's state has been rolled back or replaced since the copy"
	conflictStack    = "the stack's state has been rolled back, and the workspace's has changed since the copy"
)

// isNeeded reports whether the source's current version should replace the stack's.
// It returns an error if only the user can choose between them.
func (c *stateCopy) isNeeded(ctx context.Context, current state.Write) (bool, error) {
	if c.head.ID == "" || c.head.MD5 == current.MD5 {
		return c.head.ID == "", nil
	}
	stored, err := c.storedVersions(ctx)
	if err != nil {
		return false, err
	}
	versions, err := c.source.StateVersions(ctx, c.workspace.Resource)
	if err != nil {
		return false, err
	}
	if i := slices.IndexFunc(stored, func(v v1.StateVersion) bool { return v.MD5 == current.MD5 }); i >= 0 {
		return false, c.checkStackIsAhead(ctx, current, stored[:i], versions)
	}
	err = c.checkSourceIsAhead(ctx, current, stored, versions)
	return err == nil, err
}

// checkStackIsAhead handles a stack that has had the source's current version, followed by the versions in since. If
// one of those later versions came from the source, the source has been rolled back, which is a conflict.
func (c *stateCopy) checkStackIsAhead(ctx context.Context, current state.Write, since []v1.StateVersion, versions []origin.StateVersion) error {
	earlier := versions[min(1, len(versions)):]
	if !slices.ContainsFunc(earlier, func(v origin.StateVersion) bool { return v.Serial == current.Serial }) {
		return nil
	}
	written := slices.DeleteFunc(slices.Clone(since), func(v v1.StateVersion) bool { return v.CopyOf != "" })
	i, err := findShared(ctx, earlier, written)
	if err != nil || i < 0 {
		return err
	}
	return c.newConflict(conflictSource)
}

// checkSourceIsAhead handles a stack that has never had the source's current version.
func (c *stateCopy) checkSourceIsAhead(ctx context.Context, current state.Write, stored []v1.StateVersion, versions []origin.StateVersion) error {
	head, err := findShared(ctx, versions, []v1.StateVersion{c.head})
	switch {
	case err != nil:
		return err
	case head < 0:
		return c.newConflict(conflictDiverged)
	case current.Serial <= c.head.Serial || current.Lineage != "" && c.head.Lineage != "" && current.Lineage != c.head.Lineage:
		return c.newConflict(conflictSource)
	// The source went back to an earlier serial, and later applies have raised the serial again.
	case slices.ContainsFunc(versions[:head], func(v origin.StateVersion) bool { return v.Serial <= c.head.Serial }):
		return c.newConflict(conflictSource)
	}
	later, err := findShared(ctx, versions[:head], stored)
	if err != nil || later < 0 {
		return err
	}
	return c.newConflict(conflictStack)
}

// findShared returns the index of the newest state version of the source that equals a version stored at the
// destination, or -1. It downloads only versions with a matching serial.
func findShared(ctx context.Context, versions []origin.StateVersion, stored []v1.StateVersion) (int, error) {
	for i, version := range versions {
		if !slices.ContainsFunc(stored, func(v v1.StateVersion) bool { return v.Serial == version.Serial }) {
			continue
		}
		spooled, err := version.Spool(ctx, io.Discard)
		if err != nil {
			return -1, err
		}
		spooled.File.Close()
		if slices.ContainsFunc(stored, func(v v1.StateVersion) bool { return v.MD5 == spooled.MD5 }) {
			return i, nil
		}
	}
	return -1, nil
}

func (c *stateCopy) newConflict(reason string) error {
	return problem.New(api.Conflict, "%s", reason).WithHint("the stack keeps its state; compare them, and %s", c.takeSourceHint())
}

// keptReason explains why a stack that is ahead of its workspace is left alone.
func (c *stateCopy) keptReason() string {
	change := "the stack's state has changed since the copy"
	if c.head.CopyOf != "" {
		change = "the stack's state has been rolled back since the copy"
	}
	return change + ", so it is kept with its configuration; " + c.takeSourceHint()
}

func (c *stateCopy) takeSourceHint() string {
	return "to take the workspace's, run assize state import --force STACK " + c.source.Address() + "/WORKSPACE"
}
