// Package statemove decides what the moved setting does to a stack's state (docs/guides/move-resources.md).
//
// Each stack writes only its own state, by applying a plan that starts from an edited copy of that state. A destination stack
// adds the moving objects. A source stack plans without them, but keeps them until it has seen them in the destination's
// state. So no order of applies, and no crash, leaves an object in neither state.
package statemove

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// objectsMax is the maximum number of objects that one plan can move.
const objectsMax = 5000

// A transfer is one moving object that is still in the source's state. copied is true if the destination's
// state already has it too.
type transfer struct {
	entry  Entry
	object object
	to     Address
	copied bool
}

// A place is an address in a state.
type place struct {
	Side
	address string
}

// A Resolution is the effect that the moved entries have on one stack's state.
type Resolution struct {
	Moves      []api.StateMove
	Unfinished []Entry // the moved entry that causes each element of Moves

	key       string
	stacks    Stacks
	own       *State
	transfers []transfer
	claims    map[place]Entry
}

// Resolve compares the declared moved entries that name a stack with the states, to find the objects that still have to move.
// A new entry that matches no object in either state is an error, unless mayBeAbsent is true.
func Resolve(key string, entries []Entry, stacks Stacks, mayBeAbsent bool) (*Resolution, error) {
	own, err := stacks.ReadState(Side{Key: key})
	if err != nil {
		return nil, err
	}
	r := &Resolution{key: key, stacks: stacks, own: own, claims: map[place]Entry{}}
	for _, e := range entries {
		if err := r.addEntry(e, mayBeAbsent || !e.MayBeMisspelt()); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// LooksFinished reports whether the move seems complete, so that the destination stack, whose state is own, can plan
// without reading the source's state. If objects are left in the source after all, the destination's plan creates
// them: see [Entry.IsCreatedBy].
func (e Entry) LooksFinished(key string, own *State) bool {
	return e.Settled && !e.Gone && e.Destination == key && own.Has(e.To)
}

func (r *Resolution) addEntry(e Entry, mayBeAbsent bool) error {
	from, to := e.Sides()
	source, err := r.readSource(e, from)
	if err != nil {
		return err
	}
	hasWork := source.Has(e.From) || e.Gone && !e.Settled && source.hasOutputs()
	if !hasWork && mayBeAbsent {
		return nil
	}

	destination, err := e.readState(r.stacks, to)
	switch {
	case err != nil:
		return err
	case hasWork:
		return r.addMove(e, source, destination)
	case !destination.Has(e.To):
		return absentError(e)
	}
	return nil
}

// readSource reads the entry's source state. It returns an empty state if the entry can take nothing from that source.
func (r *Resolution) readSource(e Entry, from Side) (*State, error) {
	// The source stack's settings no longer exist, so nobody can approve taking a part of its state.
	if e.Gone && e.From != "" {
		return &State{}, nil
	}
	if e.Settled && e.Destination == r.key && r.stacks.FindDeclaration(r.key, e.To) == Absent {
		return &State{}, nil
	}
	source, err := e.readState(r.stacks, from)
	if err != nil && e.Gone && e.Settled && r.own.Has("") { // the former state's bucket may have been deleted since the move
		return &State{}, nil
	}
	return source, err
}

// findTarget returns an object's address in the destination stack, whose moved blocks may have renamed the object
// since the entry was added.
func (r *Resolution) findTarget(e Entry, o object, destination *State) string {
	address := NewAddress(e.Move(), o.name)
	if _, arrived := destination.byName[address]; arrived || !e.Settled && e.From != "" {
		return address
	}
	return r.stacks.FindRenamed(e.Destination, address)
}

// isOutdated reports whether an older entry no longer applies to an object, because the source declares the object again or
// the destination no longer declares it.
func (r *Resolution) isOutdated(e Entry, from, to string) bool {
	if !e.Settled || e.Gone {
		return false
	}
	return r.stacks.FindDeclaration(e.Source, from) == Present || r.stacks.FindDeclaration(e.Destination, to) == Absent
}

func absentError(e Entry) error {
	const hint = "correct or remove the entry, or list it only under the instances that need it"
	if e.Source == e.Destination {
		return e.Errorf("the entry names its own stack, but no former state with %s was found", cmp.Or(e.From, "objects")).
			WithHint("put the entry in the destination's directory, and name the source; after a new workspace or instance name, that is the former key, as in DIRECTORY:NAME")
	}
	if e.Gone {
		return e.Errorf("%s is not a stack, and no state with %s was found for it", e.Source, cmp.Or(e.From, "objects")).
			WithHint(hint + "; if this branch lacks that stack, restore its directory with only the backend until the move is applied")
	}
	return e.Errorf("neither the state of %s nor that of %s has %s", e.Source, e.Destination, cmp.Or(e.From, "any object")).WithHint(hint)
}

func (r *Resolution) addMove(e Entry, source, destination *State) error {
	from, into := e.Sides()
	if e.Gone && source.isSame(destination) {
		return e.Errorf("%s already has %s, or a copy of it", e.Destination, from).WithHint("remove the entry")
	}
	if source.isSame(destination) {
		return e.Errorf("%s and %s have the same state", e.Source, e.Destination).
			WithHint("give each stack its own state, in its files or its .assize.yaml; within one state, use a moved block")
	}

	m := e.Move()
	m.Copied = true
	for _, o := range source.find(e.From) {
		to, valid := ParseAddress(r.findTarget(e, o, destination))
		there, copied := destination.byName[to.String()]
		occupied := copied && !isSameObject(o.attributes(), there.attributes())
		switch {
		case occupied && e.Settled, r.isOutdated(e, o.name, NewAddress(m, o.name)):
			continue
		case !valid:
			return e.Errorf("%s has several instances, but %s is one", e.From, e.To).WithHint("add an entry for each instance")
		case o.instance["deposed"] != nil || o.instance["status"] == "tainted":
			return e.Errorf("%s is tainted or has a deposed object", o.name).WithHint("apply %s before the move", e.Source)
		case occupied:
			return e.Errorf("%s already has another object at %s", e.Destination, to).
				WithHint("%s has the original; if %s has a duplicate, destroy that first by applying it without the resource and the entry; otherwise choose another address with to", from, e.Destination)
		case len(r.transfers) == objectsMax:
			return e.Errorf("a plan can move at most %d objects", objectsMax).WithHint("split the change")
		}
		for _, claim := range []place{{from, o.name}, {into, to.String()}} {
			if other, taken := r.claims[claim]; taken {
				return e.Errorf("%s also moves %s of %s", other.Position, claim.address, claim.Key).WithHint("remove one of the entries")
			}
			r.claims[claim] = e
		}
		r.transfers = append(r.transfers, transfer{e, o, to, copied})
		m.Objects, m.Addresses, m.Copied = m.Objects+1, append(m.Addresses, o.name), m.Copied && copied
	}
	// A move without objects is recorded too, because a former state may have only outputs left to clear.
	if m.Objects > 0 || !source.Has(e.From) {
		r.Moves, r.Unfinished = append(r.Moves, m), append(r.Unfinished, e)
	}
	return nil
}

// CheckProviders refuses to move an object into a stack whose lock file lacks the object's provider.
func (r *Resolution) CheckProviders(locked []string) error {
	for _, t := range r.transfers {
		if p := t.object.provider(); t.entry.Destination == r.key && !slices.Contains(locked, p) && !strings.HasPrefix(p, "terraform.io/builtin/") {
			return t.entry.Errorf("%s needs the provider %s, which %s does not use", t.object.name, p, r.key).
				WithHint("declare the resource there, and give both stacks the same tool and provider source")
		}
	}
	return nil
}

// StagedState returns the stack's state as it will be after the moves.
func (r *Resolution) StagedState() []byte {
	objects := slices.DeleteFunc(slices.Clone(r.own.objects), func(o object) bool {
		if o.isManaged() {
			return Leaves(r.claims[place{Side{Key: r.key}, o.name}].Move(), r.key)
		}
		// Drop the data sources of a module that moves out, because their provider's configuration may
		// have left with the module.
		return slices.ContainsFunc(r.Moves, func(m api.StateMove) bool { return Leaves(m, r.key) && covers(m.From, o.Module) })
	})
	for _, t := range r.transfers {
		if t.entry.Destination == r.key && !t.copied {
			objects = append(objects, t.object.movedTo(t.to))
		}
	}
	return r.own.encode(objects)
}

// Retain puts the outgoing objects that their destination does not have yet back into the state from which an apply starts.
func (r *Resolution) Retain(planned []byte) ([]byte, error) {
	if !Retains(r.Moves, r.key) {
		return planned, nil
	}
	s, err := ParseState(planned)
	if err != nil {
		return nil, err
	}
	for _, t := range r.transfers {
		if Leaves(t.entry.Move(), r.key) && !t.copied {
			s.objects = append(s.objects, t.object)
		}
	}
	return s.encode(s.objects), nil
}

// Premises returns a digest for each fact about another stack's state that a plan relies on. A destination relies
// on the record of each object that it copies from the source. A source relies on the destination having each
// object that the source drops.
func (r *Resolution) Premises() (digests []string) {
	for _, t := range r.transfers {
		if copies := t.entry.Destination == r.key; copies != t.copied {
			fact, _ := json.Marshal([]any{t.entry.Source, t.entry.Destination, t.object.name, t.to, t.object.attributes()})
			digests = append(digests, fmt.Sprintf("%x", sha256.Sum256(fact)))
		}
	}
	slices.Sort(digests)
	return digests
}

// Explain adds the position of the first moved entry with moving objects to an error from the tool's plan.
func (r *Resolution) Explain(err error) error {
	if len(r.transfers) == 0 {
		return err
	}
	return fmt.Errorf("%w (with the move at %s)", err, r.transfers[0].entry.Position)
}
