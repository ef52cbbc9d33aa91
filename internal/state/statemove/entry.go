package statemove

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Entry is one item of the moved setting of a destination stack. It moves objects from the state of a source stack.
type Entry struct {
	Source      string `json:"source"`
	Destination string `json:"destination"`
	From        string `json:"from,omitempty"` // From and To are both empty if the whole state moves
	To          string `json:"to,omitempty"`
	Position    string `json:"position"`

	Gone    bool `json:"gone,omitempty"`    // the source is not a stack, or is the destination's former state
	Missing bool `json:"missing,omitempty"` // the destination is not a stack
	Dropped bool `json:"dropped,omitempty"` // the work tree does not have the entry, so it moves nothing
	Settled bool `json:"settled,omitempty"` // the entry is older than the change under review
	Existed bool `json:"existed,omitempty"` // the source declared From before the change, so Source and From are not misspelt
	Applied bool `json:"applied,omitempty"` // a server knows that the objects have arrived, so neither state is read
}

// EntryOf returns the moved entry from which a move results. position is the entry's place in its settings file.
func EntryOf(m api.StateMove, position string) Entry {
	return Entry{Source: m.Source, Destination: m.Destination, From: m.From, To: m.To, Position: position, Gone: m.Renamed}
}

// Move returns the entry as a move without objects.
func (e Entry) Move() api.StateMove {
	return api.StateMove{Source: e.Source, Destination: e.Destination, From: e.From, To: e.To, Renamed: e.Gone}
}

// Bare returns a copy of the moved entry with only its stacks and addresses, for comparisons.
func (e Entry) Bare() Entry { return EntryOf(e.Move(), "") }

// Errorf returns an error at the entry's position.
func (e Entry) Errorf(format string, args ...any) *problem.Error {
	return problem.New(api.Conflict, "%s: moved: %w", e.Position, fmt.Errorf(format, args...))
}

// Names reports whether a stack is the entry's source or destination.
func (e Entry) Names(key string) bool { return e.Source == key || e.Destination == key }

// Sides returns the source state and the destination state of the entry.
func (e Entry) Sides() (source, destination Side) {
	return Side{Key: e.Source, Former: e.Gone}, Side{Key: e.Destination, Former: e.Missing}
}

// TakesFormerState reports whether the entry moves all of a state that no stack uses any more.
func (e Entry) TakesFormerState() bool { return e.Gone && e.From == "" }

// MayBeMisspelt reports whether the entry is new and the source's earlier configuration does not confirm it. Only the states
// can then show whether the entry names a real object.
func (e Entry) MayBeMisspelt() bool { return !e.Settled && !e.Existed }

// Renamed returns the entry with the stack key former replaced by key, the stack that has succeeded it. An entry that moves a
// whole state stays as it is.
func (e Entry) Renamed(former, key string) Entry {
	switch {
	case e.From == "" || e.Names(key):
	case e.Source == former:
		e.Source, e.Gone = key, false
	case e.Destination == former:
		e.Destination, e.Missing = key, false
	}
	return e
}

// Select returns the entries that matter to a stack. declared has the entries of the work tree that name the stack. related
// has the further entries that [CheckTurnover] needs, such as dropped entries and other moves of the same objects.
func Select(key string, all []Entry) (declared, related []Entry) {
	var rest []Entry
	for _, e := range all {
		if e.Names(key) && !e.Dropped {
			declared = append(declared, e)
		} else if e.Names(key) {
			related = append(related, e)
		} else {
			rest = append(rest, e)
		}
	}

	for queue := slices.Concat(declared, related); len(queue) > 0; queue = queue[1:] {
		rest = slices.DeleteFunc(rest, func(e Entry) bool {
			continues := e.touches(queue[0].Source, queue[0].From) || e.touches(queue[0].Destination, queue[0].To)
			if continues {
				related, queue = append(related, e), append(queue, e)
			}
			return continues
		})
	}
	return declared, append(related, listCorrections(key, all)...)
}

// touches reports whether the entry can concern an object at or below an address of a stack.
func (e Entry) touches(key, address string) bool {
	overlaps := func(own string) bool { return covers(own, address) || covers(address, own) }
	return e.Source == key && overlaps(e.From) || e.Destination == key && overlaps(e.To)
}

// listCorrections guards against a moved entry in assize.yaml whose source stack is mistyped. For each such suspect entry
// whose destination may share an environment with the stack key, it returns a copy that has key as its source.
func listCorrections(key string, all []Entry) (corrected []Entry) {
	for _, e := range all {
		if e.MayBeMisspelt() && !e.Dropped && !e.Names(key) && newSite(key, "").mayShareEnvironment(newSite(e.Destination, "")) {
			e.Source, e.Gone, e.Dropped = key, false, true
			e.Position += " may name the wrong stack"
			corrected = append(corrected, e)
		}
	}
	return corrected
}

func instanceOf(key string) string {
	_, instance, _ := strings.Cut(key, ":")
	return instance
}
