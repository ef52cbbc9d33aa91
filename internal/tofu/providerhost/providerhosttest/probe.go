// Package providerhosttest is a provider for tests of the provider host, which the test
// program itself serves. Its resources, probe_thing and probe_other, exist only in the state.
//
// The environment controls it:
//
//	PROBE_DIR       gets the file "calls", with a line "PID METHOD" for the start and each call;
//	                with a file "broken", the provider exits at once
//	PROBE_PROTOCOL  5 or 6 (default); only 6 is complete enough for the tools
//	PROBE_LEGACY    it needs a schema call first, and has no identity schemas
//	PROBE_SITE      makes the provider's argument site optional; so does a file "site" in PROBE_DIR
//	PROBE_KEY       its credential, which it records as the call "key=VALUE" when it is configured
//	PROBE_CRASH     the method in which it panics
//	PROBE_PAUSE     the method that waits until it is stopped, or PROBE_DIR has a file "resume"
//	PROBE_SCRIPT    the method that waits for a script, which records "script" and ends only by a signal
package providerhosttest

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-plugin"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

const argument = "-probe-provider"

// Install writes the provider's package into dir.
func Install(dir string) error {
	program, err := os.Executable()
	script := fmt.Sprintf("#!/bin/sh\nexec '%s' %s\n", program, argument)
	return errors.Join(err, os.MkdirAll(dir, 0o755), os.WriteFile(filepath.Join(dir, "terraform-provider-probe"), []byte(script), 0o755))
}

// ServeIfRequested does not return if this program was started as the provider.
func ServeIfRequested() {
	if len(os.Args) != 2 || os.Args[1] != argument {
		return
	}
	recordCall("start")
	if hasFile("broken") {
		os.Exit(1)
	}
	protocol, _ := strconv.Atoi(cmp.Or(os.Getenv("PROBE_PROTOCOL"), "6"))
	p := &probe{}
	plugin.Serve(&plugin.ServeConfig{
		HandshakeConfig:  plugin.HandshakeConfig{MagicCookieKey: "TF_PLUGIN_MAGIC_COOKIE", MagicCookieValue: "d602bf8f470bc67ca7faa0386276bbdd4330efaf76d1a219cb4d6991ca9872b2"},
		VersionedPlugins: map[int]plugin.PluginSet{protocol: {"provider": p}},
		GRPCServer:       func(options []grpc.ServerOption) *grpc.Server { return providerrpc.NewServer(p.handleCall, options...) },
	})
	os.Exit(0)
}

// A Call is a line of the file "calls".
type Call struct {
	PID    int
	Method string
}

// Calls returns what the providers with this PROBE_DIR have done.
func Calls(dir string) (calls []Call) {
	text, _ := os.ReadFile(filepath.Join(dir, "calls"))
	for line := range strings.Lines(string(text)) {
		var c Call
		if _, err := fmt.Sscan(line, &c.PID, &c.Method); err == nil {
			calls = append(calls, c)
		}
	}
	return calls
}

// Running reports whether a process exists and is not a zombie.
func Running(pid int) bool {
	if runtime.GOOS != "linux" {
		state, err := exec.Command("ps", "-o", "stat=", "-p", strconv.Itoa(pid)).Output()
		return err == nil && !strings.Contains(string(state), "Z")
	}
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return err == nil && !strings.Contains(string(stat), ") Z ")
}

func recordCall(method string) {
	if f, err := os.OpenFile(filepath.Join(os.Getenv("PROBE_DIR"), "calls"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600); err == nil {
		fmt.Fprintln(f, os.Getpid(), method)
		f.Close()
	}
}

func hasFile(name string) bool {
	_, err := os.Stat(filepath.Join(os.Getenv("PROBE_DIR"), name))
	return err == nil
}

type probe struct {
	plugin.NetRPCUnsupportedPlugin
	plugin.GRPCPlugin
	stopped atomic.Bool
}

func (*probe) GRPCServer(*plugin.GRPCBroker, *grpc.Server) error { return nil }

func (p *probe) handleCall(method string, stream grpc.ServerStream) error {
	name := path.Base(method)
	recordCall(name)
	if name == os.Getenv("PROBE_CRASH") {
		panic("probe crash in " + name)
	}
	if name == os.Getenv("PROBE_SCRIPT") {
		_ = exec.Command("sh", "-c", `echo $$ script >>"$PROBE_DIR/calls"; exec sleep 600`).Run()
	}
	for name == os.Getenv("PROBE_PAUSE") && !p.stopped.Load() && !hasFile("resume") {
		time.Sleep(10 * time.Millisecond)
	}
	for { // one response for each request, so that any method can be a stream
		var request []byte
		if err := stream.RecvMsg(&request); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		response, err := p.buildResponse(name, request)
		if err == nil {
			err = stream.SendMsg(&response)
		}
		if err != nil {
			return err
		}
	}
}

func (p *probe) buildResponse(method string, request []byte) ([]byte, error) {
	get := func(message []byte, number protowire.Number) []byte {
		value, _ := providerrpc.Lookup(message, number)
		return value
	}
	switch method {
	case "GetSchema", "GetProviderSchema":
		return encodeSchemas(), nil
	case "GetResourceIdentitySchemas":
		if os.Getenv("PROBE_LEGACY") != "" {
			return nil, status.Error(codes.Unimplemented, method)
		}
	case "ConfigureProvider":
		if key := os.Getenv("PROBE_KEY"); key != "" {
			recordCall("key=" + key + os.Getenv(providerrpc.Variable))
		}
	case "Stop", "StopProvider":
		p.stopped.Store(true)
	case "UpgradeResourceState":
		return encodeField(1, encodeField(2, get(get(request, 3), 1))), nil
	case "ReadResource":
		return encodeField(1, get(request, 2)), nil
	case "PlanResourceChange", "ApplyResourceChange":
		return encodeField(1, get(request, 3)), nil
	case "InvokeAction":
		return request, nil
	case "ListResource":
		return nil, status.Error(codes.PermissionDenied, "probe refuses")
	}
	return nil, nil
}

func encodeField(number protowire.Number, parts ...[]byte) []byte {
	return providerrpc.AppendField(nil, number, slices.Concat(parts...))
}

func encodeTrue(number protowire.Number) []byte {
	return protowire.AppendVarint(protowire.AppendTag(nil, number, protowire.VarintType), 1)
}

func encodeSchemas() []byte {
	const required, optional = 4, 5
	schema := func(attribute string, mode protowire.Number) []byte {
		return encodeField(2, encodeField(2, encodeField(1, []byte(attribute)), encodeField(2, []byte(`"string"`)), encodeTrue(mode)))
	}
	response := encodeField(1, schema("site", required))
	if os.Getenv("PROBE_SITE") != "" || hasFile("site") {
		response = encodeField(1, schema("site", optional))
	}
	for _, name := range []string{"probe_thing", "probe_other"} {
		response = append(response, encodeField(2, encodeField(1, []byte(name)), encodeField(2, schema("name", optional)))...)
	}
	if os.Getenv("PROBE_LEGACY") == "" {
		response = append(response, encodeField(6, encodeTrue(2))...)
	}
	return response
}
