//go:build unix

package binding

import (
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/runnertest"
)

const (
	fileChanged          = "file: a file that the configuration reads has changed since the plan was made: "
	configurationChanged = "configuration: the configuration has changed since the plan was made: "
	variablesChanged     = "variables: the variables have changed since the plan was made: "
	lockFileChanged      = "lock_file: the lock file .terraform.lock.hcl has "
)

func TestConfigurationAndVariablesBindAPlan(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"app/main.tf":                         "variable \"a\" {}\nvariable \"b\" { default = 0 }\nmodule \"m\" { source = \"./mod\" }",
		"app/mod/main.tf":                     "",
		"app/linked.txt":                      "",
		"app/terraform.tfvars":                "a = 1",
		"app/.terraform.lock.hcl":             "",
		"app/.terraform/modules/modules.json": `{"Modules": [{"Key": "m", "Source": "./mod", "Dir": "mod"}]}`,
	}
	for _, tc := range []struct{ name, edit, want string }{
		{"a comment", "echo '# later' >>app/main.tf", configurationChanged + "main.tf changed"},
		{"a new file", "echo 'locals {}' >app/extra.tf", configurationChanged + "extra.tf added"},
		{"a local module", "echo 'locals {}' >app/mod/main.tf", configurationChanged + "mod/main.tf changed"},
		{"a link's target", "echo '# later' >app/linked.txt", configurationChanged + "linked.tf changed"},
		{"an edited lock file", "echo '# later' >app/.terraform.lock.hcl", lockFileChanged + "changed since the plan was made"},
		{"a removed lock file", "rm app/.terraform.lock.hcl", lockFileChanged + "been removed since the plan was made"},
		{"another value", "echo 'a = 2' >app/terraform.tfvars", variablesChanged + "a changed"},
		{"a lost value", "echo '# later' >app/terraform.tfvars", variablesChanged + "a removed"},
		{"a new automatic file", "echo 'b = 3' >app/new.auto.tfvars", variablesChanged + "b added"},
		{"an undeclared variable", "echo 'unused = 3' >app/new.auto.tfvars", ""},
		{"a file that is not loaded", "echo 'a = 2' >app/prod.tfvars", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, files)
			c.run("ln -s linked.txt app/linked.tf")
			planned := c.mustBind(&plan.Plan{}, "")
			c.run(tc.edit)
			c.checkRefusals(planned, tc.want)
		})
	}
}

func TestFileFunctionsBindAPlan(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"app/main.tf": `
variable "env" {}
module "m" {
  source = "../modules/m"
  list   = "${path.root}/../shared/allow.txt"
}
resource "terraform_data" "a" {
  input = [
    filebase64("${var.env}.json"),
    fileexists("optional.txt"),
    [for name in fileset("site", "**/*.html") : filemd5("site/${name}")],
  ]
}`,
		"modules/m/main.tf": `
variable "list" {}
resource "terraform_data" "a" {
  input = [file(var.list), templatefile("${path.module}/outer.tftpl", { dir = path.module })]
}`,
		"app/.terraform/modules/modules.json": `{"Modules": [{"Key": "m", "Source": "../modules/m", "Dir": "../modules/m"}]}`,
		"app/prod.json":                       "original",
		"app/site/a.html":                     "original",
		"shared/allow.txt":                    "original",
		"modules/m/outer.tftpl":               `${file("${dir}/inner.txt")}`,
		"modules/m/inner.txt":                 "original",
	}
	for _, tc := range []struct{ name, edit, want string }{
		{"a path from a variable", "echo edited >app/prod.json", fileChanged + "prod.json changed"},
		{"a path from a module's argument", "echo edited >shared/allow.txt", fileChanged + "../shared/allow.txt changed"},
		{"a file that a template reads", "echo edited >modules/m/inner.txt", fileChanged + "../modules/m/inner.txt changed"},
		{"a file that did not exist", "echo new >app/optional.txt", fileChanged + "optional.txt added"},
		{"a renamed member of a set", "mv app/site/a.html app/site/b.html", fileChanged + "site/a.html removed, site/b.html added"},
		{"the file of another value", "echo new >app/dev.json", ""},
		{"a file outside the set's pattern", "echo new >app/site/notes.txt", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, files)
			planned := c.mustBind(&plan.Plan{Variables: map[string]any{"env": "prod"}}, "")
			c.run(tc.edit)
			c.checkRefusals(planned, tc.want)
		})
	}
}

// A path that is known only during the apply binds every file that it may name, except the command's own output.
func TestComputedPathBindsItsCandidates(t *testing.T) {
	t.Parallel()
	const main = `
resource "terraform_data" "name" { input = "script.sh" }
resource "terraform_data" "a" { input = file(terraform_data.name.output) }`
	for _, tc := range []struct{ name, before, meanwhile, edit, want string }{
		{name: "a tracked file", edit: "echo edited >app/script.sh", want: fileChanged + "script.sh changed"},
		{name: "an untracked file", before: "echo old >app/draft.sh", edit: "echo edited >app/draft.sh", want: fileChanged + "draft.sh changed"},
		{name: "redirected output that is still empty", before: ": >app/plan.txt", edit: "echo Plan >app/plan.txt"},
		{name: "redirected output that has begun", meanwhile: "echo Init >app/plan.txt", edit: "echo Plan >>app/plan.txt"},
		{name: "the saved plan and the apply's output", edit: "echo plan >app/saved; echo {} >app/saved.warrant.json; echo Apply >app/apply.txt"},
		{name: "a log", before: "echo old >app/debug.log", edit: "echo more >>app/debug.log"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, map[string]string{"app/main.tf": main, "app/script.sh": "original"})
			c.run(tc.before)
			planned := c.mustBind(&plan.Plan{}, tc.meanwhile)
			c.run(tc.edit)
			c.checkRefusals(planned, tc.want)
		})
	}
}

func TestProvisionersBindTheirInputs(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"app/main.tf": `
variable "program" { default = "run" }
resource "terraform_data" "local" {
  provisioner "local-exec" {
    command = "${path.module}/bin/${var.program} seed.sql ignored.yaml VERSION >>output.txt"
  }
}
resource "terraform_data" "remote" {
  provisioner "remote-exec" {
    when    = destroy
    scripts = ["remote/install.sh"]
    connection { host = "127.0.0.1" }
  }
}`,
		".gitignore":            "ignored.yaml",
		"app/bin/run":           "#!/bin/sh\n. \"$(dirname \"$0\")/library.sh\"\n",
		"app/bin/library.sh":    "echo library",
		"app/seed.sql":          "select 1;",
		"app/ignored.yaml":      "original",
		"app/remote/install.sh": "",
	}
	for _, tc := range []struct{ name, file, want string }{
		{"the program", "bin/run", fileChanged + "bin/run changed"},
		{"a script that the program includes", "bin/library.sh", fileChanged + "bin/library.sh changed"},
		{"a tracked argument", "seed.sql", fileChanged + "seed.sql changed"},
		{"an ignored argument", "ignored.yaml", fileChanged + "ignored.yaml changed"},
		{"an untracked argument", "VERSION", fileChanged + "VERSION changed"},
		{"a remote script", "remote/install.sh", fileChanged + "remote/install.sh changed"},
		{"the redirected output", "output.txt", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, files)
			c.run("chmod 755 app/bin/run; echo 1 >app/VERSION; echo old >app/output.txt")
			planned := c.mustBind(&plan.Plan{Variables: map[string]any{"program": "run"}}, "")
			c.run("echo edited >app/" + tc.file)
			c.checkRefusals(planned, tc.want)
		})
	}
}

func TestEditDuringAPlan(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"app/main.tf":          "variable \"a\" {}\nlocals { all = [file(\"prod.json\"), file(\"generated.txt\"), filemd5(\"code.zip\")] }",
		"app/prod.json":        "original",
		"app/generated.txt":    "original",
		"app/code.zip":         "original",
		"app/terraform.tfvars": "a = 1",
		".gitignore":           "generated.txt",
	}
	for _, tc := range []struct{ name, meanwhile, want string }{
		{"a file that is read", "echo late >app/prod.json", `"prod.json" changed while the plan was being made`},
		{"the configuration", "echo '# late' >app/late.tf", "the configuration changed while the plan was being made"},
		{"the lock file", "echo '# late' >app/.terraform.lock.hcl", "the lock file changed while the plan was being made"},
		{"a variable file", "echo 'a = 2' >app/terraform.tfvars", "a variable file changed while the plan was being made"},
		{"an ignored file", "echo late >app/generated.txt", ""},
		{"an archive", "echo late >app/code.zip", ""},
		{"a file that is not read", "echo late >app/notes.txt", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			_, err := newCheckout(t, files).bind(&plan.Plan{}, tc.meanwhile)
			runnertest.CheckError(t, err, tc.want)
		})
	}
}

func TestRemoteModulesBindAPlan(t *testing.T) {
	t.Parallel()
	const changed = "module: a remote module's content has changed since the plan was made: m changed"
	files := map[string]string{
		".gitignore":                         ".terraform",
		"app/main.tf":                        `module "m" { source = "git::file:///library//m" }`,
		"app/.terraform/modules/m/m/main.tf": "",
		"app/.terraform/modules/m/run.sh":    "true",
		"app/.terraform/modules/old/main.tf": "",
		"app/.terraform/modules/modules.json": `{"Modules": [
			{"Key": "m", "Source": "git::file:///library//m", "Dir": ".terraform/modules/m/m"},
			{"Key": "old", "Source": "git::file:///old", "Dir": ".terraform/modules/old"}]}`,
	}
	for _, tc := range []struct{ name, meanwhile, edit, want string }{
		{name: "the same content with new times", edit: "touch m/run.sh m/m/main.tf"},
		{name: "its configuration", edit: "echo 'locals {}' >m/m/main.tf", want: changed},
		{name: "a script elsewhere in its package", edit: "echo exit >m/run.sh", want: changed},
		{name: "a new file", edit: "echo new >m/new.txt", want: changed},
		{name: "an archive that the plan wrote", meanwhile: "echo code >app/.terraform/modules/m/code.zip", edit: "rm m/code.zip"},
		{name: "a module that is no longer called", edit: "echo exit >old/run.sh"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			c := newCheckout(t, files)
			planned := c.mustBind(&plan.Plan{Modules: []plan.ModuleCall{{Address: "module.m"}}}, tc.meanwhile)
			c.run("cd app/.terraform/modules; " + tc.edit)
			c.checkRefusals(planned, tc.want)
		})
	}
}
