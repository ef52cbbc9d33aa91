package stack

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// A looseRead is a read of a remote state whose address equals no stack's state exactly.
type looseRead struct {
	from     int
	patterns []address
	fallback []State
	state    State  // the state that is read, if its address is completely known
	block    string // position and name of the data source, if the address is only partly known
	through  string
}

// A guess pairs a remote state read with the stack that probably owns the state. It may become a dependency edge.
type guess struct {
	looseRead
	to int
}

// addProbable adds a probable dependency edge for each remote state read that has no exact owner but matches one stack
// (docs/concepts/stacks.md#probable-edges).
func (b *builder) addProbable() {
	if len(b.loose) == 0 && !slices.ContainsFunc(b.stacks, func(s Stack) bool { return s.OtherReads != nil }) {
		return
	}
	index := indexAddresses(b.stacks)
	defer b.addOtherReads(index) // deferred, because it needs all edges to be known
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
			// The index finds nothing if the known parts of the address are too generic, so compare with every stack.
			if len(owners) == 0 {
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

// chooseProducer returns the one stack among owners whose state the stack from reads, or none. Among the instances of
// one directory, it chooses the instance that has the reader's instance name.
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
	// If app has the instances dev and prod but net has only dev, app:prod is unlikely to read net:dev.
	_, hasSibling := g.Stack(Key{Path: reader.Path, Instance: first.Instance})
	if len(owners) > 1 || hasSibling && !hasNamesake {
		return none
	}
	return owners[0]
}

// warnUnresolved warns about a remote state read that got no dependency edge. It stays silent if the reader's settings
// declare or ignore a stack that may own the state.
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
			return // no stack matches, so the state belongs to another repository and needs no warning
		}
		subject, problem = b.keys[r.from], fmt.Sprintf("cannot determine which stack owns the state %s %s", r.state.Type, r.state.ID)
	}
	if len(owners) > 0 {
		problem += " (candidates: " + Abbreviate(b.nodeNames(owners), 3) + ")"
	}
	b.addWarning(UnknownState, r.from, "%s: %s; %s", subject, problem, UnknownState.fix)
	b.warnings[len(b.warnings)-1].patterns = r.patterns
}

// HasLooseReads reports whether any stack reads a remote state whose address equals no stack's state exactly. Only then
// can a state's former address matter to [Affected].
func (g Graph) HasLooseReads() bool { return len(g.loose) > 0 }

// includeOrphanedReaders marks as affected the stacks that read a state which has moved, or whose stack was deleted.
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
