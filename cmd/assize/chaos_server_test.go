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
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
)

// TestServerChaos kills the server, its Postgres and sometimes a client at random moments while real
// clients apply. No acknowledged version may be lost or duplicated, every lock must name its holder,
// and each stack must stay usable (docs/guides/state.md). ROUNDS is the number of applies; `make
// chaos` sets it and SEED.
func TestServerChaos(t *testing.T) {
	t.Parallel()
	rounds, seed := envNumber(t, "ROUNDS", 16), envNumber(t, "SEED", int(time.Now().UnixNano()%1e9))
	t.Logf("ROUNDS=%d SEED=%d", rounds, seed)
	s := newSite(t)
	s.mayFail = true
	s.createOrganisation(t, "chaos")
	var all []*chaosStack
	for _, tool := range []string{"tofu", "terraform"} {
		for _, block := range []string{"cloud", "remote"} {
			all = append(all, newChaosStack(t, client{site: s, tool: tool, block: block, organisation: "chaos"}))
		}
	}
	var working sync.WaitGroup
	started := make(chan struct{}, rounds+len(all))
	for _, c := range all {
		working.Go(func() {
			for range (rounds + len(all) - 1) / len(all) {
				started <- struct{}{}
				c.applyNext()
			}
		})
	}
	done := make(chan struct{})
	go func() { working.Wait(); close(done) }()
	killed := killRepeatedly(t, all, rand.New(rand.NewPCG(uint64(seed), 0)), started, done)
	t.Logf("killed: %v", killed)
	for _, c := range all {
		c.recoverFromFault()
		c.checkOutcomes()
		t.Logf("%s: %v", c.name, c.tallyOutcomes())
		if t.Failed() {
			t.Logf("%s %s:\n%s", c.tool, c.block, lastBytes(c.output.Bytes(), 16<<10))
		}
	}
	s.verifyIntegrity(t, "chaos")
}

// verifyIntegrity verifies an organisation's audit log and every artifact.
func (s *site) verifyIntegrity(t *testing.T, organisation string) {
	t.Helper()
	export, err := s.adminRequest("GET", "/v1/organisations/"+organisation+"/audit/export", "")
	file := filepath.Join(t.TempDir(), "audit.jsonl")
	if err == nil {
		err = os.WriteFile(file, export, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"audit", "verify", file},
		{"artifact", "verify", "--data", s.data, "--key-file", filepath.Join(s.data, "artifact-key")},
	} {
		if out, err := exec.Command("assize", args...).CombinedOutput(); err != nil {
			t.Errorf("assize %s: %v\n%s", strings.Join(args[:2], " "), err, out)
		}
	}
}

// killRepeatedly kills a server process or a client until done, restarts the server if necessary, and
// returns the number of kills per kind of victim. It kills at most once per started apply, or a slow
// machine would never recover.
func killRepeatedly(t *testing.T, all []*chaosStack, random *rand.Rand, started, done <-chan struct{}) map[string]int {
	s, killed := all[0].site, map[string]int{}
	for {
		select {
		case <-done:
			return killed
		case <-started:
		}
		select {
		case <-done:
			return killed
		case <-time.After(time.Duration(200+random.IntN(2500)) * time.Millisecond):
		}
		victim := []string{"server", "server", "postgres", "backend", "both", "client"}[random.IntN(6)]
		killed[victim]++
		switch victim {
		case "client":
			if p := all[random.IntN(len(all))].running.Load(); p != nil {
				_ = p.Kill()
			}
			continue
		case "backend": // Postgres recovers by itself, and the server keeps running
			s.killProcess(victim, random)
			continue
		}
		s.killProcess(victim, random)
		_ = s.wait() // it exits without its Postgres
		time.Sleep(time.Duration(random.IntN(1500)) * time.Millisecond)
		if err := s.restartWithRetry(); err != nil {
			t.Errorf("after %s was killed: %v", victim, err)
			return killed
		}
	}
}

// restartWithRetry retries like a service manager: on a busy machine, a killed Postgres may take
// longer to exit than one start waits.
func (s *site) restartWithRetry() (err error) {
	for range 3 {
		if err = s.start(); err == nil {
			return nil
		}
	}
	return err
}

func (s *site) killProcess(victim string, random *rand.Rand) {
	postmaster := s.postmasterPID()
	switch victim {
	case "server":
		_ = s.process.Process.Kill()
	case "postgres":
		_ = syscall.Kill(postmaster, syscall.SIGKILL)
	case "both":
		_ = syscall.Kill(postmaster, syscall.SIGKILL)
		_ = s.process.Process.Kill()
	case "backend":
		if backends := childPIDs(postmaster); len(backends) > 0 {
			backend := backends[random.IntN(len(backends))]
			_ = syscall.Kill(backend, syscall.SIGKILL)
			// Postgres drops the other connections only once it has reaped this process.
			_ = retryFor(time.Minute, func() error {
				if slices.Contains(childPIDs(postmaster), backend) {
					return errors.New("not reaped")
				}
				return nil
			})
		}
	}
}

// postmasterPID returns the PID of the server's Postgres.
func (s *site) postmasterPID() int {
	text, _ := os.ReadFile(filepath.Join(s.data, "postgres", "data", "postmaster.pid"))
	line, _, _ := strings.Cut(string(text), "\n")
	id, err := strconv.Atoi(line)
	if err != nil || id < 2 {
		return 1 << 30 // no such process
	}
	return id
}

// childPIDs returns the live children of a process.
func childPIDs(parent int) (all []int) {
	stats, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, path := range stats {
		text, _ := os.ReadFile(path)
		_, rest, _ := bytes.Cut(text, []byte(") "))
		if fields := bytes.Fields(rest); len(fields) > 1 && string(fields[1]) == strconv.Itoa(parent) {
			id, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
			all = append(all, id)
		}
	}
	return all
}

// A chaosStack is a workspace and the client that applies an increasing number to it.
type chaosStack struct {
	*testing.T
	client
	name   string
	dir    string
	env    []string
	output bytes.Buffer

	running atomic.Pointer[os.Process] // the client, while it runs

	number   int
	outcomes map[int]string // by number, as the client reported them
	pushes   map[int]int    // attempts to push each number's errored.tfstate
}

// The outcomes that a client can report for a number.
const (
	applied     = "applied" // it is in the state
	pushed      = "pushed"  // saved to a file, and pushed later
	unconfirmed = "unsaid"  // the apply failed or was killed, and may or may not have reached the state
)

const chaosConfig = `
variable "number" {}
resource "terraform_data" "a" {
  input = var.number
}
`

func newChaosStack(t *testing.T, c client) *chaosStack {
	t.Helper()
	k := &chaosStack{T: t, client: c, name: c.tool + "-" + c.block, dir: t.TempDir(), outcomes: map[int]string{}, pushes: map[int]int{}}
	env, err := c.clientEnvironment(k.dir)
	k.env = os.Environ()
	for name, value := range env {
		k.env = append(k.env, name+"="+value)
	}
	err = errors.Join(err,
		os.WriteFile(filepath.Join(k.dir, "block.tf"), c.blockText("name", []string{k.name}), 0o600),
		os.WriteFile(filepath.Join(k.dir, "main.tf"), []byte(chaosConfig), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	if !k.run("init") {
		t.Fatal(k.output.String())
	}
	return k
}

// run runs the client and reports whether it succeeded.
func (k *chaosStack) run(args ...string) bool { return k.exitCode(args...) == 0 }

// exitCode runs the client. It returns -1 if that was killed or did not start.
func (k *chaosStack) exitCode(args ...string) int {
	cmd := exec.Command(filepath.Join("..", "..", ".bin", k.tool), args...)
	cmd.Path, _ = filepath.Abs(cmd.Path)
	cmd.Dir, cmd.Env = k.dir, k.env
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &out
	err := cmd.Start()
	if err == nil {
		k.running.Store(cmd.Process)
		err = cmd.Wait()
		k.running.Store(nil)
	}
	fmt.Fprintf(&k.output, "%s $ %s %s\n%s[%v]\n", time.Now().Format("15:04:05.000"), k.tool, strings.Join(args, " "), out.String(), err)
	return cmd.ProcessState.ExitCode()
}

// applyNext applies the next number, and recovers from a failure as a user would.
func (k *chaosStack) applyNext() {
	k.number++
	k.outcomes[k.number] = unconfirmed
	if k.run("apply", "-auto-approve", "-var", fmt.Sprintf("number=%d", k.number)) {
		k.outcomes[k.number] = applied
		return
	}
	k.recoverFromFault()
}

// recoverFromFault breaks any lock that an apply has left, and pushes the state that the client could
// not save. It retries until both succeed.
func (k *chaosStack) recoverFromFault() {
	kept := filepath.Join(k.dir, "errored.tfstate")
	for deadline := time.Now().Add(5 * time.Minute); time.Now().Before(deadline) && !k.Failed(); {
		locked, err := k.isLocked()
		switch state, errKept := os.ReadFile(kept); {
		case err != nil: // the server is down
		case locked:
			k.run("force-unlock", "-force", k.organisation+"/"+k.name)
			continue
		case errors.Is(errKept, fs.ErrNotExist):
			return
		case !json.Valid(state): // the client was killed while it wrote the file
			_ = os.Remove(kept)
			return
		default:
			k.pushes[k.number]++
			if k.run("state", "push", "-force", kept) {
				k.outcomes[k.number] = pushed
				_ = os.Remove(kept)
				return
			}
		}
		time.Sleep(200 * time.Millisecond)
	}
	k.Errorf("%s does not recover", k.name)
}

// A chaosWorkspace holds the workspace fields that the test reads.
type chaosWorkspace struct {
	Data struct {
		Attributes    struct{ Locked bool }
		Relationships struct {
			LockedBy struct {
				Data *struct{ ID, Type string }
			} `json:"locked-by"`
		}
	}
}

// isLocked reports whether the workspace is locked, and requires the lock to name its holder.
func (k *chaosStack) isLocked() (bool, error) {
	answer, err := k.adminRequest("GET", "/api/v2/organizations/"+k.organisation+"/workspaces/"+k.name, "")
	var w chaosWorkspace
	if err == nil {
		err = json.Unmarshal(answer, &w)
	}
	if err != nil {
		return false, err
	}
	holder := w.Data.Relationships.LockedBy.Data
	if w.Data.Attributes.Locked && (holder == nil || holder.ID == "" || holder.Type != "users") {
		k.Errorf("%s is locked by nobody: %s", k.name, answer)
	}
	return w.Data.Attributes.Locked, nil
}

// A chaosVersion is a state version.
type chaosVersion struct {
	Serial   int
	Status   string
	Download string `json:"hosted-state-download-url"`
}

// get retries while the server replaces the database connections that the last fault broke.
func (k *chaosStack) get(path string) (body []byte, err error) {
	err = retryFor(time.Minute, func() (err error) {
		body, err = k.adminRequest("GET", path, "")
		return err
	})
	return body, err
}

// completeVersions returns the fully uploaded versions, oldest first.
func (k *chaosStack) completeVersions() (all []chaosVersion) {
	k.Helper()
	for page := 1; ; page++ {
		answer, err := k.get(fmt.Sprintf("/api/v2/state-versions?filter[organization][name]=%s&filter[workspace][name]=%s&page[size]=100&page[number]=%d",
			k.organisation, k.name, page))
		var list struct {
			Data []struct{ Attributes chaosVersion }
		}
		if err == nil {
			err = json.Unmarshal(answer, &list)
		}
		if err != nil {
			k.Fatal(err)
		}
		for _, v := range list.Data {
			if v.Attributes.Status == "finalized" {
				all = append(all, v.Attributes)
			}
		}
		if len(list.Data) < 100 {
			slices.Reverse(all)
			return all
		}
	}
}

// contents holds the state fields that the test reads.
type contents struct {
	Serial    int
	Lineage   string
	Resources []struct {
		Instances []struct {
			Attributes struct {
				Input struct{ Value string }
			}
		}
	}
}

// checkOutcomes compares the outcomes that the client reported with the stored versions.
func (k *chaosStack) checkOutcomes() {
	k.Helper()
	times, serial, lineage, latest := map[int]int{}, -1, "", 0
	versions := k.completeVersions()
	for _, v := range versions {
		text, err := k.get(v.Download)
		var c contents
		if err == nil {
			err = json.Unmarshal(text, &c)
		}
		if err != nil || len(c.Resources) != 1 || len(c.Resources[0].Instances) != 1 {
			k.Errorf("%s, serial %d: %v: %s", k.name, v.Serial, err, text)
			continue
		}
		if v.Serial <= serial || v.Serial != c.Serial || lineage != "" && c.Lineage != lineage {
			k.Errorf("%s: serial %d (in the file %d) of %s comes after serial %d of %s", k.name, v.Serial, c.Serial, c.Lineage, serial, lineage)
		}
		serial, lineage = v.Serial, c.Lineage
		latest, _ = strconv.Atoi(c.Resources[0].Instances[0].Attributes.Input.Value)
		times[latest]++
	}
	for number, outcome := range k.outcomes {
		n := times[number]
		// An interrupted push may also have been stored.
		if outcome == applied && n != 1 || outcome == pushed && n < 1 || n > 1+max(k.pushes[number], 1) {
			k.Errorf("%s: the client says of %d that it is %s, and it is there %d times", k.name, number, outcome, n)
		}
	}
	// The stack must still be usable from its last state.
	want := 0
	if len(versions) == 0 { // every apply ended before its first state
		want = 2
	}
	if got := k.exitCode("plan", "-detailed-exitcode", "-var", fmt.Sprintf("number=%d", latest)); got != want {
		k.Errorf("%s: plan exits with %d after %d state versions, want %d", k.name, got, len(versions), want)
	}
	k.number++
	if !k.run("apply", "-auto-approve", "-var", fmt.Sprintf("number=%d", k.number)) || len(k.completeVersions()) <= len(versions) {
		k.Errorf("%s does not go on", k.name)
	}
}

// tallyOutcomes counts the client's outcomes by kind.
func (k *chaosStack) tallyOutcomes() map[string]int {
	n := map[string]int{}
	for _, outcome := range k.outcomes {
		n[outcome]++
	}
	return n
}
