package providerhost

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

const (
	// shutdownGrace bounds the wait for providers to exit.
	shutdownGrace = 5 * time.Second
	// followTick is how often the host checks whether the tool is still running, once Assize has gone.
	followTick = 50 * time.Millisecond
)

// Main runs the process that [IsRequested] has recognised, and returns its exit code.
func Main() int {
	if isProvisioner() {
		serveProvisioner()
		return 0
	}
	return serveHost()
}

func serveHost() int {
	// Only the tool decides when providers stop, so catch and drop these signals. Ignoring the signals instead would
	// make the providers ignore them too.
	signal.Notify(make(chan os.Signal, 1), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGPIPE)
	requests, replies := json.NewDecoder(controlFile()), json.NewEncoder(os.Stdout)
	var request Request
	if requests.Decode(&request) != nil {
		return 1
	}
	defer startWatchdog()()
	defer os.RemoveAll(request.SocketDir)
	defer unlinkProvisioner(request.DataDir)
	defer holdProvisioner(request.DataDir)()
	if err := linkProvisioner(request.DataDir); err != nil {
		_ = replies.Encode(greeting{Error: "its local-exec plugin cannot be installed: " + err.Error()})
		return 1
	}

	shared := &service{Request: request, usedTypes: sync.OnceValue(request.Types.readWords), reads: newPostponedReads(request.Minimal)}
	if request.Wrapped {
		shared.tool = &wrappedTool{}
	}
	ctx, cancel := context.WithCancel(context.Background())
	confirmations := make(chan []string, 1)
	go func() {
		defer close(confirmations)
		defer cancel()
		shared.waitForTool(requests, confirmations)
	}()

	proxies, g := startProxies(ctx, shared)
	// From here on the host only forwards messages, and more threads would spend their time waking each other.
	runtime.GOMAXPROCS(1)
	_ = replies.Encode(g) // Ignore the error: this write fails if the parent Assize process has exited, and ctx then ends too.
	for unneeded := range confirmations {
		_ = replies.Encode(shared.reads.confirm(ctx, unneeded))
	}

	r := closeProxies(proxies)
	r.Postponed = len(shared.reads.list())
	if _, err := shared.tool.currentEnviron(); err != nil {
		r.Refusal = err.Error()
	}
	_ = replies.Encode(r)
	return 0
}

// A service holds the request and the state that all provider proxies of one provider host share.
type service struct {
	Request
	usedTypes func() map[string]bool
	reads     *postponedReads // nil unless the request asks for a minimal refresh
	tool      *wrappedTool    // nil unless the tool runs behind a wrapper
	toolPID   atomic.Int64    // 0 until Assize has started the tool
}

// refuseStranger closes a connection from any process but the tool. Another program that the tool starts, such as
// a third-party provisioner, inherits the host's addresses, and must not get this stack's providers.
func (s *service) refuseStranger(conn *net.UnixConn) {
	tool := int(s.toolPID.Load())
	peer, err := inspectSocket(conn, peerPID)
	// Also accept this process as the peer, because under gVisor the peer of every socket seems to be the process that
	// asks.
	if err == nil && tool != 0 && peer != tool && peer != os.Getpid() {
		conn.Close()
	}
}

// startWatchdog starts a shell that kills the host's process group, and so its providers, if the host dies
// before it calls dismiss. If no shell can start, killing the providers is left to [Host.Close].
func startWatchdog() (dismiss func()) {
	cmd := exec.Command("/bin/sh", "-c", `trap "" INT TERM HUP; read -r dismissed || kill -s KILL -- "-$0"`, strconv.Itoa(os.Getpid()))
	cmd.Env = []string{}
	pipe, err := cmd.StdinPipe()
	if err != nil || cmd.Start() != nil {
		return func() {}
	}
	return func() {
		fmt.Fprintln(pipe)
		_ = cmd.Wait()
	}
}

// waitForTool returns when Assize has closed the pipe or died, and the tool has ended.
func (s *service) waitForTool(requests *json.Decoder, confirmations chan<- []string) {
	var pid int
	if requests.Decode(&pid) != nil {
		return
	}
	s.toolPID.Store(int64(pid))
	started := startTime(pid) // the start time tells the tool apart from a later process with the same PID
	for keys := []string(nil); requests.Decode(&keys) == nil; keys = nil {
		confirmations <- keys
	}
	for started != "" && startTime(pid) == started {
		time.Sleep(followTick)
	}
}

func startProxies(ctx context.Context, shared *service) ([]*proxy, greeting) {
	proxies, errs := make([]*proxy, len(shared.Packages)), make([]error, len(shared.Packages))
	var starting sync.WaitGroup
	for i, pkg := range shared.Packages {
		proxies[i] = &proxy{service: shared, pool: &pool{ctx: ctx, pkg: pkg}}
		if takesSocketDir(pkg.Executable) {
			proxies[i].pool.socketDir = shared.SocketDir
		}
		starting.Go(func() { errs[i] = proxies[i].start(ctx) })
	}
	starting.Wait()

	g := greeting{Endpoints: map[string]providerrpc.Endpoint{}}
	for i, p := range proxies {
		address := shared.Packages[i].Address
		if errs[i] != nil {
			g.Error = fmt.Sprintf("%s: %v", address, errs[i])
			continue
		}
		g.Endpoints[address] = providerrpc.Endpoint{Socket: p.server.Socket, Protocol: p.protocol, PID: os.Getpid()}
	}
	return proxies, g
}

func closeProxies(proxies []*proxy) (r Report) {
	var processes []*process
	for _, p := range proxies {
		if p.server != nil {
			_ = p.server.Close()
		}
		if key := p.schemaKey.Load(); key != nil {
			r.Schemas = append(r.Schemas, *key)
		}
		processes = append(processes, p.pool.listProcesses()...)
	}
	var stopping sync.WaitGroup
	for _, p := range processes {
		stopping.Go(p.stop)
	}
	stopped := make(chan struct{})
	go func() {
		stopping.Wait()
		close(stopped)
	}()
	select {
	case <-stopped:
	case <-time.After(shutdownGrace): // stop waiting, since a provider's child may hold the provider's output open
	}
	for _, p := range processes {
		r.Output += p.crash.String()
		r.Failed = r.Failed || p.failed.Load()
	}
	return r
}
