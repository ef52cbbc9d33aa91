package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"path/filepath"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/statemove"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file applies a stack's part of the moves between stacks.

// RecheckMoves compares a saved plan with the present entries, which may be newer than the plan.
func (s *Stack) RecheckMoves(ctx context.Context, p *plan.Plan) error {
	m := s.newMoveReader(ctx)
	doubtful := slices.DeleteFunc(slices.Clone(s.Moves.Declared), func(e statemove.Entry) bool { return !e.MayBeMisspelt() })
	if len(doubtful) > 0 && p.Summary().Destroy > 0 {
		if _, err := statemove.Resolve(s.keyString(), doubtful, m, p.Flags.Destroy); err != nil {
			return redactError(err, p)
		}
	}
	return m.checkTurnover(p)
}

// resolveAgain resolves the entries of a plan against the states that it has read, as they are now.
func (s *Stack) resolveAgain(ctx context.Context, note moveNote) (*moveReader, *statemove.Resolution, error) {
	m := s.newMoveReader(ctx)
	for _, e := range note.Entries {
		m.located[e.Source] = note.Former[e.Source]
	}
	r, err := statemove.Resolve(s.keyString(), note.Entries, m, true)
	return m, r, err
}

func readMoveNote(v *Saved) (note moveNote, _ error) {
	data, err := tofu.ReadNote(v.copy)
	if data != nil && err == nil {
		err = json.Unmarshal(data, &note)
	}
	return note, err
}

// verifyMoves refuses a plan unless the other states still hold what it relies on, and makes the backups.
func (s *Stack) verifyMoves(ctx context.Context, v *Saved) (err error) {
	if v.moves, err = readMoveNote(v); err != nil || len(v.moves.Moves) == 0 {
		return err
	}
	m, r, err := s.resolveAgain(ctx, v.moves)
	if err != nil {
		return err
	}

	now := r.Premises()
	isLost := func(premise string) bool {
		_, holds := slices.BinarySearch(now, premise)
		return !holds
	}
	if slices.ContainsFunc(v.moves.Premises, isLost) || statemove.Exceeds(r.Moves, v.moves.Moves) {
		return run.Refuse([]problem.Notice{{What: "state", Message: "the moving objects have changed in another state since the plan was made", Hint: "plan the stacks of the move again"}})
	}
	return m.backUpStates(r)
}

// backUpStates keeps the states that the stack writes for its moves. A partner keeps its own,
// because other people may have access to it.
func (m *moveReader) backUpStates(r *statemove.Resolution) error {
	for side, read := range m.states {
		writes := func(e statemove.Entry) bool {
			source, _ := e.Sides()
			return side == m.ownSide() || (side == source && e.Gone)
		}
		if !slices.ContainsFunc(r.Unfinished, writes) {
			continue
		}
		name := side.Key
		if side.Former {
			name += "-former"
		}
		if err := m.stack.backUpState(name, read.file); err != nil {
			return err
		}
	}
	return nil
}

func (s *Stack) backUpState(key string, data []byte) error {
	switch {
	case len(data) == 0:
		return nil
	case s.Moves.BackUp != nil:
		return s.Moves.BackUp(data)
	}
	name := url.QueryEscape(key) + time.Now().UTC().Format("-20060102T150405.000") + ".tfstate.backup"
	return disk.WriteFile(filepath.Join(s.homeDir(), name), data)
}

// ReleaseMoved removes the objects of applied moves from the stack's state, once their destinations have them.
func (s *Stack) ReleaseMoved(ctx context.Context, applied []api.StateMove) error {
	defer s.StopUnit()
	if err := s.openState(ctx); err != nil {
		return err
	}
	var leaving moveNote
	for _, move := range applied {
		if e := statemove.EntryOf(move, move.Destination); statemove.Leaves(move, s.keyString()) {
			e.Settled = true // the apply may have created other objects at its address
			leaving.Entries = append(leaving.Entries, e)
		}
	}
	m, r, err := s.resolveAgain(ctx, leaving)
	if err != nil || len(r.Moves) == 0 {
		return err
	}
	addresses, err := listArrived(r.Moves...)
	if err != nil {
		return err
	}
	if err := m.backUpStates(r); err != nil {
		return err
	}

	private, err := s.newPrivate()
	if err != nil {
		return err
	}
	defer private.Close()
	return s.Session.ReleaseObjects(ctx, filepath.Join(private.Path, "backup"), addresses)
}

// releaseRenamed empties the former states whose objects an apply has taken over. No stack is left to do that.
func (s *Stack) releaseRenamed(ctx context.Context, v *Saved) error {
	for _, e := range v.moves.Entries {
		if !e.TakesFormerState() {
			continue
		}
		if err := s.vacateState(ctx, e, v.moves.Former); err != nil {
			return problem.New(api.Unavailable, "the plan was applied, but the former state of %s still has the objects: %w", e.Source, err).
				WithHint("plan and apply %s again", s.keyString())
		}
	}
	return nil
}

func (s *Stack) vacateState(ctx context.Context, e statemove.Entry, former map[string]statemove.Backend) error {
	m, r, err := s.resolveAgain(ctx, moveNote{Entries: []statemove.Entry{e}, Former: former})
	source, _ := e.Sides()
	if err := cmp.Or(err, m.states[source].err); err != nil || len(r.Moves) == 0 {
		return err
	}
	addresses, err := listArrived(r.Moves...)
	if err != nil {
		return err
	}
	return s.inFormerState(e.Source, former[e.Source], func(session *tofu.Session, scratch string) error {
		file := filepath.Join(scratch, "vacated")
		if err := disk.WriteFile(file, m.states[source].state.Vacate(addresses)); err != nil {
			return err
		}
		return session.ReplaceState(ctx, file)
	})
}

// listArrived returns the source's addresses of the moving objects, if their destinations have them all.
func listArrived(moves ...api.StateMove) (addresses []string, _ error) {
	for _, m := range moves {
		if !m.Copied {
			return nil, problem.New(api.Conflict, "the state of %s lacks objects that move there", m.Destination)
		}
		addresses = append(addresses, m.Addresses...)
	}
	return addresses, nil
}
