package selection

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/support/problem"
)

// files maps names to contents. "-> target" is a symbolic link.
type files map[string]string

func (f files) fileSystem() Files {
	m := fstest.MapFS{}
	for name, text := range f {
		m[name] = &fstest.MapFile{Data: []byte(text)}
		if target, ok := strings.CutPrefix(text, "-> "); ok {
			m[name] = &fstest.MapFile{Data: []byte(target), Mode: fs.ModeSymlink}
		}
	}
	return FS(m)
}

func (f files) toArchive(dir string) (Files, error) {
	var data bytes.Buffer
	compressed, _ := gzip.NewWriterLevel(&data, gzip.BestSpeed)
	w := tar.NewWriter(compressed)
	for name, text := range f {
		if target, ok := strings.CutPrefix(text, "-> "); ok {
			w.WriteHeader(&tar.Header{Name: name, Typeflag: tar.TypeSymlink, Linkname: target})
			continue
		}
		w.WriteHeader(&tar.Header{Name: "./" + name, Size: int64(len(text))})
		w.Write([]byte(text))
	}
	w.Close()
	compressed.Close()
	return ReadArchive(&data, dir)
}

func describeChoice(c Choice, err error) string {
	if err != nil {
		return "error: " + err.Error() + "; " + problem.Hint(err)
	}
	var parts []string
	for _, candidate := range c.Candidates {
		parts = append(parts, candidate.Tool+" "+candidate.Wanted())
	}
	return strings.Join(parts, " | ")
}

func lockFileText(tool, registry string) string {
	text := fmt.Sprintf("provider \"%shashicorp/null\" {\r\n  version = \"3.2.4\"\r\n}\r\n", registry)
	if tool != "" {
		text = fmt.Sprintf("\ufeff# This file is maintained automatically by \"%s init\".\r\n\r\n%s", tool, text)
	}
	return text
}

func requiredVersion(constraint string) string {
	return fmt.Sprintf("terraform {\n  required_version = %q\n}\n", constraint)
}

const (
	either    = "tofu latest | terraform latest"
	stackLock = "a/b/.terraform.lock.hcl"
	qualified = `terraform {
  required_providers { null = { source = "registry.terraform.io/hashicorp/null" } }
}`
)

type selectCase struct {
	name  string
	files files
	in    Input
	want  string // the candidates, or "error: " and part of the message
}

// checkSelection selects for the stack a/b, in a checkout and in an archive.
func checkSelection(t *testing.T, cases []selectCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			packed, err := c.files.toArchive("a/b")
			if err != nil {
				t.Fatal(err)
			}
			for _, c.in.Files = range []Files{c.files.fileSystem(), packed} {
				c.in.Dir = "a/b"
				got := describeChoice(Select(c.in))
				if part, fails := strings.CutPrefix(c.want, "error: "); got != c.want && !(fails && strings.HasPrefix(got, "error: ") && strings.Contains(got, part)) {
					t.Errorf("%T: got %s, want %s", c.in.Files, got, c.want)
				}
			}
		})
	}
}

func TestSelectTool(t *testing.T) {
	terraformState := State{Providers: []string{"terraform.io/builtin/terraform", terraformRegistry + "hashicorp/null"}}
	checkSelection(t, []selectCase{
		{"nothing", files{"a/b/main.tf": ""}, Input{}, either},
		{"lock header", files{stackLock: lockFileText(Terraform, terraformRegistry)}, Input{}, "terraform latest"},
		{"lock header over host", files{stackLock: lockFileText(Tofu, terraformRegistry)}, Input{State: terraformState}, "tofu latest"},
		{"lock host", files{stackLock: lockFileText("", tofuRegistry)}, Input{}, "tofu latest"},
		{"lock host that the source names", files{stackLock: lockFileText("", terraformRegistry), "a/b/v.tf": qualified}, Input{}, either},
		{"another stack's lock", files{"a/.terraform.lock.hcl": lockFileText(Terraform, terraformRegistry)}, Input{}, either},
		{".tofu file", files{"a/b/main.tofu.json": "{}"}, Input{}, "tofu latest"},
		{".tofu twin", files{"a/b/v.tofu": "", "a/b/v.tf": "", stackLock: lockFileText(Terraform, terraformRegistry)}, Input{}, "terraform latest"},
		{"nearest version file", files{".opentofu-version": "1.9.0", "a/.terraform-version": "1.5.7"}, Input{}, "terraform 1.5.7"},
		{"versions of both", files{".tool-versions": "terraform 1.5.7\nopentofu 1.9.0\n"}, Input{}, "tofu 1.9.0 | terraform 1.5.7"},
		{"versions of both and a lock", files{".tool-versions": "terraform 1.5.7\nopentofu 1.9.0\n", stackLock: lockFileText(Terraform, terraformRegistry)}, Input{}, "terraform 1.5.7"},
		{"state providers", nil, Input{State: terraformState}, "terraform latest"},
		{"state providers that the source names", files{"a/b/v.tf": qualified}, Input{State: terraformState}, either},
		{"state older than OpenTofu", nil, Input{State: State{Version: "1.5.7"}}, "terraform latest"},
		{"encrypted state", nil, Input{State: State{Encrypted: true}}, "tofu latest"},
		{"recorded writer", nil, Input{State: State{Writer: Tofu, Providers: terraformState.Providers}}, "tofu latest"},
		{"CLI over fallback", nil, Input{CLI: Tofu, Fallback: Claim{Value: Terraform}}, "tofu latest"},
		{"fallback", nil, Input{Fallback: Claim{Value: Terraform}}, "terraform latest"},
		{"setting over evidence", files{".terraform-version": "junk", stackLock: lockFileText(Terraform, terraformRegistry)}, Input{Tool: Claim{Value: Tofu}, State: terraformState}, "tofu latest"},
		{"version file against lock", files{".opentofu-version": "1.9.0", stackLock: lockFileText(Terraform, terraformRegistry)}, Input{},
			"error: .opentofu-version indicates OpenTofu, but a/b/.terraform.lock.hcl indicates Terraform; choose one: set `tool: tofu|terraform`"},
		{"CLI against state", nil, Input{CLI: Tofu, State: terraformState, SetTool: "pass --tool %s"}, "error: indicates Terraform; choose one: pass --tool tofu|terraform"},
		{"unknown tool", nil, Input{Tool: Claim{Value: "pulumi"}}, `error: invalid tool "pulumi"`},
	})
}

func TestVersionFiles(t *testing.T) {
	var cases []selectCase
	for text, want := range map[string]string{
		"\ufeff# pinned\r\n\r\nv1.5.7 # why\r\n":  "1.5.7",
		"\xff\xfe1\x00.\x006\x00.\x000\x00\n\x00": "1.6.0",
		"1.6": "~> 1.6.0, >= 1.5, != 1.9.9", "latest": ">= 1.5, != 1.9.9", "latest-allowed": ">= 1.5, != 1.9.9", "min-required": "1.5.0",
		`latest:^1\.7\.[0-9]\+`: `latest:^1\.7\.[0-9]+, >= 1.5, != 1.9.9`, "< 1.8": "< 1.8, >= 1.5, != 1.9.9",
	} {
		cases = append(cases, selectCase{fmt.Sprintf("%q", text), files{".terraform-version": text, "a/b/v.tf": requiredVersion(">= 1.5, != 1.9.9")}, Input{}, "terraform " + want})
	}
	checkSelection(t, append(cases, []selectCase{
		{"empty", files{".terraform-version": "\n# none\n"}, Input{}, either},
		{"link", files{"a/b/.terraform-version": "-> ../../VERSION", "VERSION": "1.5.7"}, Input{}, "terraform 1.5.7"},
		{"asdf", files{".tool-versions": "terraform-docs 0.1.0\nterraform\t1.5.7 1.4.0 # two\r\n"}, Input{}, "terraform 1.5.7"},
		{"asdf without the tool", files{"a/.tool-versions": "nodejs 20", ".tool-versions": "opentofu latest:1.9"}, Input{}, "tofu ~> 1.9.0"},
		{"asdf system", files{".tool-versions": "terraform system"}, Input{}, "terraform latest"},
		{"own file over asdf", files{".tool-versions": "terraform 1.4.0", ".terraform-version": "1.5.7"}, Input{}, "terraform 1.5.7"},
		{"setting over file", files{".terraform-version": "1.5.7"}, Input{Version: Claim{Value: "1.6.0"}}, "terraform 1.6.0"},
		{"latest is no setting", files{".terraform-version": "1.5.7"}, Input{Version: Claim{Value: "latest"}}, "terraform 1.5.7"},
		{"lowest OpenTofu", files{".opentofu-version": "min-required", "a/b/v.tf": requiredVersion(">= 1.0")}, Input{}, "tofu 1.6.0"},
		{"no lowest", files{".terraform-version": "min-required"}, Input{}, "error: no required_version gives a lowest version"},
		{"junk", files{".terraform-version": "../1.5.7"}, Input{}, `error: invalid version "../1.5.7" in .terraform-version`},
		{"junk for one of two", files{".terraform-version": "1.5.7", ".opentofu-version": "latest:("}, Input{}, "error: in .opentofu-version"},
		{"too large", files{".terraform-version": strings.Repeat("\n", fileMax+1)}, Input{}, "error: exceeds the limit of 1 MiB"},
		{"ruled out", files{".terraform-version": "1.5.7", "a/b/v.tf": requiredVersion(">= 1.6")}, Input{}, "error: .terraform-version asks for Terraform 1.5.7, but a/b/v.tf:2 requires >= 1.6"},
	}...))
}

func TestRequiredVersion(t *testing.T) {
	terraform := Input{Tool: Claim{Value: Terraform}}
	checkSelection(t, []selectCase{
		{"JSON", files{"a/b/v.tf.json": `{"terraform": [{"required_version": "= 1.5.7"}]}`}, terraform, "terraform 1.5.7"},
		{"twins", files{"a/b/v.tf": requiredVersion("1.5.7"), "a/b/v.tofu": requiredVersion("1.9.0")}, Input{}, "tofu 1.9.0 | terraform 1.5.7"},
		{"language block", files{"a/b/v.tofu": "language {\n compatible_with {\n opentofu = \">= 1.12\"\n }\n}"}, Input{}, "tofu >= 1.12"},
		{"override", files{"a/b/v.tf": requiredVersion("1.5.7"), "a/b/a_override.tf": requiredVersion("1.6.0")}, terraform, "terraform 1.6.0"},
		{"linked file", files{"a/b/v.tf": "-> ../../shared/v.tf", "shared/v.tf": requiredVersion("1.5.7")}, terraform, "terraform 1.5.7"},
		{"modules in a cycle, through a link", files{
			"a/b/main.tf": requiredVersion(">= 1.0") + `module "m" { source = "../link" }`, "a/link": "-> ../m", "unused/v.tf": requiredVersion("0.1.0"),
			"m/main.tf": `module "n" { source = "./n" }`, "m/n/main.tf": requiredVersion("< 1.6") + `module "up" { source = "../" }`,
		}, terraform, "terraform >= 1.0, < 1.6"},
		{"left to the tool", files{
			"a/b/broken.tf": "terraform { required_version = ", "a/b/.hidden.tf": requiredVersion("0.1.0"), "a/b/junk.tf": requiredVersion("soon"),
			"a/b/variable.tf": "terraform { required_version = var.v }", "a/b/out.tf": `module "m" { source = "../../.." }`,
			"a/b/deep.tf": "terraform { required_version = " + strings.Repeat("(", 500_000),
		}, terraform, "terraform latest"},
	})
}

func TestArchiveLimits(t *testing.T) {
	looped, err := files{"v.tf": "-> w.tf", "w.tf": "-> v.tf", ".terraform-version": "-> /etc/hostname"}.toArchive(".")
	if got := describeChoice(Select(Input{Files: looped})); err != nil || got != either {
		t.Errorf("got %s, %v", got, err)
	}
	large := files{}
	for i := range archiveBudget/fileMax + 1 {
		large[fmt.Sprintf("big/%d.tf", i)] = requiredVersion("1.5.7") + strings.Repeat("\n", fileMax-100)
	}
	if _, err := large.toArchive("big"); !errors.Is(err, ErrTooLarge) {
		t.Errorf("got %v", err)
	}
	large["small/.terraform-version"] = "1.6.0"
	packed, err := large.toArchive("small")
	if got := describeChoice(Select(Input{Files: packed, Dir: "small"})); err != nil || got != "terraform 1.6.0" {
		t.Errorf("beside a large stack: got %s, %v", got, err)
	}
}

func TestPick(t *testing.T) {
	installed := []Program{{Tofu, "1.12.6"}, {Terraform, "1.15.5"}, {Tofu, "1.9.1-dev"}}
	for _, c := range []struct {
		files files
		state string
		want  int
	}{
		{nil, "", 0},
		{nil, "1.15.5", 1},
		{files{"v.tf": requiredVersion(">= 1.14")}, "", 1},
		{files{"v.tf": requiredVersion(">= 1.14")}, "1.12.6", 0}, // OpenTofu 1.12 ignores it
		{files{"v.tf": requiredVersion("~> 1.9.0")}, "", 2},
		{files{"v.tofu": requiredVersion("~> 1.10.0")}, "", -1},
		{files{"v.tf": requiredVersion("~> 1.10.0"), ".terraform-version": "latest"}, "", -1},
		{files{".opentofu-version": `latest:^1\.9`}, "", 2},
	} {
		choice, err := Select(Input{Files: c.files.fileSystem(), State: State{Version: c.state}})
		if got := choice.Narrow(installed).Pick(installed); err != nil || got != c.want {
			t.Errorf("%v, state %q: got %d, %v; want %d", c.files, c.state, got, err, c.want)
		}
	}
}

func TestCheckState(t *testing.T) {
	written := State{Providers: []string{terraformRegistry + "hashicorp/null"}}
	open, _ := Select(Input{})
	if err := open.CheckState(Tofu, written); !strings.Contains(problem.Hint(err), "tool: terraform") {
		t.Errorf("OpenTofu on a Terraform state: %v", err)
	}
	requested, _ := Select(Input{Tool: Claim{Value: Tofu}})
	if err := errors.Join(open.CheckState(Terraform, written), requested.CheckState(Tofu, written)); err != nil {
		t.Error(err)
	}
}

func TestEncryptionBlockSelectsOpenTofu(t *testing.T) {
	t.Parallel()
	files := fstest.MapFS{"main.tf": {Data: []byte("terraform {\n  encryption {}\n  required_version = \">= 1.13\"\n}\n")}}
	if c, err := Select(Input{Files: FS(files), Dir: "."}); err != nil || c.Tool() != Tofu {
		t.Errorf("got %+v, %v", c, err)
	}
}

func TestPreferred(t *testing.T) {
	t.Parallel()
	ignored := Requirement{Text: "1.9.1", Kind: FromTerraformFile}
	c := Choice{Candidates: []Candidate{{Tofu, []Requirement{ignored}}}}
	if preferred, ok := c.Preferred(Program{Tofu, "1.12.6"}); !ok || preferred.Exact() != "1.9.1" {
		t.Errorf("got %+v, %t", preferred, ok)
	}
	if _, ok := c.Preferred(Program{Tofu, "1.9.1"}); ok {
		t.Error("a matching version would be replaced")
	}
	c.Candidates[0].Requirements = []Requirement{{Text: "1.12.6", Kind: FromVersionFile}, ignored}
	if _, ok := c.Preferred(Program{Tofu, "1.12.6"}); ok {
		t.Error("the version file's choice would be replaced")
	}
}

func TestRequiredVersionBeforeOpenTofu(t *testing.T) {
	t.Parallel()
	for constraint, want := range map[string]string{"~> 1.5.0": Terraform, ">= 0.13, < 1.6": Terraform, "~> 1.5": "", "> 1.6.0": "", "1.9.1": ""} {
		files := fstest.MapFS{"main.tf": {Data: fmt.Appendf(nil, "terraform {\n  required_version = %q\n}\n", constraint)}}
		if c, err := Select(Input{Files: FS(files), Dir: "."}); err != nil || c.Tool() != want {
			t.Errorf("%s: got %+v, %v", constraint, c, err)
		}
	}
}

func TestMiseAndTfswitch(t *testing.T) {
	padding := strings.Repeat("# comment\n", 100)
	checkSelection(t, []selectCase{
		{name: "tfswitch", files: files{"a/.tfswitchrc": "1.5.7\n"}, want: "terraform 1.5.7"},
		{name: "string", files: files{"mise.toml": padding + "[tools]\nnode = '22'\nterraform = '1.5.7'"}, want: "terraform 1.5.7"},
		{name: "list", files: files{"a/b/.mise.toml": "tools.opentofu = ['1.9', '1.8']"}, want: "tofu ~> 1.9.0"},
		{name: "table", files: files{"mise.toml": "[tools]\n'aqua:opentofu/opentofu' = { version = '1.9.1' }"}, want: "tofu 1.9.1"},
		{name: "in .config", files: files{".config/mise.toml": padding + "tools.terraform = '1.5.7'"}, want: "terraform 1.5.7"},
		{name: "in mise", files: files{"a/mise/config.toml": padding + "tools.opentofu = '1.9.1'", "mise.toml": "tools.opentofu = '1.8.0'"}, want: "tofu 1.9.1"},
		{name: "order", files: files{".mise/config.toml": "tools.opentofu = '1.9.1'", ".config/mise/config.toml": "tools.opentofu = '1.8.0'"}, want: "tofu 1.9.1"},
		{name: "mise is a file", files: files{"mise": "#!/bin/sh"}, want: either},
		{name: "tfswitch", files: files{"a/b/.tfswitch.toml": "bin = 'x'\nversion = '1.5.7'"}, want: "terraform 1.5.7"},
		{name: "tfswitch product", files: files{".tfswitch.toml": "product = 'opentofu'\nversion = '1.9.1'"}, want: "tofu 1.9.1"},
		{name: "tfswitch number", files: files{".tfswitch.toml": "version = 1.5"}, want: "error: not a string"},
		{name: "over asdf", files: files{"mise.toml": "tools.opentofu = '1.9.1'", ".tool-versions": "opentofu 1.8.0"}, want: "tofu 1.9.1"},
		{name: "other tools", files: files{"mise.toml": "[tools]\nterraform-docs = '0.19'\n[tasks.x]\nrun = 'tofu fmt'"}, want: either},
		{name: "number", files: files{"mise.toml": "tools.terraform = 1.5"}, want: "error: must be a string"},
		{name: "syntax", files: files{"mise.toml": "[tools\nterraform = '1.5.7'"}, want: "error: mise.toml: invalid TOML"},
	})
}
