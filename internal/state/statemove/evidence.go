package statemove

import "slices"

// An evidence value is the reason to believe that an object which one stack creates is the object that another stack destroys.
// Greater values are stronger.
type evidence int

const (
	noEvidence  evidence = iota
	byDependent          // another object is moving, and cannot move without this object
	byValues
	byModule // other objects in the two module instances have the same names
	byAddress
	byName
)

// findEvidence returns the strongest evidence that a destroyed and a created object of one type are the same object
// (docs/reference/moves.md#undeclared-moves).
func (m *matcher) findEvidence(from, to located) evidence {
	if !from.couldBecome(to.profile) {
		return noEvidence
	}
	// A created object that is part of another object, such as a bucket policy, counts as new if its owner is new, even if
	// the names match. The owner does not count as new if it may itself be moving.
	hasNewOwner := slices.ContainsFunc(from.identifying, func(t trait) bool {
		return t.role == owning && to.isUnknown(t.at) && len(m.findReferents(from, t)) == 0
	})
	if names, _ := from.compareNames(to.profile); names > 0 && !hasNewOwner {
		return byName
	}

	modules := m.compareModules(from, to)
	if modules != differentNames && from.hasSameLabel(to.profile) {
		if found := weighLabel(from.profile, to.profile, modules); found >= byModule || found > noEvidence && !hasNewOwner {
			return found
		}
	}
	// A module may give the objects of all its calls the same description, so a description is no
	// evidence between different calls.
	if hasNewOwner || modules == differentNames && from.findCall() != to.findCall() {
		return noEvidence
	}

	if descriptions, _ := from.compareDescriptions(to.profile); descriptions > 0 {
		return byValues
	}
	if from.hasSameOwner(to.profile) {
		if _, edits := from.compareValues(to.profile, isTag); edits == 0 || matchesType(soleParts, from.Type) {
			return byValues
		}
	}
	return noEvidence
}

// weighLabel returns the evidence for two objects whose resource blocks have the same label. The label alone counts only if
// the stack's author chose it, because a module has the same labels in all its calls.
func weighLabel(from, to *profile, modules kinship) evidence {
	inRoot := from.Module == "" || to.Module == ""
	switch {
	case from.values == nil, to.values == nil:
		return byAddress
	case inRoot && !from.hasGenericLabel(), !inRoot && from.findCall() == to.findCall():
		return byAddress
	case modules == sameNames:
		return byModule
	}

	same, different := from.compareValues(to, isTag)
	_, redescribed := from.compareDescriptions(to)
	switch {
	case redescribed > 0:
	case inRoot && same >= different:
		return byValues
	case different == 0 && (same > 0 || !from.hasGenericLabel()):
		return byValues
	}
	return noEvidence
}

// A kinship says whether the named objects of two module instances have the same names. It decides whether the objects without
// names in those modules match.
type kinship int

const (
	noNames kinship = iota
	sameNames
	differentNames
)

// A moduleIn is a module instance of one stack.
type moduleIn struct{ stack, module string }

func (m *matcher) compareModules(from, to located) kinship {
	if from.Module == "" || to.Module == "" {
		return noNames
	}
	key := [2]moduleIn{from.findModule(), to.findModule()}
	found, known := m.kinships[key]
	if !known {
		found = findKinship(m.destroyedIn[key[0]], m.createdIn[key[1]])
		m.kinships[key] = found
	}
	return found
}

func findKinship(destroyed, created []*profile) (found kinship) {
	for _, from := range destroyed {
		for _, to := range created {
			if from.Type != to.Type || from.Name != to.Name {
				continue
			}
			same, different := from.compareNames(to)
			isPart := slices.ContainsFunc(from.identifying, func(t trait) bool { return t.role == owning })
			if different > 0 {
				found = differentNames
			} else if same > 0 && !isPart {
				// Equal names count only if the object is not a part of another object, because a module often gives a
				// part a constant name.
				return sameNames
			}
		}
	}
	return found
}
