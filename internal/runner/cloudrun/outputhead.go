package cloudrun

import (
	"io"
	"sync"

	"github.com/assize-iac/assize/internal/diagnostic/ansi"
	"github.com/assize-iac/assize/internal/tofu"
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

// Watch copies a session's output to h.
func (h *OutputHead) Watch(session *tofu.Session) {
	shared := session.Out == session.Err // two writers would change the order
	session.Out = h.tee(session.Out)
	if shared {
		session.Err = session.Out
	} else {
		session.Err = h.tee(session.Err)
	}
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

// String returns the text without colours.
func (h *OutputHead) String() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return ansi.Strip(string(h.text))
}
