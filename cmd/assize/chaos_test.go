//go:build integration

package main

import (
	"bytes"
	"encoding/json"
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
)

// TestChaos kills assize, the tool or a provider at random moments of an apply. It compares the
// rollout record with the states and with a journal that every provisioner writes
// (docs/guides/rollouts.md#resuming), then follows the hints until everything is applied. `make chaos`
// sets ROUNDS and SEED.
func TestChaos(t *testing.T) {
	t.Parallel()
	rounds, seed := envNumber(t, "ROUNDS", 8), envNumber(t, "SEED", int(time.Now().UnixNano()%1e9))
	t.Logf("ROUNDS=%d SEED=%d", rounds, seed)
	g := newGround(t)
	for i := range rounds {
		t.Run(fmt.Sprintf("SEED=%d/%d", seed, i), func(t *testing.T) {
			t.Parallel()
			lots := rand.New(rand.NewPCG(uint64(seed), uint64(i)))
			for !g.runRound(t, lots, chaosTasks[i%len(chaosTasks)]) { // it finished before the kill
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

// A ground holds the snapshots that rounds start from: planned, applied, and planned for destruction.
type ground struct {
	dir  string
	env  []string
	took time.Duration // a whole apply
}

func newGround(t *testing.T) *ground {
	t.Helper()
	bin, err := filepath.Abs(filepath.Join("..", "..", ".bin"))
	if err != nil {
		t.Fatal(err)
	}
	g := &ground{dir: t.TempDir()}
	g.env = append(os.Environ(), "TF_CLI_CONFIG_FILE="+filepath.Join(bin, "tofurc"), "CHECKPOINT_DISABLE=1", "GITHUB_ACTIONS=",
		"TMPDIR="+t.TempDir(), // killed providers leave their sockets behind
		"PATH="+strings.Join([]string{filepath.Dir(assizePath(t)), bin, os.Getenv("PATH")}, string(os.PathListSeparator)))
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
	g      *ground
	task   chaosTask
	lots   *rand.Rand
	dir    string
	output bytes.Buffer // of all commands
	last   string       // output of the last command
	base   map[string]int
}

// runRound runs a task on a fresh copy and kills one of its processes. It returns false if the task
// finished first.
func (g *ground) runRound(t *testing.T, lots *rand.Rand, task chaosTask) bool {
	r := &round{T: t, g: g, task: task, lots: lots, dir: t.TempDir(), base: map[string]int{}}
	defer func() {
		if t.Failed() {
			record, _ := os.ReadFile(filepath.Join(r.dir, ".assize", "rollout.json"))
			journal, _ := os.ReadFile(r.journalFile())
			t.Logf("%s\nthe record:\n%s\nthe journal:\n%s", r.output.String(), record, journal)
		}
	}()
	r.copyFrom(task.from)
	victim := r.cutShort()
	if victim == "" {
		r.awaitProcesses()
		return t.Failed()
	}
	t.Logf("%s: %s was killed", strings.Join(task.args, " "), victim)
	if victim == "assize" && lots.IntN(2) == 0 { // the tool may still be running
		r.runAssize("apply")
	}
	r.awaitProcesses()
	r.checkStatus()
	r.goOn()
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

// cutShort runs the command of the round, and returns the name of the process of it
// that was killed, "" when there was none any more.
func (r *round) cutShort() (victim string) {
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
	wanted := []string{"assize", "assize", "tofu", "tofu", ""}[r.lots.IntN(5)]
	moment := time.After(time.Duration(r.lots.Int64N(int64(r.g.took))))
	lines, soon := -1, time.Duration(r.lots.IntN(60))*time.Millisecond
	if r.lots.IntN(2) == 0 {
		lines, moment = r.lots.IntN(16), nil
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
		p := alive[r.lots.IntN(len(alive))]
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

// goOn does what assize says has to be done, until an apply has done everything.
// What was applied is never applied again unless a plan has said so.
func (r *round) goOn() {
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
		code := r.runAssize("apply")
		r.awaitProcesses()
		r.checkStatus()
		if code == 0 {
			return
		}
		hints := planHint.FindAllStringSubmatch(r.last, -1)
		if len(hints) == 0 {
			r.Fatal("nothing says how to go on")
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
	r.Fatal("it comes to no end")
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

func (r *round) countLines(line string) (n int) {
	for _, l := range r.journalLines() {
		if l == line {
			n++
		}
	}
	return n
}

func (r *round) readRecord() (rec api.Rollout, ok bool) {
	r.Helper()
	text, err := os.ReadFile(filepath.Join(r.dir, ".assize", "rollout.json"))
	if err == nil {
		err = json.Unmarshal(text, &rec)
	}
	if err != nil {
		r.Errorf("the record: %v", err)
	}
	return rec, err == nil
}

// checkStatus compares the rollout record with the journal and the states.
func (r *round) checkStatus() {
	r.Helper()
	for _, line := range r.journalLines() {
		if !strings.HasPrefix(line, "end ") && r.countLines(line)-r.base[line] > 1 {
			r.Errorf("%q %d times, of which a plan has seen %d", line, r.countLines(line), r.base[line])
		}
	}
	rec, ok := r.readRecord()
	if !ok || r.task.destroys != (rec.Kind == api.RolloutDestroy) {
		return
	}
	if len(rec.Stacks) == 0 && r.task.destroys { // planning was interrupted, and the plans were discarded
		return
	}
	if len(rec.Stacks) != 4 {
		r.Errorf("the record has %d stacks", len(rec.Stacks))
	}
	for _, s := range rec.Stacks {
		r.checkStack(s)
	}
}

func (r *round) checkStack(s api.StackResult) {
	r.Helper()
	name := strings.TrimPrefix(s.Stack, "stacks/")
	begun := r.changedSincePlan(name)
	warranted := r.hasWarrant(s.Stack)
	if begun && warranted {
		r.Errorf("%s: an apply was begun, and its plan can be applied again", s.Stack)
	}
	switch s.Status {
	case api.StackApplied:
		if why := r.remainingWork(name); why != "" {
			r.Errorf("%s is applied, the record says, and %s", s.Stack, why)
		}
	case api.StackPlanned, api.StackConditional, api.StackUnchanged, api.StackSkipped, api.StackBlocked:
		if begun {
			r.Errorf("%s is %s, the record says, and an apply was begun", s.Stack, s.Status)
		}
	case api.StackFailed, api.StackRefused:
		if s.Error == "" {
			r.Errorf("%s is %s, and nobody says why", s.Stack, s.Status)
		}
		if begun && strings.Contains(s.Error, "nothing was applied") {
			r.Errorf("%s: something was: %s", s.Stack, s.Error)
		}
		if has := len(r.stateResources(name)) > 0; strings.Contains(s.Error, "the state has not changed") && has != r.task.destroys {
			r.Errorf("%s: it has: %s", s.Stack, s.Error)
		}
	case api.StackApplying:
	default:
		r.Errorf("%s is %q", s.Stack, s.Status)
	}
}

// changedSincePlan reports whether a resource was created or destroyed since the last plan.
func (r *round) changedSincePlan(name string) bool {
	return slices.ContainsFunc(r.journalLines(), func(line string) bool {
		_, address, _ := strings.Cut(line, " ")
		return strings.HasPrefix(address, name+".") && r.countLines(line) > r.base[line]
	})
}

// hasWarrant reports whether a stack has a plan that can be applied.
func (r *round) hasWarrant(key string) bool {
	path, instance, _ := strings.Cut(key, ":")
	home := filepath.Join(r.dir, filepath.FromSlash(path), ".assize")
	if instance != "" {
		home = filepath.Join(home, "instances", instance)
	}
	text, err := os.ReadFile(filepath.Join(home, "plan.warrant.json"))
	if err == nil && !json.Valid(text) {
		r.Errorf("the warrant of %s is cut short", key)
	}
	return err == nil
}

// stateResources maps the resources in a stack's state to whether they are untainted.
func (r *round) stateResources(name string) map[string]bool {
	r.Helper()
	path, instance, _ := strings.Cut(name, ":")
	text, err := os.ReadFile(filepath.Join(r.dir, "states", "stacks", path+"-"+instance+".tfstate"))
	if errors.Is(err, fs.ErrNotExist) || len(text) == 0 {
		return nil
	}
	var state struct {
		Resources []struct {
			Mode, Name string
			Instances  []struct{ Status string }
		}
	}
	if err := errors.Join(err, json.Unmarshal(text, &state)); err != nil {
		r.Errorf("the state of %s: %v", name, err)
	}
	found := map[string]bool{}
	for _, res := range state.Resources {
		if res.Mode == "managed" && len(res.Instances) == 1 {
			found[res.Name] = res.Instances[0].Status == ""
		}
	}
	return found
}

// remainingWork describes what is left to do in a stack, or returns "".
func (r *round) remainingWork(name string) string {
	found := r.stateResources(name)
	if r.task.destroys {
		if len(found) > 0 {
			return fmt.Sprintf("there is still %v", found)
		}
		return ""
	}
	for _, res := range []string{"one", "two"} {
		if !found[res] {
			return res + " is not in the state"
		}
		if r.countLines("end "+name+"."+res) == 0 {
			return res + " was not made"
		}
	}
	return ""
}

// leftBehind matches the files that killed processes leave.
var leftBehind = regexp.MustCompile(`/(tmp-|output-|\.assize-)|\.warrant\.json|\.tfplan|\.lock\.info$|/errored\.tfstate$`)

// assertFinished requires the same end result as an uninterrupted run.
func (r *round) assertFinished() {
	r.Helper()
	for _, name := range []string{"net", "zone:blue", "zone:green", "app"} {
		if why := r.remainingWork(name); why != "" {
			r.Errorf("in the end, of %s %s", name, why)
		}
	}
	// Drift fails for destroyed stacks, but still removes their leftover files.
	if code := r.runAssize("drift", "--all"); code != 0 && !r.task.destroys {
		r.Errorf("assize drift ends with %d", code)
	}
	r.awaitProcesses()
	rec, _ := r.readRecord()
	err := filepath.WalkDir(r.dir, func(path string, _ fs.DirEntry, err error) error {
		saved := filepath.Base(path) == "plan.tfplan" || filepath.Base(path) == "plan.warrant.json"
		if saved && rec.Counts.Unchanged > 0 { // a plan without changes is not applied, so it stays
			return err
		}
		if leftBehind.MatchString(strings.TrimPrefix(path, r.dir)) {
			r.Errorf("left behind: %s", path)
		}
		return err
	})
	if err != nil {
		r.Error(err)
	}
}
