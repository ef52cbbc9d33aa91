package approvalrule

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/internal/settings"
)

func parseRules(t *testing.T, text string) []settings.ApprovalRule {
	t.Helper()
	root, err := settings.ParseRoot("assize.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return root.ApprovalRules.Value
}

func readGuideRules(t *testing.T) []settings.ApprovalRule {
	guide, err := os.ReadFile("../../../docs/guides/approval-rules.md")
	if err != nil {
		t.Fatal(err)
	}
	var text string
	for _, block := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(string(guide), -1) {
		text += block[1]
	}
	return parseRules(t, text)
}

// listEditedFiles compares a copy of the estate with the original.
func listEditedFiles(t *testing.T, before, after string) (files []File) {
	seen := map[string]bool{}
	for _, root := range []string{before, after} {
		err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || seen[name] || strings.Contains(name, "/builds/") {
				return err
			}
			seen[name] = true
			f := File{Name: name}
			f.Before, _ = os.ReadFile(filepath.Join(before, name))
			f.After, _ = os.ReadFile(filepath.Join(after, name))
			if string(f.Before) != string(f.After) {
				files = append(files, f)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

func TestGuideRulesOnTheEstate(t *testing.T) {
	const bot, main = "renovate[bot]", estatetest.App + "/main.tf"
	rules := readGuideRules(t)
	original := estatetest.Checkout(t)
	edit := func(file, before, after string) []estatetest.Edit {
		return []estatetest.Edit{estatetest.Replace(file, before, after)}
	}
	add := func(file, code string) []estatetest.Edit { return []estatetest.Edit{estatetest.Append(file, code)} }

	for _, tt := range []struct {
		plan, author string
		edits        []estatetest.Edit // beyond those of the plan
		want         string
	}{
		{"app-image", bot, nil, "approved images"},
		{"app-image", "ann", nil, "needs_review tags: in live/dev/app, task_definition of module.api.aws_ecs_service.this[0] changes"},
		{"network-tag", "ann", nil, "approved tags"},
		{"data-tag-1", "ann", nil, "approved tags"},
		{"app-tag-1", "ann", nil, "approved tags"},
		{"prod-data-add-queue", "ann", nil, "approved queues"},

		{"app-own-arn", bot, nil, "needs_review"},
		{"app-release", bot, nil, "needs_review"},
		{"app-take-queue", "ann", nil, "needs_review"},
		{"network-add-group-ssh", "ann", nil, "needs_review"},
		{"data-drop-queue", "ann", nil, "module.emails.aws_sqs_queue.this[0] is destroyed"},
		{"data-destroy-database-1", "ann", nil, "needs_review"},
		{"data-rotate-password", "ann", nil, "needs_review"},
		{"releases-image", "ann", nil, "needs_review"},
		{"releases-retire", "ann", nil, "needs_review"},
		{"app-untouched", "ann", add(main, "# a comment"), "the plans have no changes"},

		{"app-image", bot, add(main, "# a comment"), "approved images"},
		{"app-image", bot, add(main, "# trivy:ignore:AVD-AWS-0001"), "silences a scanner"},
		{"app-image", bot, add("assize.yaml", "# a comment"), "changes assize.yaml"},
		{"app-image", bot, add(".github/workflows/deploy.yml", "on: push"), "changes .github/workflows/deploy.yml"},
		{"app-image", bot, add(estatetest.App+"/.terraform.lock.hcl", "# a comment"), "live/dev/app/.terraform.lock.hcl"},
		{"app-image", bot, add("unused/main.tf", `locals { a = 1 }`), "unused/main.tf, which is not part of a planned stack"},
		{"app-image", bot, add(main, `data "external" "x" { program = ["sh"] }`), "data.external.x"},
		{"app-image", bot, add(main, "resource \"aws_iam_user\" \"x\" {\n count = 0\n}"), "edits aws_iam_user.x"},
		{"app-image", bot, edit("modules/service/main.tf", `resource "aws_ecs_task_definition" "this" {`,
			"resource \"aws_ecs_task_definition\" \"this\" {\n provisioner \"local-exec\" { command = \"id\" }"), "provisioner in modules/service/main.tf, which no plan shows"},
		{"app-tag-1", "ann", edit(main, "/../../../functions/thumbnails", "/$(id)"), "the edit of module.thumbnails.source_dir"},
	} {
		t.Run(tt.plan+" "+tt.want, func(t *testing.T) {
			t.Parallel()
			recording := estatetest.Find(t, tt.plan)
			code := ReadCode(listEditedFiles(t, original, estatetest.Checkout(t, slices.Concat(recording.Edits, tt.edits)...)))
			outline := Describe(estatetest.Supplemented(t, tt.plan, tt.edits...), recording.Stack, Inputs{}, code)
			s := Stack{Key: recording.Stack, Environment: strings.Split(recording.Stack, "/")[1], Edited: true, Outline: &outline}

			d := Decide(rules, Change{WithoutBase: true, Author: tt.author, AuthorIsWriter: tt.author != bot, Pushers: Pushers{Logins: []string{tt.author}, Complete: true}, Code: code, Stacks: []Stack{s}})
			if got := describeDecision(d); !strings.Contains(got, tt.want) {
				t.Errorf("got %q", got)
			}
		})
	}
}

func describeDecision(d Decision) string {
	return strings.TrimSuffix(strings.TrimSpace(d.Outcome+" "+d.Rule.ID)+": "+d.Reason, ": ")
}
