package gate_test

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/support/problem"
)

func grantOverrides(t testing.TB, w api.Warrant) api.Overrides {
	t.Helper()
	doc, err := gate.Override(w, gate.Grant{Actor: "alice", Justification: " INFRA-2214\n", Expires: created.Add(4 * time.Hour)}, created)
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// overriddenFacts returns facts that are allowed because of one override.
func overriddenFacts(t testing.TB) gate.Facts {
	t.Helper()
	verdicts := []api.Verdict{newVerdict(api.Passed, api.HardMandatory), verdictWithFindings()}
	w := issueWarrant(t, verdicts...)
	return gate.Facts{
		Warrant: w, Now: testBinding(), Policies: 2, Verdicts: verdicts, StackDir: stackDir,
		Overrides: grantOverrides(t, w).Overrides, At: created.Add(time.Hour),
	}
}

func refusalMessages(d gate.Decision) string {
	var all []string
	for _, r := range d.Refusals() {
		all = append(all, r.What+": "+r.Message+" ["+r.Hint+"]")
	}
	return strings.Join(all, "\n")
}

func TestOverridden(t *testing.T) {
	t.Parallel()
	f := overriddenFacts(t)
	d := gate.Decide(f)
	if !d.Allowed() {
		t.Fatalf("refused: %s", refusalMessages(d))
	}
	want := api.Override{
		Run: run, Plan: fakeDigest("1"), Policy: "policy/no-delete.cue", PolicyDigest: fakeDigest("a"), Result: resultDigest(t, verdictWithFindings()),
		Actor: "alice", Justification: "INFRA-2214", Created: "2026-11-30T11:00:00Z", Expires: "2026-11-30T15:00:00Z",
	}
	if diff := cmp.Diff([]api.Override{want}, d.Overrides()); diff != "" {
		t.Error(diff)
	}
}

func TestDecideOnOverrides(t *testing.T) {
	t.Parallel()
	const name = "override: the policy policy/no-delete.cue (sha256:aaaaaaaaaaaa) needs an override: "
	override := func(change func(*api.Override)) func(*gate.Facts) {
		return func(f *gate.Facts) { change(&f.Overrides[0]) }
	}
	for _, tc := range []struct {
		name string
		move func(*gate.Facts)
		want string
	}{
		{"none", func(f *gate.Facts) { f.Overrides = nil }, name + "there is none [assize override]"},
		{"for another run", override(func(o *api.Override) { o.Run = "run_f" }), name + "the existing one is for another plan [assize override]"},
		{"for another plan", override(func(o *api.Override) { o.Plan = fakeDigest("f") }), name + "the existing one is for another plan [assize override]"},
		{"for another policy", override(func(o *api.Override) { o.Policy = "policy/other.cue" }), name + "there is none [assize override]"},
		{"for another policy version", override(func(o *api.Override) { o.PolicyDigest = fakeDigest("f") }),
			name + "the existing one is for another version of the policy [assize override]"},
		{"for another result", override(func(o *api.Override) { o.Result = fakeDigest("f") }),
			name + "the existing one is for different findings [assize override]"},
		{"without a reason", override(func(o *api.Override) { o.Justification = "" }),
			name + "the existing one has no justification of 1 to 2,000 characters [assize override]"},
		{"without a name", override(func(o *api.Override) { o.Actor = "" }), name + "the existing one has no actor of 1 to 200 characters [assize override]"},
		{"without an end", override(func(o *api.Override) { o.Expires = "" }), name + "the existing one has an invalid creation or expiry time [assize override]"},
		{"for too long", override(func(o *api.Override) { o.Expires = "2026-12-01T11:00:01Z" }),
			name + "the existing one lasts more than 24 hours [assize override]"},
		{"at its end", func(f *gate.Facts) { f.At = created.Add(4 * time.Hour) }, name + "the existing one expired at 2026-11-30T15:00:00Z [assize override]"},
		{"before its beginning", func(f *gate.Facts) { f.At = created.Add(-time.Second) },
			name + "the existing one was made in the future, at 2026-11-30T11:00:00Z [assize override]"},
		{"findings changed since the override", func(f *gate.Facts) { f.Verdicts[1].Findings[0].Message = "never" },
			name + "the existing one is for different findings [assize plan]"},
		{"a hard failure", func(f *gate.Facts) { f.Verdicts[1].Enforcement = api.HardMandatory },
			"policy: the plan violates the policy policy/no-delete.cue (sha256:aaaaaaaaaaaa) [change the configuration and run assize plan]"},
		{"an error", func(f *gate.Facts) { f.Verdicts[1].Outcome = api.Errored },
			"policy: the policy policy/no-delete.cue (sha256:aaaaaaaaaaaa) could not be evaluated: it returned no outcome []"},
		{"left out", func(f *gate.Facts) { f.Policies, f.Verdicts = 0, nil },
			"override: the policy policy/no-delete.cue, which the plan violates, was not evaluated again [assize apply]"},
		{"another file of that name", func(f *gate.Facts) { f.StackDir = "."; f.Verdicts[1] = newVerdict(api.Passed, api.HardMandatory) },
			"override: the policy policy/no-delete.cue, which the plan violates, was not evaluated again: a different file with that name was [assize apply]"},
		{"passed by now", func(f *gate.Facts) { f.Verdicts[1] = newVerdict(api.Passed, api.SoftMandatory); f.Overrides = nil }, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			f := overriddenFacts(t)
			tc.move(&f)
			d := gate.Decide(f)
			got := refusalMessages(d)
			if tc.want == "" {
				got = strings.TrimPrefix(got, "warrant: the gate made no decision [assize plan]")
			}
			if d.Allowed() != (tc.want == "") || !d.Allowed() && (got != tc.want || !d.Violation()) {
				t.Errorf("allowed %t, violation %t:\n%s\nwant\n%s", d.Allowed(), d.Violation(), got, tc.want)
			}
		})
	}
}

// Every failure needs an override of its own.
func TestEveryFailureNeedsItsOwnOverride(t *testing.T) {
	t.Parallel()
	second := verdictWithFindings()
	second.Path, second.Digest = "policy/second.cue", fakeDigest("b")
	verdicts := []api.Verdict{verdictWithFindings(), second}
	w := issueWarrant(t, verdicts...)
	all := grantOverrides(t, w).Overrides
	for _, some := range [][]api.Override{nil, all[:1], all[1:], {all[0], all[0]}} {
		f := gate.Facts{Warrant: w, Now: testBinding(), Policies: 2, Verdicts: verdicts, StackDir: stackDir, Overrides: some, At: created}
		if gate.Decide(f).Allowed() {
			t.Errorf("allowed with %d of 2 overrides", len(some))
		}
	}
	if d := gate.Decide(gate.Facts{Warrant: w, Now: testBinding(), Policies: 2, Verdicts: verdicts, StackDir: stackDir, Overrides: all, At: created}); !d.Allowed() {
		t.Errorf("refused with both: %s", refusalMessages(d))
	}
	one, err := gate.Override(w, gate.Grant{Results: []string{all[1].Result}, Actor: "a", Justification: "b", Expires: created.Add(time.Hour)}, created)
	if err != nil || len(one.Overrides) != 1 || one.Overrides[0].Policy != "policy/second.cue" {
		t.Errorf("got %+v, %v", one, err)
	}
}

func TestOverrideRefuses(t *testing.T) {
	t.Parallel()
	soft := issueWarrant(t, verdictWithFindings())
	good := gate.Grant{Actor: "alice", Justification: strings.Repeat("é", 2000), Expires: created.Add(24 * time.Hour)}
	if _, err := gate.Override(soft, good, created.Add(time.Second/2)); err != nil {
		t.Errorf("override of the maximum duration: %v", err)
	}
	for name, tc := range map[string]struct {
		w    api.Warrant
		move func(*gate.Grant)
		code api.Code
	}{
		"nothing failed":         {issueWarrant(t, newVerdict(api.Passed, api.SoftMandatory)), func(*gate.Grant) {}, api.Refused},
		"nothing evaluated":      {issueWarrant(t), func(*gate.Grant) {}, api.Refused},
		"only advisory":          {issueWarrant(t, newVerdict(api.Failed, api.Advisory)), func(*gate.Grant) {}, api.Refused},
		"unknown result digest":  {soft, func(g *gate.Grant) { g.Results = []string{fakeDigest("f")} }, api.Refused},
		"no reason":              {soft, func(g *gate.Grant) { g.Justification = " \n" }, api.Invalid},
		"too long a reason":      {soft, func(g *gate.Grant) { g.Justification += "." }, api.Invalid},
		"a reason that is bytes": {soft, func(g *gate.Grant) { g.Justification = "\xff" }, api.Invalid},
		"no actor":               {soft, func(g *gate.Grant) { g.Actor = "" }, api.Invalid},
		"too long":               {soft, func(g *gate.Grant) { g.Expires = g.Expires.Add(time.Second) }, api.Invalid},
		"over already":           {soft, func(g *gate.Grant) { g.Expires = created }, api.Invalid},
	} {
		g := good
		tc.move(&g)
		doc, err := gate.Override(tc.w, g, created)
		if err == nil || len(doc.Overrides) != 0 || problem.Code(err) != tc.code || problem.Hint(err) == "" {
			t.Errorf("%s: got %+v, code %s, hint %q: %v", name, doc, problem.Code(err), problem.Hint(err), err)
		}
	}
}

func TestIssueKeepsSoftFailures(t *testing.T) {
	t.Parallel()
	w := issueWarrant(t, newVerdict(api.Passed, api.HardMandatory), verdictWithFindings())
	got, err := gate.Open(mustEncode(t, w))
	if err != nil {
		t.Fatal(err)
	}
	if soft := gate.Soft(got); len(soft) != 1 || soft[0].Digest != resultDigest(t, verdictWithFindings()) {
		t.Errorf("got %+v", soft)
	}
	for name, forge := range map[string]func(*api.Warrant){
		"no composition":            func(w *api.Warrant) { w.Composition = nil },
		"a composition that passed": func(w *api.Warrant) { w.Composition.Outcome = api.StandsPassed },
		"a result that passed":      func(w *api.Warrant) { w.Composition.Results[1].Outcome = api.Passed },
		"one result less":           func(w *api.Warrant) { w.Composition.Results = w.Composition.Results[:1] },
		"a result without digest":   func(w *api.Warrant) { w.Composition.Results[1].Digest = "" },
		"another result":            func(w *api.Warrant) { w.Composition.Results[1].Digest = fakeDigest("f") },
		"no verdicts":               func(w *api.Warrant) { w.Verdicts = []api.Verdict{} },
		"a hard failure":            func(w *api.Warrant) { w.Verdicts[1].Enforcement = api.HardMandatory },
		"no run":                    func(w *api.Warrant) { w.Run = "" },
		"a run of its own":          func(w *api.Warrant) { w.Run += "\n" },
	} {
		bad, err := gate.Open(mustEncode(t, w)) // a deep copy
		if err != nil {
			t.Fatal(err)
		}
		forge(&bad)
		if _, err := gate.Open(mustEncode(t, forgeChecksum(t, bad))); err == nil {
			t.Errorf("a warrant with %s was accepted", name)
		}
	}
}

// No fact is ignored: removing any one turns an allowed apply into a refusal.
func TestNoFactIsIgnored(t *testing.T) {
	t.Parallel()
	for i := range reflect.TypeFor[gate.Facts]().NumField() {
		f := overriddenFacts(t)
		reflect.ValueOf(&f).Elem().Field(i).SetZero()
		if reflect.TypeFor[gate.Facts]().Field(i).Name == "Review" {
			f.Review = &gate.Review{} // nil is a local run, which has no reviewers
		}
		if gate.Decide(f).Allowed() {
			t.Errorf("allowed without %s", reflect.TypeFor[gate.Facts]().Field(i).Name)
		}
	}
	for i := range reflect.TypeFor[api.Override]().NumField() {
		f := overriddenFacts(t)
		reflect.ValueOf(&f.Overrides[0]).Elem().Field(i).SetZero()
		if gate.Decide(f).Allowed() {
			t.Errorf("allowed by an override without %s", reflect.TypeFor[api.Override]().Field(i).Name)
		}
	}
}

// Only an override that matches in every field opens the gate, regardless of other overrides and of
// order.
func TestOnlyTheRightOverrideOpens(t *testing.T) {
	t.Parallel()
	base := overriddenFacts(t)
	right := base.Overrides[0]
	rapid.Check(t, func(t *rapid.T) {
		pick := func(good string, bad ...string) string {
			return rapid.SampledFrom(append([]string{good, good, good, ""}, bad...)).Draw(t, "field")
		}
		f, opens := base, false
		f.Overrides = nil
		for range rapid.IntRange(0, 4).Draw(t, "overrides") {
			o := api.Override{
				Run: pick(right.Run, strings.ToUpper(right.Run)), Plan: pick(right.Plan, base.Now.Document), Policy: pick(right.Policy, "./"+right.Policy),
				PolicyDigest: pick(right.PolicyDigest, right.Result), Result: pick(right.Result, right.PolicyDigest), Actor: pick("bob"),
				Justification: pick("why", " why", strings.Repeat("x", 2001)),
				Created:       pick(right.Created, "2026-11-30T12:00:01Z", "2026-11-29T11:00:00Z", "today"),
				Expires:       pick(right.Expires, "2026-11-30T12:00:00Z", "2026-12-01T11:00:01Z", "tomorrow"),
			}
			like := right
			like.Actor, like.Justification = "bob", "why"
			opens = opens || o == like
			f.Overrides = append(f.Overrides, o)
		}
		d := gate.Decide(f)
		if d.Allowed() != opens {
			t.Fatalf("allowed %t, want %t: %s", d.Allowed(), opens, refusalMessages(d))
		}
		f.Overrides = rapid.Permutation(f.Overrides).Draw(t, "order")
		f.Verdicts = rapid.Permutation(f.Verdicts).Draw(t, "verdicts")
		if gate.Decide(f).Allowed() != opens {
			t.Fatal("the decision depends on the order")
		}
	})
}

// TestWorseFactsNeverOpen adds a failing verdict, or removes a passing one or the overrides.
func TestWorseFactsNeverOpen(t *testing.T) {
	t.Parallel()
	w := issueWarrant(t, verdictWithFindings(), newVerdict(api.Passed, api.HardMandatory))
	all := grantOverrides(t, w).Overrides
	rapid.Check(t, func(t *rapid.T) {
		soft := rapid.Just(verdictWithFindings())
		hard := rapid.Just(newVerdict(api.Failed, api.HardMandatory))
		other := verdictWithFindings()
		other.Path = "policy/other.cue"
		passed := rapid.Just(newVerdict(api.Passed, api.SoftMandatory))
		verdicts := rapid.SliceOfN(rapid.OneOf(soft, hard, passed), 0, 4).Draw(t, "verdicts")
		overrides := rapid.SliceOfN(rapid.SampledFrom(all), 0, 2).Draw(t, "overrides")
		f := gate.Facts{Warrant: w, Now: testBinding(), Policies: len(verdicts), Verdicts: verdicts, StackDir: stackDir, Overrides: overrides, At: created}
		before := gate.Decide(f).Allowed()

		more := f
		more.Policies, more.Verdicts = f.Policies+1, append(append([]api.Verdict{}, verdicts...), rapid.OneOf(rapid.Just(other), hard).Draw(t, "more"))
		fewer := f
		fewer.Overrides = nil
		for _, worse := range []gate.Facts{more, fewer, withoutVerdict(f, api.Passed)} {
			if gate.Decide(worse).Allowed() && !before {
				t.Fatalf("opened by %d verdicts and %d overrides", len(worse.Verdicts), len(worse.Overrides))
			}
		}
	})
}

// withoutVerdict leaves out the first verdict of an outcome, as if its policy had not
// been named.
func withoutVerdict(f gate.Facts, outcome api.Outcome) gate.Facts {
	for i, v := range f.Verdicts {
		if v.Outcome == outcome {
			f.Verdicts = append(append([]api.Verdict{}, f.Verdicts[:i]...), f.Verdicts[i+1:]...)
			f.Policies--
			return f
		}
	}
	return f
}

func TestOpenOverrides(t *testing.T) {
	t.Parallel()
	doc := grantOverrides(t, issueWarrant(t, verdictWithFindings()))
	text, err := gate.EncodeOverrides(doc)
	if err != nil {
		t.Fatal(err)
	}
	got, err := gate.OpenOverrides(text)
	if diff := cmp.Diff(doc.Overrides, got); err != nil || diff != "" {
		t.Errorf("%v %s", err, diff)
	}
	for name, bad := range map[string]string{
		"nothing":             "",
		"half":                string(text[:len(text)/2]),
		"null":                "null",
		"something behind it": string(text) + "{}",
		"another format":      strings.Replace(string(text), `"format": 2`, `"format": 1`, 1),
		"an unknown field":    strings.Replace(string(text), `"format"`, `"forever": true, "format"`, 1),
		"a field twice":       strings.Replace(string(text), `"run"`, `"run": "run_f", "run"`, 1),
		"a field in capitals": strings.Replace(string(text), `"run"`, `"Run"`, 1),
		"a field less":        strings.Replace(string(text), `"actor": "alice",`, ``, 1),
		"a null":              strings.Replace(string(text), `"actor": "alice",`, `"actor": null,`, 1),
		"no override":         `{"format": 2, "overrides": [], "seal": ""}`,
		"a later end":         strings.Replace(string(text), "T15:00:00Z", "T16:00:00Z", 1),
		"another actor":       strings.Replace(string(text), "alice", "bob", 1),
		"another reason":      strings.Replace(string(text), "INFRA-2214", "INFRA-2215", 1),
		"no checksum":         strings.Replace(string(text), doc.Seal, "", 1),
		"wrong checksum":      strings.Replace(string(text), doc.Seal, fakeDigest("f"), 1),
	} {
		if _, err := gate.OpenOverrides([]byte(bad)); err == nil || problem.Hint(err) == "" {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

// FuzzOpenOverrides checks that accepted overrides round-trip, and that only the matching one opens
// the gate.
func FuzzOpenOverrides(f *testing.F) {
	facts := overriddenFacts(f)
	right := facts.Overrides[0]
	text, err := gate.EncodeOverrides(grantOverrides(f, facts.Warrant))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(text)
	f.Add([]byte(`{"format":2,"overrides":[],"seal":""}`))
	f.Add([]byte(`{"format":2,"format":2,"overrides":[{}]}`))
	f.Add([]byte(`[`))
	f.Fuzz(func(t *testing.T, data []byte) {
		overrides, err := gate.OpenOverrides(data)
		if err != nil {
			return
		}
		doc := api.Overrides{Format: api.OverrideFormat, Overrides: overrides}
		body, err := json.Marshal(doc)
		if err != nil {
			t.Fatal(err)
		}
		doc.Seal = canonicalDigest(t, bytes.Replace(body, []byte(`,"seal":""`), nil, 1))
		second, err := gate.EncodeOverrides(doc)
		if err != nil {
			t.Fatal(err)
		}
		reread, err := gate.OpenOverrides(second)
		if diff := cmp.Diff(overrides, reread); err != nil || diff != "" {
			t.Fatalf("%v %s", err, diff)
		}
		facts := facts
		facts.Overrides = overrides
		if !gate.Decide(facts).Allowed() {
			return
		}
		for _, o := range overrides {
			if o.Run == right.Run && o.Plan == right.Plan && o.PolicyDigest == right.PolicyDigest && o.Result == right.Result {
				return
			}
		}
		t.Fatalf("opened by %s", data)
	})
}
