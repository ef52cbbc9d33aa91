package gate_test

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
)

func TestCarryOverrides(t *testing.T) {
	for _, tc := range []struct {
		name    string
		change  func(*gate.Facts) // of the new plan
		carried bool
		fails   bool
	}{
		{name: "the same findings", change: func(*gate.Facts) {}, carried: true},
		{name: "other findings", change: func(f *gate.Facts) { f.Verdicts[0].Findings[0].Address = "a.c" }},
		{name: "another state", change: func(f *gate.Facts) { f.Warrant.Binding.State.Serial++ }},
		{name: "another workspace", change: func(f *gate.Facts) { f.Warrant.Binding.Workspace = "prod" }},
		{name: "no policies", change: func(f *gate.Facts) { f.Warrant.Composition = nil }},
		{name: "more verdicts than results", change: func(f *gate.Facts) { f.Verdicts = append(f.Verdicts, api.Verdict{}) }},
		{name: "an expired override", change: func(f *gate.Facts) { f.At = created.Add(gate.OverrideMax) }},
		{name: "findings without a digest", change: func(f *gate.Facts) { f.Verdicts[0] = newUnhashableVerdict() }, fails: true},
	} {
		earlier := overriddenFacts(t)
		f := gate.Facts{Now: testBinding(), Policies: 1, Verdicts: []api.Verdict{verdictWithFindings()}, StackDir: stackDir, At: created}
		f.Now.Plan, f.Now.Document = fakeDigest("d"), fakeDigest("e")
		f.Verdicts[0].Input = f.Now.Document
		var err error
		if f.Warrant, err = gate.Issue(run, f.Now, stackDir, f.Verdicts, api.Summary{}, created); err != nil {
			t.Fatal(err)
		}
		tc.change(&f)

		doc, err := gate.CarryOverrides(earlier.Overrides, earlier.Warrant, f.Warrant, f.Verdicts, f.At)
		if (err != nil) != tc.fails || (len(doc.Overrides) > 0) != tc.carried {
			t.Errorf("%s: got %+v, %v", tc.name, doc.Overrides, err)
		}
		f.Overrides = doc.Overrides
		if waived := gate.Waived(f); !slices.Equal(waived, doc.Overrides) {
			t.Errorf("%s: %+v are in force, want %+v", tc.name, waived, doc.Overrides)
		}
	}
}
