//go:build integration && unix

package modeltest

import (
	"flag"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var pipelineHistories = flag.Int("pipeline-histories", 1, "number of random histories in CI")

var environments = []string{"dev", "prod"}

// TestRandomPipelines merges pull requests, and runs their jobs in any order, each in a new clone.
func TestRandomPipelines(t *testing.T) {
	seed := readSeed(t)
	installToolAndGit(t)
	for n := *first; n < *first+*pipelineHistories; n++ {
		w := withNewService(func(s *service) { team{service: s, random: rand.New(rand.NewPCG(seed, uint64(n)))}.work() })
		if w.violation != nil {
			t.Errorf("SEED=%d, history %d: %s", seed, n, w.describeViolation())
		}
	}
}

func TestRevertWithdrawsADestroyInPipelines(t *testing.T) {
	installToolAndGit(t)
	w := withNewService(func(s *service) {
		s.settle()
		removal, before := []string{"remove dev/net vpc"}, s.objectsOf("dev/net")["vpc"]
		s.merge(s.open(removal))
		waiting := s.planJob(s.tip(), "dev", nil)
		s.merge(s.open([]string{"set dev/net vpc blue"}))
		s.applyJob(waiting, false)

		s.push(removal)
		s.runPipeline("dev", nil)
		if s.objectsOf("dev/net")["vpc"] != before {
			s.violate("consent: withdrawn loss", "the reverted review has covered a direct push")
		}
		s.settle()
	})
	if w.violation != nil {
		t.Error(w.describeViolation())
	}
}

func TestLateAndRepeatedJobsInPipelines(t *testing.T) {
	installToolAndGit(t)
	w := withNewService(func(s *service) {
		s.overlap("blue", false)
		s.overlap("green", true)
		s.repeat("green", "dev/net halfway", false)
		s.repeat("blue", "dev/app apply", true)
	})
	if w.violation != nil {
		t.Error(w.describeViolation())
	}
}

func TestKilledJobHoldsCreationsInPipelines(t *testing.T) {
	installToolAndGit(t)
	w := withNewService(func(s *service) {
		s.settle()
		s.merge(s.open([]string{"set dev/net spare blue"}))
		killed := s.planJob(s.tip(), "dev", nil)
		s.step("fail dev/net apply")
		s.applyJob(killed, true)
		clear(s.faults)

		s.applyJob(killed, false)
		held := s.runPipeline("dev", nil)
		if killed.applyExit != 3 || held.applyExit != 3 || s.matchesCommit("dev/net", s.tip()) {
			s.violate("once: killed job", "the repeated job exits %d, and the next pipeline %d", killed.applyExit, held.applyExit)
		}
		if s.runPipeline("dev", held).applyExit != 0 {
			s.violate("progress: dead end", "the hint's code does not end the hold")
		}
	})
	if w.violation != nil {
		t.Error(w.describeViolation())
	}
}

func TestDeletionsInPipelines(t *testing.T) {
	installToolAndGit(t)
	w := withNewService(func(s *service) {
		s.retireExtra(reviewedDeletion)
		s.retireExtra(pushedDeletion)
		s.retireExtra(outgrownDeletion)
	})
	if w.violation != nil {
		t.Error(w.describeViolation())
	}
}

func TestCutoverInPipelines(t *testing.T) {
	installToolAndGit(t)
	w := withNewService(func(s *service) {
		s.settle()
		s.merge(s.open([]string{"read prod/app extra dev/net name"}))
		s.settle()

		// The reader fails in the plan job, and then in the apply job.
		s.merge(s.open(cutOver("dev")))
		for _, fault := range []string{"plan", "apply"} {
			s.step("fail dev/app " + fault)
			s.runPipeline("dev", nil)
			clear(s.faults)
		}
		s.settle()

		// The reader belongs to another job.
		before := s.objectsOf("dev/net")["vpc"]
		s.merge(s.open([]string{"remove prod/app extra", "set prod/app web green", "replace dev/net vpc"}))
		s.runPipeline("dev", nil)
		if s.objectsOf("dev/net")["vpc"] != before {
			s.violate("order: former reader", "dev/net was applied before prod/app")
		}
		s.settle()
	})
	if w.violation != nil {
		t.Error(w.describeViolation())
	}
}

// cutOver ends app's read of net, which loses an object.
func cutOver(environment string) []string {
	return []string{"set " + environment + "/app web green", "replace " + environment + "/net vpc"}
}

func installToolAndGit(t *testing.T) {
	git, err := exec.LookPath("git")
	must(err)
	installTool(t)
	must(os.Symlink(git, filepath.Join(os.Getenv("PATH"), "git")))
	t.Setenv("GIT_CONFIG_NOSYSTEM", "1")
}

func withNewService(act func(*service)) *world {
	return inNewWorld(func(w *world) {
		s := newService(w)
		forge := httptest.NewServer(s.forgeHandler())
		defer forge.Close()
		s.forgeURL = forge.URL
		act(s)
	})
}

// A team uses a CI service at random.
type team struct {
	*service
	random *rand.Rand
}

func pickFrom[T any](t team, items ...T) T { return items[t.random.IntN(len(items))] }

func (t team) work() {
	t.settle()
	for range 20 {
		if t.violation == nil {
			t.act()
		}
	}
	t.settle()
	t.applyJob(t.planJob(0, "dev", nil), false) // the first pipeline would now undo the most
}

func (t team) act() {
	environment := pickFrom(t, environments...)
	if t.random.IntN(4) == 0 {
		t.step("fail " + environment + pickFrom(t, "/net ", "/app ") + pickFrom(t, "plan", "apply", "halfway", "lock"))
	}
	defer clear(t.faults)

	switch t.random.IntN(18) {
	case 0, 1:
		t.merge(t.open(t.chooseEdits()))
	case 2:
		t.open(t.chooseEdits())
	case 3:
		if len(t.pulls) > 0 {
			t.merge(pickFrom(t, t.pulls...))
		}
	case 4:
		t.push(t.chooseEdits())
	case 5:
		t.push([]string{t.chooseMistake(environment)})
	case 6, 7: // its apply job waits, perhaps for ever
		t.planJob(max(0, t.tip()-t.random.IntN(2)), environment, nil)
	case 8, 9: // late or repeated, and sometimes killed
		t.applyJob(pickFrom(t, t.pipelines[max(0, len(t.pipelines)-3):]...), t.random.IntN(4) == 0)
	case 10: // an old pipeline is run again
		t.applyJob(t.planJob(t.random.IntN(len(t.commits)), environment, nil), false)
	case 11:
		t.merge(t.open(cutOver(environment)))
	case 12:
		clear(t.faults)
		t.overlap(pickFrom(t, "blue", "green"), pickFrom(t, true, false))
	case 13:
		clear(t.faults)
		t.repeat(pickFrom(t, "blue", "green"), pickFrom(t, "dev/net ", "dev/app ")+pickFrom(t, "apply", "halfway", "lock"), pickFrom(t, true, false))
	case 14:
		clear(t.faults)
		t.retireExtra(pickFrom(t, reviewedDeletion, pushedDeletion, outgrownDeletion))
	default:
		t.runPipeline(environment, nil)
	}
}

// chooseEdits changes one environment or both. The few values make reverts common.
func (t team) chooseEdits() (edits []string) {
	value := pickFrom(t, "blue", "green")
	edit := pickFrom(t,
		"set ENV/net vpc "+value,
		"set ENV/app extra "+value,
		"output ENV/net name "+value,
		"output-id ENV/net name vpc",
		"replace ENV/net vpc",
		"replace ENV/app web",
		"remove ENV/app extra",
		"read ENV/app extra dev/net name",
	)
	for _, environment := range pickFrom(t, environments, environments, environments[:1], environments[1:]) {
		edits = append(edits, strings.ReplaceAll(edit, "ENV", environment))
	}
	return edits
}

func (t team) chooseMistake(environment string) string {
	return strings.ReplaceAll(pickFrom(t,
		"set ENV/app extra "+forbidden,
		"set ENV/net vpc "+forbidden,
		"remove-output ENV/net name",
		"move ENV/app web ENV/net",
		"move ENV/app web prod/net",
	), "ENV", environment)
}

// settle corrects all mistakes, and requires the pipelines and their hints to apply everything.
func (s *service) settle() {
	s.stacks = s.commits[s.tip()].stacks
	for edit := s.findCorrection(); edit != nil; edit = s.findCorrection() {
		s.push([]string{strings.Join(edit, " ")})
	}
	if s.hasStoppedReading("prod/app", "dev/net") { // dev may wait for production
		s.followHints("prod")
	}
	for _, environment := range environments {
		if s.violation == nil && !s.followHints(environment) {
			s.violate("progress: dead end", "the pipeline of %s fails after its hints were followed", environment)
		}
	}
	s.hasKilledJob = false
}

// followHints runs a pipeline, and a manual one if that fails. It reports whether the last one has passed.
func (s *service) followHints(environment string) bool {
	p := s.runPipeline(environment, nil)
	if p.applyExit != 0 {
		p = s.runPipeline(environment, p)
	}
	if p.applyExit != 0 && s.hasKilledJob { // only the apply job knows of that, after the plan job's holds are accepted
		p = s.runPipeline(environment, p)
	}
	return p.applyExit == 0
}

func (s *service) findCorrection() []string {
	for _, key := range s.order {
		for _, name := range sortedKeys(s.stacks[key].resources) {
			if s.stacks[key].resources[name].value.literal == forbidden {
				return []string{"set", key, name, "blue"}
			}
		}
	}
	return s.nextCorrection()
}
