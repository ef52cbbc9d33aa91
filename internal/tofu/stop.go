package tofu

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/support/problem"
)

// ErrLockLeft is wrapped by the error of a command that may have ended without releasing its state lock.
var ErrLockLeft = errors.New("the state may still be locked")

// mayLock reports whether the command can hold a backend's state lock.
func (c call) mayLock() bool {
	locks := true
	for _, arg := range c.args {
		if value, ok := strings.CutPrefix(arg, "-lock="); ok {
			locks = value != "false"
		}
	}
	return locks && !c.quick
}

// waitForExit returns when the process has ended, with the number of interrupts that it was sent.
//
// The process leads its own group, so a Ctrl-C at the terminal does not reach it directly. Instead it gets exactly one
// interrupt when ctx ends. A command that can lose state or a lock is killed only on [Console.Force] or [Console.Kill].
func (s Session) waitForExit(ctx context.Context, group processGroup, ended <-chan error, c call) (interrupts int, err error) {
	done, force, grace := ctx.Done(), s.force, cmp.Or(s.grace, graceDefault)
	var graceOver <-chan time.Time
	var kill <-chan struct{}
	for {
		select {
		case err := <-ended:
			// Kill the rest of an interrupted script's process group, because a shell's background jobs ignore interrupts.
			if interrupts > 0 && c.script != "" {
				group.kill()
			}
			return interrupts, err
		case <-done:
			done, kill = nil, s.kill
			interrupts++
			c.signalsGroup = s.signalsGroup(c)
			group.interrupt(c)
			if c.quick || s.kill != nil && !c.survives && !c.mayLock() {
				graceOver = time.After(grace)
			}
		case <-force:
			force, graceOver = nil, time.After(grace)
			interrupts++
			group.interrupt(c)
		case <-graceOver:
			group.kill()
		case <-kill:
			kill = nil
			group.kill()
		}
	}
}

// signalsGroup reports whether an interrupt goes to a command's descendants too, as Ctrl-C would. That is needed because a
// shell waits for its child, and a provider waits for its script. A wrapper's descendants get no signal, because the wrapper
// would pass on a second interrupt, which makes the tool exit at once. In a sandbox, the tool's descendants get no signal
// either, because the sandbox ends all its processes anyway.
func (s Session) signalsGroup(c call) bool {
	return c.script != "" || s.kill == nil && s.tool.isOriginal()
}

// warnOfLock adds a warning about a leftover state lock to the error of a command that had no time to clean up.
func (s Session) warnOfLock(c call, err error) {
	if e, ok := errors.AsType[*problem.Error](err); ok && c.mayLock() {
		e.Cause = errors.Join(e.Cause, ErrLockLeft)
		e.Hint = "the state may still be locked; if the next run reports a lock, release it with: " + s.UserCommand() + " force-unlock LOCK_ID"
	}
}

// unbreakableStreams returns the call's streams, wrapped so that the tool never sees a closed pipe or terminal.
// Ctrl-C also ends the tee in "assize plan | tee", and SIGPIPE would kill the tool before it unlocks the state.
func (c call) unbreakableStreams() (out, err io.Writer) {
	if c.quick {
		return c.out, c.err
	}
	out = ignoreWriteErrors(c.out)
	// Standard output and standard error share one writer, because separate writers would reorder their lines.
	if out != c.out && SameStream(c.out, c.err) {
		return out, out
	}
	return out, ignoreWriteErrors(c.err)
}

func ignoreWriteErrors(w io.Writer) io.Writer {
	if w == nil || outlivesProcess(w) {
		return w
	}
	return &unbreakableWriter{w}
}

// An unbreakableWriter never fails: it drops any output that the underlying writer rejects.
type unbreakableWriter struct{ to io.Writer }

func (w *unbreakableWriter) Write(p []byte) (int, error) {
	_, _ = w.to.Write(p)
	return len(p), nil
}
