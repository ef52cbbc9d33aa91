package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/confine"
	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/support/tooltest"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
)

func TestMain(m *testing.M) {
	// Tests that run a command in this process evaluate in children of it. The provider host starts its plugin by another name.
	if len(os.Args) > 1 && os.Args[1] == confine.Argument || providerhost.IsRequested() {
		os.Exit(run(time.Now))
	}
	testscript.Main(m, map[string]func(){
		"assize": func() { os.Exit(run(scriptClock)) },
	})
}

// assizePath returns the program under test, which TestMain puts first in PATH.
func assizePath(t *testing.T) string {
	t.Helper()
	path, err := exec.LookPath("assize")
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// scriptClock returns the real clock, or a fixed one if the script sets NOW.
func scriptClock() time.Time {
	text := os.Getenv("NOW")
	if text == "" {
		return time.Now()
	}
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		panic(err)
	}
	return at
}

// toolFreeScripts match the scripts that run without the integration tag.
var toolFreeScripts = []string{
	"affected*", "artifact_verify", "audit", "config", "estate_scan", "graph", "graph_states", "graph_variables", "graph_workspaces", "help", "init_overlooked", "manual",
	"policy_check", "policy_input", "policy_plan_folder", "policy_usage", "select_directory", "stacks_left_out", "stacks_without_state",
}

func isToolFree(script string) bool {
	return slices.ContainsFunc(toolFreeScripts, func(pattern string) bool {
		matched, _ := filepath.Match(pattern, script)
		return matched
	})
}

// basicScripts show each command working with the real tools. All other scripts that need a tool are scenarios.
var basicScripts = []string{
	"apply", "apply_failed", "checks", "ci_pipeline", "cost", "diff", "doctor", "drift", "exceptions", "exec_output", "hook_env", "init",
	"plan_saved", "plan_violation", "policy_bundle", "policy_compile", "policy_replay", "policy_test", "rollout_deferred", "secrets",
	"server", "show", "spec_example", "state_addresses", "status", "tutorial",
}

// A scriptKind decides which tests run a script.
type scriptKind int

const (
	toolFreeScript scriptKind = iota
	basicScript
	scenarioScript
)

// findScripts returns the paths of the scripts of some kinds.
func findScripts(t *testing.T, kinds ...scriptKind) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join("testdata", "script", "*.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(paths, func(path string) bool { return !slices.Contains(kinds, classifyScript(path)) })
}

func classifyScript(path string) scriptKind {
	name := strings.TrimSuffix(filepath.Base(path), ".txtar")
	switch {
	case isToolFree(name):
		return toolFreeScript
	case slices.Contains(basicScripts, name):
		return basicScript
	default:
		return scenarioScript
	}
}

// TestScript runs the command-line scripts, except the scenarios. Each is a session that a user
// could type, with the real tools.
func TestScript(t *testing.T) {
	t.Parallel()
	kinds := []scriptKind{toolFreeScript}
	if tooltest.Enabled {
		kinds = append(kinds, basicScript)
	}
	runScripts(t, findScripts(t, kinds...))
}

func runScripts(t *testing.T, scripts []string) {
	data, err := filepath.Abs(filepath.Join("..", "..", "testdata"))
	if err != nil {
		t.Fatal(err)
	}
	var tools string
	var providers tooltest.Mirror
	if tooltest.Enabled {
		tools = filepath.Dir(tooltest.Path(t, "tofu"))
		providers = tooltest.NewLauncherMirror(t, tooltest.Path(t, "mirror"))
	}
	caches := tooltest.NewCaches(t)
	testscript.Run(t, testscript.Params{
		Files:               scripts,
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		UpdateScripts:       testkit.IsUpdating(),
		Cmds:                map[string]func(*testscript.TestScript, bool, []string){"exits": cmdExits, "quiet": cmdQuiet, "page": cmdPage, "server": cmdServer, "fetch": cmdFetch, "forge": cmdForge, "hosted": cmdHosted, "deployed": cmdDeployed},
		Setup: func(e *testscript.Env) error {
			if name := strings.TrimPrefix(filepath.Base(e.WorkDir), "script-"); isToolFree(name) {
				e.Setenv("PATH", tooltest.Forbid(t, "script "+name)+string(os.PathListSeparator)+e.Getenv("PATH"))
			} else {
				e.Setenv("PATH", e.Getenv("PATH")+string(os.PathListSeparator)+tools)
				e.Setenv("TF_CLI_CONFIG_FILE", providers.Config)
			}
			e.Setenv("DATA", data)
			e.Setenv("GITHUB_EVENT_PATH", filepath.Join(data, "private-event.json"))
			e.Setenv("CHECKPOINT_DISABLE", "1")
			e.Setenv("TF_DISABLE_PLUGIN_TLS", "1") // see the Makefile
			e.Setenv("GOGC", "800")                // short processes spend a third of their time collecting
			cache, err := caches.Add()
			if err != nil {
				return err
			}
			e.Setenv("XDG_CACHE_HOME", cache)
			e.Values[hostedKey{}] = &hostedForge{}
			running := servers{}
			e.Values[serversKey{}] = running
			e.Defer(func() {
				for _, b := range running {
					_ = b.end(syscall.SIGTERM)
				}
			})
			return nil
		},
	})
}

// cmdQuiet runs assize with every output format, and requires an exit code and no canary in the
// output: quiet CODE ARG...
func cmdQuiet(ts *testscript.TestScript, neg bool, args []string) {
	for _, format := range report.Formats() {
		cmdExits(ts, neg, slices.Concat([]string{args[0], "exec", "assize"}, args[1:], []string{"--format", format.Name}))
		for _, stream := range []string{"stdout", "stderr"} {
			if strings.Contains(ts.ReadFile(stream), canary) {
				ts.Fatalf("the secret is in %s of %s", stream, format.Name)
			}
		}
	}
}

// canary is the secret of the scripts.
const canary = "canary-4f1e"

// cmdExits runs a command and asserts its exit code: exits 2 exec assize ...
func cmdExits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 3 || args[1] != "exec" {
		ts.Fatalf("usage: exits CODE exec PROGRAM [ARG...]")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec(args[2], args[3:]...)
	got := 0
	if exit := (*exec.ExitError)(nil); errors.As(err, &exit) {
		got = exit.ExitCode()
	} else {
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("exit code %d, want %d", got, want)
	}
}
