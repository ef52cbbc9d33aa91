//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/assize-iac/assize/internal/moto"
	"github.com/assize-iac/assize/internal/providerhost/providerhosttest"
)

// hostedSuffix names the variant of the local path that forces the provider host on.
const hostedSuffix = "-hosted"

// localExecNote is expected wherever a configuration has that provisioner.
const localExecNote = "provider host: the configuration has a local-exec provisioner"

// paths returns the paths on which a configuration runs, given the bare tool's results.
func (c *configuration) paths(bare []result) []string {
	paths := slices.Clone(executionPaths)
	if c.HostOnly {
		paths = []string{"local"}
	}
	lockFile := filepath.Join(c.directory(), ".terraform.lock.hcl")
	if slices.ContainsFunc(bare, func(r result) bool { return r.files[lockFile] != "" }) {
		paths = append(paths, "local"+hostedSuffix)
	}
	return paths
}

// hostEnvironment adds the mirror of the providers that are built from source, and points
// AWS clients at a closed loopback port.
func hostEnvironment(t *testing.T, dir string) []string {
	file := filepath.Join(dir, "tofurc")
	config := fmt.Sprintf("provider_installation {\n filesystem_mirror { path = %q }\n filesystem_mirror { path = %q }\n}\n",
		installed(t, "../.bin/e2e/providers")+"/", installed(t, "../.bin/mirror"))
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	return append(moto.Env("http://127.0.0.1:9"), "TF_CLI_CONFIG_FILE="+file)
}

// checkHostUse keeps the host's fallback from hiding its faults.
func checkHostUse(w *checkout, results []result, on bool) {
	for i, s := range w.config.steps() {
		output := results[i].output
		switch {
		case on && s.HostNote != "":
			if !strings.Contains(output, s.HostNote) {
				w.t.Errorf("step %d: the output lacks %q:\n%s", i+1, s.HostNote, output)
			}
		case (!on || s.Fails == "") && strings.Contains(strings.ReplaceAll(output, localExecNote, ""), "provider host"):
			w.t.Errorf("step %d: the output mentions the provider host:\n%s", i+1, output)
		}
	}
	schemas, _ := filepath.Glob(filepath.Join(w.scratch, ".cache", "assize", "provider-host", "schema-*"))
	if used := len(schemas) > 0; used != on {
		w.t.Errorf("the provider host was used: %v, want %v", used, on)
	}
}

// probeCommand controls the provider of package providerhosttest:
//
//	probe install        installs it as example/probe in the mirror $WORK/mirror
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
	case len(args) == 2 && args[0] == "await":
		await(func(calls []providerhosttest.Call) bool {
			return slices.ContainsFunc(calls, func(c providerhosttest.Call) bool { return c.Method == args[1] })
		})
	case slices.Equal(args, []string{"gone"}):
		await(func(calls []providerhosttest.Call) bool {
			return !slices.ContainsFunc(calls, func(c providerhosttest.Call) bool { return providerhosttest.Running(c.PID) })
		})
	default:
		ts.Fatalf("usage: probe install | await METHOD | gone")
	}
}
