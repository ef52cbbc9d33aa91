package group

import (
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/page"
)

// diffCause returns the [v1.Diff.Cause] of a change. Changes that inherit nothing share a diff, whether or not their cause is known.
func diffCause(c *api.Cause) *api.Cause {
	if page.DescribeCause(c) == "" {
		return nil
	}
	return StoredCause(c)
}

// StoredCause returns a cause as a rollout stores it: with each origin once, and without paths, which can hold values. c may be nil.
func StoredCause(c *api.Cause) *api.Cause {
	if c == nil {
		return nil
	}
	stored := api.Cause{Kind: c.Kind, Origin: c.Origin}
	for _, e := range c.Edits {
		if e.Path = ""; !slices.Contains(stored.Edits, e) {
			stored.Edits = append(stored.Edits, e)
		}
	}
	return &stored
}

// partForDiff keeps the inherited changes apart from the pull request's own. Destructive changes stay together,
// because an inherited one does as much harm as any.
func (r *Report) partForDiff(diff v1.Diff) *Part {
	part := r.partFor(diff.Kinds)
	if part == &r.Changes && diff.Cause.IsInherited() {
		return &r.Inherited
	}
	return part
}

// rankCause sorts the pull request's own changes before the inherited ones.
func rankCause(e Entry) int {
	if e.Cause.IsInherited() {
		return 1
	}
	return 0
}
