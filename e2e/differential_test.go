//go:build e2e

package e2e

import (
	"cmp"
	"flag"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// sampleSize is the number of configurations per tool in a sampled run.
const sampleSize = 3

// A driver takes one configuration through plans and applies.
type driver interface {
	// planAndApply runs a step whose files are already in the checkout.
	planAndApply(s step) result
}

var executionPaths = []string{"local", "remote", "pull-request"}

// TestDifferential compares Assize with the bare tool (docs/concepts/differences.md). Its subtests
// are TOOL/CONFIGURATION/PATH.
func TestDifferential(t *testing.T) {
	t.Parallel()
	all, random := loadConfigurations(t), sampleSource(t)
	for _, tool := range []tool{tofu, oldTofu, terraform} {
		selected := slices.DeleteFunc(slices.Clone(all), func(c *configuration) bool { return !c.supports(tool) })
		if random != nil {
			random.Shuffle(len(selected), func(i, j int) { selected[i], selected[j] = selected[j], selected[i] })
			selected = sampleConfigurations(selected)
		}
		t.Run(tool.String(), func(t *testing.T) {
			t.Parallel()
			server := startDifferentialServer(t, tool, selected)
			for _, c := range selected {
				t.Run(c.name, func(t *testing.T) {
					t.Parallel()
					compareWithTool(t, server, c)
				})
			}
			if random == nil || tool == tofu {
				t.Run("host-generated-configuration", func(t *testing.T) { compareGeneratedConfiguration(t, server) })
			}
		})
	}
}

// sampleConfigurations returns the first general configurations, and one for the provider host.
func sampleConfigurations(shuffled []*configuration) []*configuration {
	general := slices.DeleteFunc(slices.Clone(shuffled), func(c *configuration) bool { return c.HostOnly || c.Slow })
	host := slices.IndexFunc(shuffled, func(c *configuration) bool { return c.HostOnly && !c.Slow })
	shuffled[host].sampled = true
	return append(general[:sampleSize], shuffled[host])
}

// isSampled is false if every subtest runs, or if -run selects among them.
func isSampled() bool {
	return os.Getenv("CONFORMANCE") != "all" && !strings.Contains(flag.Lookup("test.run").Value.String(), "/")
}

// sampleSource returns nil unless the run is sampled.
func sampleSource(t *testing.T) *rand.Rand {
	if !isSampled() {
		return nil
	}
	seed, err := strconv.ParseUint(cmp.Or(os.Getenv("SEED"), "1"), 10, 64)
	if err != nil {
		t.Fatalf("invalid SEED: %v", err)
	}
	t.Logf("SEED=%d", seed)
	return rand.New(rand.NewPCG(seed, 0))
}

func compareWithTool(t *testing.T, server *differentialServer, c *configuration) {
	bare := newCheckout(t, server, c)
	if c.LockFile {
		c = bare.withLockFile()
		bare = newCheckout(t, server, c)
	}
	want := bare.runSteps(bareDriver{bare})
	for i, s := range c.steps() {
		if got := want[i].failedPhase(); got != s.Fails {
			t.Fatalf("step %d: the bare tool fails in phase %q, want %q:\n%s", i+1, got, s.Fails, want[i].output)
		}
	}
	checkErrors(t, c, want)
	for _, path := range c.executionPaths(want) {
		declared := c.differencesOn(strings.TrimSuffix(path, hostedSuffix), server.tool)
		if slices.ContainsFunc(declared, func(d difference) bool { return d.Omit }) {
			continue
		}
		t.Run(path, func(t *testing.T) {
			w := newCheckout(t, server, c)
			path, w.hosted = strings.CutSuffix(path, hostedSuffix)
			var got []result
			switch path {
			case "local":
				w.setenv(hostVariable + "=" + w.hostMode())
				got = w.runSteps(newLocalDriver(w))
				checkLocalHostUse(w)
			case "remote":
				got = w.runSteps(newRemoteDriver(w))
			default:
				got = w.runSteps(newPullRequestDriver(w))
			}
			checkHostNotes(w, got)
			checkErrors(t, c, got)
			compareResults(t, want, got, declared)
		})
	}
}

// checkErrors requires failing steps to fail for the stated reason.
func checkErrors(t *testing.T, c *configuration, results []result) {
	t.Helper()
	for i, s := range c.steps() {
		// The tools wrap their messages.
		output := strings.Join(strings.Fields(strings.ReplaceAll(results[i].output, "│", "")), " ")
		if s.Fails != "" && !strings.Contains(output, s.Error) {
			t.Errorf("step %d: the output lacks %q:\n%s", i+1, s.Error, results[i].output)
		}
	}
}

// TestDifferencesPage requires one section of the manual per declared reason, which names
// exactly the configurations that declare it.
func TestDifferencesPage(t *testing.T) {
	page, err := os.ReadFile("../docs/concepts/differences.md")
	if err != nil {
		t.Fatal(err)
	}
	documented, declared := map[string]bool{}, map[string]bool{}
	list := regexp.MustCompile(`(?s)\nConfigurations?: (.+?)\.\n`)
	for _, section := range strings.Split(string(page), "\n### ")[1:] {
		heading, _, _ := strings.Cut(section, "\n")
		names := list.FindStringSubmatch(section)
		if names == nil {
			t.Errorf("section %q names no configuration", heading)
			continue
		}
		for name := range strings.SplitSeq(names[1], ",") {
			documented[heading+": "+strings.Trim(name, "` \n")] = true
		}
	}
	for _, c := range loadConfigurations(t) {
		for _, d := range c.Differences {
			declared[d.Reason+": "+c.name] = true
		}
	}
	for _, entry := range slices.Sorted(maps.Keys(declared)) {
		if !documented[entry] {
			t.Errorf("docs/concepts/differences.md lacks %s", entry)
		}
		delete(documented, entry)
	}
	for _, entry := range slices.Sorted(maps.Keys(documented)) {
		t.Errorf("docs/concepts/differences.md lists %s, which the configuration does not declare", entry)
	}
}
