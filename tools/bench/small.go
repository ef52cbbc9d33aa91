package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/internal/plan/estatetest"
)

// smallStackText takes a quarter of the number of resources.
const smallStackText = `terraform {
  backend "local" {}
}
resource "random_id" "this" {
  count       = %[1]d
  byte_length = 8
}
resource "tls_private_key" "this" {
  count     = %[1]d
  algorithm = "ED25519"
}
resource "local_file" "this" {
  count    = %[1]d
  filename = "${path.module}/out/${count.index}.txt"
  content  = random_id.this[count.index].hex
}
resource "null_resource" "this" {
  count    = %[1]d - 1
  triggers = { id = random_id.this[count.index].hex }
}
resource "null_resource" "edited" {
  triggers = { release = "release-" }
}
`

// measureSmallProviders compares the plan and apply of one edit among n resources of four small providers.
func (o *awsOptions) measureSmallProviders(dir, bin string, n, runs int) (text string, _ error) {
	if err := adoptOrphans(); err != nil {
		return "", err
	}
	for tool := range strings.SplitSeq(o.tools, ",") {
		table, err := measureSmallStack(filepath.Join(dir, "small"), bin, tool, n, runs)
		if err != nil {
			return "", err
		}
		text += table
	}
	return text, nil
}

func measureSmallStack(home, bin, tool string, n, runs int) (string, error) {
	defer os.RemoveAll(home)
	d, err := newLocalDeployment(home, bin, tool, "providers", "platform-providers")
	if err != nil {
		return "", err
	}
	err = writeFiles(d.root, map[string]string{
		".gitignore":    ".terraform\n*.tfstate*\nout\n",
		"assize.yaml":   "tool: " + tool + "\npolicies:\n  - path: rules.yaml\n",
		"rules.yaml":    `- {id: keys, level: deny, type: tls_private_key, path: algorithm, op: matches, value: '^ED', message: use ED25519}`,
		"app/main.tf":   fmt.Sprintf(smallStackText, n/4),
		"other/main.tf": "terraform {\n  backend \"local\" {}\n}\nresource \"terraform_data\" \"this\" {}\n",
	})
	// The second plan and apply find all caches warm.
	if err := errors.Join(err, d.runScript("git init -qb main; "+assizeScript+"; "+commitAll+assizeScript)); err != nil {
		return "", err
	}
	edit := func(n int) ([]estatetest.Edit, string) {
		release := fmt.Sprintf(`"release-%d-`, n)
		return []estatetest.Edit{estatetest.Replace("app/main.tf", `"release-`, release)}, release
	}
	return d.measureChange(repeatedChange{fmt.Sprintf("One edit among %d resources", n), []string{"app"}, edit}, runs)
}
