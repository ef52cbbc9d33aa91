//go:build e2e

package estate

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/estatetest"
)

// A checkout is a developer's clone of the estate.
type checkout struct {
	shell
	tool  shell // for the bare tool, in the same directory
	cloud *cloud
}

// A change is one commit, and the right result of planning and applying it.
type change struct {
	edits    []estatetest.Edit
	stacks   []string // the arguments of assize plan, if they are not dev's affected stacks
	destroys int      // including replacements
	effects  []effect
}

// An effect is the result of a change in one stack.
type effect struct {
	stack   string
	shown   []string // in the review
	stored  string   // in the state afterwards
	removed string   // from the state
}

func newCheckout(t *testing.T, c *cloud) *checkout {
	dir := estatetest.Checkout(t, addStarterPack, estatetest.Remove(estatetest.Platform))
	w := &checkout{shell: newShell(t, c, dir, ""), tool: newToolShell(t, c, dir), cloud: c}
	w.run(t, "git", "init", "--initial-branch", "main")
	return w
}

func (w *checkout) commit(t *testing.T, message string) {
	w.run(t, "git", "add", "--all")
	w.run(t, "git", "-c", "user.name=author", "-c", "user.email=author@example.test", "commit", "--allow-empty", "--message", message)
}

// setPassword changes the database's password for all later commands.
func (w *checkout) setPassword(password string) {
	w.shell = w.with("TF_VAR_database_password=" + password)
	w.tool = w.tool.with("TF_VAR_database_password=" + password)
}

// assize runs a command, and requires its exit code and that it prints no credential.
func (w *checkout) assize(t *testing.T, exit int, args ...string) result {
	t.Helper()
	program, err := filepath.Abs(*assize)
	check(t, err)
	r := w.try(t, append([]string{program}, args...)...)
	w.cloud.forbidCredentials(t, r.command, r.output())
	if r.exit != exit {
		t.Fatalf("want exit %d from %s", exit, r)
	}
	return r
}

// plan returns the results of assize plan.
func (w *checkout) plan(t *testing.T, args ...string) []api.StackResult {
	t.Helper()
	r := w.assize(t, 0, append([]string{"plan", "--json"}, args...)...)
	forbidNeedlessMasks(t, r.command, r.stderr)

	events := strings.Split(strings.TrimSpace(r.stdout), "\n")
	var last struct{ Rollout api.Rollout }
	if err := json.Unmarshal([]byte(events[len(events)-1]), &last); err != nil || len(last.Rollout.Stacks) == 0 {
		t.Fatalf("no stacks were planned (%v): %s", err, r)
	}
	return last.Rollout.Stacks
}

// expectUnchanged requires that a plan of the stacks has nothing to do.
func (w *checkout) expectUnchanged(t *testing.T, args ...string) {
	t.Helper()
	for _, s := range w.plan(t, args...) {
		if s.Status != "unchanged" {
			t.Errorf("%s is %s, want unchanged: %+v", s.Stack, s.Status, s.Summary)
		}
	}
}

// startBranch commits edits on a branch, which is merged by endBranch.
func (w *checkout) startBranch(t *testing.T, edits ...estatetest.Edit) {
	w.run(t, "git", "checkout", "-B", "topic")
	estatetest.Apply(t, w.dir, edits...)
	w.commit(t, t.Name())
}

func (w *checkout) endBranch(t *testing.T) {
	w.run(t, "git", "checkout", "-B", "main")
}

// deliver takes a change through one plan and one apply.
func (w *checkout) deliver(t *testing.T, c change) {
	t.Helper()
	w.startBranch(t, c.edits...)
	defer w.endBranch(t)

	applied := false
	defer func() {
		if !applied { // the next task must start from a deployed commit
			deploy(t, w.tool, c.listStacks()...)
		}
	}()

	w.review(t, c)
	r := w.assize(t, 0, "apply")
	applied = true
	forbidNeedlessMasks(t, r.command, r.output())
	w.cloud.expectEffects(t, c.effects)
}

func (w *checkout) review(t *testing.T, c change) {
	t.Helper()
	selection := c.stacks
	if selection == nil {
		selection = []string{"--base", "main", "live/dev/**"}
	}

	destroys := 0
	for _, s := range w.plan(t, selection...) {
		if len(s.MayMoveTo) > 0 {
			t.Errorf("%s is suspected of moving an object to %v: %v", s.Stack, s.MayMoveTo, s.Warnings)
		}
		if s.Summary == nil {
			continue
		}
		destroys += s.Summary.Destroy
		if s.Summary.BlastRadius > 0 && !slices.Contains(c.listStacks(), s.Stack) {
			t.Errorf("%s has unexpected changes: %+v", s.Stack, s.Summary)
		}
	}
	if destroys != c.destroys {
		t.Errorf("the plans destroy %d objects, want %d", destroys, c.destroys)
	}

	for _, e := range c.effects {
		r := w.assize(t, 0, "show", e.stack)
		expectShown(t, r.command, r.stdout, e.shown...)
	}
}

func (c change) listStacks() (stacks []string) {
	for _, e := range c.effects {
		stacks = append(stacks, e.stack)
	}
	return stacks
}
