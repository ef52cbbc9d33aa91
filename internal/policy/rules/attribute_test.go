package rules_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// changeJSON returns one created resource, as both tools write it.
func changeJSON(after, unknown, sensitive string) string {
	return `{"address": "t.x", "mode": "managed", "type": "t", "name": "x", "change": {"actions": ["create"], "before": null,
		"after": ` + after + `, "after_unknown": ` + unknown + `, "before_sensitive": false, "after_sensitive": ` + sensitive + `}}`
}

func planOf(changes ...string) string {
	return `{"format_version": "1.2", "terraform_version": "1.12.6", "planned_values": {}, "resource_changes": [` + strings.Join(changes, ",") + `]}`
}

// ruleMessages returns one rule's messages for a plan, without the author's text.
func ruleMessages(t testing.TB, rule string, p *plan.Plan) []string {
	t.Helper()
	out := []string{}
	for _, f := range evaluateSource(t, policySource("r.json", rule), p).Findings {
		out = append(out, strings.TrimPrefix(f.Message, "m: "))
	}
	return out
}

// Every operator on a value in every state. The golden file is the manual's table, in which "-" is a
// satisfied rule.
func TestOperators(t *testing.T) {
	t.Parallel()
	p := mustDecode(t, planOf(changeJSON(`{
		"null": null, "yes": true, "no": false, "text": "abc", "digits": "5", "empty": "",
		"five": 5, "five_point": 5.0, "big": 9007199254740993, "small": -0.1,
		"list": ["abc", 5], "nothing": [], "map": {"a": 1}, "none": {},
		"partly": {"known": 1}, "secret": "hunter2", "code": 4711, "json": "{\"a\": 5}", "broken": "{\"a\": 5"
	}`, `{"later": true, "partly": {"later": true}, "parent": true, "map": {}}`, `{"secret": true, "code": true}`)))
	paths := []string{"missing", "null", "later", "parent.below", "partly", "partly.known", "partly.later", "yes", "no", "text", "digits", "empty",
		"five", "five_point", "big", "small", "list", "nothing", "map", "none", "map.a", "text.below", "list[1]", "list[2]", "list.0",
		"secret", "code", "json", "json.a", "json.b", "broken", "broken.a"}
	var b strings.Builder
	for _, op := range []struct{ name, value string }{
		{"exists", ""}, {"absent", ""}, {"eq", `"abc"`}, {"eq", `5`}, {"eq", `true`}, {"eq", `["abc",5.0]`}, {"eq", `{"known":1}`}, {"ne", `"abc"`}, {"ne", `"hunter2"`},
		{"ne", `{"a":1.0}`}, {"in", `["abc",5,false]`}, {"not_in", `["abc",5,"hunter2",{}]`}, {"matches", `"^[a-z]+$"`}, {"not_matches", `"^[a-z]+"`},
		{"lt", `5`}, {"lte", `5`}, {"gt", `9007199254740992`}, {"gte", `5`},
	} {
		for _, path := range paths {
			fields := []string{"path", fmt.Sprintf("%q", path), "op", `"` + op.name + `"`, "value", op.value}
			if op.value == "" {
				fields[len(fields)-1] = "-"
			}
			got := ruleMessages(t, ruleWith(fields...), p)
			if len(got) > 1 {
				t.Fatalf("%s: %q", path, got)
			}
			allowed := ruleMessages(t, ruleWith(append(fields, "unknown", `"allow"`)...), p)
			note := ""
			if len(got) != len(allowed) {
				note = "  [unless unknown: allow]"
			}
			fmt.Fprintf(&b, "%-48s %s%s\n", strings.TrimSpace(op.name+" "+op.value)+" @ "+path, strings.Join(append(got, "-")[:1], ""), note)
		}
		b.WriteString("\n")
	}
	testkit.CheckGolden(t, "testdata/operators.golden", b.String())
	if strings.Contains(strings.ReplaceAll(b.String(), `"hunter2" @`, ""), `is "hunter2"`) {
		t.Error("a secret is quoted")
	}
}

// Each element that violates the rule is a separate finding.
func TestEveryElement(t *testing.T) {
	t.Parallel()
	p := mustDecode(t, planOf(changeJSON(`{
		"disk": [{"size": 10, "tags": [{"k": "a"}]}, {"size": 900, "tags": []}, {"size": null}, {}, {"size": 800, "tags": [{"k": "b"}, {}]}],
		"none": [], "unset": null, "text": "abc", "ports": [22, null, 443], "labels": {"a.b": "x", "c": "Y"}, "nolabels": {},
		"policy": "{\"Statement\": [{\"Effect\": \"Allow\"}, {\"Effect\": \"Deny\"}]}", "hollow": " {\"Statement\": [ ]} ", "bare": "[ ]"
	}`, `{"disk": [{}, {}, {}, {"size": true}, {}], "later": true, "ports": [false, true, false]}`, `{}`)))
	for _, test := range []struct {
		path, op, value string
		want            []string
	}{
		{"disk[*].size", "lte", "500", []string{"disk[1].size is 900, want lte 500",
			"disk[3].size is known after apply, so it cannot be checked at plan time", "disk[4].size is 800, want lte 500"}},
		{"disk[*].size", "exists", "-", []string{"disk[2].size is missing", "disk[3].size is known after apply, so it cannot be checked at plan time"}},
		{"disk[*].size", "absent", "-", []string{"disk[0].size is set to 10", "disk[1].size is set to 900",
			"disk[3].size is known after apply, so it cannot be checked at plan time", "disk[4].size is set to 800"}},
		{"disk[*].tags[*].k", "exists", "-", []string{"disk[1].tags[*].k is missing", "disk[2].tags is missing", "disk[3].tags is missing", "disk[4].tags[1].k is missing"}},
		{"disk[*].tags[*].k", "eq", `"a"`, []string{`disk[4].tags[0].k is "b", want eq "a"`}},
		{"none[*].size", "exists", "-", []string{"none[*].size is missing"}},
		{"none[*].size", "absent", "-", []string{}},
		{"none[*].size", "lte", "5", []string{}},
		{"nolabels[*]", "exists", "-", []string{"nolabels[*] is missing"}},
		{"unset[*].size", "exists", "-", []string{"unset is missing"}},
		{"unset[*].size", "lte", "5", []string{}},
		{"gone[*].size", "exists", "-", []string{"gone is missing"}},
		{"text[*]", "exists", "-", []string{}},
		{"later[*].size", "lte", "5", []string{"later is known after apply, so it cannot be checked at plan time"}},
		{"ports[*]", "in", "[22]", []string{"ports[1] is known after apply, so it cannot be checked at plan time", "ports[2] is 443, want in [22]"}},
		{"labels[*]", "matches", `"^[a-z]$"`, []string{`labels.c is "Y", want matches "^[a-z]$"`}},
		{`labels["a.b"]`, "eq", `"y"`, []string{`labels["a.b"] is "x", want eq "y"`}},
		{"policy.Statement[*].Effect", "eq", `"Deny"`, []string{`policy.Statement[0].Effect is "Allow", want eq "Deny"`}},
		{"policy.Statement[*].Sid", "exists", "-", []string{"policy.Statement[0].Sid is missing", "policy.Statement[1].Sid is missing"}},
		{"hollow.Statement[*].Sid", "exists", "-", []string{"hollow.Statement[*].Sid is missing"}},
		{"bare[*].Sid", "exists", "-", []string{"bare[*].Sid is missing"}},
	} {
		rule := ruleWith("path", fmt.Sprintf("%q", test.path), "op", `"`+test.op+`"`, "value", test.value)
		if diff := cmp.Diff(test.want, ruleMessages(t, rule, p)); diff != "" {
			t.Errorf("%s %s:\n%s", test.path, test.op, diff)
		}
	}
}

// Numbers compare exactly, in any spelling.
func TestNumbers(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		found, op, value string
		violates         bool
	}{
		{"9007199254740993", "eq", "9007199254740992", true},
		{"9007199254740993", "gt", "9007199254740992", false},
		{"9223372036854775808", "lte", "9223372036854775807", true},
		{"9223372036854775808", "eq", "9.223372036854775808e18", false},
		{"1", "eq", "1.0", false}, {"1.0", "eq", "1", false}, {"100e-2", "in", "[1]", false}, {"-0", "eq", "0", false}, {"-0.0", "gte", "0", false},
		{"0.1", "lt", "0.10000000000000000001", false},
		{"0.30000000000000004", "eq", "0.3", true},
		{"1e400", "gt", "1e399", false}, {"1e-400", "lte", "0", true}, {"1e99999", "lt", "1e99998", true}, {"-1e99999", "lt", "0", false},
		{"123456789012345678901234567890", "lte", "123456789012345678901234567889", true},
		{"true", "lte", "5", true}, {`"3"`, "lte", "5", true}, {"[]", "lte", "5", true}, {"{}", "gt", "-1", true}, {"true", "eq", "1", true}, {"1", "eq", "true", true},
		{`"5"`, "eq", "5", true}, {"5", "not_in", `["5"]`, false}, {"1", "ne", "true", false}, {"0", "in", "[false]", true},
	} {
		p := mustDecode(t, planOf(changeJSON(`{"n": `+test.found+`}`, `{}`, `{}`)))
		for _, name := range []string{"r.json", "r.yaml"} {
			v := evaluateSource(t, policySource(name, ruleWith("path", `"n"`, "op", `"`+test.op+`"`, "value", test.value)), p)
			if got := len(v.Findings) > 0; got != test.violates {
				t.Errorf("%s: %s %s %s: violates is %v", name, test.found, test.op, test.value, got)
			}
		}
	}
}

// Tools write three kinds of unknown: a leaf, a parent, and a list element that appears as null.
func TestUnknownIsNeverAPass(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ after, unknown, path, want string }{
		{`{}`, `{"policy": true}`, "policy.Statement[*].Effect", "policy.Statement is known after apply, so it cannot be checked at plan time"},
		{`{}`, `true`, "a.b", "a.b is known after apply, so it cannot be checked at plan time"},
		{`null`, `{"a": true}`, "a.b", "a.b is known after apply, so it cannot be checked at plan time"},
		{`{"a": {"b": "x"}}`, `{"a": true}`, "a.b", "a.b is known after apply, so it cannot be checked at plan time"},
		{`{"a": ["x", null]}`, `{"a": [false, true]}`, "a[1]", "a[1] is known after apply, so it cannot be checked at plan time"},
		{`{"a": [{"size": 200}]}`, `{"a": [{"encrypted": true}]}`, "a[*].encrypted", "a[0].encrypted is known after apply, so it cannot be checked at plan time"},
	} {
		p := mustDecode(t, planOf(changeJSON(test.after, test.unknown, `{}`)))
		for _, op := range []string{"eq", "ne"} {
			got := ruleMessages(t, ruleWith("path", fmt.Sprintf("%q", test.path), "op", `"`+op+`"`, "value", `"x"`), p)
			if diff := cmp.Diff([]string{test.want}, got); diff != "" {
				t.Errorf("%s in %s, %s:\n%s", test.path, test.after, op, diff)
			}
			if got := ruleMessages(t, ruleWith("path", fmt.Sprintf("%q", test.path), "op", `"`+op+`"`, "value", `"x"`, "unknown", `"allow"`), p); len(got) > 0 {
				t.Errorf("%s allowed: %q", test.path, got)
			}
		}
	}
}

// A secret is quoted neither as the found value nor as the expected one.
func TestSecretsAreNotQuoted(t *testing.T) {
	t.Parallel()
	p := mustDecode(t, planOf(changeJSON(`{"secret": "hunter22", "mirror": "x hunter22 y", "map": {"pw": "hunter22", "user": "root"}, "flag": true}`,
		`{}`, `{"secret": true, "map": {"pw": true}, "flag": true}`)))
	for _, test := range []struct{ path, op, value, want string }{
		{"secret", "eq", `"other"`, `secret is (sensitive), want eq "other"`},
		{"secret", "ne", `"hunter22"`, `secret is (sensitive), want ne (sensitive)`},
		{"secret", "not_in", `["a", "hunter22"]`, `secret is (sensitive), want not_in (sensitive)`},
		{"secret", "not_matches", `"^hunter"`, `secret is (sensitive), want not_matches (sensitive)`},
		{"secret", "absent", `-`, `secret is set to (sensitive)`},
		{"mirror", "matches", `"^y"`, `mirror is (sensitive), want matches "^y"`},
		{"map", "eq", `{"pw": "hunter22", "user": "me"}`, `map is (sensitive), want eq {"pw":"(sensitive)","user":"me"}`},
		{"flag", "eq", `false`, `flag is (sensitive), want eq false`},
		{"flag", "ne", `true`, `flag is (sensitive), want ne (sensitive)`},
	} {
		rule := ruleWith("path", fmt.Sprintf("%q", test.path), "op", `"`+test.op+`"`, "value", test.value)
		if diff := cmp.Diff([]string{test.want}, ruleMessages(t, rule, p)); diff != "" {
			t.Errorf("%s %s:\n%s", test.path, test.op, diff)
		}
	}
}

func TestLongValuesAreCut(t *testing.T) {
	t.Parallel()
	p := mustDecode(t, planOf(changeJSON(`{"a": "`+strings.Repeat("é", 1000)+`"}`, `{}`, `{}`)))
	got := ruleMessages(t, ruleWith("path", `"a"`, "op", `"eq"`, "value", `"x"`), p)
	want := []string{`a is "` + strings.Repeat("é", 249) + `… (2002 bytes), want eq "x"`}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

// TestEqualFindings checks that elements of a secret give one finding, because their keys are hidden.
// Distinguishable findings stay separate.
func TestEqualFindings(t *testing.T) {
	t.Parallel()
	const rule = `[{"id":"r","level":"deny","path":"m[*].x","op":"exists","message":"m"}]`
	for _, tt := range []struct {
		name, after, sensitive string
		want                   []string
	}{
		{"by mark", `{"m":{"k-1":{},"k-2":{}}}`, `{"m":true}`, []string{"m[*].x is missing"}},
		{"by value", `{"p":"hunter1 hunter2","m":{"hunter1":{},"hunter2":{}},"q":{"a":"hunter1","b":"hunter2"}}`, `{"p":true,"q":true}`, []string{"m.(sensitive).x is missing"}},
		{"in clear", `{"m":{"k-1":{},"k-2":{}}}`, `{}`, []string{"m.k-1.x is missing", "m.k-2.x is missing"}},
	} {
		p := mustDecode(t, planOf(changeJSON(tt.after, "{}", tt.sensitive)))
		if diff := cmp.Diff(tt.want, ruleMessages(t, rule, p)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.name, diff)
		}
	}
}
