package rollout

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

// A pipelineWorld runs jobs in any order against a cloud that accepts every plan, however stale.
type pipelineWorld struct {
	t       *testing.T
	commits []map[string]int // each stack's value
	cloud   map[string]int
	newest  int // commit that has changed the cloud
	record  PipelineRecord
	plans   []*pipelinePlan
}

type pipelinePlan struct {
	id      string
	commit  int
	changes []string
	seen    PipelineRecord
	used    bool
}

func (w *pipelineWorld) facts(commit int) PipelineFacts {
	has := func(other string) bool {
		n, err := strconv.Atoi(other)
		return err == nil && n <= commit
	}
	return PipelineFacts{Record: w.record, Commit: strconv.Itoa(commit), OnBranch: true, StartedOnBranch: w.record.Started != "",
		HasStarted: has(w.record.Started), HasApplied: has(w.record.Applied)}
}

func (w *pipelineWorld) plan(commit int) {
	p := &pipelinePlan{id: strconv.Itoa(len(w.plans)), commit: commit, seen: w.record}
	base, unknown := strconv.Atoi(w.facts(commit).Base())
	for _, key := range []string{"a", "b", "c"} {
		wanted := w.commits[commit][key]
		selected := unknown != nil || wanted != w.commits[base][key] || slices.Contains(w.record.Touched, key)
		if selected && wanted != w.cloud[key] {
			p.changes = append(p.changes, key)
		}
	}
	w.plans = append(w.plans, p)
}

// apply is killed after steps stacks.
func (w *pipelineWorld) apply(p *pipelinePlan, steps int) {
	f := w.facts(p.commit)
	if done, err := f.CheckApply(p.id, p.seen); done || err != nil {
		return
	}
	if p.used || p.commit < w.newest {
		w.t.Fatalf("%+v is applied twice, or after commit %d", p, w.newest)
	}

	p.used, w.newest, w.record = true, p.commit, w.record.Start(f.Commit, p.id, p.changes)
	for _, key := range p.changes[:min(steps, len(p.changes))] {
		w.cloud[key] = w.commits[p.commit][key]
	}
	if steps > len(p.changes) {
		w.record = w.record.End()
		if !maps.Equal(w.cloud, w.commits[p.commit]) {
			w.t.Fatalf("commit %d of %v counts as applied, but the cloud has %v", p.commit, w.commits, w.cloud)
		}
	}
}

func TestPipelinesInAnyOrder(t *testing.T) {
	for seed := range uint64(5000) {
		random := rand.New(rand.NewPCG(seed, 0))
		w := &pipelineWorld{t: t, commits: []map[string]int{{"a": 1, "b": 1, "c": 1}}, cloud: map[string]int{}}
		w.plan(0)
		for range 40 {
			switch random.IntN(4) {
			case 0:
				w.commits = append(w.commits, map[string]int{"a": 1 + random.IntN(2), "b": 1 + random.IntN(2), "c": 1 + random.IntN(2)})
			case 1:
				w.plan(random.IntN(len(w.commits)))
			default:
				w.apply(w.plans[random.IntN(len(w.plans))], random.IntN(5))
			}
		}

		last := len(w.commits) - 1
		w.plan(last)
		w.apply(w.plans[len(w.plans)-1], 4)
		if !w.record.Ended || w.record.Applied != strconv.Itoa(last) {
			t.Fatalf("seed %d: the newest pipeline does not catch up: %+v", seed, w.record)
		}
	}
}
