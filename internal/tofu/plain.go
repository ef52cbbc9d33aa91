package tofu

import (
	"bytes"
	"io"
	"strings"

	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// plainLineMax is how much of an unterminated line a [plainWriter] buffers.
const plainLineMax = 64 << 10

// A plainWriter converts the tool's coloured output to what it prints with -no-color.
type plainWriter struct {
	to      io.Writer
	pending []byte
	framed  bool // inside a diagnostic
}

func (w *plainWriter) Write(p []byte) (int, error) {
	w.pending = append(w.pending, p...)
	end := bytes.LastIndexByte(w.pending, '\n') + 1
	if len(w.pending) > plainLineMax && end == 0 {
		end = len(w.pending)
	}
	return len(p), w.convert(end)
}

func (w *plainWriter) flush() { _ = w.convert(len(w.pending)) }

// convert writes the first n buffered bytes without their colours and without the frames around diagnostics.
func (w *plainWriter) convert(n int) error {
	var plain bytes.Buffer
	for line := range strings.Lines(ansi.Strip(string(w.pending[:n]))) {
		switch inner, ruled := strings.CutPrefix(line, "│"); {
		case line == "╷\n":
			w.framed = true
			plain.WriteString("\n")
		case line == "╵\n" && w.framed:
			w.framed = false
		case ruled && w.framed:
			plain.WriteString(strings.TrimPrefix(inner, " "))
		default:
			plain.WriteString(line)
		}
	}
	w.pending = w.pending[:copy(w.pending, w.pending[n:])]
	if plain.Len() == 0 {
		return nil
	}
	_, err := w.to.Write(plain.Bytes())
	return err
}

// convertToPlain makes a call's streams remove colours and the frames around diagnostics. Call flush once the
// command has ended.
func convertToPlain(c *call) (flush func()) {
	out := &plainWriter{to: ignoreWriteErrors(c.out)}
	errs := &plainWriter{to: ignoreWriteErrors(c.err)}
	// Standard output and standard error share one writer, because separate writers would reorder their lines.
	if SameStream(c.out, c.err) {
		errs = out
	}
	c.out, c.err = out, errs
	return func() {
		out.flush()
		errs.flush()
	}
}
