//go:build integration

package checkout

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// An eventLog is an Observer that records the types of each stack's events.
type eventLog struct {
	mu     sync.Mutex
	events map[string]string
}

func (*eventLog) Progress(api.RolloutEvent)                           {}
func (*eventLog) Done(api.StackResult, []byte)                        {}
func (*eventLog) Explain(_ *Job, _ *api.StackResult, err error) error { return err }

func (l *eventLog) Attach(j *Job, output io.Writer) {
	j.Stack.Console.Out, j.Stack.Console.Err = output, output
	j.Emit = func(e Event) error {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.events[j.Key.String()] += strings.TrimPrefix(fmt.Sprintf("%T ", e), "checkout.")
		return nil
	}
}

// TestRolloutResumes plans in parallel, and applies from the stored record alone.
func TestRolloutResumes(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	root := t.TempDir()
	write := func(dir, text string) {
		check(os.Mkdir(filepath.Join(root, dir), 0o700))
		check(os.WriteFile(filepath.Join(root, dir, "main.tf"), []byte("terraform {\n backend \"local\" {}\n}\n"+text), 0o600))
	}
	for _, n := range []string{"1", "2"} {
		write("net"+n, `output "id" { value = 1 }`)
		write("app"+n, `data "terraform_remote_state" "net" {
  backend = "local"
  config  = { path = "../net`+n+`/terraform.tfstate" }
}
output "id" { value = data.terraform_remote_state.net.outputs.id }`)
	}
	binary, err := tooltest.Join("tofu")
	check(err)
	log := &eventLog{events: map[string]string{}}
	open := func() *Rollout {
		repository, err := repo.Open(t.Context(), root)
		check(err)
		d := &Driver{Now: time.Now, Environ: []string{"ASSIZE_TOFU_BIN=" + binary, "HOME=" + t.TempDir()}, ExitCode: func(error) int { return 1 }}
		r := &Rollout{Driver: d, Repository: repository, Parallel: 2, Observer: log}
		check(r.Lock())
		return r
	}

	r := open()
	planned, err := r.Plan(t.Context(), r.Repository.Keys(), PlanOptions{})
	r.Close()
	if err != nil || planned.Counts != (api.RolloutCounts{Stacks: 4, Planned: 2, Conditional: 2}) {
		t.Fatalf("plan: %+v, %v", planned.Stacks, err)
	}

	r = open()
	defer r.Close()
	keys, err := r.Resume(nil)
	check(err)
	if applied, err := r.Apply(t.Context(), keys, ApplyOptions{}); err != nil || applied.Counts.Applied != 4 {
		t.Fatalf("apply: %+v, %v", applied.Stacks, err)
	}
	if last, err := LastRollout(r.Repository.Config); err != nil || last.Version != 4 {
		t.Errorf("record version %d, error %v", last.Version, err)
	}
	if got, want := log.events["app2"], "Planned Evaluated Planned Evaluated Compared NotEvaluated Applying Applied "; got != want {
		t.Errorf("events %q, want %q", got, want)
	}
}
