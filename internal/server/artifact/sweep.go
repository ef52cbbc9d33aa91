package artifact

import (
	"context"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Grace is the minimum age at which Sweep removes an unreferenced artifact. A writer has that long
// to finish and reference it.
const Grace = time.Hour

// Swept counts the objects that Sweep removed.
type Swept struct {
	Artifacts int
	Bodies    int // bodies without a header, whose writer was killed or lost a race
}

// Sweep removes unreferenced artifacts older than grace, and writers' leftovers
// (docs/operations/artifacts.md#garbage-collection). It calls referenced before each removal. An
// error from it, or a grace shorter than Grace, stops further removals.
//
// No reference may be added between a false result from referenced and the removal; prevent that
// with the lock under which references are counted. No other process may Rotate meanwhile.
func (s *Store) Sweep(ctx context.Context, now time.Time, grace time.Duration, referenced func(context.Context, Name) (bool, error)) (Swept, error) {
	var swept Swept
	if grace < Grace {
		return swept, problem.New(api.Invalid, "the sweep grace period must be at least %v, got %v", Grace, grace)
	}
	s.maintenanceMu.Lock()
	defer s.maintenanceMu.Unlock()
	before := now.Add(-grace)
	orphans, err := s.oldBodies(ctx, before)
	if err != nil {
		return swept, err
	}
	var unclear error
	for entry, err := range s.List(ctx) {
		if err != nil {
			return swept, err
		}
		if err := s.claimBody(ctx, entry.Name, orphans); err != nil {
			unclear = err
		}
		removed, err := s.sweepArtifact(ctx, entry, before, referenced)
		if err != nil {
			return swept, err
		}
		if removed {
			swept.Artifacts++
		}
	}
	if unclear != nil {
		return swept, unclear // remove no body, because an unreadable header might name any of them
	}
	for key := range orphans {
		if err := s.removeObject(ctx, key); err != nil {
			return swept, err
		}
		swept.Bodies++
	}
	return swept, nil
}

// sweepArtifact rechecks the age after calling referenced, since the same bytes may have been put again
// after the listing.
func (s *Store) sweepArtifact(ctx context.Context, entry Entry, before time.Time, referenced func(context.Context, Name) (bool, error)) (bool, error) {
	name := entry.Name
	if !entry.Modified.Before(before) {
		return false, nil
	}
	if yes, err := referenced(ctx, name); yes || err != nil {
		return false, err
	}
	switch since, err := s.modifiedTime(ctx, name); {
	case problem.Code(err) == api.NotFound:
		return false, nil
	case err != nil:
		return false, err
	case !since.Before(before):
		return false, nil
	}
	return true, s.Delete(ctx, name)
}

// oldBodies returns the keys of the bodies that are too old to belong to a write in progress. In a file tree, it
// includes old unfinished files.
func (s *Store) oldBodies(ctx context.Context, before time.Time) (map[string]bool, error) {
	old := map[string]bool{}
	for o, err := range s.listObjects(ctx, "") {
		if err != nil {
			return nil, err
		}
		half := s.dir != "" && unfinished().MatchString(o.key)
		if o.written.Before(before) && (half || strings.HasPrefix(o.key, bodyPrefix)) {
			old[o.key] = true
		}
	}
	return old, nil
}

// claimBody removes an artifact's body from orphans, the set of bodies that no header names.
func (s *Store) claimBody(ctx context.Context, name Name, orphans map[string]bool) error {
	data, err := s.headerBytes(ctx, name)
	if problem.Code(err) == api.NotFound {
		return nil
	}
	if err != nil {
		return err
	}
	h, err := decodeHeader(data)
	if err != nil {
		return damagedError(name, "%w", err)
	}
	if h.inside != nil {
		return nil
	}
	delete(orphans, bodyKey(name.Kind, name.Owner, h.body))
	return nil
}
