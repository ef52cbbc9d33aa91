package rootmodule

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSecretTracer(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"main.tf": `resource "a" "x" {
  plain     = var.name
  marked    = local.indirect
  ephemeral = ephemeral.secret.s.value
  read      = data.file.f.content
  output    = module.m.token
  public    = module.m.name
  cycle     = local.loop
  dynamic "rule" {
    for_each = local.marked
    content {
      value = rule.value
    }
  }
}
resource "a" "z" {
  direct  = var.url
  part    = split(":", local.url)[1]
  made    = upper(random_password.p.result)
  regular = upper(a.x.id)
}
variable "url" { sensitive = true }
locals {
  url = var.url
  marked   = sensitive(file("f"))
  indirect = upper(local.marked)
  loop     = [local.loop, module.m.loop]
}
module "m" {
  source = "./m"
  passed = local.marked
  name   = "n"
  loop   = local.loop
  copy   = var.url
}`,
		"m/main.tf": `data "a" "y" {
  declared = var.token
  passed   = var.passed
  plain    = var.name
}
variable "token" { sensitive = true }
output "token" { value = var.token }
output "name" { value = var.name }
output "loop" { value = var.loop }
variable "copy" { sensitive = true }
resource "a" "copy" { value = var.copy }`,
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	tracer := NewSecretTracer(dir, filepath.Join(dir, ".terraform"), "tofu", false)
	for address, lines := range map[string]map[int]bool{
		"a.x[0]":                 {1: true, 2: false, 3: true, 4: true, 5: false, 6: true, 7: false, 8: false, 12: true},
		`module.m["k"].data.a.y`: {2: true, 3: true, 4: false},
		"module.m.a.copy":        {11: false},
		"a.z":                    {17: false, 18: true, 19: true, 20: false},
		"module.other.a.x":       {3: false},
		"":                       {3: false},
	} {
		for line, want := range lines {
			if got := tracer.HasSecretArgument(address, line); got != want {
				t.Errorf("%s, line %d: got %t", address, line, got)
			}
		}
	}
	if !NewSecretTracer(dir, "", "tofu", true).HasSecretArgument("a.x", 5) {
		t.Error("a data source whose value is not known must count")
	}
}
