package statemove

import "slices"

// Evidence is the reason to take a created object for a destroyed one. Greater values are stronger.
type evidence int

const (
	noEvidence  evidence = iota
	byDependent          // an object that cannot move without it is moving
	byValues
	byModule // other objects of the two modules have the same names
	byAddress
	byName
)

// findEvidence weighs two objects of one type (docs/reference/moves.md#undeclared-moves).
func (m *matcher) findEvidence(from, to located) evidence {
	if !from.couldBecome(to.profile) {
		return noEvidence
	}
	// A part with a new owner is a new part, whatever its name, unless that owner is the old one on the move.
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
	if hasNewOwner || modules == differentNames && from.findCall() != to.findCall() { // a module may give all its calls one description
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

// weighLabel weighs two objects with the same label. That counts only if the stack's author chose it: a module
// has the same labels in all its calls.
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

// A kinship is the result of comparing the named objects of two module instances. It decides for those without names.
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
			} else if same > 0 && !isPart { // a part's name is often a constant of the module
				return sameNames
			}
		}
	}
	return found
}
