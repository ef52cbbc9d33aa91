package cli

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A ciSelection holds the stacks that a CI job is responsible for (docs/reference/ci.md#selecting-stacks).
type ciSelection struct {
	branch   []stack.Key // all stacks that the job's branch applies
	selected []stack.Key // the stacks in the field branch that this job selects
	forced   bool        // the selected stacks are planned even if they have not changed
	named    []stack.Key // the stacks that are named by key, whether or not this job selects them
	deleted  []stack.Key // the deleted stacks that a manual run names and this job selects
}

// checkPatterns refuses an argument or a --skip pattern that matches neither a stack of r nor one of the former keys.
func (c *ciCommand) checkPatterns(r *repo.Repository, former []string) error {
	patterns := slices.DeleteFunc(slices.Concat(c.choice.args, c.choice.skip), func(pattern string) bool {
		return slices.ContainsFunc(former, func(key string) bool { return stack.Selects(path.Clean(pattern), key) })
	})
	_, err := r.Filter(patterns, nil)
	switch {
	case err == nil || len(r.Scan.Problems) > 0:
		return nil
	case problem.Code(err) == api.NotFound:
		return replaceHint(err, "edit the pipeline's file to correct the pattern, or to remove it if its stacks are gone; "+problem.Hint(err))
	}
	return err
}

// selectStacks returns the stacks of r that the CI job is responsible for. former lists the stack keys of an earlier
// commit, because a pattern may match only deleted stacks.
func (c *ciCommand) selectStacks(r *repo.Repository, former []string, record rollout.PipelineRecord) (s ciSelection, err error) {
	if err := c.checkPatterns(r, slices.Concat(former, record.Keys(), record.Retired)); err != nil {
		return s, err
	}
	missing := slices.DeleteFunc(slices.Clone(former), func(key string) bool { return isStack(r, key) })

	// An entry asks for a destroy only if it is the whole key of a deleted stack and selects no remaining stack. A
	// directory, for example, still selects its instances.
	var manual, deleted []string
	for _, entry := range splitList(c.stacks) {
		if _, noMatch := r.Filter([]string{entry}, nil); noMatch == nil {
			manual = append(manual, entry)
		} else if slices.Contains(missing, path.Clean(entry)) {
			deleted = append(deleted, path.Clean(entry))
		} else {
			return s, replaceHint(noMatch, "set stacks to keys or patterns that start at the directory of assize.yaml, or to the whole keys of deleted stacks")
		}
	}
	slices.Sort(deleted)
	s.deleted = keysWhere(stackSelection{args: slices.Compact(deleted)}.namedKeys(), func(k stack.Key) bool { return c.selects(k.String()) })
	inManualRun, err := r.Filter(manual, nil)
	if err != nil {
		return s, err
	}
	if len(deleted) > 0 && len(manual) == 0 {
		inManualRun = func(string) bool { return false }
	}
	if !c.choice.changed {
		manual = append(manual, c.choice.args...)
	}
	s.forced = c.choice.all || len(manual) > 0
	s.named = stackSelection{args: manual}.namedKeys()

	elsewhere := map[string][]string{}
	for _, k := range r.Keys() {
		selected, other := c.selects(k.String()) && inManualRun(k.String()), c.job.OtherBranch(k)
		switch {
		case other == "" && selected:
			s.branch, s.selected = append(s.branch, k), append(s.selected, k)
		case other == "":
			s.branch = append(s.branch, k)
		case slices.Contains(s.named, k):
			return s, problem.New(api.Refused, "%s is applied from the branch %s", k, other).
				WithRefusal("wrong_branch").
				WithHint("run the pipeline of that branch")
		case selected:
			elsewhere[other] = append(elsewhere[other], k.String())
		}
	}
	for _, branch := range slices.Sorted(maps.Keys(elsewhere)) {
		c.addNote("left to the pipeline of " + branch + ": " + stack.Abbreviate(elsewhere[branch], 10))
	}
	return s, nil
}

func isStack(r *repo.Repository, key string) bool {
	k, _ := stack.ParseKey(key) // the graph has no stack for an invalid key
	_, found := r.Graph.Stack(k)
	return found
}

// selects reports whether the arguments, --environment, --skip and the working directory include a stack.
func (c *ciCommand) selects(key string) bool {
	matches := func(pattern string) bool { return stack.Selects(path.Clean(pattern), key) }
	switch dir, _, _ := strings.Cut(key, ":"); {
	case !c.isInEnvironment(key), slices.ContainsFunc(c.choice.skip, matches):
		return false
	case len(c.choice.args) > 0:
		return slices.ContainsFunc(c.choice.args, matches)
	default:
		return c.folder == "." || strings.HasPrefix(dir+"/", c.folder+"/")
	}
}

// describeSelection returns the job's stack selection as text, which distinguishes its pull request comments from those
// of other environments. It returns "" if the job selects all stacks.
func (c *ciCommand) describeSelection() string {
	text := stackSelection{args: c.choice.args, skip: c.choice.skip, environments: c.choice.environments}.commandArgs()
	if c.folder != "." {
		text += formatFlag("-C", c.folder)
	}
	return text
}

// splitList splits the value of a manual run's input at spaces, and drops a comma after an entry.
func splitList(text string) []string { return strings.Fields(strings.ReplaceAll(text, ", ", " ")) }

func keysWhere(keys []stack.Key, test func(stack.Key) bool) []stack.Key {
	return slices.DeleteFunc(slices.Clone(keys), func(k stack.Key) bool { return !test(k) })
}
