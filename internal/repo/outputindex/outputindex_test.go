package outputindex_test

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/outputindex"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/stack"
)

const (
	backend = "terraform {\n  backend \"local\" {}\n}\n"
	core    = "output \"secret\" {\n value = 1\n sensitive = true\n}\noutput \"plain\" { value = 1 }\n"
	unit    = "remote_state {\n backend = \"local\"\n config = { path = \"${get_terragrunt_dir()}/terraform.tfstate\" }\n}\n"
	remote  = "terraform { source = \"git::https://example.test/m.git?ref=v1\" }\n"
)

func reads(dir string) string {
	return fmt.Sprintf("data \"terraform_remote_state\" \"up\" {\n backend = \"local\"\n config = { path = \"../%s/terraform.tfstate\" }\n}\n", dir)
}

func dependency(dir string) string {
	return fmt.Sprintf("dependency \"up\" { config_path = \"../%s\" }\n", dir)
}

// declare returns the outputs that may pass a secret to the stack in the directory reader. With former files, it tells
// about the code before a change.
func declare(t *testing.T, files map[string]string, former map[string][]byte) secret.Declarations {
	root := t.TempDir()
	files["assize.yaml"] = "terragrunt: {enabled: true}\n"
	for name, text := range files {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(root, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	config, err := repo.Settings(root)
	if err != nil {
		t.Fatal(err)
	}
	scanned, err := config.Stacks("")
	if err != nil || len(scanned.Problems) > 0 {
		t.Fatal(err, scanned.Problems)
	}
	graph, err := stack.Build(scanned.Scanned)
	if err != nil {
		t.Fatal(err)
	}
	reader := stack.Key{Path: "reader"}
	index := outputindex.New(graph, config.UnitOptions(), rootmodule.NewVersion(root, former))
	return index.Declare(reader, graph.Dependencies(reader)).Limit(secret.DeclarationsMax)
}

// TestPassedOutputs crosses the ways to read an output with the ways to pass it on, through one and two stacks.
func TestPassedOutputs(t *testing.T) {
	t.Parallel()
	const shared = `
locals {
  all   = data.terraform_remote_state.up.outputs
  state = data.terraform_remote_state.up
  loop  = local.loop
}
module "pick" {
  source = "../pick"
  all    = local.all
}
output "loop" { value = local.loop }
`
	uses := []string{
		"data.terraform_remote_state.up.outputs.%s",
		"data.terraform_remote_state.up[0].outputs.%s",
		`data.terraform_remote_state.up.outputs["%s"].part`,
		"local.all.%s",
		"local.state.outputs.%s",
		"module.pick.%s",
	}
	copies := []string{
		`output "%[1]s" { value = %[2]s }`,
		`output "%[1]s" { value = { url = "x://u:${%[2]s}@h" } }`,
		"locals { %[1]s = upper(%[2]s) }\noutput \"%[1]s\" { value = local.%[1]s }",
		"resource \"x\" \"%[1]s\" { a = %[2]s }\noutput \"%[1]s\" { value = x.%[1]s.a }",
	}
	computations := []string{
		"resource \"x\" \"%[1]s\" { a = %[2]s }\noutput \"%[1]s\" { value = x.%[1]s.computed }",
		"module \"%[1]s\" {\n source = \"a/b/c\"\n a = %[2]s\n}\noutput \"%[1]s\" { value = module.%[1]s.any }",
	}
	for _, read := range uses {
		for _, pass := range slices.Concat(copies, computations) {
			module := func(upstream string, outputs ...[2]string) string {
				text := backend + reads(upstream) + shared
				for _, o := range outputs {
					text += fmt.Sprintf(pass, o[0], fmt.Sprintf(read, o[1])) + "\n"
				}
				return text
			}
			got := declare(t, map[string]string{
				"core/main.tf":   backend + core,
				"app/main.tf":    module("core", [2]string{"once", "secret"}, [2]string{"open", "plain"}),
				"edge/main.tf":   module("app", [2]string{"twice", "once"}, [2]string{"still_open", "open"}),
				"reader/main.tf": backend + reads("edge"),
				"pick/main.tf": "output \"secret\" { value = var.all.secret }\noutput \"plain\" { value = var.all.plain }\n" +
					"output \"once\" { value = var.all.once }\noutput \"open\" { value = var.all.open }\n",
			}, nil)
			want := secret.Declarations{Passed: []string{"once", "twice"}}
			if slices.Contains(copies, pass) {
				want.Presumed = want.Passed
			}
			if !slices.Equal(got.Passed, want.Passed) || !slices.Equal(got.Presumed, want.Presumed) {
				t.Errorf("%s with %s passes on %q", read, pass, got)
			}
		}
	}
}

// addNamesake returns the files with a further dependency of the relay, whose outputs have the opposite marks of core's.
func addNamesake(files map[string]string) map[string]string {
	files = maps.Clone(files)
	files["net/main.tf"] = strings.NewReplacer("secret", "plain", "plain", "secret").Replace(core)
	if files["relay/terragrunt.hcl"] == "" {
		files["net/backend.tf"] = backend
		files["relay/net.tf"] = strings.Replace(reads("net"), `"up"`, `"net"`, 1)
	} else {
		files["net/terragrunt.hcl"] = unit
		files["relay/terragrunt.hcl"] += strings.Replace(dependency("net"), `"up"`, `"net"`, 1)
	}
	return files
}

// TestRoutes crosses the kinds of stack that have a secret with the kinds that pass it on, and with the kinds of reader.
// The outputs of a stack off the route must make no difference.
func TestRoutes(t *testing.T) {
	t.Parallel()
	sources := []struct {
		name          string
		files         map[string]string
		isUnit, known bool
	}{
		{name: "HCL", files: map[string]string{"core/main.tf": backend + core}, known: true},
		{name: "another repository", files: map[string]string{}},
		{name: "a unit", files: map[string]string{"core/terragrunt.hcl": unit + `terraform { source = "../m" }`, "m/main.tf": core}, isUnit: true, known: true},
		{name: "a downloaded unit", files: map[string]string{"core/terragrunt.hcl": unit + remote}, isUnit: true},
	}
	const fromState = "output \"a\" { value = data.terraform_remote_state.up.outputs.%s }\noutput \"own\" { value = 1 }\n"
	const fromVariable = "variable \"v\" {}\noutput \"a\" { value = var.v }\noutput \"own\" { value = 1 }\n"
	const input = "inputs = { v = dependency.up.outputs.%s }\n"
	relays := []struct {
		name              string
		files             map[string]string // %s stands for the source's output
		needsUnit, opaque bool
	}{
		{name: "HCL", files: map[string]string{"relay/main.tf": backend + reads("core") + fromState}},
		{name: "a unit's module", files: map[string]string{"relay/terragrunt.hcl": unit, "relay/main.tf": reads("core") + fromState}},
		{name: "a unit's input", needsUnit: true, files: map[string]string{"relay/terragrunt.hcl": unit + dependency("core") + input, "relay/main.tf": fromVariable}},
		{name: "a downloaded unit", needsUnit: true, opaque: true, files: map[string]string{"relay/terragrunt.hcl": unit + remote + dependency("core") + input}},
	}
	readers := []struct {
		name         string
		files        map[string]string
		want, opaque []string // behind a relay with code, and behind one without
	}{
		{name: "state", files: map[string]string{"reader/main.tf": backend + reads("relay")}, want: []string{"a"}, opaque: []string{secret.AnyOutput}},
		{name: "input", files: map[string]string{"reader/main.tf": backend, "reader/.assize.yaml": "inputs: {a: {stack: relay}}"}, want: []string{"a"}, opaque: []string{"a"}},
		{name: "a second relay", want: []string{"a", "b"}, opaque: []string{"b"}, files: map[string]string{
			"reader/main.tf":      backend + reads("second"),
			"second/main.tf":      backend + "variable \"a\" {}\noutput \"b\" { value = var.a }\n",
			"second/.assize.yaml": "inputs: {a: {stack: relay}}",
		}},
	}
	for _, source := range sources {
		for _, relay := range relays {
			if relay.needsUnit && !source.isUnit {
				continue
			}
			for _, reader := range readers {
				for _, output := range []string{"secret", "plain"} {
					files := maps.Clone(source.files)
					maps.Copy(files, reader.files)
					for name, text := range relay.files {
						files[name] = strings.ReplaceAll(text, "%s", output)
					}
					want := reader.want
					if relay.opaque {
						want = reader.opaque
					}
					// A second relay cannot know the outputs of the first, if that has no code.
					if isUnsure := relay.opaque && reader.name == "a second relay"; output == "plain" && source.known && !isUnsure {
						want = nil
					}
					for _, files := range []map[string]string{files, addNamesake(files)} {
						got := declare(t, files, nil)
						isCopied := !relay.opaque || source.known && output == "secret"
						if !slices.Equal(got.Passed, want) || isCopied && !slices.Equal(got.Presumed, want) {
							t.Errorf("%s from %s, through %s, to %s, in %d files: got %q, want %q", output, source.name, relay.name, reader.name, len(files), got, want)
						}
					}
				}
			}
		}
	}
}

func TestSpecialOutputs(t *testing.T) {
	t.Parallel()
	const download = "module \"m\" { source = \"a/b/c\" }\noutput \"a\" { value = module.m.any }\noutput \"own\" { value = 1 }\n"
	for _, c := range []struct {
		name  string
		files map[string]string
		want  []string
	}{
		{name: "a declared output", want: []string{"everything"}, files: map[string]string{
			"relay/main.tf": backend + reads("core") + "output \"everything\" { value = data.terraform_remote_state.up.outputs }\n" +
				"output \"public\" {\n value = data.terraform_remote_state.up.outputs.secret\n sensitive = false\n}\n",
		}},
		{name: "a download that may read", want: []string{"a"}, files: map[string]string{"relay/main.tf": backend + download, "relay/.assize.yaml": "depends_on: [core]"}},
		{name: "a download without dependencies", files: map[string]string{"relay/main.tf": backend + download}},
		{name: "a sensitive variable", files: map[string]string{
			"relay/main.tf":      backend + "variable \"secret\" { sensitive = true }\nresource \"x\" \"y\" { a = var.secret }\noutput \"a\" { value = x.y.id }\n",
			"relay/.assize.yaml": "inputs: {secret: {stack: core}}",
		}},
		{name: "only Terragrunt", files: map[string]string{
			"reader/main.tf":        "",
			"reader/terragrunt.hcl": unit + dependency("relay"),
			"relay/terragrunt.hcl":  unit + dependency("first") + "inputs = { v = dependency.up.outputs.x }\n",
			"relay/main.tf":         "variable \"v\" {}\noutput \"a\" { value = var.v }\n",
			"first/terragrunt.hcl":  unit + remote,
		}},
	} {
		files := map[string]string{"core/main.tf": backend + core, "reader/main.tf": backend + reads("relay")}
		maps.Copy(files, c.files)
		if got := declare(t, files, nil).Passed; !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestFormerReadOfAnotherState(t *testing.T) {
	t.Parallel()
	relay := func(upstream, comment string) string {
		return backend + comment + strings.Replace(reads("core"), "../core", "../${local.upstream}", 1) +
			fmt.Sprintf("locals { upstream = %q }\noutput \"a\" { value = data.terraform_remote_state.up.outputs.plain }\n", upstream)
	}
	for upstream, want := range map[string][]string{"core": nil, "foreign": {"a"}} {
		files := map[string]string{"core/main.tf": backend + core, "relay/main.tf": relay("core", ""), "reader/main.tf": backend + reads("relay")}
		former := map[string][]byte{"relay/main.tf": []byte(relay(upstream, "# edited\n"))}
		if got := declare(t, files, former).Passed; !slices.Equal(got, want) {
			t.Errorf("after reading %s: got %q, want %q", upstream, got, want)
		}
	}
}
