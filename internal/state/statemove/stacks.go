package statemove

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/internal/support/problem"
)

// Stacks supplies the states and configurations from which moves are decided. Reading them takes time and credentials, so each
// decision asks only for the facts that it needs.
type Stacks interface {
	ReadState(Side) (*State, error)
	// FindDeclaration looks for an address in a stack's configuration.
	FindDeclaration(key, address string) Presence
	// FindRenamed returns the address that the moved blocks of a stack's configuration give to an object.
	FindRenamed(key, address string) string
}

// A Presence tells whether a configuration has an address.
type Presence int

const (
	Absent   Presence = iota
	Possible          // only a plan can tell, as with a computed for_each or a remote module
	Present
)

// A Side names the source state or the destination state of a move.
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

// A Backend holds the settings that locate a state, for use when its stack's files are not available. It holds no credentials.
type Backend struct {
	Type      string `json:"type,omitempty"`
	ID        string `json:"id,omitempty"` // the state's address; "" if the files do not give it
	Workspace string `json:"workspace,omitempty"`
	// Settings holds the backend's arguments by dotted name, such as workspaces.name. The value "" means that the argument
	// must be unset.
	Settings map[string]string `json:"settings,omitempty"`
	// Unknown means that objects were moved into the state, but its address is not known.
	Unknown bool `json:"unknown,omitempty"`
}

// Locations are the state addresses that a server has found in Git's history. The server passes them to a runner, which
// has no access to that history.
type Locations struct {
	Sides []Location `json:"sides,omitempty"`
	Left  Backend    `json:"left,omitzero"` // the state that the change leaves behind, if any
}

// A Location has the possible addresses of one state, the likeliest first.
type Location struct {
	Side
	Backends []Backend `json:"backends,omitempty"`
}

// Find returns the possible backends of a state. For a state that is not listed, it returns one backend without an ID.
func (l Locations) Find(side Side) []Backend {
	if i := slices.IndexFunc(l.Sides, func(known Location) bool { return known.Side == side }); i >= 0 {
		return l.Sides[i].Backends
	}
	return []Backend{{}}
}

// readState calls [Stacks.ReadState], and adds the position of the entry that needs the state to any error.
func (e Entry) readState(stacks Stacks, side Side) (*State, error) {
	state, err := stacks.ReadState(side)
	if err != nil {
		return nil, e.Errorf("cannot read %s: %w", side, err).
			WithHint("%s", cmp.Or(problem.Hint(err), "give each stack read access to the other's state"))
	}
	return state, nil
}
