//go:build e2e

package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
)

// TestCompose validates the compose files, and runs the server's command and environment without Docker.
func TestCompose(t *testing.T) {
	t.Parallel()
	d := &deployment{t: t, dir: t.TempDir()}
	d.setenv("PATH="+os.Getenv("PATH"), "HOME="+d.dir)
	d.check(os.CopyFS(d.dir, os.DirFS("../deploy/compose")))
	d.writeFile(".env", "POSTGRES_PASSWORD=dummy\nASSIZE_ARTIFACT_KEY="+d.run(*assize, "server", "keygen"))
	var config struct {
		Services map[string]struct {
			Command     []string
			Environment map[string]string
			Healthcheck struct{ Test []string }
		}
	}
	d.check(json.Unmarshal([]byte(d.run("../.bin/e2e/docker-compose", "-f", "compose.yaml", "-f", "sandbox.yaml", "config", "--format", "json")), &config))
	server := config.Services["assize"]
	d.host = d.freeAddress()
	d.startContainer(d.host, server.Command, server.Healthcheck.Test, server.Environment)
	d.setenv("ASSIZE_CA=" + filepath.Join(d.dir, "data", "ca.pem"))
	d.checkFirstSignIn()
}

// startContainer runs a container's command and health check, changing only paths and addresses.
func (d *deployment) startContainer(listen string, command, healthcheck []string, environment map[string]string) {
	for name, value := range environment {
		d.setenv(name + "=" + strings.ReplaceAll(value, "/var/lib/assize", filepath.Join(d.dir, "data")))
	}
	d.setenv("ASSIZE_LISTEN="+listen, "ASSIZE_PUBLIC_URL=https://"+d.host, "ASSIZE_TOOL_MIRROR=https://"+d.host, "DATABASE_URL="+postgrestest.URL(d.t))
	probe := healthcheck[2:] // after CMD and the program
	before := d.newCommand(d.t.Context(), *assize, probe...)
	if out, _ := before.CombinedOutput(); before.ProcessState.ExitCode() != 1 {
		d.t.Errorf("the health check did not exit with 1 before the start: %s", out)
	}
	d.start(*assize, command...)
	d.awaitListener(listen)
	d.run(*assize, probe...)
}

var userToken = regexp.MustCompile(`assize_u_\w+`)

// checkFirstSignIn gets a token as documented, and stores and reads a state with it.
func (d *deployment) checkFirstSignIn() {
	d.run(*assize, "login", "https://"+d.host, "--token-file", d.writeFile("admin.token", userToken.FindString(d.run(*assize, "server", "admin-token"))))
	state := stateFile(1, "hello")
	d.run(*assize, "state", "import", "first", d.writeFile("first.tfstate", state))
	if got := d.run(*assize, "state", "pull", "first"); got != state {
		d.t.Errorf("got the state %s, want %s", got, state)
	}
}
