//go:build linux || darwin

package tofu

import (
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	terminalPoll = 100 * time.Millisecond
	// terminalLoan is how long a prompting process group gets the foreground. It is enough to start a read from
	// the terminal, which then continues in the background.
	terminalLoan = 250 * time.Millisecond
)

// terminalLent is held while another process group is in the foreground.
var terminalLent sync.Mutex

// shareTerminal lets a process group prompt on the terminal, as ssh, Git and credential helpers do, until stop
// is called. The kernel stops a background group that tries to prompt. The stopped group then gets the
// foreground for only a moment, so that Ctrl-C still reaches this process.
func shareTerminal(leader int) (stop func()) {
	terminal, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return func() {}
	}
	stopFollowing := followSuspension(leader)
	done := make(chan struct{})
	var watching sync.WaitGroup
	watching.Go(func() {
		defer terminal.Close()
		for prompted := false; ; {
			select {
			case <-done:
				if prompted {
					promptEnd.Store(0)
				}
				return
			case <-time.After(terminalPoll):
			}
			if isStopped(leader) {
				prompted = true
				promptEnd.Store(time.Now().Add(promptTime).Unix())
				lendTerminal(int(terminal.Fd()), leader)
			}
		}
	})
	return func() {
		stopFollowing()
		close(done)
		watching.Wait()
	}
}

func lendTerminal(terminal, group int) {
	terminalLent.Lock()
	defer terminalLent.Unlock()
	own := syscall.Getpgrp()
	if foreground, err := unix.IoctlGetInt(terminal, unix.TIOCGPGRP); err != nil || foreground != own {
		return // This process is not in the terminal's foreground, so the process group that wants to prompt has to wait.
	}
	// Ignore SIGTTOU, which would stop this process when it takes the terminal back.
	signal.Ignore(syscall.SIGTTOU)
	if unix.IoctlSetPointerInt(terminal, unix.TIOCSPGRP, group) != nil {
		return
	}
	_ = syscall.Kill(-group, syscall.SIGCONT)
	time.Sleep(terminalLoan)
	_ = unix.IoctlSetPointerInt(terminal, unix.TIOCSPGRP, own) // this fails only if the terminal has gone
}
