package report_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
)

func rolloutWith(stacks int, text string) v1.Rollout {
	r := v1.Rollout{Verdict: "Ready", NextStep: "Apply."}
	for i := range stacks {
		r.Stacks = append(r.Stacks, v1.RolloutStack{Key: fmt.Sprint(text, i), Status: api.StackPlanned, Summary: &api.Summary{Destroy: 1}, Error: text, Overlaps: []int{i},
			Changes: []v1.PlannedChange{{Address: text, Action: "delete"}}, Findings: []string{text}, Plan: text, Difference: text, SinceApproval: text})
		r.Blockers, r.Warnings = append(r.Blockers, api.Refusal{What: "plan", Message: text}), append(r.Warnings, text)
		r.Removed, r.Checks = append(r.Removed, api.RemovedStack{Key: text}), append(r.Checks, v1.NamedCheck{Key: text, Summary: text})
	}
	return r
}

func TestRolloutCommentSize(t *testing.T) {
	order := regexp.MustCompile(`(?s)Assize: Ready.*Next:.*Destroys and replacements.*\| 1 \|.*more on the rollout's page`)
	for _, text := range []string{"stacks/production/network", strings.Repeat("𝒳", 300)} {
		if body := report.RolloutComment(rolloutWith(500, text)); len(body) >= 65_000 || !order.MatchString(body) {
			t.Errorf("%d bytes:\n%.2000s", len(body), body)
		}
	}
}

func TestRolloutCommentKeepsTextInert(t *testing.T) {
	body := report.RolloutComment(rolloutWith(1, "a` @all |\r@all\n\n</details> @all b"))
	outside := regexp.MustCompile("(?m)^    .*|``.*?``").ReplaceAllString(body, "")
	if strings.Contains(outside, "@all") || strings.Contains(body, "\r") || len(regexp.MustCompile(`(?m)^\| 1 (\|[^|\n]*){3}\|$`).FindString(body)) == 0 {
		t.Error(body)
	}
}
