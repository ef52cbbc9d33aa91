package ci

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sort"

	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Deletions finds out what the deleted stacks have left behind (docs/reference/ci.md#deleted-stacks).
type Deletions struct {
	Job        *Job
	Repository *repo.Repository // the current repository, without the deleted stacks
	History    History
	Pending    []stack.Key // the stacks of Repository whose change is not applied yet
	// Selects reports whether the job is responsible for a stack, and so can read its state.
	Selects   func(key string) bool
	PullState func(context.Context, repo.Config, stack.Key) ([]byte, error)

	Kept []stack.Key // the stacks whose resources [Deletions.Review] has left in place, as a code has asked

	graphs map[string]stack.Graph // the dependency graphs of earlier commits, by commit
}

// Remains describes the state of a deleted stack.
type Remains struct {
	inventory.Contents
	Err    error  // the error from reading the state, or nil
	Keeper string // another stack that has taken over the deleted stack's state, or that abandons that state
	Taker  string // a stack that may take the resources with its pending apply
	Rival  string // a new stack that may have the same state, but whose state cannot be read

	HasNewStacks bool // a stack has been added with the deletion, or since
}

// AdviseMove returns text to append to the warning about a deleted stack's resources: how to keep them if the stack was
// only renamed. It returns "" if no stack was added.
func (r Remains) AdviseMove() string {
	if !r.HasNewStacks {
		return ""
	}
	return "; but if the stack was renamed, destroy nothing, and name it under moved in the new stack's " + repo.DirectoryConfigName
}

// AreLeft reports whether resources exist, or may exist, that no stack manages or is about to take.
func (r Remains) AreLeft() bool { return r.Resources > 0 || r.Err != nil }

func (r Remains) String() string {
	if r.Err != nil {
		return fmt.Sprintf("resources may be left, because its state cannot be read (%v)", r.Err)
	}
	return problem.Count(r.Resources, "resource is", "resources are") + " left in its state"
}

// Review examines the deleted stacks that the job selects. It returns the stacks that need no entry in the record any
// more, and a description of each stack that has left resources. branch lists the stacks that the job's branch applies.
func (d *Deletions) Review(ctx context.Context, branch, accepted []string) (released, left []string, _ error) {
	if len(d.Repository.Scan.Problems) > 0 { // a stack that cannot be read would look deleted, so examine nothing
		return nil, nil, nil
	}
	for _, key := range d.History.ListMissing(branch) {
		k, err := stack.ParseKey(key)
		if err != nil {
			return nil, nil, err
		}
		isDeleted, err := d.IsDeleted(k)
		if err != nil {
			return nil, nil, err
		}

		progress := d.History.Record.Of(key)
		code := keepCode(key, progress)
		switch {
		case isDeleted && !d.Selects(key):
		case !isDeleted:
			released = append(released, key)
		case len(progress.Unsaved) > 0:
			left = append(left, key+" is deleted, but has an unsaved state; "+discardHint(key))
		case progress.Destroyed:
			released = append(released, key)
		case slices.Contains(accepted, code):
			released = append(released, key)
			d.Kept = append(d.Kept, k)
		default:
			if remains := d.examineLast(ctx, k); remains.AreLeft() {
				left = append(left, fmt.Sprintf("%s is deleted, but %s; to destroy them, start a manual run with stacks set to %[1]s; "+
					"to keep them, start one with only accept set to %[3]s%[4]s", key, remains, code, remains.AdviseMove()))
			} else if remains.Taker == "" {
				released = append(released, key)
			}
		}
	}
	return released, left, ctx.Err()
}

// keepCode returns the code that a user supplies to make the pipeline forget a deleted stack and leave its resources in
// place. The code changes when the stack is applied again.
func keepCode(key string, p rollout.StackProgress) string {
	return fmt.Sprintf("keep-%.6x", sha256.Sum256([]byte(key+"\n"+p.Applied)))
}

func discardHint(key string) string {
	return "restore the stack and then that state, or discard the state with a manual run that sets recover, and stacks to " + key
}

// IsDeleted reports whether a stack of an earlier commit was really deleted. It is false if another branch now applies
// the stack, or if the settings merely no longer select it.
func (d *Deletions) IsDeleted(k stack.Key) (bool, error) {
	if _, exists := d.Repository.Graph.Stack(k); exists || d.Job.OtherBranch(k) != "" {
		return false, nil
	}
	isDeselected, err := d.Repository.IsDeselected(k.Path)
	return !isDeselected, err
}

func (d *Deletions) examineLast(ctx context.Context, k stack.Key) Remains {
	if remains, isMoved := d.findMove(k); isMoved {
		return remains
	}
	commit, err := d.FindLastCommit(ctx, k)
	if err != nil {
		return Remains{Err: err}
	}
	former, err := d.Job.CheckOutFormer(ctx, commit)
	if err != nil {
		return Remains{Err: err}
	}
	defer former.Remove()
	return d.Examine(ctx, former.Repository, k)
}

// FindLastCommit returns the last commit that had a deleted stack.
func (d *Deletions) FindLastCommit(ctx context.Context, k stack.Key) (string, error) {
	var failure error
	has := func(commit string) bool {
		g, err := d.scanGraph(ctx, commit)
		failure = errors.Join(failure, err)
		_, found := g.Stack(k)
		return found
	}

	p := d.History.Record.Of(k.String())
	for _, known := range []string{p.Existed, d.History.Record.Started, p.Started, p.Applied} {
		if d.History.Positions[known] != rollout.Contained || !has(known) {
			continue
		}
		later, err := d.Job.Checkout.FirstParents(ctx, known, d.Job.Commit, math.MaxInt32)
		// later[0] is the job's own commit. A commit that cannot be scanned counts as lacking the stack.
		later = append(later, known)
		return later[sort.Search(len(later)-1, func(i int) bool { return i > 0 && has(later[i]) })], err
	}
	return "", errors.Join(errors.New("no recorded commit of the branch has the stack"), failure)
}

func (d *Deletions) scanGraph(ctx context.Context, commit string) (stack.Graph, error) {
	if g, scanned := d.graphs[commit]; scanned {
		return g, nil
	}
	r, err := d.Job.scanCommit(ctx, commit)
	if err != nil {
		return stack.Graph{}, err
	}
	if d.graphs == nil {
		d.graphs = map[string]stack.Graph{}
	}
	d.graphs[commit] = r.Graph
	return r.Graph, nil
}

// A Former is a work tree of the last commit that had some deleted stacks.
type Former struct {
	Repository *repo.Repository
	Top        string
	Remove     func() error
}

// CheckOutFormer creates the job's only [Former]. Its path is the same in each job, because a plan may contain paths.
func (j *Job) CheckOutFormer(ctx context.Context, commit string) (f Former, err error) {
	f.Top = filepath.Join(j.Top, OutputDir, "former")
	if err := os.RemoveAll(f.Top); err != nil {
		return f, err
	}
	if f.Remove, err = j.Checkout.AddWorkTreeAt(ctx, f.Top, commit); err != nil {
		return f, err
	}
	if f.Repository, err = j.openWorkTree(ctx, f.Top); err != nil {
		return f, errors.Join(err, f.Remove())
	}
	return f, nil
}

// Examine reads the state of a deleted stack, using its configuration in the earlier commit former. It does not read a
// state that another stack has taken over.
func (d *Deletions) Examine(ctx context.Context, former *repo.Repository, k stack.Key) Remains {
	if remains, isMoved := d.findMove(k); isMoved {
		return remains
	}
	deleted, _ := former.Graph.Stack(k)
	var added []stack.Stack
	for _, other := range d.Repository.Keys() {
		s, _ := d.Repository.Graph.Stack(other)
		if keepsState(s, deleted.State) {
			return Remains{Keeper: other.String()}
		}
		if _, existed := former.Graph.Stack(other); !existed {
			added = append(added, s)
		}
	}

	state, err := d.pullFormerState(ctx, former, deleted)
	remains := Remains{Err: err, HasNewStacks: len(added) > 0}
	if err != nil {
		return remains
	}
	if remains.Contents, remains.Err = inventory.ReadContents(state); remains.Resources == 0 {
		return remains
	}

	// Compare the state lineage of each new stack. Only the lineage shows that a new stack has a copy of the deleted
	// stack's state, or the same state under an address that the scan does not know.
	for _, s := range added {
		own, err := d.pullOwnState(ctx, s.Key)
		if err != nil && mayShareState(s, deleted) {
			remains.Rival = s.Key.String()
		} else if lineage := lineageOf(own); lineage != "" && lineage == lineageOf(state) {
			return Remains{Keeper: s.Key.String()}
		}
	}
	return remains
}

// findMove reports whether a move or a rename has taken a deleted stack's state, or may yet take its resources.
func (d *Deletions) findMove(k stack.Key) (_ Remains, found bool) {
	moves := listMoves(d.Repository.Graph, k)
	for _, other := range d.Pending {
		isRenamed := d.Repository.FormerDirs[other.Path] == k.Path && other.Instance == k.Instance
		isNewInstance := other.Path == k.Path && k.Instance == "" // the directory has gained its first instances
		receives := slices.ContainsFunc(moves, func(e statemove.Entry) bool { return e.Destination == other.String() })
		if isRenamed || isNewInstance || receives {
			return Remains{Taker: other.String()}, true
		}
	}
	if i := slices.IndexFunc(moves, statemove.Entry.TakesFormerState); i >= 0 {
		return Remains{Keeper: moves[i].Destination}, true
	}
	return Remains{}, false
}

// listMoves returns the entries that take objects from a stack.
func listMoves(g stack.Graph, source stack.Key) []statemove.Entry {
	return slices.DeleteFunc(g.Moves(), func(e statemove.Entry) bool { return e.Source != source.String() })
}

func keepsState(s stack.Stack, state stack.State) bool {
	return state.ID != "" && (s.State.Address() == state.Address() || slices.Contains(s.Abandons, state.ID))
}

func readsState(s stack.Stack, state stack.State) bool {
	return state.ID != "" && slices.ContainsFunc(s.Reads, func(read stack.State) bool { return read.Address() == state.Address() })
}

func mayShareState(a, b stack.Stack) bool { return a.State.ID == "" || b.State.ID == "" }

func (d *Deletions) pullOwnState(ctx context.Context, k stack.Key) ([]byte, error) {
	if !d.Selects(k.String()) || d.Job.OtherBranch(k) != "" {
		return nil, errors.New("it belongs to another job")
	}
	return d.PullState(ctx, d.Repository.Config, k)
}

func (d *Deletions) pullFormerState(ctx context.Context, former *repo.Repository, deleted stack.Stack) ([]byte, error) {
	file := d.findFileOutOfReach(former, deleted.State)
	if file == "" {
		return d.PullState(ctx, former.Config, deleted.Key)
	}
	state, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return state, err
}

// findFileOutOfReach returns the path of a local backend's state file if the same relative path names a different file
// in the former work tree. Otherwise it returns "".
func (d *Deletions) findFileOutOfReach(former *repo.Repository, state stack.State) string {
	if state.Type != "local" || state.ID == "" {
		return ""
	}
	file := resolveLinks(locateState(state, d.Repository.Config.Root))
	if file == resolveLinks(locateState(state, former.Config.Root)) {
		return ""
	}
	return file
}
