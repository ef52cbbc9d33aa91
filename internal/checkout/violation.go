package checkout

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// explain returns the violations as one error, or nil if there are none.
func (s *survey) explain(violations []rollout.Violation) error {
	if len(violations) == 0 {
		return nil
	}

	var notices []problem.Notice
	var hints []string
	for _, v := range violations {
		message, hint := v.Message(), v.SharingHint()
		switch v.Code {
		case rollout.BrokenReader:
			hint = s.previewHint([]string{v.Stack})
		case rollout.UndeclaredMove:
			hint = "declare the move as the plan's warning says, and plan again; to destroy the objects regardless: assize apply" +
				shellWords(append([]string{v.Stack}, v.Others...))
		case rollout.IncompleteMove:
			hint = "plan and apply them together: assize plan" + shellWords(append([]string{v.Stack}, v.Others...)) + "; assize apply"
		case rollout.FormerReader:
			hint = s.formerReaderHint(v)
		case rollout.RemainingDependent:
			message, hint = message+s.describeUnread(v.Others), s.dependentsHint(v)
		}
		if s.driver.InPipeline {
			hint = cmp.Or(pipelineHint(v), hint)
		}

		notices = append(notices, problem.Notice{Code: v.Code, What: "rollout", Message: message, Hint: hint})
		if !slices.Contains(hints, hint) {
			hints = append(hints, hint)
		}
	}
	err := problem.New(api.Conflict, "%s", strings.Join(problem.Messages(notices), "; ")).WithHint("%s", strings.Join(hints, "; also, "))
	return run.RefuseAs(err, notices)
}

// pipelineHint returns the hint to show in CI for a violation whose usual hint names a local command. It returns "" for
// other violations.
func pipelineHint(v rollout.Violation) string {
	others := stack.Abbreviate(v.Others, rollout.NamesMax)
	switch v.Code {
	case rollout.UndeclaredMove:
		return "merge the entry that the plan's warning gives"
	case rollout.IncompleteMove:
		return "one job must plan both: start a manual run with stacks set to" + shellWords(append([]string{v.Stack}, v.Others...)) +
			", or if they are in different environments, apply the move from a clone"
	case rollout.FormerReader:
		return "apply " + others + ", if necessary with a manual run that names it, and run the pipeline again; " +
			"to go first, start a manual run with stacks set to " + v.Stack
	case rollout.RemainingDependent:
		return "first merge a change that removes the dependency from " + others
	}
	return ""
}

// explainByStack is [survey.explain] for each stack. A stack that is not ready to be applied gets its own refusal instead.
func (s *survey) explainByStack(violations []rollout.Violation) map[string]error {
	grouped := map[string][]rollout.Violation{}
	for _, v := range violations {
		grouped[v.Stack] = append(grouped[v.Stack], v)
	}

	errs := map[string]error{}
	for key, own := range grouped {
		if errs[key] = s.stacks[key].refusal; errs[key] == nil {
			errs[key] = s.explain(own)
		}
	}
	return errs
}

func (s *survey) describeUnread(dependents []string) string {
	for _, key := range dependents {
		if err := s.stacks[key].stateErr; err != nil {
			return " (cannot tell whether " + key + " is empty: " + err.Error() + ")"
		}
	}
	return ""
}

func (s *survey) dependentsHint(v rollout.Violation) string {
	const wayOn = "; to keep them without the dependency, add --ignore-dependents"
	isUnplanned := func(key string) bool { return !s.stacks[key].isPending() }
	if s.last.Kind == api.RolloutDestroy && !isUnplanned(v.Stack) && !slices.ContainsFunc(v.Others, isUnplanned) {
		return "assize apply --all destroys the dependents first" + wayOn
	}

	if _, listed := s.repository.Graph.Stack(s.stacks[v.Stack].key); !listed {
		// The stack is not in the dependency graph, so no rollout can include it, and its dependents must be destroyed
		// one by one.
		return "first destroy each of them, with assize plan --destroy KEY and assize apply KEY" + wayOn
	}

	var destroyed []stack.Key
	var names []string
	for _, facts := range s.listFacts() {
		if facts.Applies && facts.DestroysAll {
			destroyed, names = append(destroyed, s.stacks[facts.Key].key), append(names, facts.Key)
		}
	}
	for _, k := range s.repository.Graph.Dependents(destroyed...) {
		if !s.findStack(k).Empty {
			names = append(names, k.String())
		}
	}

	command := "assize plan --destroy"
	if s.driver.Destroy {
		command = "assize destroy"
	}
	return "name the dependents too: " + command + shellWords(names) + wayOn
}

// hintKeysMax is the number of stacks above which a hint describes a plan command instead of giving it.
const hintKeysMax = 10

// previewHint offers both ways to continue after a failed preview: correct the preview, or apply the upstream
// stacks regardless.
func (s *survey) previewHint(upstreams []string) string {
	if s.driver.InPipeline {
		return "correct the failed preview; to change the outputs regardless, name their stack in a manual run after the merge"
	}
	return correctPreviewHint(s.last) + "; to change the outputs regardless: assize apply" + shellWords(upstreams)
}

// correctPreviewHint offers the safe way to continue after a failed preview: correct it and plan all stacks
// again, because only a new rollout repeats a preview.
func correctPreviewHint(r api.Rollout) string {
	return "correct the failed preview, and " + planTogetherHint(r)
}

func planTogetherHint(r api.Rollout) string {
	command := "the same plan command"
	if len(r.Stacks) <= hintKeysMax {
		command = "assize plan"
		for _, result := range r.Stacks {
			command += shellWords([]string{result.Stack})
		}
	}
	return "plan the stacks together again with " + command
}

// listBreakingUpstreams returns the stacks whose planned outputs have made a reader's preview fail.
func listBreakingUpstreams(r api.Rollout) []string {
	return slices.Concat(slices.Collect(maps.Values(r.FailedPreviews))...)
}

// HeldByReaders returns the hint for a rollout that cannot be applied because a dependent stack's preview failed
// against the planned outputs of an unfinished stack. It returns "" for other rollouts.
func HeldByReaders(r api.Rollout) string {
	upstreams := listBreakingUpstreams(r)
	for _, result := range r.Stacks {
		if rollout.Unfinished(result) && slices.Contains(upstreams, result.Stack) {
			return correctPreviewHint(r)
		}
	}
	return ""
}

// AdviseAfterSeparatePlan returns the next step if a single stack's plan hides a problem that the last rollout
// found in that stack, or "". Applying the stack by name would bypass the rollout's guards.
func (j *Job) AdviseAfterSeparatePlan(p PlanResult) string {
	last, _ := LastRollout(j.Config) // if the last rollout cannot be read, treat it as empty
	own := rollout.Find(&last, j.Key)
	if !rollout.Unfinished(own) || rollout.Destroys(p.Warrant) {
		return ""
	}

	isPendingUpstream := func(other api.StackResult) bool {
		return slices.Contains(own.Upstream, other.Stack) && rollout.Unfinished(other)
	}
	switch {
	case len(own.MayMoveTo) > 0 && p.Warrant.Summary.Destroy > 0:
		return "declare the move to " + stack.Abbreviate(own.MayMoveTo, rollout.NamesMax) + ", and " + planTogetherHint(last)
	case slices.Contains(listBreakingUpstreams(last), j.Key.String()) && rollout.CountOutputChanges(p.Plan) > 0:
		return correctPreviewHint(last)
	case slices.ContainsFunc(last.Stacks, isPendingUpstream):
		return "to include the unapplied changes of its dependencies, " + planTogetherHint(last)
	}
	return ""
}

func shellWords(words []string) (line string) {
	for _, word := range words {
		line += " " + problem.ShellWord(word)
	}
	return line
}
