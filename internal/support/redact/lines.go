package redact

import (
	"bytes"
	"io"
	"strings"
)

// lineMax is the length, in bytes, at which an unfinished line is masked and written, to bound the memory of a stream.
const lineMax = 16 << 20

// A lineWriter passes whole lines through a mask.
type lineWriter struct {
	to   io.Writer
	mask func(line string) string
	held []byte // the unfinished line
	out  []byte // output buffer, reused
}

func (w *lineWriter) Write(p []byte) (int, error) {
	w.held = append(w.held, p...)
	// A carriage return ends a line too, so that a progress bar moves.
	if last := bytes.LastIndexAny(p, "\r\n"); last >= 0 {
		return len(p), w.releaseBytes(len(w.held) - len(p) + last + 1)
	}
	if len(w.held) > lineMax {
		return len(p), w.releaseBytes(len(w.held))
	}
	return len(p), nil
}

// releaseBytes masks and writes the first n held bytes.
func (w *lineWriter) releaseBytes(n int) error {
	if n == 0 {
		return nil
	}
	w.out = w.out[:0]
	for line := range strings.Lines(string(w.held[:n])) {
		w.out = append(w.out, w.mask(line)...)
	}
	w.held = append(w.held[:0], w.held[n:]...)
	_, err := w.to.Write(w.out)
	return err
}
