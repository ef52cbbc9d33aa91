package require

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/internal/settings"
)

func newFullSet() Set {
	return Set{
		Approvals: 2, Teams: []string{"ops"}, FourEyes: true,
		Mergeable: true, Checks: []string{"ci"}, AllChecks: true, ChecksWait: time.Minute,
		CodeOwner: true, Owners: [][]string{{"eve"}}, InvalidLine: "CODEOWNERS:1",
		PlanApproval: true, PlanComment: true,
	}
}

// splitFields returns a set with just one field for each field of [Set], by name.
func splitFields(t *testing.T) map[string]Set {
	t.Helper()
	sets := map[string]Set{}
	for field, value := range reflect.ValueOf(newFullSet()).Fields() {
		var s Set
		reflect.ValueOf(&s).Elem().FieldByIndex(field.Index).Set(value)
		if s.IsZero() {
			t.Fatalf("give %s a value in newFullSet", field.Name)
		}
		sets[field.Name] = s
	}
	return sets
}

func TestStrictestKeepsEveryField(t *testing.T) {
	for name, s := range splitFields(t) {
		for _, got := range []Set{s.Strictest(Set{}), Set{}.Strictest(s), s.Strictest(s)} {
			if !reflect.DeepEqual(got, s) {
				t.Errorf("%s: got %+v, want %+v", name, got, s)
			}
		}
	}
}

func TestLoweredByCoversEveryField(t *testing.T) {
	exceptions := []string{
		"Owners", "InvalidLine", // they depend on the changed files
		"ChecksWait", // it protects nothing
	}
	for name, s := range splitFields(t) {
		want := s
		if slices.Contains(exceptions, name) {
			want = Set{}
		}
		if got := s.LoweredBy(Set{}); !reflect.DeepEqual(got, want) {
			t.Errorf("removing %s lowers %+v, want %+v", name, got, want)
		}
		for _, got := range []Set{s.LoweredBy(s), Set{}.LoweredBy(s)} {
			if !got.IsZero() {
				t.Errorf("keeping or adding %s lowers %+v", name, got)
			}
		}
	}
}

func TestFromReadsEveryField(t *testing.T) {
	declarations := map[string]string{
		"Approvals":    "apply: {require_approvals: 2}",
		"Teams":        "apply: {allowed_teams: [ops]}",
		"FourEyes":     "apply: {four_eyes: true}",
		"Mergeable":    "apply: {require_mergeable: false}",
		"Checks":       "apply: {require_checks: [ci]}",
		"AllChecks":    "apply: {require_all_checks: true}",
		"ChecksWait":   "apply: {wait_for_checks: 1m}",
		"CodeOwner":    "apply: {require_codeowner_review: true}",
		"PlanApproval": "plan: {require_approval: true}",
		"PlanComment":  "plan: {require_comment: true}",
	}
	for name, want := range splitFields(t) {
		if name == "Owners" || name == "InvalidLine" { // they come from CODEOWNERS
			continue
		}
		root, err := settings.ParseRoot("assize.yaml", []byte("version: 1\n"+declarations[name]))
		if err != nil {
			t.Fatal(err)
		}
		effective, err := settings.Resolve(root, "db", &settings.Directory{}, "", "")
		if err != nil {
			t.Fatal(err)
		}
		want.Mergeable = name != "Mergeable" // it is on by default
		if diff := cmp.Diff(want, From(root, effective)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestChangedValues(t *testing.T) {
	teams := func(names ...string) Set { return Set{Teams: names} }
	checks := func(names ...string) Set { return Set{Checks: names} }
	for _, tc := range []struct {
		name                           string
		was, later, strictest, lowered Set
	}{
		{name: "more approvals", was: Set{Approvals: 1}, later: Set{Approvals: 2}, strictest: Set{Approvals: 2}},
		{name: "fewer approvals", was: Set{Approvals: 2}, later: Set{Approvals: 1}, strictest: Set{Approvals: 2}, lowered: Set{Approvals: 2}},
		{name: "fewer teams are stricter", was: teams("a", "b"), later: teams("b"), strictest: teams("b")},
		{name: "more teams are weaker", was: teams("a"), later: teams("a", "b"), strictest: teams("a"), lowered: teams("a")},
		{name: "other teams do not replace the first", was: teams("a"), later: teams("b"), strictest: teams("a"), lowered: teams("a")},
		{name: "checks add up", was: checks("a", "b"), later: checks("b", "c"), strictest: checks("a", "b", "c"), lowered: checks("a")},
	} {
		if got := tc.was.Strictest(tc.later); !reflect.DeepEqual(got, tc.strictest) {
			t.Errorf("%s: the strictest is %+v, want %+v", tc.name, got, tc.strictest)
		}
		if got := tc.was.LoweredBy(tc.later); !reflect.DeepEqual(got, tc.lowered) {
			t.Errorf("%s: lowers %+v, want %+v", tc.name, got, tc.lowered)
		}
	}
}
