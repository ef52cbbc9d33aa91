//go:build integration

package partial

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/tooltest"
)

func TestAgreesWithTofu(t *testing.T) {
	t.Parallel()
	sources := []string{
		`[coalesce("", null, "a"), try(coalesce(""), "none"), coalescelist([], ["x"])]`,
		`[replace("a.b", ".", "-"), replace("app-prod", "/-(\\w+)$/", "/$1"), replace("a/b", "/", "_")]`,
		`[format("%s/%03d", "a", 7), formatlist("%s!", ["a", "b"]), join("/", ["a"], [1])]`,
		`[basename("a/b/"), dirname("a/b/c"), dirname("a"), basename(""), pathexpand("a")]`,
		`[length("héé"), length({ a = 1 }), length(toset([1, 1])), one([]), one(["a"])]`,
		`[lookup({ a = 1 }, "a"), lookup({ a = 1 }, "b", null), lookup({ a = null }, "a", 2)]`,
		`[merge({ a = 1, b = 1 }, null, { b = 2 }), merge([{ a = 1 }, { c = 2 }]...)]`,
		`[try({ a = 1 }.b, [][0], "c"), can(regex("^x", "y")), can(1), try("a${null}", "b"), try([{}.a], 1)]`,
		`{ for i, v in ["a", "b", "a"] : v => i... if v != "b" }`,
		`[[for k, v in toset(["b", "a"]) : k], [{ a = 1 }, { a = 2 }][*].a, "x"[*], null[*]]`,
		`"%{for v in [1, 2]}${v}%{if v == 1},%{endif}%{endfor}"`,
		`[1 + "2" * 3, -1 < 0 && !false, "a" != null, "" == "", null == null, 7 % 4]`,
		`[alltrue([]), alltrue([true, false]), anytrue([]), anytrue(["true"]), index(["a", "b"], "b")]`,
		`[startswith("ab", "a"), endswith("ab", "a"), strcontains("ab", "b"), contains(["a"], "a")]`,
		`[md5("a"), sha1("a"), sha256("a"), base64encode("a"), urlencode("a b/")]`,
		`[yamldecode("a: &x [yes, 1]\nb: *x"), jsondecode("{\"a\": null}"), csvdecode("a\n1")]`,
		`[element(split("/", "a/b"), 3), flatten([[1], [[2]]]), zipmap(["a"], [1]), setproduct([1], [2, 3])]`,
	}
	dir := t.TempDir()
	var config strings.Builder
	for i, source := range sources {
		fmt.Fprintf(&config, "output \"o%d\" { value = jsonencode(%s) }\n", i, source)
	}
	if err := os.WriteFile(filepath.Join(dir, "main.tf"), []byte(config.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(tooltest.Path(t, "tofu"), "-chdir="+dir, "apply", "-auto-approve", "-no-color").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	var state struct {
		Outputs map[string]struct{ Value string }
	}
	data, _ := os.ReadFile(filepath.Join(dir, "terraform.tfstate"))
	if err := json.Unmarshal(data, &state); err != nil {
		t.Fatal(err)
	}
	for i, source := range sources {
		if got, want := evaluateText(t, "jsonencode("+source+")"), state.Outputs[fmt.Sprint("o", i)].Value; got != want {
			t.Errorf("%s\n got %s\nwant %s", source, got, want)
		}
	}
}
