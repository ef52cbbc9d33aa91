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

// A spool captures the output of a command that holds a lock in unnamed files, and displays the output from those files. A pipe would
// kill the tool when its reader exits, whether that reader is `| head` or this process. A Go program that
// writes to a broken pipe on its standard output exits, even if it was started with SIGPIPE ignored, and the
// state of newly created resources, or the chance to unlock, is then lost (docs/concepts/warrant.md#interrupts).
type spool struct {
	parts      []*spoolPart
	stop, done chan struct{}
}

// A spoolPart spools one output stream. The tool writes to file, and reader follows that file as it grows.
type spoolPart struct {
	file   *os.File
	reader *os.File
	to     io.Writer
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
	if w == nil || outlivesProcess(w) {
		return w, nil
	}
	file, reader, err := openMemorySpool()
	if err != nil {
		if file, reader, err = openDiskSpool(dir); err != nil {
			return nil, err
		}
	}
	p.parts = append(p.parts, &spoolPart{file: file, reader: reader, to: w})
	return file, nil
}

// openDiskSpool returns the two ends of an unnamed file in dir, or in the temporary directory.
func openDiskSpool(dir string) (file, reader *os.File, err error) {
	// Open the file with O_APPEND, or the tool would overwrite what another process appends to the same file.
	if file, err = filelock.Create(filepath.Join(cmp.Or(dir, os.TempDir()), "output-"+rand.Text()), os.O_EXCL|os.O_APPEND); err != nil {
		return nil, nil, err
	}
	reader, err = filelock.Open(file.Name())
	if err = errors.Join(err, os.Remove(file.Name())); err != nil {
		_, _ = file.Close(), reader.Close()
	}
	return file, reader, err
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
		if _, err := io.Copy(part.to, part.reader); err != nil {
			// Stop forwarding this stream if its destination fails, as a closed pipe does. The tool keeps writing to
			// its file and does not notice.
			part.to = io.Discard
		}
		part.releaseForwarded()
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

// spoolLocking lets a command that may hold the state's lock write on after this process has died, so that it can
// unlock. An apply has a spool of its own. Call end once the command has exited.
func (s Session) spoolLocking(c call) (_ call, end func()) {
	if c.survives || c.script != "" || c.args[0] == "init" || !c.mayLock() {
		return c, func() {}
	}
	p := newSpool()
	if spooled, err := p.redirectCall(s.spool, c); err == nil { // otherwise pipes serve as long as this process lives
		c = spooled
	}
	go p.forwardUntilClosed()
	return c, p.close
}
