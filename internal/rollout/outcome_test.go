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
		"none":             {nil, 0},
		"good":             {[]api.StackResult{result(api.StackPlanned, 2), result(api.StackDrifted, 0)}, 0},
		"policy":           {[]api.StackResult{result(api.StackRefused, 5), result(api.StackBlocked, 0), result(api.StackRefused, 3)}, 5},
		"refused":          {[]api.StackResult{result(api.StackRefused, 0)}, 3},
		"an error first":   {[]api.StackResult{result(api.StackRefused, 5), result(api.StackFailed, 0)}, 1},
		"failed with 3":    {[]api.StackResult{result(api.StackFailed, 3)}, 3},
		"blocked alone":    {[]api.StackResult{result(api.StackBlocked, 0)}, 3},
		"skipped":          {[]api.StackResult{result(api.StackSkipped, 0)}, 1},
		"no known end":     {[]api.StackResult{result(api.StackApplying, 0)}, 1},
		"no status":        {[]api.StackResult{result("", 0)}, 1},
		"no code there is": {[]api.StackResult{result(api.StackFailed, 42)}, 1},
	} {
		if got := rollout.Exit(tt.results); got != tt.want {
			t.Errorf("%s: %d, want %d", name, got, tt.want)
		}
	}
}
