package terragrunt_test

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/tools/txtar"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/testkit"
)

var liveUnits = []string{
	"live/prod/vpc", "live/prod/db", "live/prod/app", "live/prod/whole", "live/prod/shop/flat", "live/prod/shop/.terragrunt-stack/web",
	"live/prod/shop/.terragrunt-stack/pair/.terragrunt-stack/first", "live/prod/shop/.terragrunt-stack/pair/.terragrunt-stack/deep/second",
}

func liveFiles(t *testing.T) fs.FS {
	t.Helper()
	archive, err := txtar.ParseFile("testdata/live.txtar")
	if err != nil {
		t.Fatal(err)
	}
	files, err := txtar.FS(archive)
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func describeUnit(u *terragrunt.Unit) string {
	var b strings.Builder
	line := func(name string, value any) {
		if text := fmt.Sprint(value); text != "" && text != "[]" {
			fmt.Fprintf(&b, "  %s: %s\n", name, text)
		}
	}
	line("includes", u.Includes)
	line("files", u.Files)
	line("globs", u.Globs)
	line("module", u.Source.Module)
	line("modules", slices.Concat(u.Source.Candidates, u.Source.Patterns, u.Source.Addresses))
	if u.Generated != nil {
		line("generated", *u.Generated)
	}
	for _, d := range u.Dependencies {
		line("dependency", fmt.Sprint(d.Name, " ", d.Dir, slices.Concat(d.Candidates, d.Patterns), " enabled=", d.Enabled, " mocks=", d.MockKeys, " ", d.MergeStrategy))
	}
	for _, name := range slices.Sorted(maps.Keys(u.Inputs)) {
		line("input "+name, u.Inputs[name])
	}
	line("any input", u.AnyInput)
	for _, name := range slices.Sorted(maps.Keys(u.Blocks)) {
		line("block "+name, u.Blocks[name])
	}
	line("unknown", u.Unknowns)
	line("incomplete", u.Incomplete)
	return b.String()
}

func TestLoad(t *testing.T) {
	files, got := liveFiles(t), ""
	for _, dir := range liveUnits {
		u, err := terragrunt.Load(files, dir, terragrunt.Options{})
		if err != nil {
			t.Fatal(err)
		}
		got += dir + "\n" + describeUnit(u)
	}
	if testkit.IsUpdating() {
		if err := os.WriteFile("testdata/live.golden", []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, _ := os.ReadFile("testdata/live.golden")
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Error(diff)
	}
}

// withUnit returns a tree with the unit a/b and further files, given as names and contents.
func withUnit(config string, others ...string) fstest.MapFS {
	files := fstest.MapFS{"a/b/terragrunt.hcl": {Data: []byte(config)}}
	for pair := range slices.Chunk(others, 2) {
		files[pair[0]] = &fstest.MapFile{Data: []byte(pair[1])}
	}
	return files
}

func TestUnknownValuesWiden(t *testing.T) {
	for config, want := range map[string]string{
		`inputs = { a = file("../config/${get_env("ENV")}.yaml") }`:                                "globs: [a/config/**/*.yaml]",
		`inputs = { a = file("../${get_env("ENV")}/../x/y.json") }`:                                "globs: [**/x/y.json]",
		`inputs = { a = file(run_cmd("locate")) }`:                                                 "globs: [**]",
		`inputs = { a = file(run_cmd(split(" ", get_env("C"))...)) }`:                              "globs: [**]",
		`inputs = { a = fileset("../[x]", "*.txt") }`:                                              `globs: [a/\[x\]/*.txt]`,
		`inputs = { a = sops_decrypt_file("../secrets.yaml") }`:                                    "files: [a/b/terragrunt.hcl a/secrets.yaml]",
		`inputs = { a = file("../../../x") }`:                                                      "the path of a file  true",
		`locals { a = read_terragrunt_config("../${run_cmd("x")}.hcl") }`:                          "incomplete: a/b/terragrunt.hcl:1",
		`include { path = "../${get_env("ENV")}/root.hcl" }`:                                       "globs: [a/**/root.hcl]",
		`terraform { source = get_env("ENV") == "x" ? "git::https://h/r?ref=1" : "../../m" }`:      "modules: [m git::https://h/r?ref=1]",
		`terraform { source = "../../modules//${get_env("NAME")}" }`:                               "modules: [modules/**]",
		`dependency "d" { config_path = "../${get_env("ENV", "dev")}/vpc" }`:                       "dependency: d [a/dev/vpc a/**/vpc] enabled=1",
		"dependency \"d\" {\nconfig_path = \"../c\"\nenabled = get_env(\"ON\", \"true\")\n}":       "dependency: d a/c[] enabled=2",
		"dependency \"d\" { config_path = \"../c\" }\ninputs = { a = dependency[run_cmd(\"x\")] }": "input a: [{d }]",
		"dependency \"d\" { config_path = \"../c\" }\ninputs = { (dependency.d.outputs.k) = 1 }":   "any input: [{d k}]",
		"dependency \"d\" { config_path = \"../c\" }\nlocals { on = false }\n" +
			"inputs = { a = [for local in [{ on = true }] : local.on ? dependency.d.outputs.k : 0] }": "input a: [{d k}]",
	} {
		u, err := terragrunt.Load(withUnit(config), "a/b", terragrunt.Options{})
		if err != nil {
			t.Errorf("%s: %v", config, err)
		} else if got := describeUnit(u); !strings.Contains(got, want) {
			t.Errorf("%s: want %q in\n%s", config, want, got)
		}
	}
}

func TestAtlantisDependencies(t *testing.T) {
	files := withUnit("include { path = \"../../root.hcl\" }\nlocals { extra_atlantis_dependencies = [\"../extra.txt\", \"\"] }",
		"root.hcl", `locals { extra_atlantis_dependencies = ["../near.txt", "${get_repo_root()}/data/**/*.json"] }`)
	u, err := terragrunt.Load(files, "a/b", terragrunt.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if want := "files: [a/b/terragrunt.hcl a/extra.txt a/near.txt root.hcl]\n  globs: [data/**/*.json]"; !strings.Contains(describeUnit(u), want) {
		t.Errorf("want %q in\n%s", want, describeUnit(u))
	}
}

func TestEnvironmentAndPrefix(t *testing.T) {
	files := withUnit(`terraform { source = "${get_repo_root()}/infra/modules/${get_env("NAME")}${get_env("UNSET", "")}" }`)
	env := func(name string) (string, bool) { return "vpc", name == "NAME" }
	for _, root := range []string{"", "/src/infra"} {
		u, err := terragrunt.Load(files, "a/b", terragrunt.Options{Root: root, Prefix: "infra", Env: env})
		if err != nil || u.Source.Module != "modules/vpc" || len(u.Unknowns) > 0 {
			t.Errorf("root %q: %v\n%s", root, err, describeUnit(u))
		}
	}
}

// Each file reads the next one twice, so that the value doubles with every file.
func TestExponentialReadsAreBounded(t *testing.T) {
	files := withUnit("dependency \"d\" { config_path = \"../c\" }\ninputs = try(read_terragrunt_config(\"0.hcl\"), {})", "a/b/60.hcl", "inputs = { a = dependency.d.outputs.k }")
	for i := range 60 {
		text := fmt.Sprintf("locals {\na = read_terragrunt_config(\"%d.hcl\")\nb = local.a\n}", i+1)
		files[fmt.Sprintf("a/b/%d.hcl", i)] = &fstest.MapFile{Data: []byte(text)}
	}
	u, err := terragrunt.Load(files, "a/b", terragrunt.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Contains(u.Files, "a/b/60.hcl") || !slices.Contains(u.Refs(), terragrunt.Ref{Dependency: "d", Key: "k"}) {
		t.Errorf("the last file is missed:\n%s", describeUnit(u))
	}
}

func TestErrors(t *testing.T) {
	stackFile := func(text string) fstest.MapFS {
		return fstest.MapFS{"a/terragrunt.stack.hcl": {Data: []byte(text)}, "t/terragrunt.hcl": {}}
	}
	for want, files := range map[string]fstest.MapFS{
		"a/b/terragrunt.hcl:2: Invalid expression":                         withUnit("\ninputs = { a = }"),
		"a/b/terragrunt.hcl:2: cannot include root.hcl: no folder above":   withUnit("include {\npath = find_in_parent_folders(\"root.hcl\")\n}"),
		"a/b/terragrunt.hcl:1: the included file a/x.hcl does not exist":   withUnit(`include { path = "../x.hcl" }`),
		"a/b/terragrunt.hcl:1: the included file is outside the root":      withUnit(`include { path = "../../../x.hcl" }`),
		"a/x.hcl:1: an included file cannot have an include block":         withUnit(`include { path = "../x.hcl" }`, "a/x.hcl", `include { path = "y" }`),
		"a/x.hcl:1: Unclosed configuration block":                          withUnit(`locals { x = read_terragrunt_config("../x.hcl") }`, "a/x.hcl", "locals {"),
		"a/x.hcl:1: read_terragrunt_config reads a/x.hcl while":            withUnit(`locals { x = read_terragrunt_config("../x.hcl") }`, "a/x.hcl", `locals { x = read_terragrunt_config("x.hcl") }`),
		"a/b/terragrunt.hcl:1: terraform.source is outside the repository": withUnit(`terraform { source = "../../../m" }`),
		"a/b/terragrunt.hcl:1: Nested too deep":                            withUnit("x = " + strings.Repeat("[", 2000)),
		"a/terragrunt.stack.hcl:3: the path of unit \"u\" is missing, or":  stackFile("unit \"u\" {\nsource = \"../t\"\npath = get_env(\"P\")\n}"),
		"a/terragrunt.stack.hcl:3: the path of unit \"u\" must be below":   stackFile("unit \"u\" {\nsource = \"../t\"\npath = \"../x\"\n}"),
		"a/terragrunt.stack.hcl:2: cannot list the units of a stack":       stackFile("stack \"s\" {\nsource = \"git::https://h/r\"\npath = \"s\"\n}"),
		"a/terragrunt.stack.hcl:2: autoinclude blocks are not supported":   stackFile("stack \"s\" {\nautoinclude {}\nsource = \"../t\"\npath = \"s\"\n}"),
		"a/terragrunt.autoinclude.stack.hcl:1: autoinclude files are not":  withUnit("", "a/terragrunt.stack.hcl", "", "a/terragrunt.autoinclude.stack.hcl", ""),
		"a/terragrunt.stack.hcl:2: the stack in a contains itself":         stackFile("stack \"s\" {\nsource = \"${get_repo_root()}/a\"\npath = \"s\"\n}"),
	} {
		l := terragrunt.NewLoader(files, terragrunt.Options{})
		_, problems := l.Load("a/b", nil)
		if files["a/terragrunt.stack.hcl"] != nil {
			problems = l.StackFile("a").Problems
		}
		if len(problems) == 0 || !strings.HasPrefix(problems[0].Message, want) {
			t.Errorf("want %q, got %v", want, problems)
		}
	}
}
