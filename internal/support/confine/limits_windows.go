package confine

import (
	"os/exec"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
)

// detachChild keeps the console's Ctrl-C and Ctrl-Break from reaching the child.
func detachChild(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.DETACHED_PROCESS}
}

// apply puts the calling process into a Windows job object that limits memory and CPU time and forbids child processes. Only
// the policy engines block access to files and the network.
func (l Limits) apply() error {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return err
	}
	defer windows.CloseHandle(job) // the job lasts as long as its process
	limits := &windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION{
		BasicLimitInformation: windows.JOBOBJECT_BASIC_LIMIT_INFORMATION{
			LimitFlags:              windows.JOB_OBJECT_LIMIT_PROCESS_TIME | windows.JOB_OBJECT_LIMIT_PROCESS_MEMORY | windows.JOB_OBJECT_LIMIT_ACTIVE_PROCESS,
			PerProcessUserTimeLimit: l.CPU.Nanoseconds() / 100,
			ActiveProcessLimit:      1,
		},
		ProcessMemoryLimit: uintptr(l.kernelMemory()),
	}
	var pinner runtime.Pinner // limits must not move, because its address is passed as an integer
	pinner.Pin(limits)
	defer pinner.Unpin()
	_, err = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(limits)), uint32(unsafe.Sizeof(*limits)))
	if err != nil {
		return err
	}
	return windows.AssignProcessToJobObject(job, windows.CurrentProcess())
}
