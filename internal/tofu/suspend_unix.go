//go:build linux || darwin

package tofu

import (
	"os"
	"os/signal"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// followers are the process groups that stop and continue with this process. The terminal
// sends Ctrl-Z only to its foreground group.
var followers struct {
	sync.Mutex
	leaders map[int]bool
	once    sync.Once
}

// followSuspension makes Ctrl-Z suspend a process group too, until stop is called.
func followSuspension(leader int) (stop func()) {
	followers.once.Do(func() {
		followers.leaders = map[int]bool{}
		signals := make(chan os.Signal, 1)
		signal.Notify(signals, syscall.SIGTSTP)
		go func() {
			for range signals {
				if hasJobControl() {
					suspendFollowers(stopSelf)
				}
			}
		}()
	})
	followers.Lock()
	defer followers.Unlock()
	followers.leaders[leader] = true
	return func() {
		followers.Lock()
		defer followers.Unlock()
		delete(followers.leaders, leader)
	}
}

// suspendFollowers stops the process groups that follow Ctrl-Z, calls wait, and then continues the groups.
func suspendFollowers(wait func()) {
	// Keep other goroutines from making a process group the terminal's foreground group during the suspension, because
	// that would continue a stopped group.
	terminalLent.Lock()
	defer terminalLent.Unlock()
	followers.Lock()
	defer followers.Unlock()
	for leader := range followers.leaders {
		_ = syscall.Kill(-leader, syscall.SIGSTOP)
	}
	wait()
	for leader := range followers.leaders {
		_ = syscall.Kill(-leader, syscall.SIGCONT)
	}
}

// hasJobControl reports whether a shell could continue this process after it is suspended. Without such a
// shell, as under "ssh -t", Ctrl-Z has no effect on other programs either.
func hasJobControl() bool {
	session, err := unix.Getsid(0)
	return err == nil && session != syscall.Getpgrp()
}

// stopSelf suspends this process, and returns once it continues. It uses SIGSTOP, because Go cannot restore
// the default action of SIGTSTP.
func stopSelf() {
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, syscall.SIGCONT)
	defer signal.Stop(continued)
	if syscall.Kill(os.Getpid(), syscall.SIGSTOP) == nil {
		<-continued
	}
}
