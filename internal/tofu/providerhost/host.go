// Package providerhost is a proxy between the tool and its providers, to remove the fixed cost of a
// command (docs/concepts/provider-host.md). It serves schema calls from a cache, reduced to the types
// in use, and forwards every other call to a real provider.
//
// Each command gets a host process of its own, which lasts as long as the tool does. An apply therefore keeps
// its providers when Assize is killed.
package providerhost

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// argument is the command-line argument that starts this program as a provider host.
const argument = "-assize-provider-host"

// IsRequested reports whether this program was started as a provider host, or as a host's provisioner plugin.
// main must then call [Main].
func IsRequested() bool { return isProvisioner() || len(os.Args) > 1 && os.Args[1] == argument }

func isProvisioner() bool { return len(os.Args) == 1 && filepath.Base(os.Args[0]) == provisionerName }

// A Request describes the providers that a provider host serves.
type Request struct {
	Packages  []Package // the providers to serve, already verified against the lock file
	Cache     Cache
	Types     *TypeSources    // where to find the types in use; if nil, complete schemas are served
	Prestart  bool            // start the providers while the tool starts
	TwoPasses bool            // the command is a destroy plan, which refreshes in a pass of its own
	Wrapped   bool            // a wrapper may change the environment before it starts the tool
	Minimal   *MinimalRefresh // postpones reads; if nil, every read is forwarded to the provider

	// DataDir is the absolute path of the tool's data directory, in which the host installs its local-exec plugin for
	// as long as it runs. It is empty for a command that neither validates nor runs provisioners.
	DataDir string
	// SocketDir is set by [Start]. It is a private directory for the providers' sockets, or "".
	SocketDir string
}

// A greeting is the host process's first reply to Assize. It says where the providers listen, or why they could not start.
type greeting struct {
	Endpoints map[string]providerrpc.Endpoint
	Error     string
}

// A Report is the host process's last reply to Assize. It describes what happened during the command.
type Report struct {
	Output string // stack traces and other messages for the tool's standard error
	Failed bool   // a provider could not be started, or the host itself ended early

	Refusal   string   // why the host could not serve a tool behind a wrapper
	Schemas   []string // the cache keys of the schemas that the host served
	Postponed int      // the number of reads that a minimal refresh postponed
}

// A Host is a running provider host, the process that proxies the tool's calls to its providers.
type Host struct {
	Endpoints map[string]providerrpc.Endpoint // by provider address

	cmd       *exec.Cmd
	dataDir   string
	socketDir string
	// control is the pipe to the host. It carries the request, the tool's PID and the keys for Confirm, and closes
	// when this process ends.
	control *os.File
	replies *json.Decoder
}

// Start starts a host whose providers run in dir with env, and waits until it listens.
func Start(ctx context.Context, request Request, dir string, env []string) (*Host, error) {
	reader, control, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	cmd := exec.Command(ownProgram(), argument)
	cmd.Args[0], cmd.Dir, cmd.Env, cmd.ExtraFiles, cmd.SysProcAttr = os.Args[0], dir, env, []*os.File{reader}, hostAttributes()
	stdout, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	reader.Close()
	if err != nil {
		control.Close()
		return nil, err
	}
	request.SocketDir = makeSocketDir()
	h := &Host{cmd: cmd, dataDir: request.DataDir, socketDir: request.SocketDir, control: control, replies: json.NewDecoder(stdout)}
	defer context.AfterFunc(ctx, func() { control.Close() })()
	var g greeting
	if err = json.NewEncoder(control).Encode(request); err == nil {
		err = h.replies.Decode(&g)
	}
	h.Endpoints = g.Endpoints
	if err != nil || g.Error != "" {
		h.Close(true)
		return nil, errors.New(cmp.Or(g.Error, fmt.Sprint("the host did not start: ", err)))
	}
	return h, nil
}

// PID returns the host's process ID, which is also the ID of its providers' process group.
func (h *Host) PID() int { return h.cmd.Process.Pid }

// Follow keeps the host running until the tool's process pid has ended, even if Assize ends first.
func (h *Host) Follow(pid int) {
	_ = json.NewEncoder(h.control).Encode(pid) // if the host has gone, Close reports that
}

// Confirm makes the reads that a minimal refresh has postponed, except for the objects whose keys are in
// unneeded. The tool must have ended.
func (h *Host) Confirm(ctx context.Context, unneeded []string) (c Confirmation, err error) {
	defer context.AfterFunc(ctx, func() { h.control.Close() })()
	if err = json.NewEncoder(h.control).Encode(unneeded); err == nil {
		err = h.replies.Decode(&c)
	}
	if err != nil {
		return c, fmt.Errorf("the provider host did not reply: %w", err)
	}
	return c, nil
}

// Close ends the host and its providers, after the tool has ended. kill also ends the
// providers' children, as killing the tool's process group would.
func (h *Host) Close(kill bool) (r Report) {
	h.control.Close()
	timeout := time.AfterFunc(3*shutdownGrace, func() { killGroup(h.cmd.Process.Pid) })
	if h.replies.Decode(&r) != nil {
		r, kill = Report{Failed: true, Output: "\nError: The provider host ended unexpectedly\n\nSet ASSIZE_PROVIDER_HOST=off to run without it.\n"}, true
	}
	timeout.Stop()
	if kill {
		killGroup(h.cmd.Process.Pid)
	}
	_ = h.cmd.Wait()
	// Remove the local-exec plugin and the sockets, which a provider host that was killed leaves behind.
	unlinkProvisioner(h.dataDir)
	_ = os.RemoveAll(h.socketDir)
	for _, e := range h.Endpoints {
		_, _ = os.Remove(e.Socket), os.Remove(filepath.Dir(e.Socket))
	}
	return r
}
