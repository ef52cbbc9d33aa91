package cause

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// A History says how a stack's resources came to differ from the base branch, as far as the driver knows. Its JSON is stored.
type History struct {
	// Known means that BaseUnapplied and Leftovers are complete.
	Known         bool       `json:"known,omitempty"`
	BaseUnapplied bool       `json:"base_unapplied,omitempty"` // the base branch has commits for the stack that are not applied
	Leftovers     []Leftover `json:"leftovers,omitempty"`

	UpstreamChanged bool `json:"upstream_changed,omitempty"`  // the pull request changes outputs that the stack reads
	UpstreamInDoubt bool `json:"upstream_in_doubt,omitempty"` // outputs that the stack reads change, and their cause is unknown
	UpstreamApplied bool `json:"upstream_applied,omitempty"`  // it has applied such a change, so that the base's plan reads the new outputs too
	// UpstreamVariables names the variables that get those outputs.
	UpstreamVariables []string `json:"upstream_variables,omitempty"`
}

// A Leftover is what a pull request has applied to a stack without being merged.
type Leftover struct {
	PullRequest int      `json:"pull_request"`
	Own         bool     `json:"own,omitempty"`      // it is the pull request that is planned
	Addresses   []string `json:"addresses,omitzero"` // nil if they are not known
}

func (l Leftover) covers(p *plan.Plan, c *plan.Change) bool {
	return l.Addresses == nil || slices.Contains(l.Addresses, p.RedactAddress(c.Address))
}

// findOrigin returns where a change comes from if it is inherited. It is empty if the history has no explanation.
func (h History) findOrigin(p *plan.Plan, c *plan.Change) api.Origin {
	for _, l := range h.Leftovers {
		if !l.Own && l.covers(p, c) {
			return api.Origin{Source: api.SourcePullRequest, PullRequest: l.PullRequest}
		}
	}
	if h.BaseUnapplied {
		return api.Origin{Source: api.SourceBase}
	}
	return api.Origin{}
}

// hasApplied reports whether the pull request itself has applied an earlier change of a resource.
func (h History) hasApplied(p *plan.Plan, c *plan.Change) bool {
	return slices.ContainsFunc(h.Leftovers, func(l Leftover) bool { return l.Own && l.covers(p, c) })
}
