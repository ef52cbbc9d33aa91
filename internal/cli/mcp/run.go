package mcp

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"os/exec"
	"strings"
	"sync/atomic"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Outcome is the result of an MCP tool call.
type Outcome struct {
	ExitCode int    `json:"exit_code" jsonschema:"0 success; 1 error, or a policy failure in policy_check and policy_test; 2 the policies could not be evaluated; 3 refused; 5 policy violation; 6 invalid specification"`
	Output   string `json:"output" jsonschema:"standard output of the command, with sensitive values masked"`
	Messages string `json:"messages,omitempty" jsonschema:"errors and hints"`
}

// hasFailed reports whether the command failed. No tool passes --detailed-exitcode, so only 0 is success.
func (o Outcome) hasFailed() bool { return o.ExitCode != 0 }

// outputMax limits the output returned to the assistant, in bytes per stream.
const outputMax = 256 << 10

// checkArguments rejects arguments from the assistant that could be misinterpreted, before any command starts
// (docs/reference/mcp.md#arguments).
func checkArguments(words ...string) error {
	for _, word := range words {
		switch {
		case word == "":
			return problem.New(api.Invalid, "invalid argument: must not be empty").WithHint("give the argument a value, or omit it if it is optional")
		case strings.HasPrefix(word, "-"):
			return problem.New(api.Invalid, "invalid argument %.40q: must not start with -", word).
				WithHint("tool calls cannot pass command-line flags")
		case strings.ContainsAny(word, "\x00\n\r"):
			return problem.New(api.Invalid, "invalid argument: must not contain line breaks or NUL bytes")
		}
	}
	return nil
}

// runCommand runs an assize command in dir and streams its output to the assistant. If the assistant
// disconnects, the command is interrupted rather than killed, so that an apply can save its state.
func (s *server) runCommand(ctx context.Context, req *mcp.CallToolRequest, dir string, args ...string) (Outcome, error) {
	cmd := exec.CommandContext(ctx, s.options.Program, args...)
	cmd.Dir = dir
	interruptOnCancel(cmd)
	cmd.WaitDelay = 10 * time.Minute
	var out, messages clipped
	progressOut := progressWriter(ctx, req)
	defer progressOut.Close()
	cmd.Stdout, cmd.Stderr = io.MultiWriter(&out, progressOut), io.MultiWriter(&messages, progressOut)
	err := cmd.Run()
	o := Outcome{Output: s.policies.restorePaths(out.String()), Messages: s.policies.restorePaths(messages.String())}
	var exit *exec.ExitError
	switch {
	case errors.As(err, &exit):
		o.ExitCode = exit.ExitCode()
	case err != nil:
		return o, problem.New(api.Unavailable, "cannot start assize: %w", err)
	}
	return o, nil
}

// clipped is a writer that keeps only the start of its input.
type clipped struct {
	buffer bytes.Buffer
	left   bool // output was truncated
}

func (c *clipped) Write(p []byte) (int, error) {
	room := max(0, outputMax-c.buffer.Len())
	c.left = c.left || len(p) > room
	c.buffer.Write(p[:min(len(p), room)])
	return len(p), nil
}

func (c *clipped) String() string {
	if c.left {
		return strings.ToValidUTF8(c.buffer.String(), "") + "\n[output truncated]"
	}
	return c.buffer.String()
}

// progressWriter returns a writer that sends each line as a progress notification, if the assistant
// requested them.
func progressWriter(ctx context.Context, req *mcp.CallToolRequest) io.WriteCloser {
	token := req.Params.GetProgressToken()
	if token == nil {
		return nowhere{}
	}
	r, w := io.Pipe()
	var n atomic.Int64
	go func() {
		lines := bufio.NewScanner(r)
		for lines.Scan() {
			if line := strings.TrimSpace(lines.Text()); line != "" {
				_ = req.Session.NotifyProgress(ctx, &mcp.ProgressNotificationParams{ProgressToken: token, Message: line, Progress: float64(n.Add(1))})
			}
		}
		_, _ = io.Copy(io.Discard, r) // a line that is too long for a message
	}()
	return w
}

type nowhere struct{}

func (nowhere) Write(p []byte) (int, error) { return len(p), nil }
func (nowhere) Close() error                { return nil }
