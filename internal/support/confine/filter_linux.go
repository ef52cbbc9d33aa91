package confine

import (
	"fmt"
	"os"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// calls are the system calls that the Go runtime needs to compute, and to use files that are already open. None of them opens
// a file, creates a socket or starts a process. [seccompFilter] also allows clone and tgkill under conditions, and makes file
// lookups fail with ENOENT. Other calls fail with EPERM.
var calls = [...]uint32{
	unix.SYS_READ, unix.SYS_WRITE, unix.SYS_PREAD64, unix.SYS_CLOSE, unix.SYS_FCNTL, unix.SYS_FSTAT,
	// memory management
	unix.SYS_MMAP, unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MADVISE, unix.SYS_MINCORE, unix.SYS_MREMAP, unix.SYS_BRK,
	// threads, waiting and time
	unix.SYS_FUTEX, unix.SYS_SCHED_YIELD, unix.SYS_SCHED_GETAFFINITY, unix.SYS_GETPID, unix.SYS_GETTID,
	unix.SYS_RSEQ, unix.SYS_SET_ROBUST_LIST, unix.SYS_RESTART_SYSCALL,
	unix.SYS_NANOSLEEP, unix.SYS_CLOCK_NANOSLEEP, unix.SYS_CLOCK_GETTIME, unix.SYS_GETTIMEOFDAY,
	unix.SYS_TIMER_CREATE, unix.SYS_TIMER_SETTIME, unix.SYS_TIMER_DELETE, unix.SYS_SETITIMER,
	unix.SYS_EPOLL_CREATE1, unix.SYS_EPOLL_CTL, unix.SYS_EPOLL_PWAIT, unix.SYS_EVENTFD2, unix.SYS_PIPE2,
	// signals to this process, randomness for maps, exit
	unix.SYS_RT_SIGACTION, unix.SYS_RT_SIGPROCMASK, unix.SYS_RT_SIGRETURN, unix.SYS_SIGALTSTACK,
	unix.SYS_GETRANDOM, unix.SYS_EXIT, unix.SYS_EXIT_GROUP,
}

// Offsets in the kernel's struct seccomp_data.
const (
	offsetCall = 0
	offsetArch = 4
	offsetArg0 = 16 // the lower half of the first argument, on little-endian machines
)

// filterCalls installs the seccomp filter for every thread of the process. On architectures other than amd64 and arm64, it
// does nothing, and only the resource limits apply.
func filterCalls() error {
	m, listed := map[string]machine{"amd64": {unix.AUDIT_ARCH_X86_64, 262}, "arm64": {unix.AUDIT_ARCH_AARCH64, 79}}[runtime.GOARCH]
	if !listed {
		return nil
	}
	// prctl and seccomp apply to the calling thread, so the goroutine must stay on one thread. seccomp then copies the
	// filter to the other threads.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("PR_SET_NO_NEW_PRIVS: %w", err)
	}
	code := seccompFilter(m, uint32(os.Getpid()))
	program := unix.SockFprog{Len: uint16(len(code)), Filter: &code[0]}
	failed, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_TSYNC,
		uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return fmt.Errorf("seccomp: %w", errno)
	}
	if failed != 0 {
		return fmt.Errorf("seccomp: cannot apply the filter to thread %d", failed)
	}
	return nil
}

// A machine is an architecture's kernel identifier and its newfstatat system call number.
type machine struct{ arch, stat uint32 }

// seccompFilter returns the filter program, in the kernel's classic BPF. A condition that does not hold jumps over the return
// instruction that follows it.
func seccompFilter(m machine, pid uint32) []unix.SockFilter {
	load := func(offset uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset}
	}
	// unless returns a jump instruction. If the accumulator is not k, the jump passes over as many instructions as skip
	// says.
	unless := func(k uint32, skip uint8) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, Jf: skip, K: k}
	}
	give := func(result uint32) unix.SockFilter {
		return unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K, K: result}
	}
	refuse := func(errno unix.Errno) unix.SockFilter { return give(unix.SECCOMP_RET_ERRNO | uint32(errno)) }

	code := []unix.SockFilter{
		// Kill the process on a call from another architecture, because system call numbers differ between architectures.
		load(offsetArch), unless(m.arch, 1), {Code: unix.BPF_JMP | unix.BPF_JA, K: 1}, give(unix.SECCOMP_RET_KILL_PROCESS),
		load(offsetCall),
	}
	for _, call := range calls {
		code = append(code, unless(call, 1), give(unix.SECCOMP_RET_ALLOW))
	}
	// Report every file as missing, so that libraries skip their optional files.
	for _, call := range []uint32{unix.SYS_OPENAT, m.stat} {
		code = append(code, unless(call, 1), refuse(unix.ENOENT))
	}
	return append(code,
		// Allow new threads, but not new processes.
		unless(unix.SYS_CLONE, 4), load(offsetArg0),
		unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K, Jf: 1, K: unix.CLONE_THREAD},
		give(unix.SECCOMP_RET_ALLOW), refuse(unix.EPERM),
		// clone3's flags are in memory that a filter cannot read; C libraries fall back to clone.
		unless(unix.SYS_CLONE3, 1), refuse(unix.ENOSYS),
		// Allow signals only to the threads of this process.
		unless(unix.SYS_TGKILL, 3), load(offsetArg0), unless(pid, 1), give(unix.SECCOMP_RET_ALLOW),
		refuse(unix.EPERM),
	)
}
