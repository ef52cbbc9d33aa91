package rollout

import (
	"slices"
	"strings"
	"testing"
)

func TestOnlyAwaitedStacksHoldAStack(t *testing.T) {
	t.Parallel()
	// In each environment, app depends on net. Production follows dev, and dns stands alone.
	dependencies := map[string]string{"dev/app": "dev/net", "prod/app": "prod/net"}
	predecessors := map[string]string{"dev/app": "dev/net", "prod/net": "dev/net", "prod/app": "dev/app dev/net prod/net"}
	all := strings.Fields("dev/app dev/net dns prod/app prod/net")
	for _, c := range []struct{ name, held, unchanged, waiting string }{
		{name: "nothing is held"},
		{name: "a stack without ties", held: "dns"},
		{name: "a dependency", held: "dev/net", waiting: "dev/app prod/app prod/net"},
		{name: "an earlier environment", held: "dev/app", waiting: "prod/app"},
		{name: "order does not hold a stack without changes", held: "dev/app", unchanged: "prod/app"},
		{name: "a dependency does", held: "prod/net", unchanged: "prod/app", waiting: "prod/app"},
		{name: "so does a dependency that waits", held: "dev/net", unchanged: "dev/app prod/app", waiting: "dev/app prod/app prod/net"},
		{name: "an environment without changes", held: "dev/net", unchanged: "prod/net prod/app", waiting: "dev/app"},
	} {
		order := Order[string]{
			Dependencies: func(key string) []string { return strings.Fields(dependencies[key]) },
			Predecessors: func(key string) []string { return strings.Fields(predecessors[key]) },
			HasChanges:   func(key string) bool { return !slices.Contains(strings.Fields(c.unchanged), key) },
		}
		var waiting []string
		for _, key := range all {
			if _, waits := order.FindAwaited(key, func(other string) bool { return other == c.held }); waits {
				waiting = append(waiting, key)
			}
		}
		if got := strings.Join(waiting, " "); got != c.waiting {
			t.Errorf("%s: %q wait, want %q", c.name, got, c.waiting)
		}
	}
}
