package unit

import (
	"bytes"
	"io"
	"sync"

	"github.com/assize-iac/assize/internal/tofu"
)

// Terragrunt matches the patterns of error hooks and of the errors block against the tool's output. Assize
// runs the tool itself, so this file keeps a copy of that output and gives it to Terragrunt after a failure.

// capturedMax is the number of bytes that are kept for Terragrunt from the end of the tool's
// standard output, and of its standard error.
const capturedMax = 256 << 10

type toolOutput struct {
	mu       sync.Mutex // also guards the forwarded writes, because both streams may have one destination
	out, err []byte
}

// take returns the captured output and errors of a command that has failed with result, and
// clears them. The text of result is appended to the errors.
func (o *toolOutput) take(result error) (out, diagnostics []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	out = o.out
	diagnostics = o.err
	o.out = nil
	o.err = nil
	return out, append(diagnostics, result.Error()+"\n"...)
}

func (o *toolOutput) reset() {
	o.out = nil
	o.err = nil
}

func (o *toolOutput) teeOut(to io.Writer) io.Writer { return capturingWriter{&o.mu, &o.out, to} }
func (o *toolOutput) teeErr(to io.Writer) io.Writer { return capturingWriter{&o.mu, &o.err, to} }

type capturingWriter struct {
	mu   *sync.Mutex
	kept *[]byte
	to   io.Writer
}

func (w capturingWriter) Write(p []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	*w.kept = append(*w.kept, p...)
	if len(*w.kept) > capturedMax {
		_, *w.kept, _ = bytes.Cut((*w.kept)[len(*w.kept)-capturedMax:], []byte("\n"))
	}
	return w.to.Write(p)
}

// matchesOutput reports whether Terragrunt may match patterns against the output of the tool's current command.
// Error hooks always count. An errors block does not count for an apply or an import, which Assize never repeats.
func (u *Unit) matchesOutput() bool {
	if u.run == nil {
		return false
	}
	mayRepeat := !u.atCommand || u.command[0] == "plan"
	return u.scanned.HasErrorHooks() || (u.scanned.HandlesErrors() && mayRepeat)
}

// CaptureOutput returns a session whose output is also copied for Terragrunt's error hooks
// and retry patterns, if the unit has any. It discards the copy from the previous command.
func (u *Unit) CaptureOutput(session tofu.Session) tofu.Session {
	if !u.matchesOutput() {
		return session
	}
	u.printed.reset()
	return session.WithOut(u.printed.teeOut(session.Out())).WithErr(u.printed.teeErr(session.Err()))
}

// captureCommands calls step, and copies the output of every command that the stack runs
// meanwhile, as [Unit.CaptureOutput] does for one session.
func (u *Unit) captureCommands(step func() error) error {
	if u.matchesOutput() {
		u.printed.reset()
		u.capturing = true
		defer func() { u.capturing = false }()
	}
	return step()
}

// WrapConsole returns the console for a command of the stack. While Terragrunt waits for the result of
// an init or an import, that console also copies the output.
func (u *Unit) WrapConsole(console tofu.Console) tofu.Console {
	if u.capturing {
		console.Out = u.printed.teeOut(console.Out)
		console.Err = u.printed.teeErr(console.Err)
	}
	return console
}
