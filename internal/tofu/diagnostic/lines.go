package diagnostic

import (
	"bytes"
	"strings"

	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// lineMax is how many bytes of one line of output are kept. The rest of the line is only counted.
const lineMax = 16 << 10

// A lineWriter splits a stream into lines, removes their colour codes, and calls its read function with each line.
type lineWriter struct {
	read    func(line string)
	line    []byte
	dropped int
}

func (w *lineWriter) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0; {
		piece, after, ended := bytes.Cut(rest, []byte("\n"))
		n := min(len(piece), lineMax-len(w.line))
		w.line, w.dropped, rest = append(w.line, piece[:n]...), w.dropped+len(piece)-n, after
		if ended {
			w.emitLine()
		}
	}
	return len(p), nil
}

// flush passes on a last line that has no line break.
func (w *lineWriter) flush() {
	if len(w.line) > 0 {
		w.emitLine()
	}
}

func (w *lineWriter) emitLine() {
	line := ansi.Strip(string(w.line))
	if w.dropped > 0 {
		line = markOmitted(line, w.dropped)
	}
	w.line, w.dropped = w.line[:0], 0
	w.read(strings.TrimSuffix(line, "\r"))
}
