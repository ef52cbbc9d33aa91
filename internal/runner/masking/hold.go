package masking

import (
	"bytes"
	"io"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// A planHold keeps the values that a plan prints out of the console until the plan has revealed their secrets. The tools
// print their progress first, which passes, and then the changes and the diagnostics all at once.
type planHold struct {
	mask *redact.Set // for the lines that pass

	mu       sync.Mutex // standard output and standard error can write at once
	held     []heldText
	holding  bool
	failed   bool // an error is among the held lines
	streams  []*heldStream
	released bool
}

type heldText struct {
	to   io.Writer
	text *strings.Builder
}

type heldStream struct {
	hold    *planHold
	to      io.Writer
	partial []byte
}

// A MaskingWriter masks its input with the mask from [Secrets.OnMask]. A large plan's text need not pass that mask twice.
type MaskingWriter interface {
	// WriteMasked writes a text that has passed the current mask.
	WriteMasked(text string)
}

// HoldPlan starts to hold back the values in the output of later sessions. release masks them with all that the run
// knows by then, and prints them.
func (s *Secrets) HoldPlan() (release func()) {
	if !s.tracksMarks {
		s.maskMarked()
	}
	h := &planHold{mask: s.mask}
	s.hold = h
	return func() {
		s.hold = nil
		s.releaseHold(h)
	}
}

// HoldsText reports whether the tool has printed something that waits for the plan's secrets.
func (s *Secrets) HoldsText() bool {
	s.hold.mu.Lock()
	defer s.hold.mu.Unlock()
	return len(s.hold.held) > 0
}

// WrapConsole returns the console for a command that starts now.
func (s *Secrets) WrapConsole(console tofu.Console) tofu.Console {
	if s.hold == nil {
		return console
	}
	console.Out = s.hold.streamTo(console.Out)
	console.Err = s.hold.streamTo(console.Err)
	return console
}

// streamTo returns the same writer for the same destination, so that a shared stream stays one.
func (h *planHold) streamTo(to io.Writer) io.Writer {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, stream := range h.streams {
		if tofu.SameStream(stream.to, to) {
			return stream
		}
	}
	if to == nil {
		return nil
	}
	stream := &heldStream{hold: h, to: to}
	h.streams = append(h.streams, stream)
	return stream
}

func (w *heldStream) Write(p []byte) (int, error) {
	w.hold.mu.Lock()
	defer w.hold.mu.Unlock()
	if w.hold.released {
		return w.to.Write(p)
	}
	w.partial = append(w.partial, p...)
	if !bytes.Contains(p, []byte("\n")) {
		return len(p), nil
	}
	end := bytes.LastIndexByte(w.partial, '\n') + 1
	w.hold.addLines(w.to, string(w.partial[:end]))
	w.partial = append(w.partial[:0], w.partial[end:]...)
	return len(p), nil
}

func (h *planHold) addLines(to io.Writer, lines string) {
	passed := 0 // the bytes of lines that need not be held
	read := 0
	for line := range strings.Lines(lines) {
		read += len(line)
		h.readLine(line)
		if !h.holding {
			passed = read
		}
	}
	if passed > 0 {
		h.appendText(to, lines[:passed])
		h.passHeld()
	}
	if passed < len(lines) {
		h.appendText(to, lines[passed:])
	}
}

func (h *planHold) readLine(line string) {
	h.holding = h.holding || diagnostic.MayShowValues(line)
	if !h.holding || h.failed || line[0] == ' ' {
		return
	}
	h.failed = diagnostic.StartsError(line)
	// If progress follows, the held lines were only a warning about the configuration.
	h.holding = h.failed || !diagnostic.IsRoutineLine([]byte(ansi.Strip(line)))
}

func (h *planHold) appendText(to io.Writer, text string) {
	if len(h.held) == 0 || !tofu.SameStream(h.held[len(h.held)-1].to, to) {
		h.held = append(h.held, heldText{to: to, text: &strings.Builder{}})
	}
	last := h.held[len(h.held)-1].text
	last.Grow(len(text)) // this doubles the buffer, where appending would copy a large plan many times
	last.WriteString(text)
}

func (h *planHold) passHeld() {
	for _, held := range h.held {
		_, _ = io.WriteString(held.to, h.mask.Text(held.text.String())) // a closed stream must not stop the plan
	}
	h.held = nil
}

func (s *Secrets) releaseHold(h *planHold) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, stream := range h.streams {
		if len(stream.partial) > 0 {
			h.appendText(stream.to, string(stream.partial))
		}
	}
	for _, held := range h.held {
		text := s.mask.Text(held.text.String())
		if log, masksToo := held.to.(MaskingWriter); masksToo {
			log.WriteMasked(text)
		} else {
			_, _ = io.WriteString(held.to, text) // a closed stream must not stop the plan
		}
	}
	h.held = nil
	h.released = true
}
