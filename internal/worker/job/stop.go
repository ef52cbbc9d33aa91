package job

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// watchAttempt sends heartbeats, and returns a context that ends when the tool must stop.
// However many reasons and signals arrive, the tool is interrupted once.
func (j *job) watchAttempt() context.Context {
	ctx, interrupt := context.WithCancelCause(context.Background())
	time.AfterFunc(time.Until(j.Deadline), func() { interrupt(errTimeout) })
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(signals, syscall.SIGHUP)
	}
	j.watchDisk(interrupt)
	j.stack.Console.Kill = j.killAfter(ctx)
	go func() {
		<-signals
		interrupt(errStopped)
	}()
	go func() {
		for beat := (attempt.Heartbeat{}); ; time.Sleep(100 * time.Millisecond) {
			switch err := j.server.callAPI(attempt.HeartbeatRoute, beat, &beat); {
			case hasStatus(err, 401):
				interrupt(errStopped)
				return
			// Keep sending heartbeats after any other error, because a proxy's error page must not stop an apply.
			case err != nil:
				time.Sleep(time.Second)
			case beat.Cancel:
				interrupt(errCanceled)
			}
		}
	}()
	return ctx
}

// killAfter returns a channel that is closed when the tool must be killed, because it has not exited
// in time after ctx ended.
func (j *job) killAfter(ctx context.Context) <-chan struct{} {
	kill, phase, deadline := make(chan struct{}), j.Phase, j.Deadline
	context.AfterFunc(ctx, func() {
		wait := attempt.StopTime
		// An interrupted apply is not killed before its deadline, because creating a single resource can take an hour.
		if phase == run.PhaseApply {
			wait += time.Until(deadline)
		}
		time.AfterFunc(wait, func() { close(kill) })
	})
	return kill
}
