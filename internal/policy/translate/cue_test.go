package translate_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/cueengine"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/policy/translate"
	"github.com/assize-iac/assize/internal/support/problem"
)

// asCUE compiles rules as the command does.
func asCUE(src policy.Source) (policy.Source, error) {
	loaded, err := rules.Load(src)
	if err != nil {
		return policy.Source{}, err
	}
	text, err := translate.CUE(loaded)
	return policySource(api.CUE, "rules.cue", text), err
}

// deniedAddresses returns the changes that a verdict denies, and "plan" for anything else: a
// CUE policy has no rules, and checks may have the address of a change.
func deniedAddresses(src policy.Source, p *plan.Plan) []string {
	v := policy.Evaluate([]policy.Engine{rules.Engine{}, cueengine.New()}, src, p)
	if v.Outcome == api.Errored {
		return []string{v.Error}
	}
	text := string(src.Files[0].Data)
	isOfChecks := strings.Contains(text, "checks_pass") || strings.Contains(text, "checks?:")
	out := []string{}
	for _, f := range v.Findings {
		is := func(c plan.Change) bool { return c.Address == f.Address && c.Deposed == f.Deposed }
		switch {
		case f.Level != api.Deny:
		case slices.ContainsFunc(p.Changes, is) && !isOfChecks:
			out = append(out, strings.TrimSpace(f.Address+" "+f.Deposed))
		default:
			out = append(out, "plan")
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// CUE reports this condition's error without a path, so it also appears for the list and the plan.
func TestCUEErrorWithoutPath(t *testing.T) {
	t.Parallel()
	p := decodePlan(t, `{"format_version":"1.2","resource_changes":[
		{"address":"t.x","mode":"managed","type":"t","name":"x","change":{"actions":["create"],"after":{},"after_unknown":{"c":true}}}]}`)
	cue, err := asCUE(policySource(api.Rules, "rules.json", `[{"id":"r","level":"deny","message":"m","path":"b","op":"in","value":["1"],"required":true,
		"when":[{"path":"a.k","op":"absent"},{"path":"[1][1]","op":"declared"}]}]`))
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"t.x"}, deniedAddresses(cue, p)); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// TestCUEWithheld evaluates containers in which Terraform 0.14 wrote null for a secret, so that
// equality is unknown (docs/reference/rules.md#unknown-values).
func TestCUEWithheld(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		after, sensitive string
		denied           bool
	}{
		{`{"v":[null]}`, `{}`, false},
		{`{"v":[null]}`, `{"v":[false]}`, false},
		{`{"v":[null,1]}`, `{"v":[false,true]}`, false},
		{`{"v":[null]}`, `{"v":[true]}`, true},
		{`{"v":[null]}`, `{"v":[{"k":true}]}`, true},
		{`{"v":[null]}`, `{"v":true}`, true},
		{`{"v":[null,null]}`, `{"v":[{"a":true},false,null]}`, true},
		{`{"v":{"k":[null]}}`, `{"v":{"k":{"l":true}}}`, true},
	} {
		p := decodePlan(t, fmt.Sprintf(`{"format_version":"0.1","resource_changes":[{"address":"t.x","mode":"managed","type":"t","name":"x",
			"change":{"actions":["create"],"after":%s,"after_unknown":{},"after_sensitive":%s}}]}`, test.after, test.sensitive))
		for _, operator := range []string{`"op":"in","value":[[null],[null,1],[null,null]]`} {
			src := policySource(api.Rules, "rules.json", `[{"id":"r","level":"deny","message":"m","path":"[*]",`+operator+"}]")
			cue, err := asCUE(src)
			if err != nil {
				t.Fatal(err)
			}
			for _, evaluate := range []policy.Source{src, cue} {
				if got := len(deniedAddresses(evaluate, p)) > 0; got != test.denied {
					t.Errorf("%s of %s with %s: %s denies: %t, want %t", operator, test.after, test.sensitive, evaluate.Path, got, test.denied)
				}
			}
		}
	}
}

// TestCUERefuses checks that each untranslatable rule is named with a reason.
func TestCUERefuses(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ rule, want string }{
		{`"level":"warn","path":"a","op":"exists"`, "it warns"},
		{`"path":"a","op":"exists","actions":["no-op"]`, "it selects no-ops"},
		{`"path":"a.$unknown","op":"exists"`, `its path names "$unknown"`},
		{`"path":"a[*].b","op":"exists","when":[{"path":"a[*].c","op":"exists"}]`, "is evaluated per element"},
		{`"path":"a","op":"exists","when":[{"path":"b","op":"eq","value":[1]}]`, "cannot be negated"},
		{`"path":"a[100]","op":"absent"`, "an index above 99"},
		{`"path":"a.0","op":"exists"`, "a bare number"},
		{`"path":"a.0","op":"eq","value":1,"unknown":"allow"`, "a bare number"},
		{`"path":"a[*]","op":"eq","value":1,"unknown":"allow"`, "it allows unknown elements"},
		{`"path":"a.b.c.d.e.f.g.h.i.j.k.l.m","op":"exists"`, "more than 12 steps"},
		{`"check":"max_deletes","value":1,"type":"t"`, "it counts some of the changes"},
		{`"check":"max_deletes","value":1,"mode":"data"`, "it counts some of the changes"},
		{`"path":"a","op":"lt","value":1e40000`, "its number is outside the supported range"},
		{`"path":"a","op":"eq","value":{}`, "op eq compares with a list or an object"},
		{`"path":"a","op":"in","value":[1,[{"a":1}]]`, "op in compares with a list or an object"},
		{`"path":"a","op":"ne","value":[]`, "op ne compares with a list or an object"},
		{`"path":"a","op":"not_in","value":["a",[1]]`, "op not_in compares with a list or an object"},
	} {
		fields := `[{"id":"it","message":"m",` + test.rule
		if !strings.Contains(test.rule, "level") {
			fields += `,"level":"deny"`
		}
		_, err := asCUE(policySource(api.Rules, "rules.json", fields+`},
{"id":"other","level":"warn","message":"m","check":"no_delete"}]`))
		if err == nil || !strings.Contains(err.Error(), `rules.json:1:2: rule "it": `) || !strings.Contains(err.Error(), test.want) || !strings.Contains(err.Error(), `rules.json:2:1: rule "other"`) {
			t.Errorf("%s: %v", test.rule, err)
		}
		if problem.Code(err) != api.Invalid || !strings.Contains(problem.Hint(err), "docs/reference/compile.md") {
			t.Errorf("%s: code %s, hint %q", test.rule, problem.Code(err), problem.Hint(err))
		}
	}
}
