package scan

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/support/problem"
)

// collectFaults returns [Result.Faults], or nil. built is in the order of s.stacks.
func (s *scanner) collectFaults(built []stackBuild) map[string][]*problem.Error {
	all := map[string][]*problem.Error{}
	// give every broken directory an entry, although a module cycle is reported for only one of them
	for _, dir := range s.broken {
		all[dir] = nil
	}
	add := func(dir string, problems []*problem.Error) {
		if len(problems) > 0 {
			all[dir] = distinctProblems(slices.Concat(all[dir], problems))
		}
	}
	for at, d := range s.read {
		add(at.dir, d.problems)
	}
	for dir, problems := range s.stackFault {
		add(dir, problems)
	}
	for i, b := range built {
		add(s.stacks[i], slices.Concat(b.problems, b.elsewhere))
	}
	if len(all) == 0 {
		return nil
	}
	return all
}

// distinctProblems sorts problems by message and removes repetitions.
func distinctProblems(problems []*problem.Error) []*problem.Error {
	slices.SortFunc(problems, func(a, b *problem.Error) int { return strings.Compare(a.Message, b.Message) })
	return slices.CompactFunc(problems, func(a, b *problem.Error) bool { return a.Message == b.Message })
}
