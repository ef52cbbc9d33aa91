// Package moves plans and applies one stack's part of the moves of resources between stacks
// (docs/guides/move-resources.md). It reads and writes the states, and leaves the decisions to package statemove.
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

	observed []byte          // the state file that was read for the binding, kept until the plan uses it
	planned  []api.StateMove // the moves of the last plan
	verified moveNote        // the note in the plan that is being applied
}

// A Planner has the tool plan against the state of a session, and write the plan to file.
type Planner func(ctx context.Context, session tofu.Session, file string, args []string) (changes bool, err error)

// An Opener opens the other stack of a move, with the credentials of the stack that is being planned or applied.
type Opener func(ctx context.Context, key string) (*Partner, error)

// A Partner is the other stack of a move: the source or destination whose state the current stack reads.
type Partner struct {
	Work *workdir.Dir
	// AttachState prepares the session of Work for reading the stack's state. It may write to the directory scratch,
	// which can be "" for a Terragrunt unit.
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

	// BackUp, if set, stores each backup of a state. Otherwise the backups are written to the stack's private directory.
	BackUp func(state []byte) error
	// BackUpAtPlan makes the backups during the plan, for an apply on a machine that keeps no
	// files. They stay valid, because the apply requires the state that was planned against.
	BackUpAtPlan bool

	// StoredState is set in a remote run, and returns a state that the server stores. It returns
	// nil for a state that the tool must read from its backend.
	StoredState func(key string) ([]byte, error)
}
