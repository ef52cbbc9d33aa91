package sandbox

import (
	"fmt"
	"runtime"
	"slices"
	"unsafe"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// deniedCalls are the system calls that a sandbox blocks. They need no capability, yet reach other
// processes or risky parts of the kernel.
var deniedCalls = []uint32{
	unix.SYS_PTRACE, unix.SYS_PROCESS_VM_READV, unix.SYS_PROCESS_VM_WRITEV, unix.SYS_PIDFD_GETFD,
	unix.SYS_UNSHARE, unix.SYS_SETNS, unix.SYS_BPF, unix.SYS_PERF_EVENT_OPEN, unix.SYS_USERFAULTFD,
	unix.SYS_IO_URING_SETUP, unix.SYS_KEYCTL, unix.SYS_ADD_KEY, unix.SYS_REQUEST_KEY, unix.SYS_SYSLOG,
}

// syscallFilter returns the seccomp program. go-seccomp-bpf cannot build it: its deny
// lists allow every call made through the 32-bit ABI.
func syscallFilter(arch uint32, alsoDenied ...uint32) []bpf.Instruction {
	const (
		callOffset, archOffset, argumentOffset = 0, 4, 16 // in struct seccomp_data
		x32                                    = 1 << 30
	)
	allow := bpf.RetConstant{Val: unix.SECCOMP_RET_ALLOW}
	deny := bpf.RetConstant{Val: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)}
	load := func(offset uint32) bpf.Instruction { return bpf.LoadAbsolute{Off: offset, Size: 4} }
	when := func(cond bpf.JumpTest, value uint32) bpf.Instruction {
		return bpf.JumpIf{Cond: cond, Val: value, SkipFalse: 1}
	}
	program := []bpf.Instruction{
		load(archOffset), when(bpf.JumpNotEqual, arch), deny,
		load(callOffset), when(bpf.JumpGreaterOrEqual, x32), deny,
	}
	for _, call := range slices.Concat(deniedCalls, alsoDenied) {
		program = append(program, when(bpf.JumpEqual, call), deny)
	}
	// Allow only these socket families, because network namespaces do not isolate all of them: vsock, for example,
	// reaches the hypervisor.
	program = append(program, when(bpf.JumpNotEqual, unix.SYS_SOCKET), allow, load(argumentOffset))
	for _, family := range []uint32{unix.AF_UNIX, unix.AF_INET, unix.AF_INET6, unix.AF_NETLINK} {
		program = append(program, when(bpf.JumpEqual, family), allow)
	}
	return append(program, deny)
}

// filterSyscalls installs the filter for the calling thread and its children.
func filterSyscalls(alsoDenied []uint32) error {
	arch, ok := map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}[runtime.GOARCH]
	if !ok {
		return fmt.Errorf("unsupported architecture %s: must be amd64 or arm64", runtime.GOARCH)
	}
	code, err := bpf.Assemble(syscallFilter(arch, alsoDenied...))
	if err != nil {
		return err
	}
	program := unix.SockFprog{Len: uint16(len(code)), Filter: (*unix.SockFilter)(unsafe.Pointer(&code[0]))}
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(&program))); errno != 0 {
		return fmt.Errorf("seccomp: %w", errno)
	}
	return nil
}
