package hclmask

import (
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

func TestApply(t *testing.T) {
	mask := strings.NewReplacer("nutmeg", "(sensitive)", "5432", "(sensitive)", `a"b`, "(sensitive)").Replace
	for source, want := range map[string]string{
		`resource "db" "nutmeg" { nutmeg = "x-nutmeg" }`: `resource "db" "nutmeg" { nutmeg = "x-(sensitive)" }`,
		"ports = [5432, -5432, 80]":                      "ports = [null /* sensitive */, null /* sensitive */, 80]",
		`p = jsonencode({ nutmeg = "a\"b $${x}" })`:      `p = jsonencode({ "(sensitive)" = "(sensitive) $${x}" })`,
		`escape = "\nutmeg"`:                             `escape = "\nutmeg"`,
		"text = <<EOT\nnutmeg\nEOT\nnext = 1\n":          "text = \"(sensitive)\\n\"\nnext = 1\n",
		"# from \"nutmeg\"\na = null # sensitive\n":      "# from \"(sensitive)\"\na = null # sensitive\n",
		"b {\n  c = 5432 // 5432\n}\n":                   "b {\n  c = null /* sensitive */ /* sensitive */\n}\n",
	} {
		got := Apply(source, mask)
		if _, diags := hclsyntax.ParseConfig([]byte(got), "", hcl.InitialPos); got != want || diags.HasErrors() {
			t.Errorf("%q: got %q (%v), want %q", source, got, diags, want)
		}
	}
	if got := Apply("a = { nutmeg", mask); got != "a = { (sensitive)" {
		t.Errorf("invalid source: got %q", got)
	}
}
