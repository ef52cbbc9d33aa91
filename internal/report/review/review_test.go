package review

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

func testOptions(state bool) Options {
	return Options{State: state, Scrub: strings.NewReplacer("hunter2", "***").Replace}
}

func mustDecode(t *testing.T, members string) *plan.Plan {
	t.Helper()
	p, err := plan.Decode([]byte(`{"format_version":"1.2","planned_values":{},` + members + `}`))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func updatePlan(t *testing.T, change string) *plan.Plan {
	return mustDecode(t, `"resource_changes":[{"address":"a.b","change":{"actions":["update"],`+change+`}}]`)
}

func renderWith(it Item, o TextOptions) string {
	var out []string
	for _, row := range it.Rows(o) {
		out = append(out, strings.Join(strings.Fields(string(row.Op)+" "+row.Text), " "))
	}
	return strings.Join(out, "; ")
}

func renderItem(it Item) string { return renderWith(it, TextOptions{}) }

type diffCase struct{ change, want string }

func checkDiffs(t *testing.T, o Options, cases map[string]diffCase) {
	t.Helper()
	for name, c := range cases {
		if got := renderItem(Items(updatePlan(t, c.change), nil, o)[0]); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, c.want)
		}
	}
}

// attributeChange returns the change of one attribute, v.
func attributeChange(before, after string) string {
	return `"before":{"v":` + before + `},"after":{"v":` + after + `}`
}

func textChange(before, after string) string {
	return attributeChange(plan.Quote(before), plan.Quote(after))
}

func TestValues(t *testing.T) {
	checkDiffs(t, testOptions(true), map[string]diffCase{
		"scalars": {`"before":{"a":1,"b":true,"c":null,"id":"i","z":0},"after":{"a":2,"b":null,"c":"x","id":"i","z":0},"replace_paths":[["a"]]`,
			`! a = 1 → 2 # forces replacement; - b = true; + c = "x"; id = "i"; # (1 unchanged attribute)`},
		"unknown": {`"before":{"a":{"k":1},"l":[]},"after":{"l":[null]},"after_unknown":{"a":true,"l":[true]}`,
			`! a = {"k":1} → (known after apply); l = [; + (known after apply); ]`},
		"repeated element": {`"before":{"l":["a","a","a"]},"after":{"l":[null,"a","a"]},"after_unknown":{"l":[true,false,false]}`,
			`l = [; - "a"; + (known after apply); "a"; # (1 unchanged element); ]`},
		"type":        {attributeChange(`1`, `"1"`), `! v = 1 → "1"`},
		"new type":    {attributeChange(`"x"`, `{"k":1}`) + `,"after_unknown":{"v":{"u":true}}`, `- v = "x"; + v = {; + k = 1; + u = (known after apply); + }`},
		"invisible":   {`"before":{},"after":{"s":"a\u202eb"}`, `+ s = "a\u202eb"`},
		"odd key":     {attributeChange(`{}`, `{"a = b":1,"":2}`), `v = {; + "" = 2; + "a = b" = 1; }`},
		"empty entry": {attributeChange(`{"a":1}`, `{"a":1,"b":""}`), `v = {; a = 1; + b = ""; }`},
		"normalised": {`"before":{"a":1,"d":""},"after":{"a":2,"d":null}`,
			`! a = 1 → 2; # (1 unchanged attribute, except for empty versus null in 1)`},
		"only normalised": {attributeChange(`[{"d":""}]`, `[{"d":null}]`), `v = [; {; ! d = "" → null; }; ]`},
	})
}

func ruleJSON(port int, description string, cidrs ...string) string {
	return fmt.Sprintf(`{"from_port":%d,"description":%s,"self":false,"groups":[],"cidr_blocks":%s}`, port, description, plan.Quote(cidrs))
}

func listJSON(elements ...string) string { return "[" + strings.Join(elements, ",") + "]" }

func TestLists(t *testing.T) {
	checkDiffs(t, testOptions(false), map[string]diffCase{
		"scalars":    {attributeChange(`[1,2,3,4,5,6]`, `[0,1,3,4,5,6]`), `v = [; + 0; 1; - 2; 3; # (3 unchanged elements); ]`},
		"reorder":    {attributeChange(`["a","b","c"]`, `["b","c","a"]`), `v = [; # (1 unchanged element); "c"; ! "a" # moved from index 0 to 2; ]`},
		"same index": {attributeChange(`["a","x"]`, `["y","x","a"]`), `v = [; + "y"; ! "x" # its order relative to the other elements changes; "a"; ]`},
		"repeated":   {attributeChange(`["-v","a","-v","b"]`, `["-v","b"]`), `v = [; - "-v"; - "a"; "-v"; # (1 unchanged element); ]`},
		"inserted rule": {attributeChange(listJSON(ruleJSON(443, `""`, "a"), ruleJSON(80, `""`, "a")), listJSON(ruleJSON(22, `""`, "a"), ruleJSON(80, "null", "a"), ruleJSON(443, "null", "a"))),
			`v = [; + {; + cidr_blocks = [; + "a"; + ]; + description = ""; + from_port = 22; + groups = []; + self = false; + }; ` +
				`# (2 unchanged elements, except for empty versus null in 2 and the position of 1); ]`},
		"opened rule": {attributeChange(listJSON(ruleJSON(5432, `""`, "a"), ruleJSON(6379, `""`, "a")), listJSON(ruleJSON(5432, `""`, "a", "all"), ruleJSON(6379, `""`, "a"))),
			`v = [; {; cidr_blocks = [; "a"; + "all"; ]; from_port = 5432; # (3 unchanged attributes); }; # (1 unchanged element); ]`},
		"a port outweighs addresses": {attributeChange(listJSON(ruleJSON(1, `""`, "a", "b")), listJSON(ruleJSON(1, `""`, "a", "c"), ruleJSON(2, `""`, "a", "b"))),
			`v = [; {; cidr_blocks = [; "a"; - "b"; + "c"; ]; from_port = 1; # (3 unchanged attributes); }; ` +
				`+ {; + cidr_blocks = [; + "a"; + "b"; + ]; + description = ""; + from_port = 2; + groups = []; + self = false; + }; ]`},
		"names": {attributeChange(`[{"name":"A","value":"1"},{"name":"B","value":"2"}]`, `[{"name":"C","value":"1"},{"name":"B","value":"1"}]`),
			`v = [; - {; - name = "A"; - value = "1"; - }; + {; + name = "C"; + value = "1"; + }; {; name = "B"; ! value = "2" → "1"; }; ]`},
		"shared words": {attributeChange(`[{"Effect":"Allow","Action":"iam:GetRole"}]`, `[{"Effect":"Allow","Action":"sts:*"},{"Effect":"Allow","Action":"iam:*"}]`),
			`v = [; + {; + Action = "sts:*"; + Effect = "Allow"; + }; {; ! Action = "iam:GetRole" → "iam:*"; Effect = "Allow"; }; ]`},
		"no identity": {attributeChange(`[{"a":1,"b":1},{"a":2,"b":2}]`, `[{"a":1,"b":1},{"a":2,"b":3}]`),
			`v = [; # (1 unchanged element); { # index 1; ! b = 2 → 3; # (1 unchanged attribute); }; ]`},
		"standalone rule": {`"before":{"cidr_ipv4":"a","from_port":22,"token":"t"},"after":{"cidr_ipv4":"b","from_port":22,"token":"t"}`,
			`! cidr_ipv4 = "a" → "b"; from_port = 22; # (1 unchanged attribute)`},
	})
}

func TestTexts(t *testing.T) {
	encode := func(text string) string {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		w.Write([]byte(text))
		w.Close()
		return base64.StdEncoding.EncodeToString(b.Bytes())
	}
	long, numbers := strings.Repeat("word ", 60), "1\n2\n3\n4\n5\n6\n"
	checkDiffs(t, testOptions(false), map[string]diffCase{
		"JSON": {textChange(`{"Effect":"Allow","Action":["a"],"X":1}`, `{"Action":["a","b"],"Effect":"Allow","N":null,"X":1}`),
			`v = JSON {; Action = [; "a"; + "b"; ]; Effect = "Allow"; + N = null; # (1 unchanged attribute); }`},
		"reformatted":   {textChange(`[1]`, `[ 1 ]`), `! v = JSON # only its formatting or key order changes; # (2 equivalent texts)`},
		"repeated key":  {textChange(`{"a":1}`, `{"a":2,"a":1}`), `- v = JSON {; - a = 1; - }; + v = "{\"a\":2,\"a\":1}"`},
		"YAML":          {textChange("a: 1\nb: [x]\n", "a: 1\nb:\n  - x\n  - z\n"), `v = YAML {; b = [; "x"; + "z"; ]; # (1 unchanged attribute); }`},
		"YAML order":    {textChange("m:\n  a: 1\n  b: 1\nr: 1\n", "m:\n  b: 1\n  a: 1\nr: 2\n"), `v = <<EOT; m:; + b: 1; a: 1; - b: 1; - r: 1; + r: 2; EOT`},
		"JSON number":   {textChange(`[1.0]`, `[1]`), `v = JSON [; - 1.0; + 1; ]`},
		"YAML base 60":  {textChange("'80': 1\nt: '12:30'\n", "80: 1\nt: 12:30\n"), `v = YAML {; - '80' = 1; + 80 = 1; ! t = "12:30" → 12:30; }`},
		"YAML quoting":  {textChange("a: no\n", "a: 'no'\n"), `v = YAML {; ! a = no → "no"; }`},
		"YAML comment":  {textChange("#cloud-config\na: 1\n", "a: 2\n"), `v = <<EOT; - #cloud-config; - a: 1; + a: 2; EOT`},
		"YAML alias":    {textChange("a: &x 1\nb: *x\n", "a: &x 2\nb: *x\n"), `v = <<EOT; - a: &x 1; + a: &x 2; b: *x; EOT`},
		"lines":         {textChange(numbers+"a\n"+numbers, numbers+"b\n"+numbers), `v = <<EOT; # (3 unchanged lines); 4; 5; 6; - a; + b; 1; 2; 3; # (3 unchanged lines); EOT`},
		"final newline": {textChange("a\nb", "a\nb\n"), `v = <<EOT; # (2 unchanged lines); ! (a final newline is added); EOT`},
		"trailing space": {textChange("a\nb\n", "a \nb\n"),
			`v = <<EOT; - "a" # quoted to show its white space; + "a " # quoted to show its white space; b; EOT`},
		"base64": {textChange(encode("#!/bin/sh\nrun a\n"), encode("#!/bin/sh\nrun b\n")), `v = base64 <<EOT; #!/bin/sh; - run a; + run b; EOT`},
		"long line": {textChange(long+"v1", long+"v2"),
			`! v = "…` + long[:40] + `v1" → "…` + long[:40] + `v2"; # (260 unchanged characters)`},
	})
}

func TestChangedWordsStandOut(t *testing.T) {
	var got []Segment
	for s := range Items(updatePlan(t, textChange("registry/app:1.4.2-arm", "registry/app:7.0.0-arm")), nil, Options{})[0].Lines[0].New.Segments() {
		got = append(got, s)
	}
	if want := []Segment{{`"registry/app:`, false}, {"7.0.0", true}, {`-arm"`, false}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSecrets(t *testing.T) {
	encoded := base64.StdEncoding.EncodeToString([]byte("#!/bin/sh\nlogin hunter2\n"))
	checkDiffs(t, testOptions(true), map[string]diffCase{
		"marked on one side": {attributeChange(`{"k":1}`, `{"j":2}`) + `,"after_sensitive":{"v":true},"replace_paths":[["v","k"]]`,
			`! v = (sensitive) # the value changes; it becomes sensitive; forces replacement`},
		"mark removed": {attributeChange(`1`, `1`) + `,"before_sensitive":{"v":true}`,
			`! v = (sensitive) # the value is unchanged; it is no longer sensitive, so it will be shown in clear`},
		"all marked":   {attributeChange(`1`, `2`) + `,"before_sensitive":true,"after_sensitive":true`, `! v = (sensitive) # the value changes`},
		"coarse marks": {`"before":{},"after":{"l":[1,2]},"after_sensitive":{"l":[true]}`, `+ l = (sensitive)`},
		"marked element": {attributeChange(`[1,2]`, `[3,2]`) + `,"after_sensitive":{"v":[true,false]}`,
			`v = [; ! (sensitive) # the value changes; it becomes sensitive; 2; ]`},
		"unmarked copy":       {`"before":{},"after":{"a":"s3cr3t-value","b":"x\ns3cr3t-value"},"after_sensitive":{"a":true}`, `+ a = (sensitive); + b = <<EOT; + x; + (sensitive) # this line holds a secret; + EOT`},
		"script with a copy":  {textChange("login hunter2\necho ok\n", "login hunter2\nrm -rf /\n"), `v = <<EOT; login ***; - echo ok; + rm -rf /; EOT`},
		"rotated in a script": {textChange("a\nlogin older\n", "a\nlogin hunter2\n"), `v = <<EOT; a; - (sensitive) # a secret may replace it; + login *** # the sensitive part may change too; EOT`},
		"JSON with a copy":    {textChange(`{"p":"older","n":1}`, `{"p":"hunter2","n":2}`), `v = JSON {; ! n = 1 → 2; ! p = (sensitive) # the value changes; }`},
		"line with a copy": {`"before":{"a":"s3cr3t-value","v":"s3cr3t-value@one"},"after":{"a":"s3cr3t-value","v":"s3cr3t-value@two"},"before_sensitive":{"a":true},"after_sensitive":{"a":true}`,
			`! v = "(sensitive)@one" → "(sensitive)@two" # the sensitive part may change too; # (1 unchanged attribute)`},
		"secret of several lines": {`"before":{},"after":{"a":"first-half\nsecond-half","b":"x\nfirst-half\nsecond-half\n"},"after_sensitive":{"a":true}`,
			`+ a = (sensitive); + b = <<EOT; + x; + (sensitive) # this line holds a secret; + (sensitive) # this line holds a secret; + EOT`},
		"secret JSON in JSON": {`"before":{},"after":{"a":"{\"k\":\"first-half\"}","b":"[{\"k\":\"first-half\"}]"},"after_sensitive":{"a":true}`, `+ a = (sensitive); + b = (sensitive)`},
		"secret beside a removal": {attributeChange(`["keep","deny"]`, `["s3cr3t-value","keep","allow"]`) + `,"after_sensitive":{"v":[true,false,false]}`,
			`v = [; + (sensitive); "keep"; - "deny"; + "allow"; ]`},
		"copy of an encoded secret": {`"before":{},"after":{"a":"dXNlcj14CnBhc3M9R29uZVNlY3JldAo=","b":"dXNlcj14CnBhc3M9R29uZVNlY3JldAo="},"after_sensitive":{"a":true}`,
			`+ a = (sensitive); + b = (sensitive)`},
		"switch in a sensitive file": {`"before":{"v":"x\nroot: false\n"},"after":{"a":"token: abcdef\nroot: true\n","v":"x\nroot: true\n"},"after_sensitive":{"a":true}`,
			`+ a = (sensitive); v = <<EOT; x; - root: false; + root: true; EOT`},
		"neighbour of a secret": {textChange("x\nolder\nold\n", "x\nhunter2\nnew\n"), `v = <<EOT; x; - (sensitive) # a secret may replace it; - old; + *** # the sensitive part may change too; + new; EOT`},
		"part of a name": {`"before":{},"after":{"a":"prod","m":{"product":1,"prod":2}},"after_sensitive":{"a":true}`,
			`+ a = (sensitive); + m = {; + (sensitive) = 2; + product = 1; + }`},
		"earlier version": {`"before":{"a":"older-token","o":{"a":"older-token"}},"after":{"a":"hunter2"},"after_unknown":{"o":true}`,
			`! a = (sensitive) # the value changes; ! o = (sensitive) → (known after apply)`},
		"server's secret": {`"before":{"a":"older"},"after":{"a":"hunter2","m":{"hunter2":1},"p":"[\"\\u0068unter2\"]"}`,
			`! a = (sensitive) # the value changes; + m = {; + *** = 1; + }; + p = JSON [; + (sensitive); + ]`},
		"encoded": {`"before":{},"after":{"v":"` + encoded + `"}`, `+ v = base64 <<EOT; + #!/bin/sh; + login ***; + EOT`},
	})
}

func TestMasksCopies(t *testing.T) {
	for change, want := range map[string]bool{textChange("a", "b"): false, textChange("a", "b") + `,"after_sensitive":{"v":true}`: false, textChange("a", "hunter2"): true} {
		if got := MasksCopies(Items(updatePlan(t, change), nil, testOptions(false))); got != want {
			t.Errorf("%s: got %v", change, got)
		}
	}
}

func TestFoldsNeedStateAccess(t *testing.T) {
	p := updatePlan(t, `"before":{"a":1,"z":{"k":"kept"}},"after":{"a":2,"z":{"k":"kept"}}`)
	for state, want := range map[bool]string{true: `! a = 1 → 2; z = {; k = "kept"; }`, false: `! a = 1 → 2; # (1 unchanged attribute)`} {
		if got := renderWith(Items(p, nil, Options{State: state, Folds: true})[0], TextOptions{Unfold: true}); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestSharedRowsLeaveOutTheObject(t *testing.T) {
	p := updatePlan(t, `"before":{"id":"i","port":1,"x":1,"tags":{"Name":"n"}},"after":{"id":"i","port":1,"x":1,"tags":{"Name":"n","Team":"t"}}`)
	for _, state := range []bool{true, false} {
		if got, want := renderWith(Items(p, nil, testOptions(state))[0], TextOptions{Shared: true}), `tags = {; + Team = "t"; }`; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestFindingsAndStateAccess(t *testing.T) {
	p := updatePlan(t, `"before":{"acl":"public","tags":{"a":1}},"after":{"acl":"public","tags":{"a":2}}`)
	verdicts := []api.Verdict{{Findings: []api.Finding{{Address: "a.b", Path: "acl", Rule: "R1"}, {Address: "a.b", Path: "tags.owner", Rule: "R2"},
		{Address: "a.b", Path: "acl2", Rule: "R3"}}}}
	for state, want := range map[bool]string{true: "acl R1, tags R2, 1 of 3 apart", false: "tags R2, 2 of 3 apart"} {
		it, got := Items(p, verdicts, testOptions(state))[0], ""
		for _, l := range it.Lines {
			for _, f := range l.Findings {
				got += l.Key + " " + f.Rule + ", "
			}
		}
		got += fmt.Sprintf("%d of %d apart", len(it.Findings), it.Flagged)
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestKinds(t *testing.T) {
	p := mustDecode(t, `"resource_changes":[
		{"address":"a.same","change":{"actions":["no-op"]}},
		{"address":"a.new","previous_address":"a.old","change":{"actions":["no-op"]}},
		{"address":"a.in","change":{"actions":["update"],"importing":{"id":"i-1"}}},
		{"address":"a.out","deposed":"01","change":{"actions":["delete"]}}],
		"action_invocations":[{"address":"action.a.b","type":"a"}],
		"resource_drift":[{"address":"a.gone","change":{"actions":["delete"],"before":{}}}],
		"output_changes":{"o":{"actions":["create"],"after":1,"after_sensitive":true},
			"p":{"actions":["update"],"before":1,"before_sensitive":true,"after_unknown":true}}`)
	var got string
	for _, it := range Items(p, nil, testOptions(true)) {
		got += fmt.Sprintf("\n%s %s %s%s", it.Kinds, it.Address, it.Notes, renderItem(it))
	}
	if want := `
[destroy] a.out (deposed object 01) [it is left over from a replacement that failed partway]
[update import] a.in [imported from "i-1"]
[move] a.new [moved from a.old]
[action] action.a.b [requested with -invoke]
[drift] a.gone [deleted outside the configuration]
[output] output.o []+ value = (sensitive)
[output] output.p []! value = (sensitive) → (known after apply) # it is no longer sensitive, so it will be shown in clear`; got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
}

// The tools mark both sides of an output if either is sensitive.
func TestOutputSensitivity(t *testing.T) {
	const marks = `"actions":["update"],"before_sensitive":true,"after_sensitive":true,"before":"old",`
	p := mustDecode(t, `"output_changes":{"a":{`+marks+`"after":"new"},"b":{`+marks+`"after":"old"},"c":{`+marks+`"after":"new"}},
		"configuration":{"root_module":{"outputs":{"a":{},"b":{"sensitive":true},"c":{"sensitive":true}}}}`)
	for i, want := range []string{"changes; it is no longer sensitive, so it will be shown in clear", "is unchanged; it becomes sensitive", "changes"} {
		if got := renderItem(Items(p, nil, Options{})[i]); got != "! value = (sensitive) # the value "+want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestLongDiffCountsOmittedLines(t *testing.T) {
	p := updatePlan(t, `"before":{},"after":{"l":[`+strings.Repeat("1,", linesMax)+`1]}`)
	if it := Items(p, nil, Options{})[0]; len(it.Lines) != linesMax || it.Omitted != 3 {
		t.Errorf("%d lines, %d omitted", len(it.Lines), it.Omitted)
	}
	if it := Items(p, nil, Options{Unlimited: true})[0]; len(it.Lines) != linesMax+3 || it.Omitted != 0 {
		t.Errorf("unlimited: %d lines, %d omitted", len(it.Lines), it.Omitted)
	}
}

// The library's search stops after 100 edits, which must not turn kept lines into changes.
func TestManyScatteredEdits(t *testing.T) {
	var before, after []string
	for i := range 3000 {
		before, after = append(before, fmt.Sprint("line ", i), "}"), append(after, fmt.Sprint("line ", i), "}")
		if i%10 == 0 {
			after = append(after, fmt.Sprint("new ", i), "}")
		}
	}
	for _, l := range Items(updatePlan(t, textChange(strings.Join(before, "\n"), strings.Join(after, "\n"))), nil, Options{Unlimited: true})[0].Lines {
		if l.Op == OpRemove {
			t.Fatalf("%s is shown as removed", l.New.Text)
		}
	}
}

func TestSince(t *testing.T) {
	approved := updatePlan(t, `"before":{"k":1},"after":{"a":1,"k":1,"l":[2],"s":"x"},"after_sensitive":{"s":true},"after_unknown":{"u":true}`)
	current := updatePlan(t, `"before":{"k":2},"after":{"a":2,"k":2,"l":[1,2],"s":"y","u":3},"after_sensitive":{"s":true}`)
	const planned = `! a = 1 → 2; l = [; + 1; 2; ]; ! s = (sensitive) # the value changes; ! u = (known after apply) → 3; ! k (in the state) = `
	for state, want := range map[bool]string{true: planned + "1 → 2", false: planned + "differs"} {
		if got := renderItem(Since(approved, current, testOptions(state))[0]); got != want {
			t.Errorf("got %s\nwant %s", got, want)
		}
	}
	if got := Since(current, current, testOptions(true)); got != nil {
		t.Errorf("equal plans differ: %v", got)
	}
}

func BenchmarkChangedList(b *testing.B) {
	var before, after []string
	for i := range 5000 {
		before, after = append(before, ruleJSON(i, `""`, "a")), append(after, ruleJSON(4999-i, "null", "a", "b"))
	}
	p, err := plan.Decode([]byte(`{"resource_changes":[{"address":"a.b","change":{"actions":["update"],` + attributeChange(listJSON(before...), listJSON(after...)) + `}}]}`))
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		Items(p, nil, Options{State: true, Folds: true})
	}
}
