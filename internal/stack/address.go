package stack

import (
	"slices"
	"sort"
	"strings"
	"unicode"
)

// Wildcard stands for an unknown part of a state's ID in a pattern.
const Wildcard = "\x00"

// WorkspaceWildcard stands for an unknown part of a workspace name, which has no slash.
const WorkspaceWildcard = "\x02"

// A PartialRead is a state read whose address is not completely known.
type PartialRead struct {
	Patterns []State // it reads a state that matches one of them; nil if the backend is unknown
	Fallback []State // the patterns if variable defaults are overridden
	Block    string  // the position and name of the data source that reads the state
	Through  string  // the module that contains the data source; "" for the stack itself
}

// A NamedRead is one instance of a data source that reads a state.
type NamedRead struct {
	Name     string  // the name of the block, without its module
	Patterns []State // the state, or patterns for it; nil if the backend is unknown
}

// LikelyReads reports whether a read of one of the patterns is likely to get one of the states, which may be patterns
// too. It is the test behind a probable edge.
func LikelyReads(patterns, states []State) bool {
	return anyPair(addressesOf(patterns...), addressesOf(states...), likelyMatch)
}

// States returns the stack's state, and the patterns for the other states that it may use.
func (s Stack) States() []State { return append([]State{s.State}, s.StatePatterns...) }

// An address is a state or pattern, split so that a wildcard in the bucket cannot
// match part of the key.
type address struct {
	backend   string
	container []pattern // such as the bucket, or the host and organization
	name      pattern
	text      string // name as text, which keeps Wildcard and WorkspaceWildcard apart
}

// containerParts is the number of leading segments of an ID that are not its name.
var containerParts = map[string]int{"s3": 1, "gcs": 1, "azurerm": 2, "remote": 2, "pg": 2}

func addressesOf(states ...State) (all []address) {
	for _, s := range states {
		if s == (State{}) {
			continue
		}
		id := s.canonical().ID
		if s.Type == "local" && !strings.HasPrefix(id, Wildcard) {
			id = "./" + id // the prefix lets the pattern */net match the directory net at the root
		}
		parts := strings.SplitN(id, "/", containerParts[s.Type]+1)
		a := address{backend: s.Type, name: newPattern(parts[len(parts)-1]), text: parts[len(parts)-1]}
		for _, part := range parts[:len(parts)-1] {
			a.container = append(a.container, newPattern(part))
		}
		all = append(all, a)
	}
	return all
}

func (s Stack) stateAddresses() []address { return addressesOf(s.States()...) }

// canonical returns the form in which states are compared. HCP Terraform ignores
// the case of names.
func (s State) canonical() State {
	if s.Type == "remote" {
		s.ID = strings.ToLower(s.ID)
	}
	return s
}

// A pattern is the known parts of a string, with a wildcard between each two.
type pattern []string

func newPattern(text string) pattern {
	return strings.Split(strings.ReplaceAll(text, WorkspaceWildcard, Wildcard), Wildcard)
}

func (p pattern) isExact() bool { return len(p) == 1 }

// overlaps reports whether some string matches both patterns.
func (p pattern) overlaps(q pattern) bool {
	if p.isExact() {
		p, q = q, p
	}
	first, last := p[0], p[len(p)-1]
	if p.isExact() {
		return first == q[0]
	}
	if !q.isExact() {
		end := q[len(q)-1]
		return (strings.HasPrefix(first, q[0]) || strings.HasPrefix(q[0], first)) && (strings.HasSuffix(last, end) || strings.HasSuffix(end, last))
	}
	rest, ok := strings.CutSuffix(q[0], last)
	if ok {
		rest, ok = strings.CutPrefix(rest, first)
	}
	for i := 1; ok && i < len(p)-1; i++ {
		_, rest, ok = strings.Cut(rest, p[i])
	}
	return ok
}

// genericWords are common in the names of unrelated states, so they cannot tell one state from another.
var genericWords = []string{"terraform", "tofu", "tfstate", "tf", "state", "states", "default", "env", "d"}

// distinctiveWords returns the known words that can tell one state from another.
func (p pattern) distinctiveWords() []string {
	words := strings.FieldsFunc(strings.Join(p, " "), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	return slices.DeleteFunc(words, func(word string) bool { return slices.Contains(genericWords, word) })
}

// compatibleAddresses reports whether two addresses can name the same state.
func compatibleAddresses(a, b *address) bool {
	return a.name.overlaps(b.name) && a.backend == b.backend && slices.EqualFunc(a.container, b.container, pattern.overlaps) &&
		(!a.anyWorkspace() && !b.anyWorkspace() || textsIntersect(a.text, b.text))
}

func (a address) anyWorkspace() bool { return strings.Contains(a.text, WorkspaceWildcard) }

// keyLengthMax is the key length limit of S3 and GCS. Longer names are compared only by their ends.
const keyLengthMax = 1024

// textsIntersect reports whether some string matches both texts. Unlike [pattern.overlaps],
// it knows that a workspace has no slash, and takes quadratic time.
func textsIntersect(p, q string) bool {
	if len(p) > keyLengthMax || len(q) > keyLengthMax {
		return true
	}
	wild := func(c byte) bool { return c == Wildcard[0] || c == WorkspaceWildcard[0] }
	covers := func(w, c byte) bool { return w == Wildcard[0] || w == WorkspaceWildcard[0] && c != '/' }
	// row[j] says whether some string matches both of the prefixes p[:i] and q[:j].
	row := make([]bool, len(q)+1)
	row[0] = true
	for i := 0; ; i++ {
		for j := range len(q) {
			row[j+1] = row[j+1] || row[j] && (wild(q[j]) || i < len(p) && covers(p[i], q[j]))
		}
		if i == len(p) {
			return row[len(q)]
		}
		next := make([]bool, len(q)+1)
		for j, reached := range row {
			next[j] = next[j] || reached && (wild(p[i]) || j < len(q) && covers(q[j], p[i]))
			if reached && j < len(q) && p[i] == q[j] {
				next[j+1] = true
			}
		}
		row = next
	}
}

// likelyMatch reports whether two addresses are compatible because of their known
// parts, and not merely because too little is known.
func likelyMatch(a, b *address) bool {
	if !compatibleAddresses(a, b) {
		return false
	}
	if a.name.isExact() && b.name.isExact() {
		return true
	}
	few, many := a.name.distinctiveWords(), b.name.distinctiveWords()
	if len(few) > len(many) {
		few, many = many, few
	}
	if a.name.isExact() || b.name.isExact() {
		return len(few) > 0
	}
	return len(few) > 0 && !slices.ContainsFunc(few, func(word string) bool { return !slices.Contains(many, word) })
}

func anyPair(as, bs []address, match func(a, b *address) bool) bool {
	for i := range as {
		for j := range bs {
			if match(&as[i], &bs[j]) {
				return true
			}
		}
	}
	return false
}

// An addressIndex finds the stacks that are likely to own an address.
type addressIndex struct {
	exact   []ownedAddress // sorted by tail, so that names with a common suffix are adjacent
	inexact []ownedAddress
	vague   []address // states whose name is wholly unknown
}

type ownedAddress struct {
	address
	stack int
	tail  string
}

// reversedSuffix returns the known text at the end of a pattern, reversed.
func (p pattern) reversedSuffix() string {
	suffix := []byte(p[len(p)-1])
	slices.Reverse(suffix)
	return string(suffix)
}

func indexAddresses(stacks []Stack) (x addressIndex) {
	for i, s := range stacks {
		for _, a := range s.stateAddresses() {
			switch owned := (ownedAddress{a, i, a.name.reversedSuffix()}); {
			case a.name.isExact():
				x.exact = append(x.exact, owned)
			case len(a.name.distinctiveWords()) > 0:
				x.inexact = append(x.inexact, owned)
			default:
				x.vague = append(x.vague, a)
			}
		}
	}
	slices.SortFunc(x.exact, func(a, b ownedAddress) int { return strings.Compare(a.tail, b.tail) })
	return x
}

// findOwners returns the matching stacks, sorted.
func (x addressIndex) findOwners(patterns []address) (found []int) {
	for _, p := range patterns {
		if !p.name.isExact() && len(p.name.distinctiveWords()) == 0 {
			continue
		}
		tail := p.name.reversedSuffix()
		exact := x.exact[sort.Search(len(x.exact), func(i int) bool { return x.exact[i].tail >= tail }):]
		exact = exact[:sort.Search(len(exact), func(i int) bool { return !strings.HasPrefix(exact[i].tail, tail) })]
		for _, candidates := range [][]ownedAddress{exact, x.inexact} {
			for i := range candidates {
				if likelyMatch(&p, &candidates[i].address) {
					found = append(found, candidates[i].stack)
				}
			}
		}
	}
	return sortedSet(found)
}
