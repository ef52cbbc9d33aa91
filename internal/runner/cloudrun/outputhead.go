package cloudrun

import (
	"io"
	"sync"

	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

const (
	outputHeadMax = 1 << 20
	outputTailMax = 4 << 10
)

// An OutputHead keeps the first MiB of a tool's output, and its last lines.
type OutputHead struct {
	mu   sync.Mutex
	text []byte
	tail []byte
}

// Watch returns the two streams of a command, each with a copy to h.
func (h *OutputHead) Watch(out, errs io.Writer) (watchedOut, watchedErrs io.Writer) {
	watchedOut = h.tee(out)
	if out == errs { // separate writers would reorder the lines of a shared stream
		return watchedOut, watchedOut
	}
	return watchedOut, h.tee(errs)
}

func (h *OutputHead) tee(w io.Writer) io.Writer {
	if w == nil {
		return h
	}
	return io.MultiWriter(w, h)
}

func (h *OutputHead) Write(p []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.text = append(h.text, p[:min(len(p), outputHeadMax-len(h.text))]...)
	h.tail = append(h.tail, p...)
	h.tail = h.tail[max(0, len(h.tail)-outputTailMax):]
	return len(p), nil
}

// lastLines returns the end of the output without colours.
func (h *OutputHead) lastLines() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return ansi.Strip(string(h.tail))
}

// String returns the start of the output, without colours.
func (h *OutputHead) String() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return ansi.Strip(string(h.text))
}
