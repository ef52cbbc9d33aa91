//go:build integration

package job

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

const probeConfiguration = `
terraform {
  required_providers {
    probe = { source = "example/probe" }
  }
}
resource "probe_thing" "a" { name = "a" }
`

// newProbeServer has the probe provider and its schema. Its runners have no cache and no
// registry, like pods in a closed network.
func newProbeServer(t *testing.T, files map[string]string) (s *fakeServer, digest string) {
	dir, packed := t.TempDir(), new(bytes.Buffer)
	script := fmt.Sprintf("#!/bin/sh\nprobe=/run/assize/%s\n[ -e $probe ] || probe=%q\nexec \"$probe\" -probe-provider\n", filepath.Base(os.Args[0]), os.Args[0])
	testkit.Must(t, os.WriteFile(filepath.Join(dir, "terraform-provider-probe"), []byte(script), 0o755))
	testkit.Must(t, os.WriteFile(filepath.Join(dir, "terraform-provider-probe_platform"), providerBinary(t, "random"), 0o755))
	testkit.Must(t, archive.PackProvider(packed, dir))
	digest, err := archive.HashProvider(dir)
	testkit.Must(t, err)
	files[lockFile] = fmt.Sprintf("provider \"registry.opentofu.org/example/probe\" {\n version = \"1.0.0\"\n hashes = [%q]\n}", archive.ProviderChecksum(digest))
	s = newServer(t, "tofu", files)
	s.boot.ProviderCache, s.ProviderHost, s.stored[digest] = "", hostOn, packed.Bytes()
	s.Extract = digest
	s.expectPhase(run.PhasePolicy, run.OutcomeSucceeded)
	s.Extract = ""
	if !s.result.Extracted || s.schemas[digest] == nil {
		t.Fatalf("no schema was extracted: %+v %s", s.result, s.chunks)
	}
	return s, digest
}

// planProbe executes the plan phase, and returns its log and the calls that the probe got.
func (s *fakeServer) planProbe(env ...attempt.Variable) (log, calls string) {
	s.t.Helper()
	s.Inputs.Variables = env
	log = s.expectPhase(run.PhasePlan, run.OutcomeSucceeded, "1 to add")
	s.HostUse = s.result.HostUse
	root, err := os.OpenRoot(s.t.TempDir())
	testkit.Must(s.t, err)
	defer root.Close()
	testkit.Must(s.t, archive.Unpack(bytes.NewReader(s.stored[string(run.FileObserved)]), root, nil))
	text, err := root.ReadFile("calls")
	testkit.Must(s.t, err)
	return log, string(text)
}

func envVariable(name, value string) attempt.Variable {
	return attempt.Variable{Key: name, Value: value, Env: true}
}

func TestSharedSchema(t *testing.T) {
	t.Parallel()
	s, digest := newProbeServer(t, map[string]string{"main.tf": probeConfiguration + `provider "probe" { site = "a" }`})
	log, calls := s.planProbe(envVariable("AWS_REGION", "eu-west-1"))
	assertLacks(t, log+calls, "provider host", "Schema")

	// The policy phase could not even download the provider.
	packed := s.stored[digest]
	delete(s.stored, digest)
	s.Request.SavePlan = true
	s.expectPhase(run.PhasePolicy, run.OutcomeSucceeded)
	assertContains(t, string(s.stored["plan-json"]), `"after":{"name":"a"}`)
	assertContains(t, string(s.stored["schemas"]), "probe_thing")

	s.stored[digest], s.schemas[digest] = packed, s.schemas[digest][:40]
	s.expectPhase(run.PhasePolicy, run.OutcomeSucceeded, "cannot use the stored schema")
	s.Inputs.Variables = []attempt.Variable{envVariable("PROBE_CRASH", "ApplyResourceChange")}
	s.expectPhase(run.PhaseApply, run.OutcomeUncertain, "probe crash in ApplyResourceChange")
}

func TestCIJobShowsItsPlanWithoutProviders(t *testing.T) {
	s, digest := newProbeServer(t, map[string]string{"main.tf": probeConfiguration + `provider "probe" { site = "a" }`})
	delete(s.schemas, digest)
	t.Setenv("TF_CLI_CONFIG_FILE", os.DevNull)
	s.boot.ProviderMirror = t.TempDir()
	installed := filepath.Join(s.boot.ProviderMirror, "registry.opentofu.org/example/probe/1.0.0", runtime.GOOS+"_"+runtime.GOARCH)
	testkit.Must(t, os.MkdirAll(filepath.Dir(installed), 0o755))
	testkit.Must(t, archive.UnpackProvider(bytes.NewReader(s.stored[digest]), digest, installed))
	s.job = &Host{Dir: filepath.Join(t.TempDir(), "run"), Log: io.Discard, Schemas: Schemas{}}
	s.planProbe()
	delete(s.stored, digest)
	s.expectPhase(run.PhasePolicy, run.OutcomeSucceeded)
	assertContains(t, string(s.stored["plan-json"]), `"after":{"name":"a"}`)
}

func TestSchemaDependsOnRun(t *testing.T) {
	t.Parallel()
	s, _ := newProbeServer(t, map[string]string{"main.tf": probeConfiguration})
	log, calls := s.planProbe(envVariable("PROBE_SITE", "here"))
	assertLacks(t, log, "provider host")
	assertContains(t, calls, "GetProviderSchema")

	s, _ = newProbeServer(t, map[string]string{"main.tf": probeConfiguration, "site": ""})
	log, _ = s.planProbe()
	assertContains(t, log, "repeating the plan without the provider host")
	s.expectPhase(run.PhasePolicy, run.OutcomeSucceeded)
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "not using the provider host: the plan succeeded only without it", "1 added")
}

func TestHostSwitches(t *testing.T) {
	for _, c := range []struct{ server, agent, variable, setting, want string }{
		{want: "auto"},
		{server: "on", want: "on"},
		{agent: "on", setting: "auto", want: "auto"},
		{setting: "off", variable: "on", want: "on"},
		{setting: "off", want: "auto: provider_host is off"},
		{server: "on", variable: "off", want: "auto: ASSIZE_PROVIDER_HOST is off"},
		{server: "off", variable: "on", want: "on: the server runs with --provider-host off"},
		{agent: "off", want: "auto: the agent runs with --provider-host off"},
		{variable: "yes", want: `: invalid ASSIZE_PROVIDER_HOST "yes": must be auto, on or off`},
	} {
		tree, err := os.OpenRoot(t.TempDir())
		testkit.Must(t, err)
		defer tree.Close()
		if c.setting != "" {
			testkit.Must(t, tree.WriteFile("assize.yaml", []byte("provider_host: "+c.setting), 0o644))
		}
		j := &job{Manifest: attempt.Manifest{ProviderHost: c.server}, boot: attempt.Bootstrap{ProviderHost: c.agent},
			stack: runner.New(tofu.Tool{Env: []string{hostVariable + "=" + c.variable}}, "")}
		got, refusal, err := (&workspace{job: j, tree: tree}).hostMode()
		if err = cmp.Or(err, refusal); err != nil {
			got += ": " + err.Error()
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
