package rollout

import (
	"cmp"
	"slices"
)

// A Floor holds requirements of one stack that later settings do not lower, because the change
// that they protect could have written those settings itself.
type Floor struct {
	Approvals int      `json:"approvals,omitempty"`
	Mergeable bool     `json:"mergeable,omitempty"`
	Checks    []string `json:"checks,omitempty"`
	AllChecks bool     `json:"all_checks,omitempty"`
	FourEyes  bool     `json:"four_eyes,omitempty"`
	Teams     []string `json:"teams,omitempty"`

	CodeOwner   bool       `json:"code_owner,omitempty"`
	Owners      [][]string `json:"owners,omitempty"`
	InvalidLine string     `json:"invalid_line,omitempty"`
}

// FloorOf returns a stack's present requirements.
func (r *Remote) FloorOf(m *Member) Floor {
	q := m.Requires
	return Floor{Approvals: r.RequiredApprovals(m), Mergeable: q.Mergeable, Checks: q.Checks, AllChecks: q.AllChecks, FourEyes: r.Rules.FourEyes, Teams: m.Teams,
		CodeOwner: r.needsOwner(m), Owners: m.Owners, InvalidLine: q.InvalidLine}
}

func (r *Remote) needsOwner(m *Member) bool { return r.Rules.CodeOwners || m.Requires.CodeOwner }

// Strictest combines f with later requirements. Teams that have none in common stay as in f.
func (f Floor) Strictest(later Floor) Floor {
	teams := slices.DeleteFunc(slices.Clone(later.Teams), func(team string) bool { return len(f.Teams) > 0 && !slices.Contains(f.Teams, team) })
	if len(teams) == 0 {
		teams = f.Teams
	}
	return Floor{
		Approvals:   max(f.Approvals, later.Approvals),
		Mergeable:   f.Mergeable || later.Mergeable,
		AllChecks:   f.AllChecks || later.AllChecks,
		Checks:      Union(f.Checks, later.Checks),
		FourEyes:    f.FourEyes || later.FourEyes,
		Teams:       teams,
		CodeOwner:   f.CodeOwner || later.CodeOwner,
		Owners:      CombineOwners(f.Owners, later.Owners),
		InvalidLine: cmp.Or(f.InvalidLine, later.InvalidLine),
	}
}

// LoweredBy returns those requirements of f that a change's own settings drop or weaken.
func (f Floor) LoweredBy(own Floor) Floor {
	lowered := Floor{Mergeable: f.Mergeable && !own.Mergeable, AllChecks: f.AllChecks && !own.AllChecks,
		FourEyes: f.FourEyes && !own.FourEyes, CodeOwner: f.CodeOwner && !own.CodeOwner}
	if own.Approvals < f.Approvals {
		lowered.Approvals = f.Approvals
	}
	for _, name := range f.Checks {
		if !slices.Contains(own.Checks, name) {
			lowered.Checks = append(lowered.Checks, name)
		}
	}
	if len(own.Teams) == 0 || slices.ContainsFunc(own.Teams, func(team string) bool { return !slices.Contains(f.Teams, team) }) {
		lowered.Teams = f.Teams
	}
	return lowered
}

// Raise gives a stack at least the requirements of f.
func (r *Remote) Raise(m *Member, f Floor) {
	f = f.Strictest(r.FloorOf(m))
	m.Requires.Approvals, m.Requires.Mergeable = &f.Approvals, f.Mergeable
	m.Requires.Checks, m.Requires.AllChecks = f.Checks, f.AllChecks
	m.Requires.CodeOwner, m.Owners, m.Requires.InvalidLine = f.CodeOwner, f.Owners, f.InvalidLine
	r.Rules.FourEyes, m.Teams = f.FourEyes, f.Teams
}

// CombineOwners returns the sorted union of two sets of [Member.Owners].
func CombineOwners(a, b [][]string) [][]string {
	return slices.CompactFunc(slices.SortedFunc(slices.Values(slices.Concat(a, b)), slices.Compare), slices.Equal)
}

// RequiredApprovals returns the number of approvals that a stack needs.
func (r *Remote) RequiredApprovals(m *Member) int {
	if m.Requires.Approvals != nil {
		return *m.Requires.Approvals
	}
	return r.Rules.Approvals
}
