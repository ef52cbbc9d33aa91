package rootmodule_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

func TestInputParts(t *testing.T) {
	t.Parallel()
	for body, want := range map[string]string{
		`a = "public"`:     "[]",
		`a = upper(var.s)`: "[[a]]",
		`a = { b = substr(var.s, 0, 4), c = "public" }`:                        "[[a b]]",
		`a = merge(local.tags, { c = "public" })`:                              "[[a key]]",
		`a = [{ b = var.s }, { c = 1 }]`:                                       "[[a b]]",
		`a = { (var.s) = 1 }`:                                                  "[[a]]",
		`a = local.tags.key`:                                                   "[[a]]",
		"n {\nb = md5(var.s)\nc = 1\n}":                                        "[[n b]]",
		"dynamic \"n\" {\nfor_each = [1]\ncontent {\nb = var.s\nc = 1\n}\n}":   "[[n b]]",
		"dynamic \"n\" {\nfor_each = local.tags\ncontent {\nb = n.value\n}\n}": "[[n]]",
		"a = terraform_data.copy.output\nb = terraform_data.copy.id":           "[[a]]",
	} {
		dir := t.TempDir()
		text := "locals {\ntags = { key = lower(var.s), name = \"public\" }\n}\nresource \"terraform_data\" \"copy\" {\ninput = var.s\n}\nresource \"x\" \"y\" {\n" + body + "\n}\n"
		if err := os.WriteFile(filepath.Join(dir, "main.tf"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(rootmodule.NewInputTracer(dir, dir, "tofu", []string{"s"}).Parts()["x.y"]); got != want {
			t.Errorf("%s has the parts %s, want %s", body, got, want)
		}
	}
}
