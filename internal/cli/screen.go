package cli

import (
	"fmt"
	"io"
	"strings"

	drawing "github.com/assize-iac/assize/internal/report/board"
)

const (
	eraseToEnd = "\x1b[J"   // erase to the end of the screen
	eraseRest  = "\x1b[K"   // erase the rest of the line
	cutLines   = "\x1b[?7l" // cut long lines off instead of wrapping them
	wrapLines  = "\x1b[?7h" // wrap long lines, as terminals do by default
	moveUp     = "\x1b[%dA" // move the cursor up by a number of lines
)

// A screen redraws the last lines of a terminal in place. It never hides the cursor or leaves a mode
// set between writes, so the process can exit at any time.
type screen struct {
	w     io.Writer
	size  func() (width, height int)
	drawn []string // the lines that are currently on the screen
	width int      // the terminal's width when the lines were drawn
}

// availableLines returns the drawable area. The last line is reserved for the cursor.
func (s *screen) availableLines() (width, height int) {
	width, height = s.size()
	return width, height - 1
}

// drawText replaces the previous drawing with text, which is whole lines or empty. It overwrites in a
// single write to avoid flicker.
func (s *screen) drawText(text string) error {
	var lines []string
	if text != "" {
		lines = strings.Split(strings.TrimSuffix(text, "\n"), "\n")
	}
	width, _ := s.size()
	if width == s.width && strings.Join(lines, "\n") == strings.Join(s.drawn, "\n") {
		return nil
	}
	back := s.rewindSequence()
	s.drawn, s.width = lines, width
	_, err := io.WriteString(s.w, back+s.drawnLines())
	return err
}

// printAbove writes whole lines above the drawing.
func (s *screen) printAbove(text []byte) error {
	_, err := io.WriteString(s.w, s.rewindSequence()+eraseToEnd+string(text)+s.drawnLines())
	s.width, _ = s.size()
	return err
}

// rewindSequence returns the escape sequence that moves the cursor to the start of the drawing. It
// assumes that a narrowed terminal has rewrapped long lines, as nearly all do.
func (s *screen) rewindSequence() string {
	width, height := s.size()
	rows := 0
	for _, line := range s.drawn {
		rows += max(1, (drawing.Width(line)+width-1)/width)
	}
	if rows = min(rows, height-1); rows == 0 {
		return "\r"
	}
	return "\r" + fmt.Sprintf(moveUp, rows)
}

// drawnLines returns the drawing as it is written to the terminal.
func (s *screen) drawnLines() string {
	var b strings.Builder
	for _, line := range s.drawn {
		b.WriteString(line + eraseRest + "\n")
	}
	return cutLines + b.String() + eraseToEnd + wrapLines
}
