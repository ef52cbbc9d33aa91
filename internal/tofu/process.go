package tofu

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

const (
	// graceDefault is the default for [Console.Grace].
	graceDefault = 10 * time.Second
	// outputGrace is how long a provider that outlives the tool may hold its
	// output open.
	outputGrace = 5 * time.Second
	// captureMax limits how much of a command's output is read into memory.
	captureMax = 1 << 30
)

// ErrInterrupted is wrapped by the error of a command that was asked to stop. The tool may still
// have finished.
var ErrInterrupted = errors.New("interrupted")

// ErrKilled is wrapped by the error of a command that a signal ended. Its last actions are unknown.
var ErrKilled = errors.New("killed")

// A call is one run of a subcommand.
type call struct {
	args     []string
	out, err io.Writer
	ok       []int         // exit codes besides 0 that count as success
	survives bool          // the command keeps running if this process dies
	quick    bool          // the command can be killed without losing anything
	started  func(pid int) // called with the PID once the process has started; may be nil
	minimal  *minimalPass  // nil unless the command is a plan with a minimal refresh

	schemas *providerhost.TypeSources // for a command that prints schemas, the only types that the caller needs

	signalsGroup bool // an interrupt also reaches the programs that the command has started
	hostPID      int  // the provider host's PID, which is also its providers' process group; or 0

	script   string   // a program to run instead of the tool; args then only names it in messages
	operands []string // the arguments of script
	env      []string // all of a script's environment, or additions to the tool's
}

// captureOutput runs a command and returns its output without displaying it, since it may contain
// secrets. The tool's diagnostics mask secrets and are shown only on failure.
func (s Session) captureOutput(ctx context.Context, args ...string) ([]byte, error) {
	defer s.stopwatch.StartCommand(args[0])()
	var out, stderr buffer
	_, err := s.run(ctx, call{args: args, out: &out, err: &stderr, quick: true})
	if err != nil {
		s.recordFailure(args, stderr.held.Bytes())
		s.printStderr(stderr.held.Bytes())
		return nil, err
	}
	if out.full {
		return nil, problem.New(api.TooLarge, "%s printed more than %d bytes", s.commandName(args), captureMax)
	}
	return out.held.Bytes(), nil
}

// skipWarnings drops the warnings that precede a command's JSON. OpenTofu prints warnings about its CLI
// configuration on standard output.
func skipWarnings(out []byte) []byte {
	start := bytes.TrimLeft(ansi.Color().ReplaceAll(out[:min(len(out), 200)], nil), "\n ╷│")
	if !bytes.HasPrefix(start, []byte("Warning: ")) {
		return out
	}
	if i := bytes.Index(out, []byte("\n{")); i >= 0 {
		return out[i+1:]
	}
	return nil
}

// executeCall runs the tool and waits for it to exit. It interrupts the tool when ctx is done, and
// again if the user forces it.
func (s Session) executeCall(ctx context.Context, c call) (int, error) {
	if ctx.Err() != nil {
		return -1, s.interruptedError(c, "was not started", nil)
	}
	spooled, endSpool := s.spoolLocking(s.withStopwatch(c))
	endSpool = sync.OnceFunc(endSpool)
	defer endSpool()
	cmd := s.buildCommand(spooled)
	cmd.SysProcAttr = processAttributes(c.survives)
	cmd.WaitDelay = outputGrace
	started, ended := make(chan error, 1), make(chan error, 1)
	go func() {
		// Linux sends the parent-death signal when the thread that started the child ends, so that thread must last as
		// long as the child does.
		runtime.LockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			ended <- cmd.Wait()
		}
	}()
	if err := <-started; errors.Is(err, syscall.ENOEXEC) {
		return -1, problem.New(api.Invalid, "%s is neither a script nor a program for this machine", cmd.Path).WithHint("begin a script with #!/bin/sh")
	} else if err != nil {
		return -1, problem.New(api.Unavailable, "%s cannot be run: %w", cmd.Path, err)
	}
	group := newProcessGroup(cmd.Process)
	defer group.release()
	defer shareTerminal(cmd.Process.Pid)()
	if c.started != nil {
		c.started(cmd.Process.Pid)
	}
	interrupts, err := s.waitForExit(ctx, group, ended, c)
	endSpool() // the tool's last output precedes any warning
	exit, err := s.interpretExit(c, interrupts > 0, err)
	if interrupts > 1 || errors.Is(err, ErrKilled) {
		s.warnOfLock(c, err)
	}
	return exit, err
}

func (s Session) buildCommand(c call) *exec.Cmd {
	cmd := exec.Command(s.tool.Path, c.args...)
	if c.script != "" {
		cmd = scriptCommand(c.script)
		cmd.Args = append(cmd.Args, c.operands...)
	}
	cmd.Dir, cmd.Env = s.dir, s.environFor(c)
	cmd.Stdout, cmd.Stderr = c.unbreakableStreams()
	return cmd
}

func (s Session) environFor(c call) (env []string) {
	if c.script == "" {
		env = s.tool.commandEnviron()
	}
	return slices.Concat(env, c.env, []string{"TF_IN_AUTOMATION=1"})
}

// Hook runs a hook's script in the directory and with the streams of the session. It is
// interrupted like a read-only command, together with its children.
func (s Session) Hook(ctx context.Context, name, path string, env []string) error {
	out, errs, finish := s.redactedStreams()
	defer finish()
	c := call{args: []string{"the hook " + name}, script: path, env: env, out: out, err: errs, quick: true}
	end := s.recordOutput(name, &c)
	_, err := s.run(ctx, c)
	end(err)
	return err
}

func (s Session) interpretExit(c call, stopRequested bool, err error) (int, error) {
	name := s.callName(c)
	var exit *exec.ExitError
	switch {
	case err == nil, errors.Is(err, exec.ErrWaitDelay) && c.survives:
		// An apply that exited successfully counts as a success, even if another process still holds its output open.
		return 0, nil
	case !errors.As(err, &exit):
		return -1, problem.New(api.Unavailable, "%s: %w", name, err)
	case slices.Contains(c.ok, exit.ExitCode()):
		return exit.ExitCode(), nil
	}
	cause, killed := killedBy(exit)
	switch {
	case killed && (c.script == "" || !stopRequested):
		return -1, &problem.Error{Code: api.Unavailable, Message: name + " was killed (" + cause + ")", Cause: errors.Join(ErrKilled, exit)}
	case stopRequested:
		return exit.ExitCode(), s.interruptedError(c, "was interrupted", exit)
	}
	return exit.ExitCode(), &problem.Error{Code: api.Unavailable, Message: diagnostic.DescribeExit(name, exit.ExitCode()), Cause: exit}
}

func (s Session) interruptedError(c call, what string, cause error) error {
	return &problem.Error{Code: api.Unavailable, Message: s.callName(c) + " " + what, Cause: errors.Join(ErrInterrupted, cause)}
}

func (s Session) callName(c call) string {
	if c.script != "" {
		return c.args[0]
	}
	return s.commandName(c.args)
}

// commandName names a command without its flags, which may hold secrets.
func (s Session) commandName(args []string) string {
	name := s.tool.Name + " " + args[0]
	if args[0] == "state" || args[0] == "workspace" {
		name += " " + args[1]
	}
	return name
}

// A buffer stores output up to a limit and discards the rest, so that a tool with runaway output can
// still finish.
type buffer struct {
	held bytes.Buffer // not embedded, because bytes.Buffer's ReadFrom would bypass the limit
	full bool
}

func (b *buffer) Write(p []byte) (int, error) {
	if b.held.Len()+len(p) > captureMax {
		b.full = true
		return len(p), nil
	}
	return b.held.Write(p)
}
