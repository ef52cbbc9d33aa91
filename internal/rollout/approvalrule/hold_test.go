package approvalrule

import (
	"errors"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/settings"
)

func TestFindHold(t *testing.T) {
	const approval = "an approval"
	lacksOne := &forge.MergeOutlook{Unmet: []string{approval}, Approval: approval}
	required := func(name string, state forge.CheckState) []forge.CheckResult {
		return []forge.CheckResult{{Name: name, State: state, Required: true}}
	}
	for name, tt := range map[string]struct {
		checks       []forge.CheckResult
		outlook      *forge.MergeOutlook
		refusal      error
		reviews      bool
		kind, ending string
	}{
		"no protection":     {outlook: &forge.MergeOutlook{}, reviews: true},
		"no merge":          {reviews: true},
		"passed":            {checks: required("test", forge.Success)},
		"optional check":    {checks: []forge.CheckResult{{Name: "test", State: forge.Failure}}},
		"own check":         {checks: required("assize/apply", forge.Pending)},
		"named check":       {checks: required("assize/cost", forge.Failure), kind: v1.HoldChecksFailed, ending: "assize/cost"},
		"failed":            {checks: required("test", forge.Failure), outlook: lacksOne, kind: v1.HoldChecksFailed, ending: "failed: test"},
		"pending":           {checks: required("test", forge.Pending), outlook: lacksOne, reviews: true, kind: v1.HoldChecksPending, ending: "finished: test"},
		"pending, no merge": {checks: required("test", forge.Pending), outlook: lacksOne, kind: v1.HoldUnmergeable, ending: "the rule can give one"},
		"unreadable":        {refusal: errors.New("no access"), kind: v1.HoldUnmergeable, ending: "no access"},
		"review":            {outlook: lacksOne, kind: v1.HoldUnmergeable, ending: "the rule can give one"},
		"supplied review":   {outlook: lacksOne, reviews: true},
		"other rule":        {outlook: &forge.MergeOutlook{Unmet: []string{approval, "more"}, Approval: approval}, reviews: true, kind: v1.HoldUnmergeable, ending: "requires more"},
		"no dismissal": {
			outlook: &forge.MergeOutlook{Unmet: []string{approval}, Approval: approval, NoApproval: forge.KeepsApprovals}, reviews: true,
			kind: v1.HoldUnmergeable, ending: forge.KeepsApprovals,
		},
	} {
		facts := MergeFacts{Status: forge.MergeStatus{Checks: tt.checks}, Outlook: tt.outlook, Refusal: tt.refusal}
		if got := facts.FindHold(settings.ApprovalRule{ForgeReview: tt.reviews}); got.Kind != tt.kind || !strings.HasSuffix(got.Reason, tt.ending) {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestDigestSurvivesARebase(t *testing.T) {
	digest := func(before, after string) string {
		return ReadCode([]File{{Name: "a.tfvars", Before: []byte(before), After: []byte(after)}}).Digest
	}
	original := digest("a = 1\nb = 1\n", "a = 3\nb = 1\n")
	for name, tt := range map[string]struct {
		before, after string
		same          bool
	}{
		"another line":      {before: "a = 1\nb = 2\nc = 1\n", after: "a = 3\nb = 2\nc = 1\n", same: true},
		"another old value": {before: "a = 2\n", after: "a = 3\n", same: true},
		"a comment":         {before: "a = 1\n", after: "# why\n\na   = 3\n", same: true},
		"another new value": {before: "a = 1\nb = 1\n", after: "a = 4\nb = 1\n"},
		"a second edit":     {before: "a = 1\nb = 1\n", after: "a = 3\nb = 2\n"},
	} {
		if (digest(tt.before, tt.after) == original) != tt.same {
			t.Errorf("%s: the digest must be the same: %t", name, tt.same)
		}
	}
	if digest("a = 1\nb = 1\n", "a = 1\n") == digest("a = 1\nb = 1\n", "b = 1\n") {
		t.Error("two removals have the same digest")
	}
}

func TestRuleSuppliesNoReviewThatTheForgeDoesNotNeed(t *testing.T) {
	for approval, want := range map[string]bool{"": false, "an approval": true} {
		facts := MergeFacts{Outlook: &forge.MergeOutlook{Approval: approval}}
		if got := facts.SuppliesReview(settings.ApprovalRule{ForgeReview: true}); got != want {
			t.Errorf("%q: got %t", approval, got)
		}
	}
}
