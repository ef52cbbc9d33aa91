//go:build integration

package preview_test

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// TestConcurrentPreviews plans several stacks with one provider.
func TestConcurrentPreviews(t *testing.T) {
	t.Parallel()
	const stacks = 4
	e := newCheckout(t, network)
	e.init("net")
	up := e.netOutputs()
	dirs, envs := make([]string, stacks), make([][]string, stacks)
	for i := range stacks {
		name := fmt.Sprintf("app%d", i)
		e.writeFile(name+"/main.tf", `
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../net/terraform.tfstate" }
}
output "name" { value = data.terraform_remote_state.net.outputs.name }
`)
		dirs[i], envs[i] = e.mirrorStack(name, up)
	}
	var group sync.WaitGroup
	output, failed := make([]string, stacks), make([]error, stacks)
	for i := range stacks {
		group.Go(func() {
			for range 3 {
				text, err := e.runTofu(dirs[i], envs[i], "plan", "-input=false", "-no-color", "-lock=false", "-out=p")
				output[i], failed[i] = output[i]+text, errors.Join(failed[i], err)
			}
		})
	}
	group.Wait()
	for i := range stacks {
		if failed[i] != nil {
			t.Errorf("%s: %v\n%s", dirs[i], failed[i], output[i])
		}
	}
}

// TestKilled kills the tool at many moments. The user's tree must stay unchanged, and a plan in it
// must read the real state.
func TestKilled(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, network+`
-- app/main.tf --
data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../net/terraform.tfstate" }
}
resource "terraform_data" "this" { input = data.terraform_remote_state.net.outputs.name }
output "name" { value = data.terraform_remote_state.net.outputs.name }
`)
	e.init("net", "app")
	e.applyStack("net")
	e.applyStack("app")
	before := e.readTree()
	bin, err := tooltest.Join("tofu")
	e.check(err)
	for delay := time.Duration(0); delay < 200*time.Millisecond; delay += 20 * time.Millisecond {
		dir, env := e.mirrorStack("app", e.netOutputs("-var=n=y"))
		cmd := exec.Command(bin, "plan", "-input=false", "-lock=false", "-out="+filepath.Join(dir, "p"))
		cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
		e.check(cmd.Start())
		time.Sleep(delay)
		e.check(cmd.Process.Kill())
		_ = cmd.Wait() // it was killed
	}
	if diff := cmp.Diff(before, e.readTree()); diff != "" {
		t.Errorf("the user's tree has changed:\n%s", diff)
	}
	e.expectOutputs(e.planStack("app"), map[string]string{"name": `"net-x"`})
}

// TestOwnOverride checks that only a conflicting override file is rejected.
func TestOwnOverride(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, network+`
-- app/main.tf --
data "terraform_remote_state" "net" {
  backend = "s3"
}
output "name" { value = data.terraform_remote_state.net.outputs.name }
-- app/z_override.tf --
data "terraform_remote_state" "net" {
  backend  = "local"
  config   = { path = "../net/terraform.tfstate" }
  defaults = { name = "z" }
}
`)
	e.init("net", "app")
	e.expectOutputs(e.previewStack("app", e.netOutputs()), map[string]string{"name": `"net-x"`})
	if e.tryMirror("app") != nil {
		t.Errorf("%v", e.tryMirror("app"))
	}
	e.writeFile("app/assize_preview_override.tofu", "")
	if err := e.tryMirror("app"); err == nil {
		t.Error("the mirror was created despite a conflicting user file")
	}
}

// tryMirror reports whether a mirror can be created.
func (e *checkout) tryMirror(name string) error {
	e.Helper()
	_, _, err := preview.Mirror(preview.Mirroring{
		Root: e.root, Into: filepath.Join(e.TempDir(), "mirror"), Path: name, Tool: "tofu", DataDir: filepath.Join(e.root, name, ".terraform"),
		Reading: e.scanReading(name, ""), Upstreams: e.netOutputs(),
	})
	return err
}
