package repo

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// Select returns the stacks that match any of the keys or patterns, sorted.
func (r *Repository) Select(args []string) ([]stack.Key, error) {
	var keys []stack.Key
	for _, arg := range args {
		found, err := r.findStacks(arg)
		if err != nil {
			return nil, err
		}
		keys = append(keys, found...)
	}
	return distinctKeys(keys), nil
}

func distinctKeys(keys []stack.Key) []stack.Key {
	slices.SortFunc(keys, func(a, b stack.Key) int { return cmp.Compare(a.String(), b.String()) })
	return slices.Compact(keys)
}

// findStacks returns the stacks that match one key or pattern.
func (r *Repository) findStacks(arg string) ([]stack.Key, error) {
	if !stack.IsPattern(arg) {
		s, err := r.Graph.Find(arg)
		if err != nil {
			if faults := r.Scan.Faults[path.Clean(arg)]; len(faults) > 0 {
				return nil, faults[0]
			}
			err = cmp.Or(r.ExplainLeftOut(arg), r.suggestKey(arg, err))
		}
		return []stack.Key{s.Key}, err
	}
	var keys []stack.Key
	for _, k := range r.Keys() {
		ok, err := stack.KeyMatches(arg, k.String())
		if err != nil {
			return nil, err
		}
		if ok {
			keys = append(keys, k)
		}
	}
	if len(keys) == 0 {
		return nil, r.explainNoMatch(arg)
	}
	return keys, nil
}

func (r *Repository) explainNoMatch(arg string) error {
	if err := r.ExplainLeftOut(arg); err != nil {
		return err
	}
	return problem.New(api.NotFound, "no stack matches %q%s", arg, r.suggestPattern(arg)).
		WithHint("list the stacks with assize stacks; patterns start at the root, without ./, and ** crosses directories, so '**:prod' matches every prod instance")
}

// suggestKey adds the nearest key to the error for a stack that was not found, unless the stack's directory is right.
func (r *Repository) suggestKey(arg string, notFound error) error {
	k, err := stack.ParseKey(arg)
	if err != nil || k.Repo != "" || len(r.Graph.In(k.Path)) > 0 {
		return notFound
	}
	var keys []string
	for _, known := range r.Keys() {
		keys = append(keys, known.String())
	}
	remark := strict.Near(arg, keys)
	if remark == "" {
		return notFound
	}
	return problem.New(api.NotFound, "%w%s", notFound, remark).WithHintOf(notFound)
}

// suggestPattern returns a remark about the key, directory or instance that is nearest to a misspelt one, or "".
func (r *Repository) suggestPattern(arg string) string {
	paths, instances, both := stack.CutInstance(arg)
	var candidates []string
	for _, k := range r.Keys() {
		candidates = append(candidates, k.String(), k.Path, path.Dir(k.Path)+"/*", path.Dir(k.Path)+"/**")
		if both && k.Instance != "" {
			variants := []string{paths + ":" + k.Instance, k.Path + ":" + instances}
			candidates = append(candidates, slices.DeleteFunc(variants, func(v string) bool { return !stack.Selects(v, k.String()) })...)
		}
	}
	return strict.Near(arg, slices.DeleteFunc(candidates, func(c string) bool { return strings.HasPrefix(c, "./") }))
}

// Filter returns a test for the keys that match one of only, if there is any, and none of skip. A directory
// matches all its instances. A pattern that matches no stack of the repository is an error.
func (r *Repository) Filter(only, skip []string) (func(key string) bool, error) {
	matches := func(patterns []string, key string) bool {
		return slices.ContainsFunc(patterns, func(pattern string) bool { return pattern != "" && stack.Selects(path.Clean(pattern), key) })
	}
	for _, pattern := range slices.Concat(only, skip) {
		if err := stack.CheckPattern(pattern); err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(r.Keys(), func(k stack.Key) bool { return matches([]string{pattern}, k.String()) }) {
			return nil, r.explainNoMatch(pattern)
		}
	}
	return func(key string) bool { return (len(only) == 0 || matches(only, key)) && !matches(skip, key) }, nil
}

// Narrow divides keys by [Repository.Filter].
func (r *Repository) Narrow(keys []stack.Key, only, skip []string) (kept, left []stack.Key, _ error) {
	keeps, err := r.Filter(only, skip)
	if err != nil {
		return nil, nil, err
	}
	for _, k := range keys {
		if keeps(k.String()) {
			kept = append(kept, k)
		} else {
			left = append(left, k)
		}
	}
	return kept, left, nil
}

// NarrowAffected keeps the affected stacks that pass a test, and numbers their waves again.
func (r *Repository) NarrowAffected(a api.Affected, keeps func(key string) bool) api.Affected {
	a.Stacks = slices.DeleteFunc(a.Stacks, func(s api.AffectedStack) bool { return !keeps(s.Key) })
	a.Blocked = slices.DeleteFunc(a.Blocked, func(s api.BlockedStack) bool { return !keeps(s.Key) })

	numbers := map[string]int{}
	waves := stack.Waves(r.Graph, r.KeysOf(a))
	a.Waves = make([][]string, len(waves))
	for i, wave := range waves {
		for _, k := range wave {
			a.Waves[i], numbers[k.String()] = append(a.Waves[i], k.String()), i
		}
	}
	for i, s := range a.Stacks {
		a.Stacks[i].Wave = numbers[s.Key]
	}
	return a
}
