package simtest

import (
	"strings"
	"testing"
)

// A forge limits its requests, so a change of these counts needs a reason.
func TestForgeRequests(t *testing.T) {
	o := &observer{log: &strings.Builder{}, counts: map[event]int{}}
	w := newWorld(setup{}, newMemory, o)
	for _, want := range []struct {
		step            string
		requests, edits int
	}{
		{"push", 14, 0},
		{"push variant=5", 13, 1},
		{"apply user=dan", 14, 1},
	} {
		clear(o.counts)
		w.takeSteps(want.step, dns)
		requests, edits := o.counts[event{"forge", "request"}], o.counts[event{"forge", "edit"}]
		if w.failed() || requests != want.requests || edits != want.edits {
			t.Fatalf("%s takes %d requests with %d edits, want %d with %d:\n%s", want.step, requests, edits, want.requests, want.edits, w.log)
		}
	}
}
