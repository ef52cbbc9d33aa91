package runner_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/planflags"
	"github.com/assize-iac/assize/internal/runner/planstore"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/tofutest"
)

func (st *stage) takeSaved() *runner.Saved {
	st.t.Helper()
	saved, err := st.Take("")
	if err != nil {
		st.t.Fatal(err)
	}
	st.t.Cleanup(saved.Close)
	return saved
}

func (st *stage) readState() string {
	data, _ := os.ReadFile(filepath.Join(st.dir, "terraform.tfstate"))
	return string(data)
}

func TestApply(t *testing.T) {
	t.Parallel()
	st := newStage(t, nil)
	b := st.planAndSave()
	saved := st.takeSaved()
	if saved.Digest != b.Plan || string(saved.Warrant) != "warrant" {
		t.Errorf("loaded %s with %q, but saved %s", saved.Digest, saved.Warrant, b.Plan)
	}
	// The claimed plan is applied, even if its file changes now.
	st.writeFile(planstore.DefaultFile, "another plan")
	p, err := st.Read(context.Background(), saved, b)
	if err != nil {
		t.Fatal(err)
	}
	if p.Digest != b.Document {
		t.Error("the plan shown differs from the saved plan")
	}
	state, err := st.Apply(context.Background(), saved, allowDecision(t, b))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(&api.State{Lineage: "lineage-1", Serial: 1}, state); diff != "" {
		t.Error(diff)
	}
	saved.Close()
	if diff := cmp.Diff([]string{".gitignore"}, st.privateFiles()); diff != "" {
		t.Errorf("the saved plan was not consumed: %s", diff)
	}
	if _, err := st.Take(""); problem.Code(err) != api.NotFound || problem.Hint(err) != "assize plan" {
		t.Errorf("the consumed plan can be loaded again: %v", err)
	}
}

// Only one of two concurrent applies gets the plan.
func TestClaimOnce(t *testing.T) {
	t.Parallel()
	st := newStage(t, nil)
	b := st.planAndSave()
	first, second := st.takeSaved(), st.takeSaved()
	if _, err := st.Apply(context.Background(), first, allowDecision(t, b)); err != nil {
		t.Fatal(err)
	}
	_, err := st.Apply(context.Background(), second, allowDecision(t, b))
	if problem.Code(err) != api.Conflict {
		t.Errorf("the second apply: %v", err)
	}
	if got := st.readState(); got != `{"lineage":"lineage-1","serial":1}` {
		t.Errorf("the state is %s", got)
	}
}

// If a new plan is saved between evaluation and apply, its warrant stays and nothing is applied.
func TestClaimOfReplacedPlan(t *testing.T) {
	t.Parallel()
	st := newStage(t, nil)
	b := st.planAndSave()
	saved := st.takeSaved()
	st.writeFile(".assize/plan.warrant.json", "another warrant")
	_, err := st.Apply(context.Background(), saved, allowDecision(t, b))
	if err == nil || err.Error() != "another plan was saved meanwhile" {
		t.Errorf("got %v", err)
	}
	saved.Close()
	if diff := cmp.Diff([]string{".gitignore", "plan.tfplan", "plan.warrant.json", "rendered"}, st.privateFiles()); diff != "" {
		t.Error(diff)
	}
	if st.readState() != "" {
		t.Error("the plan was applied")
	}
}

func TestTake(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name string
		do   func(*stage)
		code api.Code
	}{
		{name: "no plan", do: func(st *stage) { os.Remove(filepath.Join(st.dir, planstore.DefaultFile)) }, code: api.NotFound},
		{name: "no warrant", do: func(st *stage) { os.Remove(filepath.Join(st.dir, ".assize", "plan.warrant.json")) }, code: api.Stale},
		{name: "a directory", do: func(st *stage) {
			path := filepath.Join(st.dir, planstore.DefaultFile)
			os.Remove(path)
			os.Mkdir(path, 0o700)
		}, code: api.Invalid},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			st := newStage(t, nil)
			st.planAndSave()
			tc.do(st)
			if _, err := st.Take(""); problem.Code(err) != tc.code || problem.Hint(err) == "" {
				t.Errorf("got %v (%s)", err, problem.Code(err))
			}
		})
	}
}

// A failed apply still consumes the warrant, and its error states only what is known.
func TestFailedApply(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name    string
		serial  int // of the state before
		apply   tofutest.Fault
		pull    tofutest.Fault
		cancel  bool
		want    string
		unknown bool // the state
	}{
		{name: "it ends with an error after doing something", serial: 3, apply: tofutest.Fault{Exit: 1}, pull: tofutest.Fault{}, cancel: false,
			want: "tofu apply ended with exit code 1; the state has changed from serial 3 to 4: part of the plan may have been applied", unknown: false},
		{name: "it ends with an error in a new stack", serial: 0, apply: tofutest.Fault{Exit: 1}, pull: tofutest.Fault{}, cancel: false,
			want: "tofu apply ended with exit code 1; there is a state now, with serial 1: part of the plan may have been applied", unknown: false},
		{name: "it is killed", serial: 3, apply: tofutest.Fault{Die: true}, pull: tofutest.Fault{}, cancel: false,
			want: "tofu apply was killed (killed); the state has not changed, but the tool may have changed something that the state does not show", unknown: false},
		{name: "it is interrupted", serial: 3, apply: tofutest.Fault{Hang: true}, pull: tofutest.Fault{}, cancel: true,
			want: "tofu apply was interrupted; the state has changed from serial 3 to 4: part of the plan may have been applied", unknown: false},
		{name: "the state cannot be read", serial: 3, apply: tofutest.Fault{Exit: 1}, pull: tofutest.Fault{Exit: 1}, cancel: false,
			want: "tofu apply ended with exit code 1; the state cannot be read, so the outcome is unknown", unknown: true},
		{name: "the state is nonsense", serial: 3, apply: tofutest.Fault{Exit: 1}, pull: tofutest.Fault{Out: "hunter2"}, cancel: false,
			want: "tofu apply ended with exit code 1; the state cannot be read, so the outcome is unknown", unknown: true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			st := newStage(t, nil)
			for range tc.serial {
				tofutest.Advance(st.dir)
			}
			b := st.planAndSave()
			saved := st.takeSaved()
			st.fake.Follow(t, tofutest.Script{Faults: map[string]tofutest.Fault{"apply": tc.apply, "state pull": tc.pull}})
			ctx, cancel := context.WithCancel(context.Background())
			defer cancel()
			if tc.cancel {
				go func() {
					st.fake.Await(t, "(hangs)")
					cancel()
				}()
			}
			state, err := st.Apply(ctx, saved, allowDecision(t, b))
			if err == nil || err.Error() != tc.want || (state == nil) != tc.unknown {
				t.Errorf("got %v (state %v), want %s", err, state, tc.want)
			}
			if !strings.HasPrefix(problem.Hint(err), "assize plan") {
				t.Errorf("hint %q", problem.Hint(err))
			}
			saved.Close()
			if diff := cmp.Diff([]string{".gitignore"}, st.privateFiles()); diff != "" {
				t.Errorf("the plan can be replayed: %s", diff)
			}
		})
	}
}

// After a forced stop, the error still describes the state.
func TestForcedApply(t *testing.T) {
	t.Parallel()
	st := newStage(t, nil)
	b := st.planAndSave()
	saved := st.takeSaved()
	st.fake.Follow(t, tofutest.Script{Faults: map[string]tofutest.Fault{"apply": {Hang: true, Deaf: true}}})
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	force := make(chan struct{})
	st.Console.Force, st.Console.Grace = force, 100*time.Millisecond
	go func() {
		st.fake.Await(t, "(hangs)")
		cancel()
		close(force)
	}()
	state, err := st.Apply(ctx, saved, allowDecision(t, b))
	want := "tofu apply was killed (killed); the state has not changed, but the tool may have changed something that the state does not show"
	if err == nil || err.Error() != want || state == nil {
		t.Errorf("got %v (state %v), want %s", err, state, want)
	}
}

func TestInterruptedBeforeItBegan(t *testing.T) {
	t.Parallel()
	st := newStage(t, nil)
	b := st.planAndSave()
	saved := st.takeSaved()
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := st.Apply(ctx, saved, allowDecision(t, b))
	if err == nil || err.Error() != "interrupted; nothing was applied" {
		t.Errorf("got %v", err)
	}
	if _, err := os.Stat(filepath.Join(st.dir, ".assize", "plan.warrant.json")); err != nil {
		t.Error("the plan was consumed although the apply had not started")
	}
}

func TestPrepareMayNotChangeTheLockFile(t *testing.T) {
	t.Parallel()
	st := newStage(t, nil)
	if err := st.Prepare(context.Background()); err != nil {
		t.Fatal(err)
	}
	if got := st.fake.Calls(t); len(got) != 1 || got[0] != "init -input=false -lockfile=readonly" {
		t.Errorf("called %q", got)
	}
}

func TestUnknownFlag(t *testing.T) {
	t.Parallel()
	if _, err := planflags.Of(api.Binding{Flags: []string{"-state=elsewhere"}}); problem.Code(err) != api.Stale {
		t.Errorf("got %v", err)
	}
}

// allowDecision returns a gate decision for the plan with this binding.
func allowDecision(t *testing.T, b api.Binding) gate.Decision {
	t.Helper()
	b.Provenance.Kind = api.ManualRun
	w, err := gate.Issue("run_"+strings.Repeat("0", 32), b, ".", nil, api.Summary{}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return gate.Decide(gate.Facts{Warrant: w, Now: b})
}

func TestApplyNeedsDecision(t *testing.T) {
	t.Parallel()
	st := newStage(t, nil)
	other := st.planAndSave()
	other.Plan = "sha256:other"
	for name, decision := range map[string]gate.Decision{"none": {}, "another plan": allowDecision(t, other)} {
		if _, err := st.Apply(t.Context(), st.takeSaved(), decision); problem.Code(err) != api.Stale || st.readState() != "" {
			t.Errorf("%s: error %v, state %q", name, err, st.readState())
		}
	}
}
