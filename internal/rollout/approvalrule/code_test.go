package approvalrule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestReadCode(t *testing.T) {
	const hidden = "which no plan shows"
	block := func(header, body string) string { return header + " {\n" + body + "\n}\n" }
	edited := func(header, body string) [2]string {
		return [2]string{block(header, strings.ReplaceAll(body, "N", "1")), block(header, strings.ReplaceAll(body, "N", "2"))}
	}
	added := func(header, body string) [2]string { return [2]string{"", block(header, body)} }

	for _, tt := range []struct {
		file     string
		versions [2]string
		want     string // the edits, or a part of the obstacle
	}{
		{versions: [2]string{"locals { a = 1 }", "# why\nlocals {\n  a =   1\n}"}, want: "[]"},
		{versions: edited("locals", "a = N\nb = 0"), want: "[local.a in main.tf]"},
		{file: "dev.tfvars", versions: [2]string{"a = 1", "a = 2"}, want: "[var.a.default in dev.tfvars]"},
		{versions: edited(`resource "t" "a"`, "size = N"), want: "[t.a.size in main.tf]"},
		{versions: edited(`resource "t" "a"`, "dynamic \"rule\" { for_each = N }"), want: "[t.a.rule in main.tf]"},
		{versions: added(`resource "t" "a"`, ""), want: "[t.a in main.tf]"},
		{versions: edited(`resource "t" "a"`, "provider = p.xN"), want: hidden},
		{versions: edited(`resource "t" "a"`, "lifecycle { ignore_changes = [xN] }"), want: hidden},
		{versions: edited(`resource "t" "a"`, `provisioner "local-exec" { command = N }`), want: hidden},
		{versions: edited(`resource "t" "a"`, "connection { host = N }"), want: hidden},
		{versions: edited(`resource "t" "a"`, "password_wo = N"), want: hidden},
		{versions: added(`resource "t" "a"`, `provisioner "local-exec" {}`), want: hidden},
		{versions: edited(`variable "a"`, "default = N"), want: "[var.a.default in main.tf]"},
		{versions: edited(`variable "a"`, "description = N"), want: "[var.a.description in main.tf]"},
		{versions: added(`variable "a"`, "type = string"), want: "[var.a in main.tf"},
		{versions: edited(`variable "a"`, "sensitive = N"), want: hidden},
		{versions: edited(`output "a"`, "value = N"), want: "[output.a.value in main.tf]"},
		{versions: edited(`output "a"`, "sensitive = N"), want: hidden},
		{versions: edited(`provider "aws"`, "default_tags { tags = N }"), want: "[provider.aws.default_tags in main.tf]"},
		{versions: edited(`provider "aws"`, "region = N"), want: hidden},
		{versions: edited(`data "aws_iam_policy_document" "a"`, "version = N"), want: "[data.aws_iam_policy_document.a.version in main.tf]"},
		{versions: edited(`data "aws_iam_policy_document" "a"`, "provider = p.xN"), want: hidden},
		{versions: edited(`data "external" "a"`, "program = N"), want: hidden},
		{versions: edited(`module "a"`, "version = N"), want: "[module.a.version in main.tf]"},
		{versions: edited(`module "a"`, `source = "git::https://host/m?ref=vN"`), want: "[module.a.source in main.tf]"},
		{versions: edited(`module "a"`, `source = "git::https://hostN/m?ref=v1"`), want: hidden},
		{versions: edited(`module "a"`, `source = "./mN"`), want: hidden},
		{versions: edited(`module "a"`, "providers = N"), want: hidden},
		{versions: added(`module "a"`, `source = "./m"`), want: "[module.a in main.tf"},
		{versions: added(`module "a"`, `source = "some/one/aws"`), want: hidden},
		{versions: [2]string{block(`module "a"`, `source = "some/one/aws"`), ""}, want: "[module.a in main.tf"},
		{versions: edited("terraform", `backend "s3" { key = N }`), want: hidden},
		{versions: added("moved", ""), want: hidden},
		{versions: added("import", ""), want: hidden},
		{versions: added("removed", ""), want: hidden},
		{versions: added(`ephemeral "t" "a"`, ""), want: hidden},
		{versions: [2]string{"", "locals {"}, want: "syntax error"},
		{versions: [2]string{"", "#checkov:skip=CKV_1:fine\n"}, want: "silences a scanner"},
		{file: "override.tf", versions: edited("locals", "a = N"), want: "[local.a in override.tf]"},
		{file: "override.tf", versions: added("locals", "a = 1"), want: "replaces the code"},
		{file: "main.tofu", versions: [2]string{"# empty", ""}, want: "replaces the code"},
		{file: "main.tf.json", versions: [2]string{"{}", "{ }"}, want: "no rule approves such a file"},
		{file: "terragrunt.hcl", versions: edited("locals", "a = N"), want: "more than the literal values"},
		{file: ".assize/hooks/pre-plan", versions: added("locals", ""), want: "no rule approves such a file"},
	} {
		f := File{Name: cmp.Or(tt.file, "main.tf")}
		for i, version := range []*[]byte{&f.Before, &f.After} {
			if tt.versions[i] != "" {
				*version = []byte(tt.versions[i])
			}
		}
		code := ReadCode([]File{f})
		if got := cmp.Or(code.Obstacle, fmt.Sprint(code.Edits)); !strings.Contains(got, tt.want) {
			t.Errorf("%q: got %q, want %q", tt.versions, got, tt.want)
		}
	}
}

func TestReadCodeLimits(t *testing.T) {
	locals := func(n int) File {
		f := File{Name: "main.tf"}
		for i := range n {
			f.After = fmt.Appendf(f.After, "variable \"a%d\" {}\n", i)
		}
		return f
	}
	for _, tt := range []struct {
		files   []File
		refused bool
	}{
		{nil, true},
		{[]File{{Name: "main.tf", Unread: true}}, true},
		{slices.Repeat([]File{locals(1)}, FilesMax), false},
		{slices.Repeat([]File{locals(1)}, FilesMax+1), true},
		{[]File{locals(editsMax)}, false},
		{[]File{locals(editsMax + 1)}, true},
	} {
		if code := ReadCode(tt.files); (code.Obstacle != "") != tt.refused {
			t.Errorf("%d files: got %q", len(tt.files), code.Obstacle)
		}
	}
}

func TestCodeOfAnEarlierReleaseIsOutdated(t *testing.T) {
	for _, tt := range []struct {
		code Code
		want bool
	}{
		{Code{Files: []string{"main.tf"}}, true},
		{Code{Obstacle: "too many files"}, false},
		{ReadCode([]File{{Name: "main.tf", Before: []byte("locals { a = 1 }"), After: []byte("locals { a = 2 }")}}), false},
	} {
		if got := tt.code.IsOutdated(); got != tt.want {
			t.Errorf("%+v: got %t", tt.code, got)
		}
	}
}
