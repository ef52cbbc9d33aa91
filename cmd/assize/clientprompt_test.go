//go:build integration

package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/assize-iac/assize/internal/support/tooltest"
)

// clientTimeout only ends a test that hangs.
const clientTimeout = 4 * time.Minute

// A toolSession is a tofu or terraform in the background that a script talks to.
type toolSession struct {
	cmd    *exec.Cmd
	input  io.WriteCloser
	output string // file
	ended  context.Context
}

type toolSessionKey struct{}

func currentTool(ts *testscript.TestScript) *toolSession {
	return ts.Value(toolSessionKey{}).(*toolSession)
}

// startTool starts $TOOL: start ARG...
func startTool(ts *testscript.TestScript, _ bool, args []string) {
	program, err := tooltest.Join(ts.Getenv("TOOL"))
	ts.Check(err)
	output, err := os.CreateTemp(ts.Getenv("TMPDIR"), "output")
	ts.Check(err)
	defer output.Close()
	ctx, cancel := context.WithTimeout(context.Background(), clientTimeout)
	ts.Defer(cancel)
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = ts.MkAbs("."), output, output
	for _, name := range []string{"PATH", "HOME", "TMPDIR", "TF_CLI_CONFIG_FILE", "TF_CLI_ARGS", "CHECKPOINT_DISABLE", "SSL_CERT_FILE"} {
		cmd.Env = append(cmd.Env, name+"="+ts.Getenv(name))
	}
	input, err := cmd.StdinPipe()
	ts.Check(err)
	ts.Check(cmd.Start())
	ended, end := context.WithCancel(context.Background())
	go func() { _ = cmd.Wait(); end() }()
	*currentTool(ts) = toolSession{cmd, input, output.Name(), ended}
}

// expectOutput waits for the tool's output to match: expect PATTERN.
func expectOutput(ts *testscript.TestScript, _ bool, args []string) {
	s := currentTool(ts)
	pollFor(ts, args[0], func() string {
		if s.ended.Err() != nil {
			ts.Fatalf("the tool has exited:\n%s", ts.ReadFile(s.output))
		}
		return ts.ReadFile(s.output)
	})
}

// answerPrompt types a line once the output matches: answer PATTERN TEXT.
func answerPrompt(ts *testscript.TestScript, _ bool, args []string) {
	expectOutput(ts, false, args)
	_, err := fmt.Fprintln(currentTool(ts).input, args[1])
	ts.Check(err)
}

// interruptTool sends Ctrl-C, with -eof after closing the input: interrupt [-eof].
func interruptTool(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) > 0 {
		ts.Check(currentTool(ts).input.Close())
	}
	ts.Check(currentTool(ts).cmd.Process.Signal(os.Interrupt))
}

// finishTool waits for the tool and prints all its output: finish [CODE].
func finishTool(ts *testscript.TestScript, _ bool, args []string) {
	s := currentTool(ts)
	<-s.ended.Done()
	fmt.Fprint(ts.Stdout(), ts.ReadFile(s.output))
	if got := strconv.Itoa(s.cmd.ProcessState.ExitCode()); len(args) > 0 && got != args[0] {
		ts.Fatalf("exit code %s, want %s", got, args[0])
	}
}

// captureOutput sets a variable to a pattern's first group in stdout: capture NAME PATTERN.
func captureOutput(ts *testscript.TestScript, _ bool, args []string) {
	ts.Setenv(args[0], firstGroup(ts, args[1], ts.ReadFile("stdout")))
}

func firstGroup(ts *testscript.TestScript, pattern, text string) string {
	match := regexp.MustCompile(pattern).FindStringSubmatch(text)
	if match == nil {
		ts.Fatalf("no match for %s in:\n%s", pattern, text)
	}
	return match[1]
}

// pollFor returns the first result of read that matches pattern.
func pollFor(ts *testscript.TestScript, pattern string, read func() string) string {
	wanted, deadline := regexp.MustCompile(pattern), time.Now().Add(clientTimeout)
	for ; ; time.Sleep(200 * time.Millisecond) {
		if text := read(); wanted.MatchString(text) {
			return text
		} else if time.Now().After(deadline) {
			ts.Fatalf("no match for %s in:\n%s", pattern, text)
		}
	}
}
