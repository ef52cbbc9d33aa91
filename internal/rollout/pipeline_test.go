package rollout

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

var pipelineStacks = []string{"a", "b", "c"}

// A pipelineWorld runs jobs in any order against a cloud that accepts every plan, however stale.
type pipelineWorld struct {
	t       *testing.T
	commits []map[string]int // each stack's value
	cloud   map[string]int
	newest  map[string]int // commit that has changed each stack
	applies map[string]int // how often each stack was changed
	record  PipelineRecord
	plans   []*pipelinePlan
}

type pipelinePlan struct {
	id      string
	commit  int
	work    PipelineWork
	seen    PipelineRecord
	applies map[string]int // see [pipelineWorld]; when the plan was made
}

func (w *pipelineWorld) facts(commit int) PipelineFacts {
	f := PipelineFacts{Record: w.record, Commit: strconv.Itoa(commit), OnBranch: true, Positions: map[string]CommitPosition{}}
	for n := range w.commits {
		f.Positions[strconv.Itoa(n)] = Contained
		if n > commit {
			f.Positions[strconv.Itoa(n)] = Newer
		}
	}
	return f
}

func (w *pipelineWorld) listDue(commit int, selected []string) []string {
	return slices.DeleteFunc(slices.Clone(selected), func(key string) bool {
		base, unknown := strconv.Atoi(w.facts(commit).Base(key))
		return unknown == nil && w.commits[commit][key] == w.commits[base][key] && !w.record.Of(key).Pending
	})
}

func (w *pipelineWorld) plan(commit int, selected []string) {
	if w.facts(commit).CheckOrder(selected) != nil {
		return
	}
	due := w.listDue(commit, selected)
	changing := slices.DeleteFunc(slices.Clone(due), func(key string) bool { return w.commits[commit][key] == w.cloud[key] })
	work := PipelineWork{Branch: pipelineStacks, Selected: selected, Planned: due, Ready: due, Changing: changing}
	w.plans = append(w.plans, &pipelinePlan{id: strconv.Itoa(len(w.plans)), commit: commit, seen: w.record, work: work, applies: maps.Clone(w.applies)})
}

// apply is killed after steps stacks.
func (w *pipelineWorld) apply(p *pipelinePlan, steps int) {
	f := ContinuationFacts{PipelineFacts: w.facts(p.commit), ID: p.id, Seen: p.seen, Work: p.work, Due: w.listDue(p.commit, p.work.Selected)}
	next, err := f.Continue()
	if f.IsDone() || err != nil {
		return
	}

	w.record = f.Start(p.id, p.seen, next.Work)
	changing, finished := next.Work.Changing, slices.Clone(next.Work.Ready)
	for _, key := range next.Replan { // an approved plan without changes covers no new one
		if !slices.Contains(changing, key) && w.cloud[key] != w.commits[p.commit][key] {
			finished = slices.DeleteFunc(finished, func(other string) bool { return other == key })
		}
	}
	for _, key := range changing[:min(steps, len(changing))] {
		isStale := w.applies[key] != p.applies[key] && !slices.Contains(next.Replan, key)
		if isStale || p.commit < w.newest[key] {
			w.t.Fatalf("%+v is applied to another state of %s, or after commit %d", p, key, w.newest[key])
		}
		w.cloud[key], w.newest[key] = w.commits[p.commit][key], p.commit
		w.applies[key]++
	}
	if steps > len(changing) {
		w.record = w.record.Finish(f.Commit, finished)
	}
	for key, progress := range w.record.Stacks {
		if n, never := strconv.Atoi(progress.Applied); never == nil && !progress.Pending && w.cloud[key] != w.commits[n][key] {
			w.t.Fatalf("commit %d of %v counts as applied to %s, but the cloud has %v", n, w.commits, key, w.cloud)
		}
	}
}

func TestPipelinesInAnyOrder(t *testing.T) {
	for seed := range uint64(5000) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := &pipelineWorld{t: t, commits: []map[string]int{{"a": 1, "b": 1, "c": 1}}, cloud: map[string]int{}, newest: map[string]int{}, applies: map[string]int{}}
		w.plan(0, pipelineStacks)
		for range 40 {
			switch random.IntN(4) {
			case 0:
				w.commits = append(w.commits, map[string]int{"a": 1 + random.IntN(2), "b": 1 + random.IntN(2), "c": 1 + random.IntN(2)})
			case 1:
				first := random.IntN(3)
				w.plan(random.IntN(len(w.commits)), pipelineStacks[first:first+1+random.IntN(3-first)])
			default:
				w.apply(w.plans[random.IntN(len(w.plans))], random.IntN(5))
			}
		}

		last := len(w.commits) - 1
		w.plan(last, pipelineStacks)
		w.apply(w.plans[len(w.plans)-1], 4)
		if !maps.Equal(w.cloud, w.commits[last]) {
			t.Fatalf("seed %d: the newest pipeline does not catch up: %+v", seed, w.record)
		}
	}
}

func TestDeletedStackStaysInTheRecord(t *testing.T) {
	both, one := []string{"app", "old"}, []string{"app"}
	type job struct {
		commit int
		work   PipelineWork
		early  bool // it was planned before the job in front of it
	}
	deletion := job{commit: 1, work: PipelineWork{Branch: one}}
	release := job{commit: 2, work: PipelineWork{Branch: one, Released: both[1:]}}
	destroy := job{commit: 2, work: PipelineWork{Branch: one, Selected: both[1:], Planned: both[1:], Changing: both[1:], DestroyAt: "0"}}
	skipped := job{commit: 2, work: PipelineWork{Branch: one, Selected: both[1:], Planned: both[1:], DestroyAt: "0"}}
	restored := job{commit: 3, work: PipelineWork{Branch: both}}
	late := job{work: PipelineWork{Branch: both, Selected: both[1:], Planned: both[1:], Changing: both[1:]}}

	for name, c := range map[string]struct {
		jobs []job
		want string
	}{
		"later pipelines keep the entry":    {[]job{deletion, {commit: 2, work: deletion.work}}, "deleted after 0"},
		"an empty state":                    {[]job{deletion, release}, "released"},
		"a destroy":                         {[]job{deletion, destroy}, "destroyed"},
		"a destroy that was skipped":        {[]job{deletion, skipped}, "deleted after 0"},
		"a revert after a destroy":          {[]job{deletion, destroy, restored}, "pending"},
		"a late release after a revert":     {[]job{deletion, restored, release}, "pending"},
		"an apply after the state was read": {[]job{late, {commit: 2, work: release.work, early: true}}, "deleted after 0"},
		"an older job after the release":    {[]job{release, {work: PipelineWork{Branch: both, Outdated: both[1:]}}}, "released"},
	} {
		w := &pipelineWorld{commits: make([]map[string]int, 4)}
		var before PipelineRecord
		for i, j := range append([]job{{work: PipelineWork{Branch: both, Selected: both}}}, c.jobs...) {
			seen := w.record
			if j.early {
				seen = before
			}
			before = w.record
			f := w.facts(j.commit)
			w.record = f.Start(strconv.Itoa(i), seen, j.work).FinishWork(f.Commit, j.work, j.work.Planned)
		}

		got := "applied"
		switch p, listed := w.record.Stacks["old"]; {
		case listed == slices.Contains(w.record.Retired, "old"):
			got = "both listed and retired, or neither"
		case !listed:
			got = "released"
		case p.Destroyed:
			got = "destroyed"
		case p.Existed != "":
			got = "deleted after " + p.Existed
		case p.Pending:
			got = "pending"
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestNewerStackIsNotMissing(t *testing.T) {
	w := &pipelineWorld{commits: make([]map[string]int, 3)}
	w.record = PipelineRecord{Started: "2", Stacks: map[string]StackProgress{"app": {}, "new": {}, "old": {Existed: "0"}}}
	if got := w.facts(1).ListMissing([]string{"app"}); !slices.Equal(got, []string{"old"}) {
		t.Errorf("got %v", got)
	}
}
