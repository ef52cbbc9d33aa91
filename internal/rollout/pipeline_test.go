package rollout

import (
	"maps"
	"math/rand/v2"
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
	record  PipelineRecord
	plans   []*pipelinePlan
}

type pipelinePlan struct {
	id     string
	commit int
	work   PipelineWork
	seen   PipelineRecord
	used   bool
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

func (w *pipelineWorld) plan(commit int, selected []string) {
	work := PipelineWork{Branch: pipelineStacks, Selected: selected}
	for _, key := range selected {
		base, unknown := strconv.Atoi(w.facts(commit).Base(key))
		wanted := w.commits[commit][key]
		if unknown == nil && wanted == w.commits[base][key] && !w.record.Of(key).Pending {
			continue
		}
		work.Planned = append(work.Planned, key)
		if wanted != w.cloud[key] {
			work.Changing = append(work.Changing, key)
		}
	}
	w.plans = append(w.plans, &pipelinePlan{id: strconv.Itoa(len(w.plans)), commit: commit, seen: w.record, work: work})
}

// apply is killed after steps stacks.
func (w *pipelineWorld) apply(p *pipelinePlan, steps int) {
	f, changing := w.facts(p.commit), p.work.Changing
	if done, err := f.CheckApply(p.id, p.seen, p.work.Selected); done || err != nil {
		return
	}

	w.record = f.Start(p.id, p.work)
	for _, key := range changing[:min(steps, len(changing))] {
		if p.used || p.commit < w.newest[key] {
			w.t.Fatalf("%+v is applied twice, or after commit %d", p, w.newest[key])
		}
		w.cloud[key], w.newest[key] = w.commits[p.commit][key], p.commit
	}
	p.used = true
	if steps > len(changing) {
		w.record = w.record.Finish(f.Commit, p.work.Planned)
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
		w := &pipelineWorld{t: t, commits: []map[string]int{{"a": 1, "b": 1, "c": 1}}, cloud: map[string]int{}, newest: map[string]int{}}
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
