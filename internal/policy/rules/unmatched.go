package rules

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"

	"github.com/assize-iac/assize/internal/plan"
)

// unmatchedPaths returns a note for each path of the rule that names a key which no
// selected resource has. Such a path is often misspelt, and the rule then passes.
func (r *Rule) unmatchedPaths(p *plan.Plan) (notes []string) {
	if r.Op == "" {
		return nil
	}
	// The paths of conditions are looked up only on the resources that the rule's "declared" conditions select.
	selector := *r
	selector.When = slices.DeleteFunc(slices.Clone(r.When), func(c Clause) bool { return c[0].Op != Declared })
	anyType := len(selector.When) > 0 && len(r.Types) == 0
	for i, c := range append([]Condition{{Path: r.Path, Op: r.Op}}, slices.Concat(r.When...)...) {
		scope := &selector
		if i == 0 {
			scope = r
		}
		depth, keys := scope.unmatchedStep(p, c.Path, c.Op != Declared)
		if keys == nil {
			continue
		}
		key := c.Path[depth].Key
		nearest, distance := nearestKey(key, keys)
		// A missing key is expected, and noted only if it looks like a typo, in two cases: the rule requires the key,
		// so there is a finding already, or the rule tests for its presence. The second case excludes top-level
		// attributes, which are always in the plan.
		expected := anyType || c.Op == Declared || i == 0 && r.NeedsValue() || depth > 0 && (c.Op == Absent || c.Op == Exists)
		if typo := nearest != "" && distance <= min(2, len(key)/3); expected && !typo {
			continue
		}
		note := fmt.Sprintf("rule %s: no selected resource has %s", r.ID, c.Path[:depth+1])
		if nearest != "" {
			note += "; the nearest attribute is " + slices.Concat(c.Path[:depth], plan.Path{{Key: nearest}}).String()
		}
		if !slices.Contains(notes, note) {
			notes = append(notes, note)
		}
	}
	return notes
}

// missedInstances returns a note for each address of the rule that names a resource whose
// instances it does not select.
func (r *Rule) missedInstances(p *plan.Plan) (notes []string) {
	for _, glob := range r.Addresses {
		missed := func(c plan.Change) bool {
			return strings.HasPrefix(c.Address, glob.String()+"[") && strings.HasSuffix(c.Address, "]") && !r.selectsAddress(&c)
		}
		if slices.ContainsFunc(p.Changes, missed) {
			notes = append(notes, fmt.Sprintf("rule %s: address %s does not match its instances; add \"%s[*]\"", r.ID, glob, glob))
		}
	}
	return notes
}

// unmatchedStep returns the first step of path that no selected resource has, and the
// keys found in its place. keys is nil if the path exists, or if it only ends at
// null, unknown or empty values, which say nothing about its spelling. If conditional,
// only values to which the rule applies count.
func (r *Rule) unmatchedStep(p *plan.Plan, path plan.Path, conditional bool) (deepest int, keys map[string]bool) {
	for i := 0; i < len(p.Changes) && deepest < len(path); i++ {
		if !r.selectsChange(p, &p.Changes[i]) {
			continue
		}
		evaluatedAttributes(p, &p.Changes[i]).Walk(path, func(depth int, at plan.Cursor) bool {
			if conditional && !r.appliesAt(p, depth, at) {
				return false
			}
			if depth > deepest {
				deepest, keys = depth, nil
			}
			if depth < deepest || depth == len(path) || path[depth].Kind != plan.Key {
				return true
			}
			names, isObject := at.Keys()
			if isObject && keys == nil {
				keys = map[string]bool{}
			}
			for _, name := range names {
				keys[name] = true
			}
			return true
		}, nil)
	}
	return deepest, keys
}

// maxSuggested limits the length of compared keys: edit distance is quadratic.
const maxSuggested = 200

// nearestKey returns the key that is most similar to want and its edit distance, or "" if none is similar. A key that
// contains want counts as similar, as storage_encrypted does for encrypted.
func nearestKey(want string, keys map[string]bool) (nearest string, distance int) {
	want = strings.ToLower(want)
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if max(len(key), len(want)) > maxSuggested {
			continue
		}
		lower := strings.ToLower(key)
		d := levenshtein.ComputeDistance(want, lower)
		similar := d <= len(want)/2 || strings.Contains(lower, want) || strings.HasSuffix(want, "_"+lower) || strings.HasPrefix(want, lower+"_")
		if similar && (nearest == "" || d < distance) {
			nearest, distance = key, d
		}
	}
	return nearest, distance
}
