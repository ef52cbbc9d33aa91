package flow

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// DecideSkip accepts or refuses a skip command. The command's author must be allowed to apply
// every stack that the skip holds back, including dependents. Outdated plans are no reason to
// refuse a skip, because a merge could apply the stack while the user waits for new plans.
func (st *State) DecideSkip(c Command, users People) error {
	r := cmp.Or(st.Rollout, &hosted.Rollout{})
	gone, _ := r.ListLeftBehind()
	candidates := slices.Concat(r.Members.OwnKeys(), gone)
	if _, unknown := chooseKeys(slices.Clone(candidates), c.Stacks); len(unknown) > 0 {
		st.refuseCommand(c, "no planned stack matches "+report.StackList(unknown)+suggestKey(unknown[0], candidates)+".")
		return nil
	}
	deleted, _ := chooseKeys(slices.Clone(gone), c.Stacks)
	keys := slices.DeleteFunc(r.Members.OwnKeys(), func(key string) bool {
		// The key of a deleted stack does not name the instances that replace it.
		names := func(pattern string) bool { return !slices.Contains(gone, pattern) && stack.Selects(pattern, key) }
		return !slices.ContainsFunc(c.Stacks, names) || r.Member(key).Is(api.StackApplied)
	})
	if len(keys)+len(deleted) == 0 {
		st.refuseCommand(c, "those stacks are already applied.")
		return nil
	}

	held := r.Members.WithDependents(keys)
	refusals := append(r.SkipperRefusals(users, c.login, held, deleted), r.Members.SkipRefusals(held, "finish that first, or move it to another pull request")...)
	if users.Err() != nil {
		return users.Err()
	}
	if len(refusals) > 0 {
		st.refuseCommand(c, "nothing is skipped.\n\n"+report.GateRefusals(problem.Refusals(refusals)))
		return nil
	}

	st.Requests.addSkips(keys, deleted, v1.StackSkip{By: c.login, Reason: c.Override.Reason})
	r.Members.SetSkips(st.Skips)
	r.ObserveAbandons(st.Abandons)
	r.Settle()
	st.auditOf(c).Stacks = slices.Concat(held, deleted)
	reply := "**Skipped** " + report.StackList(slices.Concat(held, deleted)) + ". "
	if overlaps(held, sortedKeys(r.FindHolds())) {
		reply += "After the merge, the changes are held until you promote them: comment `assize apply` here, with `--environment NAME` for one environment. "
	} else if len(held) > 0 {
		reply += "After the merge, the changes stay pending on the base branch. "
	}
	if len(deleted) > 0 {
		reply += "The resources of " + report.StackList(deleted) + " stay, and no stack will manage them. "
	}
	st.queueReply(reply + "To withdraw this, comment " + report.Code("assize reset "+strings.Join(c.Stacks, " ")) + ".")
	return nil
}

// followSkips extends each skip to the key that the skipped stack has in the new rollout r.
// The key can change, for example after a rename on the base branch.
func (rq *Requests) followSkips(stacks map[string]hosted.ServerStack, r *hosted.Rollout) {
	for _, key := range slices.Sorted(maps.Keys(rq.Skips)) {
		if m := findMember(r, stacks[key]); m != nil && m.Key != key {
			rq.Skips[m.Key] = rq.Skips[key]
		}
	}
}

// withdrawSkips withdraws the skips that match the patterns and plans again. It reports whether any skip matched.
func (st *State) withdrawSkips(patterns []string) bool {
	keys := st.chooseAliased(rollout.Union(slices.Collect(maps.Keys(st.Skips)), slices.Collect(maps.Keys(st.Abandons))), patterns)
	st.Requests.dropSkips(keys)
	if len(keys) == 0 {
		return false
	}

	if st.PullRequest.Merged { // the user who merged did not ask for an apply of the skipped stacks
		st.Gate.setMergeApply(false)
	}
	st.requestReplan()
	st.queueReply("No longer skipping " + report.StackList(keys) + ". Planning again.")
	return true
}

// refuseSkippedApply rejects an apply command if one of its patterns matches only skipped
// stacks. unknown are the patterns that match no stack that can be applied.
func (st *State) refuseSkippedApply(unknown []string) bool {
	named, _ := chooseKeys(st.Rollout.Members.SkippedKeys(), unknown)
	if len(unknown) == 0 || len(named) == 0 {
		return false
	}
	cause := cmp.Or(st.Rollout.Member(named[0]).Skip.Via, named[0])
	st.queueReply("**Apply refused:** this pull request skips " + report.StackList(named) + ". To withdraw that, comment " + report.Code("assize reset "+cause) + ".")
	return true
}

// resolveExclusions replaces a command's patterns and its --skip and --environment flags with the keys of the stacks that
// remain. It refuses the command and reports false if a pattern matches no stack, or if no stack remains.
func (st *State) resolveExclusions(c *Command) bool {
	candidates := cmp.Or(st.Rollout, &hosted.Rollout{}).Members.ApplicableKeys()
	if c.Verb == hosted.VerbPlan || c.Verb == hosted.VerbDestroy || c.Verb == hosted.VerbReset {
		candidates = st.KnownKeys()
	} else if c.Verb == hosted.VerbUnlock {
		candidates = st.HeldStacks()
	} else if st.HasEnded() && st.Rollout != nil {
		candidates = st.Rollout.Unfinished()
	}
	return st.resolveExclusionsAmong(c, candidates)
}

func (st *State) resolveExclusionsAmong(c *Command, candidates []string) bool {
	if len(c.Except)+len(c.Environments) == 0 {
		return true
	}

	keys, unknown := chooseKeys(candidates, c.Stacks)
	var left []string
	if len(c.Except) > 0 { // no pattern would choose every stack
		left = st.chooseAliased(st.KnownKeys(), c.Except)
	}
	_, misspelt := chooseKeys(st.KnownKeys(), c.Except)
	if unknown = append(unknown, misspelt...); len(unknown) > 0 {
		st.refuseCommand(*c, "no stack matches "+report.StackList(unknown)+suggestKey(unknown[0], st.KnownKeys())+".")
		return false
	}
	keys, err := st.keepEnvironments(keys, c.Environments)
	if err != nil {
		st.refuseCommand(*c, explainError(err))
		return false
	}
	if keys = slices.DeleteFunc(keys, func(key string) bool { return slices.Contains(left, key) }); len(keys) == 0 {
		st.refuseCommand(*c, "the selection leaves no stack.")
		return false
	}

	st.auditOf(*c).Stacks = slices.Clone(keys)
	for i, key := range keys {
		// Pass each stack that the user did not name as an exact pattern, because a plain key tells the gate that the
		// user accepts breaking the stacks that read that stack's outputs.
		if c.Verb == hosted.VerbApply && !slices.Contains(c.Stacks, key) {
			keys[i] = stack.ExactPattern(key)
		}
	}
	c.Stacks = keys
	return true
}

// suggestKey returns a Markdown suggestion of the key that is most similar to a misspelt name, or "" if no key is similar.
func suggestKey(name string, keys []string) string {
	return strings.TrimRight(" "+report.Prose(strict.Near(name, keys)), " ")
}

// keepEnvironments returns the keys of the rollout's stacks that are in one of the environments, or all keys if there are no names.
func (st *State) keepEnvironments(keys, names []string) ([]string, error) {
	if len(names) == 0 {
		return keys, nil
	}
	var known, selected []string
	for _, m := range cmp.Or(st.Rollout, &hosted.Rollout{}).Members {
		if m.Environment != "" && !slices.Contains(known, m.Environment) {
			known = append(known, m.Environment)
		}
		if slices.Contains(names, m.Environment) && slices.Contains(keys, m.Key) {
			selected = append(selected, m.Key)
		}
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, problem.New(api.NotFound, "no stack of this pull request has the environment %.100q%s", name, strict.Near(name, known)).
				WithHint("its environments are: %s; to add a stack, comment: assize plan STACK", cmp.Or(stack.Abbreviate(known, 10), "none yet"))
		}
	}
	return selected, nil
}
