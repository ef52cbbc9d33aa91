//go:build integration

package translate_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cuelang.org/go/cue/format"
	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

// looksLikeJSON finds texts that CUE cannot look into, so that it must deny.
var looksLikeJSON = regexp.MustCompile(`"(?:[\s\p{Z}\x{85}\x{feff}]|\\[tnrf]|\\u000b)*[\[{]`)

// TestCUEDeniesAsMuch evaluates random plans with random rules and their CUE translation. CUE must
// deny what the rules deny, and nothing else unless a string holds JSON.
func TestCUEDeniesAsMuch(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r := rapid.Custom(randomRound).Draw(t, "round")
		p := decodePlan(t, r.Plans[0])
		p.Changes = slices.DeleteFunc(p.Changes, func(c plan.Change) bool {
			return !marksFit(c.After, c.AfterUnknown) || hasMark(c)
		})
		p.Deferred = slices.DeleteFunc(p.Deferred, hasMark)
		plain := *p
		plain.Changes = slices.DeleteFunc(slices.Clone(p.Changes), func(c plan.Change) bool {
			return looksLikeJSON.MatchString(plan.Quote([]any{c.Before, c.After}))
		})
		for _, rule := range r.Rules[:15] {
			src := policySource(api.Rules, "rules.json", "["+strings.Replace(rule, `"level":"warn"`, `"level":"deny"`, 1)+"]")
			cue, err := asCUE(src)
			if err != nil || strings.Contains(rule, "max_deletes") {
				continue // refused; and random plans delete data sources, which no tool does
			}
			if p.FormatVersion == "0.1" && strings.Contains(rule, `"unknown":"allow"`) {
				continue // a secret that became null cannot be told from what is unknown
			}
			if diff := cmp.Diff(deniedAddresses(src, &plain), deniedAddresses(cue, &plain)); diff != "" {
				t.Fatalf("-rules +cue:\n%s\nrule: %s\nplan: %s", diff, rule, r.Plans[0])
			}
			want, got := deniedAddresses(src, p), deniedAddresses(cue, p)
			if slices.ContainsFunc(want, func(address string) bool { return !slices.Contains(got, address) }) {
				t.Fatalf("rules deny %q, CUE only %q\nrule: %s\nplan: %s", want, got, rule, r.Plans[0])
			}
		}
	})
}

// hasMark finds a byte-order mark, which CUE's parser rejects, so that the plan cannot be evaluated.
func hasMark(c plan.Change) bool {
	return strings.Contains(c.Address+plan.Quote([]any{c.Before, c.After}), "\ufeff")
}

// marksFit reports whether a map of marks has the value's shape, as in real plans. The plan document
// cannot represent other marks.
func marksFit(v, marks any) bool {
	switch m := marks.(type) {
	case []any:
		list, ok := v.([]any)
		for i := range m {
			ok = ok && i < len(list) && marksFit(list[i], m[i])
		}
		return ok
	case map[string]any:
		object, ok := v.(map[string]any)
		for k := range m {
			ok = ok && (marksFit(object[k], m[k]) || object[k] == nil && m[k] == true)
		}
		return ok
	}
	return true
}

// TestCUERealPlans evaluates every real plan with the example rules, and with one rule at a time,
// because a CUE policy reports at most 100 violations.
func TestCUERealPlans(t *testing.T) {
	t.Parallel()
	plans := realPlans(t)
	all := []string{strings.Replace(string(readFile(t, root, "lesson", "rules.json")), `"warn"`, `"deny"`, 1)}
	for rule := range strings.Lines(broad) {
		if rule = strings.TrimRight(strings.TrimSpace(rule), ","); rule[0] == '{' {
			all = append(all, "["+rule+"]")
		}
	}
	for _, text := range all {
		src := policySource(api.Rules, "rules.json", text)
		cue, err := asCUE(src)
		if err != nil {
			t.Fatal(err)
		}
		if formatted, err := format.Source(cue.Files[0].Data); err != nil || string(formatted) != string(cue.Files[0].Data) {
			t.Errorf("cue fmt would change it: %v\n%s", err, cmp.Diff(string(cue.Files[0].Data), string(formatted)))
		}
		for path, p := range plans {
			if diff := cmp.Diff(deniedAddresses(src, p), deniedAddresses(cue, p)); diff != "" {
				t.Errorf("%s by %s (-rules +cue):\n%s", path, text, diff)
			}
		}
	}
}

// TestCUEEdges evaluates one value in every state by every operator.
func TestCUEEdges(t *testing.T) {
	t.Parallel()
	states := []struct{ name, after, unknown string }{
		{"missing", `{"a":{}}`, `{}`}, {"null", `{"a":{"v":null}}`, `{}`}, {"unknown", `{"a":{}}`, `{"a":{"v":true}}`},
		{"no parent", `{}`, `{}`}, {"null parent", `{"a":null}`, `{}`}, {"unknown parent", `{}`, `{"a":true}`}, {"unknown object", `{}`, `true`}, {"no values", `null`, `{}`},
		{"text parent", `{"a":"x"}`, `{}`}, {"number parent", `{"a":5}`, `{}`}, {"list parent", `{"a":[{"v":5}]}`, `{}`},
		{"text", `{"a":{"v":"abc"}}`, `{}`}, {"digits", `{"a":{"v":"5"}}`, `{}`}, {"empty text", `{"a":{"v":""}}`, `{}`},
		{"5", `{"a":{"v":5}}`, `{}`}, {"5.0", `{"a":{"v":5.0}}`, `{}`}, {"-5", `{"a":{"v":-5}}`, `{}`}, {"5.5", `{"a":{"v":5.5}}`, `{}`},
		{"big", `{"a":{"v":9007199254740993}}`, `{}`}, {"exact", `{"a":{"v":0.1000000000000000000000000000000000000000001}}`, `{}`},
		{"true", `{"a":{"v":true}}`, `{}`}, {"false", `{"a":{"v":false}}`, `{}`},
		{"empty list", `{"a":{"v":[]}}`, `{}`}, {"list", `{"a":{"v":[5,"abc"]}}`, `{}`}, {"partly unknown list", `{"a":{"v":[5,null]}}`, `{"a":{"v":[false,true]}}`},
		{"nulls", `{"a":{"v":[null]}}`, `{}`}, {"empty object", `{"a":{"v":{}}}`, `{}`}, {"object", `{"a":{"v":{"k":5}}}`, `{}`}, {"partly unknown object", `{"a":{"v":{"k":5}}}`, `{"a":{"v":{"l":true}}}`},
		{"objects", `{"a":{"v":[{"k":5},{"k":6}]}}`, `{}`}, {"one without", `{"a":{"v":[{"k":5},{}]}}`, `{}`}, {"map of objects", `{"a":{"v":{"x":{"k":5},"y":{"k":null}}}}`, `{}`},
	}
	operators := []string{
		`"op":"exists"`, `"op":"absent"`, `"op":"eq","value":5`, `"op":"eq","value":"abc"`, `"op":"eq","value":true`, `"op":"eq","value":[5,"abc"]`, `"op":"eq","value":[]`,
		`"op":"ne","value":5`, `"op":"ne","value":"abc"`, `"op":"ne","value":false`, `"op":"in","value":[5,"abc",true]`, `"op":"in","value":[[5,"abc"],-5]`,
		`"op":"not_in","value":[5,-5,"abc","",true,false]`, `"op":"matches","value":"b"`, `"op":"not_matches","value":"^a"`,
		`"op":"lt","value":5`, `"op":"lte","value":5`, `"op":"gt","value":-5`, `"op":"gte","value":9007199254740993`, `"op":"gt","value":0.1`, `"op":"lte","value":0.1`, `"op":"lt","value":-5`,
	}
	var changes []string
	for _, s := range states {
		changes = append(changes, fmt.Sprintf(`{"address":"t.x[\"%s\"]","mode":"managed","type":"t","name":"x","change":{"actions":["create"],"after":%s,"after_unknown":%s}}`, s.name, s.after, s.unknown))
	}
	p := decodePlan(t, `{"format_version":"1.2","resource_changes":[`+strings.Join(changes, ",")+"]}")
	for _, path := range []string{"a.v", "a.v[0]", "a.v[1].k", "a.v[*]", "a.v[*].k", "a[*].v", "a", "[*][*]"} {
		for _, operator := range operators {
			for _, unknown := range []string{"", `,"unknown":"allow"`} {
				rule := fmt.Sprintf(`{"id":"r","level":"deny","message":"m","path":%q,%s%s}`, path, operator, unknown)
				src := policySource(api.Rules, "rules.json", "["+rule+"]")
				cue, err := asCUE(src)
				if unknown != "" && strings.Contains(path, "[*]") {
					continue // refused, see TestCUERefuses
				}
				if err != nil {
					t.Errorf("%s: %v", rule, err)
				} else if diff := cmp.Diff(deniedAddresses(src, p), deniedAddresses(cue, p)); diff != "" {
					t.Errorf("%s (-rules +cue):\n%s", rule, diff)
				}
			}
		}
	}
}
