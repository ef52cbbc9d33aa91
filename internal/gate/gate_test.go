package gate_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
)

var created = time.Date(2026, 11, 30, 12, 0, 0, 0, time.FixedZone("CET", 3600))

// stackDir is the stack's directory relative to the root of its policies.
const stackDir = "infra/prod"

const run = "run_0123456789abcdef0123456789abcdef"

func fakeDigest(s string) string { return "sha256:" + strings.Repeat(s, 64) }

func testBinding() api.Binding {
	return api.Binding{
		Plan: fakeDigest("1"), Document: fakeDigest("2"), Configuration: fakeDigest("3"), Files: map[string]string{"../m/c.tf": fakeDigest("c"), "a.tf": fakeDigest("1"), "b.tf": fakeDigest("2")}, LockFile: fakeDigest("4"), Variables: fakeDigest("5"),
		Backend: fakeDigest("7"), Settings: fakeDigest("8"), Salt: "salt", VarFiles: []string{"prod.tfvars"}, Flags: []string{"-destroy"},
		Tool:      api.Tool{Name: "tofu", Version: "1.12.6", Digest: fakeDigest("6")},
		State:     api.State{Lineage: "a", Serial: 3},
		Workspace: "default", Commit: "abc", Provenance: testProvenance(),
		StateDigest: fakeDigest("9"), Outputs: map[string]string{"data.a.b.outputs.id": fakeDigest("a")},
		Inputs: map[string]string{"boot.sh": fakeDigest("b")}, Modules: map[string]string{"vpc": fakeDigest("c")},
	}
}

func testProvenance() api.Provenance {
	commit := strings.Repeat("c", 40)
	return api.Provenance{
		Kind:    api.TrackedRun,
		Source:  api.InputSource{CommitSHA: &commit, RepositoryID: "7", WorkingDirectory: "infra/prod"},
		Subject: api.InputSubject{ID: "prod", Metadata: map[string]string{"owner": "team-a"}},
	}
}

func newVerdict(outcome api.Outcome, e api.Enforcement) api.Verdict {
	return api.Verdict{
		Path: "policy/no-delete.cue", Engine: api.CUE, Digest: fakeDigest("a"), Input: fakeDigest("2"),
		Enforcement: e, Outcome: outcome, Rules: []api.RuleCount{}, Notes: []string{},
	}
}

func issueWarrant(t testing.TB, verdicts ...api.Verdict) api.Warrant {
	t.Helper()
	w, err := gate.Issue(run, testBinding(), stackDir, verdicts, api.Summary{Create: 1}, created)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func mustEncode(t testing.TB, w api.Warrant) []byte {
	t.Helper()
	text, err := gate.Encode(w)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// Each changed input gives its own refusal, which names it.
func TestCompare(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		name string
		move func(*api.Binding)
		want string
	}{
		{"plan", func(b *api.Binding) { b.Plan = fakeDigest("f") }, "the plan file does not match its warrant"},
		{"configuration", func(b *api.Binding) { b.Configuration = fakeDigest("f") }, "the configuration has changed since the plan was made"},
		{"configuration", func(b *api.Binding) { b.Configuration = "" }, "the configuration has changed since the plan was made"},
		{"configuration", func(b *api.Binding) {
			b.Configuration = fakeDigest("f")
			b.Files = map[string]string{"a.tf": fakeDigest("1"), "b.tf": fakeDigest("f"), "d\x1b\u202e.tf": fakeDigest("2")}
		}, `the configuration has changed since the plan was made: ../m/c.tf removed, b.tf changed, "d\x1b\u202e.tf" added`},
		{"configuration", func(b *api.Binding) {
			b.Configuration = fakeDigest("f")
			b.Files = map[string]string{"1.tf": "", "2.tf": "", "3.tf": ""}
		}, "the configuration has changed since the plan was made: ../m/c.tf removed, 1.tf added, 2.tf added, and 3 more"},
		{"lock_file", func(b *api.Binding) { b.LockFile = fakeDigest("f") }, "the lock file .terraform.lock.hcl has changed since the plan was made"},
		{"lock_file", func(b *api.Binding) { b.LockFile = "" }, "the lock file .terraform.lock.hcl has been removed since the plan was made"},
		{"variables", func(b *api.Binding) { b.Variables = fakeDigest("f") },
			"the variables have changed since the plan was made: a variable file or TF_VAR_* differs"},
		{"tool", func(b *api.Binding) { b.Tool.Name = "terraform" }, "the plan was made with tofu 1.12.6, but the current tool is terraform"},
		{"tool", func(b *api.Binding) { b.Tool.Version = "1.12.7" }, "the plan was made with tofu 1.12.6, but the current tool is 1.12.7"},
		{"tool", func(b *api.Binding) { b.Tool.Digest = fakeDigest("f") },
			"tofu has a different checksum than when the plan was made (sha256:666666666666, now sha256:ffffffffffff)"},
		{"backend", func(b *api.Binding) { b.Backend = fakeDigest("f") },
			"the backend has changed since the plan was made: its settings or environment variables differ"},
		{"settings", func(b *api.Binding) { b.Settings = fakeDigest("f") },
			"the settings of the stack in assize.yaml or .assize.yaml have changed since the plan was made"},
		{"settings", func(b *api.Binding) { b.Settings = "" },
			"the settings of the stack in assize.yaml or .assize.yaml have changed since the plan was made"},
		{"workspace", func(b *api.Binding) { b.Workspace = "prod" }, `the workspace is "prod", and the plan was made in "default"`},
		{"provenance", func(b *api.Binding) { b.Provenance.Kind = api.ManualRun }, `the kind is "manual", but the plan was evaluated with "tracked"`},
		{"provenance", func(b *api.Binding) { b.Provenance.Source.CommitSHA = nil },
			`the commit is "", but the plan was evaluated with "` + strings.Repeat("c", 40) + `"`},
		{"provenance", func(b *api.Binding) { b.Provenance.Source.RepositoryID = "8" }, `the repository is "8", but the plan was evaluated with "7"`},
		{"provenance", func(b *api.Binding) { b.Provenance.Source.WorkingDirectory = "." },
			`the working directory is ".", but the plan was evaluated with "infra/prod"`},
		{"provenance", func(b *api.Binding) { b.Provenance.Subject.ID = "dev" }, `the stack id is "dev", but the plan was evaluated with "prod"`},
		{"provenance", func(b *api.Binding) { b.Provenance.Subject.Metadata["owner"] = "team-b" },
			"the metadata differs from the plan's"},
		{"state", func(b *api.Binding) { b.State.Serial = 4 }, "the state has changed: serial 3, now 4"},
		{"state", func(b *api.Binding) { b.State.Serial = 2 }, "the state has been rolled back: serial 3, now 2"},
		{"state", func(b *api.Binding) { b.State.Lineage = "b" }, `the state has been replaced: lineage "a", now "b"`},
		{"state", func(b *api.Binding) { b.State = api.State{} }, "the state has been deleted since the plan was made"},
	} {
		t.Run(tc.want, func(t *testing.T) {
			t.Parallel()
			now := testBinding()
			tc.move(&now)
			got := gate.Compare(testBinding(), now)
			if len(got) != 1 || got[0].What != tc.name || got[0].Message != tc.want || got[0].Hint == "" {
				t.Errorf("got %+v, want %s: %s", got, tc.name, tc.want)
			}
			if gate.Decide(gate.Facts{Warrant: issueWarrant(t), Now: now}).Allowed() {
				t.Error("the apply was allowed")
			}
		})
	}
}

func TestUnchangedBindingHasNoRefusal(t *testing.T) {
	t.Parallel()
	now := testBinding()
	now.Commit, now.Salt = "another commit of the same files", "" // neither is compared
	if got := gate.Compare(testBinding(), now); len(got) != 0 {
		t.Errorf("got %+v", got)
	}
	first := testBinding()
	first.State, first.LockFile = api.State{}, ""
	if got := gate.Compare(first, first); len(got) != 0 {
		t.Errorf("a stack without state and lock file: %+v", got)
	}
	later := first
	later.State, later.LockFile = api.State{Lineage: "a", Serial: 1}, fakeDigest("4")
	var messages []string
	for _, r := range gate.Compare(first, later) {
		messages = append(messages, r.Message)
	}
	want := []string{
		"the lock file .terraform.lock.hcl has been added since the plan was made",
		"a state has been created since the plan was made",
	}
	if diff := cmp.Diff(want, messages); diff != "" {
		t.Error(diff)
	}
}

// A new field of the binding must be compared, or be listed here as an exception.
func TestEveryFieldIsCompared(t *testing.T) {
	t.Parallel()
	not := map[string]bool{"Mode": true, "Salt": true, "VarFiles": true, "Files": true, "Flags": true, "Commit": true,
		"Reads": true, "Generated": true, "Rollout": true, "RolloutVersion": true, "Values": true, "Options": true, // Variables is the digest of Values
		"Watched": true, "Written": true, // like Reads, they select the files of Inputs
		"Unrefreshed": true, "ReadOnly": true, "Ignored": true, "Causes": true, "Moves": true, // they describe the plan, whose digest is compared
		"SensitiveReads": true, "UnknownReads": true, "PresumedReads": true, // they affect only masking
		"Address": true, "Targets": true, // empty in this binding; see TestAddressesAndLogins in runner
		"Checks": true, // the verdicts decide
		"Unit":   true} // nil in this binding; see TestCompareUnit
	for i := range reflect.TypeFor[api.Binding]().NumField() {
		name := reflect.TypeFor[api.Binding]().Field(i).Name
		now := testBinding()
		reflect.ValueOf(&now).Elem().Field(i).SetZero()
		allowed := gate.Decide(gate.Facts{Warrant: issueWarrant(t), Now: now}).Allowed()
		if allowed != not[name] {
			t.Errorf("with %s unknown, allowed is %t", name, allowed)
		}
	}
}

// A conditional plan is never applied, even if every other check passes
// (docs/concepts/warrant.md#files).
func TestConditional(t *testing.T) {
	t.Parallel()
	w, err := gate.Issue(run, testBinding(), stackDir, nil, api.Summary{Create: 1}, created, "network", "dns")
	if err != nil {
		t.Fatal(err)
	}
	d := gate.Decide(gate.Facts{Warrant: w, Now: testBinding(), StackDir: stackDir})
	if d.Allowed() || len(d.Refusals()) != 1 || d.Refusals()[0].What != "upstream" {
		t.Fatalf("allowed %t: %+v", d.Allowed(), d.Refusals())
	}
	if want := "the plan is conditional on the planned outputs of network and dns"; d.Refusals()[0].Message != want {
		t.Errorf("got %q, want %q", d.Refusals()[0].Message, want)
	}
	// Removing the condition invalidates the checksum.
	w.Upstream = []string{}
	if d := gate.Decide(gate.Facts{Warrant: w, Now: testBinding(), StackDir: stackDir}); d.Allowed() {
		t.Error("a warrant edited to be unconditional was accepted")
	}
}

func TestUnsafe(t *testing.T) {
	t.Parallel()
	now := testBinding()
	now.Variables = fakeDigest("f")
	if gate.Unsafe(gate.CompareWithoutTool(testBinding(), now)) {
		t.Error("changed variables must not prevent running the tool to find other changes")
	}
	for name, move := range map[string]func(*api.Binding){
		"plan": func(b *api.Binding) { b.Plan = "" }, "tool": func(b *api.Binding) { b.Tool.Digest = fakeDigest("f") },
		"lock file": func(b *api.Binding) { b.LockFile = fakeDigest("f") }, "workspace": func(b *api.Binding) { b.Workspace = "prod" },
	} {
		now := testBinding()
		move(&now)
		if !gate.Unsafe(gate.CompareWithoutTool(testBinding(), now)) {
			t.Errorf("the tool would be started despite a changed %s", name)
		}
	}
}

func TestDecide(t *testing.T) {
	t.Parallel()
	hard := func(o api.Outcome) api.Verdict { return newVerdict(o, api.HardMandatory) }
	other := hard(api.Passed)
	other.Input = fakeDigest("f")
	for _, tc := range []struct {
		name      string
		policies  int
		verdicts  []api.Verdict
		want      string // "" is allowed
		violation bool
	}{
		{"no policy was named", 0, nil, "", false},
		{"passed", 1, []api.Verdict{hard(api.Passed)}, "", false},
		{"a failed advisory policy blocks nothing", 1, []api.Verdict{newVerdict(api.Failed, api.Advisory)}, "", false},
		{"failed", 1, []api.Verdict{hard(api.Failed)}, "the plan violates the policy policy/no-delete.cue (sha256:aaaaaaaaaaaa)", true},
		{"a soft failure blocks without an override", 1, []api.Verdict{newVerdict(api.Failed, api.SoftMandatory)},
			"the policy policy/no-delete.cue (sha256:aaaaaaaaaaaa) needs an override: there is none", true},
		{"errored blocks even when advisory", 1, []api.Verdict{newVerdict(api.Errored, api.Advisory)},
			"the policy policy/no-delete.cue (sha256:aaaaaaaaaaaa) could not be evaluated: it returned no outcome", true},
		{"an empty outcome", 1, []api.Verdict{hard("")},
			"the policy policy/no-delete.cue (sha256:aaaaaaaaaaaa) could not be evaluated: it returned no outcome", true},
		{"a selected policy was not evaluated", 2, []api.Verdict{hard(api.Passed)}, "2 policies were selected but 1 evaluated", true},
		{"a verdict on another plan", 1, []api.Verdict{other},
			"the policy policy/no-delete.cue (sha256:aaaaaaaaaaaa) evaluated a different plan", true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			d := gate.Decide(gate.Facts{Warrant: issueWarrant(t), Now: testBinding(), Policies: tc.policies, Verdicts: tc.verdicts})
			var got []string
			for _, r := range d.Refusals() {
				got = append(got, r.Message)
			}
			if strings.Join(got, "\n") != tc.want || d.Allowed() != (tc.want == "") || d.Violation() != tc.violation {
				t.Errorf("allowed %t, violation %t, %q; want %q", d.Allowed(), d.Violation(), got, tc.want)
			}
		})
	}
}

func TestZeroValuesRefuse(t *testing.T) {
	t.Parallel()
	var zero gate.Decision
	if zero.Allowed() || zero.Violation() || len(zero.Refusals()) == 0 {
		t.Error("the zero Decision must refuse with a reason and no violation")
	}
	if gate.Decide(gate.Facts{}).Allowed() {
		t.Error("empty Facts allowed the apply")
	}
}

func TestIssueRefuses(t *testing.T) {
	t.Parallel()
	for name, v := range map[string]api.Verdict{
		"failed": newVerdict(api.Failed, api.HardMandatory), "errored": newVerdict(api.Errored, api.Advisory), "no outcome": newVerdict("", api.HardMandatory),
	} {
		if w, err := gate.Issue(run, testBinding(), stackDir, []api.Verdict{v}, api.Summary{}, created); err == nil || w.Seal != "" {
			t.Errorf("a plan whose policy %s was given a warrant", name)
		}
	}
	incomplete := testBinding()
	incomplete.Tool.Digest = ""
	if _, err := gate.Issue(run, incomplete, stackDir, nil, api.Summary{}, created); err == nil {
		t.Error("a plan made by an unknown program was given a warrant")
	}
}
