package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
)

func TestDrift(t *testing.T) {
	t.Parallel()
	change := func(address, action, before, after, marks string) string {
		return fmt.Sprintf(`{"address":%q,"change":{"actions":[%q],"before":{"id":%[1]q,%[3]s},"after":{"id":%[1]q,%[4]s}%[5]s}}`, address, action, before, after, marks)
	}
	for name, tc := range map[string]struct {
		stored, actual, planned string // attributes of a.b; planned is "" for no change
		sibling                 string // attributes of a_versioning.c
		marks                   string
		want                    string
	}{
		"null to empty":   {stored: `"t":null,"l":null,"s":null,"b":null`, actual: `"t":{},"l":[],"s":"","b":false`},
		"nested null":     {stored: `"r":[{"c":null}]`, actual: `"r":[{"c":[]}]`},
		"JSON format":     {stored: `"p":"{\"a\":1,\"b\":2}"`, actual: `"p":"{ \"b\": 2, \"a\": 1 }"`},
		"true to null":    {stored: `"on":true`, actual: `"on":null`, want: "outside on"},
		"empty tag":       {stored: `"tags":{}`, actual: `"tags":{"x":""}`, want: "outside tags.x"},
		"reverted tag":    {stored: `"tags":null`, actual: `"tags":{"x":"1"}`, planned: `"tags":{}`, want: "outside tags.x"},
		"default tag":     {stored: `"tags":{},"tags_all":{"o":"a"}`, actual: `"tags":{"o":"a"},"tags_all":{"o":"a"}`},
		"outside tag":     {stored: `"tags":{},"tags_all":{"o":"a"}`, actual: `"tags":{"o":"b"},"tags_all":{"o":"b"}`, want: "outside tags.o,tags_all.o"},
		"both causes":     {stored: `"n":1,"m":1`, actual: `"n":2,"m":1`, planned: `"n":1,"m":2`, want: "outside n; configuration m"},
		"sensitive keys":  {stored: `"env":{}`, actual: `"env":{"hidden":"1"}`, marks: `,"after_sensitive":{"env":true}`, want: "outside env"},
		"attached rule":   {stored: `"in":[]`, actual: `"in":[{"port":443}]`, sibling: `"group":"a.b","port":443`},
		"foreign rule":    {stored: `"in":[]`, actual: `"in":[{"port":443},{"port":22}]`, sibling: `"group":"a.b","port":443`, want: "outside in"},
		"other group":     {stored: `"in":[]`, actual: `"in":[{"port":443}]`, sibling: `"group":"a.z","port":443`, want: "outside in"},
		"conflicting":     {stored: `"in":[]`, actual: `"in":[{"port":443}]`, planned: `"in":[]`, sibling: `"group":"a.b","port":443`, want: "outside in"},
		"recombined rule": {stored: `"in":[{"port":22,"from":"office"},{"port":443,"from":"world"}]`, actual: `"in":[{"port":22,"from":"office"},{"port":22,"from":"world"},{"port":443,"from":"world"}]`, sibling: `"group":"a.b","port":443,"from":"world"`, want: "outside in"},
		"attached flag":   {stored: `"versioning":[{"on":false}]`, actual: `"versioning":[{"on":true}]`, sibling: `"bucket":"a.b"`},
		"foreign flag":    {stored: `"logging":[{"on":true}]`, actual: `"logging":[{"on":false}]`, sibling: `"bucket":"a.b"`, want: "outside logging"},
	} {
		changes := change("a.b", "no-op", tc.actual, tc.actual, "")
		if tc.planned != "" {
			changes = change("a.b", "update", tc.actual, tc.planned, "")
		}
		if tc.sibling != "" {
			changes += "," + change("a_versioning.c", "no-op", tc.sibling, tc.sibling, "")
		}
		p, err := plan.Decode([]byte(`{"format_version":"1.2","resource_changes":[` + changes + `],"resource_drift":[` + change("a.b", "update", tc.stored, tc.actual, tc.marks) + `]}`))
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var got []string
		for _, d := range p.Drift() {
			got = append(got, string(d.Cause)+" "+strings.Join(d.Attributes, ","))
		}
		if got := strings.Join(got, "; "); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

// A refresh-only plan lists the stack's other resources only in its prior state.
func TestAttachmentsInRefreshOnlyPlan(t *testing.T) {
	const own, other = `{"port":443}`, `{"port":22}`
	for name, c := range map[string]struct {
		stored, actual string
		drifted        bool
	}{
		"own rule":            {"", own, false},
		"edited own rule":     {other, own, false},
		"added by hand":       {"", own + "," + other, true},
		"inline rule deleted": {other + `,{"port":80}`, other, true},
		"last rule deleted":   {other, "", true},
	} {
		p, err := plan.Decode(fmt.Appendf(nil, `{"format_version":"1.2","planned_values":{},
			"prior_state":{"values":{"root_module":{"child_modules":[{"resources":[{"address":"module.m.rule.a","mode":"managed","values":{"group":"g","port":443}}]}]}}},
			"resource_drift":[{"address":"a.b","change":{"actions":["update"],"before":{"id":"g","in":[%s]},"after":{"id":"g","in":[%s]}}}]}`, c.stored, c.actual))
		if err != nil {
			t.Fatal(err)
		}
		if got := p.OutsideChanges(); (len(got) > 0) != c.drifted {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
