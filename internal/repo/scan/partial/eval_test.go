package partial

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// evaluate returns the possible values, with * for holes. References are unknown.
func evaluate(t *testing.T, source string) string {
	t.Helper()
	expr, diags := hclsyntax.ParseExpression([]byte(source), "test.tf", hcl.InitialPos)
	if diags.HasErrors() {
		t.Fatal(source, diags)
	}
	return strings.ReplaceAll(strings.Join(Strings(Scope{Budget: &Budget{}}.Eval(expr)), "|"), Hole, "*")
}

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
	if out, err := exec.Command("../../../../.bin/tofu", "-chdir="+dir, "apply", "-auto-approve", "-no-color").CombinedOutput(); err != nil {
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
		if got, want := evaluate(t, "jsonencode("+source+")"), state.Outputs[fmt.Sprint("o", i)].Value; got != want {
			t.Errorf("%s\n got %s\nwant %s", source, got, want)
		}
	}
}

func TestPartlyKnown(t *testing.T) {
	t.Parallel()
	for source, want := range map[string]string{
		`"${u}/net"`:                            "*/net",
		`lower(format("%s/NET-%02d", u, 1))`:    "*/net-01",
		`join("/", ["a", u, "b"])`:              "a/*/b",
		`"${u ? "a" : "b"}/x"`:                  "a/x|b/x",
		`{ a = "x", b = "y" }[u]`:               "x|y",
		`lookup({ a = "x", b = u }, "a")`:       "x",
		`lookup(u, "a", "d")`:                   "*|d",
		`merge(u, { a = "x" }).a`:               "x",
		`merge({ a = "x" }, u).a`:               "*|x",
		`coalesce("", u, "d")`:                  "*|d",
		`try(u.a, "d")`:                         "*|d",
		`try({ a = "x" }[u], "d")`:              "d|x",
		`flatten([for v in u : ["a/${v}"]])[0]`: "a/*",
		`length([for v in [1, 2] : v if u])`:    "*",
		`length("a${u}")`:                       "*",
		`"a${u}" == "ab"`:                       "*",
		`"a${u}" == ""`:                         "false",
		`u && false`:                            "false",
		`split("/", "${u}/b")[1]`:               "*",
		`basename("${u}/b")`:                    "b",
		`basename("a${u}b")`:                    "*b",
		`sensitive("a")`:                        "*",
		`format("%999999999s", "a")`:            "*",
		`"x${1e99999999}"`:                      "x*",
		`length(setproduct(range(999), range(999), range(999)))`: "*",
	} {
		if got := evaluate(t, source); got != want {
			t.Errorf("%s is %s, want %s", source, got, want)
		}
	}
}

// TestInvalidArguments checks that no function panics, whatever it is given.
func TestInvalidArguments(t *testing.T) {
	t.Parallel()
	values := []cty.Value{
		null, unknown, cty.NullVal(cty.List(cty.String)), cty.StringVal("a" + Hole), cty.Zero, cty.EmptyObjectVal,
		oneOf(cty.True, null), open(Elements(unknown)), cty.TupleVal([]cty.Value{null, unknown}), cty.SetVal([]cty.Value{cty.True}),
	}
	names := strings.Fields("merge lookup coalesce one length basename dirname abspath pathexpand")
	for name := range functions {
		names = append(names, name)
	}
	for _, name := range names {
		for _, a := range values {
			for _, b := range values {
				for n := range 4 {
					v := Scope{Budget: &Budget{}}.apply(name, []cty.Value{a, b, a}[:n])
					if len(Strings(v)) == 0 || isFailed(v) || len(Indexes(v)) > 1024 {
						t.Errorf("%s(%#v, %#v) is %#v", name, a, b, v)
					}
				}
			}
		}
	}
}

func TestTemplateMayReadFiles(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]bool{
		`{"host": "${host}", "text": "the file (PDF)"}`: false,
		`${a} ${file(b)}`: true,
		`%{ if a == "}" || fileexists(b) }x%{ endif }`: true,
	} {
		if templateMayReadFiles(text) != want {
			t.Errorf("%s: want %v", text, want)
		}
	}
}
