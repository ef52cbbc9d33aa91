//go:build integration

package main

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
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
	rounds, seed := envNumber(t, "ROUNDS", 8), envNumber(t, "SEED", int(time.Now().UnixNano()%1e9))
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
