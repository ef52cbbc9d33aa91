package terragrunt

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestSelectValueFiles(t *testing.T) {
	const include = "include \"root\" {\n path = \"../root.hcl\"\n expose = true\n}\n"
	const varFile = "terraform {\n extra_arguments \"a\" { required_var_files = [\"${get_terragrunt_dir()}/../a.tfvars\"] }\n}\n"
	hook := func(command string) string {
		return "terraform {\n before_hook \"h\" {\n commands = [\"apply\"]\n execute = [" + command + "]\n}\n}\n"
	}
	for config, want := range map[string]string{
		"":      "terragrunt.hcl terraform.tfvars",
		include: "terragrunt.hcl terraform.tfvars root.hcl",
		include + "iam_role = include.root.inputs.role": "terraform.tfvars",
		varFile: "terragrunt.hcl terraform.tfvars a.tfvars",
		varFile + `iam_role = file("../a.tfvars")`:             "terragrunt.hcl terraform.tfvars",
		`inputs = jsondecode(read_tfvars_file("../a.tfvars"))`: "terragrunt.hcl terraform.tfvars a.tfvars",
		`locals { a = read_tfvars_file("../a.tfvars") }`:       "terragrunt.hcl terraform.tfvars",
		hook(`"tflint"`):                  "terragrunt.hcl terraform.tfvars",
		hook(`"cat", "terraform.tfvars"`): "terragrunt.hcl",
		hook(`"./deploy.sh"`):             "terraform.tfvars",
	} {
		files := fstest.MapFS{
			"app/terragrunt.hcl":   {Data: []byte(config)},
			"app/terraform.tfvars": {Data: []byte("a = 1")},
			"app/deploy.sh":        {Data: []byte("echo $TF_VAR_a")},
			"root.hcl":             {Data: []byte(`inputs = { role = "r" }`)},
			"a.tfvars":             {Data: []byte("a = 1")},
		}
		found := NewLoader(files, Options{}).SelectValueFiles("app", nil, []string{"app/terragrunt.hcl", "app/terraform.tfvars", "root.hcl", "a.tfvars"})
		if got := strings.ReplaceAll(strings.Join(found, " "), "app/", ""); got != want {
			t.Errorf("%s\ngot %q, want %q", config, got, want)
		}
	}
}
