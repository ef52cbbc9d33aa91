package tofu

import (
	"io"
	"os"

	"github.com/assize-iac/assize/internal/support/redact"
)

// redactedStreams returns the session's writers with its secrets redacted. finish flushes text
// that could have begun a secret (docs/concepts/warrant.md#secrets).
func (s Session) redactedStreams() (out, err io.Writer, finish func()) {
	out, endOut := redactedWriter(s.secrets, s.out)
	if SameStream(s.out, s.err) { // two writers would change the order
		return out, out, endOut
	}
	err, endErr := redactedWriter(s.secrets, s.err)
	return out, err, func() { endOut(); endErr() }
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

// outlivesProcess reports whether w outlives this process.
func outlivesProcess(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && (info.Mode().IsRegular() || info.Mode()&os.ModeCharDevice != 0)
}
