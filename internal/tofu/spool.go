package tofu

import (
	"cmp"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/assize-iac/assize/internal/support/filelock"
)

// spoolTick is the maximum delay before the tool's output is shown.
const spoolTick = 50 * time.Millisecond

// A spool captures an apply's output in unnamed files, and displays the output from those files. A pipe would
// kill the tool when its reader exits, whether that reader is `| head` or this process. A Go program that
// writes to a broken pipe on its standard output exits, even if it was started with SIGPIPE ignored, and the
// state of newly created resources is then lost (docs/concepts/warrant.md#interrupts).
type spool struct {
	parts      []*spoolPart
	stop, done chan struct{}
}

// A spoolPart spools one output stream. The tool writes to file, and reader follows that file as it grows.
type spoolPart struct {
	file   *os.File
	reader *os.File
	to     io.Writer // nil after a write fails
}

func newSpool() *spool { return &spool{stop: make(chan struct{}), done: make(chan struct{})} }

// redirectCall replaces both of a call's streams with files that outlive their readers.
func (p *spool) redirectCall(dir string, c call) (call, error) {
	// If standard output and standard error are the same stream, they share one file, or their writes would be
	// reordered.
	same := SameStream(c.out, c.err)
	var err error
	if c.out, err = p.durableWriter(dir, c.out); err != nil {
		return c, err
	}
	if same {
		c.err = c.out
		return c, nil
	}
	c.err, err = p.durableWriter(dir, c.err)
	return c, err
}

// durableWriter returns a writer that outlives this process, and whose output reaches w. A terminal or a regular
// file is returned unchanged, because it already outlives this process, and the tool colours terminal output.
func (p *spool) durableWriter(dir string, w io.Writer) (io.Writer, error) {
	if outlivesProcess(w) {
		return w, nil
	}
	// Open the file with O_APPEND, or the tool would overwrite what another process appends to the same file.
	file, err := filelock.Create(filepath.Join(cmp.Or(dir, os.TempDir()), "output-"+rand.Text()), os.O_EXCL|os.O_APPEND)
	if err != nil {
		return nil, err
	}
	reader, err := filelock.Open(file.Name())
	p.parts = append(p.parts, &spoolPart{file: file, reader: reader, to: w})
	return file, errors.Join(err, os.Remove(file.Name()))
}

// forwardUntilClosed forwards new output until close is called.
func (p *spool) forwardUntilClosed() {
	defer close(p.done)
	tick := time.NewTicker(spoolTick)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			p.forwardPending()
		case <-p.stop:
			p.forwardPending()
			return
		}
	}
}

func (p *spool) forwardPending() {
	for _, part := range p.parts {
		if part.to == nil {
			continue
		}
		if _, err := io.Copy(part.to, part.reader); err != nil {
			// Stop forwarding this stream if its destination fails, as a closed pipe does. The tool keeps writing to
			// its file and does not notice.
			part.to = nil
		}
	}
}

// close flushes the remaining output and releases the files.
func (p *spool) close() {
	close(p.stop)
	<-p.done
	for _, part := range p.parts {
		_, _ = part.file.Close(), part.reader.Close()
	}
}

// SameStream reports whether two writers are the same value, or write to the same file.
func SameStream(a, b io.Writer) bool {
	if a == b {
		return true
	}
	f, ok := a.(*os.File)
	g, also := b.(*os.File)
	if !ok || !also {
		return false
	}
	one, err := f.Stat()
	if err != nil {
		return false
	}
	other, err := g.Stat()
	return err == nil && os.SameFile(one, other)
}
