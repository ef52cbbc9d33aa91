//go:build linux || darwin

package providerhost

import (
	"bytes"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/dirhash"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/assize-iac/assize/internal/tofu/providerhost/providerhosttest"
	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

func TestMain(m *testing.M) {
	providerhosttest.ServeIfRequested()
	if IsRequested() {
		os.Exit(Main())
	}
	os.Exit(m.Run())
}

const probeAddress = "example.test/test/probe"

// A fixture is an installed probe provider and an empty cache.
type fixture struct {
	*testing.T
	dir     string
	lock    Lock
	request Request
}

func newFixture(t *testing.T) *fixture {
	f := &fixture{T: t, dir: t.TempDir(), request: Request{Cache: Cache(t.TempDir())}}
	dir := t.TempDir()
	f.check(providerhosttest.Install(dir))
	hash, err := dirhash.HashDir(dir, "", dirhash.Hash1)
	f.check(err)
	f.lock = Lock{Address: probeAddress, Version: "1.0.0", Hashes: []string{"zh:00", hash}}
	pkg, err := f.request.Cache.Verify(t.Context(), f.lock, dir)
	f.check(err)
	f.request.Packages = []Package{pkg}
	return f
}

func (f *fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// startHost starts a host, and forgets the calls of earlier ones.
func (f *fixture) startHost(env ...string) *Host {
	f.Helper()
	f.check(os.RemoveAll(filepath.Join(f.dir, "calls")))
	h, err := Start(f.Context(), f.request, f.dir, append(env, "PROBE_DIR=."))
	f.check(err)
	f.Cleanup(func() { h.Close(false) })
	return h
}

func (f *fixture) dialHost(h *Host) *grpc.ClientConn {
	conn, err := grpc.NewClient("unix:"+h.Endpoints[probeAddress].Socket, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithDefaultCallOptions(providerrpc.Encoded(), grpc.MaxCallRecvMsgSize(64<<20)))
	f.check(err)
	f.Cleanup(func() { conn.Close() })
	return conn
}

func (f *fixture) callMethod(conn *grpc.ClientConn, method string) (response []byte, err error) {
	err = conn.Invoke(f.Context(), method, new([]byte), &response)
	return response, err
}

func (f *fixture) mustCall(conn *grpc.ClientConn, method string) []byte {
	f.Helper()
	response, err := f.callMethod(conn, method)
	f.check(err)
	return response
}

// callHistory returns the calls of each provider process, in the order of their starts.
func (f *fixture) callHistory() (histories []string, pids []int) {
	for _, c := range providerhosttest.Calls(f.dir) {
		if i := slices.Index(pids, c.PID); i >= 0 {
			histories[i] += " " + c.Method
		} else {
			pids, histories = append(pids, c.PID), append(histories, c.Method)
		}
	}
	return histories, pids
}

func (f *fixture) wantHistory(want ...string) {
	f.Helper()
	if got, _ := f.callHistory(); !slices.Equal(got, want) {
		f.Errorf("the providers got %q, want %q", got, want)
	}
}

func (f *fixture) awaitNoProvider() {
	f.Helper()
	_, pids := f.callHistory()
	for deadline := time.Now().Add(time.Minute); slices.ContainsFunc(pids, providerhosttest.Running); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			f.Fatalf("one of the providers %v still runs", pids)
		}
	}
}

func TestSchemaCache(t *testing.T) {
	f, v6 := newFixture(t), methodsOf(6)
	const fetch = "start GetProviderSchema GetResourceIdentitySchemas"
	schema := func(env ...string) []byte {
		h := f.startHost(env...)
		defer h.Close(false)
		return f.mustCall(f.dialHost(h), v6.schema)
	}
	complete := schema()
	f.wantHistory(fetch)
	if !bytes.Equal(schema("TF_VAR_x=1"), complete) {
		t.Error("the cached schema differs")
	}
	f.wantHistory()

	if bytes.Equal(schema("PROBE_SITE=x"), complete) {
		t.Error("the schema of another environment was served")
	}

	entries, _ := filepath.Glob(f.request.Cache.entryPath("schema-*"))
	for _, entry := range entries {
		data, err := os.ReadFile(entry)
		f.check(err)
		f.check(os.WriteFile(entry, bytes.ReplaceAll(data, []byte("probe_thing"), []byte("probe_think")), 0o600))
	}
	if !bytes.Equal(schema(), complete) {
		t.Error("a damaged schema was served")
	}
	f.wantHistory(fetch)

	f.request.Types = &TypeSources{Names: []string{"probe_other"}}
	if got := string(schema()); strings.Contains(got, "probe_thing") || !strings.Contains(got, "probe_other") || !strings.Contains(got, "site") {
		t.Errorf("the reduced schema is %q", got)
	}
	f.wantHistory()
}

func TestValidationIsNotRepeated(t *testing.T) {
	f, m := newFixture(t), methodsOf(6)
	f.startHost("PROBE_PROTOCOL=6").Close(false) // fills the cache
	h := f.startHost("PROBE_PROTOCOL=6")
	first, second := f.dialHost(h), f.dialHost(h)
	f.mustCall(first, m.validate)
	f.mustCall(second, m.validate)
	other := []byte("another configuration")
	if err := second.Invoke(t.Context(), m.validate, &other, new([]byte), providerrpc.Encoded()); err != nil {
		t.Fatal(err)
	}
	f.mustCall(second, m.configure)
	f.wantHistory("start ValidateProviderConfig ValidateProviderConfig ConfigureProvider")
}

func TestProcessPerConfiguration(t *testing.T) {
	for _, protocol := range []int{5, 6} {
		f, m := newFixture(t), methodsOf(protocol)
		env := "PROBE_PROTOCOL=" + strconv.Itoa(protocol)
		f.startHost(env).Close(false) // fills the cache
		h := f.startHost(env)
		if got := h.Endpoints[probeAddress].Protocol; got != protocol {
			t.Fatalf("protocol %d is announced as %d", protocol, got)
		}
		first, second := f.dialHost(h), f.dialHost(h)
		f.mustCall(first, m.stop) // starts nothing
		f.mustCall(second, m.validate)
		f.mustCall(first, m.configure)
		f.mustCall(second, m.configure)
		f.mustCall(first, "/tfplugin.Provider/ReadResource")
		f.mustCall(second, m.stop)
		validate, configure := filepath.Base(m.validate), filepath.Base(m.configure)
		f.wantHistory("start "+validate+" "+configure+" ReadResource", "start "+validate+" "+configure+" "+filepath.Base(m.stop))
		dir := filepath.Dir(h.Endpoints[probeAddress].Socket)
		if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
			t.Errorf("the socket's directory is %v, %v", info, err)
		}
		if r := h.Close(false); r.Failed || r.Output != "" {
			t.Errorf("got the report %+v", r)
		}
		if _, pids := f.callHistory(); slices.ContainsFunc(pids, providerhosttest.Running) {
			t.Error("a provider outlives the host")
		}
		if _, err := os.Stat(dir); err == nil {
			t.Error("the socket's directory is left")
		}
	}
}

func TestSecondPassEndsTheFirstProcess(t *testing.T) {
	f, m := newFixture(t), methodsOf(6)
	f.request.TwoPasses = true
	f.startHost().Close(false) // fills the cache
	h := f.startHost()
	const read = "/tfplugin6.Provider/ReadResource"
	first, second, third := f.dialHost(h), f.dialHost(h), f.dialHost(h)
	f.mustCall(first, m.configure)
	f.mustCall(first, read)
	f.mustCall(second, m.configure)
	f.mustCall(second, "/tfplugin6.Provider/OpenEphemeralResource")
	if _, pids := f.callHistory(); providerhosttest.Running(pids[0]) || !providerhosttest.Running(pids[1]) {
		t.Error("the second process should have replaced the first")
	}

	// An alias that is still in use is restarted once, and an ephemeral resource keeps its process.
	f.mustCall(first, read)
	f.mustCall(third, m.configure)
	f.mustCall(first, read)
	f.mustCall(second, read)
	f.wantHistory("start ConfigureProvider ReadResource", "start ConfigureProvider OpenEphemeralResource ReadResource",
		"start ConfigureProvider ReadResource ReadResource", "start ConfigureProvider")
}

func TestPackageMustBeExecutable(t *testing.T) {
	f := newFixture(t)
	pkg := f.request.Packages[0]
	program, err := os.ReadFile(pkg.Executable)
	f.check(err)
	f.check(errors.Join(os.Remove(pkg.Executable), os.WriteFile(pkg.Executable, program, 0o644)))
	if _, err := f.request.Cache.Verify(t.Context(), f.lock, pkg.Dir); !errors.Is(err, os.ErrPermission) {
		t.Errorf("got %v, want a permission error", err)
	}
}

func TestLegacyProvider(t *testing.T) {
	f, v6 := newFixture(t), methodsOf(6)
	f.startHost("PROBE_LEGACY=1").Close(false)
	conn := f.dialHost(f.startHost("PROBE_LEGACY=1"))
	if _, err := f.callMethod(conn, v6.identities); status.Code(err) != codes.Unimplemented {
		t.Errorf("identity schemas: %v", err)
	}
	f.mustCall(conn, v6.configure)
	f.wantHistory("start GetProviderSchema ConfigureProvider")
}

func TestStreamsAndErrors(t *testing.T) {
	f := newFixture(t)
	conn := f.dialHost(f.startHost())
	stream, err := conn.NewStream(t.Context(), &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, "/tfplugin6.Provider/InvokeAction")
	f.check(err)
	for _, sent := range [][]byte{[]byte("not protobuf"), {}, bytes.Repeat([]byte{0xff}, 5<<20)} {
		var got []byte
		f.check(errors.Join(stream.SendMsg(&sent), stream.RecvMsg(&got)))
		if !bytes.Equal(got, sent) {
			t.Errorf("a message of %d bytes came back changed", len(sent))
		}
	}
	f.check(stream.CloseSend())
	if err := stream.RecvMsg(new([]byte)); !errors.Is(err, io.EOF) {
		t.Errorf("the stream ended with %v", err)
	}
	if _, err := f.callMethod(conn, "/tfplugin6.Provider/ListResource"); status.Code(err) != codes.PermissionDenied || status.Convert(err).Message() != "probe refuses" {
		t.Errorf("got %v, want the provider's status", err)
	}
}

func TestCrash(t *testing.T) {
	f := newFixture(t)
	h := f.startHost("PROBE_CRASH=ReadResource")
	if _, err := f.callMethod(f.dialHost(h), "/tfplugin6.Provider/ReadResource"); status.Code(err) != codes.Unavailable {
		t.Errorf("got %v, want Unavailable", err)
	}
	if r := h.Close(false); !strings.Contains(r.Output, "panic: probe crash in ReadResource") || !strings.Contains(r.Output, "terraform-provider-probe plugin crashed") {
		t.Errorf("got the report %+v", r)
	}
	if _, err := Start(t.Context(), f.request, f.dir, []string{"PROBE_CRASH=GetProviderSchema"}); err == nil {
		t.Error("a host started without a schema")
	}
}

func TestKilledHost(t *testing.T) {
	f := newFixture(t)
	h := f.startHost("TMPDIR=" + shortTempDir(t)) // for the socket of the killed provider
	f.check(h.cmd.Process.Kill())
	f.awaitNoProvider()
	if r := h.Close(false); !r.Failed {
		t.Errorf("got the report %+v", r)
	}
}

func shortTempDir(t *testing.T) string {
	dir, err := os.MkdirTemp("", "h")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// TestHostOutlivesAssize closes the pipe, as the death of this process would.
func TestHostOutlivesAssize(t *testing.T) {
	f := newFixture(t)
	h, tool := f.startHost(), exec.Command("sleep", "600")
	f.check(tool.Start())
	defer tool.Wait() // until then it is a zombie
	conn := f.dialHost(h)
	f.mustCall(conn, methodsOf(6).schema) // connects while the host still admits this process
	h.Follow(tool.Process.Pid)
	h.control.Close()
	_, err := f.callMethod(conn, methodsOf(6).configure)
	f.check(errors.Join(err, tool.Process.Kill()))
	f.awaitNoProvider()
}

func TestRefusesOtherProcessesThanTheTool(t *testing.T) {
	f := newFixture(t)
	f.request.Minimal = &MinimalRefresh{}
	h, tool := f.startHost(), exec.Command("true")
	f.check(tool.Run())
	h.Follow(tool.Process.Pid)
	_, err := h.Confirm(t.Context(), []string{}) // the reply shows that the host has read the PID
	f.check(err)
	if _, err := f.callMethod(f.dialHost(h), methodsOf(6).schema); err == nil {
		t.Error("the host served this process")
	}
}

func TestChangedPackage(t *testing.T) {
	f := newFixture(t)
	cache, pkg := f.request.Cache, f.request.Packages[0]
	cache.writeEntry(pkg.Stamp, []byte(pkg.Hash)) // as if the package were older
	f.startHost().Close(false)
	h := f.startHost()

	// Change the content but neither the size nor the modification time.
	info, err := os.Stat(pkg.Executable)
	f.check(err)
	script, err := os.ReadFile(pkg.Executable)
	f.check(err)
	for now := pkg.Stamp; now == pkg.Stamp; { // the clock may not have ticked yet
		f.check(os.WriteFile(pkg.Executable, append(script[:len(script)-1], ' '), 0o755))
		f.check(os.Chtimes(pkg.Executable, time.Time{}, info.ModTime()))
		s, err := stampOf(pkg.Dir)
		f.check(err)
		now = s.digest
	}
	if _, err := cache.Verify(t.Context(), f.lock, pkg.Dir); err == nil || !strings.Contains(err.Error(), "matches no h1 checksum") {
		t.Errorf("Verify returned %v", err)
	}
	if _, err := f.callMethod(f.dialHost(h), methodsOf(6).configure); err == nil || !strings.Contains(err.Error(), "changed after it was verified") {
		t.Errorf("a running host returned %v", err)
	}
	f.wantHistory()
	if r := h.Close(false); !r.Failed {
		t.Errorf("got the report %+v", r)
	}
}

func TestProcessEndsWithConnection(t *testing.T) {
	f := newFixture(t)
	conn := f.dialHost(f.startHost())
	// The open stream keeps the tool's client from closing an idle connection.
	broker, err := conn.NewStream(f.Context(), &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, brokerMethod)
	f.check(err)
	f.mustCall(conn, methodsOf(6).configure)
	f.check(conn.Close())
	if err := broker.RecvMsg(new([]byte)); status.Code(err) == codes.Unimplemented || errors.Is(err, io.EOF) {
		t.Errorf("the host ended the broker's stream: %v", err)
	}
	f.awaitNoProvider()
}

// The test is the tool here.
func TestWrappedToolElsewhereIsRefused(t *testing.T) {
	f := newFixture(t)
	f.request.Wrapped = true
	h := f.startHost()
	if _, err := f.callMethod(f.dialHost(h), methodsOf(6).configure); err == nil || h.Close(false).Refusal == "" {
		t.Error("a tool in another directory was served")
	}
	f.wantHistory("start")
}
