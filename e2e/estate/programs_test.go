//go:build e2e

package estate

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/plan/estatetest"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// installedPath returns the real path of a file in .bin.
func installedPath(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("../../.bin", name))
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil {
		t.Fatalf("%v; run make e2e-estate or e2e-platform", err)
	}
	return path
}

// A shell runs programs in a directory, with only its own environment.
type shell struct {
	dir string
	env []string
}

// newShell returns a shell with OpenTofu, the providers and the cloud. installation is added to provider_installation.
func newShell(t *testing.T, c *cloud, dir, installation string) shell {
	home := t.TempDir()
	check(t, os.Symlink(installedPath(t, "e2e/tofu-1.11"), filepath.Join(home, "tofu")))
	// The function's package is built with the Python that moto brings.
	python := filepath.Join(filepath.Dir(installedPath(t, "e2e/moto")), "python3")
	check(t, os.Symlink(python, filepath.Join(home, "python3")))

	config := fmt.Sprintf("provider_installation {\n%s\nfilesystem_mirror { path = %q }\nfilesystem_mirror { path = %q }\n}\n",
		installation, installedPath(t, "e2e/providers"), installedPath(t, "e2e/external-provider"))
	check(t, os.WriteFile(filepath.Join(home, "tofurc"), []byte(config), 0o600))

	env := append(c.env(),
		"HOME="+home, "PATH="+home+string(os.PathListSeparator)+os.Getenv("PATH"), "TF_CLI_CONFIG_FILE="+filepath.Join(home, "tofurc"),
		"CHECKPOINT_DISABLE=1", "NO_COLOR=1", "GIT_CONFIG_NOSYSTEM=1", "TF_DISABLE_PLUGIN_TLS=1",
		"TF_VAR_database_password="+estatetest.Password,
		"GOGC=400", // loading the AWS schema is mostly garbage collection
	)
	return shell{dir: dir, env: env}
}

// newToolShell returns a shell for the bare tool. The override spares it from hashing 1.3 GB in every command.
func newToolShell(t *testing.T, c *cloud, dir string) shell {
	found, err := filepath.Glob(filepath.Join(installedPath(t, "e2e/providers"), "registry.opentofu.org/hashicorp/aws/*/*"))
	if len(found) != 1 {
		t.Fatalf("want one AWS provider in the mirror, got %v, %v", found, err)
	}
	return newShell(t, c, dir, fmt.Sprintf(`dev_overrides { "hashicorp/aws" = %q }`, found[0]))
}

func (s shell) in(dir string) shell {
	return shell{dir: filepath.Join(s.dir, dir), env: s.env}
}

func (s shell) with(env ...string) shell {
	return shell{dir: s.dir, env: slices.Concat(s.env, env)}
}

type result struct {
	command        string
	stdout, stderr string
	exit           int
}

func (r result) output() string { return r.stdout + r.stderr }

func (r result) String() string {
	return fmt.Sprintf("%s: exit %d\n%s", r.command, r.exit, r.output())
}

// try runs a program of the shell's PATH, which may fail.
func (s shell) try(t *testing.T, args ...string) result {
	t.Helper()
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(t.Context(), "env", args...)
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = s.dir, s.env, &stdout, &stderr
	start := time.Now()
	err := cmd.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); !exited {
		check(t, err)
	}

	command := filepath.Base(args[0]) + " " + strings.Join(args[1:], " ")
	r := result{command: command, stdout: stdout.String(), stderr: stderr.String(), exit: cmd.ProcessState.ExitCode()}
	if elapsed := time.Since(start); elapsed > 2*time.Second {
		cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
		t.Logf("%s: %.0f s, %.0f s of CPU", r.command, elapsed.Seconds(), cpu.Seconds())
	}
	return r
}

// run runs a program that must succeed.
func (s shell) run(t *testing.T, args ...string) result {
	t.Helper()
	r := s.try(t, args...)
	if r.exit != 0 {
		t.Fatal(r)
	}
	return r
}
