//go:build integration

package runner_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/runner/hooks"
	"github.com/assize-iac/assize/internal/settings"
)

func TestHookSetsVariablesAndAddsASection(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": ""})
	e.writeHook("pre-plan", `printf '# note\nTICKET=a=b c\r\nexport API_TOKEN=canary-77c1\n' >> "$ASSIZE_ENV"; echo "got canary-77c1" > "$ASSIZE_COMMENT"`)
	e.writeHook("post-plan", `echo "[$TICKET] $API_TOKEN"; echo "$TICKET planned-secret-9" > "$ASSIZE_COMMENT"`)
	st := e.openStack(settings.Plan, settings.Effective{Path: "s", Env: map[string]settings.PerMode{"TICKET": forEachMode("configured")}})
	st.Record()
	planned := `{"format_version": "1.2", "terraform_version": "1.9.0", "planned_values": {}, "resource_changes": [{"address": "a.b",
		"change": {"actions": ["create"], "after": {"k": "planned-secret-9"}, "after_sensitive": {"k": true}}}]}`
	if err := st.Hooks.Run(t.Context(), "pre-plan", hooks.Input{}); err != nil {
		t.Fatal(err)
	}
	if err := st.Hooks.Run(t.Context(), "post-plan", hooks.Input{PlanJSON: []byte(planned)}); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff("─── From the pre-plan hook:\ngot (sensitive)\n[a=b c] (sensitive)\n─── From the post-plan hook:\na=b c (sensitive)\n", st.output.String()); diff != "" {
		t.Error(diff)
	}
	want := []api.HookSection{{Hook: "pre-plan", Text: "got (sensitive)"}, {Hook: "post-plan", Text: "a=b c (sensitive)"}}
	if diff := cmp.Diff(want, st.Report().Sections); diff != "" {
		t.Error(diff)
	}
	if got := st.Report().WithoutValues().Sections; got != nil {
		t.Errorf("plan_output: summary keeps %v", got)
	}
}

func TestHookCredentialsAreMasked(t *testing.T) {
	t.Parallel()
	e := newCheckout(t, map[string]string{"s/main.tf": ""})
	e.writeHook("pre-plan", `printf 'DB_URL=postgres://app:canary-41f@db/app\nDB_PASS=canary-52a\nSITE=https://example.test:8443/a\n' >> "$ASSIZE_ENV"`)
	e.writeHook("post-plan", `echo "$DB_URL $DB_PASS $SITE"`)
	st := e.openStack(settings.Plan, settings.Effective{Path: "s"})
	for _, hook := range []string{"pre-plan", "post-plan"} {
		if err := st.Hooks.Run(t.Context(), hook, hooks.Input{}); err != nil {
			t.Fatal(err)
		}
	}
	if diff := cmp.Diff("(sensitive) (sensitive) https://example.test:8443/a\n", st.output.String()); diff != "" {
		t.Error(diff)
	}
}

func TestInvalidHookOutput(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		`echo canary > "$ASSIZE_ENV"`:                     "invalid line 1",
		`echo ASSIZE_STACK=canary > "$ASSIZE_ENV"`:        "invalid line 1",
		`echo TF_CLI_ARGS_plan=canary > "$ASSIZE_ENV"`:    "invalid line 1",
		`echo AWS_PROFILE=canary > "$ASSIZE_ENV"`:         "selects the backend",
		`mkdir "$ASSIZE_ENV"`:                             "regular file",
		`yes | head -c 70000 > "$ASSIZE_COMMENT"; exit 0`: "at most 64 KiB",
	} {
		e := newCheckout(t, map[string]string{"s/main.tf": ""})
		e.writeHook("pre-plan", script)
		err := e.openStack(settings.Plan, settings.Effective{Path: "s"}).Hooks.Run(t.Context(), "pre-plan", hooks.Input{})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "canary") {
			t.Errorf("%s: got %v, want %q", script, err, want)
		}
	}
}
