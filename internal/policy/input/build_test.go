package input_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/policy/input"
)

func mustParse(t *testing.T, text []byte) any {
	t.Helper()
	v, err := planjson.Parse(string(text))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// TestRedaction covers secrets that the plan's sensitivity maps omit, and maps of the wrong shape. The
// secret is marked in another resource (docs/reference/policy-input.md#sensitive-values).
func TestRedaction(t *testing.T) {
	t.Parallel()
	elsewhere := createChange("elsewhere", `,"after":{"p":["hunter-two",987654]},"after_sensitive":{"p":true}`)
	tests := []struct{ name, value, marks, want, wantMarks string }{
		{"nothing secret", `{"a":1,"b":[null]}`, `{"b":[false]}`, `{"a":1,"b":[null]}`, `{"b":[false]}`},
		{"no map", `{"a":1}`, `null`, `{"a":1}`, `false`},
		{"false for all", `{"a":{"b":1}}`, `false`, `{"a":{"b":1}}`, `false`},
		{"true for all", `{"a":{"b":1}}`, `true`, `null`, `true`},
		{"null, and true for all", `null`, `true`, `null`, `true`},
		{"null, and a map", `null`, `{"a":true,"b":null}`, `null`, `{"a":true,"b":false}`},
		{"a copy", `{"a":"hunter-two"}`, `{}`, `{"a":null}`, `{"a":true}`},
		{"a copy without a map", `{"a":"hunter-two","b":1}`, `false`, `{"a":null,"b":1}`, `{"a":true}`},
		{"part of a string", `{"a":"pg://u:hunter-two@h"}`, `{}`, `{"a":null}`, `{"a":true}`},
		{"a number", `{"a":987654,"b":987655}`, `{}`, `{"a":null,"b":987655}`, `{"a":true}`},
		{"below", `{"a":{"b":["x","hunter-two"],"c":2}}`, `{}`, `{"a":{"b":["x",null],"c":2}}`, `{"a":{"b":[false,true]}}`},
		{"in a JSON string", `{"a":"{\"p\":\"hunter-two\"}"}`, `{}`, `{"a":null}`, `{"a":true}`},
		{"a key", `{"a":{"hunter-two":1},"b":1}`, `{"a":{"hunter-two":false}}`, `{"a":null,"b":1}`, `{"a":true}`},
		{"a key of a map of marks", `{"a":{},"b":null}`, `{"a":{"hunter-two":true},"b":{"hunter-two":false},"c":{"hunter-two":true}}`, `{"a":null,"b":null}`, `{"a":true,"b":true,"c":true}`},
		{"the name of an attribute", `{"hunter-two":"x"}`, `{}`, `{"hunter-two":"x"}`, `{}`},
		{"a list with another length", `{"a":["x1","y1"],"b":["z1"]}`, `{"a":[true],"b":[]}`, `{"a":null,"b":["z1"]}`, `{"a":true,"b":[]}`},
		{"an object for a list", `{"a":["x1"]}`, `{"a":{"b":true}}`, `{"a":null}`, `{"a":true}`},
		{"object marks on a string", `{"a":"x1"}`, `{"a":{"b":true}}`, `{"a":null}`, `{"a":true}`},
		{"false and empty object marks", `{"a":["x1"],"b":"x1"}`, `{"a":{"c":false},"b":{}}`, `{"a":["x1"],"b":"x1"}`, `{"a":{"c":false},"b":{}}`},
		{"empty collections", `{"a":[],"b":{},"c":[],"d":{},"e":[]}`, `{"a":true,"b":true,"c":{"x":true},"d":[true],"e":false}`, `{"a":null,"b":null,"c":null,"d":null,"e":[]}`, `{"a":true,"b":true,"c":true,"d":true,"e":false}`},
		{"a list for the whole", `{"a":"x1"}`, `[true]`, `null`, `true`},
	}
	for _, tt := range tests {
		delta := `,"before":` + tt.value + `,"before_sensitive":` + tt.marks + `,"after":` + tt.value + `,"after_sensitive":` + tt.marks
		got := mustBuild(t, planText(elsewhere, createChange("a", delta))).Document.ResourceChanges[1].Change
		want := api.InputDelta{
			Actions: []string{"create"}, AfterUnknown: false,
			Before: mustParse(t, []byte(tt.want)), BeforeSensitive: mustParse(t, []byte(tt.wantMarks)), After: mustParse(t, []byte(tt.want)), AfterSensitive: mustParse(t, []byte(tt.wantMarks)),
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: -want +got:\n%s", tt.name, diff)
		}
	}
}

// TestUnknown checks that the map of unknown values is kept, except for keys that would reveal a
// secret.
func TestUnknown(t *testing.T) {
	t.Parallel()
	in := mustBuild(t, planText(createChange("a", `,"after":{"p":"hunter-two"},"after_sensitive":{"p":true},"after_unknown":{"id":true,"m":{"hunter-two":true},"l":[false,{"a":null}]}`)))
	want := map[string]any{"id": true, "m": true, "l": []any{false, map[string]any{"a": false}}}
	if diff := cmp.Diff(any(want), in.Document.ResourceChanges[0].Change.AfterUnknown); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// TestFields checks the exact fields of each contract (docs/reference/policy-input.md#fields).
func TestFields(t *testing.T) {
	t.Parallel()
	p := decode(t, planText(createChange("a", ""),
		`{"address":"test_thing.b","previous_address":"test_thing.old","deposed":"deadbeef","mode":"managed","type":"test_thing","name":"b","index":"k","provider_name":"example.com/acme/test",
		"action_reason":"delete_because_no_resource_config","change":{"actions":["delete"],"before":{},"after":null,"importing":{"id":"x"},"replace_paths":[["a"]]}}`))
	tests := []struct {
		contract          input.Contract
		top, first, other string
		delta             string
	}{
		{input.Assize(), "plan resource_changes run source stack version",
			"address change mode name provider_name type",
			"action_reason address change deposed importing mode name previous_address provider_name type",
			"actions after after_sensitive after_unknown before before_sensitive"},
		{input.Stackship(), "resource_changes run source version workspace",
			"address change provider_name", "address change provider_name", "actions after after_sensitive before before_sensitive"},
	}
	for _, tt := range tests {
		in, err := input.Build(tt.contract, p, trackedProvenance(), input.Bounds{})
		if err != nil {
			t.Fatal(err)
		}
		for _, at := range []struct {
			want string
			path []any
		}{{tt.top, nil}, {tt.first, []any{"resource_changes", 0}}, {tt.other, []any{"resource_changes", 1}}, {tt.delta, []any{"resource_changes", 1, "change"}}} {
			got := memberNames(t, in.Text, at.path...)
			slices.Sort(got)
			if diff := cmp.Diff(at.want, strings.Join(got, " ")); diff != "" {
				t.Errorf("%s %v: -want +got:\n%s", tt.contract.Name, at.path, diff)
			}
		}
	}
}

// TestPlanFacts checks that the input says whether a plan is complete. The other contract cannot, so
// it rejects deferred changes.
func TestPlanFacts(t *testing.T) {
	t.Parallel()
	p := decode(t, strings.Replace(planText(), "{", `{"complete":false,"deferred_changes":[{"reason":"instance_count_unknown","resource_change":`+createChange("later", "")+`}],`, 1))
	p.Flags = plan.Flags{Destroy: true, RefreshOnly: true, Targets: []string{"test_thing.a"}, Replace: []string{"test_thing.b"}}
	in, err := input.Build(input.Assize(), p, trackedProvenance(), input.Bounds{})
	if err != nil {
		t.Fatal(err)
	}
	no := false
	want := &api.InputPlan{Complete: &no, Deferred: 1, Destroy: true, RefreshOnly: true, Targets: []string{"test_thing.a"}, Replace: []string{"test_thing.b"}}
	if diff := cmp.Diff(want, in.Document.Plan); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	_, err = input.Build(input.Stackship(), p, trackedProvenance(), input.Bounds{})
	wantProblem(t, err, api.Invalid, "defers 1 changes")
	p.Flags.Targets = []string{"\xff"}
	_, err = input.Build(input.Assize(), p, trackedProvenance(), input.Bounds{})
	wantProblem(t, err, api.Invalid, "plan has an address with invalid UTF-8")
}

// TestMalformedPlans checks that plans which the contract cannot express are rejected.
func TestMalformedPlans(t *testing.T) {
	t.Parallel()
	tests := []struct{ name, change, want string }{
		{"no provider", strings.Replace(createChange("a", ""), `"provider_name":"example.com/acme/test",`, "", 1), "(test_thing.a) has no provider_name"},
		{"no type", `{"address":"x","provider_name":"p","change":{"actions":["create"]}}`, "(x) has no type or no name"},
		{"a string in a map", createChange("a", `,"after":{},"after_sensitive":{"a":"true"}`), "after_sensitive must be a map of booleans"},
		{"a list of marks and no value to it", createChange("a", `,"after":{"a":["x"]},"after_unknown":{"a":[0]}`), "after_unknown must be a map of booleans"},
		{"a number for a map", createChange("a", `,"after":{},"after_unknown":1`), "after_unknown must be a map of booleans"},
	}
	for _, tt := range tests {
		_, err := input.Build(input.Assize(), decode(t, planText(tt.change)), trackedProvenance(), input.Bounds{})
		wantProblem(t, err, api.Invalid, tt.want)
	}
}

// TestCanonicalText checks RFC 8785 with exact numbers. Keys are in UTF-16 order, where an emoji comes
// before U+FB33.
func TestCanonicalText(t *testing.T) {
	t.Parallel()
	values := map[string]string{
		"9007199254740993": "9007199254740993", "9007199254740992": "9007199254740992", "1.0": "1", "-0": "0", "1e21": "1e+21", "1e20": "100000000000000000000",
		"0.0000001": "1e-7", "0.1": "0.1", "0.1000000000000000055511151231257827": "0.1000000000000000055511151231257827", "1e400": "1e400", "1e-400": "0." + strings.Repeat("0", 399) + "1",
		"123456789012345678901234567890": "123456789012345678901234567890", `"\u2028<>&\u007f\/\b\u001f"`: "\"\u2028<>&\u007f/\\b\\u001f\"",
	}
	for value, want := range values {
		in := mustBuild(t, planText(createChange("a", `,"after":{"é":1,"z":`+value+`,"\ufb33":3,"😀":2}`)))
		if text := string(in.Text); !strings.Contains(text, `"after":{"z":`+want+`,"é":1,"😀":2,"`+"\ufb33"+`":3}`) {
			t.Errorf("%s: want %s in %s", value, want, text)
		}
	}
	in := mustBuild(t, planText(createChange("a", `,"after":{"n":9007199254740993}`)))
	if got := in.Document.ResourceChanges[0].Change.After.(map[string]any)["n"]; got != json.Number("9007199254740993") {
		t.Errorf("got %v", got)
	}
}

func TestContractNamed(t *testing.T) {
	t.Parallel()
	for _, c := range input.Contracts() {
		if got, err := input.ContractNamed(c.Name); err != nil || got != c {
			t.Errorf("got %v, %v", got, err)
		}
		if c.Package() != c.Name+".v1" || c.Rule() != "decision" {
			t.Errorf("%s has its entry point in package %s, rule %s", c.Name, c.Package(), c.Rule())
		}
	}
	_, err := input.ContractNamed("sentinel")
	wantProblem(t, err, api.Invalid, `unknown contract "sentinel"`)
}

// TestValidate checks that an invalid provenance is detected without a plan.
func TestValidate(t *testing.T) {
	t.Parallel()
	p := decode(t, planText())
	tests := map[string]func(*input.Provenance){
		"nothing":           func(*input.Provenance) {},
		"no kind":           func(from *input.Provenance) { from.Kind = "" },
		"no commit":         func(from *input.Provenance) { from.Source.CommitSHA = nil },
		"an upload":         func(from *input.Provenance) { from.Source.RepositoryID = "cfg_1" },
		"a directory above": func(from *input.Provenance) { from.Source.WorkingDirectory = ".." },
		"no subject":        func(from *input.Provenance) { from.Subject.ID = "" },
		"no metadata":       func(from *input.Provenance) { from.Subject.Metadata = nil },
		"an empty key":      func(from *input.Provenance) { from.Subject.Metadata = map[string]string{"": "x"} },
		"a short secret":    func(from *input.Provenance) { from.Secrets = input.Canaries{{Name: "X", Value: "x"}} },
	}
	for name, change := range tests {
		from := trackedProvenance()
		change(&from)
		_, want := input.Build(input.Assize(), p, from, input.Bounds{})
		if got := from.Validate(); (got == nil) != (want == nil) || got != nil && got.Error() != want.Error() {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}
