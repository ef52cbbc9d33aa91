package ci

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// HoldOptions are the user's choices about the stacks that a pipeline holds.
type HoldOptions struct {
	RequireReview   bool     // commits without a record of a pull request's plan count as unreviewed
	Accepted        []string // see [shown.AcceptCode]
	AllowLocalState bool
}

// Holds decides which of a merge's plans must not be applied (docs/reference/ci.md#held-stacks).
type Holds struct {
	HoldOptions
	Job        *Job
	Repository *repo.Repository
	History    History
	Reviews    *Reviews
	Variables  Variables
	Awaited    Awaited
	Named      []stack.Key // the stacks that a manual run names

	Notes []string // notes about the differences from the reviews that cause no hold
}

// Check returns the reason why the pipeline must not apply a planned stack, or nil. declared lists the stack's
// variables; see [ListStored].
func (h *Holds) Check(ctx context.Context, k stack.Key, result api.StackResult, state stack.State, changes []shown.Change, declared []string) error {
	former := stack.Key{Path: h.Repository.FormerDirs[k.Path], Instance: k.Instance}
	for _, key := range []string{k.String(), former.String()} {
		if len(h.History.Record.Of(key).Unsaved) > 0 {
			return problem.New(api.Refused, "an earlier apply could not write the state of %s, so this plan may create its resources again", key).
				WithRefusal("unsaved_state").
				WithHint("%s", h.Job.RecoverHint(key))
		}
	}

	changing := rollout.Unfinished(result)
	if err := h.checkOrder(k, changing); err != nil || !changing {
		return err
	}
	if err := h.Job.checkStateOutlives(state); err != nil && !h.AllowLocalState {
		return err
	}
	if err := h.checkEnvironment(ctx, k); err != nil {
		return err
	}
	variablesCode, err := h.checkVariables(ctx, k, declared)
	if err != nil {
		return err
	}
	needsRecord := h.RequireReview || len(result.MayMoveTo) > 0
	return h.checkReviewed(ctx, k, changes, needsRecord, variablesCode)
}

// checkOrder holds a stack that must wait for a pending stack of another job, or that may depend on configuration which
// cannot be read.
func (h *Holds) checkOrder(k stack.Key, changing bool) error {
	g := h.Repository.Graph
	s, _ := g.Stack(k)
	references := len(s.Reads) + len(s.PartialReads) + len(s.DependsOn) + len(s.MayDependOn) + len(s.OutputInputs) + len(s.After)
	if s.Stage.IsPromoted() && s.Stage.Position > 1 { // a stack of an earlier environment may be among the stacks that cannot be read
		references++
	}
	if len(h.Repository.TreeProblems()) > 0 || len(h.Repository.Scan.Problems) > 0 && references > 0 {
		return problem.New(api.Refused, "it may depend on configuration that cannot be read").
			WithRefusal("unreadable_dependency").
			WithHint("merge a fix for that error")
	}
	if err := h.Repository.CheckReferences([]stack.Key{k}); err != nil {
		return err
	}

	order := rollout.NewOrder(g, api.RolloutApply)
	order.HasChanges = func(other stack.Key) bool { return other == k && changing }
	required := g.Sequenced().Dependencies(k)
	for _, first := range order.ListAwaited(k) {
		switch {
		case !slices.Contains(h.Awaited.Keys, first):
		case !slices.Contains(required, first) && !h.Awaited.goesFirst(first, k, h.History.Base(k.String())):
		case slices.Contains(h.Named, k) && !slices.Contains(h.Named, first):
			h.Notes = append(h.Notes, fmt.Sprintf("%s is named, so it does not wait for the unapplied %s", k, first))
		default:
			return problem.New(api.Refused, "it waits for %s, which is not applied yet", first).
				WithRefusal("order").
				WithHint("run the pipeline again once that can be applied; to go first, start a manual run with stacks set to %s", k)
		}
	}
	return nil
}

// checkReviewed holds back a stack whose plan destroys objects that no merged pull request showed. The hint repeats
// variablesCode, the accept code for changed variables, because the next run needs that code too.
func (h *Holds) checkReviewed(ctx context.Context, k stack.Key, changes []shown.Change, needsRecord bool, variablesCode string) error {
	if len(changes) == 0 {
		return nil
	}
	base := h.History.Base(k.String())
	reviewed, recorded, err := h.Reviews.Since(ctx, base, k)
	if err == nil && !recorded && !needsRecord {
		if losses, _ := shown.Unreviewed(reviewed, changes); len(losses) > 0 {
			h.Notes = append(h.Notes, fmt.Sprintf("%s: applied without a review, because of --require-review=false: %s", k, listChanges(losses)))
		}
		return nil
	}

	cause, alternative := "no merged pull request showed", "merge a fix"
	if err != nil {
		cause, alternative = fmt.Sprintf("the forge cannot be read (%v), so there is no review of", err), adviseOnFailure(err, "run the pipeline again")
	} else if h.Job.Forge.Token == "" {
		cause, alternative = "without "+TokenVariable+" there is no review of", "give all jobs that token for future changes"
	}
	losses, others := shown.Unreviewed(reviewed, changes)
	if h.Job.Forge.Token != "" { // without a token, no change has a review
		h.noteUnreviewed(k, cause, reviewed, others)
	}
	if len(losses) == 0 {
		return nil
	}

	code := shown.AcceptCode(k.String(), base, losses)
	if slices.Contains(h.Accepted, code) {
		h.Notes = append(h.Notes, fmt.Sprintf("%s: accepted without a review: %s", k, listChanges(losses)))
		return nil
	}
	if variablesCode != "" {
		code = variablesCode + "," + code
	} else if len(h.Accepted) > 0 {
		alternative = "no given code is for these changes; " + alternative
	}
	return problem.New(api.Refused, "%s this: %s", cause, listChanges(losses)).
		WithRefusal("unreviewed_destroy").
		WithHint("%s; or, to accept exactly this, start a manual run with accept set to %s (%s=%[2]s)", alternative, code, AcceptVariable)
}

// noteUnreviewed reports the changes that cause no hold, although no review covers them.
func (h *Holds) noteUnreviewed(k stack.Key, cause string, reviewed, changes []shown.Change) {
	var altered, unseen []shown.Change
	for _, c := range changes {
		if slices.ContainsFunc(reviewed, func(r shown.Change) bool { return r.String() == c.String() }) {
			altered = append(altered, c)
		} else {
			unseen = append(unseen, c)
		}
	}
	if len(unseen) > 0 {
		h.Notes = append(h.Notes, fmt.Sprintf("%s: %s these changes: %s", k, cause, listChanges(unseen)))
	}
	if len(altered) > 0 {
		h.Notes = append(h.Notes, fmt.Sprintf("%s: the merged pull requests showed these changes with other old or new values: %s", k, listChanges(altered)))
	}
}

func listChanges(changes []shown.Change) string {
	var texts []string
	for _, c := range changes {
		texts = append(texts, c.String())
	}
	return stack.Abbreviate(texts, 10)
}

// DescribeLocalState returns a warning that a stack will not be applied because its state would not outlive the CI job.
// It returns "" for other stacks.
func (j *Job) DescribeLocalState(g stack.Graph, k stack.Key) string {
	s, _ := g.Stack(k)
	if err := j.checkStateOutlives(s.State); err != nil {
		return fmt.Sprintf("%s will not be applied: %v; %s", k, err, problem.Hint(err))
	}
	return ""
}

// checkStateOutlives refuses a local state file that would be lost when the job ends: one in the job's clone, or
// anywhere on a disposable runner.
func (j *Job) checkStateOutlives(state stack.State) error {
	if state.Type != "local" {
		return nil
	}
	file := locateState(state, filepath.Join(j.Top, j.Dir))
	where := file
	if name, err := filepath.Rel(j.Top, resolveLinks(file)); err == nil && filepath.IsLocal(name) {
		where = filepath.ToSlash(name) + " in the job's clone"
	} else if !j.disposable {
		return nil
	}
	return problem.New(api.Refused, "its state is the file %s, and would be lost with the runner", where).
		WithRefusal("local_state").
		WithHint("give it a remote backend, or list it under stacks.exclude; if your pipeline saves that file itself, pass --allow-local-state to assize ci plan")
}

// locateState returns the file of a local state, for the stacks below root.
func locateState(state stack.State, root string) string {
	file := filepath.FromSlash(state.ID)
	if filepath.IsAbs(file) {
		return file
	}
	return filepath.Join(root, file)
}

// resolveLinks follows the links in the part of a path that exists.
func resolveLinks(file string) string {
	if resolved, err := filepath.EvalSymlinks(file); err == nil {
		return resolved
	}
	if parent := filepath.Dir(file); parent != file {
		return filepath.Join(resolveLinks(parent), filepath.Base(file))
	}
	return file
}
