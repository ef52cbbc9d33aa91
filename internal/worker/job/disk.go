package job

import (
	"context"
	"errors"
	"os"
	"os/signal"
)

// The reasons for which a local sandbox interrupts a phase that writes too much.
var (
	errDiskLimit = withAdvice(errors.New("the run exceeded its disk limit"), "write fewer files, or ask the operator to raise --run-disk")
	errDiskFull  = withAdvice(errors.New("the run was stopped because it kept writing while its host's disk was nearly full"), "write fewer files, or ask the operator to free space")
)

// watchDisk interrupts the phase when its sandbox signals a lack of disk space.
func (j *job) watchDisk(interrupt context.CancelCauseFunc) {
	if j.host != nil {
		return
	}
	for name, cause := range diskSignals {
		received := make(chan os.Signal, 1)
		signal.Notify(received, name)
		go func() {
			<-received
			interrupt(cause)
		}()
	}
}

func isDiskError(err error) bool { return err == errDiskLimit || err == errDiskFull }
