package suite

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
)

// Cover merges a policy's coverage over several plans: how many changes each rule examined, which
// rules found nothing at all, and which lines were evaluated. Rules and files are in order of first
// appearance (docs/reference/testing.md#coverage).
func Cover(verdicts []api.Verdict, lines [][]api.FileLines) api.Coverage {
	out := api.Coverage{Rules: []api.RuleCount{}, Idle: []string{}, Files: []api.FileLines{}}
	found, named := map[string]bool{}, map[string]int{}
	for _, v := range verdicts {
		for _, r := range v.Rules {
			i, ok := named[r.Rule]
			if !ok {
				i, named[r.Rule] = len(out.Rules), len(out.Rules)
				out.Rules = append(out.Rules, api.RuleCount{Rule: r.Rule})
			}
			out.Rules[i].Matched += r.Matched
		}
		for _, f := range v.Findings {
			found[f.Rule] = true
		}
	}
	for _, r := range out.Rules {
		if !found[r.Rule] && !hasCustomNames(found, named) {
			out.Idle = append(out.Idle, r.Rule)
		}
	}
	out.Files = mergeCoverage(lines)
	return out
}

// hasCustomNames reports whether findings have their own names, as Rego results may, and so cannot be
// attributed to rules.
func hasCustomNames(found map[string]bool, named map[string]int) bool {
	for rule := range found {
		if _, ok := named[rule]; !ok {
			return true
		}
	}
	return false
}

// mergeCoverage merges coverage: a line is covered if any plan covered it.
func mergeCoverage(lines [][]api.FileLines) []api.FileLines {
	var names []string
	covered, all := map[string]map[int]bool{}, map[string]map[int]bool{}
	for _, files := range lines {
		for _, f := range files {
			if all[f.File] == nil {
				names = append(names, f.File)
				covered[f.File], all[f.File] = map[int]bool{}, map[int]bool{}
			}
			for _, n := range f.Covered {
				covered[f.File][n], all[f.File][n] = true, true
			}
			for _, n := range f.Missed {
				all[f.File][n] = true
			}
		}
	}
	out := []api.FileLines{}
	for _, name := range names {
		f := api.FileLines{File: name, Covered: []int{}, Missed: []int{}}
		for _, n := range slices.Sorted(maps.Keys(all[name])) {
			if covered[name][n] {
				f.Covered = append(f.Covered, n)
			} else {
				f.Missed = append(f.Missed, n)
			}
		}
		out = append(out, f)
	}
	return out
}
