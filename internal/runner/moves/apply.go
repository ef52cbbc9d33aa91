package moves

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
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file applies a stack's part of the moves between stacks.

// Recheck checks a saved plan against the current entries of the moved setting, which may be newer than the plan.
func (mv *Mover) Recheck(ctx context.Context, p *plan.Plan) error {
	m := mv.newMoveReader(ctx)
	doubtful := slices.DeleteFunc(slices.Clone(mv.Declared), func(e statemove.Entry) bool { return !e.MayBeMisspelt() })
	if len(doubtful) > 0 && p.Summary().Destroy > 0 {
		if _, err := statemove.Resolve(mv.work.Key(), doubtful, m, p.Flags.Destroy); err != nil {
			return redactError(err, p)
		}
	}
	return m.checkTurnover(p)
}

// resolveAgain resolves the moved entries that a plan has recorded, against the current
// content of the states that the plan read.
func (mv *Mover) resolveAgain(ctx context.Context, note moveNote) (*moveReader, *statemove.Resolution, error) {
	m := mv.newMoveReader(ctx)
	for _, e := range note.Entries {
		m.located[e.Source] = note.Former[e.Source]
	}
	r, err := statemove.Resolve(mv.work.Key(), note.Entries, m, true)
	return m, r, err
}

func readMoveNote(planFile string) (note moveNote, _ error) {
	data, err := tofu.ReadNote(planFile)
	if data != nil && err == nil {
		err = json.Unmarshal(data, &note)
	}
	return note, err
}

// Verify refuses a plan with moves unless the other stacks' states still hold the objects
// that the plan relies on. It then backs up the states that the apply will write.
func (mv *Mover) Verify(ctx context.Context, planFile string) (err error) {
	if mv.verified, err = readMoveNote(planFile); err != nil || len(mv.verified.Moves) == 0 {
		return err
	}
	m, r, err := mv.resolveAgain(ctx, mv.verified)
	if err != nil {
		return err
	}

	now := r.Premises()
	isLost := func(premise string) bool {
		_, holds := slices.BinarySearch(now, premise)
		return !holds
	}
	if slices.ContainsFunc(mv.verified.Premises, isLost) || statemove.Exceeds(r.Moves, mv.verified.Moves) {
		return run.Refuse([]problem.Notice{{What: "state", Message: "the moving objects have changed in another state since the plan was made", Hint: "plan the stacks of the move again"}})
	}
	return m.backUpStates(r)
}

// backUpStates backs up the states that this stack writes for its moves. The other stack of
// a move backs up its own state, because other people may have access to that stack.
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
		if err := m.mover.backUpState(name, read.file); err != nil {
			return err
		}
	}
	return nil
}

func (mv *Mover) backUpState(key string, data []byte) error {
	switch {
	case len(data) == 0:
		return nil
	case mv.BackUp != nil:
		return mv.BackUp(data)
	}
	name := url.QueryEscape(key) + time.Now().UTC().Format("-20060102T150405.000") + ".tfstate.backup"
	return disk.WriteFile(filepath.Join(mv.work.Home(), name), data)
}

// Release removes the objects of applied moves from this stack's state, once the states of
// the destination stacks have those objects. The directory must be initialised.
func (mv *Mover) Release(ctx context.Context, applied []api.StateMove) error {
	var leaving moveNote
	for _, move := range applied {
		if e := statemove.EntryOf(move, move.Destination); statemove.Leaves(move, mv.work.Key()) {
			// The entry is treated like the entry of an earlier change, because the apply may have created other
			// objects at the move's source address.
			e.Settled = true
			leaving.Entries = append(leaving.Entries, e)
		}
	}
	m, r, err := mv.resolveAgain(ctx, leaving)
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

	private, err := mv.work.NewScratch()
	if err != nil {
		return err
	}
	defer private.Close()
	return mv.work.Session().ReleaseObjects(ctx, filepath.Join(private.Path, "backup"), addresses)
}

// ReleaseRenamed empties the former states of renamed stacks, once an apply has taken over
// their objects. The destination does this, because no stack uses those states any more.
func (mv *Mover) ReleaseRenamed(ctx context.Context) error {
	for _, e := range mv.verified.Entries {
		if !e.TakesFormerState() {
			continue
		}
		if err := mv.vacateState(ctx, e, mv.verified.Former); err != nil {
			return problem.New(api.Unavailable, "the plan was applied, but the former state of %s still has the objects: %w", e.Source, err).
				WithHint("plan and apply %s again", mv.work.Key())
		}
	}
	return nil
}

func (mv *Mover) vacateState(ctx context.Context, e statemove.Entry, former map[string]statemove.Backend) error {
	m, r, err := mv.resolveAgain(ctx, moveNote{Entries: []statemove.Entry{e}, Former: former})
	source, _ := e.Sides()
	if err := cmp.Or(err, m.states[source].err); err != nil || len(r.Moves) == 0 {
		return err
	}
	addresses, err := listArrived(r.Moves...)
	if err != nil {
		return err
	}
	return mv.inFormerState(e.Source, former[e.Source], func(session tofu.Session, scratch string) error {
		file := filepath.Join(scratch, "vacated")
		if err := disk.WriteFile(file, m.states[source].state.Vacate(addresses)); err != nil {
			return err
		}
		return session.ReplaceState(ctx, file)
	})
}

// listArrived returns the addresses that the moving objects have in the source state. It
// fails unless the destination states already have all the objects.
func listArrived(moves ...api.StateMove) (addresses []string, _ error) {
	for _, m := range moves {
		if !m.Copied {
			return nil, problem.New(api.Conflict, "the state of %s lacks objects that move there", m.Destination)
		}
		addresses = append(addresses, m.Addresses...)
	}
	return addresses, nil
}
