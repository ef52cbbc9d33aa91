package local

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/statemove"
	"github.com/assize-iac/assize/internal/tofu"
)

// This file drives moves between stacks in a checkout (docs/guides/move-resources.md).

// findMoves gives the stack the entries that name it. A single-stack command scans for them only if
// there is a sign of one; [checkClaims] covers the rest.
func (j *Job) findMoves(ctx context.Context) error {
	key, scans := j.Key.String(), !j.standalone || len(j.settings.Moved) > 0
	past := slices.Concat(j.freshness.Moved, j.readPastMoves(ctx))
	if !scans {
		last, _ := LastRollout(j.Config.Root)
		scans = len(past) > 0 || slices.ContainsFunc(last.Stacks, func(r api.StackResult) bool { return len(r.Moves) > 0 })
	}
	if !scans {
		return nil
	}

	g := j.driver.graph.get(j.Config)
	if _, listed := g.Stack(j.Key); !listed && len(j.settings.Moved) > 0 {
		return j.settings.Moved[0].Errorf("%s is not among the repository's stacks", key).WithHint("run assize stacks for the reason")
	}
	j.Stack.Moves.Declared, j.Stack.Moves.Past = g.Moves(j.Key), g.PastMoves(j.Key, past)

	for _, e := range j.Stack.Moves.Declared {
		former, _ := stack.ParseKey(e.Source)
		if lost := j.Config.LostPolicy(former.Path, j.Key.Path); e.Gone && e.From == "" && lost != "" { // no plan of the source shows them
			return e.Errorf("%s would take objects of %s out of the reach of %s", key, e.Source, lost).WithHint("apply that policy to %s too", key)
		}
	}
	return nil
}

// checkClaims refuses a plan that was made without knowing of the entries that take its objects.
func checkClaims(g stack.Graph, k stack.Key, p *plan.Plan) error {
	claims := slices.DeleteFunc(g.Moves(k), func(e statemove.Entry) bool { return e.Source != k.String() })
	err := statemove.CheckOlder(k.String(), p, nil, claims)
	if e, ok := errors.AsType[*problem.Error](err); ok {
		e.Hint = "plan the stacks together: assize plan" + shellWords([]string{k.String(), claims[0].Destination})
		return run.RefuseAs(e, []problem.Notice{{Code: rollout.IncompleteMove, What: "rollout", Message: e.Message, Hint: e.Hint}})
	}
	return err
}

// addUnplannedMoves describes the stacks of the last rollout whose entries no plan has resolved.
func (s *survey) addUnplannedMoves(ctx context.Context) {
	past := sync.OnceValue(func() []statemove.Entry { return s.repository.Freshness(ctx, s.last.BaseRef).Moved })
	for key, st := range s.stacks {
		if st.isPending() && st.result.Summary == nil && !st.Applies {
			st.Unresolved = len(s.repository.Graph.Moves(st.key)) > 0 || slices.ContainsFunc(past(), func(e statemove.Entry) bool { return e.Source == key })
		}
	}
}

const (
	// pastMovesName is the file, in the root's private directory, with the moves that the checkout has applied.
	pastMovesName = "moves"
	// pastMovesAge is how long it guards the other branches. The base branch's entries take over with the merge.
	pastMovesAge = 30 * 24 * time.Hour
)

type pastMoves struct {
	Moves  []api.StateMove `json:"moves"`
	Commit string          `json:"commit"`
	At     time.Time       `json:"at"`
}

func (j *Job) loadPastMoves() (all []pastMoves) {
	if data, err := runner.ReadPrivate(j.Config.Root, pastMovesName); err == nil {
		_ = json.Unmarshal(data, &all) // the next move replaces a damaged file
	}
	return slices.DeleteFunc(all, func(p pastMoves) bool { return j.driver.Now().Sub(p.At) > pastMovesAge })
}

// readPastMoves leaves out those that the branch has followed with a commit of its own.
func (j *Job) readPastMoves(ctx context.Context) (entries []statemove.Entry) {
	for _, p := range j.loadPastMoves() {
		if later, _ := git.At(j.Config.Root).Contains(ctx, "HEAD^", p.Commit); later {
			continue
		}
		for _, m := range p.Moves {
			entries = append(entries, statemove.EntryOf(m, fmt.Sprintf("applied at commit %.8s, as recorded in .assize/%s", p.Commit, pastMovesName)))
		}
	}
	return entries
}

// recordMoves precedes an apply.
func (j *Job) recordMoves(b api.Binding) error {
	arriving := slices.DeleteFunc(statemove.WithoutAddresses(b.Moves), func(m api.StateMove) bool { return m.Destination != j.Key.String() })
	if len(arriving) == 0 {
		return nil
	}
	lock, err := runner.LockPrivate(j.Config.Root, pastMovesName+".lock")
	if err != nil {
		return err
	}
	defer lock.Close()

	data, _ := json.Marshal(append(j.loadPastMoves(), pastMoves{arriving, b.Commit, j.driver.Now()})) // it has only plain values
	return runner.WriteFile(filepath.Join(runner.PrivateDir(j.Config.Root), pastMovesName), data)
}

// releaseMoved is the last step of an apply: each source gives up the objects that its destinations now have.
func (r *Rollout) releaseMoved(ctx context.Context, results []api.StackResult) (failed error) {
	for i, result := range results {
		awaits := func(key string) bool {
			k, _ := stack.ParseKey(key)
			return rollout.Unfinished(r.record.findResult(k))
		}
		if !rollout.AwaitsRelease(result) {
			continue
		}
		if slices.ContainsFunc(statemove.Awaited(result.Moves, result.Stack), awaits) {
			results[i].Warnings = append(result.Warnings, "the move is unfinished: this state keeps the objects until their destination is applied")
			continue
		}
		if err := r.releaseStack(ctx, result); err != nil {
			failed = problem.New(api.Unavailable, "the moved objects are still in the state of %s too: %w", result.Stack, err).
				WithHint("run assize apply again, or plan the stacks of the move again")
			continue
		}
		results[i].Moves = slices.Clone(result.Moves)
		for n := range result.Moves {
			results[i].Moves[n].Copied = true
		}
	}
	return failed
}

func (r *Rollout) releaseStack(ctx context.Context, result api.StackResult) error {
	k, _ := stack.ParseKey(result.Stack)
	j, err := r.openJob(task{mode: settings.Apply}, k, func(string) {})
	if err != nil {
		return err
	}
	j.Stack.Session.Terse = true
	if err := j.prePlan(ctx, result.Run); err != nil { // it may supply the backend's credentials
		return err
	}
	entry := identity.Entry{Action: "state rm", Object: result.Run, Detail: map[string]string{"moves": strings.Join(statemove.Describe(result.Moves), "; ")}}
	err = j.Audit(entry, plan.Labels{}, func() error { return j.Stack.ReleaseMoved(ctx, result.Moves) })
	if found := tofu.Errors(j.output.String()); err != nil && len(found) > 0 {
		return fmt.Errorf("%w: %s", err, found[0].Summary)
	}
	return err
}

func turnoverOf(k stack.Key, p *plan.Plan) statemove.Turnover {
	t := statemove.Turnover{Stack: k.String()}
	for _, c := range p.Changes {
		switch c.Action {
		case plan.Create:
			t.Created = append(t.Created, p.RedactAddress(c.Address))
		case plan.Delete:
			t.Destroyed = append(t.Destroyed, p.RedactAddress(c.Address))
		}
	}
	return t
}

// suggestMoves warns the stacks that create what others destroy.
func (p *planner) suggestMoves(results []api.StackResult) {
	advice := statemove.Suggest(p.turnover)
	for i, result := range results {
		if text := advice[result.Stack]; text != "" {
			results[i].Warnings = append(result.Warnings, text)
		}
	}
}
