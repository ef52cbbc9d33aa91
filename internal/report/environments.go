package report

import (
	"slices"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
)

// An environmentGroup holds the stacks of a rollout that are in one listed environment.
type environmentGroup struct {
	name   string
	stacks []v1.RolloutStack
}

// groupByEnvironment returns the rollout's environments in the order of assize.yaml, or nil if it lists none.
func groupByEnvironment(stacks []v1.RolloutStack) (groups []environmentGroup) {
	byOrder := func(a, b v1.RolloutStack) int { return a.EnvironmentOrder - b.EnvironmentOrder }
	for _, s := range slices.SortedStableFunc(slices.Values(stacks), byOrder) {
		if s.EnvironmentOrder == 0 {
			continue
		}
		i := slices.IndexFunc(groups, func(g environmentGroup) bool { return g.name == s.Environment })
		if i < 0 {
			i = len(groups)
			groups = append(groups, environmentGroup{name: s.Environment})
		}
		groups[i].stacks = append(groups[i].stacks, s)
	}
	return groups
}

// describeEnvironments returns the Markdown that names a rollout's environments in order.
func describeEnvironments(stacks []v1.RolloutStack) string {
	var names []string
	for _, g := range groupByEnvironment(stacks) {
		names = append(names, Code(g.name))
	}
	switch len(names) {
	case 0:
		return ""
	case 1:
		return "**Environment:** " + names[0] + "\n\n"
	}
	return "**Environments:** " + strings.Join(names, " → ") + "\n\n"
}
