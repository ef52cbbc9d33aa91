package review

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

func options(state bool) Options {
	return Options{State: state, Scrub: strings.NewReplacer("hunter2", "***").Replace}
}

func decode(t *testing.T, members string) *plan.Plan {
	t.Helper()
	p, err := plan.Decode([]byte(`{"format_version":"1.2","planned_values":{},` + members + `}`))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func update(t *testing.T, change string) *plan.Plan {
	return decode(t, `"resource_changes":[{"address":"a.b","change":{"actions":["update"],`+change+`}}]`)
}

func render(it Item) string {
	var out []string
	for _, l := range it.Lines {
		words := []string{map[string]string{"add": "+", "remove": "-", "change": "~"}[l.Op], l.Key, l.Old.Text, l.New.Text}
		if l.Forces {
			words = append(words, "FORCES")
		}
		for _, f := range l.Findings {
			words = append(words, f.Rule)
		}
		out = append(out, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
	}
	return strings.Join(out, "; ")
}

func TestDiff(t *testing.T) {
	for name, c := range map[string]struct{ change, want string }{
		"scalars": {`"before":{"a":1,"b":true,"c":null,"id":"i","z":0},"after":{"a":2,"c":"x","id":"i","z":0},"replace_paths":[["a"]]`,
			`~ a 1 2 FORCES; - b true; + c "x"; id "i"; … 1 unchanged`},
		"unknown": {`"before":{"a":{"k":1},"l":[]},"after":{"l":[null]},"after_unknown":{"a":true,"l":[true]}`,
			`~ a {"k":1} known after apply; l [; + known after apply; ]`},
		"insertion":   {`"before":{"l":[1,2,3]},"after":{"l":[0,1,3]}`, `l [; + 0; 1; - 2; 3; ]`},
		"JSON":        {`"before":{"p":"{\"E\":1,\"A\":[2]}"},"after":{"p":"{\"A\":[2,3],\"E\":1,\"N\":null}"}`, `p JSON {; A [; 2; + 3; ]; E 1; + N null; }`},
		"reformatted": {`"before":{"p":"[1]"},"after":{"p":"[ 1 ]"}`, `p JSON, only reformatted [; 1; ]`},
		"lines":       {`"before":{"s":"a\nb"},"after":{"s":"a\nc"}`, `s <<EOT; a; - b; + c; EOT`},
		"invisible":   {`"before":{},"after":{"s":"a\u202eb"}`, `+ s "a\u202eb"`},

		"marked on one side": {`"before":{"m":{"k":1}},"after":{"m":{"j":2}},"after_sensitive":{"m":true},"replace_paths":[["m","k"]]`, `~ m sensitive sensitive FORCES`},
		"mark removed":       {`"before":{"a":1},"after":{"a":1},"before_sensitive":{"a":true}`, `~ a sensitive sensitive`},
		"all marked":         {`"before":{"a":1},"after":{"a":2},"before_sensitive":true`, `~ a sensitive sensitive`},
		"coarse marks":       {`"before":{},"after":{"l":[1,2]},"after_sensitive":{"l":[true]}`, `+ l sensitive`},
		"marked element":     {`"before":{"l":[1,2]},"after":{"l":[3,2]},"after_sensitive":{"l":[true,false]}`, `l [; ~ sensitive sensitive; 2; ]`},
		"unmarked copy":      {`"before":{},"after":{"a":"s3cr3t-value","b":"x\ns3cr3t-value"},"after_sensitive":{"a":true}`, `+ a sensitive; + b sensitive`},
		"server's secret": {`"before":{"a":"older"},"after":{"a":"hunter2","m":{"hunter2":1},"p":"[\"\\u0068unter2\"]"}`,
			`~ a sensitive sensitive; + m {; + *** 1; + }; + p JSON [; + sensitive; + ]`},
	} {
		if got := render(Items(update(t, c.change), nil, options(true))[0]); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

func TestFindingsAndStateAccess(t *testing.T) {
	p := update(t, `"before":{"acl":"public","tags":{"a":1}},"after":{"acl":"public","tags":{"a":2}}`)
	verdicts := []api.Verdict{{Findings: []api.Finding{{Address: "a.b", Path: "acl", Rule: "R1"}, {Address: "a.b", Path: "tags.owner", Rule: "R2"},
		{Address: "a.b", Path: "acl2", Rule: "R3"}}}}
	for state, want := range map[bool]string{true: `1 of 3: acl "public" R1; tags { R2; ~ a 1 2; }`, false: `2 of 3: tags { R2; ~ a 1 2; }; … 1 unchanged`} {
		it := Items(p, verdicts, options(state))[0]
		if got := fmt.Sprintf("%d of %d: %s", len(it.Findings), it.Flagged, render(it)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestKinds(t *testing.T) {
	p := decode(t, `"resource_changes":[
		{"address":"a.same","change":{"actions":["no-op"]}},
		{"address":"a.new","previous_address":"a.old","change":{"actions":["no-op"]}},
		{"address":"a.in","change":{"actions":["update"],"importing":{"id":"i-1"}}},
		{"address":"a.out","deposed":"01","change":{"actions":["delete"]}}],
		"action_invocations":[{"address":"action.a.b","type":"a"}],
		"resource_drift":[{"address":"a.gone","change":{"actions":["delete"],"before":{}}}],
		"output_changes":{"o":{"actions":["create"],"after":1,"after_sensitive":true}}`)
	var got string
	for _, it := range Items(p, nil, options(true)) {
		got += fmt.Sprintf("\n%s %s %s%s", it.Kinds, it.Address, it.Notes, render(it))
	}
	if want := `
[destroy] a.out (deposed object 01) []
[update import] a.in [imported from "i-1"]
[move] a.new [moved from a.old]
[action] action.a.b [requested with -invoke]
[drift] a.gone [deleted outside the configuration]
[output] output.o []+ value sensitive`; got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

func TestLongDiffCountsOmittedLines(t *testing.T) {
	it := Items(update(t, `"before":{},"after":{"l":[`+strings.Repeat("1,", linesMax)+`1]}`), nil, options(true))[0]
	if len(it.Lines) != linesMax || it.Omitted != 3 {
		t.Errorf("%d lines, %d omitted", len(it.Lines), it.Omitted)
	}
}

func TestSince(t *testing.T) {
	approved := update(t, `"before":{},"after":{"a":1,"s":"x"},"after_sensitive":{"s":true},"after_unknown":{"u":true}`)
	current := update(t, `"before":{},"after":{"a":2,"s":"y","u":3},"after_sensitive":{"s":true}`)
	for state, want := range map[bool]string{true: `~ a 1 2; ~ s sensitive sensitive; ~ u known after apply 3`, false: `~ a differs; ~ s differs; ~ u differs`} {
		if got := render(Since(approved, current, options(state))[0]); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	if got := Since(current, current, options(true)); got != nil {
		t.Errorf("equal plans differ: %v", got)
	}
}
