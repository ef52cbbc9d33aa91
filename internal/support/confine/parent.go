package confine

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/assize-iac/assize/api"
)

// big is the request size, in bytes, above which the parent frees its unused memory after sending the request.
const big = 16 << 20

// Call sends a request to the child and waits for the response. After an error, the child has exited.
//
// The CPU and memory limits cover all of a child's requests together; the wall time limit applies
// to each.
func (p *Process) Call(head any, raw []byte) ([]byte, error) {
	p.timer.Reset(p.limits.Wall)
	sent := make(chan struct{})
	go func() { p.sendRequest(head, raw); close(sent) }()
	body, size, err := readResponse(p.out, p.limits.Response)
	if err != nil {
		return nil, p.lostChildError(size)
	}
	// Wait until the request is fully sent. A child may respond before it has read the whole request, and two requests must
	// not be written at once.
	<-sent
	if !p.timer.Stop() {
		p.Close() // the timeout is already killing the child, but its response arrived first and is valid
	}
	return body, nil
}

// lostChildError returns the error for a child that sent no complete response. size is the number of response bytes
// that were read or announced.
func (p *Process) lostChildError(size int) error {
	if size > p.limits.Response {
		_ = p.cmd.Process.Kill()
	}
	if err := p.exitError(p.waitForExit(), size); err != nil {
		return err
	}
	return p.task.Improper()
}

// Ended reports whether the child has exited.
func (p *Process) Ended() bool { return p.ended }

// Kill ends the child, failing any pending request. It may be called from any goroutine.
func (p *Process) Kill() { _ = p.cmd.Process.Kill() }

// Close ends the child once no more responses are needed.
func (p *Process) Close() {
	if !p.ended {
		_ = p.cmd.Process.Kill()
		_ = p.waitForExit()
	}
}

// sendRequest writes a request. A broken pipe is ignored, because the child's exit reason is more
// informative.
func (p *Process) sendRequest(head any, raw []byte) {
	_ = writePair(p.in, head, raw)
	if len(raw) > big {
		// Free the memory that was used to read the input, because the child now needs as much memory.
		debug.FreeOSMemory()
	}
}

// outOfMemory lists the messages that the Go runtime prints when the kernel refuses it memory, or refuses a thread for lack of
// memory. Sometimes the runtime crashes instead.
var outOfMemory = []string{
	"fatal error: runtime: out of memory", "fatal error: runtime: cannot", "fatal error: failed to reserve",
	"fatal error: out of memory", "fatal error: cannot allocate", "runtime: out of memory", "runtime: failed to create new OS thread", "runtime/cgo: pthread_create failed",
	// This entry matches a line of a stack trace. Go 1.26's garbage collector does not check the allocation of its span
	// queue, and crashes if that allocation fails.
	"runtime.(*spanQueue).",
}

// A Process is one running child. It is not safe for concurrent use.
type Process struct {
	task   Task
	limits Limits
	ended  bool
	cmd    *exec.Cmd
	in     io.WriteCloser
	out    io.Reader
	stderr *head
	timer  *time.Timer
	late   atomic.Bool // the child was killed for exceeding the wall time limit
	gone   chan struct{}
}

// waitForExit waits for a child to exit after all its output was read.
func (p *Process) waitForExit() error {
	err := p.cmd.Wait()
	p.timer.Stop()
	_ = p.in.Close()
	close(p.gone)
	p.ended = true
	return err
}

// Start starts a child process. The kernel kills a child when the thread that started it ends, so Start keeps that thread
// for the child's lifetime.
func (t Task) Start() (*Process, error) {
	started, failed := make(chan *Process, 1), make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		p, err := t.spawnChild()
		if err != nil {
			failed <- err
			return
		}
		started <- p
		<-p.gone
	}()
	select {
	case p := <-started:
		return p, nil
	case err := <-failed:
		return nil, t.taskError(api.Unavailable, "the %s process did not start: %v", t.Words.Doing, err)
	}
}

func (t Task) spawnChild() (*Process, error) {
	self, err := executablePath()
	if err != nil {
		return nil, err
	}
	t.Limits = t.Limits.OrDefault()
	p := &Process{task: t, limits: t.Limits, cmd: exec.Command(self, t.childArguments()...), stderr: &head{}, gone: make(chan struct{})}
	p.cmd.Args[0] = os.Args[0]
	// Do not inherit the caller's environment: it holds credentials. Two threads are enough, and the
	// runtime need not detect the machine's limits.
	p.cmd.Env = []string{"GOMAXPROCS=2", "GOTRACEBACK=none", "GOGC=" + strconv.Itoa(startupGCPercent)}
	if t.Limits.HostAccess {
		for _, name := range []string{"PATH", "HOME", "TMPDIR", "XDG_CACHE_HOME"} {
			if value, ok := os.LookupEnv(name); ok {
				p.cmd.Env = append(p.cmd.Env, name+"="+value)
			}
		}
	}
	p.cmd.Stderr = p.stderr
	detachChild(p.cmd)
	if p.in, err = p.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	if p.out, err = p.cmd.StdoutPipe(); err != nil {
		return nil, err
	}
	if err := p.cmd.Start(); err != nil {
		return nil, err
	}
	p.timer = time.AfterFunc(p.limits.Wall, func() {
		p.late.Store(true)
		_ = p.cmd.Process.Kill()
	})
	return p, nil
}

// exitError explains why a child has ended, or returns nil if it ended normally. err is the result of waiting for the child,
// and responseSize is the size of its last response.
func (p *Process) exitError(err error, responseSize int) error {
	state, t := p.cmd.ProcessState, p.task
	switch {
	case err == nil && responseSize <= p.limits.Response:
		return nil
	case responseSize > p.limits.Response:
		return t.taskError(api.TooLarge, "%s is larger than %s", t.Words.Response, formatSize(uint64(p.limits.Response))).WithHint("%s", t.Words.TooLargeHint)
	case p.late.Load():
		return t.limitError("took more than %s", p.limits.Wall.String())
	case state == nil:
		return t.taskError(api.Internal, "the %s process was lost", t.Words.Doing)
	case p.stderr.hasLinePrefix("fatal error: stack overflow"):
		return t.limitError("needed more than %s of stack", formatSize(maxStack))
	case state.ExitCode() == exitMemory, p.stderr.hasLinePrefix(outOfMemory...), !state.Success() && peakMemory(state) > p.limits.Memory:
		return t.limitError("needed more than %s of memory", formatSize(p.limits.Memory))
	case state.ExitCode() == exitCPU, !state.Success() && state.UserTime()+state.SystemTime() >= p.limits.CPU:
		return t.limitError("needed more than %s of processor time", p.limits.CPU.String())
	case state.ExitCode() == exitUnconfined:
		return t.taskError(api.Unavailable, "this system does not allow process sandboxing").
			WithHint("policies in Rego and CUE, and specifications, run with limits and a seccomp filter; allow prctl, setrlimit and seccomp here")
	default:
		return t.taskError(api.Internal, "the %s process died (%s)", t.Words.Doing, state.String()).
			WithHint("try again; if it crashes again, report a bug and include %s", t.Words.Subject)
	}
}

// A head keeps the first 4 KiB of a child's standard error. That text is searched for Go runtime messages and never shown.
type head struct{ bytes.Buffer }

func (h *head) Write(p []byte) (int, error) {
	if room := 4096 - h.Len(); room > 0 {
		h.Buffer.Write(p[:min(room, len(p))])
	}
	return len(p), nil
}

// hasLinePrefix reports whether a line begins with one of the words.
func (h *head) hasLinePrefix(words ...string) bool {
	for line := range strings.Lines(h.String()) {
		if slices.ContainsFunc(words, func(word string) bool { return strings.HasPrefix(line, word) }) {
			return true
		}
	}
	return false
}
