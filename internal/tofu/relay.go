package tofu

import (
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"runtime"

	"github.com/assize-iac/assize/internal/support/redact"
)

// RelayArgument starts this program as a relay; main must then call [RunRelay].
const RelayArgument = "-assize-log-relay"

// A Relay is a standby process that keeps writing an apply's redacted output to the log
// if this process is killed. The apply itself survives (docs/concepts/warrant.md#interrupts).
type Relay struct {
	Log     *os.File
	Secrets []string
}

// A relayRequest is sent on the relay's standard input, followed by the tool's PID. The pipe
// stays open for as long as the parent lives.
type relayRequest struct {
	Secrets [][]byte
	Streams []uintptr // descriptors of the spool files
	File    uintptr   // if not 0, the descriptor of a file that holds the other fields
}

// startProcess launches the relay, which goes on logging an apply's output if this process is killed. A failure to
// launch it is ignored, because the relay is not needed otherwise.
func (r *Relay) startProcess(p *spool, c *call) (stop func()) {
	program, err := os.Executable()
	if r == nil || err != nil {
		return func() {}
	}
	cmd := relayCommand(program)
	cmd.Env, cmd.Stdout, cmd.SysProcAttr = []string{}, r.Log, processAttributes(true)
	var request relayRequest
	for _, secret := range r.Secrets {
		request.Secrets = append(request.Secrets, []byte(secret))
	}
	for _, part := range p.parts {
		request.Streams = append(request.Streams, part.passTo(cmd))
	}
	encoded, _ := json.Marshal(request) // bytes and numbers can always be encoded
	// The shell reads one byte at a time, which is slow for a stack with many secrets, so they bypass it if possible.
	if file := openMemoryFile(encoded); file != nil {
		defer file.Close()
		cmd.ExtraFiles = append(cmd.ExtraFiles, file)
		encoded, _ = json.Marshal(relayRequest{File: uintptr(2 + len(cmd.ExtraFiles))})
	}
	stdin, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return func() {}
	}
	_, _ = stdin.Write(append(encoded, '\n'))
	c.started = func(pid int) { _ = json.NewEncoder(stdin).Encode(pid) }
	return func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
}

// standbyScript is a shell script that holds the relay's request until its input ends, and only then starts
// the relay. It passes on the last PID that it has read, because an apply that is repeated sends a second PID.
const standbyScript = `read -r request; while read -r line; do pid=$line; done; printf '%s\n' "$request" "$pid" | "$0" "$1"`

// relayCommand returns the command that waits to relay an apply's output. On Linux a shell does the waiting,
// because it needs far less memory than this program.
func relayCommand(program string) *exec.Cmd {
	const shell = "/bin/sh"
	if runtime.GOOS != "linux" || !pathExists(shell) {
		return exec.Command(program, RelayArgument)
	}
	return exec.Command(shell, "-c", standbyScript, program, RelayArgument)
}

// RunRelay waits for the parent to die, then copies the rest of the apply's output. It
// returns the exit code.
func RunRelay() int {
	var request relayRequest
	var pid int
	in := json.NewDecoder(os.Stdin)
	if in.Decode(&request) != nil {
		return 1
	}
	if request.File != 0 && json.NewDecoder(os.NewFile(request.File, "request")).Decode(&request) != nil {
		return 1
	}
	_ = in.Decode(&pid) // the PID is absent if the parent died before it started the tool
	waitForTool := watchTool(pid)
	if _, err := io.Copy(io.Discard, os.Stdin); err != nil {
		return 1
	}
	var secrets []string
	for _, secret := range request.Secrets {
		secrets = append(secrets, string(secret))
	}
	p := newSpool()
	for _, descriptor := range request.Streams {
		reader := os.NewFile(descriptor, "spool")
		// The offset in the file with the apply's output is shared with the parent process, so it shows how much the
		// parent has already logged.
		offset, err := reader.Seek(0, io.SeekCurrent)
		if err != nil {
			return 1
		}
		// Feed the output that is already logged to the redactor, and discard the result. A secret may begin in that output
		// and end in the output that follows.
		to := &struct{ io.Writer }{io.Discard}
		clean := redact.New(secrets).Writer(to)
		defer clean.Close()
		if _, err := io.Copy(clean, io.NewSectionReader(reader, 0, offset)); err != nil {
			return 1
		}
		to.Writer = os.Stdout
		p.parts = append(p.parts, &spoolPart{reader: reader, to: clean})
	}
	go p.forwardUntilClosed()
	waitForTool(p)
	p.close()
	return 0
}
