package mcp

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// Limits of the output that the assistant gets (docs/reference/mcp.md#results).
const (
	headMax  = 192 << 10 // bytes from the start of a stream
	tailMax  = 64 << 10  // bytes from the end of a stream, which has the totals and the errors
	lineMax  = 1 << 10   // bytes of a progress line
	linesMax = 1000      // progress lines that wait to be sent
)

// A stream captures one output stream of a command in an unnamed file. A pipe would break when the server
// exits, and the writes of a running apply and its hooks would then fail.
type stream struct {
	file   *os.File // the command appends to this file
	reader *os.File
	kept   clipped
	brief  briefOutput
	lines  *recentLines
	line   []byte // the start of an unfinished line
}

func openStream(path string, lines *recentLines) (*stream, error) {
	file, err := filelock.Create(path, os.O_EXCL|os.O_APPEND)
	if err != nil {
		return nil, err
	}
	reader, err := filelock.Open(path)
	s := &stream{file: file, reader: reader, lines: lines}
	if err := errors.Join(err, os.Remove(path)); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

func (s *stream) close() { _, _ = s.file.Close(), s.reader.Close() }

// readPending consumes the output that the command has written since the last call.
func (s *stream) readPending() {
	_, _ = io.Copy(s, s.reader) // after an error, the next call continues at the same offset
}

func (s *stream) Write(p []byte) (int, error) {
	s.kept.add(p)
	s.brief.add(p)
	for part := range bytes.Lines(p) {
		s.line = append(s.line, part[:min(len(part), lineMax-len(s.line))]...)
		if part[len(part)-1] == '\n' {
			s.lines.add(string(s.line))
			s.line = s.line[:0]
		}
	}
	return len(p), nil
}

// A briefOutput keeps a text without the tool's lines about each resource that it reads, and without a long list
// of outputs, because those follow the size of the stack. Any line in an unexpected form stays.
type briefOutput struct {
	kept    clipped
	line    []byte // an unfinished line
	isLong  bool   // the unfinished line is too long for a progress line, and its start is already kept
	omitted int

	outputLines int // the number of lines so far in the list of outputs that ends an apply; 0 outside that list
}

// outputLinesMax limits that list, which also has the outputs that have not changed.
const outputLinesMax = 20

// omitsLine reports whether a complete line is left out.
func (b *briefOutput) omitsLine(line []byte) bool {
	text := string(bytes.TrimRight(line, "\r\n"))
	switch {
	case text == "Outputs:":
		b.outputLines = 1
	case text == "" && b.outputLines > 1:
		b.outputLines = 0
	case b.outputLines > 0:
		b.outputLines++
	}
	if b.outputLines == outputLinesMax+1 {
		b.kept.add([]byte("[more outputs are in the log; state_query reads any of them]\n"))
	}
	return b.outputLines > outputLinesMax || diagnostic.IsRoutineLine(line)
}

// progressLineMax is more than the length of any progress line, in bytes.
const progressLineMax = 16 << 10

func (b *briefOutput) add(p []byte) {
	for part := range bytes.Lines(p) {
		b.line = append(b.line, part...)
		ended := part[len(part)-1] == '\n'
		switch {
		case !ended && len(b.line) <= progressLineMax:
			continue
		case ended && !b.isLong && b.omitsLine(b.line):
			b.omitted++
		default:
			b.kept.add(b.line)
		}
		b.isLong = !ended
		b.line = b.line[:0]
	}
}

func (b *briefOutput) String() string { return b.kept.String() + string(b.line) }

// clipped keeps the start and the end of a text.
type clipped struct {
	head, tail []byte
	truncated  bool
}

func (c *clipped) add(p []byte) {
	n := min(len(p), headMax-len(c.head))
	c.head = append(c.head, p[:n]...)
	c.tail = append(c.tail, p[n:]...)
	if excess := len(c.tail) - tailMax; excess > 0 {
		c.tail, c.truncated = c.tail[excess:], true
	}
}

func (c *clipped) String() string {
	if c.truncated {
		return strings.ToValidUTF8(string(c.head)+"\n[output truncated]\n"+string(c.tail), "")
	}
	return string(c.head) + string(c.tail)
}

// recentLines holds the latest lines of a command's two streams, without the empty lines.
type recentLines struct {
	mu    sync.Mutex
	lines []string
	total int // the number of lines so far, including the dropped lines
}

func (r *recentLines) add(line string) {
	line = strings.TrimSpace(strings.ToValidUTF8(line, ""))
	if line == "" {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.total++
	r.lines = append(r.lines, line)
	r.lines = r.lines[max(0, len(r.lines)-linesMax):]
}

// readAfter returns the lines that follow the first skip lines of the output, and the number of lines so far.
func (r *recentLines) readAfter(skip int) (lines []string, total int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	count := min(r.total-skip, len(r.lines))
	return slices.Clone(r.lines[len(r.lines)-count:]), r.total
}
