package checkout

import (
	"context"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// A survey gathers the facts of a checkout for [rollout.Check].
type survey struct {
	driver     *Driver
	repository *repo.Repository
	last       api.Rollout
	mode       settings.Mode
	stacks     map[string]*surveyedStack // every stack of the repository, by key

	// alone is true if the command selects a single stack. The command's environment variables may then be meant
	// only for that stack.
	alone bool
}

type surveyedStack struct {
	rollout.StackFacts
	key        stack.Key
	result     api.StackResult // the stack's result in the last rollout
	footprint  *footprint      // nil until it is needed
	complete   bool            // the footprint describes the plan to apply, and that plan covers the whole state
	workspace  string          // the workspace that the user has selected; set only if the stack is to be applied
	configured bool            // the stack's settings select the workspace, instead of the user

	refusal error // why the stack is not ready to be applied
	job     *Job  // the job that holds the output of the refusal

	stateRead bool
	stateErr  error // why a dependent is not known to be empty
}

func (d *Driver) newSurvey(repository *repo.Repository, last api.Rollout, mode settings.Mode) *survey {
	s := &survey{driver: d, repository: repository, last: last, mode: mode, stacks: map[string]*surveyedStack{}}
	for _, k := range repository.Keys() {
		s.findStack(k)
	}

	for _, e := range repository.Graph.Shape().Edges {
		if from := s.stacks[e.From]; from != nil && e.Kind != api.UsesModule && e.From != e.To {
			from.DependsOn = append(from.DependsOn, e.To)
		}
	}

	for _, result := range last.Stacks {
		if member := s.stacks[result.Stack]; member != nil {
			member.result, member.Moves = result, result.Moves
			member.Joins = result.Status == api.StackApplied && !rollout.AwaitsRelease(result) && len(result.Moves) > 0
		}
	}

	for key, upstreams := range last.FailedPreviews {
		for _, upstream := range upstreams {
			if reader, u := s.stacks[key], s.stacks[upstream]; reader != nil && u != nil && u.isPending() {
				reader.FailedPreview = append(reader.FailedPreview, upstream)
			}
		}
	}
	return s
}

// findStack returns the survey's entry for a stack, and adds the entry if it is missing. A single-stack
// command can run a stack that the graph lacks.
func (s *survey) findStack(k stack.Key) *surveyedStack {
	name := k.String()
	if s.stacks[name] == nil {
		s.stacks[name] = &surveyedStack{key: k, StackFacts: rollout.StackFacts{Key: name}}
	}
	return s.stacks[name]
}

func (st *surveyedStack) isPending() bool {
	return st.result.Status != "" && rollout.Unfinished(st.result)
}

// addJob marks a stack as one that the apply would run.
func (s *survey) addJob(j *Job) *surveyedStack {
	st := s.findStack(j.Key)
	st.Applies = true
	// A directory path without an instance name also counts as naming the directory's only instance.
	st.Named = slices.Contains(s.driver.Named, j.Key) || slices.Contains(s.driver.Named, stack.Key{Path: j.Key.Path})
	st.SharesWith, st.IgnoreDependents = j.settings.SharesWith, s.driver.IgnoreDependents
	if s.mode == settings.Apply && !s.driver.LossesReviewed { // at plan time, a suspected move is only a warning
		st.MayMoveTo = st.result.MayMoveTo
	}
	st.workspace, _ = j.Stack.Env.ExternalWorkspace()
	st.configured = j.Stack.Env.ConfiguresWorkspace()
	return st
}

// setPlan records the plan that the apply would run. The plan's moves replace the moves recorded in the last
// rollout, even if the plan has none.
func (st *surveyedStack) setPlan(w api.Warrant, f footprint) {
	st.Changes, st.Destroys, st.footprint = w.Summary, f.Destroyed, &f
	st.MoveFacts = rollout.MoveFacts{Moves: w.Binding.Moves, Policies: rollout.MandatoryPolicies(w.Verdicts), Joins: true}
	st.complete = f.Run == w.Run && !rollout.IsPartial(w)
	st.DestroysAll = rollout.Destroys(w) && !rollout.IsPartial(w)
}

func (s *survey) footprintOf(st *surveyedStack) *footprint {
	if st.footprint == nil {
		own := readFootprint(s.repository.Config, st.key)
		if own.Run == "" { // this user has never planned the stack
			other := readOtherFootprint(s.repository.Config, st.key)
			own.State = other.State
			own.Lineage = other.Lineage
		}
		st.footprint = &own
	}
	return st.footprint
}

// check gathers the remaining facts, runs [rollout.Check] and returns its violations.
func (s *survey) check(ctx context.Context) ([]rollout.Violation, error) {
	unreadable := s.repository.ListUnreadableSettings()
	for _, st := range s.stacks {
		st.UnreadableSettings = unreadable
	}
	if err := s.checkUnreadable(); err != nil {
		return nil, err
	}
	s.addStateSharers()
	s.addKeptObjects(ctx)
	s.addNames()
	s.addAwaitedReaders()
	s.addEmptyDependents(ctx)
	return rollout.Check(s.listFacts()), nil
}

func (s *survey) listFacts() []rollout.StackFacts {
	facts := make([]rollout.StackFacts, 0, len(s.stacks))
	for _, key := range slices.Sorted(maps.Keys(s.stacks)) {
		facts = append(facts, s.stacks[key].StackFacts)
	}
	return facts
}

func (s *survey) openSilently(k stack.Key) (*Job, error) {
	return s.driver.openSilently(s.repository.Config, k, s.mode)
}

// openSilently opens a stack that the command only reads, and discards its output. The options -reconfigure
// and -upgrade are dropped, because the user did not mean them for this stack's directory.
func (d *Driver) openSilently(cfg repo.Config, k stack.Key, mode settings.Mode) (*Job, error) {
	options := slices.DeleteFunc(slices.Clone(d.Options), func(option string) bool {
		name, _, _ := strings.Cut(option, "=")
		return name == "-reconfigure" || name == "-upgrade"
	})
	j, err := d.openWith(cfg, k, mode, options)
	if err != nil {
		return nil, err
	}

	j.Stack.Variables.DropUndeclared()
	j.Stack.Console.Out, j.Stack.Console.Err = io.Discard, io.Discard
	j.Stack.Console.Terse = true
	return j, nil
}

// PullState returns a stack's state file, with its secrets. It is empty if the stack has none.
func (d *Driver) PullState(ctx context.Context, cfg repo.Config, k stack.Key) (state []byte, _ error) {
	j, err := d.openSilently(cfg, k, settings.Plan)
	if err != nil {
		return nil, err
	}
	_, err = j.runLogged(func() (err error) {
		state, err = j.pullState(ctx)
		return err
	})
	return state, err
}

// pullState reads the stack's state with the tool.
func (j *Job) pullState(ctx context.Context) ([]byte, error) {
	j.Stack.Spec.ReuseTags()
	if err := j.Stack.ResolveTool(ctx); err != nil {
		return nil, err
	}
	return j.Stack.PullState(ctx)
}

func (j *Job) readContents(ctx context.Context) (inventory.Contents, error) {
	raw, err := j.pullState(ctx)
	if err != nil {
		return inventory.Contents{}, err
	}
	return inventory.ReadContents(raw)
}
