// Package confine runs untrusted work in a child process of the same binary, with
// an empty environment, no file or network access, and limits on memory, CPU, wall
// time and response size. The child's standard error is never shown, because a
// stack trace can contain secrets.
package confine

import (
	"fmt"
	"strconv"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Argument is the first command-line argument of a child process. If main sees this argument, it must call
// [Child] before anything else.
const Argument = "__confined"

// A Task describes a kind of work that runs in child processes, with its limits and the wording of its errors.
type Task struct {
	Work   string // the name under which [Child] looks up the [Work]
	Limits Limits
	Words  Messages
}

// Limits bound the resources of one child process. A zero field means the default limit.
type Limits struct {
	Memory   uint64        // bytes
	CPU      time.Duration // rounded up to whole seconds, the unit of the kernel's limit
	Wall     time.Duration // the elapsed time of one request
	Response int           // the size of one response, in bytes

	// HostAccess gives the child access to files and programs, and keeps only the resource limits. It is for a parser that
	// needs files and git, and never for work that executes its input.
	HostAccess bool
}

// The default limits are enough to evaluate a plan with a hundred thousand changes.
const (
	defaultMemory      = 2 << 30
	defaultCPU         = 60 * time.Second
	defaultWall        = 90 * time.Second
	defaultResponseMax = 8 << 20
)

// maxStack limits a child's stack size, in bytes, and so its recursion depth. A stack that could grow up to the memory limit
// would take most of the child's time to copy.
const maxStack = 64 << 20

// Messages hold the task-specific wording of errors.
type Messages struct {
	Do, Doing    string // the task as a verb and a noun, such as "evaluate" and "evaluation"
	Subject      string // the code that the child runs, such as "the policy"
	Response     string // the child's result, such as "the verdict"
	LessWork     string // the hint for an error about a time, memory or stack limit
	TooLargeHint string // the hint for an oversized response
}

// OrDefault returns l with the default for each limit that is zero.
func (l Limits) OrDefault() Limits {
	if l.Memory == 0 {
		l.Memory = defaultMemory
	}
	if l.CPU == 0 {
		l.CPU = defaultCPU
	}
	if l.Wall == 0 {
		l.Wall = defaultWall
	}
	if l.Response == 0 {
		l.Response = defaultResponseMax
	}
	return l
}

// cpuSeconds returns the CPU limit rounded up to the kernel's whole seconds.
func (l Limits) cpuSeconds() uint64 {
	return uint64((l.CPU + time.Second - 1) / time.Second)
}

// kernelMemory returns the memory limit that the kernel enforces. It is higher than the limit that the child enforces itself.
func (l Limits) kernelMemory() uint64 { return l.Memory + l.Memory/4 + 128<<20 }

// childArguments returns a child's command-line arguments, which [parseArguments] reads. The limits are passed as arguments
// because they must apply before the child reads any input, and they are not secret.
func (t Task) childArguments() []string {
	args := []string{Argument, t.Work, strconv.FormatUint(t.Limits.Memory, 10), strconv.FormatUint(t.Limits.cpuSeconds(), 10)}
	if t.Limits.HostAccess {
		args = append(args, hostArgument)
	}
	return args
}

const hostArgument = "host"

func parseArguments(args []string) (work string, l Limits, err error) {
	l.HostAccess = len(args) == 5 && args[4] == hostArgument
	if len(args) != 4 && !l.HostAccess || args[0] != Argument {
		return "", l, fmt.Errorf("want %s WORK MEMORY SECONDS", Argument)
	}
	if l.Memory, err = strconv.ParseUint(args[2], 10, 63); err != nil {
		return "", l, err
	}
	seconds, err := strconv.ParseUint(args[3], 10, 31)
	if err != nil {
		return "", l, err
	}
	if l.Memory == 0 || seconds == 0 {
		return "", l, fmt.Errorf("limits must be greater than zero")
	}
	l.CPU = time.Duration(seconds) * time.Second
	return args[1], l, nil
}

// taskError returns an error that says why the task could not be done, such as "could not evaluate: ...".
func (t Task) taskError(code api.Code, format string, args ...any) *problem.Error {
	return problem.New(code, "could not %s: %s", t.Words.Do, fmt.Sprintf(format, args...))
}

// limitError returns the error for a child that has exceeded a limit. bound is the limit's value as text.
func (t Task) limitError(format, bound string) error {
	return t.taskError(api.Limited, "%s %s", t.Words.Subject, fmt.Sprintf(format, bound)).WithHint("%s", t.Words.LessWork)
}

// Improper returns the error for a child's malformed response.
func (t Task) Improper() error {
	return t.taskError(api.Internal, "the %s process returned an invalid response", t.Words.Doing)
}

// formatSize formats a byte count in the units used to set limits.
func formatSize(n uint64) string {
	for _, unit := range []struct {
		bytes uint64
		name  string
	}{{1 << 30, "GiB"}, {1 << 20, "MiB"}} {
		if n >= unit.bytes && n%unit.bytes == 0 {
			return fmt.Sprintf("%d %s", n/unit.bytes, unit.name)
		}
	}
	return fmt.Sprintf("%d bytes", n)
}
