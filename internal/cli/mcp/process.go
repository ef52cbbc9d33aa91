package mcp

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	outputTick     = 100 * time.Millisecond // the interval at which a command's output is read
	silenceMax     = 10 * time.Second       // the longest time without a progress notification
	interruptGrace = 10 * time.Minute       // the time that an interrupted command has to stop
)

// An Outcome is the result of an MCP tool call.
type Outcome struct {
	ExitCode int    `json:"exit_code" jsonschema:"0 success; 1 error, or a policy failure in policy_check and policy_test; 2 the policies could not be evaluated; 3 refused; 5 policy violation; 6 invalid specification"`
	Output   string `json:"output" jsonschema:"standard output of the command, with sensitive values masked"`
	Messages string `json:"messages,omitempty" jsonschema:"errors and hints"`
}

// hasFailed reports whether the command failed. No tool passes --detailed-exitcode, so only 0 is success.
func (o Outcome) hasFailed() bool { return o.ExitCode != 0 }

// A command is an assize command line to run.
type command struct {
	dir      string
	args     []string
	exchange *Exchange // nil if the command reads and writes no plan
	detached bool      // signals to the server's process group do not reach the command
}

// A process is a command that has been started.
type process struct {
	pid     int
	started time.Time
	lines   recentLines
	done    chan struct{}

	// The following fields are set before done is closed.
	outcome Outcome
	brief   string // the outcome's output without the progress lines
	omitted int    // the number of those lines
	shown   []shownPlan
	ended   time.Time
}

func (p *process) hasEnded() bool {
	select {
	case <-p.done:
		return true
	default:
		return false
	}
}

// runCommand runs a command to its end, and sends its output to the assistant as progress. If the call is
// cancelled, the command is interrupted.
func (s *server) runCommand(ctx context.Context, req *mcp.CallToolRequest, c command) (Outcome, []shownPlan, error) {
	p, err := s.startProcess(ctx, c)
	if err != nil {
		return Outcome{}, nil, err
	}
	s.followProcess(ctx, req, p, 0)
	<-p.done
	return p.outcome, p.shown, ctx.Err()
}

// startProcess starts a command. When ctx ends, the command is interrupted rather than killed, so that it can
// save the state and release its lock.
func (s *server) startProcess(ctx context.Context, c command) (_ *process, err error) {
	var cleanups []func()
	cleanUp := func() {
		for _, f := range slices.Backward(cleanups) {
			f()
		}
	}
	defer func() {
		if err != nil {
			cleanUp()
			err = problem.New(api.Unavailable, "cannot start assize: %w", err)
		}
	}()

	dir, err := os.MkdirTemp(s.policies.dir, "call-")
	if err != nil {
		return nil, err
	}
	cleanups = append(cleanups, func() { _ = os.RemoveAll(dir) })
	if c.exchange != nil {
		if err := c.exchange.writeRequest(dir); err != nil {
			return nil, err
		}
		c.args = slices.Concat(c.args, []string{"--" + ExchangeFlag, dir})
	}

	p := &process{started: time.Now(), done: make(chan struct{})}
	out, err := openStream(filepath.Join(dir, "output"), &p.lines)
	if err != nil {
		return nil, err
	}
	cleanups = append(cleanups, out.close)
	messages, err := openStream(filepath.Join(dir, "messages"), &p.lines)
	if err != nil {
		return nil, err
	}
	cleanups = append(cleanups, messages.close)

	cmd := exec.CommandContext(ctx, s.options.Program, c.args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = c.dir, out.file, messages.file
	cmd.WaitDelay = interruptGrace
	interruptOnCancel(cmd)
	if c.detached {
		detachProcess(cmd)
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p.pid = cmd.Process.Pid

	go func() {
		defer close(p.done)
		defer cleanUp()
		p.outcome = s.collectOutcome(cmd, out, messages)
		p.brief = s.policies.restorePaths(out.brief.String())
		p.omitted = out.brief.omitted
		p.shown = readShownPlans(dir)
		p.ended = time.Now()
	}()
	return p, nil
}

// collectOutcome reads a command's output until the command exits.
func (s *server) collectOutcome(cmd *exec.Cmd, out, messages *stream) Outcome {
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	tick := time.NewTicker(outputTick)
	defer tick.Stop()
	var err error
	for running := true; running; {
		select {
		case err = <-exited:
			running = false
		case <-tick.C:
		}
		out.readPending()
		messages.readPending()
	}

	// The exit code comes from the process, because Wait also reports an error if a command succeeds after an interrupt.
	o := Outcome{ExitCode: cmd.ProcessState.ExitCode(), Output: s.policies.restorePaths(out.kept.String()), Messages: s.policies.restorePaths(messages.kept.String())}
	if o.ExitCode < 0 {
		o.Messages += "assize: error: the command ended without a result: " + err.Error() + "\n"
	}
	return o
}

// followProcess waits until the process or ctx ends. If the assistant asked for progress, it sends each line of
// the output after the first skip lines. It also reports a long silence, because some clients extend their
// time limit with each notification.
func (s *server) followProcess(ctx context.Context, req *mcp.CallToolRequest, p *process, skip int) {
	token := req.Params.GetProgressToken()
	sent, lastSent := 0, time.Now()
	notify := func(message string) {
		sent, lastSent = sent+1, time.Now()
		if token != nil {
			params := &mcp.ProgressNotificationParams{ProgressToken: token, Message: s.policies.restorePaths(message), Progress: float64(sent)}
			// A lost notification is harmless, because the call's result repeats the output.
			_ = req.Session.NotifyProgress(ctx, params)
		}
	}

	tick := time.NewTicker(outputTick)
	defer tick.Stop()
	for running := true; running; {
		select {
		case <-ctx.Done():
			return
		case <-p.done:
			running = false
		case <-tick.C:
		}

		var lines []string
		lines, skip = p.lines.readAfter(skip)
		for _, line := range lines {
			notify(line)
		}
		if running && time.Since(lastSent) >= silenceMax {
			notify("still running after " + time.Since(p.started).Round(time.Second).String())
		}
	}
}
