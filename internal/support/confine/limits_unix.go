//go:build unix

package confine

import (
	"fmt"
	"os"
	"os/signal"

	"golang.org/x/sys/unix"
)

// setRlimits sets the limits that both Linux and macOS enforce.
func (l Limits) setRlimits() error {
	exitAt(unix.SIGXCPU, exitCPU)
	for _, r := range []struct {
		name     string
		resource int
		limit    unix.Rlimit
	}{
		{"RLIMIT_CORE", unix.RLIMIT_CORE, unix.Rlimit{}}, // a core dump would contain the plan and its secrets
		{"RLIMIT_FSIZE", unix.RLIMIT_FSIZE, unix.Rlimit{}},
		{"RLIMIT_NOFILE", unix.RLIMIT_NOFILE, unix.Rlimit{Cur: 16, Max: 16}},
		// The kernel sends SIGXCPU at the soft limit and SIGKILL at the hard limit.
		{"RLIMIT_CPU", unix.RLIMIT_CPU, unix.Rlimit{Cur: l.cpuSeconds(), Max: l.cpuSeconds() + 1}},
	} {
		if l.HostAccess && (r.resource == unix.RLIMIT_FSIZE || r.resource == unix.RLIMIT_NOFILE) {
			continue
		}
		if err := unix.Setrlimit(r.resource, &r.limit); err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
	}
	return nil
}

// exitAt makes the process exit with status when it receives sig.
func exitAt(sig os.Signal, status int) {
	c := make(chan os.Signal, 1)
	signal.Notify(c, sig)
	go func() {
		<-c
		os.Exit(status)
	}()
}
