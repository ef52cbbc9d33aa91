package compare_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/report/show"
)

func mustDecode(t tb, changes, rest string) *plan.Plan {
	t.Helper()
	p, err := plan.Decode([]byte(`{"format_version": "1.2", "terraform_version": "1.12.1", "resource_changes": [` + changes + `]` + rest + `}`))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// updateJSON returns an update of one resource with the given fields.
func updateJSON(fields string) string {
	return `{"address": "a.b", "mode": "managed", "type": "a", "name": "b", "change": {"actions": ["update"], ` + fields + `}}`
}

func renderDiff(t tb, d compare.Result) string {
	t.Helper()
	var b bytes.Buffer
	if err := show.Diff(&b, d, show.Options{}); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// TestValues pins the rendered difference of one attribute between two plans.
func TestValues(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ first, second, want string }{
		"same":                {`"before": {"x": 1}, "after": {"x": 2.0}`, `"before": {"x": 1}, "after": {"x": 2}`, ""},
		"planned":             {`"before": {"x": 1}, "after": {"x": 2}`, `"before": {"x": 1}, "after": {"x": 3}`, "~ x = 2 → 3"},
		"now":                 {`"before": {"x": 1}, "after": {"x": 2}`, `"before": {"x": 0}, "after": {"x": 2}`, "~ x (in the state) = 1 → 0"},
		"null is not missing": {`"before": {}, "after": {"x": null}`, `"before": {}, "after": {}`, "~ x = null → absent"},
		"both unknown":        {`"before": {}, "after": {}, "after_unknown": {"x": true}`, `"before": {}, "after": {"x": 1}, "after_unknown": {"x": true}`, ""},
		"one unknown":         {`"before": {}, "after": {}, "after_unknown": {"x": true}`, `"before": {}, "after": {"x": null}`, "~ x = (known after apply) → null"},
		"unknown below":       {`"before": {}, "after": {"x": {"y": 1}}, "after_unknown": {"x": {"z": true}}`, `"before": {}, "after": {"x": {"y": 1}}`, "x = { y = 1 - z = (known after apply) }"},
		"list grows":          {`"before": {}, "after": {"x": [1]}`, `"before": {}, "after": {"x": [1, 2]}`, "x = [ 1 + 2 ]"},
		"unknown in a list":   {`"before": {}, "after": {"x": [1, null]}, "after_unknown": {"x": [false, true]}`, `"before": {}, "after": {"x": [1, 2]}`, "x = [ 1 - (known after apply) + 2 ]"},
		"false marks nothing": {`"before": {}, "after": {"x": [1]}, "after_unknown": {"x": [false]}`, `"before": {}, "after": {"x": [1]}, "after_unknown": {"x": []}`, ""},
		"secret": {
			`"before": {}, "after": {"x": "canary-1"}, "after_sensitive": {"x": true}`, `"before": {}, "after": {"x": "canary-2"}, "after_sensitive": {"x": true}`,
			"~ x = (sensitive) # the value changes",
		},
		"secret in one": {
			`"before": {}, "after": {"x": "canary-1"}, "after_sensitive": {"x": true}`, `"before": {}, "after": {"x": "canary-2"}`,
			"~ x = (sensitive) # the value changes; it is no longer sensitive, so it will be shown in clear",
		},
		"only the mark differs": {
			`"before": {}, "after": {"x": "plain"}`, `"before": {}, "after": {"x": "plain"}, "after_sensitive": {"x": true}`,
			"~ x = (sensitive) # the value is unchanged; it becomes sensitive",
		},
		"marked as it is now": {
			`"before": {"x": "canary-1"}, "before_sensitive": {"x": true}, "after": {"x": "canary-2"}`, `"before": {"x": "canary-1"}, "before_sensitive": {"x": true}, "after": {"x": "canary-3"}`,
			"~ x = (sensitive) # the value changes",
		},
		"a secret of the other plan": {
			`"before": {}, "after": {"x": "canary-1", "y": 1}, "after_sensitive": {"x": true}`, `"before": {}, "after": {"x": "canary-1", "y": "at canary-1"}, "after_sensitive": {"x": true}`,
			"~ y = (sensitive) # the value changes # (1 unchanged attribute)",
		},
		"keys of a secret": {
			`"before": {}, "after": {"x": {"canary-1": 1}}, "after_sensitive": {"x": true}`, `"before": {}, "after": {"x": {"canary-1": 2}}, "after_sensitive": {"x": true}`,
			"~ x = (sensitive) # the value changes",
		},
		"a secret set": {
			`"before": {}, "after": {"x": ["canary-1", "b"]}, "after_sensitive": {"x": [true]}`, `"before": {}, "after": {"x": ["canary-1", "c"]}, "after_sensitive": {"x": [true]}`,
			"~ x = (sensitive) # the value changes",
		},
		"long": {
			`"before": {}, "after": {"x": "` + strings.Repeat("a", 99) + `1"}`, `"before": {}, "after": {"x": "` + strings.Repeat("a", 99) + `2"}`,
			`- x = "` + strings.Repeat("a", 99) + `1" + x = "` + strings.Repeat("a", 99) + `2"`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := compare.Plans(mustDecode(t, updateJSON(tt.first), ""), mustDecode(t, updateJSON(tt.second), ""))
			want := "The two plans are equivalent."
			if tt.want != "" {
				want = "The two plans differ. Different in the two plans (1) ~ a.b " + tt.want
			}
			if diff := cmp.Diff(want, strings.Join(strings.Fields(renderDiff(t, d)), " ")); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			text, err := json.Marshal(d)
			if err != nil || bytes.Contains(text, []byte("canary")) {
				t.Errorf("%s, %v", text, err)
			}
		})
	}
}

// TestWithheld checks that two secrets which a plan replaced with null do not compare as equal.
func TestWithheld(t *testing.T) {
	t.Parallel()
	p, err := plan.Decode([]byte(`{"format_version": "0.1", "terraform_version": "0.15.0", "resource_changes": [` +
		updateJSON(`"before": {}, "after": {"x": null}, "after_sensitive": {"x": true}`) + `]}`))
	if err != nil {
		t.Fatal(err)
	}
	if compare.Plans(p, p).Equal {
		t.Error("plans that cannot be compared were reported as equal")
	}
}

// TestChanges pins which fields of a change are compared besides its values.
func TestChanges(t *testing.T) {
	t.Parallel()
	const head = `"mode": "managed", "type": "a", "name": "b", "change": {"before": {}, "after": {}, "actions": `
	first := mustDecode(t, strings.Join([]string{
		`{"address": "a.order", ` + head + `["delete", "create"]}}`,
		`{"address": "a.action", ` + head + `["update"]}}`,
		`{"address": "a.noop", ` + head + `["no-op"]}}`,
		`{"address": "a.moved", "previous_address": "a.old", ` + head + `["no-op"]}}`,
		`{"address": "a.tainted", "action_reason": "replace_because_tainted", ` + head + `["delete", "create"], "replace_paths": [["x"]]}}`,
		`{"address": "a.deposed", "deposed": "0123abcd", ` + head + `["no-op"], "importing": {"id": "i-1"}}}`,
	}, ","), `, "checks": [{"address": {"kind": "check", "to_display": "check.up"}, "status": "pass"}], "complete": true,
		"resource_drift": [{"address": "a.twice", `+head+`["update"]}}, {"address": "a.twice", `+head+`["delete"]}}]`)
	second := mustDecode(t, strings.Join([]string{
		`{"address": "a.order", ` + head + `["create", "delete"]}}`,
		`{"address": "a.action", ` + head + `["delete", "create"]}}`,
		`{"address": "a.moved", "previous_address": "a.older", ` + head + `["no-op"]}}`,
		`{"address": "a.tainted", "action_reason": "replace_by_request", "provider_name": "p", ` + head + `["delete", "create"]}}`,
	}, ","), `, "checks": [{"address": {"kind": "check", "to_display": "check.up"}, "status": "fail"}], "deferred_changes": [{"reason": "unknown", "resource_change": {"address": "a.action", `+head+`["update"]}}}], "complete": false,
		"resource_drift": [{"address": "a.twice", `+head+`["update"]}}]`)
	want := `The two plans differ.

Only in the first plan (2)
      a.deposed (deposed object 0123abcd)
        # first plan: import; second plan: no change
    - a.twice
        # first plan: delete; second plan: no change
        # changed outside the configuration

Only in the second plan (1)
    ~ a.action
        # first plan: no change; second plan: update
        # deferred to another plan

Different in the two plans (5)
  -/+ a.action
        # first plan: update; second plan: replace
      a.moved
      ~ moved from = "a.old" → "a.older"
  +/- a.order
        # first plan: replace; second plan: replace (create before destroy)
  -/+ a.tainted
      ~ provider = "" → "p"
      ~ reason = "it is tainted: its creation failed, or it was tainted manually" → "requested with -replace"
      ~ replacement forced by = ["x"] → []
      modules and checks
      ~ check check.up = "pass" → "fail"
      ~ complete = "yes" → "no"
`
	if diff := cmp.Diff(want, renderDiff(t, compare.Plans(first, second))); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// TestRealPlans compares every pair of real plans. Each equals only itself, and no result has a
// secret. Two plans per tool have no changes; one of them is refresh-only.
func TestRealPlans(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../../../testdata/plans/*.json")
	if err != nil {
		t.Fatal(err)
	}
	var plans []*plan.Plan
	var does []string
	for _, file := range files {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if p, err := plan.Decode(raw); err == nil { // the files include a state and an errored plan
			plans = append(plans, p)
			does = append(does, strings.Replace(filepath.Base(file), "refresh-only", "noop", 1))
		}
	}
	if len(plans) < 14 {
		t.Fatalf("%d plans", len(plans))
	}
	for i, a := range plans {
		for j, b := range plans {
			d := compare.Plans(a, b)
			if d.Equal != (does[i] == does[j]) {
				t.Errorf("plans %d and %d: equal is %v", i, j, d.Equal)
			}
			text, err := json.Marshal(d)
			if err != nil {
				t.Fatal(err)
			}
			if shown := string(text); a.Redact(shown) != shown || b.Redact(shown) != shown {
				t.Errorf("plans %d and %d: a secret is in %s", i, j, shown)
			}
		}
	}
}

// TestAnyValues checks that a plan equals itself, that different JSON values differ, and that swapping
// the plans reverses the result.
func TestAnyValues(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		values := rapid.SampledFrom([]string{`1`, `"a"`, `null`, `[]`, `{}`, `[1]`, `[1,{"k":"a"}]`, `{"k":1}`, `{"k":[1]}`, `{"k":null}`, `{"k":{"l":true}}`, `"canary-1"`, `["canary-1"]`})
		marks := rapid.SampledFrom([]string{`false`, `true`, `[]`, `[true]`, `{}`, `{"k":true}`, `{"k":[true]}`, `[false,{"k":true}]`})
		draw := func(name string) (value, text string) {
			value = values.Draw(t, name)
			return value, fmt.Sprintf(`"before": {}, "after": {"x": %s}, "after_unknown": {"x": %s}, "after_sensitive": {"x": %s}`, value, marks.Draw(t, name+"Unknown"), marks.Draw(t, name+"Sensitive"))
		}
		valueA, textA := draw("a")
		valueB, textB := draw("b")
		a, b := mustDecode(t, updateJSON(textA), ""), mustDecode(t, updateJSON(textB), "")
		if d := compare.Plans(a, a); !d.Equal {
			t.Fatalf("%s does not equal itself: %+v", textA, d)
		}
		there, back := compare.Plans(a, b), compare.Plans(b, a)
		if there.Equal != back.Equal {
			t.Fatalf("%v and %v", there, back)
		}
		if unknown := strings.Contains(textA+textB, `_unknown": {"x": true`) || strings.Contains(textA+textB, `_unknown": {"x": [`) || strings.Contains(textA+textB, `_unknown": {"x": {`); !unknown && valueA != valueB && there.Equal {
			t.Fatalf("%s and %s are the same", textA, textB)
		}
	})
}

// tb is the common subset of testing.T and rapid.T.
type tb interface {
	Helper()
	Fatal(...any)
}

// TestReplan pins which differences a replan of the same code may have from the evaluated plan.
func TestReplan(t *testing.T) {
	t.Parallel()
	const unknown = `"before": {}, "after": {"y": 1}, "after_unknown": {"x": true}`
	read := strings.NewReplacer("managed", "data", "update", "read").Replace(updateJSON(unknown))
	output := func(change string) string { return `, "output_changes": {"o": {` + change + `}}` }
	const public = `, "configuration": {"root_module": {"outputs": {"o": {}}}}`
	check := func(status string) string {
		return `, "checks": [{"address": {"kind": "check", "to_display": "check.up"}, "status": "` + status + `"}]`
	}
	for name, tt := range map[string]struct {
		reviewed, rest, replanned, restReplanned string
		equal                                    bool
	}{
		"the same":                  {updateJSON(unknown), "", updateJSON(unknown), "", true},
		"known now":                 {updateJSON(unknown), "", updateJSON(`"before": {}, "after": {"x": "a", "y": 1}`), "", true},
		"an object is known now":    {updateJSON(unknown), "", updateJSON(`"before": {}, "after": {"x": {"z": [1]}, "y": 1}`), "", true},
		"known and another value":   {updateJSON(unknown), "", updateJSON(`"before": {}, "after": {"x": "a", "y": 2}`), "", false},
		"was known":                 {updateJSON(`"before": {}, "after": {"x": "a", "y": 1}`), "", updateJSON(unknown), "", false},
		"unknown in a list":         {updateJSON(`"before": {}, "after": {"x": [1, null]}, "after_unknown": {"x": [false, true]}`), "", updateJSON(`"before": {}, "after": {"x": [1, 2]}`), "", true},
		"another length":            {updateJSON(`"before": {}, "after": {"x": [1, null]}, "after_unknown": {"x": [false, true]}`), "", updateJSON(`"before": {}, "after": {"x": [1, 2, 3]}`), "", false},
		"turned out to be nothing":  {updateJSON(unknown), "", "", "", true},
		"is not created any more":   {strings.Replace(updateJSON(unknown), `["update"]`, `["create"]`, 1), "", "", "", true},
		"a new output is gone":      {"", output(`"actions": ["create"], "before": null, "after_unknown": true`), "", "", true},
		"was known, and is gone":    {updateJSON(`"before": {}, "after": {"x": "a"}`), "", "", "", true},
		"one more":                  {"", "", updateJSON(unknown), "", false},
		"another action":            {updateJSON(unknown), "", strings.Replace(updateJSON(unknown), `["update"]`, `["delete", "create"]`, 1), "", false},
		"another object is there":   {updateJSON(`"before": {"x": 1}, "after": {"x": 2}`), "", updateJSON(`"before": {"x": 0}, "after": {"x": 2}`), "", false},
		"reading":                   {read, "", "", "", true},
		"an output is known":        {"", output(`"actions": ["update"], "before": 1, "after_unknown": true`), "", output(`"actions": ["update"], "before": 1, "after": 2, "after_unknown": false`), true},
		"an output stays":           {"", output(`"actions": ["update"], "before": 1, "after_unknown": true`), "", output(`"actions": ["no-op"], "before": 1, "after": 1, "after_unknown": false`), true},
		"an output becomes another": {"", output(`"actions": ["update"], "before": 1, "after": 2, "after_unknown": false`), "", output(`"actions": ["update"], "before": 1, "after": 3, "after_unknown": false`), false},
		"an output loses its mark":  {"", output(`"actions": ["create"], "after": "canary", "after_sensitive": true`) + public, "", output(`"actions": ["create"], "after": "canary"`) + public, true},
		"an output is made public":  {"", output(`"actions": ["create"], "after": "canary", "after_sensitive": true`), "", output(`"actions": ["create"], "after": "canary"`) + public, false},
		"a check passes":            {"", check("unknown"), "", check("pass"), true},
		"a check fails":             {"", check("unknown"), "", check("fail"), true},
		"something drifted":         {"", "", "", `, "resource_drift": [` + updateJSON(unknown) + `]`, true},
		"a secret is known now":     {updateJSON(unknown), "", updateJSON(`"before": {}, "after": {"x": "canary", "y": 1}, "after_sensitive": {"x": true}`), "", true},
		"only the mark is gone":     {updateJSON(`"before": {}, "after": {"x": "canary"}, "after_sensitive": {"x": true}`), "", updateJSON(`"before": {}, "after": {"x": "canary"}`), "", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := compare.Uncovered(mustDecode(t, tt.reviewed, tt.rest), mustDecode(t, tt.replanned, tt.restReplanned), sameInputs)
			if d.Equal != tt.equal {
				t.Errorf("%+v", d)
			}
		})
	}
}
