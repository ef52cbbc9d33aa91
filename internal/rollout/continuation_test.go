package rollout

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// The job is for commit 2, and was planned when commit 0 was applied. app depends on net, and edge is ordered after it.
func TestContinue(t *testing.T) {
	all := []string{"app", "dns", "edge", "net"}
	var (
		byOlder    = StackProgress{Applied: "1", Started: "1", Rollout: "older"}
		byNewer    = StackProgress{Applied: "3", Started: "3", Rollout: "newer"}
		newerFails = StackProgress{Applied: "0", Started: "3", Rollout: "newer", Pending: true}
		ownDone    = StackProgress{Applied: "2", Started: "2", Rollout: "own"}
		ownFails   = StackProgress{Applied: "0", Started: "2", Rollout: "own", Pending: true}
		unsaved    = StackProgress{Applied: "0", Started: "2", Rollout: "own", Pending: true, Unsaved: []string{"id"}}
	)
	type entries = map[string]StackProgress
	for _, c := range []struct {
		name, planned, changing, due, moving, overtaken string
		now                                             entries
		forced                                          bool
		want                                            string // applied, replanned, held and still changing
	}{
		{name: "no other job", planned: "dns net", changing: "dns net", due: "dns net", want: "[] [] [] [dns net]"},
		{name: "an earlier merge is applied", planned: "dns edge", changing: "dns edge", now: entries{"edge": byOlder}, due: "dns", want: "[edge] [] [] [dns]"},
		{name: "both merges change a stack", planned: "dns", changing: "dns", now: entries{"dns": byOlder}, due: "dns", want: "[] [dns] [] [dns]"},
		{name: "a dependency is applied", planned: "app net", changing: "app net", now: entries{"net": byOlder}, due: "app", want: "[net] [app] [] [app]"},
		{name: "a dependent went first", planned: "app net", changing: "app net", now: entries{"app": byOlder}, due: "net", want: "[] [app] [] [app net]"},
		{name: "a manual run", planned: "dns", changing: "dns", now: entries{"dns": byOlder}, forced: true, want: "[] [dns] [] [dns]"},
		{name: "a reverted change is applied", planned: "dns edge", changing: "dns edge", now: entries{"net": byOlder}, due: "dns edge net", want: "[] [] [edge net] [dns]"},
		{name: "a job without changes", planned: "dns", now: entries{"dns": byOlder}, due: "dns", want: "[] [] [dns] []"},
		{name: "a repeated job", planned: "dns net", changing: "dns net", now: entries{"dns": ownDone, "net": ownFails}, due: "net", forced: true, want: "[dns] [net] [] [net]"},
		{name: "an unsaved state", planned: "app dns net", changing: "app dns net", now: entries{"net": unsaved}, due: "app dns net", want: "[] [] [app net] [dns]"},
		{name: "a newer job has finished", planned: "dns net", changing: "dns net", now: entries{"net": byNewer}, due: "dns", want: "[net] [] [] [dns]"},
		{name: "a newer job has failed", planned: "dns edge net", changing: "dns edge net", now: entries{"net": newerFails}, due: "dns edge net", want: "[] [] [edge net] [dns]"},
		{name: "an overtaken destroy", planned: "app dns edge net", changing: "dns edge net", overtaken: "net", due: "app dns edge net", want: "[] [] [app edge net] [dns]"},
		{name: "an overtaken move", planned: "dns edge net", changing: "dns edge net", moving: "dns edge", overtaken: "dns", due: "dns edge net", want: "[] [] [dns edge] [net]"},
		{name: "half a move", planned: "dns edge", changing: "dns edge", moving: "dns edge", now: entries{"dns": ownFails}, due: "dns edge", want: "[] [] [dns edge] []"},
		{name: "a finished move", planned: "dns edge net", changing: "dns edge net", moving: "dns edge", now: entries{"dns": byOlder, "edge": byOlder}, due: "net", want: "[dns edge] [] [] [net]"},
	} {
		seen := PipelineRecord{Started: "0", Stacks: entries{}}
		for _, key := range all {
			seen.Stacks[key] = StackProgress{Applied: "0", Started: "0", Rollout: "first"}
		}
		now := seen.Edit(nil, nil)
		maps.Copy(now.Stacks, c.now)
		planned := strings.Fields(c.planned)
		f := ContinuationFacts{
			PipelineFacts: PipelineFacts{Record: now, Commit: "2", OnBranch: true, Positions: map[string]CommitPosition{"0": Contained, "1": Contained, "2": Contained, "3": Newer}},
			ID:            "own", Seen: seen, Due: strings.Fields(c.due), Moving: strings.Fields(c.moving),
			Work:         PipelineWork{Branch: all, Selected: all, Planned: planned, Ready: planned, Changing: strings.Fields(c.changing), Forced: c.forced},
			Dependencies: map[string][]string{"app": {"net"}}, Predecessors: map[string][]string{"app": {"net"}, "edge": {"net"}},
		}
		if c.overtaken != "" {
			f.Overtaken = map[string]error{c.overtaken: newOutdatedError(c.overtaken)}
		}
		next, err := f.Continue()
		if slices.Contains(next.Work.Selected, c.overtaken) {
			t.Errorf("%s: the job would record %s", c.name, c.overtaken)
		}
		if got := fmt.Sprint(next.Applied, next.Replan, slices.Sorted(maps.Keys(next.Held)), next.Work.Changing); err != nil || got != c.want {
			t.Errorf("%s: got %s (%v), want %s", c.name, got, err, c.want)
		}

		finished := f.Start("own", seen, next.Work).Finish("2", next.Work.Ready)
		for _, key := range all {
			isPending := next.Held[key] != nil && c.overtaken == ""
			if p := finished.Of(key); p.Pending != isPending || now.Of(key).Started == "3" && p.Started != "3" {
				t.Errorf("%s: the record has %+v for %s", c.name, p, key)
			}
		}
	}
}
