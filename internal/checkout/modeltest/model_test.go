//go:build integration && unix

// Package modeltest runs random histories of edits and commands in a checkout, and checks consent,
// ownership, order, truth and progress against a model cloud (TESTING.md#model-test). It knows
// Assize only through the command line and the calls of the tool, so it shares no code with the gate.
package modeltest

import (
	"flag"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/tofu"
)

var (
	histories = flag.Int("histories", 10, "number of random histories")
	first     = flag.Int("first", 1, "number of the first one")
)

const reportsMax = 10

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == tofu.RelayArgument {
		os.Exit(tofu.RunRelay())
	}
	os.Exit(m.Run())
}

func readSeed(t *testing.T) uint64 {
	seed := uint64(1)
	if text := os.Getenv("SEED"); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatal(err)
		}
	}
	return seed
}

func TestRandomHistories(t *testing.T) {
	checkHistories(t, replay, func(w *world, random *rand.Rand) {
		u := user{world: w, random: random}
		u.work()
	})
}

// TestMoveHistories adds Git, a second clone and mistakes in moved entries.
func TestMoveHistories(t *testing.T) { checkHistories(t, replayPair, playPair, "git") }

func checkHistories(t *testing.T, replay func([]string) *world, play func(*world, *rand.Rand), programs ...string) {
	seed := readSeed(t)
	installTool(t, programs...)

	for n, reports := *first, 0; n < *first+*histories && reports < reportsMax; n++ {
		w := inNewWorld(func(w *world) { play(w, rand.New(rand.NewPCG(seed, uint64(n)))) })
		if w.violation != nil {
			reports++
			t.Errorf("SEED=%d, history %d: %s", seed, n, shrink(w, replay).describeViolation())
		}
	}
}

func TestRecordedHistories(t *testing.T) { checkRecorded(t, "testdata/histories.txt", replay) }

func TestRecordedMoves(t *testing.T) { checkRecorded(t, "testdata/moves.txt", replayPair, "git") }

// checkRecorded replays the paragraphs of a file. Each starts with its name.
func checkRecorded(t *testing.T, file string, replay func([]string) *world, programs ...string) {
	recorded := strings.TrimSpace(readFile(file))
	installTool(t, programs...)

	for paragraph := range strings.SplitSeq(recorded, "\n\n") {
		lines := strings.Split(paragraph, "\n")
		t.Run(strings.TrimPrefix(lines[0], "# "), func(t *testing.T) {
			if w := replay(append(lines[1:], "settle")); w.violation != nil {
				t.Error(w.describeViolation())
			}
		})
	}
}

// installTool builds the stand-in, and makes it and the given programs the only ones that Assize finds in an
// otherwise empty environment.
func installTool(t *testing.T, programs ...string) {
	dir := t.TempDir()
	for _, name := range programs {
		file, err := exec.LookPath(name)
		must(err)
		must(os.Symlink(file, filepath.Join(dir, name)))
	}
	if out, err := exec.Command("go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", filepath.Join(dir, "tofu"), "./testdata/tool").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	must(os.Link(filepath.Join(dir, "tofu"), filepath.Join(dir, "terraform")))

	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); name != "TMPDIR" {
			t.Setenv(name, "") // restores it afterwards
			must(os.Unsetenv(name))
		}
	}
	for _, name := range []string{"PATH", "HOME", "XDG_CACHE_HOME", "XDG_CONFIG_HOME"} {
		t.Setenv(name, dir)
	}
	t.Setenv("MODEL_SOCKET", filepath.Join(dir, "s"))
	t.Setenv("GOMAXPROCS", "1") // the stand-in starts fewer threads
	t.Chdir(dir)
}

func inNewWorld(act func(*world)) *world {
	root, err := os.MkdirTemp("", "model")
	must(err)
	defer os.RemoveAll(root)

	w := newWorld(root)
	act(w)
	return w
}

func replay(history []string) *world {
	return inNewWorld(func(w *world) {
		for _, line := range history {
			w.step(line)
		}
	})
}

// shrink drops ever shorter runs of steps, as long as the same rule is broken.
func shrink(w *world, replay func([]string) *world) *world {
	for size := len(w.history) / 2; size > 0; {
		before := len(w.history)
		for start := 0; start+size < len(w.history); {
			shorter := replay(slices.Concat(w.history[:start], w.history[start+size:]))
			if shorter.violation != nil && shorter.violation.rule == w.violation.rule {
				w = shorter
			} else {
				start += size
			}
		}

		if size > 1 || len(w.history) == before {
			size /= 2
		}
	}
	return w
}

func (w *world) describeViolation() string {
	text := w.violation.rule + ": " + w.violation.detail + "\n\n" + strings.Join(w.history, "\n") + "\n"
	if testing.Verbose() {
		text += "\n" + w.transcript.String()
	}
	return text
}
