package tfconfig

import (
	"slices"
	"strings"
	"testing"
)

const feedRoot = `
variable "team" {
  type    = string
  default = "a"
}
variable "unused" {}
locals {
  actions = ["s3:GetObject"]
  images  = { web = "1", api = "2" }
  queues  = { mail = 1 }
}
data "aws_iam_policy_document" "read" {
  statement { actions = local.actions }
}
resource "aws_s3_bucket" "logs" { bucket = "logs" }
resource "aws_sqs_queue" "all" {
  for_each = local.queues
  delay    = each.value
}
module "app" {
  source  = "./app"
  version = "1.0"
  image   = local.images.web
  rules   = []
  team    = var.team
}
resource "a" "document" { policy = data.aws_iam_policy_document.read.json }
resource "a" "by_arn" { policy = jsonencode([aws_s3_bucket.logs.arn, aws_sqs_queue.all["mail"].arn]) }
resource "a" "by_name" { policy = aws_s3_bucket.logs.bucket }
resource "a" "every_queue" { policy = [for q in aws_sqs_queue.all : q.arn] }
resource "a" "from_module" {
  policy     = module.app.label
  depends_on = [aws_s3_bucket.logs]
}
`

const feedChild = `
variable "image" { description = "old" }
variable "rules" {}
variable "team" {}
variable "port" { default = 80 }
resource "a" "task" {
  policy = jsonencode({ image = var.image, port = var.port })
}
resource "a" "group" {
  name = "group"
}
resource "a" "template" { policy = templatefile("${path.module}/policy.tpl", {}) }
output "label" { value = var.team }
output "other" { value = var.rules }
`

func newFeedGraph(old, new string) *Graph {
	edit := func(text string) map[string][]byte {
		return map[string][]byte{"main.tf": []byte(strings.Replace(text, old, new, 1))}
	}
	return New(Sources{"": edit(feedRoot), "app": edit(feedChild)})
}

func TestDigestFollowsEdits(t *testing.T) {
	t.Parallel()
	blocks := []string{"a.document", "a.by_arn", "a.by_name", "a.every_queue", "a.from_module", "module.app.a.task", "module.app.a.group", "module.app.a.template"}
	for name, tc := range map[string]struct{ old, new, changed string }{
		"a comment":             {`["s3:GetObject"]`, "[ # read\n \"s3:GetObject\",\n]", ""},
		"a description":         {`"old"`, `"new"`, ""},
		"a local in a document": {`s3:GetObject`, `s3:*`, "a.document"},
		"a space in a string":   {`s3:GetObject`, `s3: GetObject`, "a.document"},
		"a key in use":          {`web = "1"`, `web = "3"`, "module.app.a.task"},
		"another key":           {`api = "2"`, `api = "3"`, ""},
		"a named object":        {`bucket = "logs"`, `bucket = "other"`, "a.by_name"},
		"another instance":      {`mail = 1`, `mail = 1, sms = 2`, "a.every_queue"},
		"a module's default":    {`default = 80`, `default = 22`, "module.app.a.task"},
		"a new argument":        {`rules   = []`, "rules = []\nport = 22", "module.app.a.task"},
		"an unused argument":    {`rules   = []`, `rules = [22]`, ""},
		"an output":             {`value = var.team`, `value = "b"`, "a.from_module"},
		"a new dynamic block":   {`name = "group"`, "name = \"group\"\ndynamic \"policy\" { for_each = var.rules }", "module.app.a.group"},
		"a package's version":   {`"1.0"`, `"1.1"`, "module.app.a.template"},
	} {
		before, after := newFeedGraph("", ""), newFeedGraph(tc.old, tc.new)
		var changed []string
		for _, block := range blocks {
			was, tracedBefore := before.Feeds(block, "policy")
			is, tracedAfter := after.Feeds(block, "policy")
			if !tracedBefore || !tracedAfter {
				t.Errorf("%s: %s is not traced", name, block)
			}
			if was.Digest() != is.Digest() {
				changed = append(changed, block)
			}
		}
		if got := strings.Join(changed, " "); got != tc.changed {
			t.Errorf("%s: changed %q, want %q", name, got, tc.changed)
		}
	}
}

func TestFeedListsOtherInputs(t *testing.T) {
	t.Parallel()
	g := newFeedGraph("", "")
	if f, _ := g.Feeds("a.from_module"); !slices.Equal(f.Variables, []string{"team"}) || f.ReadsFiles {
		t.Errorf("got the variables %q, and ReadsFiles %t", f.Variables, f.ReadsFiles)
	}
	if f, _ := g.Feeds("module.app.a.template"); !f.ReadsFiles {
		t.Error("a template is not a file")
	}
}

func TestUntracedFeeds(t *testing.T) {
	t.Parallel()
	for name, g := range map[string]*Graph{
		"a missing block":  newFeedGraph(`"from_module"`, `"other"`),
		"a missing module": New(Sources{"": {"main.tf": []byte(feedRoot)}}),
		"a syntax error":   newFeedGraph(`variable "rules" {}`, `variable "rules" {`),
	} {
		if _, traced := g.Feeds("a.from_module", "policy"); traced {
			t.Errorf("%s: the feed is traced", name)
		}
	}
}

func TestJSONSyntax(t *testing.T) {
	t.Parallel()
	const text = `{"locals": {"port": 80}, "resource": {"a": {"b": {
		"dynamic": {"ingress": {"for_each": "${local.port}"}}}}}}`
	parse := func(text string) *Graph { return New(Sources{"": {"main.tf.json": []byte(text)}}) }
	digest := func(text string) string {
		f, _ := parse(text).Feeds("a.b", "ingress")
		return f.Digest()
	}
	if digest(text) != digest(strings.ReplaceAll(text, ": ", ":")) || digest(text) == digest(strings.Replace(text, "80", "22", 1)) {
		t.Error("the digest must follow the code, and not its spaces")
	}
}
