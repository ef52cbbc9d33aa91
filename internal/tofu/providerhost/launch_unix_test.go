//go:build linux || darwin

package providerhost

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestProviderListensInPrivateDirectory(t *testing.T) {
	f := newFixture(t)
	h := f.startHost()
	// A provider of another tool may have started Assize, and passed on that tool's certificate.
	environ := []string{"PROBE_DIR=" + f.dir, "PLUGIN_CLIENT_CERT=inherited"}
	from := &pool{ctx: t.Context(), pkg: f.request.Packages[0], environ: environ, socketDir: h.socketDir}
	_, err := fetchSchema(t.Context(), from)
	f.check(err)

	info, err := os.Stat(h.socketDir)
	f.check(err)
	sockets, err := os.ReadDir(h.socketDir)
	f.check(err)
	if info.Mode().Perm() != 0o700 || len(sockets) != 1 {
		t.Errorf("the directory has the mode %v and the sockets %v", info.Mode(), sockets)
	}
	closeProxies([]*proxy{{pool: from}})
	h.Close(false)
	if _, err := os.Stat(h.socketDir); err == nil {
		t.Error("the directory is left behind")
	}
}

func TestUnknownProviderKeepsTLS(t *testing.T) {
	script := filepath.Join(t.TempDir(), "terraform-provider-script")
	if err := os.WriteFile(script, []byte("#!/bin/sh\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	if takesSocketDir(script) {
		t.Error("a program without build information is trusted to keep its socket private")
	}
}

func TestProviderEnvironKeepsLogLevels(t *testing.T) {
	got := providerEnviron([]string{"TF_LOG_SDK=debug"}, Package{Address: "r.test/a/google-beta"}, "")
	if want := []string{"TF_LOG_SDK=debug", "TF_LOG_PROVIDER_GOOGLE_BETA=off"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestProvisionerOutlastsAnotherHost(t *testing.T) {
	f := newFixture(t)
	f.request.DataDir = t.TempDir()
	f.check(os.Mkdir(filepath.Join(f.request.DataDir, "providers"), 0o755))
	first, second := f.startHost(), f.startHost()

	second.Close(false)
	if _, err := os.Stat(provisionerPath(f.request.DataDir)); err != nil {
		t.Errorf("the first host has lost its plugin: %v", err)
	}
	first.Close(false)
	if _, err := os.Lstat(provisionerPath(f.request.DataDir)); err == nil {
		t.Error("the plugin is left behind")
	}
}
