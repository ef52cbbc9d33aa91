package gate_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestOpen(t *testing.T) {
	t.Parallel()
	w := issueWarrant(t, newVerdict(api.Passed, api.HardMandatory))
	text := mustEncode(t, w)
	if w.Created != "2026-11-30T11:00:00Z" {
		t.Errorf("created %s", w.Created)
	}
	got, err := gate.Open(text)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(w, got); diff != "" {
		t.Error(diff)
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, text); err != nil {
		t.Fatal(err)
	}
	if _, err := gate.Open(compact.Bytes()); err != nil {
		t.Errorf("whitespace invalidated the checksum: %v", err)
	}
	failed := w
	failed.Verdicts = []api.Verdict{newVerdict(api.Failed, api.HardMandatory)}
	escapes := w
	escapes.Binding.Tool.Version = "1.12.6\x1b[2J"
	timeless := w
	timeless.Created = "\x1b[2J"
	speculative := w
	speculative.Binding.Provenance.Kind = api.SpeculativeRun
	for name, bad := range map[string]string{
		"nothing":                       "",
		"half of it":                    string(text[:len(text)/2]),
		"something behind it":           string(text) + "{}",
		"an unknown field":              strings.Replace(string(text), `"format"`, `"override": true, "format"`, 1),
		"another state":                 strings.Replace(string(text), `"serial": 3`, `"serial": 4`, 1),
		"another plan":                  strings.Replace(string(text), fakeDigest("1"), fakeDigest("f"), 1),
		"another outcome":               strings.Replace(string(text), `"passed"`, `"failed"`, 1),
		"another count":                 strings.Replace(string(text), `"create": 1`, `"create": 0`, 1),
		"another time":                  strings.Replace(string(text), `2026-11-30`, `2027-11-30`, 1),
		"no checksum":                   strings.Replace(string(text), w.Seal, "", 1),
		"another format":                strings.Replace(string(text), `"format": 4`, `"format": 2`, 1),
		"another kind of run":           strings.Replace(string(text), `"tracked"`, `"manual"`, 1),
		"a checksummed speculative run": string(mustEncode(t, forgeChecksum(t, speculative))),
		"a checksummed failed policy":   string(mustEncode(t, forgeChecksum(t, failed))),
		"checksummed escape sequences":  string(mustEncode(t, forgeChecksum(t, escapes))),
		"a checksummed invalid time":    string(mustEncode(t, forgeChecksum(t, timeless))),
	} {
		_, err := gate.Open([]byte(bad))
		if err == nil {
			t.Errorf("a warrant with %s was accepted", name)
		} else if problem.Code(err) != api.Stale || problem.Hint(err) == "" {
			t.Errorf("%s: code %s, hint %q", name, problem.Code(err), problem.Hint(err))
		}
	}
}

// forgeChecksum computes a valid checksum for content that Seal rejects.
func forgeChecksum(t testing.TB, w api.Warrant) api.Warrant {
	t.Helper()
	// The format of the digest is public (docs/concepts/warrant.md#files), so a forger has it as well.
	w.Seal = ""
	body, err := json.Marshal(w)
	if err != nil {
		t.Fatal(err)
	}
	w.Seal = canonicalDigest(t, bytes.Replace(body, []byte(`,"seal":""`), nil, 1))
	return w
}

// Adding a failing verdict or changing the binding never opens the gate, and an open gate stays open
// only for the same facts.
func TestNothingOpensTheGate(t *testing.T) {
	t.Parallel()
	w := issueWarrant(t)
	rapid.Check(t, func(t *rapid.T) {
		outcome := rapid.SampledFrom([]api.Outcome{api.Passed, api.Failed, api.Errored, "", "unknown"})
		enforcement := rapid.SampledFrom([]api.Enforcement{api.Advisory, api.SoftMandatory, api.HardMandatory, ""})
		facts := gate.Facts{Warrant: w, Now: testBinding()}
		for range rapid.IntRange(0, 3).Draw(t, "verdicts") {
			facts.Verdicts = append(facts.Verdicts, newVerdict(outcome.Draw(t, "outcome"), enforcement.Draw(t, "enforcement")))
		}
		facts.Policies = rapid.IntRange(0, 3).Draw(t, "policies")
		changeInputs(t, &facts.Now, rapid.IntRange(0, 2).Draw(t, "moves"))
		before := gate.Decide(facts)

		worse := facts
		bad := newVerdict(rapid.SampledFrom([]api.Outcome{api.Failed, api.Errored, "", "unknown"}).Draw(t, "bad"), api.HardMandatory)
		worse.Verdicts = append(append([]api.Verdict{}, facts.Verdicts...), bad)
		worse.Policies++
		if gate.Decide(worse).Allowed() {
			t.Fatalf("a verdict %q opened the gate", bad.Outcome)
		}
		moved := facts
		changeInputs(t, &moved.Now, 1)
		if d := gate.Decide(moved); d.Allowed() || len(d.Refusals()) < len(before.Refusals()) {
			t.Fatalf("a changed input removed refusals: got %v, had %v", d.Refusals(), before.Refusals())
		}
		fewer := facts
		if fewer.Policies > 0 {
			fewer.Verdicts = nil
			if gate.Decide(fewer).Allowed() {
				t.Fatal("the gate opened although selected policies were not evaluated")
			}
		}
	})
}

// changeInputs changes n things that have not been changed yet.
func changeInputs(t *rapid.T, b *api.Binding, n int) {
	for range n {
		fields := []*string{&b.Plan, &b.Document, &b.Configuration, &b.LockFile, &b.Variables, &b.Backend, &b.Workspace}
		*rapid.SampledFrom(fields).Draw(t, "field") = rapid.SampledFrom([]string{"", fakeDigest("e"), "?"}).Draw(t, "value")
	}
}

// FuzzOpen checks that only a warrant with a valid checksum opens, and that its content is preserved.
func FuzzOpen(f *testing.F) {
	f.Add(mustEncode(f, issueWarrant(f)))
	f.Add(mustEncode(f, issueWarrant(f, newVerdict(api.Passed, api.HardMandatory))))
	f.Add(mustEncode(f, issueWarrant(f, verdictWithFindings())))
	f.Add([]byte(`{"format":1}`))
	f.Add([]byte(`null`))
	f.Fuzz(func(t *testing.T, data []byte) {
		w, err := gate.Open(data)
		if err != nil {
			return
		}
		second, err := gate.Open(mustEncode(t, w))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(w, second); diff != "" {
			t.Error(diff)
		}
	})
}

func TestWarrantWithoutAddressOpensButIsNotApplied(t *testing.T) {
	t.Parallel()
	old := issueWarrant(t)
	old.Format = 3
	w, err := gate.Open(mustEncode(t, forgeChecksum(t, old)))
	if err != nil {
		t.Fatal(err)
	}
	if r := gate.CheckSaved(w.Binding); len(r) != 1 || r[0].Hint != "assize plan" {
		t.Errorf("refusals: %+v", r)
	}
	now := testBinding()
	now.Address = map[string]string{"type": fakeDigest("7")}
	if gate.Decide(gate.Facts{Warrant: w, Now: now}).Allowed() {
		t.Error("a checkout may apply a plan that has no address")
	}
	if r := gate.CheckSaved(now); r != nil {
		t.Errorf("a plan with an address is refused: %+v", r)
	}
}
