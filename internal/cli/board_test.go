package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/creack/pty"
	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	drawing "github.com/assize-iac/assize/internal/report/board"
)

func boardClock() time.Time { return time.Date(2026, 11, 30, 10, 0, 12, 0, time.UTC) }

// boardEvents returns a rollout of two waves, the first of which partly fails.
func boardEvents() (begin, rest []api.RolloutEvent, end api.Rollout) {
	const at = "2026-11-30T10:00:00.000Z"
	stacks := []api.StackResult{
		{Stack: "network:dev", Status: api.StackPlanned, Summary: &api.Summary{Create: 3}, Warned: 1, Seconds: 1.2},
		{Stack: "network:prod", Status: api.StackFailed, Exit: 1, Error: "tofu init failed", Hint: "try again", Seconds: 2},
		{Stack: "dns:prod", Wave: 1, Status: api.StackBlocked, Via: "network:prod"},
	}
	var begun []api.StackResult
	for _, s := range stacks {
		begun = append(begun, api.StackResult{Stack: s.Stack, Wave: s.Wave})
		rest = append(rest, api.RolloutEvent{Time: at, Event: "stack", Stack: s.Stack, Result: &s})
	}
	begin = []api.RolloutEvent{
		{Time: at, Event: "begin", Rollout: &api.Rollout{Stacks: begun}},
		{Time: at, Event: "phase", Stack: "network:dev", Phase: "planning"},
	}
	return begin, rest, api.Rollout{Format: api.RolloutFormat, Kind: api.RolloutPlan, Stacks: stacks}
}

const boardClosing = `
network:prod  failed
  error: tofu init failed
  hint: try again

wave  stack         status   time  changes   findings
   1  network:dev   planned  1.2s  +3 ~0 -0  1 warning
   1  network:prod  failed   2.0s
   2  dns:prod      blocked                  waits for network:prod
3 stacks: 1 planned, 1 failed, 1 blocked; 3 to create
`

func closeBoard(b *board, result api.Rollout) error {
	b.stop()
	return b.printResult(result, drawing.Details{})
}

func TestBoardLines(t *testing.T) {
	for name, tt := range map[string]struct{ github, want string }{
		"a pipe": {"", ""},
		"GitHub": {"true", "::error title=network%3Aprod::tofu init failed%0Ahint: try again\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("GITHUB_ACTIONS", tt.github)
			var out, err bytes.Buffer
			b := (&globals{Globals: &Globals{Out: &out, Err: &err, Now: boardClock}}).newBoard(false)
			begin, rest, end := boardEvents()
			one, other := b.lineWriter(), b.lineWriter()
			one.Write([]byte("one be"))
			for _, e := range append(begin, rest...) {
				b.showEvent(e)
			}
			other.Write([]byte("another\nhalf"))
			one.Write([]byte("gins\n"))
			if failed := closeBoard(b, end); failed != nil {
				t.Fatal(failed)
			}
			want := "wave 1 of 2: 2 stacks\nnetwork:dev  planned  +3 ~0 -0  1.2s  1 warning\nnetwork:prod  failed  2.0s\n" + tt.want +
				"wave 2 of 2: 1 stack\ndns:prod  blocked  waits for network:prod\nanother\none begins\nhalf\n" + boardClosing
			if diff := cmp.Diff(want, out.String()); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			if err.Len() > 0 {
				t.Errorf("unexpected standard error: %q", &err)
			}
		})
	}
}

func TestBoardJSON(t *testing.T) {
	t.Parallel()
	var out, beside bytes.Buffer
	b := (&globals{Globals: &Globals{Out: &out, Err: &beside, Now: boardClock}}).newBoard(true)
	begin, rest, end := boardEvents()
	for _, e := range append(begin, rest...) {
		b.showEvent(e)
	}
	b.lineWriter().Write([]byte("text\n"))
	if err := closeBoard(b, end); err != nil {
		t.Fatal(err)
	}
	want := append(append(begin, rest...), api.RolloutEvent{Time: "2026-11-30T10:00:12.000Z", Event: "rollout", Rollout: &end})
	var got []api.RolloutEvent
	for line := range strings.Lines(out.String()) {
		var e api.RolloutEvent
		if err := json.Unmarshal([]byte(line), &e); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		got = append(got, e)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if beside.String() != "text\n" {
		t.Errorf("the other stream has %q", &beside)
	}
}

type closedPipe struct{}

func (closedPipe) Write([]byte) (int, error) { return 0, os.ErrClosed }

func TestBoardCannotWrite(t *testing.T) {
	t.Parallel()
	for _, json := range []bool{true, false} {
		b := (&globals{Globals: &Globals{Out: closedPipe{}, Err: closedPipe{}, Now: boardClock}}).newBoard(json)
		begin, _, end := boardEvents()
		b.showEvent(begin[0])
		if err := closeBoard(b, end); !errors.Is(err, os.ErrClosed) {
			t.Errorf("json %v: close returned %v", json, err)
		}
	}
}

// TestBoardOnTerminal draws on a real terminal device and checks the rendered screen.
func TestBoardOnTerminal(t *testing.T) {
	t.Setenv("TERM", "xterm")
	t.Setenv("NO_COLOR", "")
	term, tty := openTerminal(t, 80, 12)
	b := (&globals{Globals: &Globals{Out: tty, Err: tty, Now: boardClock}}).newBoard(false)
	begin, rest, end := boardEvents()
	for _, e := range begin {
		b.showEvent(e)
	}
	const table = "wave  stack         status    time  changes  findings\n" +
		"   1  network:dev   planning   12s\n" +
		"   1  network:prod  waiting\n" +
		"   2  dns:prod      waiting\n" +
		"0 of 3 stacks done, wave 1 of 2, 12s\n"
	term.awaitShows(t, table)

	w := b.lineWriter()
	long := strings.Repeat("long", 21) + "line"
	w.Write([]byte("above\n" + long + "\nhal"))
	term.awaitShows(t, "above\n"+long[:80]+"\n"+long[80:]+"\n"+table)

	term.resize(t, 30, 12)
	term.awaitShows(t, "above\n"+long[:30]+"\n"+long[30:60]+"\n"+long[60:80]+"\n"+long[80:]+"\n"+
		"wave  stack         status\n   1  network:dev   planning\n   1  network:prod  waiting\n   2  dns:prod      waiting\n0 of 3 stacks done, wave 1 of…\n")

	term.resize(t, 60, 4)
	term.awaitSuffix(t, "wave  stack  status  time  changes  findings\n3 more: 1 running, 2 waiting\n0 of 3 stacks done, wave 1 of 2, 12s\n")

	term.resize(t, 60, 3)
	term.awaitGone(t, "3 more")

	for _, e := range rest {
		b.showEvent(e)
	}
	if err := closeBoard(b, end); err != nil {
		t.Fatal(err)
	}
	term.awaitSuffix(t, "hal\n"+strings.Replace(boardClosing, "for network", "for netwo\nrk", 1)) // wrapped, not cut
	if term.raw.Len() == 0 || bytes.Contains(term.raw.Bytes(), []byte("\x1b[?25")) || bytes.Count(term.raw.Bytes(), []byte("\x1b[?7l")) != bytes.Count(term.raw.Bytes(), []byte("\x1b[?7h")) {
		t.Errorf("a terminal mode was left set: %q", &term.raw)
	}
}

func TestNoTableOnDumbTerminal(t *testing.T) {
	t.Setenv("TERM", "dumb")
	term, tty := openTerminal(t, 80, 12)
	b := (&globals{Globals: &Globals{Out: tty, Err: tty, Now: boardClock}}).newBoard(false)
	_, _, end := boardEvents()
	if err := closeBoard(b, end); err != nil {
		t.Fatal(err)
	}
	term.awaitShows(t, boardClosing)
	if bytes.Contains(term.raw.Bytes(), []byte("\x1b")) {
		t.Errorf("it writes %q", &term.raw)
	}
}

// A fakeTerminal interprets the output to a terminal device, with unlimited scrollback.
type fakeTerminal struct {
	device        *os.File
	output        chan []byte
	raw, pending  bytes.Buffer
	width, height int
	lines         [][]rune
	row, column   int
	cut           bool
}

func openTerminal(t *testing.T, width, height int) (*fakeTerminal, *os.File) {
	t.Helper()
	device, tty, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tty.Close(); device.Close() })
	f := &fakeTerminal{device: device, output: make(chan []byte, 1000), lines: [][]rune{nil}}
	f.resize(t, width, height)
	go func() {
		for {
			data := make([]byte, 4096)
			n, err := device.Read(data)
			if err != nil {
				return
			}
			f.output <- data[:n]
		}
	}()
	return f, tty
}

// resize rewraps lines that have become too long, as terminals do.
func (f *fakeTerminal) resize(t *testing.T, width, height int) {
	t.Helper()
	f.width, f.height = width, height
	var lines [][]rune
	for _, line := range f.lines {
		for len(line) > width {
			lines, line = append(lines, line[:width:width]), line[width:]
		}
		lines = append(lines, line)
	}
	f.lines, f.row = lines, len(lines)-1
	if err := pty.Setsize(f.device, &pty.Winsize{Cols: uint16(width), Rows: uint16(height)}); err != nil {
		t.Fatal(err)
	}
}

func (f *fakeTerminal) awaitShows(t *testing.T, want string) {
	t.Helper()
	f.waitUntil(t, want, func(got string) bool { return got == want })
}

func (f *fakeTerminal) awaitSuffix(t *testing.T, want string) {
	t.Helper()
	f.waitUntil(t, want, func(got string) bool { return strings.HasSuffix(got, want) })
}

func (f *fakeTerminal) awaitGone(t *testing.T, text string) {
	t.Helper()
	f.waitUntil(t, "no "+text, func(got string) bool { return !strings.Contains(got, text) })
}

func (f *fakeTerminal) waitUntil(t *testing.T, want string, done func(string) bool) {
	t.Helper()
	late := time.After(time.Minute)
	for {
		var got strings.Builder
		for _, line := range f.lines[:len(f.lines)-1] { // the last is the cursor's
			got.WriteString(strings.TrimRight(string(line), " ") + "\n")
		}
		if f.pending.Len() == 0 && done(got.String()) {
			return
		}
		select {
		case data := <-f.output:
			f.raw.Write(data)
			f.pending.Write(data)
			f.read()
		case <-late:
			t.Fatalf("the terminal shows another thing (-want +got):\n%s", cmp.Diff(want, got.String()))
		}
	}
}

var sequence = regexp.MustCompile(`^\x1b\[(\??)(\d*)(?:;\d+)*([A-Za-z])`)

func (f *fakeTerminal) read() {
	for f.pending.Len() > 0 {
		data := f.pending.Bytes()
		switch m := sequence.FindSubmatch(data); {
		case m != nil:
			n, _ := strconv.Atoi(string(m[2]))
			f.handleControl(string(m[1])+string(m[3]), n)
			f.pending.Next(len(m[0]))
		case data[0] == '\x1b', !utf8.FullRune(data): // incomplete; wait for more
			return
		default:
			r, _, _ := f.pending.ReadRune()
			f.write(r)
		}
	}
}

func (f *fakeTerminal) handleControl(kind string, n int) {
	switch kind {
	case "A":
		f.row = max(f.row-n, len(f.lines)-f.height, 0)
	case "K":
		f.lines[f.row] = f.lines[f.row][:min(f.column, len(f.lines[f.row]))]
	case "J":
		f.handleControl("K", 0)
		f.lines = f.lines[:f.row+1]
	case "?l":
		f.cut = true
	case "?h":
		f.cut = false
	}
}

func (f *fakeTerminal) write(r rune) {
	switch {
	case r == '\r':
		f.column = 0
		return
	case r == '\n':
		f.moveDown()
		return
	case f.column == f.width && f.cut:
		f.column--
	case f.column == f.width:
		f.moveDown()
		f.column = 0
	}
	for len(f.lines[f.row]) <= f.column {
		f.lines[f.row] = append(f.lines[f.row], ' ')
	}
	f.lines[f.row][f.column] = r
	f.column++
}

func (f *fakeTerminal) moveDown() {
	f.row++
	if f.row == len(f.lines) {
		f.lines = append(f.lines, nil)
	}
}
