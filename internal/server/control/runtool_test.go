//go:build integration

package control_test

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

// planManifest starts a run of the files, and returns the manifest of its plan.
func (w runWorld) planManifest(cli string, files map[string]string) attempt.Manifest {
	w.t.Helper()
	tree := fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	var packed bytes.Buffer
	w.must(archive.Pack(&packed, tree, slices.Sorted(maps.Keys(files))))
	w.startRun(run.Request{Configuration: w.uploadVersion(w.t, packed.String()), CLI: cli, PlanOnly: true})
	ctx, s := w.t.Context(), session{bootstrap: mint.RunToken(), token: mint.RunToken(), tool: mint.RunToken()}
	a, err := w.store.ClaimAttempt(ctx, "host", 2, time.Hour, s.bootstrap)
	w.must(err)
	m, err := w.OpenSession(ctx, s.bootstrap, s.request())
	w.must(err)
	w.must(w.EndAttempt(ctx, a, attempt.Result{Outcome: run.OutcomeFailed, Error: "not executed"}))
	w.must(w.store.ReleaseAttempt(ctx, a))
	return m
}

// chosenTool returns the tool and the exact version that a manifest's choice settles on, as far as it does.
func chosenTool(m attempt.Manifest) (name, version string) {
	switch choice := m.ToolChoice; {
	case choice.Refusal != "":
		return "none", "latest"
	case choice.Tool() == "":
		return "", "latest"
	default:
		return choice.Tool(), cmp.Or(choice.Candidates[0].Exact(), "latest")
	}
}

func TestRunToolSelection(t *testing.T) {
	w := newRunWorld(t)
	expect := func(m attempt.Manifest, tool, why string) {
		t.Helper()
		name, version := chosenTool(m)
		output := m.ToolChoice.Explain(name) + m.ToolChoice.Refusal
		if got := name + " " + version; got != tool || !strings.Contains(output, why) {
			t.Errorf("got %s (%s), want %s (%s)", got, output, tool, why)
		}
	}
	change := func(edit func(*run.Settings)) { w.must(w.ChangeRunSettings(t.Context(), w.owner, w.stack, nil, edit)) }
	expect(w.planManifest("", nil), " latest", "")
	expect(w.planManifest("terraform", nil), "terraform latest", "the CLI")
	change(func(s *run.Settings) { s.TerraformRelease, s.WorkingDirectory = true, "app" })
	expect(w.planManifest("", nil), "terraform latest", "terraform-version")
	pinned := map[string]string{".opentofu-version": "min-required", "app/main.tf": `terraform { required_version = ">= 1.9" }`}
	expect(w.planManifest("", pinned), "tofu 1.9.0", "version 1.9.0 from .opentofu-version")

	// The state has only built-in resources, so only the record of the run names its tool.
	s := w.startApply()
	w.must(w.writeState(s, 1))
	w.succeedAttempt(s)
	expect(w.planManifest("", nil), "tofu latest", "the run that wrote the state")
	expect(w.planManifest("terraform", nil), "none latest", "--tool tofu|terraform")
	change(func(s *run.Settings) { s.Tool = "terraform" })
	expect(w.planManifest("tofu", pinned), "terraform latest", "the stack's settings")
}

func TestVersionFileOverridesTheVersionFromInit(t *testing.T) {
	w := newRunWorld(t)
	change := func(edit func(*run.Settings)) { w.must(w.ChangeRunSettings(t.Context(), w.owner, w.stack, nil, edit)) }
	expect := func(files map[string]string, version, why string) {
		t.Helper()
		m := w.planManifest("tofu", files)
		_, got := chosenTool(m)
		if output := m.ToolChoice.Explain("tofu"); got != version || !strings.HasSuffix(output, why) {
			t.Errorf("got %s (%s), want %s (%s)", got, output, version, why)
		}
	}
	pinned := map[string]string{".opentofu-version": "1.9.1"}
	change(func(s *run.Settings) { s.Tool, s.TerraformVersion = "tofu", "1.12.6" })
	change(func(s *run.Settings) { s.VersionFromInit = true })
	expect(nil, "1.12.6", "from the stack's settings")
	expect(pinned, "1.9.1", "from .opentofu-version")
	change(func(s *run.Settings) { s.TerraformVersion = "1.11.0" })
	expect(pinned, "1.11.0", "from the stack's settings, which overrides .opentofu-version")
}
