package masking

import (
	"bytes"
	"io"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/tofu"
)

// A hold keeps some lines of a command out of the console until the run has learnt the secrets that they may quote. A
// plan reveals its secrets only in the plan file, and an apply only in the new state.
type hold struct {
	mask   *redact.Set // for the lines that pass
	sorter lineSorter

	mu       sync.Mutex // standard output and standard error can write at once
	held     []heldText
	streams  []*heldStream
	released bool
}

// A lineSorter decides what a hold does with each line of one command.
type lineSorter interface {
	// sortLine returns the line's fate, and a notice to print first, or "".
	sortLine(line string) (_ fate, notice string)
}

type fate int

const (
	lineHeld    fate = iota
	linePasses       // ahead of the held lines
	lineFlushes      // the held lines are harmless, and pass before it
	lineDropped
)

type heldText struct {
	to   io.Writer
	text *strings.Builder
}

type heldStream struct {
	hold    *hold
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
	h := &hold{mask: s.mask, sorter: &planSorter{}}
	s.hold = h
	return func() {
		s.hold = nil
		h.release(s.mask.Text)
	}
}

// HoldApply returns a console that holds back the errors of an apply. If the apply may create secrets, it holds every
// line that can quote one. release prints those lines through a mask, which should know the new state by then.
func HoldApply(console tofu.Console, createsSecrets bool) (_ tofu.Console, release func(mask func(string) string)) {
	h := &hold{mask: redact.New(nil), sorter: &applySorter{createsSecrets: createsSecrets}}
	return h.wrapConsole(console), h.release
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
	return s.hold.wrapConsole(console)
}

func (h *hold) wrapConsole(console tofu.Console) tofu.Console {
	console.Out = h.streamTo(console.Out)
	console.Err = h.streamTo(console.Err)
	return console
}

// streamTo returns the same writer for the same destination, so that a shared stream stays one.
func (h *hold) streamTo(to io.Writer) io.Writer {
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

func (h *hold) addLines(to io.Writer, lines string) {
	var passed strings.Builder
	for line := range strings.Lines(lines) {
		fate, notice := h.sorter.sortLine(line)
		passed.WriteString(notice)
		switch fate {
		case lineHeld:
			h.appendText(to, line)
		case lineFlushes:
			if len(h.held) > 0 {
				h.passText(to, passed.String())
				passed.Reset()
				h.passHeld()
			}
			passed.WriteString(line)
		case linePasses:
			passed.WriteString(line)
		}
	}
	h.passText(to, passed.String())
}

func (h *hold) appendText(to io.Writer, text string) {
	if len(h.held) == 0 || !tofu.SameStream(h.held[len(h.held)-1].to, to) {
		h.held = append(h.held, heldText{to: to, text: &strings.Builder{}})
	}
	last := h.held[len(h.held)-1].text
	last.Grow(len(text)) // this doubles the buffer, where appending would copy a large plan many times
	last.WriteString(text)
}

func (h *hold) passText(to io.Writer, text string) {
	if text != "" {
		_, _ = io.WriteString(to, h.mask.Text(text)) // a closed stream must not stop the tool
	}
}

func (h *hold) passHeld() {
	for _, held := range h.held {
		h.passText(held.to, held.text.String())
	}
	h.held = nil
}

func (h *hold) release(mask func(string) string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, stream := range h.streams {
		if len(stream.partial) > 0 {
			h.appendText(stream.to, string(stream.partial))
		}
	}
	for _, held := range h.held {
		text := mask(held.text.String())
		if log, masksToo := held.to.(MaskingWriter); masksToo {
			log.WriteMasked(text)
		} else {
			_, _ = io.WriteString(held.to, text) // a closed stream must not stop the run
		}
	}
	h.held = nil
	h.released = true
}
