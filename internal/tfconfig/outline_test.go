package tfconfig_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/tfconfig"
)

func TestOutline(t *testing.T) {
	const text = `terraform {
  required_providers {
    aws = { source = "hashicorp/aws", version = "6.1.0", configuration_aliases = [aws.west] }
  }
  backend "s3" { key = "state-a" }
}
provider "aws" {
  alias   = "east"
  version = "~> 6.2"
  region  = "region-a"
}
variable "tag" { default = "default-a" }
locals { provider = "local-a" }
module "app" {
  source    = "./app"
  version   = "1.3.0"
  providers = { aws = aws.given }
  image     = "image-a:${var.tag}"
}
resource "random_id" "this" {
  provider = random.chosen
  keepers  = { source = "keeper-a" }
}
check "up" {
  data "http" "health" { url = "url-a" }
}
import {
  to = tls_key.this
  id = "id-a"
}
`
	before, ok := tfconfig.Outline([]byte(text), "main.tf")
	if !ok {
		t.Fatal("the file has no outline")
	}
	for word, needsInit := range map[string]bool{
		"hashicorp": true, "6.1.0": true, "state-a": true, "east": true, "6.2": true, "./app": true, "1.3.0": true, "given": true,
		"random_id": true, "chosen": true, "http": true, "tls_key": true,
		"region-a": false, "default-a": false, "local-a": false, "image-a": false, "keeper-a": false, "url-a": false, "id-a": false,
	} {
		after, ok := tfconfig.Outline([]byte(strings.Replace(text, word, word+"x", 1)), "main.tf")
		if !ok || (after != before) != needsInit {
			t.Errorf("an edit of %s changes the outline: %t, want %t", word, after != before, needsInit)
		}
	}
}

func TestNoOutline(t *testing.T) {
	for name, text := range map[string]string{
		"invalid.tf":      `resource "a_b" "c" {`,
		"argument.tf":     `source = "./a"`,
		"source.tf":       `module "a" { source = "./${var.name}" }`,
		"version.tofu":    `module "a" { version = local.version }`,
		"backend.tf":      "terraform {\n  backend \"s3\" { key = lower(local.key) }\n}",
		"module.tf.json":  `{"module": {"a": {"source": "./${var.name}"}}}`,
		"escaped.tf.json": `{"\u006dodule": {"a": {"source": "./${var.name}"}}}`,
	} {
		if outline, ok := tfconfig.Outline([]byte(text), name); ok {
			t.Errorf("%s has the outline %q", name, outline)
		}
	}
}
