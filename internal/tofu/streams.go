package tofu

import (
	"io"
	"os"

	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu/stateguard"
)

// redactedStreams returns the session's writers with its secrets redacted. The writers hold back text that may
// be the start of a secret, and finish flushes that text (docs/concepts/warrant.md#secrets).
func (s Session) redactedStreams() (out, err io.Writer, finish func()) {
	out, endOut := redactedWriter(s.secrets, s.out)
	// Standard output and standard error share one writer, because separate writers would reorder their lines.
	if SameStream(s.out, s.err) {
		return out, out, endOut
	}
	err, endErr := redactedWriter(s.secrets, s.err)
	return out, err, func() { endOut(); endErr() }
}

// guardState takes a state out of an apply's standard error, for [Session.WithRescue]. Call end with the apply's error
// once all output has been written.
func (s Session) guardState(c *call) (end func(error)) {
	if s.rescue == nil || outlivesProcess(c.err) {
		return func(error) {}
	}
	guard := &stateguard.Guard{To: c.err}
	if SameStream(c.out, c.err) {
		c.out = guard
	}
	c.err = guard
	return func(err error) {
		if guard.Finish(); err != nil && guard.State != nil {
			s.rescue(guard.State)
		}
	}
}

// printStderr prints the output of a failed command.
func (s Session) printStderr(stderr []byte) {
	_, _ = io.WriteString(s.err, s.secrets.Text(string(stderr)))
}

func redactedWriter(secrets *redact.Set, w io.Writer) (_ io.Writer, finish func()) {
	if secrets.Empty() {
		return w, func() {}
	}
	clean := secrets.Writer(w)
	return clean, func() { _ = clean.Close() }
}

// outlivesProcess reports whether w is a regular file or a terminal, to which the tool can still write after
// this process has ended.
func outlivesProcess(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && (info.Mode().IsRegular() || info.Mode()&os.ModeCharDevice != 0)
}
