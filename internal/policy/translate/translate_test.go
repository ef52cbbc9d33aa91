package translate_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/policy/translate"
	"github.com/assize-iac/assize/internal/support/testkit"
)

var root = filepath.Join("..", "..", "..", "testdata")

func readFile(t testing.TB, path ...string) []byte {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// TestLesson checks that the output has a block for each rule, with its id, level, path and
// operator.
func TestLesson(t *testing.T) {
	t.Parallel()
	loaded, err := rules.Load(policySource(api.Rules, "rules.json", string(readFile(t, root, "lesson", "rules.json"))))
	if err != nil {
		t.Fatal(err)
	}
	text, err := translate.Rego(loaded, "main")
	if err != nil {
		t.Fatal(err)
	}
	testkit.CheckGolden(t, "testdata/lesson.rego", text)
	blocks := strings.Split(text, "\n# rule: ")[1:]
	if len(blocks) != len(loaded) {
		t.Fatalf("%d blocks for %d rules", len(blocks), len(loaded))
	}
	for i, r := range loaded {
		want := []string{r.ID + "\n" + string(r.Level) + " contains ", fmt.Sprintf("\"id\": %q,", r.ID), fmt.Sprintf("\"level\": %q,", r.Level)}
		if r.Op != "" {
			want = append(want, fmt.Sprintf("\"path\": %q,", r.Path), fmt.Sprintf("\"op\": %q,", r.Op))
		} else {
			want = append(want, fmt.Sprintf("\"check\": %q,", r.Check))
		}
		for _, part := range want {
			if !strings.Contains(blocks[i], part) {
				t.Errorf("the block of %s lacks %s:\n%s", r.ID, part, blocks[i])
			}
		}
	}
	if cue, err := translate.CUE(loaded[:9]); err != nil { // the tenth warns
		t.Error(err)
	} else {
		testkit.CheckGolden(t, "testdata/lesson.cue", cue)
	}
}

// TestCorners covers cases that random plans seldom reach.
func TestCorners(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ rule, change, want string }{
		{`"path":"a[*]","op":"eq","value":1`, `"after":{"a":{"0":1,"00":1}},"after_unknown":{"a":[true]}`, "a"},
		{`"path":"a[*].b","op":"exists"`, `"after":{"a":" [ ] "}`, "a[*].b"},
		{`"path":"a[*].b","op":"exists"`, `"after":{"a":"\u00a0[]"}`, "a[*].b"},
		{`"path":"a[*].b","op":"exists"`, `"after":{"a":"\ufeff[]"}`, "a[*].b"},
		{`"path":"a[*].b","op":"exists"`, `"after":{"a":"[\u00a0]"}`, "a a[*].b"},
		{`"path":"a[*].b","op":"absent"`, `"after":{"a":"\ufeff\u2003\u000b[{\"b\":1},{}]"}`, "a[0].b"},
		{`"path":"a[*].b","op":"absent","unknown":"allow"`, `"after":{"a":"\u200b[{\"b\":1}]"}`, "a.b"},
		{`"path":"a[*].b","op":"absent","unknown":"allow"`, `"after":{"a":{"b":1,"c":null,"d":{},"e":"{","f":" {}","g":[]}}`, "a.b.b a.e.b a.g.b"},
		{`"path":"a[*][*]","op":"absent"`, `"after":{"a":"{\"b\":\"x\"}"}`, "a.b"},
		{`"path":"a[*]","op":"exists"`, `"after":{"a":{"b":"x"}}`, ""},
		{`"path":"a[*].b","op":"absent"`, `"after":{"a":["x"]}`, "a[0].b"},
		{`"path":"a[0]","op":"absent"`, `"after":{"a":{"":1}}`, "a[0]"},
		{`"path":"a[\"\"]","op":"absent"`, `"after":{"a":{"":1}}`, `a[""]`},
		{`"path":"a[*]","op":"lt","value":1,"unknown":"allow"`, `"after":{"a":[]},"after_unknown":{"a":{"b":true}}`, "a"},
		{`"path":"a.b[*].c","op":"absent","unknown":"allow"`, `"after":{"a":[]},"after_unknown":{"a":{"b":true}}`, "a.b"},
		{`"path":"a[*].b","op":"exists"`, `"after":{"a":{"k":{},"l":{}}},"after_sensitive":{"a":true}`, "a[*].b"},
		{`"path":"a[*].b","op":"exists"`, `"after":{"a":{"k":{},"l":{}}},"after_sensitive":{"a":[true]}`, "a[*].b"},
		{`"path":"a[*].b","op":"exists"`, `"after":{"a":[{"k":{}}]},"after_sensitive":{"a":[true,false]}`, "a[0].b"},
		{`"path":"a[*].b","op":"exists"`, `"after":{"a":"{\"k\":{}}"},"after_sensitive":{"a":true}`, "a[*].b"},
		{`"path":"a.b","op":"absent"`, `"after":{"a":"{\"b\":1,\"\\u0062\":null}"}`, "a.b"},
		{`"path":"a.b","op":"absent"`, `"after":{"a":"{\"b\":null,\"x\":\"\\\"b\\\":\"}"}`, ""},
		{`"path":"a[0]","op":"absent"`, `"after":{"a":"[null,\"\\ud800\"]"}`, "a[0]"},
		{`"path":"a[0]","op":"absent"`, `"after":{"a":"[null,\"\\\\ud800\",\"\\ud83d\\ude00\"]"}`, ""},
		{`"path":"a[0]","op":"eq","value":9007199254740993`, `"after":{"a":"[9007199254740993.0]"}`, ""},
		{`"path":"a[0]","op":"eq","value":9007199254740993`, `"after":{"a":"[9007199254740992]"}`, "a[0]"},
		{`"path":"a[0]","op":"lt","value":1,"unknown":"allow"`, `"after":{"a":"[1e100000]"}`, "a[0]"},
		{`"path":"a.1","op":"eq","value":true`, `"after":{"a":[1,true]}`, ""},
		{`"path":"a.01","op":"exists"`, `"after":{"a":[1,true]}`, "a.01"},
		{`"path":"a.b","op":"eq","value":1,"unknown":"allow"`, `"after":{"a":"{\"b\":null}"},"after_sensitive":{"a":true}`, "a.b"},
		{`"path":"a.b","op":"eq","value":1,"unknown":"allow"`, `"after":{"a":{"b":null}},"after_sensitive":{"a":{"b":true}}`, "a.b"},
		{`"path":"a.b","op":"eq","value":1,"unknown":"allow"`, `"after":{"a":{"b":null}},"after_sensitive":{"a":{"c":true}}`, ""},
		{`"path":"a","op":"eq","value":{"b":null}`, `"after":{"a":{"b":null}},"after_sensitive":{"a":{"b":true}}`, "a"},
		{`"path":"a","op":"ne","value":{"b":1},"unknown":"allow"`, `"after":{"a":{"b":null}},"after_sensitive":{"a":true}`, "a"},
		{`"path":"a","op":"ne","value":[]`, `"after":{"a":[null,null]},"after_sensitive":{"a":[{"a":true},false]}`, "a"},
		{`"path":"a","op":"ne","value":[]`, `"after":{"a":[[null],1]},"after_sensitive":{"a":[[false,true],false]}`, "a"},
		{`"path":"a","op":"ne","value":[]`, `"after":{"a":[[null],1]},"after_sensitive":{"a":[[false],{"a":true}]}`, ""},
		{`"path":"a","op":"in","value":[{"b":[null]}]`, `"after":{"a":{"b":[null]}},"after_sensitive":{"a":{"b":[false,true]}}`, "a"},
		{`"path":"a","op":"not_in","value":[1]`, `"after":{"a":"[null]"},"after_sensitive":{"a":true}`, ""},
		{`"path":"a.b","op":"ne","value":[]`, `"after":{"a":"{\"b\":[null]}"},"after_sensitive":{"a":true}`, "a.b"},
		{`"path":"a","op":"ne","value":[],"unknown":"allow"`, `"after":{"a":[null]},"after_unknown":{"a":[true]},"after_sensitive":{"a":[true]}`, ""},
		{`"path":"a","op":"ne","value":[],"unknown":"allow"`, `"after":{"a":[null,null]},"after_unknown":{"a":[true]},"after_sensitive":{"a":[true,true]}`, "a"},
		{`"path":"a","op":"ne","value":[],"unknown":"allow"`, `"after":{"a":[null]},"after_unknown":{"a":[{"b":true}]},"after_sensitive":{"a":true}`, ""},
		{`"path":"a","op":"ne","value":{},"unknown":"allow"`, `"after":{"a":{"b":[1]}},"after_unknown":{"a":{"b":{"c":true}}}`, "a"},
		{`"path":"a","op":"ne","value":{},"unknown":"allow"`, `"after":{"a":{"b":[1]}},"after_unknown":{"a":{"b":[false,true],"c":true}}`, ""},
		{`"path":"[*]","op":"eq","value":1`, `"after":{"< &>":2}`, `["< &>"]`},
		{`"path":"[*][*]","op":"eq","value":1`, `"after":{"<&>":{"*":2,"a.b":2,"é":2,"\u2028":2,"\\u003c":2}}`, "<&>.é <&>.\u2028 <&>[\"*\"] <&>[\"\\\\u003c\"] <&>[\"a.b\"]"},
	} {
		src := policySource(api.Rules, "rules.json", `[{"id":"r","level":"deny","message":"m",`+test.rule+"}]")
		p := decodePlan(t, `{"format_version":"0.1","resource_changes":[{"address":"t.x","mode":"managed","type":"t","name":"x","change":{"actions":["create"],`+test.change+"}}]}")
		rego, err := asRego(src)
		if err != nil {
			t.Fatal(err)
		}
		var paths []string
		for _, f := range policy.Evaluate(engines, src, p).Findings {
			paths = append(paths, f.Path)
		}
		slices.Sort(paths)
		if got := strings.Join(paths, " "); got != test.want {
			t.Errorf("%s, %s: the rules find %q, want %q", test.rule, test.change, got, test.want)
		}
		if diff := cmp.Diff(comparedLines(policy.Evaluate(engines, src, p)), comparedLines(policy.Evaluate(engines, rego, p))); diff != "" {
			t.Errorf("%s, %s (-rules +rego):\n%s", test.rule, test.change, diff)
		}
	}
}

// TestPackages checks that invalid package names are rejected.
func TestPackages(t *testing.T) {
	t.Parallel()
	for pkg, ok := range map[string]bool{
		"main": true, "policies.disks": true, "_x.y1": true, "inputs": true,
		"": false, "a.": false, "a b": false, "a\n": false, "a-b": false, "1a": false, "a.if": false, "in": false, "input": false, "data": false, `a["b"]`: false, "main\ndeny contains 1": false, "é": false,
	} {
		text, err := translate.Rego(nil, pkg)
		if (err == nil) != ok || ok && !strings.Contains(text, "\npackage "+pkg+"\n") {
			t.Errorf("%q: %v", pkg, err)
		}
	}
}
