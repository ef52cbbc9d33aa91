package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rootmodule"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/statemove"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file plans and applies a stack's part of the moves between stacks (docs/guides/move-resources.md).

// Moves are the entries of moved settings that name a stack.
type Moves struct {
	Declared []statemove.Entry
	Past     []statemove.Entry // of moves that the configuration may predate

	// BackUp replaces the backups in the private directory, if it is set.
	BackUp func(state []byte) error
	// BackUpAtPlan is for an apply on a machine that keeps no files. The apply requires the planned state.
	BackUpAtPlan bool

	planned []api.StateMove
}

// A moveNote travels in the plan file, so the plan's digest covers it on every path.
type moveNote struct {
	Entries  []statemove.Entry
	Moves    []api.StateMove
	Premises []string
}

// PlannedMoves returns the moves of the last plan.
func (s *Stack) PlannedMoves() []api.StateMove { return s.Moves.planned }

// RunPlan has the tool plan in a session of the stack, against the state that its moves will leave.
func (s *Stack) RunPlan(ctx context.Context, session *tofu.Session, file string, args []string) (changes bool, err error) {
	s.Moves.planned = nil
	if len(s.Moves.Declared)+len(s.Moves.Past) == 0 {
		return s.planState(ctx, session, file, args)
	}
	destroys := slices.Contains(args, "-destroy")
	r, files, err := s.resolveMoves(ctx, s.Moves.Declared, destroys)
	if err != nil {
		return false, err
	}
	if len(r.Moves) == 0 {
		changes, err = s.planState(ctx, session, file, args)
	} else {
		changes, err = s.planStaged(ctx, session, file, args, r)
	}
	if err != nil || destroys || !changes && len(r.Moves) == 0 {
		return changes, err
	}

	if err := s.checkMovePlan(ctx, session, file, r); err != nil {
		return false, err
	}
	s.Moves.planned = r.Moves
	for _, line := range statemove.Describe(r.Moves) {
		fmt.Fprintf(session.Out, "\n%s.\n", line)
	}
	if s.Moves.BackUpAtPlan {
		err = s.backUpStates(r.Moves, files)
	}
	return changes, err
}

func (s *Stack) planStaged(ctx context.Context, session *tofu.Session, file string, args []string, r *statemove.Resolution) (bool, error) {
	partial := func(arg string) bool {
		name, _, _ := strings.Cut(arg, "=")
		return slices.Contains([]string{"-destroy", "-target", "-exclude", "-refresh-only"}, name)
	}
	if slices.ContainsFunc(args, partial) {
		return false, problem.New(api.Conflict, "a move is unfinished: %s", statemove.Describe(r.Moves)[0]).WithHint("first apply both stacks, without a destroy, -target, -exclude or -refresh-only")
	}
	if s.encryptsState() {
		return false, r.Explain(problem.New(api.Invalid, "%w", errEncryptedMove).WithHint("use import and removed blocks"))
	}
	if err := r.CheckProviders(session.LockedProviders()); err != nil {
		return false, err
	}

	private, err := s.newPrivate()
	if err != nil {
		return false, err
	}
	defer private.close()
	env, more, err := session.Stage(private.path, r.StagedState())
	if err != nil {
		return false, r.Explain(err)
	}

	// Only a refresh shows that the destination's provider reaches the objects.
	args = append(tofu.Options(args).Without(tofu.MinimalRefresh, "-refresh"), more...)
	env, session.Tool.Env = session.Tool.Env, env
	changes, err := s.planState(ctx, session, file, args)
	session.Tool.Env = env
	if err == nil {
		note, _ := json.Marshal(moveNote{s.Moves.Declared, r.Moves, r.Premises()}) // it has only plain values
		err = session.Unstage(file, note, r.Retain)
	}
	if err != nil {
		return false, r.Explain(err)
	}
	return changes, nil
}

var errEncryptedMove = errors.New("a stack with OpenTofu's encryption cannot take part in a move, whose copy of the state is not encrypted")

func (s *Stack) encryptsState() bool {
	return s.Module().Encrypted || s.Session.Tool.Name == "tofu" && s.Session.Tool.Getenv(rootmodule.EncryptionVariable) != ""
}

func (s *Stack) checkMovePlan(ctx context.Context, session *tofu.Session, file string, r *statemove.Resolution) error {
	document, err := session.ShowAhead(ctx, file)
	if err != nil {
		return err
	}
	p, err := plan.Decode(document)
	if err != nil {
		return err
	}
	if err = r.CheckPlan(p); err == nil && s.mode != settings.Drift {
		err = statemove.CheckOlder(s.keyString(), p, s.Moves.Declared, s.Moves.Past)
	}
	if e, ok := errors.AsType[*problem.Error](err); ok {
		e.Message = p.Redact(e.Message)
	}
	return err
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
	r, files, err := s.resolveMoves(ctx, v.moves.Entries, true)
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
	return s.backUpStates(r.Moves, files)
}

// backUpStates keeps those of the files that the stack writes for its moves. A partner keeps its own,
// because other people may have access to it.
func (s *Stack) backUpStates(moves []api.StateMove, files map[string][]byte) error {
	for key, data := range files {
		if !slices.ContainsFunc(moves, func(m api.StateMove) bool { return key == s.keyString() || m.Renamed && m.Source == key }) {
			continue
		}
		if err := s.backUpState(key, data); err != nil {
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
	return WriteFile(filepath.Join(s.homeDir(), name), data)
}

// ReleaseMoved removes the objects of applied moves from the stack's state, once their destinations have them.
func (s *Stack) ReleaseMoved(ctx context.Context, applied []api.StateMove) error {
	defer s.StopUnit()
	if err := s.openState(ctx); err != nil {
		return err
	}
	return s.releaseObjects(ctx, applied, s.keyString())
}

// releaseRenamed empties the former states whose objects an apply has taken over. No stack is left to do that.
func (s *Stack) releaseRenamed(ctx context.Context, v *Saved) error {
	for _, m := range v.moves.Moves {
		if !m.Renamed {
			continue
		}
		if err := s.releaseObjects(ctx, v.moves.Moves, m.Source); err != nil {
			return problem.New(api.Unavailable, "the plan was applied, but the former state of %s still has the objects: %w", m.Source, err).
				WithHint("plan and apply %s again", s.keyString())
		}
	}
	return nil
}

func (s *Stack) releaseObjects(ctx context.Context, applied []api.StateMove, source string) error {
	var entries []statemove.Entry
	for _, m := range applied {
		if m.Source == source {
			entries = append(entries, statemove.EntryOf(m, m.Destination))
		}
	}
	r, files, err := s.resolveMoves(ctx, entries, true)
	if err != nil || len(r.Moves) == 0 {
		return err
	}
	var addresses []string
	for _, m := range r.Moves {
		if !m.Copied {
			return problem.New(api.Conflict, "the state of %s lacks objects that move there", m.Destination)
		}
		addresses = append(addresses, m.Addresses...)
	}

	private, err := s.newPrivate()
	if err != nil {
		return err
	}
	defer private.close()
	session := &s.Session
	if source != s.keyString() {
		session, err = s.openFormerState(source, private.path)
	}
	if err := cmp.Or(err, s.backUpState(source, files[source])); err != nil || session == nil {
		return err
	}
	return session.ReleaseObjects(ctx, filepath.Join(private.path, "backup"), addresses)
}
