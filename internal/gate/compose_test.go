package gate_test

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy/composition"
)

func verdictWithFindings() api.Verdict {
	v := newVerdict(api.Failed, api.SoftMandatory)
	v.Findings = []api.Finding{{
		Policy: v.Path, Engine: v.Engine, Rule: "small", Level: api.Deny, Address: "a.b", Action: "create", Message: "no",
		Positions: []string{"p.cue:1:1"}, Details: map[string]any{"limit": json.Number("9007199254740993"), "a": "b"},
	}}
	return v
}

func resultDigest(t testing.TB, v api.Verdict) string {
	t.Helper()
	d, err := composition.ResultDigest(v)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// Every field of a verdict or finding is part of the digest, except the plan's name.
func TestResultDigestCoversEverything(t *testing.T) {
	t.Parallel()
	was := resultDigest(t, verdictWithFindings())
	for i := range reflect.TypeFor[api.Verdict]().NumField() {
		v := verdictWithFindings()
		name := changeField(reflect.ValueOf(&v).Elem(), i)
		if same := resultDigest(t, v) == was; same != (name == "Plan" || name == "Definitions") { // the policy's digest fixes its definitions
			t.Errorf("changed verdict field %s: digest unchanged = %t", name, same)
		}
	}
	for i := range reflect.TypeFor[api.Finding]().NumField() {
		v := verdictWithFindings()
		name := changeField(reflect.ValueOf(&v.Findings[0]).Elem(), i)
		if same := resultDigest(t, v) == was; same != (name == "Plan" || name == "AddressInferred" || name == "MatchedByName") { // these two are not serialised
			t.Errorf("changed finding field %s: digest unchanged = %t", name, same)
		}
	}
	defined := verdictWithFindings()
	defined.Findings[0].RuleID, defined.Findings[0].Positions = "small@1a2b3c4d", append(defined.Findings[0].Positions, "p.rego:3:1")
	if resultDigest(t, defined) != was {
		t.Error("a Rego rule's definition changes the digest that an earlier release's override names")
	}
	for name, details := range map[string]map[string]any{
		"another number that is the same float64": {"limit": json.Number("9007199254740992"), "a": "b"},
		"one detail less":                         {"limit": json.Number("9007199254740993")},
		"a number as text":                        {"limit": "9007199254740993", "a": "b"},
	} {
		v := verdictWithFindings()
		v.Findings[0].Details = details
		if resultDigest(t, v) == was {
			t.Errorf("%s: the digest is the same", name)
		}
	}
	excepted := verdictWithFindings()
	excepted.Findings[0].Excepted, excepted.Findings[0].Exception = true, &api.Exception{Reason: "a"}
	because := verdictWithFindings()
	because.Findings[0].Excepted, because.Findings[0].Exception = true, &api.Exception{Reason: "b"}
	if resultDigest(t, excepted) == resultDigest(t, because) {
		t.Error("changing an exception's reason did not change the digest")
	}
}

// changeField changes one field of a struct and returns its name.
func changeField(v reflect.Value, i int) string {
	f := v.Field(i)
	switch f.Kind() {
	case reflect.String:
		f.SetString(f.String() + "x")
	case reflect.Int:
		f.SetInt(f.Int() + 1)
	case reflect.Bool:
		f.SetBool(!f.Bool())
	case reflect.Slice:
		f.Set(reflect.Append(f, reflect.Zero(f.Type().Elem())))
	case reflect.Map:
		f.Set(reflect.ValueOf(map[string]any{"another": true}))
	case reflect.Pointer:
		f.Set(reflect.New(f.Type().Elem()))
	default:
		panic("say how to change a " + f.Kind().String())
	}
	return v.Type().Field(i).Name
}

func TestCompose(t *testing.T) {
	t.Parallel()
	compose := func(verdicts ...api.Verdict) api.Composition {
		t.Helper()
		c, err := composition.New(verdicts)
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	passed, soft := newVerdict(api.Passed, api.HardMandatory), verdictWithFindings()
	c := compose(passed, soft)
	if c.Outcome != api.StandsSoftFailed || len(c.Results) != 2 {
		t.Fatalf("got %+v", c)
	}
	want := api.Result{
		Policy: soft.Path, Engine: api.CUE, PolicyDigest: soft.Digest, Enforcement: api.SoftMandatory,
		Outcome: api.Failed, Digest: resultDigest(t, soft),
	}
	if c.Results[1] != want {
		t.Errorf("got %+v, want %+v", c.Results[1], want)
	}
	if compose(soft, passed).Digest == c.Digest || compose(soft).Digest == c.Digest {
		t.Error("reordering or removing results did not change the digest")
	}
	renamed := soft
	renamed.Plan = "elsewhere.json"
	if compose(passed, renamed).Digest != c.Digest {
		t.Error("renaming the plan changed the digest")
	}
	if c := compose(); c.Outcome != api.StandsErrored || c.Digest == "" {
		t.Errorf("no verdicts: got %+v, want errored with a digest", c)
	}
}
