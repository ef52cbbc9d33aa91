package stack

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// A looseRead is a read that no stack's state equals exactly.
type looseRead struct {
	from     int
	patterns []address
	fallback []State
	state    State  // if the address is completely known
	block    string // position and name of the data source, if the address is only partly known
	through  string
}

// A guess is a candidate for a probable edge.
type guess struct {
	looseRead
	to int
}

// addProbable adds an edge for each loose read that matches one stack
// (docs/concepts/stacks.md#probable-edges).
func (b *builder) addProbable() {
	if len(b.loose) == 0 && !slices.ContainsFunc(b.stacks, func(s Stack) bool { return s.OtherReads != nil }) {
		return
	}
	index := indexAddresses(b.stacks)
	defer b.addOtherReads(index) // once all edges are known
	var guesses []guess
	for i, r := range b.loose {
		owners := b.narrowToWorkspace(r.patterns, index.findOwners(r.patterns))
		to := b.chooseProducer(r.from, owners)
		switch {
		case len(owners) == 0 && r.fallback != nil:
			// A match of the fallback patterns is too weak for an edge, but a change to the matched stack must still
			// affect the reader.
			b.loose[i].patterns = append(r.patterns, addressesOf(r.fallback...)...)
			owners = index.findOwners(b.loose[i].patterns)
			if to = b.chooseProducer(r.from, owners); to != none && to != r.from && !slices.Contains(b.ignoredStacks(r.from), to) {
				b.possible[to] = append(b.possible[to], r.from)
			}
			b.warnUnresolved(b.loose[i], owners, index)
		case to == none:
			b.warnUnresolved(r, owners, index)
		case to != r.from && !b.hasEdge(r.from, to) && !slices.Contains(b.ignoredStacks(r.from), to):
			guesses = append(guesses, guess{r, to})
			b.needs[r.from] = append(b.needs[r.from], need{to, api.ReadsState, true})
		}
	}
	// Only an edge inside a strongly connected component can close a cycle. Those
	// are taken out and added back one by one.
	knots, _ := b.findComponents()
	inKnot := func(from, to int) bool { return knots[from] != none && knots[from] == knots[to] }
	for i := range b.needs {
		b.needs[i] = slices.DeleteFunc(b.needs[i], func(n need) bool { return n.probable && inKnot(i, n.to) })
	}
	for _, g := range guesses {
		if inKnot(g.from, g.to) {
			if transitiveClosure(len(b.keys), []int{g.to}, b.directDependencies)[g.from] {
				b.unordered[g.to] = append(b.unordered[g.to], g.from)
				b.possible[g.to] = append(b.possible[g.to], g.from)
				b.addWarning(droppedEdge, g.from, "%s probably reads the state of %s, but that order would close a cycle; %s", b.keys[g.from], b.keys[g.to], droppedEdge.fix)
				continue
			}
			b.needs[g.from] = append(b.needs[g.from], need{g.to, api.ReadsState, true})
		}
		b.edges = append(b.edges, api.Edge{From: b.keys[g.from], To: b.keys[g.to], Kind: api.ReadsState,
			Inferred: true, Probable: true, State: g.state.toRef(), Through: g.through})
	}
}

// addOtherReads makes a change to a stack also affect the stacks that would read its state if a variable had another
// value. It adds no edge: the stacks are ordered only if the reader declares the dependency.
func (b *builder) addOtherReads(index addressIndex) {
	for from, s := range b.stacks {
		for _, r := range s.OtherReads {
			patterns := addressesOf(r.Patterns...)
			owners := index.findOwners(patterns)
			if len(owners) == 0 { // the known parts are too generic for the index
				for i := range b.stacks {
					if anyPair(patterns, b.stacks[i].stateAddresses(), compatibleAddresses) {
						owners = append(owners, i)
					}
				}
			}
			declared := slices.ContainsFunc(b.needs[from], func(n need) bool { return n.kind == api.DependsOn && slices.Contains(owners, n.to) })
			owners = slices.DeleteFunc(owners, func(to int) bool {
				return to == from || b.hasEdge(from, to) || slices.Contains(b.ignoredStacks(from), to)
			})
			if declared || len(owners) == 0 {
				continue
			}
			for _, to := range owners {
				b.possible[to] = append(b.possible[to], from)
			}
			b.addWarning(UnknownState, from, "%s: a variable that is set outside the repository may select the state of %s; %s",
				r.Block, Abbreviate(b.nodeNames(owners), 3), UnknownState.fix)
			b.warnings[len(b.warnings)-1].patterns = patterns
		}
	}
}

// narrowToWorkspace chooses among stacks with nested workspace prefixes. A read of
// net/*/state could reach into net/cluster, but means a workspace of net.
func (g Graph) narrowToWorkspace(read []address, owners []int) []int {
	if len(owners) < 2 {
		return owners
	}
	oneSegment := slices.Clone(read)
	for i := range oneSegment {
		oneSegment[i].text = strings.ReplaceAll(oneSegment[i].text, Wildcard, WorkspaceWildcard)
	}
	var narrowed []int
	for _, i := range owners {
		own := g.stacks[i].stateAddresses()
		if anyPair(read, own, func(r, a *address) bool { return !a.anyWorkspace() && likelyMatch(r, a) }) {
			return owners
		}
		if anyPair(oneSegment, own, likelyMatch) {
			narrowed = append(narrowed, i)
		}
	}
	if len(narrowed) == 0 {
		return owners
	}
	return narrowed
}

func (g Graph) hasEdge(from, to int) bool {
	return slices.ContainsFunc(g.needs[from], func(n need) bool { return n.to == to })
}

// chooseProducer returns the one stack that a read means, or none. Among the instances of
// one directory, that is the one with the reader's name.
func (g Graph) chooseProducer(from int, owners []int) int {
	if len(owners) == 0 {
		return none
	}
	reader, first := g.stacks[from].Key, g.stacks[owners[0]].Key
	if slices.ContainsFunc(owners, func(i int) bool { return g.stacks[i].Key.Path != first.Path }) {
		return none
	}
	namesake, hasNamesake := g.byKey[Key{Path: first.Path, Instance: reader.Instance}.String()]
	if hasNamesake && slices.Contains(owners, namesake) {
		return namesake
	}
	// If app has dev and prod but net only has dev, app:prod hardly reads net:dev.
	_, hasSibling := g.Stack(Key{Path: reader.Path, Instance: first.Instance})
	if len(owners) > 1 || hasSibling && !hasNamesake {
		return none
	}
	return owners[0]
}

// warnUnresolved reports a read without an edge, unless the stack's settings name
// a stack that it may mean.
func (b *builder) warnUnresolved(r looseRead, owners []int, index addressIndex) {
	named := b.ignoredStacks(r.from)
	for _, n := range b.needs[r.from] {
		if n.kind == api.DependsOn && n.to < len(b.stacks) {
			named = append(named, n.to)
		}
	}
	if slices.ContainsFunc(named, func(i int) bool {
		return r.patterns == nil || anyPair(r.patterns, b.stacks[i].stateAddresses(), compatibleAddresses)
	}) {
		return
	}
	subject, problem := r.block, "cannot determine which state it reads"
	if r.block == "" {
		if len(owners) == 0 && !anyPair(r.patterns, index.vague, compatibleAddresses) {
			return // a state of another repository
		}
		subject, problem = b.keys[r.from], fmt.Sprintf("cannot determine which stack owns the state %s %s", r.state.Type, r.state.ID)
	}
	if len(owners) > 0 {
		problem += " (candidates: " + Abbreviate(b.nodeNames(owners), 3) + ")"
	}
	b.addWarning(UnknownState, r.from, "%s: %s; %s", subject, problem, UnknownState.fix)
	b.warnings[len(b.warnings)-1].patterns = r.patterns
}

// HasLooseReads reports whether any read lacks an exact owner. Only then can a
// state's former address matter to [Affected].
func (g Graph) HasLooseReads() bool { return len(g.loose) > 0 }

// includeOrphanedReaders brings in the readers of states that moved or whose stack was deleted.
func (s *search) includeOrphanedReaders(former []Stack) (warnings []Warning) {
	former = slices.DeleteFunc(slices.Clone(former), func(was Stack) bool {
		now, ok := s.g.Stack(was.Key)
		return ok && now.State.Address() == was.State.Address() && slices.Equal(now.StatePatterns, was.StatePatterns)
	})
	index := indexAddresses(former)
	for _, r := range s.g.loose {
		owners, reader := index.findOwners(r.patterns), s.g.stacks[r.from].Key
		for _, i := range owners {
			key := former[i].Key
			namesake := Key{Path: key.Path, Instance: reader.Instance}
			if key != namesake && slices.ContainsFunc(owners, func(j int) bool { return former[j].Key == namesake }) {
				continue
			}
			if now, _ := s.g.Stack(key); key == reader || anyPair(r.patterns, now.stateAddresses(), likelyMatch) {
				continue
			}
			s.include(r.from, api.ReasonReadsState, key.String())
			warnings = append(warnings, Warning{Cause: movedState, Dir: reader.Path,
				Text: fmt.Sprintf("%s still reads the former state of %s; update the data source", reader, key)})
		}
	}
	return warnings
}
