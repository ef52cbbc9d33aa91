package statemove

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A counterpart is a state and address at which an object may be, or may have been, according to the moved entries.
type counterpart struct {
	place
	entry   Entry  // the last of the moved entries that lead to this counterpart
	via     Side   // the state at the other end of that moved entry
	named   string // the address that the moved entry names in the counterpart's state
	dropped bool   // one of the entries that lead to this counterpart is not in the work tree
}

// listCounterparts returns the places in other states that the moved entries connect to start. It follows entries in both
// directions, because an object may have moved on or moved back.
func listCounterparts(start place, entries []Entry) []counterpart {
	found, followed := []counterpart{{place: start}}, map[int]bool{}
	for next := 0; next < len(found); next++ {
		at := found[next]
		for i, e := range entries {
			c := counterpart{entry: e, via: at.Side, dropped: at.dropped || e.Dropped}
			switch source, destination := e.Sides(); {
			case at.Side == source && covers(e.From, at.address):
				c.place, c.named = place{destination, e.To + strings.TrimPrefix(at.address, e.From)}, e.To
			case at.Side == destination && covers(e.To, at.address):
				c.place, c.named = place{source, e.From + strings.TrimPrefix(at.address, e.To)}, e.From
			default:
				continue
			}
			if !followed[i] && !slices.ContainsFunc(found, func(known counterpart) bool { return known.place == c.place }) {
				found, followed[i] = append(found, c), true
			}
		}
	}
	return slices.DeleteFunc(found, func(c counterpart) bool { return c.Side == start.Side })
}

// findDeclaration reports whether the counterpart's stack declares the object. If the entry names a whole resource or module,
// and the stack declares that, all its instances count as declared.
func (c counterpart) findDeclaration(stacks Stacks) Presence {
	if c.Former {
		return Absent
	}
	presence := stacks.FindDeclaration(c.Key, c.address)
	if presence == Possible && stacks.FindDeclaration(c.Key, c.named) == Present {
		return Present
	}
	return presence
}

// isDestinationOf reports whether a moved entry in the current settings moves an object directly from the state of own
// to the state of c.
func (c counterpart) isDestinationOf(own place) bool {
	source, destination := c.entry.Sides()
	return !c.dropped && source == own.Side && destination == c.Side
}

// findObject looks for the object in the counterpart's state.
func (c counterpart) findObject(stacks Stacks) (_ object, found bool, _ error) {
	if _, destination := c.entry.Sides(); c.entry.Applied {
		return object{}, c.Side == destination, nil
	}
	state, err := c.entry.readState(stacks, c.Side)
	if err != nil {
		return object{}, false, err
	}
	objects := state.find(c.address)
	if len(objects) == 0 && !c.Former {
		objects = state.find(stacks.FindRenamed(c.Key, c.address))
	}
	if len(objects) == 0 {
		return object{}, false, nil
	}
	return objects[0], true, nil
}

// CheckTurnover refuses a plan that destroys or creates an object which a moved entry names or once named, while the
// object is in one stack's state but only in another stack's configuration. A plan that carries out the move neither
// destroys nor creates the object.
func CheckTurnover(key string, p *plan.Plan, entries []Entry, stacks Stacks) error {
	changes := currentChanges(p)
	for _, address := range slices.Sorted(maps.Keys(changes)) {
		change, own := changes[address], place{Side{Key: key}, address}
		if change.Action != plan.Create && !change.Has("delete") {
			continue
		}
		for _, other := range listCounterparts(own, slices.Concat(entries, respell(own, change, entries, stacks))) {
			var err error
			if change.Action == plan.Create {
				err = checkCreate(own, other, stacks)
			} else {
				err = checkDestroy(own, other, stacks, change, p.Flags.Destroy)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func checkCreate(own place, other counterpart, stacks Stacks) error {
	if other.findDeclaration(stacks) == Present {
		return nil
	}
	// The entry moves a whole former state at once, so the move is complete if the succeeding state has any object.
	if other.Former && other.named == "" {
		if successor, err := other.entry.readState(stacks, other.via); err != nil || successor.Has("") {
			return err
		}
	}
	if _, held, err := other.findObject(stacks); err != nil || !held {
		return err
	}
	holder := other.Side.String()
	// The message avoids calling the state "former", because on an outdated branch the unused state is in fact the newer
	// state.
	if other.Former {
		holder = "a state of " + other.Key + " that this branch does not use"
	}
	return problem.New(api.Conflict, "the plan would create %s again, which is in %s (%s)", own.address, holder, other.entry.Position).
		WithHint("%s", other.suggestMove(other.place, own))
}

func checkDestroy(own place, other counterpart, stacks Stacks, change *plan.Change, destroysAll bool) error {
	presence := other.findDeclaration(stacks)
	// If the work tree has the moved entries, the destroy is allowed even if the other stack's block has unknown instances,
	// because that block may declare only the instances that have moved.
	if presence == Absent || presence == Possible && !other.dropped {
		return nil
	}
	there, occupied, err := other.findObject(stacks)
	if err != nil {
		return err
	}
	before, _ := change.Before.(map[string]any)
	declaredHere := change.Has("create") || destroysAll && stacks.FindDeclaration(own.Key, own.address) != Absent
	if !isSameObject(before, there.attributes()) && (occupied || declaredHere) {
		if declaredHere || !other.isDestinationOf(own) {
			return nil
		}
		return problem.New(api.Conflict, "the plan would destroy %s, which %s gives to %s, but that stack already has another object", own.address, other.entry.Position, other.Key).
			WithHint("if %s has a duplicate, destroy that first by applying it without the resource and the entry; to destroy the object of %s, remove the entry", other.Key, own.Key)
	}

	verb, hint := "has", other.suggestMove(own, other.place)
	if presence == Possible {
		verb, hint = "may have", hint+"; to destroy it, restore the entry"
	}
	return problem.New(api.Conflict, "the plan would destroy %s, which the configuration of %s %s (%s)", own.address, other.Key, verb, other.entry.Position).
		WithHint("%s", hint)
}

// suggestMove returns the instruction for moving an object from the state that has it (from) to the stack that declares it
// (to). The counterpart is either from or to.
func (c counterpart) suggestMove(from, to place) string {
	const behind = "if this branch is behind, merge or rebase; to move the object, "
	e := c.entry
	switch source, destination := e.Sides(); {
	case source == from.Side && destination == to.Side && !e.Dropped && !e.Gone:
		return "plan " + from.Key + " and " + to.Key + " again, together"
	case source == from.Side && e.TakesFormerState() && !e.Dropped:
		return "move the whole state to " + e.Destination + " first, and this object in a later change"
	case source == from.Side && destination == to.Side:
		from.address, to.address = e.From, e.To
	case source == to.Side && e.From == "" && !from.Former:
		// The stack that took the whole state may also have objects that stay, so each returning object needs its own entry.
		return behind + describeEntries(to.Key, []string{formatEntry(from, to)}) + ", with an entry for each object that returns"
	case source == to.Side && destination == from.Side:
		from.address, to.address = e.To, e.From
	}

	step := describeEntries(to.Key, []string{formatEntry(from, to)})
	if from.address == "" {
		step = SuggestRename(from.Key, to.Key)
	} else if from.Former {
		step = "give " + from.Key + " that state again, if only with a backend, and " + step
	}
	return behind + step
}
