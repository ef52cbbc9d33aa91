// Package tofutest is a fake tofu with state, for the faults that the real tool cannot produce on demand: the fake
// hangs, dies half-way, and prints invalid output. The fake is the test's own binary, started again; see [Main].
package tofutest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// variable is the environment variable that gives the fake the path of its script.
const variable = "ASSIZE_TOFUTEST_SCRIPT"

// A Script configures the fake's output and failures.
type Script struct {
	Version string           // "1.12.6" when empty
	Plan    string           // the show -json output for every plan
	Faults  map[string]Fault // by subcommand: "plan", "state pull"
}

// A Fault is a failure injected into one subcommand, after it has done its work.
type Fault struct {
	Files map[string]string // files that the fake writes first, by name in its working directory
	Out   string            // replaces the normal output
	Err   string            // printed to standard error
	Exit  int               // the exit code
	Hang  bool              // the subcommand waits until it is interrupted
	Stop  bool              // with Hang: the process suspends itself, as if stopped by the terminal
	Deaf  bool              // with Hang: the process ignores interrupts
	Die   bool              // an apply is killed before its work is complete
}

// A Fake is one fake tool and the record of its calls.
type Fake struct {
	Path string   // the program
	Env  []string // environment variables that the fake needs
	log  string
}

// New returns a fake that follows the script.
func New(t testing.TB, s Script) *Fake {
	t.Helper()
	path, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	script := filepath.Join(t.TempDir(), "script.json")
	f := &Fake{Path: path, Env: []string{variable + "=" + script}, log: script + ".log"}
	f.Follow(t, s)
	return f
}

// Follow replaces the fake's script.
func (f *Fake) Follow(t testing.TB, s Script) {
	t.Helper()
	data, err := json.Marshal(s)
	if err == nil {
		err = os.WriteFile(strings.TrimSuffix(f.log, ".log"), data, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// Calls lists the fake's invocations in order, with "(interrupt)" for each signal received.
func (f *Fake) Calls(t testing.TB) []string {
	t.Helper()
	data, err := os.ReadFile(f.log)
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(string(data), "\n"), "\n")
}

// Await waits until the fake has been called with a line that starts with prefix.
func (f *Fake) Await(t testing.TB, prefix string) {
	t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		for _, call := range f.Calls(t) {
			if strings.HasPrefix(call, prefix) {
				return
			}
		}
	}
	t.Fatalf("the tool was never called with %s: %q", prefix, f.Calls(t))
}

// Main must be called from TestMain. If the process was started as the fake tool, Main acts as that tool and does not return.
func Main() {
	path := os.Getenv(variable)
	if path == "" {
		return
	}
	data, err := os.ReadFile(path)
	var s Script
	if err == nil {
		err = json.Unmarshal(data, &s)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(99)
	}
	os.Exit(runFake(s, os.Args[1:], path+".log"))
}

// runFake runs one subcommand and returns its exit code. Most faults take effect after the work is done, as
// real failures do; hangs and crashes come before it.
func runFake(s Script, args []string, log string) int {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, os.Interrupt)
	recordCall(log, strings.Join(args, " "))
	name := args[0]
	if name == "state" || name == "workspace" {
		name += " " + args[1]
	}
	fault := s.Faults[name]
	for file, text := range fault.Files {
		must(os.WriteFile(file, []byte(text), 0o600))
	}
	if fault.Hang {
		hangUntilInterrupted(fault, signals, log)
	}
	exit := runSubcommand(s, fault, name, args[len(args)-1], flagValue(args, "-out"))
	fmt.Fprint(os.Stderr, fault.Err)
	if fault.Exit != 0 {
		return fault.Exit
	}
	if fault.Hang {
		return 1
	}
	return exit
}

// hangUntilInterrupted blocks until it is interrupted. A fake that ignores interrupts still records
// them, so that a test can count them.
func hangUntilInterrupted(fault Fault, signals <-chan os.Signal, log string) {
	recordCall(log, "(hangs)")
	if fault.Stop {
		must(syscall.Kill(os.Getpid(), syscall.SIGSTOP))
	}
	for range signals {
		recordCall(log, "(interrupt)")
		if !fault.Deaf {
			return
		}
	}
}

// runSubcommand implements only as much of each subcommand as callers observe.
func runSubcommand(s Script, fault Fault, name, last, out string) int {
	exit, output := 0, ""
	switch name {
	case "version":
		version := s.Version
		if version == "" {
			version = "1.12.6"
		}
		output = fmt.Sprintf(`{"terraform_version": %q}`, version)
	case "init":
		must(os.MkdirAll(dataDir(), 0o700))
		output = "initialised\n"
	case "workspace select":
		must(os.WriteFile(filepath.Join(dataDir(), "environment"), []byte(last), 0o600))
		output = "selected\n"
	case "plan":
		must(os.WriteFile(out, []byte("plan\n"+s.Plan), 0o600))
		output, exit = "planned\n", 2
	case "show":
		data, err := os.ReadFile(last)
		must(err)
		output = strings.TrimPrefix(string(data), "plan\n")
	case "state pull":
		data, _ := os.ReadFile("terraform.tfstate")
		output = string(data)
	case "apply":
		if fault.Die {
			must(syscall.Kill(os.Getpid(), syscall.SIGKILL))
		}
		Advance(".")
		output = "applied\n"
	}
	if fault.Out != "" {
		output = fault.Out
	}
	fmt.Print(output)
	return exit
}

func dataDir() string {
	if dir := os.Getenv("TF_DATA_DIR"); dir != "" {
		return dir
	}
	return ".terraform"
}

// Advance increments the serial of the state in dir, as an apply does.
func Advance(dir string) {
	state := struct {
		Lineage string `json:"lineage"`
		Serial  int    `json:"serial"`
	}{Lineage: "lineage-1"}
	path := filepath.Join(dir, "terraform.tfstate")
	if data, err := os.ReadFile(path); err == nil {
		must(json.Unmarshal(data, &state))
	}
	state.Serial++
	data, err := json.Marshal(state)
	must(err)
	must(os.WriteFile(path, data, 0o600))
}

func flagValue(args []string, name string) string {
	for _, arg := range args {
		if v, ok := strings.CutPrefix(arg, name+"="); ok {
			return v
		}
	}
	return ""
}

// recordCall appends a line to the log of calls. It uses one write, because two processes of a test may append concurrently.
func recordCall(log, line string) {
	f, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(err)
	defer f.Close()
	_, err = fmt.Fprintln(f, line)
	must(err)
}

// must ends the fake tofu after an internal error, with an exit code that no test expects.
func must(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(98)
	}
}
