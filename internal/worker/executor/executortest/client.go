package executortest

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/rand"
	"encoding/base64"
	"io"
	"strings"
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/httpbind"
)

// waitTimeout bounds each step, so that a hang fails with the run's status.
const waitTimeout = 5 * time.Minute

// Terraform configurations to pass to [Target.Start].
const (
	Succeeds = `resource "terraform_data" "a" { input = "x" }`
	Fails    = "resource \"terraform_data\" \"a\" {\n provisioner \"local-exec\" { command = \"exit 7\" }\n}"
	Hangs    = "resource \"terraform_data\" \"a\" {\n provisioner \"local-exec\" { command = \"echo waiting-$((1+1)); exec sleep 3000\" }\n}"
)

// A Run is a remote run on the server under test. Its methods fail the test on any error.
type Run struct {
	v1.Run
	t      *testing.T
	target Target
}

// Ask sends a request to the server under test, and fails the test if the request fails.
func (x Target) Ask(t *testing.T, in httpbind.Request, out any) {
	t.Helper()
	if err := x.Client.Ask(t.Context(), in, out); err != nil {
		t.Fatalf("%s: %v", in.Route(), err)
	}
}

// Start applies a main.tf to a new stack.
func (x Target) Start(t *testing.T, configuration string) *Run {
	t.Helper()
	var stack v1.Stack
	x.Ask(t, v1.CreateStack{Organisation: "default", Name: "contract-" + rand.Text()}, &stack)
	settings := v1.RunSettings{ExecutionMode: new("remote"), AutoApply: new(true)}
	if x.AgentPool != "" {
		settings.ExecutionMode, settings.AgentPool = new("agent"), &x.AgentPool
	}
	x.Ask(t, v1.ChangeRunSettings{Stack: stack.ID, RunSettings: settings}, new(v1.RunSettings))
	var packed bytes.Buffer
	zipped := gzip.NewWriter(&packed)
	files := tar.NewWriter(zipped)
	errHeader := files.WriteHeader(&tar.Header{Name: "main.tf", Mode: 0o644, Size: int64(len(configuration))})
	_, err := io.WriteString(files, configuration)
	if err := cmp.Or(errHeader, err, files.Close(), zipped.Close()); err != nil {
		t.Fatal(err)
	}
	x.Ask(t, v1.UploadConfiguration{Stack: stack.ID, Body: &packed}, new(v1.Configuration))
	r := &Run{t: t, target: x}
	x.Ask(t, v1.CreateRun{Stack: stack.ID}, &r.Run)
	return r
}

// Await reloads the run until done returns true.
func (r *Run) Await(what string, done func() bool) {
	r.t.Helper()
	for deadline := time.Now().Add(waitTimeout); ; time.Sleep(200 * time.Millisecond) {
		var now v1.Run
		r.target.Ask(r.t, v1.ShowRun{Run: r.ID}, &now)
		r.Run = now
		if done() {
			return
		}
		if time.Now().After(deadline) {
			r.failWanting(what)
		}
	}
}

func (r *Run) failWanting(want string) {
	r.t.Helper()
	r.t.Fatalf("want %s, but the run is %s: %s%s\n%+v\n%+v\n%s%s", want, r.Status, r.Error, r.Waiting, r.Events, r.Attempts(), r.Log("plan"), r.Log("apply"))
}

func (r *Run) isOver() bool { return r.Final || r.Status == "uncertain" }

// Ends requires the run to end in a status.
func (r *Run) Ends(status string) {
	r.t.Helper()
	r.Await(status, r.isOver)
	if r.Status != status {
		r.failWanting(status)
	}
}

// Hanging waits until a run of the configuration [Hangs] is stuck in its provisioner, and returns the run's current
// attempt.
func (r *Run) Hanging() v1.Attempt {
	r.t.Helper()
	r.Await("the provisioner", func() bool { return r.isOver() || strings.Contains(r.Log("apply"), "waiting-2") })
	if r.isOver() {
		r.failWanting("applying")
	}
	all := r.Attempts()
	return all[len(all)-1]
}

// Attempts returns the run's attempts.
func (r *Run) Attempts() []v1.Attempt {
	var all v1.Attempts
	r.target.Ask(r.t, v1.ListAttempts{Run: r.ID}, &all)
	return all.Items
}

// Log returns the start of the plan or apply log.
func (r *Run) Log(phase string) string {
	var log v1.RunLog
	r.target.Ask(r.t, v1.ReadRunLog{Run: r.ID, Phase: phase}, &log)
	text, _ := base64.StdEncoding.DecodeString(log.Base64)
	return string(text)
}
