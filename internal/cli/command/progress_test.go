package command

import (
	"bytes"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The progress line is last on the terminal, shows the elapsed time, and is erased before other
// output.
func TestProgress(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var screen bytes.Buffer
		p := &Progress{w: &screen, subject: "payments", done: make(chan struct{})}
		go p.tick()
		tool := p.WrapWriter(&screen)
		p.StartStep("planning")
		time.Sleep(12*time.Second + time.Millisecond)
		if got := lastLine(screen.String()); got != "assize: planning payments, 12s" {
			t.Errorf("the line is %q", got)
		}
		tool.Write([]byte("half a line, "))
		time.Sleep(5 * time.Second)
		if got := lastLine(screen.String()); got != "half a line, " {
			t.Errorf("the line was written into the tool's: %q", got)
		}
		tool.Write([]byte("and its end\n"))
		p.StartStep("reading the state")
		if got := lastLine(screen.String()); got != "assize: reading the state of payments, 0s" {
			t.Errorf("the line is %q", got)
		}
		p.Stop()
		synctest.Wait()
		visible := strings.Join(strings.Split(applyErasures(screen.String()), "\n"), "\n")
		if visible != "half a line, and its end\n" {
			t.Errorf("on the screen is left %q", visible)
		}
	})
}

func TestNoProgressWithoutTerminal(t *testing.T) {
	t.Parallel()
	var file bytes.Buffer
	p := NewProgress(&file, &file, "payments")
	p.StartStep("planning")
	if w := p.WrapWriter(&file); w != &file {
		t.Error("the tool does not get the file itself")
	}
	p.Stop()
	if file.Len() != 0 {
		t.Errorf("it wrote %q", file.String())
	}
}

// lastLine returns the terminal's last line.
func lastLine(screen string) string {
	screen = applyErasures(screen)
	return screen[strings.LastIndex(screen, "\n")+1:]
}

// applyErasures returns what a terminal shows: an erased line is gone.
func applyErasures(screen string) string {
	for {
		i := strings.Index(screen, eraseLine)
		if i < 0 {
			return screen
		}
		screen = screen[:strings.LastIndex(screen[:i], "\n")+1] + screen[i+len(eraseLine):]
	}
}
