package preview

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/assize-iac/assize/internal/tofu/providerrpc"
)

// TestRespond includes requests that no tool sends.
func TestRespond(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		method, request string
		code            codes.Code
		want            string
	}{
		{"/tfplugin6.Provider/ReadDataSource", "\x12\x03abc", codes.OK, "\x0a\x03abc"},
		{"/tfplugin6.Provider/ReadDataSource", "", codes.InvalidArgument, ""},
		{"/tfplugin6.Provider/ReadDataSource", "\x12\x05abc", codes.InvalidArgument, ""},
		{"/tfplugin6.Provider/ApplyResourceChange", "", codes.Unimplemented, ""},
		{"/plugin.GRPCController/Shutdown", "", codes.Unimplemented, ""},
		{"/tfplugin6.Provider/StopProvider", "", codes.OK, ""},
	} {
		got, err := buildResponse(c.method, []byte(c.request))
		if status.Code(err) != c.code || string(got) != c.want {
			t.Errorf("%s %q: got %q and %v, want %q and %v", c.method, c.request, got, err, c.want, c.code)
		}
	}
}

// FuzzReadDataSource reads requests that no tool sends.
func FuzzReadDataSource(f *testing.F) {
	f.Add(providerrpc.AppendField(providerrpc.AppendField(nil, 1, []byte("terraform_remote_state")), 2, []byte("config")))
	f.Add(protowire.AppendTag(nil, 2, protowire.StartGroupType))
	f.Add([]byte{0xff})
	f.Fuzz(func(t *testing.T, request []byte) {
		response, err := readDataSource(request)
		if err == nil && !bytes.Contains(request, response[1:]) {
			t.Errorf("%x becomes %x", request, response)
		}
	})
}

// TestEnviron checks that the user's own reattached providers are kept.
func TestEnviron(t *testing.T) {
	t.Parallel()
	p, err := Serve()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Dir(p.server.Socket)
	if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != 0o700 {
		t.Errorf("the socket is in %v, %v", info, err)
	}
	entry, err := p.Environ("terraform", func(string) string { return `{"registry.terraform.io/x/y":{"Pid":7}}` })
	var got map[string]map[string]any
	if text, ok := strings.CutPrefix(entry, "TF_REATTACH_PROVIDERS="); err != nil || !ok || json.Unmarshal([]byte(text), &got) != nil {
		t.Fatalf("%s, %v", entry, err)
	}
	if len(got) != 2 || got["registry.terraform.io/x/y"]["Pid"] != 7.0 || got["registry.terraform.io/assize/preview"]["Protocol"] != "grpc" {
		t.Errorf("%v", got)
	}
	if _, err := p.Environ("tofu", func(string) string { return "[]" }); err == nil {
		t.Error("a list of providers was accepted")
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("%s is left: %v", dir, err)
	}
}
