package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/page"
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

// waitsMax limits the lines about waiting stacks in a heading.
const waitsMax = 5

// describeEnvironments returns the Markdown that names a rollout's environments in order, and the stacks that wait for an earlier one.
func describeEnvironments(stacks []v1.RolloutStack) string {
	groups := groupByEnvironment(stacks)
	if len(groups) == 0 {
		return ""
	}
	done := map[string]bool{}
	for _, s := range stacks {
		done[s.Key] = s.Skip != nil || s.Status == api.StackApplied || s.Status == api.StackUnchanged
	}

	var names, waits []string
	for _, g := range groups {
		names = append(names, Code(g.name))
		for _, s := range g.stacks {
			awaited := slices.DeleteFunc(slices.Clone(s.PromotedFrom), func(key string) bool { return done[key] })
			if len(awaited) > 0 && !done[s.Key] {
				waits = append(waits, fmt.Sprintf("- %s waits for %s", Code(page.Clip(s.Key, 200)), listAwaited(awaited)))
			}
		}
	}

	text := "**Environment:** " + names[0] + "\n\n"
	if len(names) > 1 {
		text = "**Environments:** " + strings.Join(names, " → ") + "\n\n"
	}
	if more := len(waits) - waitsMax; more > 0 {
		waits = append(waits[:waitsMax], fmt.Sprintf("- and %d more, each for its counterparts in earlier environments", more))
	}
	if len(waits) > 0 {
		text += strings.Join(waits, "\n") + "\n\n"
	}
	return text
}

func listAwaited(keys []string) string {
	const shownMax = 3
	var items []string
	for _, key := range keys[:min(len(keys), shownMax)] {
		items = append(items, Code(page.Clip(key, 200)))
	}
	if len(keys) > shownMax {
		items = append(items, fmt.Sprintf("and %d more", len(keys)-shownMax))
	}
	return strings.Join(items, ", ")
}
