//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/assize-iac/assize/tools/moto"
)

const metricsToken = "a-token-for-metrics"

// TestProduction takes a deployment through applies, a killed replica, an online backup and
// a restore, and requires every acknowledged state version to survive.
func TestProduction(t *testing.T) {
	t.Parallel()
	aws, err := moto.Start(installedPath(t, "../.bin/e2e/moto"))
	d := &deployment{t: t, dir: t.TempDir()}
	d.check(err)
	t.Cleanup(aws.Stop)
	d.check(errors.Join(aws.CreateBucket("live"), aws.CreateBucket("backups"), aws.CreateBucket("restored")))
	d.setenv(aws.Env()...)
	d.setenv("PATH="+installedPath(t, "../.bin")+":"+os.Getenv("PATH"), "HOME="+d.dir, "CHECKPOINT_DISABLE=1", "ASSIZE_METRICS_TOKEN="+metricsToken)
	// moto omits the "-PARTS" suffix by which the SDK recognises a multipart checksum.
	d.setenv("AWS_RESPONSE_CHECKSUM_VALIDATION=when_required")
	key := d.kmsKey(aws)
	d.setenv("ASSIZE_ARTIFACTS=s3://live/assize", "ASSIZE_ARTIFACT_KEY="+key)
	d.newDatabase()
	d.startReplicas(*assize)
	d.checkProxy()

	// OpenTofu runs on the replicas, and Terraform on the client.
	d.callAsAdmin("POST", "/api/v2/organizations/default/workspaces", `{"data":{"type":"workspaces","attributes":{"name":"tofu","execution-mode":"remote"}}}`)
	d.applyWithBothTools("first", "1 added, 0 changed")
	large := stateFile(1, strings.Repeat("x", 17<<20)) // a multipart upload
	d.run(*assize, "state", "import", "large", d.writeFile("large.tfstate", large))

	writers := []*stateWriter{d.startWriter("one"), d.startWriter("two")}
	d.awaitWrites(writers)
	d.stop[0](os.Kill)
	d.awaitWrites(writers)
	for _, w := range writers {
		w.stop()
		d.checkVersions(w.stack, w.acknowledged.Load())
	}
	d.applyWithBothTools("second", "0 added, 1 changed")

	var unconfirmed struct{ ID string }
	d.check(json.Unmarshal([]byte(d.run(*assize, "run", "start", "tofu", "--destroy", "--detach", "--json")), &unconfirmed))
	d.await("the plan", func() bool {
		return strings.Contains(d.callAsAdmin("GET", "/api/v2/runs/"+unconfirmed.ID, ""), `"is-confirmable":true`)
	})
	busy := d.startWriter("busy")
	d.awaitWrites([]*stateWriter{busy})
	beforeBackup := busy.acknowledged.Load()
	d.run(*assize, "server", "backup", "s3://backups/first")
	busy.stop()
	d.stop[1](os.Kill)

	// Restore elsewhere, and move to another KMS key.
	next := d.kmsKey(aws)
	d.setenv("ASSIZE_ARTIFACTS=s3://restored", "ASSIZE_ARTIFACT_KEY="+next+key)
	d.newDatabase()
	if out := d.run(*assize, "server", "restore", "s3://backups/first"); !strings.Contains(out, "assize run resume") {
		t.Errorf("the restore did not pause the server:\n%s", out)
	}
	d.run(*assize, "server", "rotate")
	d.setenv("ASSIZE_ARTIFACT_KEY=" + next)
	d.startReplicas(*assize)
	for _, w := range writers {
		d.checkVersions(w.stack, w.acknowledged.Load())
	}
	d.checkVersions(busy.stack, beforeBackup)
	if d.callAsAdmin("GET", "/state/default/large", "") != large {
		t.Error("the large state changed")
	}
	d.run(*assize, "run", "discard", unconfirmed.ID)
	if out := d.run(*assize, "run", "resume", "--dry-run"); !strings.Contains(out, "are paused") {
		t.Errorf("applies are not paused: %s", out)
	}
	d.run(*assize, "run", "resume")
	d.applyWithBothTools("third", `input  = "second"`)
	d.run(*assize, "server", "verify")
	d.run(*assize, "audit", "export", "-o", "audit")
	d.run(*assize, "audit", "verify", "audit")
}

func (d *deployment) kmsKey(aws *moto.Server) string {
	id, err := aws.CreateKey()
	d.check(err)
	entry := d.run(*assize, "server", "keygen", "--kms-key", id)
	if !strings.HasPrefix(entry, "awskms:arn:aws:kms:") {
		d.t.Fatalf("got the key entry %q", entry)
	}
	return entry
}

// checkProxy requires nginx to hide the metrics and to stream uploads of any size.
func (d *deployment) checkProxy() {
	for address, want := range map[string]int{
		"http://" + d.addresses[0] + "/metrics": 200, "https://" + d.host + "/metrics": 404, "https://" + d.host + "/readyz": 200,
	} {
		if status, _ := d.request("GET", address, metricsToken, ""); status != want {
			d.t.Errorf("%s: got %d, want %d", address, status, want)
		}
	}
	// A buffering proxy would wait for the body, and a limiting one would return 413.
	conn, err := tls.Dial("tcp", d.host, d.client.Transport.(*http.Transport).TLSClientConfig)
	d.check(err)
	defer conn.Close()
	d.check(conn.SetDeadline(time.Now().Add(time.Minute)))
	fmt.Fprintf(conn, "POST /state/default/huge HTTP/1.1\r\nHost: %s\r\nContent-Length: 5000000000\r\n\r\n{", d.host)
	if line, err := bufio.NewReader(conn).ReadString('\n'); !strings.Contains(line, " 401 ") {
		d.t.Errorf("the start of a 5 GB upload did not reach a replica: %q, %v", line, err)
	}
}

// applyWithBothTools sets a value with both tools, each from a new working directory.
func (d *deployment) applyWithBothTools(value, want string) {
	for _, tool := range []tool{tofu, terraform} {
		dir := "-chdir=" + filepath.Dir(d.writeFile(filepath.Join(tool.name, value, "main.tf"), fmt.Sprintf(`terraform {
  cloud {
    organization = "default"
    workspaces { name = %q }
  }
}
resource "terraform_data" "value" { input = %q }
`, tool.name, value)))
		d.run(tool.path, dir, "init", "-input=false")
		if out := d.run(tool.path, dir, "apply", "-auto-approve", "-no-color"); !strings.Contains(out, want) {
			d.t.Fatalf("%s: want %s in:\n%s", tool.name, want, out)
		}
	}
}

func stateFile(serial int64, padding string) string {
	return fmt.Sprintf(`{"version":4,"serial":%d,"lineage":"e2e","resources":[],"padding":%q}`, serial, padding)
}

// A stateWriter writes consecutive versions, retrying gateway errors as the http backend does.
type stateWriter struct {
	stack        string
	acknowledged atomic.Int64 // the last serial
	stop         func()
}

func (d *deployment) startWriter(stack string) *stateWriter {
	d.run(*assize, "stack", "create", stack)
	d.callAsAdmin("LOCK", "/state/default/"+stack, `{"ID":"held"}`)
	ctx, cancel := context.WithCancel(d.t.Context())
	var running sync.WaitGroup
	w := &stateWriter{stack: stack, stop: func() { cancel(); running.Wait() }}
	d.t.Cleanup(w.stop)
	running.Go(func() {
		for ctx.Err() == nil {
			status, body := d.request("POST", "https://"+d.host+"/state/default/"+stack+"?ID=held", d.token, stateFile(w.acknowledged.Load()+1, stack))
			if status == http.StatusOK {
				w.acknowledged.Add(1)
			} else if status != 0 && status != http.StatusBadGateway {
				d.t.Errorf("writing %s: %d %s", stack, status, body)
				return
			}
		}
	})
	return w
}

func (d *deployment) awaitWrites(writers []*stateWriter) {
	for _, w := range writers {
		goal := w.acknowledged.Load() + 5
		d.await("writes to "+w.stack, func() bool { return w.acknowledged.Load() >= goal })
	}
}

// checkVersions requires a writer's versions 1 to last, byte for byte.
func (d *deployment) checkVersions(stack string, last int64) {
	var versions []struct {
		ID     string
		Serial int64
	}
	d.check(json.Unmarshal([]byte(d.run(*assize, "state", "versions", stack, "--json", "--limit", "0")), &versions))
	stored := map[int64]string{}
	for _, v := range versions {
		stored[v.Serial] = d.callAsAdmin("GET", "/v1/state-versions/"+v.ID+"/state", "")
	}
	for serial := int64(1); serial <= last; serial++ {
		if stored[serial] != stateFile(serial, stack) {
			d.t.Errorf("%s: acknowledged serial %d is %q", stack, serial, stored[serial])
		}
	}
}
