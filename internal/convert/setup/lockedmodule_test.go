package setup

import (
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

// TestOnlyStacksAreEvidence checks that code which no stack runs decides neither the stacks, the tool nor the rules.
func TestOnlyStacksAreEvidence(t *testing.T) {
	const (
		tofuLock      = "# This file is maintained automatically by \"tofu init\".\n"
		terraformLock = "# This file is maintained automatically by \"terraform init\".\n"
		backend       = "terraform {\n  backend \"local\" {}\n}\n"
		app           = "-- app/main.tf --\n" + backend + "-- app/.terraform.lock.hcl --\n" + tofuLock
	)
	locked := func(dir, code string) string {
		return "-- " + dir + "/main.tf --\n" + code + "\n-- " + dir + "/.terraform.lock.hcl --\n" + terraformLock
	}
	for _, c := range []struct {
		name, files    string
		want, unwanted []string
	}{
		{
			name:     "unused modules",
			files:    app + locked("infra/modules/a", `module "b" { source = "../b" }`) + locked("infra/modules/b", `resource "google_project" "p" {}`),
			want:     []string{"\ntool: tofu", "- infra/modules/a\n", "- infra/modules/b\n"},
			unwanted: []string{"google.yaml", "aws-", "runs with"},
		},
		{
			name:  "module that waits for a caller",
			files: app + locked("lib/net", `variable "cidr" {}`),
			want:  []string{"\ntool: tofu", "- lib/net\n"},
		},
		{
			name:     "root module with a local state",
			files:    locked("lab", `resource "aws_vpc" "v" {}`) + locked("infra/modules/live", "") + "-- infra/modules/live/terraform.tfstate --\n",
			want:     []string{"aws-iam.yaml"},
			unwanted: []string{"\nstacks:"},
		},
		{
			name:     "called module and example",
			files:    app + "-- app/net.tf --\nmodule \"n\" { source = \"../modules/n\" }\n" + locked("modules/n", `resource "azurerm_subnet" "s" {}`) + locked("modules/n/examples/a", `provider "aws" {}`),
			want:     []string{"azurerm.yaml"},
			unwanted: []string{"aws-", "\nstacks:"},
		},
		{
			name:     "one stack that contradicts itself",
			files:    app + locked("old", backend) + "-- .opentofu-version --\n1.9.0\n",
			want:     []string{"old: cannot select the tool"},
			unwanted: []string{"app: runs with"},
		},
		{
			name:     "lock file from before a migration",
			files:    app + locked("old", backend),
			want:     []string{"old: runs with Terraform because of .terraform.lock.hcl"},
			unwanted: []string{"app: runs with"},
		},
	} {
		p, err := Propose(writeCheckout(t, txtar.Parse([]byte(c.files))), Options{StarterPack: true})
		if err != nil {
			t.Fatal(err)
		}
		got := string(p.Files[0].Data) + strings.Join(p.Review, "\n")
		for _, f := range p.Files {
			got += "\n" + f.Path
		}
		for _, text := range c.want {
			if !strings.Contains(got, text) {
				t.Errorf("%s: %q is missing from\n%s", c.name, text, got)
			}
		}
		for _, text := range c.unwanted {
			if strings.Contains(got, text) {
				t.Errorf("%s: %q is in\n%s", c.name, text, got)
			}
		}
	}
}
