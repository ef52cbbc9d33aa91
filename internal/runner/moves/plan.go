package moves

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file plans a stack's part of the moves between stacks (docs/guides/move-resources.md).

// A moveNote records the moves of a plan. It is stored inside the plan file, so the plan's
// digest covers it wherever the plan is applied.
type moveNote struct {
	Entries  []statemove.Entry
	Moves    []api.StateMove
	Premises []string
	Former   map[string]statemove.Backend `json:",omitempty"` // the former states that the apply empties, by stack key
}

// NoteState keeps the stack's state file for the next plan, which then need not pull the state again.
func (mv *Mover) NoteState(file []byte) {
	if len(mv.Declared) > 0 {
		mv.observed = file
	}
}

// Planned returns the moves of the last plan.
func (mv *Mover) Planned() []api.StateMove { return mv.planned }

// Plan has planner make the stack's plan. If the stack has unfinished moves, the plan is
// made against a temporary copy of the state as the moves will leave it.
func (mv *Mover) Plan(ctx context.Context, planner Planner, session tofu.Session, file string, args []string) (changes bool, err error) {
	mv.planned = nil
	if len(mv.Declared)+len(mv.Related) == 0 {
		return planner(ctx, session, file, args)
	}
	m := movePlan{moveReader: mv.newMoveReader(ctx), planner: planner, session: session, file: file, args: args}
	if mv.observed != nil {
		m.states[m.ownSide()] = parseState(mv.observed, nil)
		mv.observed = nil
	}
	if err := m.makePlan(); err != nil || m.plan == nil {
		return m.changes, err
	}

	if err := m.resolution.CheckPlan(m.plan); err != nil {
		return false, redactError(err, m.plan)
	}
	if mv.work.Mode != settings.Drift {
		if err := m.checkTurnover(m.plan); err != nil {
			return false, err
		}
	}
	mv.planned = m.resolution.Moves
	for _, line := range statemove.Describe(mv.planned) {
		fmt.Fprintf(session.Out(), "\n%s.\n", line)
	}
	if mv.BackUpAtPlan {
		err = m.backUpStates(m.resolution)
	}
	return m.changes, err
}

// A movePlan holds the data for one plan of a stack that is the source or destination of an entry in the moved setting.
type movePlan struct {
	*moveReader
	planner Planner
	session tofu.Session
	file    string
	args    []string

	resolution *statemove.Resolution
	changes    bool
	plan       *plan.Plan // nil if the plan has neither changes nor moves
}

// makePlan resolves the moves and plans. For an entry that looks finished, it reads the other stack's state
// only if the plan would create that entry's objects, and then plans again if they can be moved instead.
func (m *movePlan) makePlan() error {
	key := m.mover.work.Key()
	declared := m.mover.Declared
	destroys := slices.Contains(m.args, "-destroy")
	own, err := m.ReadState(m.ownSide())
	if err != nil {
		return err
	}
	needed := slices.DeleteFunc(slices.Clone(declared), func(e statemove.Entry) bool { return e.LooksFinished(key, own) })
	if m.resolution, err = statemove.Resolve(key, needed, m, destroys); err != nil {
		return err
	}
	if err := m.runTool(); err != nil || m.plan == nil {
		return err
	}

	for _, e := range declared {
		if e.LooksFinished(key, own) && e.IsCreatedBy(m.plan) {
			needed = append(needed, e)
		}
	}
	complete, err := statemove.Resolve(key, needed, m, destroys)
	if err != nil || len(complete.Moves) == len(m.resolution.Moves) {
		return err
	}
	fmt.Fprintln(m.session.Out(), "\nAnother stack has some of these objects. The following plan moves them instead.")
	m.resolution = complete
	return m.runTool()
}

func (m *movePlan) runTool() (err error) {
	moves := len(m.resolution.Moves) > 0
	if moves {
		m.changes, err = m.planStaged()
	} else {
		m.changes, err = m.planner(m.ctx, m.session, m.file, m.args)
	}
	if err != nil || (!m.changes && !moves) {
		return err
	}

	session := m.session.WithSecrets(m.mover.work.Session().Secrets()) // the planner may have added secrets to the mask
	document, err := session.ShowAhead(m.ctx, m.file)
	if err != nil {
		return err
	}
	if m.plan, err = plan.Decode(document); err != nil {
		return err
	}
	m.plan.Flags.Destroy = slices.Contains(m.args, "-destroy")
	return nil
}

func (m *movePlan) planStaged() (bool, error) {
	mv := m.mover
	session := m.session
	r := m.resolution
	if slices.Contains(m.args, "-destroy") || slices.ContainsFunc(m.args, plan.LeavesChangesOut) {
		return false, problem.New(api.Conflict, "a move is unfinished: %s", statemove.Describe(r.Moves)[0]).WithHint("first apply both stacks, without a destroy, -target, -exclude, -invoke or -refresh-only")
	}
	namesEncrypted := func(e statemove.Entry) bool { return slices.ContainsFunc(m.encrypted, e.Names) }
	if mv.work.EncryptsState() || slices.ContainsFunc(r.Unfinished, namesEncrypted) {
		return false, r.Explain(problem.New(api.Invalid, "a stack with OpenTofu's encryption cannot take part in a move, whose copy of the state is not encrypted").
			WithHint("remove the entry, and use import and removed blocks"))
	}
	if err := r.CheckProviders(session.LockedProviders()); err != nil {
		return false, err
	}

	private, err := mv.work.NewScratch()
	if err != nil {
		return false, err
	}
	defer private.Close()
	staged, more, err := session.Stage(private.Path, r.StagedState())
	if err != nil {
		return false, r.Explain(err)
	}

	// The plan must refresh, because only a refresh shows that the destination stack's provider can reach the moved
	// objects.
	args := append(tofu.Options(m.args).Without(tofu.MinimalRefresh, "-refresh"), more...)
	changes, err := m.planner(m.ctx, staged, m.file, args)
	if err == nil {
		// The note has only plain values, so it always encodes.
		note, _ := json.Marshal(moveNote{Entries: r.Unfinished, Moves: r.Moves, Premises: r.Premises(), Former: m.located})
		err = session.Unstage(m.file, note, r.Retain)
	}
	if err != nil {
		return false, r.Explain(err)
	}
	return changes, nil
}

func (m *moveReader) checkTurnover(p *plan.Plan) error {
	entries := slices.Concat(m.mover.Declared, m.mover.Related)
	return redactError(statemove.CheckTurnover(m.mover.work.Key(), p, entries, m), p)
}

// redactError masks the plan's secrets in an error, whose resource addresses can hold a secret as a for_each key.
func redactError(err error, p *plan.Plan) error {
	if e, ok := errors.AsType[*problem.Error](err); ok {
		e.Message = p.Redact(e.Message)
		e.Hint = p.Redact(e.Hint)
	}
	return err
}
