package codeedit_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/tfconfig"
)

var baseFiles = map[string]string{
	"app/main.tf": `variable "level" { default = "info" }
variable "motto" {
  sensitive = true
  default   = "old motto"
}
variable "unused" {}
locals {
  environment = [
    { name = "LEVEL", value = var.level },
    { name = "MOTTO", value = var.motto },
  ]
}
resource "aws_sqs_queue" "jobs" {
  name = "jobs"
}
module "service" {
  source      = "../modules/service"
  environment = local.environment
  queue       = aws_sqs_queue.jobs.url
  image       = "shop:1"
  replicas    = 1
}
`,
	"app/terraform.tfvars": "unused = 1\nlevel = \"warn\"\n",
	"modules/service/main.tf": `variable "environment" {}
variable "queue" {}
variable "image" { default = "none" }
variable "replicas" {}
resource "aws_ecs_task_definition" "this" {
  count  = 1
  family = "shop-${var.replicas}"
  container_definitions = jsonencode([{
    image       = var.image
    environment = var.environment
    queue       = var.queue
    command     = templatefile("${path.module}/start.sh", {})
  }])
}
`,
	"modules/service/start.sh": "serve\n",
}

const hidden = `"after_unknown": {"container_definitions": true, "family": true}`

// showEdit replaces a text in one file, and returns the rows for a plan in which the task definition has the marks.
func showEdit(t *testing.T, file, old, replacement, marks string) (rows []string) {
	t.Helper()
	files := maps.Clone(baseFiles)
	if !strings.Contains(files[file], old) {
		t.Fatalf("%s lacks %q", file, old)
	}
	files[file] = strings.Replace(files[file], old, replacement, 1)
	former := codeedit.Former{file: nil}
	if content, exists := baseFiles[file]; exists {
		former[file] = []byte(content)
	}
	s := codeedit.Stack{
		Sources:   tfconfig.Sources{"": {}, "service": {}},
		Dirs:      map[string]string{"": "app", "service": "modules/service"},
		Read:      func(name string) []byte { return []byte(files[name]) },
		IsVarFile: func(name string) bool { return path.Ext(name) == ".tfvars" },
	}
	for key, dir := range s.Dirs {
		for name, content := range files {
			if path.Dir(name) == dir && tfconfig.IsConfiguration(path.Base(name)) {
				s.Sources[key][path.Base(name)] = []byte(content)
			}
		}
	}
	p, err := plan.Decode([]byte(`{"format_version": "1.2", "planned_values": {}, "resource_changes": [{"address": "module.service.aws_ecs_task_definition.this[0]",
		"mode": "managed", "type": "aws_ecs_task_definition", "name": "this", "change": {"actions": ["create"], "before": null, "after": {}, ` + marks + `}}]}`))
	if err != nil {
		t.Fatal(err)
	}

	diffs := codeedit.Show(codeedit.Find(s, former), p, strings.NewReplacer("given-to-the-run", "(sensitive)").Replace)
	if data, _ := json.Marshal(diffs); len(data) > 12<<10 {
		t.Errorf("the diffs take %d bytes", len(data))
	}
	for _, d := range diffs {
		if d.Argument != "container_definitions" {
			t.Errorf("%s is no document", d.Argument)
		}
		rows = append(rows, d.Rows...)
		if d.Omitted > 0 {
			rows = append(rows, fmt.Sprint(d.Omitted, " more"))
		}
	}
	return rows
}

func TestEdits(t *testing.T) {
	t.Parallel()
	const root, module = "app/main.tf", "modules/service/main.tf"
	for name, tt := range map[string]struct{ file, old, replacement, want string }{
		"local value": {root, "var.motto },\n", "var.motto },\n    { name = \"DEBUG\", value = \"true\" },\n",
			"#app/main.tf:11\n   { name = \"LEVEL\", value = var.level },\n   { name = \"MOTTO\", value = var.motto },\n+  { name = \"DEBUG\", value = \"true\" },\n ]"},
		"module argument":    {root, "shop:1", "shop:2", "#app/main.tf:20\n-image       = \"shop:1\"\n+image       = \"shop:2\""},
		"removed argument":   {root, "  image       = \"shop:1\"\n", "", "#app/main.tf:20\n-image       = \"shop:1\""},
		"module version":     {root, "  environment = local", "  version     = \"2.0\"\n  environment = local", "#app/main.tf:18\n+version     = \"2.0\""},
		"default":            {root, `"info"`, `"debug"`, "#app/main.tf:1\n-default = \"info\"\n+default = \"debug\""},
		"sensitive default":  {root, "old motto", "new motto", "#app/main.tf:4\n+(sensitive) changes"},
		"variable file":      {"app/terraform.tfvars", "warn", "debug", "#app/terraform.tfvars:2\n-level = \"warn\"\n+level = \"debug\""},
		"template":           {"modules/service/start.sh", "serve", "serve --debug", "#modules/service/start.sh:1\n-serve\n+serve --debug"},
		"the module's block": {module, "= var.image", `= "other"`, "#modules/service/main.tf:9\n container_definitions = jsonencode([{\n-  image       = var.image\n+  image       = \"other\"\n   environment = var.environment\n   queue       = var.queue"},

		"formatting":                {root, `image       = "shop:1"`, `image = "shop:1" # the release`, ""},
		"another attribute":         {root, "replicas    = 1", "replicas    = 2", ""},
		"another resource":          {root, `name = "jobs"`, `name = "work"`, ""},
		"another variable":          {"app/terraform.tfvars", "unused = 1", "unused = 2", ""},
		"uncommitted variable file": {"app/private.auto.tfvars", "", "level = \"private\"\n", ""},
	} {
		got := strings.Join(showEdit(t, tt.file, tt.old, tt.replacement, hidden), "\n")
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestOnlyHiddenDocuments(t *testing.T) {
	t.Parallel()
	for _, marks := range []string{`"after_unknown": {"arn": true}`, hidden + `, "after_sensitive": {"container_definitions": true}`} {
		if rows := showEdit(t, "app/main.tf", "shop:1", "shop:2", marks); rows != nil {
			t.Errorf("%s: %q", marks, rows)
		}
	}
}

func TestMasks(t *testing.T) {
	t.Parallel()
	for code, shown := range map[string]bool{
		`{ name = "DB_PASSWORD", value = "canary" }`:                                 false,
		"{\n name = \"API_TOKEN\"\n value = \"canary\"\n}":                           false,
		"{\n value = \"canary\"\n name = \"API_TOKEN\"\n}":                           false,
		`{ user = "shop", password = "canary" }`:                                     false,
		"{\n \"api_key\": var.level == \"\" ? \"canary\" : \"canary\"\n}":            false,
		`"postgres://shop:canary@db/shop"`:                                           false,
		"{\n private_key = <<EOT\ncanary\nEOT\n}":                                    false,
		"{\n passwords = {\n  shop = \"canary\"\n }\n}":                              false,
		"<<EOT\n- name: DB_PASSWORD\n  value: canary\nEOT":                           false,
		"<<EOT\n-----BEGIN PRIVATE KEY-----\ncanary\n-----END PRIVATE KEY-----\nEOT": false,
		`["--user", "shop", "--password", "canary"]`:                                 false,
		"[\n\"--api-key\",\n\"canary\",\n]":                                          false,
		`"serve --token canary --port 80"`:                                           false,
		`[{ name = "A", value = "x" }, { name = "API_TOKEN", value = "canary" }]`:    false,
		`sensitive("canary")`:                                                        false,

		`{ name = "DB_HOST", value = "canary" }`:                                               true,
		`{ secrets = [{ name = "DB_PASSWORD", valueFrom = "arn:aws:canary" }] }`:               true,
		"{\n secrets = [\n  { name = \"canary\", valueFrom = var.level }\n ]\n}":               true,
		"{\n password = \"hunter2\"\n host = \"canary\"\n}":                                    true,
		"[\n{ name = \"API_TOKEN\", value = \"x\" },\n{ name = \"A\", value = \"canary\" }\n]": true,
		`["--password", "x", "--user", "canary"]`:                                              true,
		"{\n secret = local.arns[\"/canary\"]\n}":                                              true,
		`[{ name = "API_TOKEN", value = "x" }, { name = "A", value = "canary" }]`:              true,
		`{ secret_name = "canary", kms_key_id = "canary" }`:                                    true,
	} {
		text := strings.Join(showEdit(t, "app/main.tf", `"shop:1"`, code, hidden), "\n")
		if text == "" || strings.Contains(text, "canary") != shown {
			t.Errorf("shown should be %t:\n%s", shown, text)
		}
	}

	want := []string{"#app/main.tf:20", "-(sensitive)", `+image       = "(sensitive)"`}
	if diff := cmp.Diff(want, showEdit(t, "app/main.tf", "shop:1", "given-to-the-run", hidden)); diff != "" {
		t.Errorf("the value that a secret replaces (-want +got):\n%s", diff)
	}
}

func TestLongEditsAreCounted(t *testing.T) {
	t.Parallel()
	rows := showEdit(t, "modules/service/start.sh", "serve\n", strings.Repeat("x", 500)+"\n"+strings.Repeat("echo\n", 99), hidden)
	if len(rows) != 41 || rows[2] != "+(a line of 500 bytes is not shown)" || rows[40] != "62 more" {
		t.Errorf("got %q", rows)
	}
}
