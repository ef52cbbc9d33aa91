package command

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/internal/tofu"
)

const (
	eraseLine     = "\r\x1b[K"
	progressEvery = time.Second
)

// A Progress is a status line at the end of a terminal's output, showing the current activity and
// its duration. It is erased before any other write, and is disabled outside a terminal.
type Progress struct {
	mu      sync.Mutex
	w       io.Writer // nil if there is no terminal to draw on
	subject string
	doing   string
	since   time.Time
	drawn   bool
	midLine bool // the last output did not end its line
	done    chan struct{}
}

// NewProgress draws on w only if out is also a terminal. A status line is useless when output goes
// to a file or pipe, and the pipe's reader may be drawing too.
func NewProgress(w, out io.Writer, subject string) *Progress {
	p := &Progress{subject: subject, done: make(chan struct{})}
	if WritesToTerminal(w) && WritesToTerminal(out) {
		p.w = w
		go p.tick()
	}
	return p
}

// WritesToTerminal reports whether w is a terminal.
func WritesToTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && IsTerminal(f)
}

// Visible reports whether the line is drawn, which needs a terminal.
func (p *Progress) Visible() bool { return p.w != nil }

func (p *Progress) tick() {
	ticker := time.NewTicker(progressEvery)
	defer ticker.Stop()
	for {
		select {
		case <-p.done:
			return
		case <-ticker.C:
			if tofu.Prompting() {
				continue
			}
			p.mu.Lock()
			p.draw()
			p.mu.Unlock()
		}
	}
}

// StartStep shows a new activity and restarts the timer; "" hides the line.
func (p *Progress) StartStep(doing string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.doing, p.since = doing, time.Now()
	p.draw()
}

// UpdateStep changes the text at the next tick, so it is cheap to call often.
func (p *Progress) UpdateStep(doing string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.doing = doing
}

// Pause takes the line away until resume is called.
func (p *Progress) Pause() (resume func()) {
	p.mu.Lock()
	p.erase()
	return p.mu.Unlock
}

// Stop erases the line for good.
func (p *Progress) Stop() {
	p.StartStep("")
	close(p.done)
}

func (p *Progress) draw() {
	if p.w == nil || p.midLine {
		return
	}
	p.erase()
	if p.doing != "" {
		of := " " // the text reads "planning payments", but "reading the state of payments"
		if strings.Contains(p.doing, " ") {
			of = " of "
		}
		fmt.Fprintf(p.w, "assize: %s%s%s, %s", p.doing, of, p.subject, time.Since(p.since).Round(time.Second))
		p.drawn = true
	}
}

func (p *Progress) erase() {
	if p.drawn {
		io.WriteString(p.w, eraseLine)
		p.drawn = false
	}
}

// WrapWriter returns a writer to w that does not interleave with the status line. Without a status
// line it returns w itself, so that a file is passed to the tool directly.
func (p *Progress) WrapWriter(w io.Writer) io.Writer {
	if p.w == nil {
		return w
	}
	return &besideProgress{p, w}
}

type besideProgress struct {
	p *Progress
	w io.Writer
}

func (b *besideProgress) Write(data []byte) (int, error) {
	b.p.mu.Lock()
	defer b.p.mu.Unlock()
	b.p.erase()
	b.p.midLine = !bytes.HasSuffix(data, []byte("\n"))
	n, err := b.w.Write(data)
	b.p.draw()
	return n, err
}
