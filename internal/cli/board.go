package cli

import (
	"bytes"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	drawing "github.com/assize-iac/assize/internal/report/board"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/tofu"
)

// boardInterval is the table's redraw interval.
const boardInterval = 100 * time.Millisecond

// A board shows a rollout in progress: a table on a terminal, lines anywhere else, or events as
// JSON (docs/reference/rollouts.md#output). [board.stop] must be called.
type board struct {
	out   io.Writer // machine-readable output
	err   io.Writer // progress messages, used when there is no table
	json  bool
	now   func() time.Time
	done  chan struct{}
	alive sync.WaitGroup // tracks the goroutine that redraws the table

	mu      sync.Mutex // guards both outputs and the fields below
	known   drawing.Board
	look    drawing.Options
	screen  *screen // nil without a terminal that supports redrawing
	beside  []*besideBoard
	failure error // the first error from writing to out
}

// newBoard returns a board, which draws a table in place of the [progress] line.
func (g *globals) newBoard(json bool) *board {
	o := g.ReportOptions()
	b := &board{out: g.Out, err: g.Err, json: json, now: g.Now, done: make(chan struct{})}
	b.look = drawing.Options{
		Options:     page.Options{Color: o.Color, Width: o.Width},
		Annotate:    inActions(),
		AfterOutput: !inActions(),
	}
	if tty, ok := g.Out.(*os.File); ok && !json && command.WritesToTerminal(g.Err) && command.IsTerminal(tty) && os.Getenv("TERM") != "dumb" {
		b.screen = &screen{w: tty, size: func() (int, int) { return command.TerminalSize(tty) }}
		b.alive.Go(b.tickLoop)
	}
	return b
}

func (b *board) tickLoop() {
	ticker := time.NewTicker(boardInterval)
	defer ticker.Stop()
	for {
		select {
		case <-b.done:
			return
		case <-ticker.C:
			if tofu.Prompting() {
				continue
			}
			b.mu.Lock()
			b.drawTable()
			b.mu.Unlock()
		}
	}
}

// showEvent shows an event.
func (b *board) showEvent(e api.RolloutEvent) {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case b.json:
		b.recordWriteError(page.JSONLine(b.out, e))
	case b.screen != nil:
		b.known.Add(e) // do not redraw yet: there may be thousands of events a second, and the next tick shows this one
	default:
		b.recordWriteError(b.known.Line(b.out, e, b.look))
	}
}

// drawTable redraws the table.
func (b *board) drawTable() {
	var table bytes.Buffer
	o := b.look
	if o.Width, o.Height = b.screen.availableLines(); o.Height < tableMin {
		b.recordWriteError(b.screen.drawText(""))
		return
	}
	b.recordWriteError(b.known.Table(&table, b.now(), o))
	b.recordWriteError(b.screen.drawText(table.String()))
}

// pauseOutput erases the table and holds all output until resume is called.
func (b *board) pauseOutput() (resume func()) {
	b.mu.Lock()
	if b.screen != nil {
		b.recordWriteError(b.screen.drawText(""))
	}
	return b.mu.Unlock
}

// tableMin is the minimum table height. A shorter terminal gets the table only at the end.
const tableMin = 3

// lineWriter returns a writer for text shown above the table or between the log lines, or on standard
// error in event mode. Whole lines are written, so that concurrent stacks, each with its own
// writer, do not interleave within a line.
func (b *board) lineWriter() io.Writer {
	b.mu.Lock()
	defer b.mu.Unlock()
	w := &besideBoard{board: b}
	b.beside = append(b.beside, w)
	return w
}

type besideBoard struct {
	board *board
	rest  []byte // the start of a line that has not ended
}

func (w *besideBoard) Write(data []byte) (int, error) {
	w.board.mu.Lock()
	defer w.board.mu.Unlock()
	w.rest = append(w.rest, data...)
	end := bytes.LastIndexByte(w.rest, '\n') + 1
	if end == 0 {
		return len(data), nil
	}
	err := w.board.printLines(w.rest[:end])
	w.rest = slices.Clone(w.rest[end:])
	return len(data), err
}

func (b *board) printLines(lines []byte) error {
	if b.screen != nil {
		return b.screen.printAbove(lines)
	}
	w := b.out
	if b.json {
		w = b.err
	}
	_, err := w.Write(lines)
	return err
}

// stop erases the live table, after which others may write to the terminal.
func (b *board) stop() {
	close(b.done)
	b.alive.Wait()
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, w := range b.beside {
		if len(w.rest) > 0 {
			b.recordWriteError(b.printLines(append(w.rest, '\n')))
		}
	}
	if b.screen != nil {
		b.recordWriteError(b.screen.drawText(""))
		b.look.Width, _ = b.screen.availableLines()
	}
}

// printResult prints the end of a stopped board. It returns the first error from writing results.
func (b *board) printResult(r api.Rollout, details drawing.Details) error {
	if b.json {
		b.recordWriteError(page.JSONLine(b.out, api.RolloutEvent{Time: rollout.Timestamp(b.now()), Event: "rollout", Rollout: &r}))
	} else {
		b.recordWriteError(drawing.Closing(b.out, r, details, b.look))
	}
	return b.failure
}

func (b *board) recordWriteError(err error) {
	if b.failure == nil {
		b.failure = err
	}
}
