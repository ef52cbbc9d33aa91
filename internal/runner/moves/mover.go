// Package moves plans and applies one stack's part of the moves between stacks
// (docs/guides/move-resources.md). It reads and writes the states, and package statemove decides.
package moves

import (
	"context"
	"iter"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/tofu"
)

// A Mover carries out the moves that concern one stack.
type Mover struct {
	Config

	work        *workdir.Dir
	openPartner Opener

	observed []byte          // the stack's state file, from its binding until its plan
	planned  []api.StateMove // the moves of the last plan
	verified moveNote        // the note in the plan that is being applied
}

// A Planner has the tool plan against the state of a session, and write the plan to file.
type Planner func(ctx context.Context, session tofu.Session, file string, args []string) (changes bool, err error)

// An Opener opens the other stack of a move, with the credentials of this one.
type Opener func(ctx context.Context, key string) (*Partner, error)

// A Partner is the other stack of a move.
type Partner struct {
	Work *workdir.Dir
	// AttachState lets the session of Work read the state. It may write to the directory scratch, which a unit does not need.
	AttachState func(ctx context.Context, scratch string) error
	// Reconfigure makes the next AttachState ignore the backend that the stack has recorded.
	Reconfigure func()
	Close       func()
}

// New returns the Mover of the stack in work.
func New(work *workdir.Dir, openPartner Opener) *Mover {
	return &Mover{work: work, openPartner: openPartner}
}

// Config has the entries of moved settings that concern a stack, as [statemove.Select] returns them.
type Config struct {
	Declared, Related []statemove.Entry

	// Locate lists the possible addresses of a state, newest first. It is required if there are entries.
	Locate func(statemove.Side) iter.Seq2[statemove.Backend, error]

	// BackUp replaces the backups in the private directory, if it is set.
	BackUp func(state []byte) error
	// BackUpAtPlan is for an apply on a machine that keeps no files. The apply requires the planned state.
	BackUpAtPlan bool

	// StoredState is set in a remote run. It returns nil for a state that the tool must read.
	StoredState func(key string) ([]byte, error)
}
