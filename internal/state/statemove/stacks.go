package statemove

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/internal/support/problem"
)

// Stacks supplies the facts from which moves are decided. Reading them takes time and credentials,
// so the decisions ask only for those that they need.
type Stacks interface {
	ReadState(Side) (*State, error)
	// FindDeclaration looks for an address in a stack's configuration.
	FindDeclaration(key, address string) Presence
	// FindRenamed returns an address after the moved blocks of that configuration.
	FindRenamed(key, address string) string
}

// A Presence tells whether a configuration has an address.
type Presence int

const (
	Absent   Presence = iota
	Possible          // only a plan can tell, as with a computed for_each or a remote module
	Present
)

// A Side names one state of a move.
type Side struct {
	Key    string `json:"key"`
	Former bool   `json:"former,omitempty"` // no stack of the work tree uses the state, so it has no configuration
}

func (s Side) String() string {
	if s.Former {
		return "the former state of " + s.Key
	}
	return "the state of " + s.Key
}

// A Backend locates a state without its stack's files. It holds no credentials.
type Backend struct {
	Type      string            `json:"type,omitempty"`
	ID        string            `json:"id,omitempty"` // the state's address; "" if the files do not give it
	Workspace string            `json:"workspace,omitempty"`
	Settings  map[string]string `json:"settings,omitempty"` // nested ones as workspaces.name; "" for one that must be unset
	Unknown   bool              `json:"unknown,omitempty"`  // it has no ID, although objects were moved there
}

// Locations are the addresses that a server has found for a runner, which has no history.
type Locations struct {
	Sides []Location `json:"sides,omitempty"`
	Left  Backend    `json:"left,omitzero"` // the state that the change leaves behind, if any
}

// A Location has the possible addresses of one state, the likeliest first.
type Location struct {
	Side
	Backends []Backend `json:"backends,omitempty"`
}

// Find returns a backend without an ID for a state that is not listed.
func (l Locations) Find(side Side) []Backend {
	if i := slices.IndexFunc(l.Sides, func(known Location) bool { return known.Side == side }); i >= 0 {
		return l.Sides[i].Backends
	}
	return []Backend{{}}
}

// readState is [Stacks.ReadState] with the position of the entry that needs the state.
func (e Entry) readState(stacks Stacks, side Side) (*State, error) {
	state, err := stacks.ReadState(side)
	if err != nil {
		return nil, e.Errorf("cannot read %s: %w", side, err).
			WithHint("%s", cmp.Or(problem.Hint(err), "give each stack read access to the other's state"))
	}
	return state, nil
}
