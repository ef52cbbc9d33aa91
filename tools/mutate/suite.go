package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"
)

// A suite is the test binary of one package, with all selected mutants built in.
type suite struct {
	binary, dir, skip string
	timeout           time.Duration
}

// buildSuites builds the tests in dir, and returns them fastest first. All must pass without a mutant.
func (s scope) buildSuites(ctx context.Context, dir string, mutants []mutant) ([]suite, error) {
	overlay, err := s.writeOverlay(dir, mutants)
	if err != nil {
		return nil, err
	}
	build := exec.CommandContext(ctx, "go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", overlay, "-o", dir)
	build.Args = append(build.Args, s.packages...)
	build.Dir = s.root
	if output, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("cannot build the tests: %w\n%s", err, output)
	}

	var suites []suite
	for _, pkg := range s.packages {
		tests := suite{
			binary:  filepath.Join(dir, filepath.Base(pkg)+".test"),
			dir:     filepath.Join(s.root, pkg),
			skip:    s.skip,
			timeout: 10 * time.Minute,
		}
		started := time.Now()
		if output, err := tests.runWith(ctx, ""); err != nil {
			return nil, fmt.Errorf("the tests of %s fail without a mutant: %w\n%s", pkg, err, output)
		}
		tests.timeout = time.Minute + 10*time.Since(started) // a busy machine must not raise the score
		suites = append(suites, tests)
	}
	slices.SortFunc(suites, func(a, b suite) int { return cmp.Compare(a.timeout, b.timeout) })
	return suites, nil
}

// writeOverlay returns the file for go test -overlay, which leaves the checkout unchanged.
func (s scope) writeOverlay(dir string, mutants []mutant) (string, error) {
	byFile := map[string][]mutant{}
	for _, m := range mutants {
		byFile[m.file] = append(byFile[m.file], m)
	}
	sources := map[string]string{}
	for file, own := range byFile {
		source, err := os.ReadFile(filepath.Join(s.root, file))
		if err != nil {
			return "", err
		}
		sources[file] = instrumentSource(string(source), own)
		declaration := filepath.Join(filepath.Dir(file), "activemutant.go")
		sources[declaration] = "package " + own[0].pkg + `; import "os"; var activeMutant = os.Getenv("ACTIVE_MUTANT")`
	}

	replace := map[string]string{}
	for file, source := range sources {
		replacement := filepath.Join(dir, strconv.Itoa(len(replace))+".go")
		if err := os.WriteFile(replacement, []byte(source), 0o600); err != nil {
			return "", err
		}
		replace[file] = replacement
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", err
	}
	name := filepath.Join(dir, "overlay.json")
	return name, os.WriteFile(name, overlay, 0o600)
}

// runWith returns the output of the tests with the named mutant, or with none for "".
func (s suite) runWith(ctx context.Context, name string) ([]byte, error) {
	tests := exec.CommandContext(ctx, s.binary, "-test.failfast", "-test.skip="+s.skip, "-test.timeout="+s.timeout.String())
	tests.Dir = s.dir
	// Property tests get the cases of make test, and must not save a mutant's failures in the checkout.
	tests.Env = append(tests.Environ(), "ACTIVE_MUTANT="+name,
		"SEED=1", "RAPID_SEED=1", "RAPID_CHECKS=30", "RAPID_NOFAILFILE=true", "RAPID_SHRINKTIME=1ms")
	return tests.CombinedOutput()
}

var failureLine = regexp.MustCompile(`(?m)^(?:--- FAIL|panic|fatal error): ([^(\n]*[^(\s])`)

// findFailure names the first test that fails with a mutant, or returns "" if all pass.
func findFailure(ctx context.Context, suites []suite, m mutant) (string, error) {
	for _, tests := range suites {
		output, err := tests.runWith(ctx, m.name)
		if err == nil {
			continue
		}
		failure := failureLine.FindSubmatch(output)
		if failure == nil { // a binary that was killed or did not start has caught nothing
			return "", fmt.Errorf("cannot test %s in %s: %w\n%s", m.name, tests.dir, errors.Join(err, ctx.Err()), output)
		}
		return filepath.Base(tests.dir) + ": " + string(failure[1]), nil
	}
	return "", nil
}
