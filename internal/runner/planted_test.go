package runner_test

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/plan/secret/secrettest"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/tofutest"
)

// TestPlantedSecrets replays the real tool's plans for every source, format and action of a secret. The test of the same
// name in e2e generates them, and covers the outputs of the commands and the server.
func TestPlantedSecrets(t *testing.T) {
	t.Parallel()
	data, err := os.ReadFile("testdata/planted.json.gz")
	if err != nil {
		t.Fatal(err)
	}
	recordings, err := secrettest.DecodeRecordings(data)
	if err != nil || len(recordings) == 0 {
		t.Fatalf("no recordings: %v", err)
	}
	for _, r := range recordings {
		t.Run(r.Action, func(t *testing.T) {
			t.Parallel()
			for name, text := range replayPlan(t, r) {
				for cell, secrets := range r.Secrets {
					if secrettest.Shows(text, secrets) {
						t.Errorf("%s shows the secret of %s", name, cell)
					}
				}
				hidden := slices.DeleteFunc(slices.Clone(r.Harmless), func(value string) bool { return strings.Contains(text, value) })
				if len(hidden) > 0 && name != "the JSON" { // it masks whole values
					t.Errorf("%s hides %q", name, hidden)
				}
			}
		})
	}
}

// replayPlan returns the outputs of a recorded plan, by name.
func replayPlan(t *testing.T, r secrettest.Recording) map[string]string {
	fake := tofutest.New(t, tofutest.Script{Plan: r.Plan, Faults: map[string]tofutest.Fault{"plan": {Out: r.Text}}})
	st := &stage{t: t, fake: fake, output: &bytes.Buffer{}, dir: t.TempDir()}
	for name, text := range r.Files {
		st.writeFile(name, text)
	}
	if r.State != "" {
		st.writeFile("terraform.tfstate", r.State)
	}
	var err error
	environ := append(slices.Clone(fake.Env), "PATH="+os.Getenv("PATH"))
	if st.Stack, err = runner.Open(runner.Setup{Root: st.dir, Settings: settings.Effective{Path: "."}, Mode: settings.Plan, Environ: environ}); err != nil {
		t.Fatal(err)
	}
	st.Tool.Pin(tofu.Tool{Name: "tofu", Path: st.writeScript("tofu", "exec '"+fake.Path+`' "$@"`)}, "")
	st.Console.Out = st.output
	st.Console.Err = st.output
	st.Secrets.Declare = func() secret.Declarations { return secret.Declarations{Sensitive: r.Sensitive, Passed: r.Passed} }

	log := st.OpenLog()
	planned, err := st.Plan(t.Context(), runner.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer planned.Close()
	file, err := log.Close(nil)
	if err != nil {
		t.Fatal(err)
	}
	saved, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{
		"the console":   st.output.String(),
		"the saved log": string(saved),
		"the diff":      fmt.Sprint(review.Items(planned.Plan, nil, review.Options{State: true, Folds: true})),
		"the JSON":      string(planned.Plan.MaskedJSON(plan.Labels{})),
	}
}
