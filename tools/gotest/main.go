// Command gotest runs go test, shows one line for each package and the full output of failed tests,
// and fails when a test was skipped: a test that did not run proves nothing.
//
//	gotest ./...
//
// If TIMES names a file, gotest appends a line to it with the seconds, the package and the name of each test that passes.
package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

func main() {
	os.Exit(run(os.Args[1:]))
}

func run(args []string) int {
	cmd := exec.Command("go", append([]string{"test", "-json"}, args...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "gotest:", err)
		return 1
	}
	r := report{output: map[string][]string{}, out: os.Stdout, times: io.Discard}
	if name := os.Getenv("TIMES"); name != "" {
		r.times, err = os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
		if err != nil {
			fmt.Fprintln(os.Stderr, "gotest: no times are recorded:", err)
			r.times = io.Discard
		}
	}
	r.read(out)
	err = cmd.Wait()
	if len(r.failed) > 0 {
		fmt.Printf("failed tests:\n  %s\n", strings.Join(r.failed, "\n  "))
	}
	if len(r.skipped) > 0 {
		fmt.Printf("skipped tests are failures:\n  %s\n", strings.Join(r.skipped, "\n  "))
		return 1
	}
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		return exit.ExitCode()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "gotest:", err)
		return 1
	}
	return 0
}

// An event is one line of go test -json (go doc cmd/test2json).
type event struct {
	Action     string
	Package    string
	ImportPath string // of a package that failed to build
	Test       string
	Output     string
	Elapsed    float64 // seconds
}

// A report buffers each test's output until its result is known. Failed subtests are printed after
// their test, so that a long server log does not bury them.
type report struct {
	output  map[string][]string // by package and test
	failed  []string
	skipped []string
	out     io.Writer
	times   io.Writer
}

func (r *report) read(events io.Reader) {
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) == nil {
			r.event(e)
		} else {
			r.out.Write(line) // not a test event: pass it through
		}
		if err != nil {
			return
		}
	}
}

func (r *report) event(e event) {
	key := e.Package + " " + e.Test
	switch e.Action {
	case "build-output":
		io.WriteString(r.out, e.Output)
	case "output":
		switch {
		case e.Test != "":
			r.output[key] = append(r.output[key], e.Output)
		case e.Output != "PASS\n" && !strings.HasSuffix(e.Output, "[no test files]\n"):
			io.WriteString(r.out, e.Output)
		}
	case "skip":
		if e.Test != "" {
			r.skipped = append(r.skipped, key)
		}
		delete(r.output, key)
	case "pass":
		fmt.Fprintf(r.times, "%.2f %s\n", e.Elapsed, key)
		delete(r.output, key)
	case "fail":
		if e.Test == "" {
			// A panic or timeout ends the package, and leaves its running tests without a result.
			r.printOutput(key)
			return
		}
		r.failed = append(r.failed, key+firstMessage(r.output[key]))
		if !strings.Contains(e.Test, "/") {
			r.printTest(key)
			r.printOutput(key + "/")
		}
	}
}

var messageLine = regexp.MustCompile(`^\s*(?:\w+_test\.go:\d+|FAIL): .*`)

// firstMessage returns the start of a test's first message for the list of failed tests, because the logs
// that follow the message can push it out of the part of the output that a CI service shows.
func firstMessage(output []string) string {
	for _, line := range output {
		if message := messageLine.FindString(line); message != "" {
			return fmt.Sprintf("\n    %.300s", strings.TrimSpace(message))
		}
	}
	return ""
}

// printOutput prints the output of the tests whose key has a prefix.
func (r *report) printOutput(prefix string) {
	for _, key := range slices.Sorted(maps.Keys(r.output)) {
		if strings.HasPrefix(key, prefix) {
			r.printTest(key)
		}
	}
}

// printTest prints a test's output without the runner's own markers.
func (r *report) printTest(key string) {
	for _, line := range r.output[key] {
		if !strings.HasPrefix(line, "=== ") {
			io.WriteString(r.out, line)
		}
	}
	delete(r.output, key)
}
