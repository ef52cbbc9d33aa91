package job

import (
	"errors"
	"io"
	"net/http"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/assize-iac/assize/internal/worker/attempt"
)

const (
	logInterval     = 50 * time.Millisecond // the pause between log chunks that are not full
	logFlushTimeout = 30 * time.Second
	truncated       = "\n[The log exceeds 100 MB; the rest is not shown.]\n"
)

// A spooledLog sends output to the server in order. It buffers on disk, so a writer
// never waits for the network and never fails.
type spooledLog struct {
	server        *client
	file          *os.File
	written, sent atomic.Int64
	full          bool
	writeErr      error
	wake, closing chan struct{}
	done          chan error
}

func newLog(dir string, server *client) (*spooledLog, error) {
	file, err := unnamedFile(dir)
	if err != nil {
		return nil, err
	}
	l := &spooledLog{server: server, file: file, wake: make(chan struct{}, 1), closing: make(chan struct{}), done: make(chan error, 1)}
	go func() { l.done <- l.sendChunks() }()
	return l, nil
}

func (l *spooledLog) Write(p []byte) (int, error) {
	if l.full || l.writeErr != nil {
		return len(p), nil
	}
	text := p
	if room := attempt.LogMax - len(truncated) - int(l.written.Load()); len(p) > room {
		text, l.full = append(p[:room:room], truncated...), true
	}
	var n int
	n, l.writeErr = l.file.Write(text)
	l.written.Add(int64(n))
	select {
	case l.wake <- struct{}{}:
	default:
	}
	return len(p), nil
}

func (l *spooledLog) sendChunks() error {
	for sequence, closed := 0, false; !closed; {
		select {
		case <-l.wake:
		case <-l.closing:
			closed = true
		}
		for end := l.written.Load(); l.sent.Load() < end; sequence++ {
			chunk := io.NewSectionReader(l.file, l.sent.Load(), min(end-l.sent.Load(), attempt.LogChunkMax))
			err := l.server.doWithRetry(request{route: attempt.LogRoute, name: strconv.Itoa(sequence), body: chunk})
			if hasStatus(err, http.StatusRequestEntityTooLarge) {
				return nil
			} else if err != nil {
				return err
			}
			l.sent.Add(chunk.Size())
		}
		select {
		case <-time.After(logInterval):
		case <-l.closing:
		}
	}
	return nil
}

// Close waits until the log is delivered. It gives up if the server is reachable but accepts no output, because delivering
// the attempt's result matters more.
func (l *spooledLog) Close() error {
	defer l.file.Close()
	close(l.closing)
	for {
		sent, outages := l.sent.Load(), l.server.outages.Load()
		select {
		case err := <-l.done:
			return errors.Join(err, l.writeErr)
		case <-time.After(logFlushTimeout):
			if sent == l.sent.Load() && outages == l.server.outages.Load() {
				return errors.New("the server accepts no output")
			}
		}
	}
}
