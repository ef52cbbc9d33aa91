package unit

import (
	"bytes"
	"io"
	"sync"

	"github.com/assize-iac/assize/internal/tofu"
)

// Terragrunt matches the patterns of error hooks and of its errors block against the tool's output,
// so a failed call returns a copy of that.

// capturedMax is the number of bytes kept from the end of each stream.
const capturedMax = 256 << 10

type toolOutput struct {
	mu       sync.Mutex // guards the writes too, because both streams may have one destination
	out, err []byte
}

// take returns the streams of a command that has ended with result, and forgets them.
func (o *toolOutput) take(result error) (out, diagnostics []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	out = o.out
	diagnostics = o.err
	o.out = nil
	o.err = nil
	return out, append(diagnostics, result.Error()+"\n"...)
}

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

// matchesOutput reports whether the unit has patterns for the output of the paused call. An errors
// block alone does not count for an apply or import, which is never repeated.
func (u *Unit) matchesOutput() bool {
	if u.run == nil {
		return false
	}
	mayRepeat := !u.atCommand || u.command[0] == "plan"
	return u.scanned.HasErrorHooks() || (u.scanned.HandlesErrors() && mayRepeat)
}

// CaptureOutput copies what a session prints until restore is called.
func (u *Unit) CaptureOutput(session *tofu.Session) (restore func()) {
	out := session.Out
	errs := session.Err
	if u.matchesOutput() {
		o := &u.printed
		o.out = nil
		o.err = nil
		session.Out = capturingWriter{&o.mu, &o.out, out}
		session.Err = capturingWriter{&o.mu, &o.err, errs}
	}
	return func() {
		session.Out = out
		session.Err = errs
	}
}
