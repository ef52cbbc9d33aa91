package starter_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/setup/starter"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/estatetest"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
)

// evaluate checks a recorded plan with the AWS pack, after some replacements in its files.
func evaluate(t *testing.T, recording string, replacements ...string) api.Verdict {
	t.Helper()
	source := policy.Source{Path: "policy-starter"}
	for name, data := range starter.Files([]string{"aws"}) {
		source.Files = append(source.Files, policy.File{Name: name, Data: []byte(strings.NewReplacer(replacements...).Replace(string(data)))})
	}
	p, err := plan.Decode(estatetest.Plan(t, recording))
	if err != nil {
		t.Fatal(err)
	}
	v, err := rules.Engine{}.Evaluate(source, p)
	if err != nil {
		t.Fatal(err)
	}
	v.Path, v.Enforcement = source.Path, api.HardMandatory
	return v
}

func denyingRules(v api.Verdict) (ids []string) {
	for _, f := range v.Findings {
		if f.Level == api.Deny {
			ids = append(ids, f.Rule)
		}
	}
	return slices.Compact(ids)
}

func TestPackDeniesOnlyHarm(t *testing.T) {
	t.Parallel()
	want := map[string][]string{
		"network-add-group-ssh":         {"open-ingress-inline"},
		"data-destroy-database-1":       {"keep-stateful-resources"},
		"data-destroy-database-2":       {"keep-stateful-resources"},
		"data-destroy-database-resized": {"keep-stateful-resources"},
	}
	for _, r := range estatetest.Recordings() {
		if diff := cmp.Diff(want[r.Name], denyingRules(evaluate(t, r.Name))); diff != "" {
			t.Errorf("%s (-want +got):\n%s", r.Name, diff)
		}
	}
}

func TestLimitOnDeletesSkipsHelpers(t *testing.T) {
	t.Parallel()
	noDeletes := []string{"value: 10", "value: 0"}
	withHelpers := []string{"value: 10", "value: 0", "except_type: [archive_file", "# [archive_file"}
	for _, tt := range []struct {
		recording    string
		replacements []string
		denied       bool
	}{
		{"app-release", noDeletes, false},
		{"app-release", withHelpers, true},
		{"data-drop-queue", noDeletes, true},
	} {
		if denied := slices.Contains(denyingRules(evaluate(t, tt.recording, tt.replacements...)), "limit-deletes"); denied != tt.denied {
			t.Errorf("%s with %q: denied is %t", tt.recording, tt.replacements, denied)
		}
	}
}

func TestMissingTagTakesOneLineOfComment(t *testing.T) {
	t.Parallel()
	for _, recording := range []string{"network-create", "data-create", "app-create"} {
		v := evaluate(t, recording, "tags_all.Owner", "tags_all.Unset")
		stack := v1.RolloutStack{Key: "shop"}
		report.StoreFindings(&stack, report.FindingLines([]api.Verdict{v}))
		text := comment.PullRequest(v1.Rollout{Stacks: []v1.RolloutStack{stack}})
		if n := strings.Count(text, "WARN owner-tag"); n != 1 || !strings.Contains(text, "<details><summary>Addresses of these ") {
			t.Errorf("%s: %d lines name the rule, or its addresses are not folded:\n%s", recording, n, text)
		}
		for _, f := range v.Findings {
			if !strings.Contains(text, f.Address) {
				t.Errorf("%s: the comment lacks %s", recording, f.Address)
			}
		}
	}
}
