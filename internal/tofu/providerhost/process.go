package providerhost

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// A pool holds the processes of one provider. At most one of them is unconfigured. That process handles the
// calls that precede a provider configuration, until a connection takes it to configure it.
type pool struct {
	ctx         context.Context
	pkg         Package
	environ     []string // the providers' environment; nil for this process's environment
	socketDir   string   // a private directory for the providers' sockets; if "", the connections use TLS
	needsSchema bool     // a new process must get a schema request before any other request

	mu           sync.Mutex
	unconfigured *process
	all          []*process
}

// borrowProcess returns the pool's unconfigured process for one call. The caller must call the process's calls.Done afterwards.
func (p *pool) borrowProcess() *process {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.unconfigured == nil {
		p.unconfigured = p.startProcess()
	}
	p.unconfigured.calls.Add(1)
	return p.unconfigured
}

// takeProcess returns a process that no other connection uses or will use.
func (p *pool) takeProcess() *process {
	p.mu.Lock()
	taken := p.unconfigured
	p.unconfigured = nil
	if taken == nil {
		taken = p.startProcess()
	}
	p.mu.Unlock()
	taken.calls.Wait()
	return taken
}

func (p *pool) hasUnconfigured() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.unconfigured != nil
}

func (p *pool) listProcesses() []*process {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.all)
}

// startProcess starts a process in the background. The caller holds p.mu.
func (p *pool) startProcess() *process {
	started := &process{ready: make(chan struct{})}
	started.crash.name = filepath.Base(p.pkg.Executable)
	p.all = append(p.all, started)
	go func(needsSchema bool) {
		defer close(started.ready)
		started.err = started.connectProvider(p.ctx, p.pkg, p.environ, p.socketDir)
		if started.err == nil && needsSchema {
			_, started.err = started.invokeMethod(p.ctx, methodsOf(started.protocol).schema, nil)
		}
		started.failed.Store(started.err != nil && p.ctx.Err() == nil)
	}(p.needsSchema)
	return started
}

// A process is a running provider plugin, to which the host forwards calls.
type process struct {
	calls  sync.WaitGroup // counts the calls of connections that have borrowed the process
	crash  crashLog
	failed atomic.Bool
	kept   atomic.Bool // the process outlasts its connection, to make postponed reads
	exit   sync.Once

	validated atomic.Pointer[exchange] // the last validation of a configuration

	ready    chan struct{} // closed when the fields below are set
	err      error
	client   *plugin.Client
	conn     *grpc.ClientConn
	protocol int
	socket   string
}

// connectProvider starts the provider with the library that the tools use.
func (p *process) connectProvider(ctx context.Context, pkg Package, environ []string, socketDir string) error {
	if now, err := stampOf(pkg.Dir); err != nil || now.digest != pkg.Stamp {
		return fmt.Errorf("%s changed after it was verified", pkg.Dir)
	}
	// Cancelling ctx kills the provider only while it is starting. A provider that has started is later asked to exit.
	starting, kill := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, kill)()
	cmd := exec.CommandContext(starting, pkg.Executable)
	cmd.Env = providerEnviron(environ, pkg, socketDir)
	plugins := plugin.PluginSet{"provider": encodedPlugin{}}
	p.client = plugin.NewClient(&plugin.ClientConfig{
		HandshakeConfig:  handshakeConfig(),
		VersionedPlugins: map[int]plugin.PluginSet{5: plugins, 6: plugins},
		AllowedProtocols: []plugin.Protocol{plugin.ProtocolGRPC},
		AutoMTLS:         socketDir == "" && os.Getenv("TF_DISABLE_PLUGIN_TLS") == "",
		Cmd:              cmd,
		SkipHostEnv:      true,
		Stderr:           &p.crash,
		Logger:           hclog.New(&hclog.LoggerOptions{Level: hclog.Off, Output: io.Discard}),
	})
	address, err := p.client.Start()
	if err != nil {
		return err
	}
	if address.Network() == "unix" {
		p.socket = address.String()
	}
	if socketDir != "" && filepath.Dir(p.socket) != socketDir {
		return fmt.Errorf("it listens on %s, outside its private directory", address)
	}
	client, err := p.client.Client()
	if err != nil {
		return err
	}
	p.conn, p.protocol = client.(*plugin.GRPCClient).Conn, p.client.NegotiatedVersion()
	return nil
}

// handshakeConfig returns the constants by which a provider recognises a tool. They are not secret.
func handshakeConfig() plugin.HandshakeConfig {
	return plugin.HandshakeConfig{MagicCookieKey: "TF_PLUGIN_MAGIC_COOKIE", MagicCookieValue: "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2"}
}

// waitReady waits until the provider process accepts calls, or has failed to start.
func (p *process) waitReady(ctx context.Context) error {
	select {
	case <-p.ready:
		return p.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (p *process) invokeMethod(ctx context.Context, method string, request []byte) (response []byte, err error) {
	err = p.conn.Invoke(ctx, method, &request, &response, providerrpc.Encoded())
	return response, err
}

// An exchange is a request to a provider together with its response.
type exchange struct{ request, response []byte }

// validateConfiguration has the provider validate a configuration, and reuses the last response if the request is the same.
// Validation is slow, because a provider built with the plugin SDK also checks the schemas of all its resource types each time.
func (p *process) validateConfiguration(ctx context.Context, request []byte) ([]byte, error) {
	if last := p.validated.Load(); last != nil && bytes.Equal(last.request, request) {
		return last.response, nil
	}
	response, err := p.invokeMethod(ctx, methodsOf(p.protocol).validate, request)
	if err == nil {
		p.validated.Store(&exchange{request: request, response: response})
	}
	return response, err
}

// stop asks the provider to exit, and kills it if it does not. Every call of stop waits until the provider has ended.
func (p *process) stop() { p.exit.Do(p.terminate) }

func (p *process) terminate() {
	<-p.ready
	if p.client != nil {
		p.client.Kill()
	}
	if info, err := os.Lstat(p.socket); err == nil && info.Mode()&os.ModeSocket != 0 {
		// Remove the provider's Unix socket, which a provider that crashed leaves behind.
		_ = os.Remove(p.socket)
	}
}

// An encodedPlugin is a go-plugin plugin without a typed client or server. The host sends encoded messages
// directly on the gRPC connection.
type encodedPlugin struct{ plugin.NetRPCUnsupportedPlugin }

func (encodedPlugin) GRPCServer(*plugin.GRPCBroker, *grpc.Server) error { return nil }

func (encodedPlugin) GRPCClient(_ context.Context, _ *plugin.GRPCBroker, conn *grpc.ClientConn) (any, error) {
	return conn, nil
}
