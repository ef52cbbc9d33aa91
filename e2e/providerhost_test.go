//go:build e2e

package e2e

import (
	"archive/zip"
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/assize-iac/assize/internal/tofu/providerhost/providerhosttest"
	"github.com/assize-iac/assize/tools/moto"
)

// hostedSuffix names the variant of a path that forces the provider host on.
const hostedSuffix = "-hosted"

const hostVariable = "ASSIZE_PROVIDER_HOST"

// executionPaths returns the paths on which a configuration runs, given the bare tool's results.
func (c *configuration) executionPaths(bare []result) []string {
	if c.Large {
		return []string{"local", "local" + hostedSuffix, "remote" + hostedSuffix}
	}
	paths, lockFile := slices.Clone(executionPaths), filepath.Join(c.directory(), ".terraform.lock.hcl")
	if c.sampled { // the sample's other configurations cover the server without the host
		paths = []string{"local"}
	}
	if slices.ContainsFunc(bare, func(r result) bool { return r.files[lockFile] != "" }) {
		for _, path := range executionPaths {
			paths = append(paths, path+hostedSuffix)
		}
	}
	return paths
}

func (w *checkout) hostMode() string {
	if w.hosted {
		return "on"
	}
	return "off"
}

// uniqueName tells the two variants of a path apart on the server.
func (w *checkout) uniqueName() string {
	if w.hosted {
		return w.config.name + hostedSuffix
	}
	return w.config.name
}

func (s serverStack) forceHost() { s.setVariables(nil, map[string]string{hostVariable: s.hostMode()}) }

// mergeMirrors returns a mirror with the prebuilt providers, and forge and time.
func (s *differentialServer) mergeMirrors() string {
	merged := filepath.Join(s.dir, "mirror")
	for mirror, patterns := range map[string][]string{"../.bin/e2e/providers": {"*/*"}, "../.bin/mirror": {"example/forge", "hashicorp/time"}} {
		mirror = installedPath(s.t, mirror)
		for _, pattern := range patterns {
			names, _ := fs.Glob(os.DirFS(mirror), "*/"+pattern+"/*/*/*")
			for _, name := range names {
				from, to := filepath.Join(mirror, name), filepath.Join(merged, name)
				s.check(os.MkdirAll(filepath.Dir(to), 0o755))
				if strings.Contains(name, "/aws/") { // too large to copy
					from, _ = filepath.EvalSymlinks(from)
					s.check(os.Symlink(from, to))
				} else {
					s.check(os.WriteFile(to, []byte(s.readFile(from)), 0o755))
				}
			}
		}
	}
	return merged
}

// compareGeneratedConfiguration covers -generate-config-out, which only remote runs accept.
func compareGeneratedConfiguration(t *testing.T, server *differentialServer) {
	t.Parallel()
	c := &configuration{name: "host-generated-configuration"}
	generate := func(w *checkout) (text string, r result) {
		w.writeInStack("main.tf", `
			terraform {
			  required_providers {
			    random = { source = "hashicorp/random" }
			  }
			}
			import {
			  to       = random_integer.port
			  id       = "15,1,100"
			  provider = random
			}`)
		w.queryTool(w.stackPath("."), nil, "init", "-input=false")
		if w.executeProgram(&r, nil, server.tool.path, "plan", "-input=false", "-no-color", "-generate-config-out=generated.tf") != 0 {
			t.Fatal(r.output)
		}
		_, text, _ = strings.Cut(w.readFile(w.stackPath("generated.tf")), "\nresource ") // the client writes its own comments
		return text, r
	}
	want, _ := generate(newCheckout(t, server, c))
	for _, hosted := range []bool{false, true} {
		w := newCheckout(t, server, c)
		w.hosted = hosted
		newRemoteDriver(w)
		got, r := generate(w)
		if strings.TrimSpace(got) != strings.TrimSpace(want) || !strings.Contains(got, "100") {
			t.Errorf("with the host %s, the run generates\n%s\nand the bare tool\n%s", w.hostMode(), got, want)
		}
		checkHostNotes(w, []result{r})
	}
}

// hostEnvironment adds the mirror of the providers that are built from source, and points
// AWS clients at a closed loopback port.
func hostEnvironment(t *testing.T, dir string) []string {
	file := filepath.Join(dir, "tofurc")
	config := fmt.Sprintf("provider_installation {\n filesystem_mirror { path = %q }\n filesystem_mirror { path = %q }\n}\n",
		installedPath(t, "../.bin/e2e/providers")+"/", installedPath(t, "../.bin/mirror"))
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	return append(moto.Env("http://127.0.0.1:9"), "TF_CLI_CONFIG_FILE="+file)
}

// checkHostNotes keeps the host's fallback from hiding its faults.
func checkHostNotes(w *checkout, results []result) {
	for i, s := range w.config.steps() {
		output := results[i].output
		switch {
		case w.hosted && s.HostNote != "":
			if !strings.Contains(output, s.HostNote) {
				w.t.Errorf("step %d: the output lacks %q:\n%s", i+1, s.HostNote, output)
			}
		case (!w.hosted || s.Fails == "") && strings.Contains(output, "provider host"):
			w.t.Errorf("step %d: the output mentions the provider host:\n%s", i+1, output)
		}
	}
}

func checkLocalHostUse(w *checkout) {
	schemas, _ := filepath.Glob(filepath.Join(w.scratch, ".cache", "assize", "provider-host", "schema-*"))
	if used := len(schemas) > 0; used != w.hosted {
		w.t.Errorf("the provider host was used: %v, want %v", used, w.hosted)
	}
}

// probeCommand controls the provider of package providerhosttest:
//
//	probe install        installs it as example/probe in the mirror $WORK/mirror
//	probe pack           replaces those packages with archives, which the tool must unpack
//	probe serve          offers those archives as a network mirror, which logs to $WORK/downloads
//	probe await METHOD   waits until it has been called
//	probe gone           waits until all its processes have ended
func probeCommand(ts *testscript.TestScript, _ bool, args []string) {
	work := ts.Getenv("WORK")
	await := func(done func([]providerhosttest.Call) bool) {
		for deadline := time.Now().Add(patience); !done(providerhosttest.Calls(work)); time.Sleep(20 * time.Millisecond) {
			if time.Now().After(deadline) {
				ts.Fatalf("timed out after the calls %v", providerhosttest.Calls(work))
			}
		}
	}
	switch {
	case slices.Equal(args, []string{"install"}):
		for _, registry := range []string{"registry.opentofu.org", "registry.terraform.io"} {
			ts.Check(providerhosttest.Install(filepath.Join(work, "mirror", registry, "example/probe/1.0.0", runtime.GOOS+"_"+runtime.GOARCH)))
		}
		config := fmt.Sprintf("provider_installation {\n filesystem_mirror { path = %q }\n}\n", filepath.Join(work, "mirror"))
		ts.Check(os.WriteFile(filepath.Join(work, "tofurc"), []byte(config), 0o600))
		ts.Setenv("TF_CLI_CONFIG_FILE", filepath.Join(work, "tofurc"))
		ts.Setenv("PROBE_DIR", work)
	case slices.Equal(args, []string{"pack"}):
		dirs, _ := filepath.Glob(filepath.Join(work, "mirror", "*", "example/probe/1.0.0", "*"))
		for _, dir := range dirs {
			var packed bytes.Buffer
			archive, version := zip.NewWriter(&packed), filepath.Dir(dir)
			ts.Check(errors.Join(archive.AddFS(os.DirFS(dir)), archive.Close(), os.RemoveAll(version)))
			ts.Check(os.WriteFile(filepath.Join(filepath.Dir(version), "terraform-provider-probe_1.0.0_"+filepath.Base(dir)+".zip"), packed.Bytes(), 0o644))
		}
	case slices.Equal(args, []string{"serve"}):
		serveProbe(ts, work)
	case len(args) == 2 && args[0] == "await":
		await(func(calls []providerhosttest.Call) bool {
			return slices.ContainsFunc(calls, func(c providerhosttest.Call) bool { return c.Method == args[1] })
		})
	case slices.Equal(args, []string{"gone"}):
		await(func(calls []providerhosttest.Call) bool {
			return !slices.ContainsFunc(calls, func(c providerhosttest.Call) bool { return providerhosttest.Running(c.PID) })
		})
	default:
		ts.Fatalf("usage: probe install | pack | serve | await METHOD | gone")
	}
}

func serveProbe(ts *testscript.TestScript, work string) {
	platform := runtime.GOOS + "_" + runtime.GOARCH
	archive := "terraform-provider-probe_1.0.0_" + platform + ".zip"
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch filepath.Base(r.URL.Path) {
		case "index.json":
			fmt.Fprint(w, `{"versions":{"1.0.0":{}}}`)
		case "1.0.0.json":
			fmt.Fprintf(w, `{"archives":{%q:{"url":%q}}}`, platform, archive)
		default:
			log, _ := os.ReadFile(filepath.Join(work, "downloads"))
			_ = os.WriteFile(filepath.Join(work, "downloads"), fmt.Appendln(log, r.URL.Path), 0o600)
			http.ServeFile(w, r, filepath.Join(work, "mirror/registry.opentofu.org/example/probe", archive))
		}
	}))
	ts.Defer(server.Close)
	ts.Setenv("SSL_CERT_FILE", filepath.Join(work, "ca.pem"))
	ts.Check(os.WriteFile(filepath.Join(work, "ca.pem"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	ts.Check(os.WriteFile(filepath.Join(work, "tofurc"), fmt.Appendf(nil, "provider_installation {\n network_mirror { url = %q }\n}\n", server.URL+"/"), 0o600))
}
