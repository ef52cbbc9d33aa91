//go:build e2e

// Package e2e tests the assize binary with real providers and several versions of OpenTofu and
// Terraform. Run it with make e2e, which installs them.
package e2e

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/assize-iac/assize/internal/support/tooltest"
	"github.com/assize-iac/assize/internal/tofu/providerhost/providerhosttest"
	"github.com/assize-iac/assize/tools/moto"
)

var assize = flag.String("assize", "../.bin/assize", "the binary to test")

type tool struct{ name, version, path string }

func (t tool) String() string { return t.name + "-" + t.version }

var (
	tofu      = tool{"tofu", "1.12", "../.bin/tofu"}
	oldTofu   = tool{"tofu", "1.9", "../.bin/e2e/tofu-1.9"}
	terraform = tool{"terraform", "1.15", "../.bin/e2e/terraform-1.15"}
)

// TestAWS is slow: the tool starts a very large provider. Prefer TestProviders.
// A sampled run uses only Terraform, because the other tests of that provider use OpenTofu.
func TestAWS(t *testing.T) {
	tools := []tool{terraform}
	if !isSampled() {
		tools = append(tools, tofu)
	}
	runScripts(t, "aws", tools...)
}

// TestProviders uses the random, null and local providers.
func TestProviders(t *testing.T) { runScripts(t, "providers", tofu, oldTofu, terraform) }

// TestProviderHost covers what a plan's result does not show: crashes, signals and caches.
func TestProviderHost(t *testing.T) { runScripts(t, "host", tofu, terraform) }

// TestMain lets scripts start this program as a provider.
func TestMain(m *testing.M) {
	providerhosttest.ServeIfRequested()
	if signal.Ignored(os.Interrupt) { // as in a shell's background job; children would inherit that
		signal.Notify(make(chan os.Signal, 1), os.Interrupt)
	}
	os.Exit(m.Run())
}

// runScripts runs each script in testdata/DIR with each tool. Scripts get the tool's name as $TOOL.
func runScripts(t *testing.T, dir string, tools ...tool) {
	t.Parallel()
	for _, tool := range tools {
		t.Run(tool.String(), func(t *testing.T) {
			t.Parallel()
			env := testEnvironment(t, tool)
			if dir != "host" { // the provider host's scripts test packages and their checksums
				env = append(env, "TF_CLI_CONFIG_FILE="+newLauncherMirror(t).Config)
			}
			if dir == "providers" { // the certificates are half the cost of a small plan, and the other scripts keep them
				env = append(env, "TF_DISABLE_PLUGIN_TLS=1")
			}
			testscript.Run(t, testscript.Params{
				Dir:                 filepath.Join("testdata", dir),
				RequireExplicitExec: true,
				RequireUniqueNames:  true,
				Cmds:                map[string]func(*testscript.TestScript, bool, []string){"exits": cmdExits, "moto": motoCommand, "probe": probeCommand},
				Condition: func(name string) (bool, error) {
					if name == "terraform" {
						return tool == terraform, nil
					}
					if name != "old-tofu" {
						return false, fmt.Errorf("unknown condition %q", name)
					}
					return tool == oldTofu, nil
				},
				Setup: func(e *testscript.Env) error {
					home := filepath.Join(e.WorkDir, ".home")
					e.Vars = append(append(e.Vars, env...), "HOME="+home)
					e.Values[motoKey{}] = new(*moto.Server)
					return os.Mkdir(home, 0o700)
				},
			})
		})
	}
}

func testEnvironment(t *testing.T, tool tool) []string {
	bin := t.TempDir()
	for name, path := range map[string]string{"assize": *assize, tool.name: tool.path} {
		if err := os.Symlink(installedPath(t, path), filepath.Join(bin, name)); err != nil {
			t.Fatal(err)
		}
	}
	env := []string{
		"PATH=" + bin + string(os.PathListSeparator) + os.Getenv("PATH"),
		"TOOL=" + tool.name, "ASSIZE_TOOL=" + tool.name, "CHECKPOINT_DISABLE=1", "AWS_EC2_METADATA_DISABLED=true",
		"GOGC=400", // loading the AWS schema is mostly garbage collection
		"TF_CLI_CONFIG_FILE=" + installedPath(t, "../.bin/e2e/providers/tofurc"),
		"EXAMPLES=" + installedPath(t, "../examples"), "MOTO=" + installedPath(t, "../.bin/e2e/moto"),
	}
	version := exec.Command(filepath.Join(bin, tool.name), "version")
	version.Env = env
	if out, err := version.Output(); err != nil || !strings.Contains(string(out), " v"+tool.version+".") {
		t.Fatalf("%s is not version %s: %s, %v", tool.path, tool.version, out, err)
	}
	return env
}

// newLauncherMirror returns a mirror of the prebuilt providers whose packages are quick to hash.
func newLauncherMirror(t *testing.T) tooltest.Mirror {
	return tooltest.NewLauncherMirror(t, installedPath(t, "../.bin/e2e/providers"))
}

func installedPath(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		t.Fatalf("%v; run make e2e", err)
	}
	return path
}

// cmdExits runs a command and requires an exit code: exits 3 exec assize apply
func cmdExits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 3 || args[1] != "exec" {
		ts.Fatalf("usage: exits CODE exec PROGRAM [ARG...]")
	}
	err := ts.Exec(args[2], args[3:]...)
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || strconv.Itoa(exit.ExitCode()) != args[0] {
		ts.Fatalf("got %v, want exit status %s", err, args[0])
	}
}

type motoKey struct{}

// motoCommand controls the script's AWS emulator:
//
//	moto start BUCKET     starts it with an S3 bucket and points AWS clients at it
//	moto SERVICE QUERY    calls it directly and prints the response
func motoCommand(ts *testscript.TestScript, neg bool, args []string) {
	running := ts.Value(motoKey{}).(**moto.Server)
	if neg || len(args) != 2 || (args[0] == "start") != (*running == nil) {
		ts.Fatalf("usage: moto start BUCKET, then moto SERVICE QUERY")
	}
	if args[0] != "start" {
		response, err := (*running).Query(args[0], args[1])
		ts.Check(err)
		fmt.Fprintln(ts.Stdout(), response)
		return
	}
	server, err := moto.Start(ts.Getenv("MOTO"))
	ts.Check(err)
	ts.Defer(server.Stop)
	*running = server
	for _, entry := range server.Env() {
		name, value, _ := strings.Cut(entry, "=")
		ts.Setenv(name, value)
	}
	ts.Check(server.CreateBucket(args[1]))
}
