//go:build unix

package binding

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/inputs"
	"github.com/assize-iac/assize/internal/runner/runnertest"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unit"
	"github.com/assize-iac/assize/internal/runner/toolenv"
	"github.com/assize-iac/assize/internal/runner/variables"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
)

// A checkout is a Git repository with the stack app. Its tests bind plans without running a tool.
type checkout struct {
	*Binder
	t    *testing.T
	work *workdir.Dir
}

// newCheckout commits the files, which are named from the root. The stack has the given watch setting.
func newCheckout(t *testing.T, files map[string]string, watch ...string) *checkout {
	t.Helper()
	all := map[string]string{"tofu": "a program"}
	maps.Copy(all, files)
	work := runnertest.NewDir(t, settings.Effective{Path: "app", Watch: watch}, all)
	runnertest.Derive(work, func(s tofu.Session) tofu.Session {
		return s.WithTool(tofu.Tool{Name: "tofu", Path: filepath.Join(work.Root, "tofu"), Env: []string{}})
	})

	env := toolenv.WithoutSettings(work, []string{})
	sources := Sources{Variables: variables.New(work, env, nil), Passed: inputs.New(work, env, nil, nil), Unit: unit.None{}}
	c := &checkout{Binder: New(work, env, sources), t: t, work: work}
	c.run("git init -q && git add -A && git commit -qm first")
	return c
}

// run runs a shell script in the root.
func (c *checkout) run(script string) {
	c.t.Helper()
	if script == "" {
		return
	}
	cmd := exec.CommandContext(c.t.Context(), "sh", "-ec", script)
	cmd.Dir = c.work.Root
	cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull, "GIT_CONFIG_NOSYSTEM=1",
		"GIT_AUTHOR_NAME=a", "GIT_AUTHOR_EMAIL=a@example.test", "GIT_COMMITTER_NAME=a", "GIT_COMMITTER_EMAIL=a@example.test")
	if out, err := cmd.CombinedOutput(); err != nil {
		c.t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// bind binds a plan. The script meanwhile stands for everything that writes files while the tool plans.
func (c *checkout) bind(p *plan.Plan, meanwhile string) (Result, error) {
	c.t.Helper()
	// File times are coarse, so the present files are made much older than the plan.
	c.run("find . -name .git -prune -o -type f -exec touch -t 200001010000 {} +")
	started := time.Now().Add(-time.Hour)

	before, err := c.HashInputs(c.Origin(plan.Flags{}, "", api.Provenance{}))
	if err != nil {
		c.t.Fatal(err)
	}
	before.Plan = "the digest of a plan file"
	before.Tool.Version = "1.12.6"
	c.run(meanwhile)
	planned := Result{Plan: p, Binding: before}
	err = c.Complete(&planned, started)
	return planned, err
}

// mustBind is [checkout.bind] for a plan that must be accepted.
func (c *checkout) mustBind(p *plan.Plan, meanwhile string) Result {
	c.t.Helper()
	planned, err := c.bind(p, meanwhile)
	if err != nil {
		c.t.Fatal(err)
	}
	return planned
}

// checkRefusals requires that an apply would now be refused with exactly these lines, each of the form
// "WHAT: MESSAGE". An empty want requires that the plan is still valid.
func (c *checkout) checkRefusals(planned Result, want string) {
	c.t.Helper()
	now, err := c.HashInputs(planned.Binding)
	if err != nil {
		c.t.Fatal(err)
	}
	now.Tool.Version = planned.Binding.Tool.Version // only running the tool would tell
	var lines []string
	for _, refusal := range gate.Compare(planned.Binding, now) {
		lines = append(lines, refusal.What+": "+refusal.Message)
	}
	if got := strings.Join(lines, "\n"); got != want {
		c.t.Errorf("got the refusals\n%s\nwant\n%s", got, want)
	}
}
