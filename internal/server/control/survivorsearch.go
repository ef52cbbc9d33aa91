package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// labelStack stores a label for a stack in the artifact store, beside its states. The label has the stack's name and
// any rollback, which the search for newer states needs after a database restore. Each process stores it once.
func (c *Control) labelStack(ctx context.Context, stack string) error {
	if _, done := c.labelled.Load(stack); done {
		return nil
	}
	owner, err := c.store.StateOwner(ctx, stack)
	if owner == nil {
		return err
	}
	if owner.Current != nil && !owner.Current.RolledBack {
		owner.Current = nil
	}
	label, err := json.Marshal(owner)
	if err != nil {
		return err
	}
	if _, err := c.putArtifact(ctx, postgres.KindStackLabel, stack, label); err != nil {
		return err
	}
	c.labelled.Store(stack, true)
	return nil
}

func (c *Control) relabelStack(ctx context.Context, job postgres.LabelStack) error {
	c.labelled.Delete(job.Stack)
	return c.labelStack(ctx, job.Stack)
}

// searchParallel is the number of stacks whose states are read at once.
const searchParallel = 8

// FindSurvivingStates searches the artifact store for states that are newer than the database, and puts a hold on their
// stacks. It returns the latest surviving states that still await a decision. It searches only if a restore has
// paused the server, and first checks for such a restore.
func (c *Control) FindSurvivingStates(ctx context.Context) ([]v1.SurvivingState, error) {
	switch held, err := c.ClaimStore(ctx); {
	case held:
		return nil, nil
	case err != nil:
		return nil, err
	}
	states, err := c.listByOwner(ctx, stateKind)
	if err != nil {
		return nil, err
	}
	labels, err := c.listByOwner(ctx, postgres.KindStackLabel)
	if err != nil {
		return nil, err
	}

	group, searching := errgroup.WithContext(ctx)
	group.SetLimit(searchParallel)
	for stack := range states {
		group.Go(func() error { return c.searchStack(searching, stack, states[stack], labels[stack]) })
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	all, err := c.SurvivingStates(ctx, postgres.Server())
	return slices.DeleteFunc(all, func(s v1.SurvivingState) bool { return s.Superseded }), err
}

// writeTimes maps the digest of each artifact to the time at which the artifact was stored.
type writeTimes map[string]time.Time

func (c *Control) listByOwner(ctx context.Context, kind string) (map[string]writeTimes, error) {
	byOwner := map[string]writeTimes{}
	for entry, err := range c.artifacts.ListKind(ctx, kind) {
		if problem.Code(err) == api.Unavailable {
			return nil, err
		}
		if err != nil {
			continue // a file in the store that is not an artifact
		}
		if byOwner[entry.Name.Owner] == nil {
			byOwner[entry.Name.Owner] = writeTimes{}
		}
		byOwner[entry.Name.Owner][entry.Name.Digest] = entry.Modified
	}
	return byOwner, nil
}

// searchStack records the states of one stack that are newer than the restored database. An unreadable state is
// recorded too, because it may be newer.
func (c *Control) searchStack(ctx context.Context, stack string, states, labels writeTimes) error {
	unknown, err := c.store.UnknownStates(ctx, stack, slices.Collect(maps.Keys(states)))
	if err != nil || len(unknown)+len(labels) == 0 {
		return err
	}
	label, err := c.readLatestLabel(ctx, stack, labels)
	if err != nil {
		return err
	}
	owner, err := c.store.StateOwner(ctx, stack)
	if err != nil {
		return err
	}
	if owner == nil && len(unknown) == 0 {
		return nil
	}
	owner = cmp.Or(owner, &postgres.StateOwner{StackLabel: label.StackLabel})

	var found []postgres.Survivor
	for _, x := range listCandidates(*owner, label, states, unknown) {
		x.Owner = stack
		contents, err := c.skimState(ctx, artifact.Name{Kind: stateKind, Owner: stack, Digest: x.Artifact})
		switch {
		case isUnreadable(err):
			found = append(found, x)
		case err != nil:
			return err
		case contents.Serial != nil:
			x.Readable, x.Serial, x.Lineage, x.Resources = true, *contents.Serial, contents.Lineage, contents.Managed
			if owner.Current == nil || x.MayBeNewer(owner.Current.Stored) {
				found = append(found, x)
			}
		}
	}
	return c.store.RecordSurvivors(ctx, found)
}

// listCandidates returns the states that the database lacks. A rename or a rollback stores no new content, so for
// either event the result includes the state that was current after the event.
func listCandidates(owner, label postgres.StateOwner, states writeTimes, unknown []string) (candidates []postgres.Survivor) {
	written := writeTimes{}
	for _, digest := range unknown {
		written[digest] = states[digest]
	}

	changed := map[string]*time.Time{}
	var laterName string
	if label.Updated.After(owner.Updated) && label.StackName != owner.StackName {
		laterName = label.StackName
	}
	if current := owner.Current; current != nil && laterName != "" {
		written[current.Artifact] = current.Written
		changed[current.Artifact] = &label.Updated
	}
	if rollback := label.Current; isLater(rollback, owner.Current) {
		written[rollback.Artifact] = rollback.Written
		changed[rollback.Artifact] = &rollback.Written
	}

	// The states are sorted, because replicas that search at the same time must insert their rows in the same order.
	for _, digest := range slices.Sorted(maps.Keys(written)) {
		if _, stored := states[digest]; stored {
			x := postgres.Survivor{Artifact: digest, StackLabel: owner.StackLabel, LaterName: laterName, Changed: changed[digest]}
			x.Written = written[digest]
			candidates = append(candidates, x)
		}
	}
	return candidates
}

// isLater reports whether s became current after other. Both may be nil.
func isLater(s, other *postgres.OwnedState) bool {
	return s != nil && (other == nil || s.Written.After(other.Written))
}

func isUnreadable(err error) bool {
	return errors.Is(err, artifact.ErrDamaged) || errors.Is(err, artifact.ErrNoKey)
}

// skimState returns a stored upload's contents, which are empty if it is not a state.
func (c *Control) skimState(ctx context.Context, name artifact.Name) (state.Contents, error) {
	r, err := c.artifacts.Open(ctx, name)
	if err != nil {
		return state.Contents{}, err
	}
	defer r.Close()
	contents, err := state.Read(r)
	if err != nil {
		// Reading on fails again only if the artifact store caused the error. An invalid state thus returns no error.
		_, err = io.Copy(io.Discard, r)
		return state.Contents{}, err
	}
	return contents, nil
}

// readLatestLabel returns a stack's latest name and latest state rollback. It takes them from the stack's labels, which
// are records in the artifact store, and skips the labels that cannot be read.
func (c *Control) readLatestLabel(ctx context.Context, stack string, labels writeTimes) (latest postgres.StateOwner, _ error) {
	for digest := range labels {
		var label postgres.StateOwner
		r, err := c.artifacts.Open(ctx, artifact.Name{Kind: postgres.KindStackLabel, Owner: stack, Digest: digest})
		if err == nil {
			err = errors.Join(json.NewDecoder(r).Decode(&label), r.Close())
		}
		if err != nil && !isUnreadable(err) {
			return latest, err
		}
		if label.Updated.After(latest.Updated) {
			latest.StackLabel = label.StackLabel
			latest.Updated = label.Updated
		}
		if isLater(label.Current, latest.Current) {
			latest.Current = label.Current
		}
	}
	return latest, nil
}
