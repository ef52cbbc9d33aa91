//go:build integration

package main

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/assize-iac/assize/internal/support/tooltest"
)

const checkoutPassword = "canary-5f0c1b7e"

// fillingConfig creates an object with a secret, and then fills the disk of its state.
const fillingConfig = `
terraform {
  backend "local" {}
}
variable "password" { sensitive = true }
resource "terraform_data" "database" { input = var.password }
resource "terraform_data" "build" {
  input      = join("", [for i in range(1000) : "larger than a page"])
  depends_on = [terraform_data.database]
  provisioner "local-exec" { command = "cat /dev/zero >image.tar || true" }
}`

// lockingConfig keeps its state in a [chaosBackend], and waits for it in a plan and in an apply.
const lockingConfig = `
terraform {
  backend "http" {
    address        = "%[1]s/state"
    lock_address   = "%[1]s/state"
    unlock_address = "%[1]s/state"
  }
}
data "terraform_remote_state" "slow" {
  backend = "http"
  config  = { address = "%[1]s/plan" }
}
resource "terraform_data" "database" { input = "created-before" }
resource "terraform_data" "interrupted" {
  depends_on = [terraform_data.database]
  provisioner "local-exec" {
    interpreter = ["bash", "-c"]
    command     = "exec 3<>/dev/tcp/%[2]s; printf 'GET /apply HTTP/1.0\\r\\n\\r\\n' >&3; read -r <&3"
  }
}`

// A chaosDriver is a way to plan and apply the stack app: the bare tool, or Assize.
type chaosDriver struct {
	name, program, dir string
	setup, plan, apply []string
}

// TestCheckoutChaos gives the bare tool and Assize the same faults. A state that survives with the tool must survive
// with Assize, and a killed Assize must leave the state as an interrupted tool does.
func TestCheckoutChaos(t *testing.T) {
	t.Parallel()
	if os.Getenv(privateMounts) == "" {
		repeatWithPrivateMounts(t)
		return
	}
	drivers := []chaosDriver{
		{"tool", tooltest.Path(t, "tofu"), "app", []string{"init"}, []string{"plan", "-out=saved"}, []string{"apply", "saved"}},
		{"stack", assizePath(t), ".", []string{"stacks"}, []string{"plan", "app"}, []string{"apply", "app"}},
		{"rollout", assizePath(t), ".", []string{"stacks"}, []string{"plan", "--all"}, []string{"apply"}},
	}
	for _, d := range drivers {
		t.Run("full disk/"+d.name, func(t *testing.T) { t.Parallel(); d.fillDisk(t) })
	}
	for _, d := range drivers[:2] {
		t.Run("killed/"+d.name, func(t *testing.T) { t.Parallel(); d.killCommands(t) })
	}
}

// createCheckout writes the stack app below root, and returns a function that prepares a command there.
func (d chaosDriver) createCheckout(t *testing.T, root, config string) func(args []string) *exec.Cmd {
	requireOK(t, os.Mkdir(filepath.Join(root, ".git"), 0o700))
	requireOK(t, os.Mkdir(filepath.Join(root, "app"), 0o700))
	requireOK(t, os.WriteFile(filepath.Join(root, "app", "main.tf"), []byte(config), 0o600))
	env := append(chaosEnv(t), "TF_VAR_password="+checkoutPassword)
	return func(args []string) *exec.Cmd {
		cmd := exec.Command(d.program, args...)
		cmd.Dir, cmd.Env = filepath.Join(root, d.dir), env
		return cmd
	}
}

func requireSuccess(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
}

var printedState = regexp.MustCompile(`(?m)\{"version":4,.*\}$`)

// fillDisk requires that the state can be restored from the output of an apply that has filled the disk.
func (d chaosDriver) fillDisk(t *testing.T) {
	root := t.TempDir()
	requireOK(t, unix.Mount("tmpfs", root, "tmpfs", 0, "size=4m"))
	t.Cleanup(func() { _ = unix.Unmount(root, unix.MNT_DETACH) })
	command := d.createCheckout(t, root, fillingConfig)
	requireSuccess(t, command(d.setup))
	requireSuccess(t, command(d.plan))

	out, err := command(d.apply).CombinedOutput()
	states := printedState.FindAll(out, -1)
	if err == nil || len(states) != 1 || bytes.Contains(printedState.ReplaceAll(out, nil), []byte(checkoutPassword)) {
		t.Fatalf("want a failure with one state, and no other secret; got %v\n%s", err, out)
	}

	requireOK(t, os.Remove(filepath.Join(root, "app", "image.tar")))
	requireOK(t, os.Remove(filepath.Join(root, "app", "errored.tfstate")))
	requireOK(t, os.WriteFile(filepath.Join(root, "app", "terraform.tfstate"), states[0], 0o600))
	requireSuccess(t, command(append(d.plan[:2:2], "--detailed-exitcode")))
}

// A chaosBackend is an http backend with a lock. Its other paths wait for the test, if they are the one to hold.
type chaosBackend struct {
	mu              sync.Mutex
	state, hold     string
	locked          bool
	reached, resume chan struct{}
}

func (b *chaosBackend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case r.Method == "LOCK", r.Method == "UNLOCK":
		b.locked = r.Method == "LOCK"
	case r.Method == http.MethodPost:
		b.state = string(body)
	case r.URL.Path == "/state":
		_, _ = io.WriteString(w, b.state)
	default:
		if r.URL.Path == b.hold {
			b.hold = ""
			b.mu.Unlock()
			b.reached <- struct{}{}
			<-b.resume
			b.mu.Lock()
		}
		_, _ = io.WriteString(w, `{"version":4,"terraform_version":"1.5.0","serial":1,"lineage":"a"}`)
	}
}

// killCommands ends a plan and an apply while they hold the lock. The bare tool gets the signal that lets it clean up.
func (d chaosDriver) killCommands(t *testing.T) {
	b := &chaosBackend{reached: make(chan struct{}, 1), resume: make(chan struct{}, 1)}
	server := httptest.NewServer(b)
	t.Cleanup(func() { close(b.resume); server.Close() })
	command := d.createCheckout(t, t.TempDir(), fmt.Sprintf(lockingConfig, server.URL, strings.Replace(server.Listener.Addr().String(), ":", "/", 1)))
	signal := syscall.SIGKILL
	if d.name == "tool" {
		signal = syscall.SIGTERM
	}
	kill := func(args []string, path string) {
		b.mu.Lock()
		b.hold = path
		b.mu.Unlock()
		cmd := command(args)
		cmd.Stdout, cmd.Stderr = new(bytes.Buffer), new(bytes.Buffer)
		requireOK(t, cmd.Start())
		ended := make(chan error, 1)
		go func() { ended <- cmd.Wait() }()
		select {
		case <-b.reached:
		case err := <-ended:
			t.Fatalf("%s ended early: %v\n%s", cmd, err, cmd.Stderr)
		}
		requireOK(t, cmd.Process.Signal(signal))
		b.resume <- struct{}{}
		<-ended
		requireOK(t, retryFor(time.Minute, func() error {
			b.mu.Lock()
			defer b.mu.Unlock()
			if b.locked || path == "/apply" && !strings.Contains(b.state, "created-before") {
				return fmt.Errorf("after %s, locked is %t and the state is %q", cmd, b.locked, b.state)
			}
			return nil
		}))
	}

	requireSuccess(t, command(d.setup))
	kill(d.plan, "/plan")
	requireSuccess(t, command(d.plan))
	kill(d.apply, "/apply")
}
