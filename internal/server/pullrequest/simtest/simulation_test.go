// Package simtest runs the pull request engine in a deterministic simulation of a forge, a database,
// runners and a cloud (docs/concepts/guarantees.md). One seed determines a history.
package simtest

import (
	"flag"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

var (
	histories  = flag.Int("histories", 2*len(conditions), "number of random histories")
	firstSeed  = flag.Int("first", 1, "seed of the first one")
	seedStep   = flag.Int("step", 1, "distance between seeds; -first 3 -step 4 selects the histories with an approval rule")
	reportsMax = flag.Int("reports", 1, "number of violations to shrink and report before stopping")
	shrinks    = flag.Bool("shrink", true, "shorten a failing history")
	showPasses = flag.Bool("passes", false, "narrate each pass of the engine too")
)

// coveringHistories are enough for every event to occur.
const coveringHistories = 20_000

// narrate replays a history and returns what happened.
func narrate(h history, open func(setup, time.Time) database) string {
	o := &observer{log: &strings.Builder{}}
	h.replay(open, o)
	return o.log.String()
}

func TestSimulation(t *testing.T) {
	var mu sync.Mutex
	counts, broken, started := map[event]int{}, map[string]int{}, time.Now()
	var reports int
	var taken, done atomic.Int64
	note := func(rule string) {
		mu.Lock()
		defer mu.Unlock()
		broken[rule]++
		if reports++; reports >= *reportsMax {
			taken.Store(int64(*histories))
		}
	}

	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			o := &observer{counts: map[event]int{}}
			for n := int(taken.Add(1)); n <= *histories; n = int(taken.Add(1)) {
				seed := *firstSeed + (n-1)**seedStep
				w := runSeed(seed, newMemory, o)
				if done.Add(1)%2000 == 0 { // or a long run would keep growing
					documents.Clear()
					reaches.Clear()
				}
				if w.failed() {
					note(w.violation.rule)
					short := history{w.setup, w.taken}
					if *shrinks {
						short = short.shrink(w.violation.rule)
					}
					t.Errorf("seed %d violates %q. To keep it, add to testdata/histories.txt:\n\n%s\n\n%s", seed, w.violation.rule, short, narrate(short, newMemory))
				}
			}

			mu.Lock()
			defer mu.Unlock()
			for e, n := range o.counts {
				counts[e] += n
			}
		})
	}
	workers.Wait()

	for _, e := range listEvents() {
		t.Logf("%10d  %s: %s", counts[e], e.kind, e.name)
		switch n := int(done.Load()); {
		case n < coveringHistories || *seedStep != 1 || e.kind == "exemption":
		case counts[e] == 0:
			t.Errorf("the %s %q never occurred", e.kind, e.name)
		case e.kind == onlyReason && counts[e] < n/500:
			t.Errorf("%q was the only reason for a refusal in fewer than one of 500 histories", e.name)
		}
	}
	t.Logf("%d histories from seed %d, %.0f a second; violations: %v", done.Load(), *firstSeed, float64(done.Load())/time.Since(started).Seconds(), broken)
}

// readKeptHistories returns the histories that have found faults, by their comment.
func readKeptHistories(t *testing.T) map[string]history {
	text, err := os.ReadFile("testdata/histories.txt")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]history{}
	for paragraph := range strings.SplitSeq(string(text), "\n\n") {
		title, _, _ := strings.Cut(strings.TrimPrefix(paragraph, "# "), "\n")
		if all[title], err = parseHistory(paragraph); err != nil {
			t.Fatal(err)
		}
	}
	return all
}

func TestKeptHistories(t *testing.T) {
	for title, h := range readKeptHistories(t) {
		if w := h.replay(newMemory, &observer{}); w.failed() {
			t.Errorf("%s violates %q:\n%s", title, w.violation.rule, narrate(h, newMemory))
		}
	}
}

// The checker expects an apply only of an idle server, so it would not miss these.
func TestQuickMergesNeedOneReviewEach(t *testing.T) {
	for order := range 20 {
		w := newWorld(setup{OnMerge: true, Rules: rules{Approvals: 1}}, newMemory, &observer{log: &strings.Builder{}})
		w.takeSteps("push; review; push author=bob variant=5; review author=bob; merge steps=1; merge author=bob steps=1", net)
		w.work(2*order, order)
		w.awaitPolls()
		if w.failed() || !w.resources[net].matches(w.tip(mainBranch).stacks[net]) {
			t.Fatalf("order %d does not apply both merges:\n%s", order, w.log)
		}
	}
}

// The checker excuses any refusal of an operation, so it would not miss these either.
func TestDeletingAStackTakesOneReview(t *testing.T) {
	for steps, destroyed := range map[string]bool{
		"delete; review; destroy":                 true,
		"delete; review":                          false,
		"delete; review; destroy user=fay":        false, // the reviewer is now an author
		"delete; review; tamper; destroy":         false,
		"delete steps=3; review; destroy":         false, // the preview was still being planned
		"delete; review; destroy; reset":          false,
		"delete; review; push stack=app; destroy": false,
	} {
		for _, last := range []string{"apply", "merge"} {
			w := newWorld(setup{OnMerge: last == "merge", Rules: rules{Approvals: 1}}, newMemory, &observer{log: &strings.Builder{}})
			w.takeSteps(steps+"; "+last+" user=dan", dns)
			if w.failed() || (w.resources[dns] == objects{}) != destroyed {
				t.Errorf("after %s and %s, destroyed must be %t:\n%s", steps, last, destroyed, w.log)
			}
		}
	}
}

// Narrations name times, the IDs of stacks and pauses, and those of events, which derive from times. They are not part of a history.
var incidental = regexp.MustCompile(`(\d{4}-\d\d-\d\d )?\d\d:\d\d UTC|\d{4}-\d\d-\d\dT[\d:]+Z|-[0-9a-f]{8}\b| [0-9a-f]+ -->|run resume .*`)

func compareNarrations(t *testing.T, h history, want, got string) {
	t.Helper()
	wanted, lines := strings.Split(incidental.ReplaceAllString(want, "")+"END", "\n"), strings.Split(incidental.ReplaceAllString(got, "")+"END", "\n")
	for i := range min(len(wanted), len(lines)) {
		if wanted[i] != lines[i] {
			t.Fatalf("%s\n\nafter:\n%s\ngot:  %s\nwant: %s", h, strings.Join(lines[max(0, i-20):i], "\n"), lines[i], wanted[i])
		}
	}
}

func TestPrintedHistoryRepeatsItsSeed(t *testing.T) {
	for seed := range 5 {
		o := &observer{log: &strings.Builder{}}
		w := runSeed(seed, newMemory, o)
		h, err := parseHistory(history{w.setup, w.taken}.String())
		if err != nil {
			t.Fatal(err)
		}
		compareNarrations(t, h, o.log.String(), narrate(h, newMemory))
	}
}
