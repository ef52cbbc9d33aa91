package command

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// repeatWindow is how long after the first signal another counts as a copy of it. Wrappers
// such as timeout and npm relay a signal that the whole process group gets as well.
const repeatWindow = 300 * time.Millisecond

// WatchInterrupts forwards the user's signals to tool commands: ctx is done after the first, force
// is closed by a deliberate second. It is the only signal handler, so that one Ctrl-C is one
// interrupt (docs/concepts/warrant.md#interrupts).
//
// A broken pipe is caught and dropped: `assize apply | head` must not end this process while an
// apply goes on without it.
func WatchInterrupts(parent context.Context) (ctx context.Context, force <-chan struct{}, stop func()) {
	ctx, cancel := context.WithCancel(parent)
	signals, pipes := make(chan os.Signal, 4), make(chan os.Signal, 1)
	// Catch SIGINT even if it is ignored, as in a script's background job, because the tool handles the signal in that
	// case too.
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) { // under nohup, SIGHUP must stay ignored
		signal.Notify(signals, syscall.SIGHUP)
	}
	signal.Notify(pipes, syscall.SIGPIPE)
	forced, done := make(chan struct{}), make(chan struct{})
	go func() {
		var history signalHistory
		for {
			select {
			case s := <-signals:
				cancel()
				if history.forcesStop(s, time.Now()) {
					close(forced)
					return
				}
			case <-done:
				return
			}
		}
	}()
	return ctx, forced, func() {
		signal.Stop(signals)
		close(done)
		cancel()
	}
}

// A signalHistory distinguishes repeated interrupts by the user from one interrupt that arrives as
// several signals.
type signalHistory struct {
	first      time.Time
	terminated bool // there has been a SIGTERM
}

// forcesStop records a signal and reports whether it means "stop at once". A closing terminal
// sends SIGHUP more than once, and CI systems follow their SIGINT with a SIGTERM.
func (h *signalHistory) forcesStop(s os.Signal, at time.Time) bool {
	if h.first.IsZero() {
		h.first = at
	}
	deliberate := s == os.Interrupt || s == syscall.SIGTERM && h.terminated
	h.terminated = h.terminated || s == syscall.SIGTERM
	return deliberate && at.Sub(h.first) > repeatWindow
}
