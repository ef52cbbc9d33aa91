//go:build integration

package runner_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/hooks"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

// writeHook writes an executable hook script.
func (e *checkout) writeHook(name, script string) {
	e.t.Helper()
	e.writeFile(".assize/hooks/"+name+".sh", "#!/bin/sh\n"+script)
	if err := os.Chmod(e.pathOf(".assize/hooks/"+name+".sh"), 0o700); err != nil {
		e.t.Fatal(err)
	}
}

// Hooks run with the stack, the run and the paths of the plan, plus the configured variables of the
// mode.
func TestHook(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"infra/network/main.tf": ""})
	e.writeHook("pre-apply", `
echo "$ASSIZE_STACK|$ASSIZE_STACK_PATH|$ASSIZE_INSTANCE|$ASSIZE_RUN_ID|$ROLE|$(pwd)"
cat "$ASSIZE_PLAN_JSON" "$ASSIZE_PLAN_FILE"
ls -l "$ASSIZE_PLAN_JSON" "$ASSIZE_PLAN_FILE" | cut -c1-10
echo changed > "$ASSIZE_PLAN_FILE"
echo "$ASSIZE_PLAN_FILE" > where
echo "$API_TOKEN" >&2
`)
	e.writeHook("pre-plan", `echo "[$ASSIZE_PLAN_JSON$ASSIZE_PLAN_FILE]"`)
	e.writeFile("plan", "the plan")
	s := settings.Effective{Path: "infra/network", Instance: "prod", Env: map[string]settings.PerMode{
		"ROLE": {Plan: stringPointer("reader"), Apply: stringPointer("deployer")}, "API_TOKEN": forEachMode("canary-4f1e"),
	}}
	st := e.openStack(settings.Apply, s)
	if err := st.Hooks.Run(context.Background(), "pre-apply", hooks.Input{RunID: "run_1", PlanJSON: []byte(`{"json": 1} `), PlanFile: e.pathOf("plan")}); err != nil {
		t.Fatal(err)
	}
	dir, err := filepath.EvalSymlinks(e.pathOf("infra/network"))
	if err != nil {
		t.Fatal(err)
	}
	want := "infra/network:prod|infra/network|prod|run_1|deployer|" + dir + "\n" + `{"json": 1} the plan-rw-------` + "\n-rw-------\n(sensitive)\n"
	if diff := cmp.Diff(want, st.output.String()); diff != "" {
		t.Error(diff)
	}
	if got := e.readFile("plan"); got != "the plan" {
		t.Errorf("a hook changed the plan into %q", got)
	}
	where := strings.TrimSpace(e.readFile("infra/network/where"))
	if _, err := os.Stat(where); !strings.HasPrefix(where, e.pathOf("infra/network/.assize/instances/prod/")) || err == nil {
		t.Errorf("the copy was %s, and is still there: %v", where, err == nil)
	}
	st = e.openStack(settings.Plan, s, "ASSIZE_PLAN_FILE=/of/another/run")
	for _, name := range []string{"pre-plan", "post-plan"} { // one of them does not exist
		if err := st.Hooks.Run(context.Background(), name, hooks.Input{}); err != nil {
			t.Fatal(err)
		}
	}
	if got := st.output.String(); got != "[]\n" {
		t.Errorf("got %q", got)
	}
}

// TestFailingHooksGiveHints also covers hooks that cannot be run.
func TestFailingHooksGiveHints(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name, want, hint string
		do               func(e *checkout, path string) error
	}{
		{name: "it fails", want: "the hook pre-plan ended with exit code 7", do: func(e *checkout, path string) error { return nil }},
		{
			name: "it is not executable",
			want: "the hook PATH cannot be executed",
			hint: "chmod +x PATH",
			do:   func(e *checkout, path string) error { return os.Chmod(path, 0o600) },
		},
		{
			name: "it is a directory",
			want: "the hook PATH is not a regular file",
			hint: "remove it, or put a script there",
			do: func(e *checkout, path string) error {
				return errors.Join(os.Remove(path), os.Mkdir(path, 0o700))
			},
		},
		{
			name: "it leads out",
			want: "the hook PATH is a symbolic link to a file outside ROOT",
			hint: "replace the link with the script",
			do: func(e *checkout, path string) error {
				return errors.Join(os.Remove(path), os.Symlink("/bin/true", path))
			},
		},
		{
			name: "no shebang line",
			want: "PATH is neither a script nor a program for this machine",
			hint: "begin a script with #!/bin/sh",
			do: func(e *checkout, path string) error {
				return os.WriteFile(path, []byte("exit 7\n"), 0o700)
			},
		},
		{name: "it leads nowhere", want: "PATH cannot be read: no such file or directory", do: func(e *checkout, path string) error {
			return errors.Join(os.Remove(path), os.Symlink("gone", path))
		}},
		{name: "it leads to another script", want: "the hook pre-plan ended with exit code 7", do: func(e *checkout, path string) error {
			return errors.Join(os.Rename(path, e.pathOf("script")), os.Symlink("../../script", path))
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			e := newCheckout(t, map[string]string{"s/main.tf": ""})
			e.writeHook("pre-plan", "exit 7")
			path := e.pathOf(".assize/hooks/pre-plan.sh")
			if err := tc.do(e, path); err != nil {
				t.Fatal(err)
			}
			err := e.openStack(settings.Plan, settings.Effective{Path: "s"}).Hooks.Run(context.Background(), "pre-plan", hooks.Input{})
			short := strings.NewReplacer(path, "PATH", e.root, "ROOT")
			if err == nil || short.Replace(err.Error()) != tc.want || short.Replace(problem.Hint(err)) != tc.hint {
				t.Errorf("got %v (%s), want %s (%s)", err, problem.Hint(err), tc.want, tc.hint)
			}
		})
	}
}

// An interrupt reaches the child process that a hook waits for.
func TestInterruptedHook(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": ""})
	// The marker comes from the process that waits: a shell ignores an interrupt that
	// arrives while a command such as touch ends normally.
	e.writeHook("pre-plan", `(while :; do date +%N > alive; sleep 0.05; done) > /dev/null 2>&1 &
(: > started; exec sleep 60)
`)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	interrupted := make(chan time.Time, 1)
	go func() {
		for e.readFile("s/started") == "absent" {
			time.Sleep(10 * time.Millisecond)
		}
		interrupted <- time.Now()
		cancel()
	}()
	err := e.openStack(settings.Plan, settings.Effective{Path: "s"}).Hooks.Run(ctx, "pre-plan", hooks.Input{})
	if !errors.Is(err, tofu.ErrInterrupted) || err.Error() != "the hook pre-plan was interrupted" {
		t.Fatalf("got %v", err)
	}
	if took := time.Since(<-interrupted); took > 8*time.Second {
		t.Errorf("it took %s", took)
	}
	last := e.readFile("s/alive")
	time.Sleep(300 * time.Millisecond)
	if e.readFile("s/alive") != last {
		t.Error("the hook's background process is still running")
	}
}

// If the stack is the root, Git must ignore everything in .assize except the hooks.
func TestHooksCanBeCommitted(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"main.tf": ""})
	e.writeHook("pre-plan", "")
	st := e.openStack(settings.Plan, settings.Effective{Path: ".", Instance: "prod"})
	e.writeFile(".assize/tmp-dead/plan.tfplan", "secrets")
	e.writeFile(".assize/instances/prod/tmp-dead/plan.tfplan", "secrets")
	e.writeFile(".assize/instances/other/tmp-dead/plan.tfplan", "of another instance")
	e.writeFile(".assize/hooks/tmp-dead", "")
	st.planAndSave(runner.Options{})
	if diff := cmp.Diff([]string{".assize/hooks/pre-plan.sh", ".assize/hooks/tmp-dead", "main.tf"}, e.listUnignoredFiles()); diff != "" {
		t.Error(diff)
	}
	if e.readFile(".assize/instances/other/tmp-dead/plan.tfplan") == "absent" || e.readFile(".assize/instances/prod/tmp-dead/plan.tfplan") != "absent" {
		t.Error("an instance must clean up only its own directory")
	}
}

// A conditional plan keeps its JSON, but nothing that could be applied.
func TestConditionalPlan(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{
		"s/main.tf":          "variable \"size\" {}\nvariable \"from\" {}\noutput \"is\" { value = \"${var.from} ${var.size}\" }\n",
		"s/prod.tfvars":      `size = "prod"`,
		"mirror/s/main.tf":   "variable \"size\" {}\nvariable \"from\" {}\noutput \"is\" { value = \"mirror ${var.from} ${var.size}\" }\n",
		"mirror/s/.assize/x": "",
	})
	st := e.openStack(settings.Plan, settings.Effective{Path: "s", Instance: "prod", VarFiles: []string{"prod.tfvars"}})
	if _, err := st.Plans.Kept(); problem.Code(err) != api.NotFound {
		t.Errorf("no plan is saved, but got %v", err)
	}
	p, err := st.Plan(context.Background(), runner.Options{Overlay: func(string) (*runner.Overlay, error) {
		return &runner.Overlay{Dir: e.pathOf("mirror/s"), Environ: []string{"TF_VAR_from=over"}}, nil
	}})
	if err != nil {
		t.Fatalf("%v\n%s", err, st.output)
	}
	defer p.Close()
	if !p.Conditional || !strings.Contains(string(p.Plan.Raw), "mirror over prod") {
		t.Errorf("conditional %t: %s", p.Conditional, p.Plan.Raw)
	}
	if err := st.Save(p, "", []byte("warrant")); problem.Code(err) != api.Internal {
		t.Errorf("Save did not fail as expected: %v", err)
	}
	keep := func() {
		if err := st.Keep(p, []byte("sealed")); err != nil {
			t.Fatal(err)
		}
	}
	keep()
	if info, err := os.Stat(e.pathOf("s/.assize/instances/prod/plan.judged.json")); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	kept, err := st.Plans.Kept()
	raw, warrant := kept.Plan, kept.Warrant
	if err != nil || string(raw) != string(p.Plan.Raw) || string(warrant) != "sealed" {
		t.Errorf("kept %q, %v", warrant, err)
	}
	// A new plan voids it, and so does an apply.
	if voided, err := st.Plans.Void(""); voided || err != nil {
		t.Errorf("voided %t, %v", voided, err)
	}
	e.assertNotKept(st)
	st.Env.Export("TF_VAR_from=x")
	st.planAndSave(runner.Options{})
	keep()
	saved, err := st.Take("")
	if err != nil {
		t.Fatal(err)
	}
	defer saved.Close()
	if err := saved.Claim(); err != nil {
		t.Fatal(err)
	}
	e.assertNotKept(st)
	e.writeFile("s/.assize/instances/prod/plan.judged.json", `{"plan": "canary"}`)
	if _, err := st.Plans.Kept(); problem.Code(err) != api.Stale || strings.Contains(err.Error(), "canary") {
		t.Errorf("got %v", err)
	}
}

func (e *checkout) assertNotKept(st *opened) {
	e.t.Helper()
	if _, err := st.Plans.Kept(); problem.Code(err) != api.NotFound {
		e.t.Errorf("the plan is still saved: %v", err)
	}
}

// Saving a plan elsewhere does not remove files that are named like a conditional plan's.
func TestVoidElsewhere(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": "", "s/x.judged.json": "mine"})
	if _, err := e.openStack(settings.Plan, settings.Effective{Path: "s"}).Plans.Void("x"); err != nil || e.readFile("s/x.judged.json") != "mine" {
		t.Errorf("got %v", err)
	}
}
