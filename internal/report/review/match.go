package review

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"unicode"
)

// Settings of the search that pairs a changed list element with its most similar old element.
const (
	similarityMin = 0.35
	tieBreak      = 0.01 // weight of shared words, by which "iam:GetRole" pairs with "iam:*" rather than "sts:*"
	candidatesMax = 24   // the most old elements that one new element is scored against
	identityBoost = 3    // weight of a field that identifies its element
)

// A matcher pairs the elements of an old and a new list. A plan does not say whether a list is a set, so an equal index
// alone never pairs two elements.
type matcher struct {
	old, next           []side
	oldTaken, nextTaken []bool
	matches             []match
}

// matchElements pairs the elements of an old and a new list. It returns the pairs, removals and additions in the order in
// which a diff shows them.
func (b builder) matchElements(old, next []side) []match {
	m := matcher{old: old, next: next, oldTaken: make([]bool, len(old)), nextTaken: make([]bool, len(next))}
	switch {
	case len(old) == 0 || len(next) == 0:
	case len(old) == 1 && len(next) == 1 && isComposite(old[0].value) && reflect.TypeOf(old[0].value) == reflect.TypeOf(next[0].value) && isComposite(next[0].value):
		// Pair the two elements however much they differ, because a list of one object is usually a nested block.
		m.pairElements(0, 0)
	default:
		oldKeys, nextKeys := elementFingerprints(old, false), elementFingerprints(next, false)
		anchors := map[int]bool{}
		for _, found := range unmovedElements(oldKeys, nextKeys) {
			m.pairElements(found.old, found.next)
			anchors[found.old] = true
		}
		m.pairEqual(oldKeys, nextKeys)
		if len(m.matches) < min(len(old), len(next)) {
			m.pairEqual(elementFingerprints(old, true), elementFingerprints(next, true))
			m.pairSimilar()
			m.pairRest(b.isSensitive)
		}
		slices.SortFunc(m.matches, func(a, b match) int { return a.next - b.next })
		markMoves(m.matches, func(found match) bool { return anchors[found.old] })
	}
	return interleaveMatches(m.matches, len(old), len(next))
}

// unmovedElements pairs the equal elements that keep their order in both lists. Repeated values allow several pairings.
// Where possible, the pairing that keeps the indices is chosen, because it shows a change at its real position.
func unmovedElements(old, next []string) []match {
	var inPlace []match
	for i := range min(len(old), len(next)) {
		if old[i] == next[i] {
			inPlace = append(inPlace, match{old: i, next: i})
		}
	}
	if shifted := commonSubsequence(old, next); len(old) != len(next) || len(shifted) > len(inPlace) {
		return shifted
	}
	return inPlace
}

// isComposite reports whether a value has parts that a diff can show separately.
func isComposite(v any) bool {
	switch v := v.(type) {
	case map[string]any, []any:
		return true
	case string:
		return len(v) > longText || strings.Contains(v, "\n") || strings.HasPrefix(v, "{")
	}
	return false
}

func (m *matcher) pairElements(i, j int) {
	m.oldTaken[i], m.nextTaken[j] = true, true
	m.matches = append(m.matches, match{old: i, next: j})
}

// unmatchedIndices returns the indices of the list elements that have no partner yet.
func unmatchedIndices(taken []bool) (indices []int) {
	for i, is := range taken {
		if !is {
			indices = append(indices, i)
		}
	}
	return indices
}

func (m *matcher) pairEqual(oldKeys, nextKeys []string) {
	waiting := map[string][]int{}
	for _, i := range unmatchedIndices(m.oldTaken) {
		waiting[oldKeys[i]] = append(waiting[oldKeys[i]], i)
	}
	for _, j := range unmatchedIndices(m.nextTaken) {
		if queue := waiting[nextKeys[j]]; len(queue) > 0 {
			m.pairElements(queue[0], j)
			waiting[nextKeys[j]] = queue[1:]
		}
	}
}

// pairRest pairs a secret with the scalar that it replaces at the same index, so that one
// side's mark also hides the other side's version of the secret.
func (m *matcher) pairRest(secret func(before, after side) bool) {
	if len(m.old) != len(m.next) {
		return
	}
	for _, i := range unmatchedIndices(m.oldTaken) {
		if !m.nextTaken[i] && !m.old[i].isCollection() && !m.next[i].isCollection() && secret(m.old[i], m.next[i]) {
			m.pairElements(i, i)
		}
	}
}

// pairSimilar pairs the remaining old and new elements that are similar enough, starting with the most similar pair.
func (m *matcher) pairSimilar() {
	type scored struct {
		old, next int
		score     float64
	}
	profiles, words, holders := map[int]profile{}, map[int][]string{}, map[feature][]int{}
	for _, i := range unmatchedIndices(m.oldTaken) {
		profiles[i] = profileOf(m.old[i])
		words[i] = profiles[i].distinctWords()
		for _, f := range profiles[i].listFeatures() {
			holders[f] = append(holders[f], i)
		}
	}
	var all []scored
	for _, j := range unmatchedIndices(m.nextTaken) {
		p := profileOf(m.next[j])
		own := p.distinctWords()
		for _, i := range findCandidates(p, holders, j) {
			if score := profileSimilarity(profiles[i], p); score >= similarityMin {
				all = append(all, scored{i, j, score + tieBreak*overlapRatio(words[i], own)})
			}
		}
	}
	distance := func(s scored) int { return max(s.old-s.next, s.next-s.old) }
	slices.SortFunc(all, func(a, b scored) int {
		return cmp.Or(cmp.Compare(b.score, a.score), distance(a)-distance(b), a.next-b.next, a.old-b.old)
	})
	for _, s := range all {
		if !m.oldTaken[s.old] && !m.nextTaken[s.next] {
			m.pairElements(s.old, s.next)
		}
	}
}

// findCandidates returns the indices of the old elements that share the rarest features with the profile p. If many old
// elements have a feature, it prefers the elements near the given index.
func findCandidates(p profile, holders map[feature][]int, index int) (found []int) {
	features := p.listFeatures()
	slices.SortStableFunc(features, func(a, b feature) int { return len(holders[a]) - len(holders[b]) })
	for _, f := range features {
		near, _ := slices.BinarySearch(holders[f], index)
		for _, i := range holders[f][max(0, min(near-candidatesMax/2, len(holders[f])-candidatesMax)):] {
			if len(found) == candidatesMax {
				return found
			}
			if !slices.Contains(found, i) {
				found = append(found, i)
			}
		}
	}
	return found
}

// A profile describes a list element for the search of similar elements: it lists the element's non-empty fields, sorted by
// name. An element that is a list or a long text has one field without a name.
type profile []profileField

type profileField struct {
	name   string
	role   role
	leaves []string // the field's scalars, sorted; nil if the field is unknown
}

// A feature is one scalar in one field of a list element. Elements that share features are candidates for a pair.
type feature struct{ field, leaf string }

func profileOf(s side) (p profile) {
	switch v := s.value.(type) {
	case map[string]any:
		for _, name := range fieldNames(s) {
			if child := s.fieldSide(name); child.unknown == true || !isEmpty(child.value) {
				p = append(p, profileField{name, roleOf(name), leavesOf(child.value)})
			}
		}
	case []any:
		p = profile{{leaves: leavesOf(v)}}
	case string:
		if isComposite(v) {
			p = profile{{leaves: distinctWords(v)}}
		}
	}
	return p
}

// leavesOf returns each scalar in v with the keys that lead to it, sorted and without duplicates.
func leavesOf(v any) (leaves []string) {
	var collect func(prefix string, v any)
	collect = func(prefix string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for key, e := range v {
				collect(prefix+key+"\x00", e)
			}
		case []any:
			for _, e := range v {
				collect(prefix, e)
			}
		default:
			if !isEmpty(v) {
				leaves = append(leaves, prefix+scalarKey(v))
			}
		}
	}
	collect("", v)
	slices.Sort(leaves)
	return slices.Compact(leaves)
}

func distinctWords(text string) []string {
	words := strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	slices.Sort(words)
	return slices.Compact(words)
}

func (p profile) distinctWords() []string {
	var all []string
	for _, f := range p {
		all = append(all, f.leaves...)
	}
	return distinctWords(strings.Join(all, " "))
}

func (p profile) listFeatures() (all []feature) {
	for _, f := range p {
		for _, leaf := range f.leaves {
			all = append(all, feature{f.name, leaf})
		}
	}
	return all
}

// profileSimilarity returns the weighted share of fields in which two list elements agree, from 0 to 1. A name field counts
// for more than all other fields: elements with equal names are paired, and elements with different names rarely are.
func profileSimilarity(a, b profile) float64 {
	var agreed, total, named float64
	for len(a) > 0 || len(b) > 0 {
		var f profileField
		var share float64
		switch {
		case len(b) == 0 || len(a) > 0 && a[0].name < b[0].name:
			f, a = a[0], a[1:]
		case len(a) == 0 || b[0].name < a[0].name:
			f, b = b[0], b[1:]
		default:
			other := a[0].leaves
			f, a, b = b[0], a[1:], b[1:]
			share = overlapRatio(other, f.leaves)
			if f.role == roleName && f.leaves != nil && other != nil {
				named += 2*share - 1
			}
		}
		weight := 1.0
		if f.role != roleNone {
			weight = identityBoost
		}
		if f.leaves != nil {
			agreed, total = agreed+weight*share, total+weight
		}
	}
	switch {
	case total == 0:
		return 0
	case named > 0:
		return 0.5 + agreed/total/2
	case named < 0:
		return agreed / total / 2
	}
	return agreed / total
}

// overlapRatio returns how much two sorted sets overlap, from 0 if they are disjoint to 1 if they are equal.
func overlapRatio(a, b []string) float64 {
	size, shared := len(a)+len(b), 0
	for len(a) > 0 && len(b) > 0 {
		order := strings.Compare(a[0], b[0])
		if order == 0 {
			shared++
		}
		if order <= 0 {
			a = a[1:]
		}
		if order >= 0 {
			b = b[1:]
		}
	}
	return float64(2*shared) / float64(max(1, size))
}
