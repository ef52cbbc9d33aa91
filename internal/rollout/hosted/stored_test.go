package hosted

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/rollout/require"
)

// releasedRollout has every requirement under the key that release 82f10ccc reads and writes.
const releasedRollout = `{
	"rules": {"approvals": 1, "code_owners": true, "four_eyes": true},
	"members": [{"key": "db", "teams": ["ops"], "owners": [["eve"]], "requires": {
		"approvals": 2, "mergeable": true, "checks": ["ci"], "all_checks": true, "checks_wait": 60000000000,
		"code_owner": true, "invalid_line": "CODEOWNERS:1", "plan_approval": true, "plan_comment": true,
		"branch": "live", "secrets": true}}]}`

// releasedConsent is that release's form of a [MergeConsent].
const releasedConsent = `{"stacks": {"db": {
	"approvals": 2, "mergeable": true, "checks": ["ci"], "all_checks": true, "four_eyes": true, "teams": ["ops"],
	"code_owner": true, "owners": [["eve"]], "invalid_line": "CODEOWNERS:1"}}}`

// newFullRequirements adds a value for each field that is newer than the released forms.
func newFullRequirements() require.Set { return newReleasedRequirements() }

func newReleasedRequirements() require.Set {
	return require.Set{
		Approvals: 2, Teams: []string{"ops"}, FourEyes: true,
		Mergeable: true, Checks: []string{"ci"}, AllChecks: true, ChecksWait: time.Minute,
		CodeOwner: true, Owners: [][]string{{"eve"}}, InvalidLine: "CODEOWNERS:1",
		PlanApproval: true, PlanComment: true,
	}
}

func mustDecode[T any](t *testing.T, text string) (value T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		t.Fatal(err)
	}
	return value
}

func mustEncode(t *testing.T, r *Rollout) string {
	t.Helper()
	text, err := r.Encode()
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// expectKeys compares decoded JSON. Like a release, it ignores the keys that want lacks.
func expectKeys(t *testing.T, got, want any) {
	t.Helper()
	isNewKey := func(path cmp.Path) bool {
		_, inObject := path.Last().(cmp.MapIndex)
		wanted, _ := path.Last().Values()
		return inObject && !wanted.IsValid()
	}
	if diff := cmp.Diff(want, got, cmp.FilterPath(isNewKey, cmp.Ignore())); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestStoredFormKeepsEveryRequirement(t *testing.T) {
	for field, value := range reflect.ValueOf(newFullRequirements()).Fields() {
		if value.IsZero() {
			t.Fatalf("give %s a value in newFullRequirements", field.Name)
		}
		var want require.Set
		reflect.ValueOf(&want).Elem().FieldByIndex(field.Index).Set(value)

		r := &Rollout{Baseline: Baseline{Rules: Rules{Root: require.Set{Approvals: 1}}}, Members: []*Member{memberRequiring("db", want)}}
		read := mustDecode[*Rollout](t, mustEncode(t, r))
		read.DecodeLegacy()
		if diff := cmp.Diff(want, read.Member("db").Requires); diff != "" {
			t.Errorf("%s (-want +got):\n%s", field.Name, diff)
		}
	}
}

func TestReleasedKeysAreRead(t *testing.T) {
	r := mustDecode[*Rollout](t, releasedRollout)
	r.DecodeLegacy()
	m := r.Member("db")
	if diff := cmp.Diff(newReleasedRequirements(), m.Requires); diff != "" || m.AppliedFrom != "live" || !m.NeedsSecrets {
		t.Errorf("branch %q, secrets %t (-want +got):\n%s", m.AppliedFrom, m.NeedsSecrets, diff)
	}
}

func TestReleasedKeysAreWritten(t *testing.T) {
	m := memberRequiring("db", newReleasedRequirements())
	m.AppliedFrom, m.NeedsSecrets = "live", true
	// Only the stack has four eyes, but the release reads them from the rules.
	r := &Rollout{Baseline: Baseline{Rules: Rules{Root: require.Set{Approvals: 1, CodeOwner: true}}}, Members: []*Member{m}}
	expectKeys(t, mustDecode[any](t, mustEncode(t, r)), mustDecode[any](t, releasedRollout))

	var c MergeConsent
	c.Require(r)
	text, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	expectKeys(t, mustDecode[any](t, string(text)), mustDecode[any](t, releasedConsent))
}

func TestStoredRequirementsOfRulesAndStackCombine(t *testing.T) {
	want := require.Set{Approvals: 1, CodeOwner: true, FourEyes: true, Mergeable: true}
	for _, text := range []string{
		`{"rules": {"approvals": 1, "code_owners": true, "four_eyes": true}, "members": [{}]}`,
		`{"members": [{"requires": {"approvals": 1, "code_owner": true, "four_eyes": true}}]}`,
	} {
		r := mustDecode[*Rollout](t, text)
		r.DecodeLegacy()
		if diff := cmp.Diff(want, r.Members[0].Requires); diff != "" {
			t.Errorf("%s (-want +got):\n%s", text, diff)
		}
	}
}

func TestDamagedRequirementIsAnError(t *testing.T) {
	if err := json.Unmarshal([]byte(`{"requires": {"approvals": "two"}}`), new(Member)); err == nil {
		t.Error("it was read as no requirement")
	}
}

// encoding/json silently drops the fields of two embedded structs that have the same name.
func TestGroupsShareNoJSONName(t *testing.T) {
	for _, whole := range []reflect.Type{reflect.TypeFor[Rollout](), reflect.TypeFor[Member]()} {
		groups := map[string]string{}
		for group := range whole.Fields() {
			if !group.Anonymous {
				continue
			}
			for field := range group.Type.Fields() {
				name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
				if other := groups[name]; other != "" && name != "-" {
					t.Errorf("%s and %s both store %q", other, group.Name, name)
				}
				groups[name] = group.Name
			}
		}
	}
}
