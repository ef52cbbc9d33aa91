package approval

import (
	"maps"
	"slices"
)

// A Plan holds the facts about a stack's current plan that decide whether an approval covers it.
type Plan struct {
	Key string
	// Heads are the commits in which the stack has the code that was planned: the pull request's head and, with
	// apply.keep_approvals, earlier heads too.
	Heads      []string
	Operations []string // digests of the parts of the stack's operation

	Run    string          // the ID of the run that made the plan; "" if the stack has no changes that wait for an apply
	Within map[string]bool // by the ID of an earlier run, whether that run's plan showed every change of this plan

	Addresses []string // the addresses that the plan changes; nil if there are too many
	Destroys  bool     // the plan destroys or replaces something
}

// Spent records which approved changes of one stack have already been applied, so that the approval does not cover them
// a second time.
type Spent struct {
	All       bool     `json:"all,omitempty"`
	Addresses []string `json:"addresses,omitempty"` // the addresses that a failed apply has completed
	Unknown   bool     `json:"unknown,omitempty"`   // the failed apply may have completed more changes than Addresses lists
}

// Spend marks the changes that an apply has made to a stack as used in every approval so far, including the approvals
// that the server has not read yet.
func (l *Ledger) Spend(key string, used Spent) {
	l.Shown.spend(key, used)
	l.Read.spend(key, used)
	for i := range l.Entries {
		l.Entries[i].spend(key, used)
	}
}

func (v *View) spend(key string, used Spent) {
	if v.Runs[key] == "" {
		return
	}

	v.Spent = maps.Collect(maps.All(v.Spent)) // copy the map first, because views share their maps
	v.Spent[key] = v.Spent[key].Add(used)
}

// Add combines two records of the approved changes that applies have already used up.
func (s Spent) Add(more Spent) Spent {
	return Spent{All: s.All || more.All, Addresses: slices.Concat(s.Addresses, more.Addresses), Unknown: s.Unknown || more.Unknown}
}

// HasCode reports whether the approval was given for the code and operations that the plan p was made from. Comparing
// plans alone is not enough, because plans omit provisioners, hooks and provider settings.
func (e Entry) HasCode(p Plan) bool {
	return !e.IsVoid() && slices.Contains(p.Heads, e.Head) && e.hasOperations(p)
}

// Covers reports whether an approval that has not been withdrawn counts for the plan p.
func (e Entry) Covers(p Plan) bool {
	return e.HasCode(p) && e.Shows(p) && !e.Spent[p.Key].isRepeatedBy(p)
}

// Shows reports whether the pull request comment that v describes showed reviewers every change of the plan p.
func (v View) Shows(p Plan) bool {
	shown := v.Runs[p.Key]
	return p.Run == "" || p.Run == shown || p.Within[shown]
}

func (v View) hasOperations(p Plan) bool {
	return !slices.ContainsFunc(p.Operations, func(part string) bool { return !slices.Contains(v.Operations[p.Key], part) })
}

// isRepeatedBy reports whether a plan repeats a change that was already applied. If some addresses
// are unknown, any plan that destroys or replaces counts as a repeat.
func (s Spent) isRepeatedBy(p Plan) bool {
	if p.Run == "" {
		return false
	}
	if s.All || slices.ContainsFunc(p.Addresses, func(address string) bool { return slices.Contains(s.Addresses, address) }) {
		return true
	}
	unknown := s.Unknown || (p.Addresses == nil && len(s.Addresses) > 0)
	return unknown && p.Destroys
}
