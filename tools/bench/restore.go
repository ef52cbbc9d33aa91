package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
)

const statesPerStack = 100

// measureRestoreSearch times the search for surviving states in its worst case: every artifact
// is a state that the database lacks, so each is decrypted, parsed and recorded.
func measureRestoreSearch(dir, bin string, n, _ int) (_ string, err error) {
	s, err := startServer(bin, filepath.Join(dir, fmt.Sprintf("restore-%d", n)))
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, s.stop(), os.RemoveAll(s.data)) }()
	stacks := n / statesPerStack
	if err := s.storeUnknownStates(stacks); err != nil {
		return "", err
	}
	database, err := s.databaseURL("postgres")
	if err != nil {
		return "", err
	}
	if err := postgres.PauseRestored(context.Background(), database, "bench"); err != nil {
		return "", err
	}

	start := time.Now()
	if err := readEveryFile(filepath.Join(s.data, "artifacts")); err != nil {
		return "", err
	}
	table := fmt.Sprintf("\n### %d artifacts on disk\n\nThe target is 60 s and 500 MB.\n\n| | s | server MB |\n|---|---:|---:|\n", n)
	table += fmt.Sprintf("| baseline: read every file | %.1f | |\n", time.Since(start).Seconds())
	for _, name := range []string{"search, every artifact a newer state", "repeated search"} {
		took, memory, err := s.timeSearch(stacks)
		if err != nil {
			return "", err
		}
		table += fmt.Sprintf("| %s | %.1f | %d |\n", name, took.Seconds(), memory/1e6)
	}
	return table, nil
}

// timeSearch requires one offer for each stack, and returns the time and the server's peak memory.
func (s *server) timeSearch(stacks int) (time.Duration, int64, error) {
	done, peak := make(chan struct{}), make(chan int64)
	go func() {
		peak <- watchMemory(func() int64 { return ownMemory(s.cmd.Process.Pid) }, 20*time.Millisecond, done)
	}()
	start := time.Now()
	text, err := s.newClient().get("/v1/restore")
	took := time.Since(start)
	close(done)

	var restore v1.Restore
	if err == nil {
		err = json.Unmarshal(text, &restore)
	}
	if err == nil && len(restore.States) != stacks {
		err = fmt.Errorf("the search offers %d states, want %d", len(restore.States), stacks)
	}
	return took, <-peak, err
}

// storeUnknownStates creates stacks, and writes their states of 2 KB straight to the artifact store.
func (s *server) storeUnknownStates(stacks int) error {
	text, err := makeState(2000)
	if err != nil {
		return err
	}
	key, err := os.ReadFile(filepath.Join(s.data, "artifact-key"))
	if err != nil {
		return err
	}
	keys, err := artifact.ParseRing(string(key))
	if err != nil {
		return err
	}
	store, err := artifact.OpenTree(filepath.Join(s.data, "artifacts"), keys)
	if err != nil {
		return err
	}
	defer store.Close()

	var writers errgroup.Group
	writers.SetLimit(64)
	c := s.newClient()
	for i := range stacks {
		var stack v1.Stack
		created, err := c.post("/v1/organisations/"+organisation+"/stacks", fmt.Sprintf(`{"name":"stack-%d"}`, i))
		if err := errors.Join(err, json.Unmarshal(created, &stack)); err != nil {
			return errors.Join(err, writers.Wait())
		}
		writers.Go(func() error {
			for serial := range statesPerStack {
				state := fmt.Sprintf("%s%d}", text.head, serial)
				if _, _, err := store.Add(context.Background(), "state", stack.ID, strings.NewReader(state)); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return writers.Wait()
}

func readEveryFile(dir string) error {
	return filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			_, err = os.ReadFile(path)
		}
		return err
	})
}
