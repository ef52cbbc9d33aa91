package checkout

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/runner/hashing"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// A checkout has the stacks app, db and net, and holds the lock of their rollout. Its tests store plans
// and results without running a tool.
type checkout struct {
	*Rollout
	t *testing.T
}

// newCheckout writes further files, which are named from the root.
func newCheckout(t *testing.T, files map[string]string, environ ...string) *checkout {
	t.Helper()
	c := &checkout{t: t}
	root := t.TempDir()
	write := func(name, text string) {
		c.check(os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700))
		c.check(os.WriteFile(filepath.Join(root, name), []byte(text), 0o600))
	}
	write("assize.yaml", "tool: tofu")
	for _, dir := range []string{"app", "db", "net"} {
		write(dir+"/main.tf", "terraform {\n  backend \"local\" {}\n}\n")
	}
	for name, text := range files {
		write(name, text)
	}

	repository, err := repo.Open(t.Context(), root)
	c.check(err)
	driver := &Driver{Now: time.Now, Environ: append(environ, "HOME="+t.TempDir()), ExitCode: func(error) int { return 1 }}
	c.Rollout = &Rollout{Driver: driver, Repository: repository}
	c.check(c.Lock())
	t.Cleanup(c.Close)
	return c
}

func (c *checkout) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *checkout) open(path string) *Job {
	c.t.Helper()
	j, err := c.Driver.Open(c.Repository.Config, stack.Key{Path: path}, settings.Apply)
	c.check(err)
	return j
}

// savePlan replaces the saved plan of a stack, and returns its run.
func (c *checkout) savePlan(path string, summary api.Summary, flags ...string) string {
	c.t.Helper()
	run := newID("run_")
	file := filepath.Join(c.t.TempDir(), "plan")
	c.check(os.WriteFile(file, []byte(run), 0o600))
	digest, err := hashing.File(file)
	c.check(err)

	b := api.Binding{
		Plan: digest, Document: digest, Configuration: digest, Variables: digest, Backend: digest, Settings: digest,
		Tool: api.Tool{Name: "tofu", Version: "1.12.6", Digest: digest}, Workspace: "default", Flags: flags,
		Provenance: api.Provenance{Kind: api.ManualRun}, Rollout: c.record.state.ID,
	}
	w, err := gate.Issue(run, b, path, nil, summary, time.Now())
	c.check(err)
	warrant, err := gate.Encode(w)
	c.check(err)
	j := c.open(path)
	c.check(os.MkdirAll(filepath.Dir(defaultPlanFile(j.Config, j.Key)), 0o700))
	c.check(j.Stack.Plans.Save(file, "", warrant))
	return run
}

// planRollout records a new rollout, in which each of the stacks has a saved plan with that summary.
func (c *checkout) planRollout(kind api.RolloutKind, summary api.Summary, paths ...string) {
	c.t.Helper()
	var flags []string
	if kind == api.RolloutDestroy {
		flags = []string{"-destroy"}
	}
	record := c.newRecord(kind)
	for _, path := range paths {
		run := c.savePlan(path, summary, flags...)
		record.Stacks = append(record.Stacks, api.StackResult{Stack: path, Status: api.StackPlanned, Run: run, Summary: &summary})
	}
	c.check(c.record.update(func(all *api.Rollout) { *all = record }))
}

// markApplied uses up the saved plan of a stack of the rollout.
func (c *checkout) markApplied(path string) {
	c.t.Helper()
	j := c.open(path)
	_, err := j.Stack.Void("")
	c.check(err)
	result := c.record.findResult(j.Key)
	result.Status = api.StackApplied
	c.check(c.record.putResult(result))
}
