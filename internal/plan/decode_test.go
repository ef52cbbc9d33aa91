package plan_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/testkit"
)

// realPlans reads every plan in the test data, keyed by name without the extension.
func realPlans(t testing.TB) map[string][]byte {
	t.Helper()
	files, err := filepath.Glob("../../testdata/plans/*.json")
	if err != nil || len(files) < 20 {
		t.Fatalf("%d plans, %v", len(files), err)
	}
	out := map[string][]byte{}
	for _, f := range files {
		raw, err := os.ReadFile(f)
		if err != nil {
			t.Fatal(err)
		}
		out[strings.TrimSuffix(filepath.Base(f), ".json")] = raw
	}
	return out
}

func mustDecode(t interface {
	Helper()
	Fatalf(string, ...any)
}, text string) *plan.Plan {
	t.Helper()
	p, err := plan.Decode([]byte(text))
	if err != nil {
		t.Fatalf("%v (hint: %s)", err, problem.Hint(err))
	}
	return p
}

// oneChangePlan returns a plan of one change, with more members for the change object.
func oneChangePlan(change string) string {
	return fmt.Sprintf(`{"format_version":"1.2","resource_changes":[{"address":"a.b","mode":"managed","type":"a","name":"b",
		"change":{"actions":["update"],%s}}]}`, change)
}

// TestRealPlans pins the summary or the error of each real plan.
func TestRealPlans(t *testing.T) {
	t.Parallel()
	var got bytes.Buffer
	plans := realPlans(t)
	for _, name := range slices.Sorted(maps.Keys(plans)) {
		raw := plans[name]
		before := bytes.Clone(raw)
		p, err := plan.Decode(raw)
		if !bytes.Equal(raw, before) {
			t.Errorf("%s: decoding changed the text", name)
		}
		fmt.Fprintf(&got, "%s\n", name)
		if err != nil {
			fmt.Fprintf(&got, "  error: %v\n  hint: %s\n", err, problem.Hint(err))
			continue
		}
		d := p.Document(plan.Labels{})
		fmt.Fprintf(&got, "  %s by %s at %s\n  %+v\n  %+v\n", p.FormatVersion, p.ToolVersion, p.Created, p.Summary(), d.Stats)
		fmt.Fprintf(&got, "  checks %+v\n  modules %+v\n  providers %v\n  hints %q\n", p.Checks, p.Modules, d.Providers, d.Hints)
		for _, c := range p.Changes {
			if c.Action != plan.NoOp && c.Action != plan.Create && c.Module == "" {
				fmt.Fprintf(&got, "  %s %s %s %s %s %q %v\n", c.Label(), c.Address, c.Deposed, c.PreviousAddress, c.Reason, c.ReplacePaths, c.Importing)
			}
		}
	}
	testkit.CheckGolden(t, "testdata/plans.golden", got.Bytes())
}

func TestRefusals(t *testing.T) {
	t.Parallel()
	tests := []struct{ name, text, want, hint string }{
		{"nothing", "", "the plan is empty", "tofu show -json plan.out"},
		{"white space", " \r\n\t", "only white space", "tofu show -json"},
		{"plan file", "PK\x03\x04\x14\x00", "saved plan file", "--show FILE"},
		{"HCL", "# web\nresource \"aws_instance\" \"web\" {\n  ami = \"x\"\n}\n", "this is HCL", "tofu show -json"},
		{"HCL block on one line", `terraform {}`, "this is HCL", "tofu show -json"},
		{"tfvars", "owner = \"x\"\n", "this is HCL", "tofu show -json"},
		{"YAML", "resource_changes:\n  - address: a.b\n", "this is YAML", "tofu show -json"},
		{"YAML document", "---\na: b\n", "this is YAML", "tofu show -json"},
		{"text of a plan", "\nOpenTofu used the selected providers to generate ...\n", "not JSON", "tofu show -json"},
		{"list", `[{"address":"a.b"}]`, "not an object", "tofu show -json"},
		{"string", `"plan"`, "not an object", "tofu show -json"},
		{"null", `null`, "not an object", "tofu show -json"},
		{"empty object", `{}`, "invalid plan", "tofu show -json"},
		{"some object", `{"deny":[]}`, "invalid plan", "tofu show -json"},
		{"show without a state", `{"format_version":"1.0"}`, "invalid plan", "tofu show -json"},
		{"state", `{"format_version":"1.0","terraform_version":"1.12.6","values":{"root_module":{}}}`, "this is state from", "tofu show -json plan.out"},
		{"state with more", `{"format_version":"1.0","values":{},"prior_state":{},"configuration":{}}`, "this is state from", "tofu plan -out"},
		{"encrypted plan", `{"meta":{"key_provider.pbkdf2.k":"e30="},"encrypted_data":"AAAA","encryption_version":"v0"}`, "is encrypted", "tofu show -json"},
		{"state file", `{"version":4,"terraform_version":"1.12.6","serial":1,"lineage":"x","outputs":{},"resources":[]}`, "state file", "tofu show -json"},
		{"log", `{"@level":"info","@message":"OpenTofu 1.12.6","type":"version"}` + "\n" + `{"@level":"info"}`, "the log", "tofu show -json"},
		{"errored", `{"format_version":"1.2","resource_changes":[],"errored":true}`, "errored", "fix the reported errors"},
		{"errored first", `{"errored":true,"format_version":"1.2","resource_changes":[]}`, "errored", "fix"},
		{"format 2", `{"format_version":"2.0","resource_changes":{"new":"shape"}}`, `format version "2.0"`, "newer assize"},
		{"no format at all", `{"format_version":"x","resource_changes":[]}`, `format version "x"`, "newer assize"},
		{"truncated", `{"format_version":"1.2","resource_changes":[{"addr`, "is truncated at offset 50", "disk may be full"},
		{"truncated in planned values", `{"planned_values":{"root_module":{"resources":[{"values":{"a":"b"`, "is truncated", "tofu show"},
		{"duplicate at the top", `{"resource_changes":[],"errored":true,"errored":false}`, `duplicate key "/errored"`, "may have been edited"},
		{"duplicate actions", `{"resource_changes":[{"address":"a.b","change":{"actions":["delete"],"actions":["no-op"]}}]}`, `duplicate key "/resource_changes/0/change/actions"`, ""},
		{"duplicate in a value", oneChangePlan(`"after":{"labels":{"x":1,"x":2}}`), `duplicate key "/resource_changes/0/change/after/labels/x"`, ""},
		{"duplicate escaped", oneChangePlan(`"after":{"x":1,"\u0078":2}`), `duplicate key "/resource_changes/0/change/after/x"`, ""},
		{"duplicate key in a skipped field", `{"resource_changes":[],"relevant_attributes":[{"a":1,"a":2}]}`, `duplicate key "/relevant_attributes/0/a"`, ""},
		{"duplicate in state", `{"planned_values":{"root_module":{"resources":[{"values":{"a":1,"a":2}}]}}}`, `duplicate key "/planned_values/root_module/resources/0/values/a"`, ""},
		{"duplicate in configuration", `{"resource_changes":[],"configuration":{"root_module":{"resources":[{"a":1,"a":2}]}}}`, `duplicate key "/configuration/root_module/resources/0/a"`, ""},
		{"duplicate in a module", `{"resource_changes":[],"configuration":{"root_module":{"module_calls":{"m":{},"m":{}}}}}`, `duplicate key "/configuration/root_module/module_calls/m"`, ""},
		{"UTF-8", "{\"resource_changes\":[],\"x\":\"\xff\"}", "not valid UTF-8 at offset 28", ""},
		{"UTF-8 in a value", oneChangePlan("\"after\":\"\xc3\x28\""), "not valid UTF-8", ""},
		{"surrogate", oneChangePlan(`"after":"\ud800"`), "not valid JSON at offset", ""},
		{"syntax", `{"resource_changes":[],}`, "not valid JSON at offset", ""},
		{"comment", `{"resource_changes":[] /* none */}`, "not valid JSON at offset", ""},
		{"trailing", `{"resource_changes":[]} {"resource_changes":[]}`, "text after the plan at offset 24", "one JSON object"},
		{"trailing text", `{"resource_changes":[]}` + "\nDone.", "text after the plan", "one JSON object"},
		{"changes of the wrong type", `{"resource_changes":{}}`, `malformed at "/resource_changes"`, ""},
		{"change of the wrong type", `{"resource_changes":["a.b"]}`, `malformed at "/resource_changes/0"`, ""},
		{"null change", `{"resource_changes":[null]}`, `without an address`, ""},
		{"errored is not a boolean", `{"resource_changes":[],"errored":"true"}`, `malformed at "/errored"`, ""},
		{"address is not a string", `{"resource_changes":[{"address":7}]}`, `malformed at "/resource_changes/0/address"`, ""},
		{"too deep", oneChangePlan(`"after":` + strings.Repeat("[", 10_001) + strings.Repeat("]", 10_001)), "nested too deeply at offset", "may have been edited"},
		{"mode of a query", `{"resource_changes":[{"address":"a.b","mode":"list","change":{"actions":["read"]}}]}`, `a.b has invalid mode "list"`, ""},
		{"mode in capitals", `{"resource_changes":[{"address":"a.b","deposed":"00","mode":"Managed","change":{"actions":["delete"]}}]}`, `a.b (deposed 00) has invalid mode "Managed"`, ""},
		{"no address", `{"resource_changes":[{"type":"a","change":{"actions":["create"]}}]}`, "without an address", ""},
		{"two changes", `{"resource_changes":[{"address":"a.b","change":{"actions":["delete"]}},{"address":"a.b","change":{"actions":["no-op"]}}]}`, "two changes for a.b", ""},
		{"two deposed", `{"resource_changes":[{"address":"a.b","deposed":"00","change":{"actions":["delete"]}},{"address":"a.b","deposed":"00","change":{"actions":["delete"]}}]}`, "two changes for a.b (deposed 00)", ""},
		{"a list for an object", oneChangePlan(`"after":[{"size":1000}]`), "a.b has an invalid after value: must be an object or null", "may have been edited"},
		{"string instead of object", oneChangePlan(`"before":"{}","after":{}`), "invalid before value", ""},
		{"string instead of object in drift", `{"resource_changes":[],"resource_drift":[{"address":"a.b","change":{"actions":["update"],"after":"x"}}]}`, "invalid after value", ""},
		{"deferred nothing", `{"deferred_changes":[{"reason":"unknown"}]}`, "without an address", ""},
		{"huge number", oneChangePlan(`"after":1e999999999`), `a number beyond 1e99999 at "/resource_changes/0/change/after"`, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			_, err := plan.Decode([]byte(tt.text))
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Fatalf("got %v, want %q", err, tt.want)
			}
			if hint := problem.Hint(err); hint == "" || !strings.Contains(hint, tt.hint) {
				t.Errorf("hint %q, want %q", hint, tt.hint)
			}
			if code := problem.Code(err); code != api.Invalid {
				t.Errorf("code %s", code)
			}
		})
	}
}

func TestActions(t *testing.T) {
	t.Parallel()
	tests := []struct {
		actions, mode string
		want          plan.Action
		label         string
	}{
		{`["no-op"]`, "managed", plan.NoOp, "no-op"},
		{`["create"]`, "managed", plan.Create, "create"},
		{`["read"]`, "data", plan.Read, "read"},
		{`["update"]`, "managed", plan.Update, "update"},
		{`["delete"]`, "managed", plan.Delete, "delete"},
		{`["delete","create"]`, "managed", plan.Replace, "replace"},
		{`["create","delete"]`, "managed", plan.Replace, "replace (create before destroy)"},
		{`["forget"]`, "managed", plan.Forget, "forget"},
		{`["create","forget"]`, "managed", plan.CreateForget, "create,forget"},
		{`["forget","create"]`, "managed", plan.ForgetCreate, "forget,create"},
		{`["no-op"]`, "ephemeral", plan.NoOp, "no-op"},
		{`["open"]`, "ephemeral", plan.Read, "read"},
		{`["open"]`, "managed", "", ""},
		{`[]`, "managed", "", ""},
		{`null`, "managed", "", ""},
		{`["delete","no-op"]`, "managed", "", ""},
		{`["destroy"]`, "managed", "", ""},
		{`["Create"]`, "managed", "", ""},
		{`["create","create"]`, "managed", "", ""},
		{`["create,forget"]`, "managed", "", ""},
	}
	for _, tt := range tests {
		text := fmt.Sprintf(`{"resource_changes":[{"address":"x.y[\"k\"]","mode":%q,"change":{"actions":%s}}]}`, tt.mode, tt.actions)
		p, err := plan.Decode([]byte(text))
		if tt.want == "" {
			if err == nil || !strings.Contains(err.Error(), `x.y["k"]`) {
				t.Errorf("%s: got %v, want an error that names the address", tt.actions, err)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", tt.actions, err)
			continue
		}
		if c := p.Changes[0]; c.Action != tt.want || c.Label() != tt.label {
			t.Errorf("%s: got %s, %q", tt.actions, c.Action, c.Label())
		}
	}
}

// TestOtherToolVersions decodes plans of versions that write different keys.
func TestOtherToolVersions(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, text string
		want       []plan.Change
	}{
		{"empty", `{"format_version":"0.1","terraform_version":"0.13.7","planned_values":{"root_module":{}}}`, nil},
		{"null", `{"format_version":"1.2","resource_changes":null}`, nil},
		{"no format", `{"resource_changes":[]}`, nil},
		{"minor to come", `{"format_version":"1.99","resource_changes":[]}`, nil},
		{"0.13", `{"format_version":"0.1","terraform_version":"0.13.7","resource_changes":[{"address":"data.a.b","change":{"actions":["read"],"after_unknown":{"id":true}}}]}`,
			[]plan.Change{{Address: "data.a.b", Mode: "data", Type: "a", Name: "b", Action: plan.Read}}},
		{"no module address", `{"format_version":"0.1","resource_changes":[{"address":"module.m[\"x.y]\\\"[\"].module.n[0].data.a.b[\"c.d\"]","change":{"actions":["read"]}}]}`,
			[]plan.Change{{Address: `module.m["x.y]\"["].module.n[0].data.a.b["c.d"]`, Module: `module.m["x.y]\"["].module.n[0]`, Mode: "data", Type: "a", Name: "b", Action: plan.Read}}},
		{"only the mode is missing", `{"resource_changes":[{"address":"module.data.a.b","module_address":"module.data","type":"a","name":"b","change":{"actions":["create"]}}]}`,
			[]plan.Change{{Address: "module.data.a.b", Module: "module.data", Mode: "managed", Type: "a", Name: "b", Action: plan.Create}}},
		{"1.14", `{"format_version":"1.2","action_invocations":[{"address":"action.x.y","type":"x"}],"deferred_action_invocations":[],"resource_changes":[{"address":"a.b","mode":"managed","type":"a","name":"b",
			"index_unknown":true,"change":{"actions":["create"],"before_identity":null,"after_identity":{"id":"1"},"generated_config":"x"}}]}`,
			[]plan.Change{{Address: "a.b", Mode: "managed", Type: "a", Name: "b", Action: plan.Create}}},
	}
	for _, tt := range tests {
		p := mustDecode(t, tt.text)
		ignored := cmpopts.IgnoreFields(plan.Change{}, "Actions", "AfterUnknown")
		if diff := cmp.Diff(tt.want, p.Changes, ignored, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.name, diff)
		}
	}
}

// TestLifecycle checks the fields of a change other than its values.
func TestLifecycle(t *testing.T) {
	t.Parallel()
	p := mustDecode(t, `{"format_version":"1.2","terraform_version":"1.14.0","timestamp":"2026-01-02T03:04:05Z","complete":false,
		"resource_changes":[
			{"address":"a.b[\"x\"]","previous_address":"a.old","mode":"managed","type":"a","name":"b","index":"x","provider_name":"registry.opentofu.org/x/a",
			 "action_reason":"replace_because_cannot_update","change":{"actions":["delete","create"],"before":{"n":1.0},"after":{"n":1e0},
			 "replace_paths":[["disk",0,"size"],["tags","a.b"]],"importing":{"identity":{"account":"1"}}}},
			{"address":"a.b[\"x\"]","previous_address":"a.old","deposed":"0badcafe","mode":"managed","type":"a","name":"b","index":"x","change":{"actions":["delete"],"before":{},"after":null}}],
		"deferred_changes":[{"reason":"instance_count_unknown","resource_change":{"address":"a.later[\"*\"]","mode":"managed","type":"a","name":"later","change":{"actions":["create"],"after_unknown":true}}}],
		"resource_drift":[{"address":"a.c","change":{"actions":["update"]}}],
		"variables":{"n":{"value":2.50},"e":{}},
		"output_changes":{"z":{"actions":["create"],"after":1},"a":{"actions":["delete"],"before":1,"after":null}},
		"checks":[{"address":{"kind":"check","to_display":"check.health"},"status":"fail","instances":[{"problems":[{"message":"down"},{"message":"slow"}]},{"status":"pass"}]}],
		"configuration":{"root_module":{"module_calls":{"net":{"source":"./net","version_constraint":"~> 1.0","module":{"module_calls":{"subnets":{"source":"terraform-aws-modules/subnets"}}}},"app":{"source":"./app"}}}}}`)
	incomplete := false
	want := &plan.Plan{
		FormatVersion: "1.2", ToolVersion: "1.14.0", Created: "2026-01-02T03:04:05Z", Complete: &incomplete,
		Variables: map[string]any{"n": json.Number("2.5"), "e": nil},
		Changes: []plan.Change{{
			Address: `a.b["x"]`, PreviousAddress: "a.old", Mode: "managed", Type: "a", Name: "b", Index: "x", Provider: "registry.opentofu.org/x/a",
			Action: plan.Replace, Actions: []string{"delete", "create"}, Reason: "replace_because_cannot_update",
			ReplacePaths: []string{"disk[0].size", `tags["a.b"]`}, Importing: map[string]any{"identity": map[string]any{"account": "1"}},
			Before: map[string]any{"n": json.Number("1")}, After: map[string]any{"n": json.Number("1")},
		}, {
			Address: `a.b["x"]`, PreviousAddress: "a.old", Deposed: "0badcafe", Mode: "managed", Type: "a", Name: "b", Index: "x",
			Action: plan.Delete, Actions: []string{"delete"}, Before: map[string]any{},
		}},
		Deferred: []plan.Change{{Address: `a.later["*"]`, Mode: "managed", Type: "a", Name: "later", Action: plan.Create, Actions: []string{"create"},
			Reason: "instance_count_unknown", AfterUnknown: true}},
		Drifted: []plan.Change{{Address: "a.c", Mode: "managed", Type: "a", Name: "c", Action: plan.Update, Actions: []string{"update"}}},
		Outputs: []plan.Output{{Name: "a", Action: plan.Delete, Before: json.Number("1")}, {Name: "z", Action: plan.Create, After: json.Number("1")}},
		Checks:  []plan.Check{{Address: "check.health", Status: "fail", Problems: []string{"down", "slow"}}},
		Modules: []plan.ModuleCall{
			{Address: "module.app", Source: "./app"},
			{Address: "module.net", Source: "./net", Version: "~> 1.0"},
			{Address: "module.net.module.subnets", Source: "terraform-aws-modules/subnets"},
		},
	}
	if diff := cmp.Diff(want, p, cmpopts.IgnoreUnexported(plan.Plan{}), cmpopts.IgnoreFields(plan.Plan{}, "Raw", "Digest")); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	if want := (api.Summary{Replace: 1, Destroy: 2, Import: 1, Move: 1, BlastRadius: 2}); p.Summary() != want {
		t.Errorf("got %+v, want %+v", p.Summary(), want)
	}
}

// TestDigest checks that the digest covers the bytes as they were read.
func TestDigest(t *testing.T) {
	t.Parallel()
	const text = ` {"resource_changes": []} ` + "\n"
	if got := mustDecode(t, text).Digest; got != "sha256:d991eec06befcefcfa655d41f1467511946046bcfa9587afdc50ea463604a061" {
		t.Errorf("got %s", got)
	}
}
