package rollout

import (
	"encoding/json"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/require"
)

func memberRequiring(key string, q require.Set) *Member {
	return &Member{RolloutStack: v1.RolloutStack{Key: key}, Requires: q}
}

func TestMergeStatusRefusals(t *testing.T) {
	status := forge.MergeStatus{Unmet: []string{"reviews"}, Checks: []forge.CheckResult{
		{Name: "assize/apply", State: forge.Pending, Required: true},
		{Name: "assize/plan: net", State: forge.Failure, Required: true},
		{Name: "assize/cost", State: forge.Pending, Required: true},
		{Name: "assize/scan", State: forge.Success},
		{Name: "ci/test/linux", State: forge.Failure},
		{Name: "lint [go]", State: forge.Success},
	}}
	for name, c := range map[string]struct {
		q       require.Set
		onMerge bool
		want    string
	}{
		"nothing":               {want: ""},
		"protection":            {q: require.Set{Mergeable: true}, want: "required checks have not finished: assize/cost|branch protection requires reviews"},
		"protection on merge":   {q: require.Set{Mergeable: true}, onMerge: true},
		"glob":                  {q: require.Set{Checks: []string{"ci/*"}}, onMerge: true, want: "required checks failed: ci/test/linux"},
		"all":                   {q: require.Set{AllChecks: true}, onMerge: true, want: "required checks failed: ci/test/linux"},
		"name like a glob":      {q: require.Set{Checks: []string{"lint [go]"}}},
		"own check":             {q: require.Set{Checks: []string{"assize/apply"}}},
		"named":                 {q: require.Set{Checks: []string{"assize/lint", "assize/l*"}}},
		"named, failed":         {q: require.Set{Checks: []string{"assize/*"}}, want: "required checks failed: assize/* for prod"},
		"named, only a status":  {q: require.Set{Checks: []string{"assize/scan"}}, want: "required checks have not finished: assize/scan for prod"},
		"glob of a named check": {q: require.Set{Checks: []string{"*scan"}}, want: "required checks have not finished: *scan"},
		"not reported":          {q: require.Set{Checks: []string{"build"}}, want: "required checks have not finished: build"},
	} {
		r := &Remote{Rules: Rules{OnMerge: c.onMerge}, Members: []*Member{memberRequiring("dev", require.Set{}), memberRequiring("prod", c.q)}}
		r.Checks = []v1.NamedCheck{{Key: "prod", Name: "lint", Status: "warn"}, {Key: "prod", Name: "test", Status: "fail"}}
		var got []string
		for _, refusal := range r.MergeStatusRefusals(status, nil) {
			got = append(got, refusal.Message)
			if unreported := strings.Contains(c.want, "scan") || name == "not reported"; unreported != strings.Contains(refusal.Hint, "nothing has reported") {
				t.Errorf("%s: hint %q", name, refusal.Hint)
			}
		}
		if other := r.MergeStatusRefusals(status, []string{"dev"}); strings.Join(got, "|") != c.want || len(other) > 0 {
			t.Errorf("%s: got %q, and %v for another stack; want %q", name, got, other, c.want)
		}
	}
}

func TestReviewOfSelectedStacks(t *testing.T) {
	r := &Remote{}
	if err := json.Unmarshal([]byte(`{"rules": {"approvals": 1}, "members": [
		{"key": "dev", "requires": {"approvals": 0}},
		{"key": "prod", "requires": {"approvals": 2}},
		{"key": "stored-earlier"},
		{"key": "live", "requires": {"approvals": 0, "branch": "live"}}]}`), r); err != nil {
		t.Fatal(err)
	}
	r.DecodeLegacy()
	for selected, want := range map[string]string{
		"dev":            "",
		"dev prod":       "these plans need 2 approvals and have 0: prod",
		"stored-earlier": "these plans need 1 approval and have 0",
		"live":           "another branch applies: live",
	} {
		var got []string
		for _, refusal := range r.ReviewRefusals(require.Evidence{}, strings.Fields(selected)) {
			got = append(got, refusal.Message)
		}
		if strings.Join(got, "|") != want {
			t.Errorf("%s: got %q, want %q", selected, got, want)
		}
	}
}
