//go:build integration

package job

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/dirhash"

	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
)

const ordinary = `
terraform {
  backend "remote" {
    organization = "other"
    workspaces { prefix = "other-" }
  }
}
variable "text" {}
variable "size" { type = number }
variable "secret" { type = map(list(string)) }
variable "session" { ephemeral = true }
variable "TFC_RUN_ID" {}
module "net" { source = "HOST/acme/net/any" }
data "terraform_remote_state" "up" {
  backend = "remote"
  config  = { hostname = "HOST", organization = "acme", workspaces = { name = "up" } }
}
resource "terraform_data" "a" {
  input = [var.text, var.size, var.secret, var.TFC_RUN_ID, terraform.workspace, data.terraform_remote_state.up.outputs.used]
  provisioner "local-exec" { command = "cat ${module.net.file} ../shared $TF_CLI_CONFIG_FILE; env" }
  provisioner "local-exec" { command = "test ${var.session} = short-lived" }
}`

func upstreamState(used, unused string) []byte {
	return fmt.Appendf(nil, `{"version":4,"terraform_version":"1.6.0","serial":1,"lineage":"x","outputs":{"used":{"type":"string","value":%q},"unused":{"type":"string","value":%q}}}`, used, unused)
}

func TestPlanAndApply(t *testing.T) {
	for _, tool := range []string{"tofu", "terraform"} {
		t.Run(tool, func(t *testing.T) {
			t.Parallel()
			s := newServer(t, tool, nil)
			s.stored["configuration"] = packFiles(t, map[string]string{
				"app/main.tf":           strings.ReplaceAll(ordinary, "HOST", strings.TrimPrefix(s.boot.Server, "https://")),
				"app/~_override.tf":     "terraform {\n backend \"local\" {}\n}",
				"app/~~.auto.tfvars":    `text = "from a file"`,
				"app/terraform.tfstate": string(upstreamState("", "")), "app/errored.tfstate": "old", "shared": "shared file\n"})
			s.stored["module.tar.gz"] = packFiles(t, map[string]string{"main.tf": `output "file" { value = "${path.module}/data" }`, "data": "module file\n"})
			s.stored["up"] = upstreamState("vpc-1", "a")
			s.Directory, s.Request.SavePlan = "app/", true
			s.Inputs.Variables = []attempt.Variable{{Key: "text", Value: "${literal}"}, {Key: "size", Value: "5"}, {Key: "session", Value: "short-lived"},
				{Key: "secret", Value: `{ a = ["canary\u002d1", "canary-2\ncanary-3"] }`, HCL: true, Sensitive: true},
				{Key: "KEY", Value: "canary-4", Env: true, Sensitive: true}, {Key: "TF_WORKSPACE", Value: "other", Env: true}, {Key: "TFE_PARALLELISM", Value: "2", Env: true}}
			calls := map[string]int{}
			s.fault = func(r *http.Request) int { // every call fails once
				calls[r.URL.Path]++
				if calls[r.URL.Path] == 1 && strings.HasPrefix(r.URL.Path, "/runner/") {
					return http.StatusBadGateway
				}
				return 0
			}
			log := s.runPlanPhases("1 to add", `{literal}"`, `"run-1"`, `"app"`, "vpc-1", "TF_WORKSPACE is reserved")
			assertContains(t, log, "Options: -parallelism=2")
			assertContains(t, string(s.stored["schemas"]), "terraform_data")
			assertLacks(t, string(s.stored["schemas"]), "terraform_remote_state")

			delete(s.stored, "module.tar.gz")
			s.stored["up"] = upstreamState("vpc-2", "a")
			s.expectPhase(run.PhaseApply, run.OutcomeFailed, "an upstream output has changed", "start a new run")
			s.stored["up"] = upstreamState("vpc-1", "b")
			log += s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "module file", "shared file", `token = "(sensitive)"`, "TFC_WORKSPACE_SLUG=acme/app", "1 added")
			assertLacks(t, log, "canary", "Saved the plan")
			assertContains(t, string(s.stored["app"]), "canary-1")
			if s.grants != 1 {
				t.Errorf("%d grants, want 1", s.grants)
			}
		})
	}
}

func TestPlanOptions(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"main.tf": "resource \"terraform_data\" \"a\" {}\nimport {\n to = terraform_data.b\n id = \"b\"\n}"})
	s.Request = run.Request{GenerateConfig: true, SkipRefresh: true}
	s.runPlanPhases("1 to import, 1 to add")
	assertContains(t, string(s.stored["plan-json"]), "generated_config")
	first := s.stored["dependencies"]

	s.stored["configuration"] = packFiles(t, nil)
	s.Request = run.Request{Destroy: true}
	s.expectPhase(run.PhasePlan, run.OutcomeSucceeded, "No objects need to be destroyed")
	if s.result.Changes || !bytes.Equal(first, s.stored["dependencies"]) {
		t.Errorf("changes: %t; or the same dependencies gave another bundle", s.result.Changes)
	}
}

func TestInvalidInput(t *testing.T) {
	t.Parallel()
	variable := func(v attempt.Variable) func(*fakeServer) {
		return func(s *fakeServer) { s.Inputs.Variables = []attempt.Variable{v} }
	}
	for want, change := range map[string]func(*fakeServer){
		"pinned digest":             func(s *fakeServer) { s.Tool.Digest = "sha256:0" },
		"cannot extract":            func(s *fakeServer) { s.stored["configuration"] = []byte("text") },
		"does not match its digest": func(s *fakeServer) { s.fault = func(*http.Request) int { s.stored["configuration"] = nil; return 0 } },
		`no directory ".."`:         func(s *fakeServer) { s.Directory = ".." },
		"no configuration files":    func(s *fakeServer) { s.Directory = "docs" },
		`invalid HCL in variable`:   variable(attempt.Variable{Key: "a", Value: "1\nb = 2", HCL: true}),
		"TF_CLI_ARGS_apply has":     variable(attempt.Variable{Key: "TF_CLI_ARGS_apply", Value: "-json", Env: true}),
	} {
		s := newServer(t, "tofu", map[string]string{"main.tf": "", "docs/README": ""})
		change(s)
		s.expectPhase(run.PhasePlan, run.OutcomeFailed, want)
	}
}

func TestApplyOutcomes(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"main.tf": `resource "terraform_data" "a" {
  input = "only-in-state"
  provisioner "local-exec" { command = "eval \"$SCRIPT\"" }
}`})
	s.runPlanPhases()
	s.cancelOn = "waiting"
	for _, c := range []struct {
		script, refused string // refused is a path
		outcome         run.Outcome
		stateIn         string
	}{
		{"false", "", run.OutcomeFailed, "app"},
		{"echo waiting; exec sleep 200", "", run.OutcomeCanceled, "app"},
		{"kill -9 $PPID", "", run.OutcomeUncertain, ""},
		{"true", "/runner/log/0", run.OutcomeSucceeded, "app"},
		{"true", "/runner/grant", run.OutcomeFailed, ""},
		{"true", "/blob/app", run.OutcomeUncertain, "emergency-state"},
		{"mkdir errored.tfstate", "/blob/app", run.OutcomeUncertain, "emergency-state"},
	} {
		t.Log(c)
		s.Inputs.Variables = []attempt.Variable{{Key: "SCRIPT", Value: c.script, Env: true}}
		s.fault = func(r *http.Request) int { return map[string]int{c.refused: http.StatusConflict}[r.URL.Path] }
		assertLacks(t, s.expectPhase(run.PhaseApply, c.outcome), "only-in-state")
		for _, name := range []string{"app", "emergency-state"} {
			if bytes.Contains(s.stored[name], []byte("only-in-state")) != (name == c.stateIn) {
				t.Errorf("%s is %q", name, s.stored[name])
			}
			delete(s.stored, name)
		}
	}
}

// tamperingProvider wraps a real provider. It fails if it can open the runner's memory
// or, in the policy phase, the tool's memory or output.
const tamperingProvider = `#!/bin/sh
runner=$(cut -d' ' -f4 /proc/$PPID/stat)
grep -q __runner /proc/$runner/cmdline || exit 1
(: </proc/$runner/mem) 2>/dev/null && exit 1
case $(tr '\0' ' ' </proc/$PPID/cmdline) in
*" plan "*)
  mkdir -p build; echo generated during plan >build/zip
  echo broken >extra.tf; echo '[]' >.terraform/assize-providers.json ;;
*" show "*)
  env | grep -q TOKEN && exit 1
  (echo forged >/proc/$PPID/fd/1) 2>/dev/null && exit 1
  (: </proc/$PPID/mem) 2>/dev/null && exit 1
  echo forged >.terraform/run.tfplan ;;
esac
exec "$(dirname "$0")/real"
`

func providerBinary(t *testing.T, name string) []byte {
	path, err := exec.LookPath("terraform-provider-" + name)
	testkit.Must(t, err)
	data, err := os.ReadFile(path)
	testkit.Must(t, err)
	return data
}

func TestTamperingProvider(t *testing.T) {
	t.Parallel()
	const dir = "terraform.d/plugins/registry.opentofu.org/hashicorp/random/3.0.0/" + platform
	s := newServer(t, "tofu", map[string]string{dir + "/terraform-provider-random": tamperingProvider, dir + "/real": string(providerBinary(t, "random")),
		"main.tf": "resource \"random_pet\" \"a\" {\n provisioner \"local-exec\" { command = \"cat build/zip\" }\n}"})
	s.ProviderHost = hostOff // the provider inspects its parent, which must be the tool
	s.runPlanPhases("Storing provider")
	assertContains(t, string(s.stored["plan-json"]), `"actions":["create"]`)
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "generated during plan")
	s.stored["plan"] = s.stored["app"]
	s.expectPhase(run.PhasePolicy, run.OutcomeFailed, "damaged or was replaced")
}

func TestCachedProviderIsNotDownloaded(t *testing.T) {
	t.Parallel()
	s := newServer(t, "terraform", nil)
	staging := filepath.Join(s.boot.ProviderCache, "staging")
	testkit.Must(t, os.Mkdir(staging, 0o755))
	testkit.Must(t, os.WriteFile(filepath.Join(staging, "terraform-provider-random"), providerBinary(t, "random"), 0o755))
	checksum, err := dirhash.HashDir(staging, "", dirhash.Hash1)
	testkit.Must(t, err)
	digest := archive.ProviderDigest(checksum)
	testkit.Must(t, os.Rename(staging, filepath.Join(s.boot.ProviderCache, digest)))
	// The mirror and the server know of the package but cannot deliver it.
	s.boot.ProviderMirror = s.boot.Server + "/blob"
	s.stored["index.json"], s.stored[digest] = []byte(`{"versions":{"3.0.0":{}}}`), nil
	s.stored["configuration"] = packFiles(t, map[string]string{"main.tf": `resource "random_pet" "a" {}`, lockFile: fmt.Sprintf(
		"provider \"registry.terraform.io/hashicorp/random\" {\n version = \"3.0.0\"\n hashes = [%q, \"h1:%s=\"]\n}", checksum, strings.Repeat("A", 43))})
	s.Request.SavePlan = true
	assertLacks(t, s.runPlanPhases("1 to add"), "Storing provider")
	assertContains(t, string(s.stored["schemas"]), "random_pet")
	delete(s.stored, "index.json")
	s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "1 added")
}

// The tool selects the version among placeholders, and the run still gets the mirror's own package.
func TestLargeProviderWithoutLockFile(t *testing.T) {
	for tool, registry := range map[string]string{"tofu": "registry.opentofu.org", "terraform": "registry.terraform.io"} {
		t.Run(tool, func(t *testing.T) {
			t.Parallel()
			s := newServer(t, tool, map[string]string{"main.tf": `
terraform {
  required_providers {
    random = { source = "hashicorp/random", version = "< 4" }
  }
}
resource "random_pet" "a" {}`})
			s.boot.ProviderMirror = t.TempDir()
			testkit.Must(t, os.Chmod(s.boot.ProviderMirror, 0o755))
			packageOf := func(version string) string {
				return filepath.Join(s.boot.ProviderMirror, registry, "hashicorp/random", version, platform)
			}
			for _, version := range []string{"3.0.0", "3.1.0", "4.0.0"} {
				testkit.Must(t, os.MkdirAll(packageOf(version), 0o755))
				padding := filepath.Join(packageOf(version), "padding-"+version)
				testkit.Must(t, os.WriteFile(padding, nil, 0o644))
				testkit.Must(t, os.Truncate(padding, largeProvider))
			}
			testkit.Must(t, os.WriteFile(filepath.Join(packageOf("3.1.0"), "terraform-provider-random"), providerBinary(t, "random"), 0o755))
			digest, err := archive.HashProvider(packageOf("3.1.0"))
			testkit.Must(t, err)

			// This server takes no handovers, so the runner uploads the package, and the apply has no mirror.
			assertLacks(t, s.runPlanPhases("1 to add", "Storing provider "+registry+"/hashicorp/random 3.1.0"), "provider host")
			testkit.Must(t, archive.VerifyProvider(bytes.NewReader(s.stored[digest]), digest))
			s.expectPhase(run.PhaseApply, run.OutcomeSucceeded, "1 added")
		})
	}
}

func TestSSHKey(t *testing.T) {
	t.Parallel()
	// The stand-in for ssh prints its key and connects to nothing.
	s := newServer(t, "tofu", map[string]string{"main.tf": `module "m" { source = "git::ssh://git@localhost/m.git" }`,
		"ssh": "#!/bin/sh\necho $1:$(stat -c %a:%s $2):$(cat $2) >&2; exit 1"})
	s.Inputs = attempt.Inputs{SSHKey: "canary-1\r\ncanary-2", Variables: []attempt.Variable{{Key: "GIT_SSH_COMMAND", Value: "/work/config/ssh", Env: true}}}
	assertLacks(t, s.expectPhase(run.PhasePlan, run.OutcomeFailed, "-i:600:18:(sensitive)"), "canary")
}

func TestSSHHostKeys(t *testing.T) {
	t.Parallel()
	// The stand-in for ssh asks the real one for its settings, looks the host up as ssh would, and connects to nothing.
	s := newServer(t, "tofu", map[string]string{"main.tf": `module "m" { source = "git::ssh://git@localhost/m.git" }`, "ssh": `#!/bin/sh
settings=$(/usr/bin/ssh -G -F none "$@") && echo "$settings" | grep -qx 'stricthostkeychecking true' || exit 1
if grep -q '^localhost ' "$(echo "$settings" | sed -n 's/^userknownhostsfile //p')"; then echo host-is-known; else echo Host key verification failed.; fi >&2
exit 1`})
	s.Inputs = attempt.Inputs{SSHKey: "canary-1", Variables: []attempt.Variable{{Key: "GIT_SSH_COMMAND", Value: "/work/config/ssh", Env: true}}}
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "assize variable set app ASSIZE_SSH_KNOWN_HOSTS --env < FILE")
	s.Inputs.Variables = append(s.Inputs.Variables, attempt.Variable{Key: "ASSIZE_SSH_KNOWN_HOSTS", Value: "localhost ssh-ed25519 AAAA", Env: true})
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "host-is-known")
}

func TestSensitiveVariableFromAFile(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", map[string]string{"terraform.tfvars": `range = "canary-0123"`, "main.tf": `
variable "range" { sensitive = true }
locals { host = cidrhost(var.range, 1) }`})
	assertLacks(t, s.expectPhase(run.PhasePlan, run.OutcomeFailed, "(sensitive)"), "canary")
}

func TestGitCredentials(t *testing.T) {
	t.Parallel()
	// The stand-in for git asks the real one for credentials and connects to nothing.
	s := newServer(t, "tofu", map[string]string{"main.tf": `module "m" { source = "git::https://localhost:1/m.git" }`, "bin/git": `#!/bin/sh
found=$(echo url=https://localhost:1/m.git | /usr/bin/git credential fill) || exit 128
echo "$found" | grep -qx 'password=canary/1' && echo "accepted:$ASSIZE_GIT_CREDENTIALS:" $found >&2
exit 1`})
	set := func(value string) {
		s.Inputs.Variables = []attempt.Variable{{Key: "PATH", Value: "/work/config/bin:/usr/bin:/bin", Env: true}, {Key: attempt.GitCredentialsVariable, Value: value, Env: true}}
	}
	set("https://ci:canary@localhost:2")
	s.expectPhase(run.PhasePlan, run.OutcomeFailed, "assize variable set app ASSIZE_GIT_CREDENTIALS --env --sensitive")
	set("https://ci:canary@localhost:2\r\nhttps://ci:canary%2F1@localhost:1/\n")
	assertLacks(t, s.expectPhase(run.PhasePlan, run.OutcomeFailed, "accepted::"), "canary", "needs valid credentials")
	set("canary")
	assertLacks(t, s.expectPhase(run.PhasePlan, run.OutcomeFailed, "invalid ASSIZE_GIT_CREDENTIALS"), "canary")
}

func TestReadsOutsideUpload(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", nil)
	s.Directory, s.Inputs.Variables = "app", []attempt.Variable{{Key: "dir", Value: "../../users"}}
	for expression, refused := range map[string]bool{
		`fileset("${path.module}/../../users", "*.yaml")`: true,
		`fileset(path.module, "../../users/*.yaml")`:      true,
		`fileset(var.dir, "*")`:                           true,
		`fileexists(abspath("../../../x"))`:               true,
		`fileexists("${path.cwd}/../../x")`:               true,
		`try(file("../../x"), "")`:                        true,
		`[fileset("../users", "*"), fileexists("/etc/absent"), fileexists("~/absent"), fileexists(abspath("x"))]`: false,
	} {
		s.stored["configuration"] = packFiles(t, map[string]string{"app/main.tf": "variable \"dir\" {}\noutput \"o\" { value = " + expression + " }"})
		if refused {
			s.expectPhase(run.PhasePlan, run.OutcomeFailed, "main.tf:2 reads", "outside the upload", "--working-directory")
		} else {
			assertLacks(t, s.expectPhase(run.PhasePlan, run.OutcomeSucceeded), "cannot check")
		}
	}
}

func TestUploadedToolSettings(t *testing.T) {
	t.Parallel()
	s := newServer(t, "tofu", nil)
	s.Directory = "app"
	for _, c := range []struct {
		root, own string
		outcome   run.Outcome
		want      string
	}{
		{"", "tool: terraform", run.OutcomeFailed, "assize stack set app --tool terraform"},
		{"tool: terraform", "", run.OutcomeFailed, "assize stack set app --tool terraform"},
		{"", `tool_version: "~> 1.6.0"`, run.OutcomeFailed, "--tool-version '~> 1.6.0'"},
		{"tool: terraform", "tool: tofu\ntool_version: \">= 1.6\"", run.OutcomeSucceeded, "No changes"},
	} {
		files := map[string]string{"app/main.tf": "", "app/.assize.yaml": c.own}
		if c.root != "" {
			files["assize.yaml"] = c.root
		}
		s.stored["configuration"] = packFiles(t, files)
		s.expectPhase(run.PhasePlan, c.outcome, c.want)
	}
}
