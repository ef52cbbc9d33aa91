//go:build integration

package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// TestChaos kills assize, the tool or a provider at random moments of an apply. It compares the
// rollout record with the states and with a journal that every provisioner writes
// (docs/reference/rollouts.md#resuming), then follows the hints until everything is applied. `make chaos`
// sets ROUNDS and SEED.
func TestChaos(t *testing.T) {
	t.Parallel()
	rounds, seed := envNumber(t, "ROUNDS", 8), envNumber(t, "SEED", int(time.Now().UnixNano()%1e9))
	t.Logf("ROUNDS=%d SEED=%d", rounds, seed)
	g := newSnapshots(t)
	for i := range rounds {
		t.Run(fmt.Sprintf("SEED=%d/%d", seed, i), func(t *testing.T) {
			t.Parallel()
			random := rand.New(rand.NewPCG(uint64(seed), uint64(i)))
			for !g.runRound(t, random, chaosTasks[i%len(chaosTasks)]) { // it finished before the kill
			}
		})
	}
}

func envNumber(t *testing.T, name string, otherwise int) int {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// A chaosTask is a command to interrupt.
type chaosTask struct {
	from     string // the snapshot to start from
	args     []string
	destroys bool
}

var chaosTasks = []chaosTask{
	{"planned", []string{"apply"}, false},
	{"doomed", []string{"apply"}, true},
	{"planned", []string{"apply"}, false},
	{"planned", []string{"apply", "stacks/net"}, false},
	{"planned", []string{"apply", "--parallel", "1"}, false},
	{"applied", []string{"destroy", "--all", "--yes"}, true},
}

// A snapshots holds the snapshots that rounds start from: planned, applied, and planned for destruction.
type snapshots struct {
	dir  string
	env  []string
	took time.Duration // a whole apply
}

func chaosEnv(t *testing.T) []string {
	t.Helper()
	bin, err := tooltest.Dir()
	if err != nil {
		t.Fatal(err)
	}
	return append(os.Environ(), "TF_CLI_CONFIG_FILE="+filepath.Join(bin, "tofurc"), "CHECKPOINT_DISABLE=1", "GITHUB_ACTIONS=",
		"TMPDIR="+t.TempDir(), // killed providers leave their sockets behind
		"PATH="+strings.Join([]string{filepath.Dir(assizePath(t)), bin, os.Getenv("PATH")}, string(os.PathListSeparator)))
}

func newSnapshots(t *testing.T) *snapshots {
	t.Helper()
	g := &snapshots{dir: t.TempDir(), env: chaosEnv(t)}
	source, err := filepath.Abs(filepath.Join("testdata", "chaos"))
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		from, to string
		args     []string
	}{
		{source, "planned", []string{"plan", "--all"}},
		{"planned", "applied", []string{"apply"}},
		{"applied", "doomed", []string{"plan", "--all", "--destroy"}},
	} {
		r := &round{T: t, g: g, dir: filepath.Join(g.dir, step.to)}
		r.copyFrom(step.from)
		start := time.Now()
		if code := r.runAssize(step.args...); code != 0 {
			t.Fatalf("assize %s: exit %d\n%s", step.args, code, r.output.String())
		}
		if step.to == "applied" {
			g.took = time.Since(start)
		}
		if err := os.Remove(r.journalFile()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			t.Fatal(err)
		}
	}
	return g
}

// A round is one copy of the repository, and the commands that run in it.
type round struct {
	*testing.T
	g      *snapshots
	task   chaosTask
	random *rand.Rand
	dir    string
	output bytes.Buffer // of all commands
	last   string       // output of the last command
	base   map[string]int
}

// runRound runs a task on a fresh copy and kills one of its processes. It returns false if the task
// finished first.
func (g *snapshots) runRound(t *testing.T, random *rand.Rand, task chaosTask) bool {
	r := &round{T: t, g: g, task: task, random: random, dir: t.TempDir(), base: map[string]int{}}
	defer func() {
		if t.Failed() {
			record, _ := os.ReadFile(filepath.Join(r.dir, ".assize", "rollout.json"))
			journal, _ := os.ReadFile(r.journalFile())
			t.Logf("%s\nthe record:\n%s\nthe journal:\n%s", r.output.String(), record, journal)
		}
	}()
	r.copyFrom(task.from)
	victim := r.runAndKill()
	if victim == "" {
		r.awaitProcesses()
		return t.Failed()
	}
	t.Logf("%s: %s was killed", strings.Join(task.args, " "), victim)
	if victim == "assize" && random.IntN(2) == 0 { // the tool may still be running
		r.runAssize("apply")
	}
	r.awaitProcesses()
	r.checkStatus()
	r.resumeByHints()
	r.assertFinished()
	return true
}

func (r *round) copyFrom(from string) {
	r.Helper()
	if !filepath.IsAbs(from) {
		from = filepath.Join(r.g.dir, from)
	}
	if out, err := exec.Command("cp", "-a", from+"/.", r.dir).CombinedOutput(); err != nil {
		r.Fatalf("%v\n%s", err, out)
	}
	if err := os.MkdirAll(filepath.Join(r.dir, ".git"), 0o700); err != nil { // makes it a repository root
		r.Fatal(err)
	}
}

func (r *round) journalFile() string { return filepath.Join(r.dir, "journal") }

// newCommand returns an assize command at the repository root. JOURNAL in the environment identifies
// its descendants.
func (r *round) newCommand(out *bytes.Buffer, args ...string) *exec.Cmd {
	cmd := exec.Command(assizePath(r.T), args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.dir, out, out
	cmd.Env = append(slices.Clone(r.g.env), "JOURNAL="+r.journalFile())
	return cmd
}

// runAssize runs a command to its end, and returns its exit code.
func (r *round) runAssize(args ...string) int {
	r.Helper()
	var out bytes.Buffer
	err := r.newCommand(&out, args...).Run()
	code := 0
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		code = exit.ExitCode()
	} else if err != nil {
		r.Fatal(err)
	}
	r.last = out.String()
	fmt.Fprintf(&r.output, "$ assize %s\n%s[exit %d]\n", strings.Join(args, " "), r.last, code)
	return code
}

// runAndKill runs the round's command and returns the name of the killed process, or "" if the command
// finished first.
func (r *round) runAndKill() (victim string) {
	out, err := os.Create(filepath.Join(r.dir, "output")) // unlike a pipe, a file stays writable after assize dies
	if err != nil {
		r.Fatal(err)
	}
	defer out.Close()
	cmd := r.newCommand(nil, r.task.args...)
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		r.Fatal(err)
	}
	ended := make(chan struct{})
	go func() { defer close(ended); _ = cmd.Wait() }()
	victim = r.killProcess(ended)
	<-ended
	text, _ := os.ReadFile(out.Name())
	fmt.Fprintf(&r.output, "$ assize %s\n%s[%s was killed]\n", strings.Join(r.task.args, " "), text, victim)
	return victim
}

// killProcess kills one of the round's processes, at a random time or shortly after a journal entry.
func (r *round) killProcess(ended <-chan struct{}) string {
	wanted := []string{"assize", "assize", "tofu", "tofu", ""}[r.random.IntN(5)]
	moment := time.After(time.Duration(r.random.Int64N(int64(r.g.took))))
	lines, soon := -1, time.Duration(r.random.IntN(60))*time.Millisecond
	if r.random.IntN(2) == 0 {
		lines, moment = r.random.IntN(16), nil
	}
	for {
		select {
		case <-ended:
			return ""
		case <-moment:
			lines, soon = 0, 0
		case <-time.After(5 * time.Millisecond):
		}
		if lines < 0 || len(r.journalLines()) < lines {
			continue
		}
		time.Sleep(soon)
		soon = 0
		alive := slices.DeleteFunc(r.liveProcesses(), func(p process) bool { return wanted != "" && p.name != wanted })
		if len(alive) == 0 {
			continue
		}
		p := alive[r.random.IntN(len(alive))]
		if syscall.Kill(p.id, syscall.SIGKILL) == nil {
			return p.name
		}
	}
}

type process struct {
	id   int
	name string
}

// liveProcesses returns the round's running processes.
func (r *round) liveProcesses() (alive []process) {
	mark := []byte("JOURNAL=" + r.journalFile() + "\x00")
	environs, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, path := range environs {
		if environ, err := os.ReadFile(path); err != nil || !bytes.Contains(environ, mark) {
			continue
		}
		id, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
		name, err := os.ReadFile(filepath.Join(filepath.Dir(path), "comm"))
		if err == nil {
			alive = append(alive, process{id, strings.TrimSpace(string(name))})
		}
	}
	return alive
}

// awaitProcesses waits for the round's processes to exit. It kills providers whose tool has died,
// because nothing else would stop them.
func (r *round) awaitProcesses() {
	r.Helper()
	provider := func(p process) bool { return p.name == "terraform-provi" } // the kernel truncates names
	for range 15_000 {
		alive := r.liveProcesses()
		if len(alive) == 0 {
			return
		}
		if len(slices.DeleteFunc(slices.Clone(alive), provider)) == 0 {
			for _, p := range alive {
				_ = syscall.Kill(p.id, syscall.SIGKILL)
			}
		}
		time.Sleep(20 * time.Millisecond)
	}
	r.Fatalf("still alive: %v", r.liveProcesses())
}

// journalLines returns the lines that were written since the round began.
func (r *round) journalLines() []string {
	text, err := os.ReadFile(r.journalFile())
	if err != nil {
		return nil
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

var planHint = regexp.MustCompile("assize (plan[^`;,\n]*)")

// resumeByHints follows the hints of assize until an apply succeeds. No resource may be applied twice
// without a new plan.
func (r *round) resumeByHints() {
	r.Helper()
	if len(r.task.args) == 2 { // the task applied a single stack
		r.runAssize(r.task.args...)
		r.checkStatus()
	}
	for range 8 {
		rec, ok := r.readRecord()
		if r.task.destroys && (!ok || rec.Kind != api.RolloutDestroy || len(rec.Stacks) == 0) {
			r.runAssize("destroy", "--all", "--yes") // the destroy had not started, or its plans are gone
		}
		code := r.runAssize("apply", "--all") // a plan of one stack has made the others earlier plans
		r.awaitProcesses()
		r.checkStatus()
		if code == 0 {
			return
		}
		hints := planHint.FindAllStringSubmatch(r.last, -1)
		if len(hints) == 0 {
			r.Fatal("the output has no hint to plan again")
		}
		done := map[string]bool{}
		for _, hint := range hints {
			args := strings.Fields(hint[1])
			if done[hint[1]] {
				continue
			}
			done[hint[1]] = true
			if len(args) == 1 {
				r.Fatal("a hint names no stack")
			}
			r.runAssize(args...)
			r.recordPlanned(args[len(args)-1])
		}
	}
	r.Fatal("recovery did not finish")
}

// recordPlanned records a stack's journal counts at the time of its latest plan.
func (r *round) recordPlanned(key string) {
	name := strings.TrimPrefix(key, "stacks/")
	for _, line := range r.journalLines() {
		if _, address, ok := strings.Cut(line, " "); ok && strings.HasPrefix(address, name+".") {
			r.base[line] = r.countLines(line)
		}
	}
}
