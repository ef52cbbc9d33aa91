package control

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// These constants limit the events and the time of one indexing pass, so that a stack with a long history does not
// delay other stacks.
const (
	eventsPerPass = 10
	eventsTime    = 2 * time.Second
)

// indexEvents adds to the Explorer's index the newest events of a stack that it lacks, and reports whether more events
// may remain.
func (c *Control) indexEvents(ctx context.Context, claim *postgres.IndexClaim, filter inventory.Filter) (more bool, err error) {
	events, err := c.store.UnindexedEvents(ctx, claim.Stack, eventsPerPass)
	if err != nil {
		return false, err
	}
	var failures error // one lost artifact must not hide the other events
	started := time.Now()
	for _, e := range events {
		if time.Since(started) > eventsTime {
			return true, failures
		}
		changes, err := c.changesOfEvent(ctx, e, filter)
		if err == nil {
			err = c.store.SaveEvent(ctx, claim, describeEvent(e), changes[:min(len(changes), indexedResourcesMax)])
		}
		failures = errors.Join(failures, err)
	}
	return len(events) == eventsPerPass, failures
}

// changesOfEvent returns the resource changes of an event. It reads them from the run's plan or, if there is no plan,
// compares the states before and after the event.
func (c *Control) changesOfEvent(ctx context.Context, e postgres.IndexEvent, filter inventory.Filter) ([]inventory.Change, error) {
	release, err := c.admitIndexing(ctx, e.Run, e.Before, e.After)
	if err != nil {
		return nil, err
	}
	defer release()
	if e.Run != nil && !e.Run.Expired {
		p, filter, err := c.planFilter(ctx, e.Run, filter)
		if err != nil {
			return nil, err
		}
		apply, err := c.readApply(ctx, e.Run)
		if err != nil {
			return nil, err
		}
		return apply.Changes(p, filter), nil
	}
	if e.After == nil {
		return nil, nil
	}
	before, err := c.decodeState(ctx, e.Before)
	if err != nil || before.gap != "" {
		return nil, err
	}
	after, err := c.decodeState(ctx, e.After)
	if err != nil || after.gap != "" {
		return nil, err
	}
	changes := inventory.CompareStates(before.State, after.State, filter.With(before.shown).With(after.shown))
	if e.StateOnly {
		inventory.MarkStateOnly(changes)
	}
	return changes, nil
}

// describeEvent returns the fields that all changes of an event share.
func describeEvent(e postgres.IndexEvent) v1.ResourceChange {
	r := e.Run
	switch {
	case r == nil && e.After == nil:
		return v1.ResourceChange{Observed: v1.Observation{Source: v1.SourceRun, ID: e.ID}}
	case r == nil:
		return v1.ResourceChange{Observed: observeState(e.After), By: e.After.Writer.Name}
	}
	common := v1.ResourceChange{Observed: observeRun(r), By: r.Creator.Name, PullRequestURL: e.PullRequestURL}
	if r.Rollout != nil {
		common.PullRequest = cmp.Or(r.Rollout.PullRequest, r.Rollout.Merged)
		common.ApprovedBy = slices.Clone(r.Rollout.Reviewers)
	}
	for _, entry := range r.Events {
		switch {
		case entry.Action == "apply_requested":
			common.By = entry.By.Name
		case entry.Action == "approved" && !slices.Contains(common.ApprovedBy, entry.By.Name):
			common.ApprovedBy = append(common.ApprovedBy, entry.By.Name)
		}
	}
	return common
}
