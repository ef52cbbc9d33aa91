package providerhost

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"os/signal"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// The tools' own local-exec passes TF_REATTACH_PROVIDERS on to its command. A tool in that command would then
// neither install nor start the providers that it locks. Both tools prefer a provisioner plugin in the data
// directory to the built-in provisioner of the same name, so this program serves a local-exec without that fault.

// provisionerName is the file name under which the tools find the plugin. They ignore the part from _x on.
const provisionerName = "terraform-provisioner-local-exec_v0.0.0_xassize"

// orphanTick is how often the plugin checks whether the tool that started it is still running.
const orphanTick = 500 * time.Millisecond

func provisionerPath(dataDir string) string {
	return filepath.Join(dataDir, "plugins", runtime.GOOS+"_"+runtime.GOARCH, provisionerName)
}

// linkProvisioner installs this program as the local-exec provisioner plugin in the tool's data directory. It does
// nothing if dataDir is empty.
func linkProvisioner(dataDir string) error {
	if dataDir == "" {
		return nil
	}
	program, err := os.Executable()
	if err != nil {
		return err
	}
	link := provisionerPath(dataDir)
	if err := os.MkdirAll(filepath.Dir(link), 0o755); err != nil {
		return err
	}
	// Replace a link in one step, because another command may be using it.
	staged := filepath.Join(filepath.Dir(link), ".link-"+rand.Text())
	if err := os.Symlink(program, staged); err != nil {
		return err
	}
	if err := os.Rename(staged, link); err != nil {
		return errors.Join(err, os.Remove(staged))
	}
	// Check that the plugin's link resolves, because OpenTofu and Terraform would silently ignore a dangling link.
	_, err = os.Stat(link)
	return err
}

// openProvisionerLock opens the directory on which each host that needs the plugin holds a shared lock.
func openProvisionerLock(dataDir string) (*os.File, error) {
	return os.Open(filepath.Join(dataDir, "providers"))
}

// holdProvisioner keeps the hosts of other commands from removing the plugin. It does nothing if dataDir is empty or
// cannot be locked.
func holdProvisioner(dataDir string) (release func()) {
	if dataDir == "" {
		return func() {}
	}
	lock, err := openProvisionerLock(dataDir)
	if err != nil {
		return func() {}
	}
	_ = filelock.Lock(lock, filelock.Shared)
	return func() { lock.Close() }
}

// unlinkProvisioner removes the local-exec provisioner plugin from the data directory, unless another host holds it. It
// also removes the plugin's directories unless they have other files.
func unlinkProvisioner(dataDir string) {
	if dataDir == "" {
		return
	}
	if lock, err := openProvisionerLock(dataDir); err == nil {
		defer lock.Close()
		if errors.Is(filelock.TryLock(lock, filelock.Exclusive), filelock.ErrLocked) {
			return
		}
	}
	link := provisionerPath(dataDir)
	platform := filepath.Dir(link)
	_ = os.Remove(link)
	_ = syscall.Rmdir(platform) // use Rmdir, because os.Remove would also remove a user's symbolic link to a directory
	_ = syscall.Rmdir(filepath.Dir(platform))
}

// serveProvisioner runs the plugin until the tool closes it or ends.
func serveProvisioner() {
	// Only the tool decides when local-exec commands stop, so catch and drop these signals. Ignoring the signals
	// instead would make the commands ignore them too.
	signal.Notify(make(chan os.Signal, 1), os.Interrupt, syscall.SIGTERM, syscall.SIGPIPE)
	stopped, stop := context.WithCancel(context.Background())
	defer stop()
	p := provisioner{stopped: stopped, stop: stop, environ: commandEnviron(os.Environ())}
	tool := os.Getppid()

	plugin.Serve(&plugin.ServeConfig{
		HandshakeConfig:  handshakeConfig(),
		VersionedPlugins: map[int]plugin.PluginSet{5: {"provisioner": encodedPlugin{}}},
		Logger:           hclog.New(&hclog.LoggerOptions{Level: hclog.Off, Output: io.Discard}),
		GRPCServer: func(options []grpc.ServerOption) *grpc.Server {
			server := providerrpc.NewServer(p.handleCall, options...)
			go stopWhenOrphaned(server, tool)
			return server
		},
	})
}

func stopWhenOrphaned(server *grpc.Server, parent int) {
	for os.Getppid() == parent {
		time.Sleep(orphanTick)
	}
	server.Stop()
}

// A provisioner serves the calls of the protocol's Provisioner service.
type provisioner struct {
	stopped context.Context // ends when the tool stops all commands
	stop    context.CancelFunc
	environ []string
}

func (p provisioner) handleCall(method string, stream grpc.ServerStream) error {
	var request []byte
	if err := stream.RecvMsg(&request); err != nil {
		return err
	}
	var response []byte
	switch path.Base(method) {
	case "GetSchema":
		response = encodeProvisionerSchema()
	case "ValidateProvisionerConfig":
		// OpenTofu and Terraform disagree on whether an empty local-exec command fails the plan. Return an error that
		// names the plugin, which makes Assize repeat the plan without the provider host, so that the tool decides.
		if _, err := decodeLocalExec(readConfig(request)); errors.Is(err, errEmptyCommand) {
			response = appendError(nil, 1, "The local-exec plugin got an empty command", "")
		}
	case "ProvisionResource":
		return p.provisionResource(readConfig(request), stream)
	case "Stop":
		p.stop()
	default:
		return status.Error(codes.Unimplemented, method)
	}
	return stream.SendMsg(&response)
}

// provisionResource streams a command's output, followed by any error in the words of the tools.
func (p provisioner) provisionResource(config []byte, stream grpc.ServerStream) error {
	const output, diagnostics = 1, 2
	command, err := decodeLocalExec(config)
	if err != nil {
		return stream.SendMsg(new(appendError(nil, diagnostics, "Invalid local-exec provisioner command", err.Error())))
	}
	err = command.run(p.stopped, p.environ, func(line string) {
		// Ignore a failure to send the output, so that the provisioner's command goes on even if the tool has ended.
		_ = stream.SendMsg(new(appendText(nil, output, line)))
	})
	if err != nil {
		return stream.SendMsg(new(appendError(nil, diagnostics, "local-exec provisioner error", err.Error())))
	}
	return nil
}

// readConfig returns the MessagePack of the configuration in a request.
func readConfig(request []byte) []byte {
	value, _ := providerrpc.Lookup(request, 1)
	encoded, _ := providerrpc.Lookup(value, 1)
	return encoded
}

func encodeProvisionerSchema() []byte {
	const required, optional, writeOnly = 4, 5, 10
	var block []byte
	for name, kind := range localExecType().AttributeTypes() {
		// Ignore the error: encoding fails only for cty's capsule types, which this schema does not use.
		encodedType, _ := kind.MarshalJSON()
		attribute := providerrpc.AppendField(appendText(nil, 1, name), 2, encodedType)
		if name == "command" {
			attribute = appendOne(attribute, required)
		} else {
			attribute = appendOne(attribute, optional)
		}
		// OpenTofu passes ephemeral values to a plugin only in write-only attributes.
		block = providerrpc.AppendField(block, 2, appendOne(attribute, writeOnly))
	}
	return providerrpc.AppendField(nil, 1, providerrpc.AppendField(nil, 2, block))
}

// appendError appends a diagnostic whose severity is error.
func appendError(message []byte, number protowire.Number, summary, detail string) []byte {
	diagnostic := appendOne(nil, 1)
	diagnostic = appendText(diagnostic, 2, summary)
	diagnostic = appendText(diagnostic, 3, detail)
	return providerrpc.AppendField(message, number, diagnostic)
}

// appendText appends a string field. The tool would reject the whole message for one byte that is not UTF-8.
func appendText(message []byte, number protowire.Number, text string) []byte {
	return providerrpc.AppendField(message, number, []byte(strings.ToValidUTF8(text, "\uFFFD")))
}

// appendOne appends a Boolean field that is true, or an enumeration with the value 1.
func appendOne(message []byte, number protowire.Number) []byte {
	return protowire.AppendVarint(protowire.AppendTag(message, number, protowire.VarintType), 1)
}
