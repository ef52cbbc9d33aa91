package rollout_test

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
)

func TestExit(t *testing.T) {
	t.Parallel()
	result := func(s api.StackStatus, exit int) api.StackResult { return api.StackResult{Status: s, Exit: exit} }
	for name, tt := range map[string]struct {
		results []api.StackResult
		want    int
	}{
		"none":             {results: nil, want: 0},
		"good":             {results: []api.StackResult{result(api.StackPlanned, 2), result(api.StackDrifted, 0)}, want: 0},
		"policy":           {results: []api.StackResult{result(api.StackRefused, 5), result(api.StackBlocked, 0), result(api.StackRefused, 3)}, want: 5},
		"refused":          {results: []api.StackResult{result(api.StackRefused, 0)}, want: 3},
		"an error first":   {results: []api.StackResult{result(api.StackRefused, 5), result(api.StackFailed, 0)}, want: 1},
		"failed with 3":    {results: []api.StackResult{result(api.StackFailed, 3)}, want: 3},
		"blocked alone":    {results: []api.StackResult{result(api.StackBlocked, 0)}, want: 3},
		"skipped":          {results: []api.StackResult{result(api.StackSkipped, 0)}, want: 1},
		"no known end":     {results: []api.StackResult{result(api.StackApplying, 0)}, want: 1},
		"no status":        {results: []api.StackResult{result("", 0)}, want: 1},
		"no code there is": {results: []api.StackResult{result(api.StackFailed, 42)}, want: 1},
	} {
		if got := rollout.Exit(tt.results); got != tt.want {
			t.Errorf("%s: %d, want %d", name, got, tt.want)
		}
	}
}
