package statemove

import (
	"cmp"
	"slices"
	"strings"
)

// A located is a created or destroyed object, together with the stack whose plan has it.
type located struct {
	*profile
	in *Turnover
}

func (o located) findModule() moduleIn { return moduleIn{o.in.Stack, o.Module} }

// A match pairs a destroyed object with a created object that could be the same cloud object.
type match struct {
	from, to located
	rank     [4]int // compared in order: the evidence, same resource, same instance key, shared path segments
}

func newMatch(from, to located, e evidence) match {
	rank := [4]int{int(e)}
	if from.resource() == to.resource() {
		rank[1] = 1
	}
	if from.Key == to.Key {
		rank[2] = 1
	}
	destination := strings.Split(to.in.Stack, "/")
	for segment := range strings.SplitSeq(from.in.Stack, "/") {
		if slices.Contains(destination, segment) { // prefer stacks with a common directory, as in blue/app and blue/data
			rank[3]++
		}
	}
	return match{from, to, rank}
}

func (m match) evidence() evidence { return evidence(m.rank[0]) }

// A matcher finds the undeclared moves of a rollout: objects that one stack destroys and another stack creates again.
type matcher struct {
	created, destroyed     map[string][]located // by resource type
	createdIn, destroyedIn map[moduleIn][]*profile
	handles                map[string][]located // the destroyed objects, by the IDs, ARNs and names that refer to them
	sites                  map[*Turnover]site
	kinships               map[[2]moduleIn]kinship

	matches map[*profile][]match // the accepted matches, listed under both of their objects
}

// findMatches returns the matches of each created and destroyed object. An object has several matches only if they have the
// same rank and lead to different stacks.
func findMatches(stacks []Turnover) map[*profile][]match {
	m := newMatcher(stacks)
	var pending []match
	for _, objects := range m.destroyed {
		for _, from := range objects {
			for _, to := range m.listDestinations(from) {
				if e := m.findEvidence(from, to); e != noEvidence {
					pending = append(pending, newMatch(from, to, e))
				}
			}
		}
	}

	tried := map[*profile]bool{}
	for {
		pending = m.acceptReady(pending)
		needed := m.proposeReferents(pending, tried)
		if len(needed) == 0 {
			return m.matches
		}
		pending = append(pending, needed...)
	}
}

func newMatcher(stacks []Turnover) *matcher {
	m := &matcher{
		created: map[string][]located{}, destroyed: map[string][]located{}, handles: map[string][]located{},
		createdIn: map[moduleIn][]*profile{}, destroyedIn: map[moduleIn][]*profile{},
		sites: map[*Turnover]site{}, kinships: map[[2]moduleIn]kinship{}, matches: map[*profile][]match{},
	}
	for i := range stacks {
		s := &stacks[i]
		m.sites[s] = newSite(s.Stack, s.Environment)
		for _, p := range s.created {
			o := located{p, s}
			m.created[o.Type] = append(m.created[o.Type], o)
			m.createdIn[o.findModule()] = append(m.createdIn[o.findModule()], p)
		}
		for _, p := range s.destroyed {
			o := located{p, s}
			m.destroyed[o.Type] = append(m.destroyed[o.Type], o)
			m.destroyedIn[o.findModule()] = append(m.destroyedIn[o.findModule()], p)
			for _, handle := range o.listHandles() {
				m.handles[handle] = append(m.handles[handle], o)
			}
		}
	}
	return m
}

// listDestinations returns the objects that a destroyed object could become: the objects of its type that other stacks
// of its environment create.
func (m *matcher) listDestinations(from located) (found []located) {
	for _, to := range m.created[from.Type] {
		if to.in != from.in && m.sites[from.in].mayShareEnvironment(m.sites[to.in]) {
			found = append(found, to)
		}
	}
	return found
}

// findReferents returns the other destroyed objects to which an attribute of the object from may refer, such
// as the VPC behind a vpc_id.
func (m *matcher) findReferents(from located, t trait) (found []located) {
	for _, o := range m.handles[t.value] {
		if o != from && m.sites[from.in].mayShareEnvironment(m.sites[o.in]) {
			found = append(found, o)
		}
	}
	return found
}

// listAwaited returns the objects that must also move before a match can be accepted. For example, a subnet's new
// vpc_id is unknown, and will equal the old ID only if the old VPC moves. Otherwise the subnet would be replaced,
// and its moved entry refused.
func (m *matcher) listAwaited(c match) (awaited []located) {
	for _, t := range c.from.identifying {
		if t.role == naming || t.role == exact || !c.to.isUnknown(t.at) {
			continue
		}
		referents := m.findReferents(c.from, t)
		if !slices.ContainsFunc(referents, func(o located) bool { return len(m.matches[o.profile]) > 0 }) {
			awaited = append(awaited, referents...)
		}
	}
	return awaited
}

// acceptReady accepts candidate matches in the order of their rank. It returns the candidates that still wait for
// another object to be matched.
func (m *matcher) acceptReady(candidates []match) []match {
	slices.SortFunc(candidates, func(a, b match) int {
		return cmp.Or(slices.Compare(b.rank[:], a.rank[:]), compareLocations(a.from, b.from), compareLocations(a.to, b.to))
	})
	for before := -1; before != len(candidates); {
		before = len(candidates)
		var waiting []match
		for _, c := range candidates {
			switch {
			case m.isTaken(c):
			case len(m.listAwaited(c)) > 0:
				waiting = append(waiting, c)
			default:
				m.matches[c.from.profile] = append(m.matches[c.from.profile], c)
				m.matches[c.to.profile] = append(m.matches[c.to.profile], c)
			}
		}
		candidates = waiting
	}
	return candidates
}

func compareLocations(a, b located) int {
	return cmp.Or(strings.Compare(a.in.Stack, b.in.Stack), strings.Compare(a.shown, b.shown))
}

// isTaken reports whether either object of a candidate already has a better match, or an equally good
// match between the same stacks.
func (m *matcher) isTaken(c match) bool {
	excludes := func(other match) bool {
		return other.rank != c.rank || other.from.in == c.from.in && other.to.in == c.to.in
	}
	return slices.ContainsFunc(m.matches[c.from.profile], excludes) || slices.ContainsFunc(m.matches[c.to.profile], excludes)
}

// proposeReferents returns further candidate matches. It takes each waiting match that has strong evidence, and proposes
// matches for the objects that this match waits for. Without these candidates, a VPC with a new label would hide the move of
// everything in the VPC.
func (m *matcher) proposeReferents(waiting []match, tried map[*profile]bool) (proposed []match) {
	for _, c := range waiting {
		if c.evidence() < byAddress && c.evidence() != byDependent {
			continue
		}
		for _, from := range m.listAwaited(c) {
			if tried[from.profile] {
				continue
			}
			tried[from.profile] = true
			for _, to := range m.listDestinations(from) {
				if from.couldBecome(to.profile) && m.compareModules(from, to) != differentNames {
					proposed = append(proposed, newMatch(from, to, byDependent))
				}
			}
		}
	}
	return proposed
}
