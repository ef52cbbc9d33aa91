package providerhost

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// A wrappedTool is a tool behind a shim or a script, which may give the tool other credentials. The host starts its
// providers only when the tool connects, with the environment of the process at the other end of the socket.
type wrappedTool struct {
	mu      sync.Mutex
	environ []string
	err     error // once set, the host refuses every call, so that the command is repeated without the host
}

// selectingVariables are the environment variables on which Assize based its decision to host the providers. A
// wrapper must not change them.
var selectingVariables = []string{"TF_DATA_DIR", "TF_CLI_CONFIG_FILE", "TERRAFORM_CONFIG", "HOME", "XDG_CONFIG_HOME", "TF_LOG", "TF_LOG_PROVIDER", "TF_TEMP_LOG_PATH"}

// inspectPeer reads and checks the environment of the tool's process. It is called for each connection, before
// the connection's first call.
func (w *wrappedTool) inspectPeer(conn *net.UnixConn) {
	environ, err := inspectSocket(conn, peerEnviron)
	for _, name := range selectingVariables {
		if err == nil && lookupVariable(environ, name) != os.Getenv(name) {
			err = fmt.Errorf("the tool's wrapper changes %s; give Assize the same value", name)
		}
	}
	// Drop TF_REATTACH_PROVIDERS. If a provider runs a program that starts another tofu or terraform, that tool
	// must not use this host.
	environ = slices.DeleteFunc(environ, func(entry string) bool { return entry == "" || strings.HasPrefix(entry, providerrpc.Variable+"=") })

	w.mu.Lock()
	defer w.mu.Unlock()
	if err == nil && w.environ != nil && !slices.Equal(withoutShellState(w.environ), withoutShellState(environ)) {
		err = errors.New("the tool's wrapper runs it with several environments; set provider_host to off")
	}
	w.environ, w.err = environ, cmp.Or(w.err, err)
}

// withoutShellState sorts an environment, and drops the variables that differ depending on whether a shell
// starts the tool as a child or with exec.
func withoutShellState(environ []string) []string {
	return slices.DeleteFunc(slices.Sorted(slices.Values(environ)), func(entry string) bool {
		return strings.HasPrefix(entry, "_=") || strings.HasPrefix(entry, "SHLVL=")
	})
}

// currentEnviron returns the wrapped tool's environment. For a nil w it returns nil, because an unwrapped tool
// has this process's environment.
func (w *wrappedTool) currentEnviron() ([]string, error) {
	if w == nil {
		return nil, nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.environ, w.err
}

// inspectSocket returns the result of read for the file descriptor of a connection.
func inspectSocket[T any](conn *net.UnixConn, read func(fd int) (T, error)) (result T, err error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return result, err
	}
	var errRead error
	err = raw.Control(func(fd uintptr) { result, errRead = read(int(fd)) })
	return result, cmp.Or(err, errRead)
}

func lookupVariable(environ []string, name string) string {
	for _, entry := range environ {
		if value, found := strings.CutPrefix(entry, name+"="); found {
			return value
		}
	}
	return ""
}

// protocolOf returns the protocol version of a provider package, which the tool must be told before it starts.
// It learns the version from the plugin handshake, which calls no method of the provider.
func (c Cache) protocolOf(ctx context.Context, pkg Package) (int, error) {
	key := cacheKey("protocol", pkg.Address, pkg.Hash)
	if protocol, err := strconv.Atoi(string(c.readEntry(key))); err == nil {
		return protocol, nil
	}

	p := (&pool{ctx: ctx, pkg: pkg}).takeProcess()
	defer p.stop()
	if err := p.waitReady(ctx); err != nil {
		return 0, err
	}
	c.writeEntry(key, []byte(strconv.Itoa(p.protocol)))
	return p.protocol, nil
}

// parseProcessArguments returns the environment in a value of macOS's kern.procargs2: the number of arguments,
// the program's path, padding, the arguments, and the environment up to an empty string.
func parseProcessArguments(data []byte) ([]string, error) {
	invalid := errors.New("the tool's environment cannot be read")
	if len(data) < 4 {
		return nil, invalid
	}
	count := int(binary.LittleEndian.Uint32(data))
	_, rest, _ := strings.Cut(string(data[4:]), "\x00")
	words := strings.Split(strings.TrimLeft(rest, "\x00")+"\x00", "\x00")
	if count >= len(words) {
		return nil, invalid
	}

	if slices.ContainsFunc(words[:count], func(argument string) bool { return strings.HasPrefix(argument, "-chdir=") }) {
		return nil, errElsewhere
	}
	environ := words[count:][:slices.Index(words[count:], "")]
	// The tool's environment must have TF_REATTACH_PROVIDERS. It seems to be missing if macOS hides the environment, as
	// it does for a restricted program.
	if lookupVariable(environ, providerrpc.Variable) == "" {
		return nil, invalid
	}
	return environ, nil
}

var errElsewhere = errors.New("the tool's wrapper runs it in another directory, in a container or as another user")
