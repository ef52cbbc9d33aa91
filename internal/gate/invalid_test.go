package gate_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/support/problem"
)

// newUnhashableVerdict returns a soft failure whose details are not JSON.
func newUnhashableVerdict() api.Verdict {
	v := verdictWithFindings()
	v.Findings[0].Details["limit"] = json.Number("many")
	return v
}

func TestUnhashableFindingsGetNoWarrant(t *testing.T) {
	_, err := gate.Issue(run, testBinding(), stackDir, []api.Verdict{newUnhashableVerdict()}, api.Summary{}, created)
	if err == nil || problem.Code(err) != api.Internal {
		t.Errorf("got %v, want an internal error", err)
	}
}

func TestOpenChecksContentDespiteValidChecksums(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*api.Warrant)
		valid  bool
	}{
		{name: "a manual run", change: func(w *api.Warrant) { w.Binding.Provenance.Kind = api.ManualRun }, valid: true},
		{name: "too old a format", change: func(w *api.Warrant) { w.Format = 2 }},
		{name: "too new a format", change: func(w *api.Warrant) { w.Format++ }},
		{name: "a control character in the tool", change: func(w *api.Warrant) { w.Binding.Tool.Name = "\x1b" }},
		{name: "a direction mark in the workspace", change: func(w *api.Warrant) { w.Binding.Workspace = "\u202e" }},
		{name: "a verdict on another plan", change: func(w *api.Warrant) { w.Verdicts[0].Input = fakeDigest("f") }},
		{name: "a better outcome than the verdicts'", change: func(w *api.Warrant) { w.Composition.Outcome = api.StandsPassed }},
		{name: "a better result than its verdict", change: func(w *api.Warrant) { w.Composition.Results[0].Outcome = api.Passed }},
		{name: "a result without a digest", change: func(w *api.Warrant) { w.Composition.Results[0].Digest = "" }},
	} {
		w := issueWarrant(t, verdictWithFindings())
		tc.change(&w)
		w.Composition.Digest = ""
		body, err := json.Marshal(w.Composition)
		if err != nil {
			t.Fatal(err)
		}
		w.Composition.Digest = canonicalDigest(t, body)
		if _, err := gate.Open(mustEncode(t, forgeChecksum(t, w))); (err == nil) != tc.valid {
			t.Errorf("%s: got %v", tc.name, err)
		}
	}
}

func TestUnreadableFileNamesItsFault(t *testing.T) {
	for text, want := range map[string]string{
		`{"forever": true}`: "unknown field",
		`{} {}`:             "unexpected data",
		`{} x`:              "invalid character",
		`{"format": 1}`:     "has format 1",
	} {
		_, ofWarrant := gate.Open([]byte(text))
		_, ofOverrides := gate.OpenOverrides([]byte(text))
		for _, err := range []error{ofWarrant, ofOverrides} {
			if !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s: got %v, want %q", text, err, want)
			}
		}
	}
	if _, err := gate.OpenOverrides([]byte(`{"format": 2}`)); !strings.Contains(fmt.Sprint(err), "no overrides") {
		t.Errorf("an empty list: got %v", err)
	}
}

func TestRefusalNamesTheInvalidFact(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*gate.Facts)
		want   string
	}{
		{name: "two unknown documents differ", change: func(f *gate.Facts) { f.Warrant.Binding.Document, f.Now.Document = "", "" }, want: "document: "},
		{name: "a verdict needs a document", change: func(f *gate.Facts) { f.Verdicts, f.Now.Document = []api.Verdict{{}}, "" }, want: "a different plan"},
		{name: "a policy's error is shown", change: func(f *gate.Facts) { f.Verdicts[0].Outcome, f.Verdicts[0].Error = api.Errored, "timeout" }, want: "timeout"},
		{name: "findings need a digest", change: func(f *gate.Facts) { f.Verdicts[1] = newUnhashableVerdict() }, want: "cannot hash"},
		{name: "an override needs a creation time", change: func(f *gate.Facts) { f.Overrides[0].Created = "today" }, want: "invalid creation"},
		{name: "a justification is trimmed", change: func(f *gate.Facts) { f.Overrides[0].Justification = " " }, want: "no justification"},
		{name: "another policy is no substitute", change: func(f *gate.Facts) { f.Verdicts[0].Path, f.Verdicts[1].Path = "a", "b" }, want: "not evaluated again"},
		{name: "another engine is no substitute", change: func(f *gate.Facts) { f.Verdicts[0].Engine, f.Verdicts[1].Engine = api.Rego, api.Rego }, want: "not evaluated again"},
	} {
		f := overriddenFacts(t)
		tc.change(&f)
		if got := refusalMessages(gate.Decide(f)); !strings.Contains(got, tc.want) {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestInvalidGrantHint(t *testing.T) {
	later := created.Add(time.Hour)
	for want, grant := range map[string]gate.Grant{
		"--justification": {Actor: "ann", Expires: later},
		"USER":            {Justification: "urgent", Expires: later},
		"--expires":       {Actor: "ann", Justification: "urgent"},
	} {
		_, err := gate.Override(issueWarrant(t, verdictWithFindings()), grant, created)
		if !strings.Contains(problem.Hint(err), want) {
			t.Errorf("got the hint %q, want %q", problem.Hint(err), want)
		}
	}
}

func TestEnded(t *testing.T) {
	for expires, want := range map[string]bool{"2026-11-30T11:00:01Z": false, "2026-11-30T11:00:00Z": true, "never": true} {
		if got := gate.Ended(api.Override{Expires: expires}, created); got != want {
			t.Errorf("expiring at %s: got %t", expires, got)
		}
	}
}

// JSON replaces each invalid byte with the same character, so a checksum could not tell these files apart.
func TestAmbiguousFileNamesHaveNoChecksum(t *testing.T) {
	w := issueWarrant(t)
	w.Binding.Files = map[string]string{"\xfe.tf": fakeDigest("1"), "\xff.tf": fakeDigest("2")}
	if _, err := gate.Issue(run, w.Binding, stackDir, nil, api.Summary{}, created); err == nil {
		t.Error("a warrant was issued")
	}
	w.Seal = ""
	if gate.Decide(gate.Facts{Warrant: w, Now: w.Binding}).Allowed() {
		t.Error("a warrant without a checksum was accepted")
	}
}
