package settings_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/support/problem"
)

func mustParseRoot(t interface{ Fatal(...any) }, yaml string) *settings.Root {
	r, err := settings.ParseRoot("assize.yaml", []byte(yaml))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func mustParseDirectory(t interface{ Fatal(...any) }, yaml string) *settings.Directory {
	d, err := settings.ParseDirectory(".assize.yaml", []byte(yaml))
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// texts compares templates by their source.
var texts = cmpopts.IgnoreUnexported(settings.Text{})

func TestTerragrunt(t *testing.T) {
	t.Parallel()
	root, err := settings.ParseRoot("assize.yaml", []byte(`terragrunt:
  enabled: true
  version: v1.0.6
  constant_mocks: [{stacks: ["live/*"], outputs: [vpc.region]}, {outputs: ["dns.*"]}]`))
	if err != nil {
		t.Fatal(err)
	}
	for dir, allowed := range map[string]bool{"live/app": true, "other": false} {
		e, err := settings.Resolve(root, dir, &settings.Directory{}, "", "")
		if u := e.Terragrunt; err != nil || u.Version != "1.0.6" || u.AllowsMock("vpc", "region") != allowed || u.AllowsMock("vpc", "id") || !u.AllowsMock("a.hcl#dns", "zone") {
			t.Errorf("%s: %+v, %v", dir, u, err)
		}
	}
	for text, want := range map[string]string{
		`{version: 1.0.6}`:                                    "enabled is required",
		`{enabled: true, version: ">= 1.0"}`:                  "must be an exact version",
		`{enabled: true, version: v0.99.1}`:                   "must be 1.0.0 or later",
		`{enabled: true, constant_mocks: [{stacks: [a]}]}`:    "outputs is required",
		`{enabled: true, constant_mocks: [{outputs: ["*"]}]}`: "must be DEPENDENCY.OUTPUT",
	} {
		if _, err := settings.ParseRoot("assize.yaml", []byte("terragrunt: "+text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestDefaults(t *testing.T) {
	t.Parallel()
	requirements := settings.Requirements{Mergeable: settings.Positioned[bool]{Value: true}}
	want := &settings.Root{
		Layer: settings.Layer{Env: map[string]settings.Variable{}, Requirements: requirements},
		Stacks: settings.Stacks{
			Ignore: []string{"**/*.md", "**/README", "**/README.{adoc,rst,txt}"},
		},
		ModulePaths:  []string{"modules/**"},
		ProviderHost: settings.Text{Value: "auto"},
		HooksSource:  settings.Text{Value: "pull_request"},
		Apply: settings.ApplyPolicy{
			Mode: settings.Text{Value: "before_merge"}, AutoMerge: settings.Text{Value: "off"}, FromPlan: settings.Positioned[bool]{Value: true}, MaxParallel: settings.Positioned[int]{Value: 6},
			RequireUpToDate: settings.Positioned[bool]{Value: true},
		},
		Propagate: settings.Propagate{Dependents: settings.Positioned[bool]{Value: true}, CrossRepo: settings.Text{Value: "off"}},
	}
	for _, nothing := range []string{"", "\n", "# nothing\n", "---\n", "{}"} {
		if diff := cmp.Diff(want, mustParseRoot(t, nothing), texts); diff != "" {
			t.Errorf("%q (-want +got):\n%s", nothing, diff)
		}
		own := mustParseDirectory(t, nothing)
		own.Requirements.Mergeable.Value = own.Requirements.HonoursProtection()
		if diff := cmp.Diff(&settings.Directory{Layer: settings.Layer{Env: map[string]settings.Variable{}, Requirements: requirements}}, own, texts); diff != "" {
			t.Errorf("%q (-want +got):\n%s", nothing, diff)
		}
	}
}

// TestStacks checks the settings that are passed to the scan.
func TestStacks(t *testing.T) {
	t.Parallel()
	for yaml, want := range map[string]settings.Stacks{
		"stacks: {discover: [], exclude: []}": {Ignore: []string{"**/*.md", "**/README", "**/README.{adoc,rst,txt}"}},
		"stacks: {discover: ['a/**'], include: [./b/, c], exclude: [d], ignore: [], ignore_lockfile: true}": {
			Discover: []string{"a/**"}, Include: []string{"b", "c"}, Exclude: []string{"d"}, Ignore: []string{"**/.terraform.lock.hcl"},
		},
		"stacks: {ignore: []}": {},
	} {
		if diff := cmp.Diff(want, mustParseRoot(t, yaml).Stacks, texts); diff != "" {
			t.Errorf("%s (-want +got):\n%s", yaml, diff)
		}
	}
}

// TestProblems checks that all errors of a file are reported at once and in order, with line, column,
// key and hint (docs/reference/configuration.md#files).
func TestProblems(t *testing.T) {
	t.Parallel()
	_, err := settings.ParseRoot("assize.yaml", []byte(`version: "1"
tool: tofu
tool: terraform
tool_version: 1.10
stacks:
  discover: [./a, b/, '[', ~, 3]
  exclude: x
apply: ~
env:
  A: !x 1
`))
	want := "assize.yaml:10:6: YAML tags are not supported; remove !x, and quote the value if it is a string"
	if err == nil || err.Error() != want {
		t.Errorf("got %v\nwant %s", err, want)
	}
	_, err = settings.ParseRoot("assize.yaml", []byte(`version: "1"
tool: tofu
tool: terraform
tool_version: 1.10
stacks:
  discover: [./a, b/, '[', ~, 3]
  exclude: x
apply: ~
policies: [{path: a, stacks: ['']}, ~]
exceptions: ""
`))
	want = `assize.yaml:1:10: version must be the number 1
assize.yaml:3:1: duplicate field "tool"
assize.yaml:4:15: tool_version is a number, want a string; put it in quotes
assize.yaml:6:14: stacks: discover: entry 1: invalid pattern "./a": must be a clean relative path, such as infra/prod or infra/**
assize.yaml:6:19: stacks: discover: entry 2: invalid pattern "b/": must be a clean relative path, such as infra/prod or infra/**
assize.yaml:6:23: stacks: discover: entry 3: invalid pattern "[": check its brackets and braces
assize.yaml:6:28: stacks: discover: entry 4: invalid pattern "": must be a clean relative path, such as infra/prod or infra/**
assize.yaml:6:31: stacks: discover: entry 5: invalid pattern "": must be a clean relative path, such as infra/prod or infra/**
assize.yaml:7:12: stacks: exclude is a string, want a list
assize.yaml:8:8: apply: null, want an object
assize.yaml:9:31: policies: entry 1: stacks: entry 1: invalid pattern "": must be a clean relative path, such as infra/prod or infra/**
assize.yaml:9:37: policies: entry 2: path is required
assize.yaml:10:13: exceptions is empty`
	if err == nil || problem.Hint(err) == "" {
		t.Fatalf("error %v, want one with a hint", err)
	}
	if diff := cmp.Diff(want, err.Error()); diff != "" {
		t.Error(diff)
	}
}

// TestResolveProblems checks that problems in several files and templates form one error with each
// position, and show no part of a secret-like value.
func TestResolveProblems(t *testing.T) {
	t.Parallel()
	r := mustParseRoot(t, "var_files: ['../{{ .Name }}/../../../x']\nenv: {A: '{{ lt 1 \"a\" }}', TOKEN: '{{ lt 1 \"hunter2\" }}'}\n")
	d := mustParseDirectory(t, "depends_on: ['{{ .Path }}:{{ .Instance }}', '{{ if false }}x{{ end }}']\nworkspace: '{{ .Key }}'\n")
	_, err := settings.Resolve(r, "infra/a", d, "", "")
	want := `.assize.yaml:2:12: workspace: for infra/a: invalid workspace "infra/a": must not contain a slash, colon or space
assize.yaml:1:13: var_files: for infra/a: "../a/../../../x" is outside the repository; files are relative to the stack's directory
.assize.yaml:1:14: depends_on: for infra/a: "infra/a:" has no instance after the colon
.assize.yaml:1:45: depends_on: for infra/a: the template renders an empty string
assize.yaml:2:10: env.A: for infra/a: invalid template: at <lt 1 "a">: error calling lt: incompatible types for comparison: int and string
assize.yaml:2:35: env.TOKEN: for infra/a: invalid template (details hidden because the value may be a secret)`
	if err == nil {
		t.Fatal("it resolves")
	}
	if diff := cmp.Diff(want, err.Error()); diff != "" {
		t.Error(diff)
	}
}

// TestSecretTemplates checks that the template parser's diagnostics show no secret.
func TestSecretTemplates(t *testing.T) {
	t.Parallel()
	_, err := settings.ParseRoot("assize.yaml", []byte(`backend_config: ['secret_key={{ hunter2 }}']
env: {TOKEN: '{{ "hunter2" "x }}', A_PASSWORD: {plan: '{{ .hunter2 }}'}}
`))
	if err == nil || strings.Contains(err.Error(), "hunter2") || strings.Count(err.Error(), "may be a secret") != 3 {
		t.Errorf("%v", err)
	}
}

// TestLiteralVarFile checks that a matched file's name is never treated as a template.
func TestLiteralVarFile(t *testing.T) {
	t.Parallel()
	file := "production.{{ .Path }}.tfvars"
	e, err := settings.Resolve(mustParseRoot(t, "stacks: {instances: {from_var_files: '*'}}"), "a", mustParseDirectory(t, ""), "production", file)
	if err != nil || !slices.Equal(e.VarFiles, []string{file}) {
		t.Errorf("%v, %v", e.VarFiles, err)
	}
}

// TestOverride checks that the environment overrides the files
// (docs/reference/configuration.md#precedence).
func TestOverride(t *testing.T) {
	t.Parallel()
	env := map[string]string{"ASSIZE_TOOL": "terraform", "ASSIZE_TOOL_VERSION": "1.2.3", "ASSIZE_BACKEND_CONFIG": "a=1, b.hcl,,"}
	e, err := settings.Resolve(mustParseRoot(t, "tool: tofu"), "a", mustParseDirectory(t, ""), "", "")
	if err == nil {
		err = e.Override(func(name string) string { return env[name] })
	}
	if err != nil || e.Tool != "terraform" || e.ToolVersion != "1.2.3" || !slices.Equal(e.ExtraBackendConfig, []string{"a=1", "b.hcl"}) {
		t.Errorf("%+v, %v", e, err)
	}
	if want := []string{"ASSIZE_TOOL"}; !slices.Equal(e.Origins["tool"], want) {
		t.Errorf("tool comes from %v, want %v", e.Origins["tool"], want)
	}
	if err := e.Override(func(string) string { return "pulumi" }); err == nil {
		t.Error("a tool that does not exist is accepted")
	}
}

// TestMergeOrder checks that lists are concatenated in level order, and that a variable and its origin
// come from the most specific level.
func TestMergeOrder(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		level := func(name string) (lists []string, env map[string]string, yaml string) {
			lists = rapid.SliceOfN(rapid.StringMatching(`[a-z]{1,4}`), 0, 3).Draw(t, name)
			env = rapid.MapOfN(rapid.SampledFrom([]string{"A", "B", "C"}), rapid.StringMatching(`[a-z]{0,3}`), 0, 3).Draw(t, name+" env")
			yaml = fmt.Sprintf("backend_config: %s, var_files: %[1]s, env: %s", flowList(lists), flowMap(env))
			return lists, env, yaml
		}
		rootList, rootEnv, rootYAML := level("root")
		dirList, dirEnv, dirYAML := level("directory")
		instList, instEnv, instYAML := level("instance")
		e, err := settings.Resolve(mustParseRoot(t, "{"+rootYAML+"}"), "a/b", mustParseDirectory(t, "{"+dirYAML+", instances: {i: {"+instYAML+"}}}"), "i", "")
		if err != nil {
			t.Fatal(err)
		}
		want := slices.Concat(rootList, dirList, instList)
		if !slices.Equal(e.BackendConfig, want) || !slices.Equal(e.VarFiles, want) || len(e.Origins["var_files"]) != len(want) {
			t.Fatalf("%v, %v; want %v", e.BackendConfig, e.VarFiles, want)
		}
		env := map[string]string{}
		for _, m := range []map[string]string{rootEnv, dirEnv, instEnv} {
			for name, value := range m {
				env[name] = value
			}
		}
		for _, mode := range []settings.Mode{settings.Plan, settings.Apply, settings.Drift} {
			if diff := cmp.Diff(env, e.EnvFor(mode)); diff != "" {
				t.Fatalf("%s (-want +got):\n%s", mode, diff)
			}
		}
	})
}

func flowList(list []string) string {
	quoted := make([]string, len(list))
	for i, s := range list {
		quoted[i] = fmt.Sprintf("%q", s)
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}

func flowMap(m map[string]string) string {
	var parts []string
	for k, v := range m {
		parts = append(parts, fmt.Sprintf("%s: %q", k, v))
	}
	return "{" + strings.Join(parts, ", ") + "}"
}

// TestMostSpecificEnvironment checks that the winning key does not depend on the file's order.
func TestMostSpecificEnvironment(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		keys := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{":i", "a", "a/b", "a/b:i", "a:i", "b", "a/bc", ":j", "a/b:j", ".:k"}), 1, 8, rapid.ID).Draw(t, "keys")
		resolve := func(keys []string) string {
			m := make([]string, len(keys))
			for i, k := range keys {
				m[i] = fmt.Sprintf("%q: %q", k, k)
			}
			e, err := settings.Resolve(mustParseRoot(t, "environments: {"+strings.Join(m, ", ")+"}"), "a/b", mustParseDirectory(t, ""), "i", "")
			if err != nil {
				t.Fatal(err)
			}
			return e.Environment
		}
		want := "i"
		for _, k := range []string{"a", "a/b", ":i", "a:i", "a/b:i"} { // least specific first
			if slices.Contains(keys, k) {
				want = k
			}
		}
		if got := resolve(rapid.Permutation(keys).Draw(t, "order")); got != want {
			t.Fatalf("%v: %s holds, want %s", keys, got, want)
		}
	})
}
