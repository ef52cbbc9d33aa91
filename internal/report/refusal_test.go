package report_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
)

func TestCommentsLinkEachRefusalCodeOnce(t *testing.T) {
	refusals := []api.Refusal{
		{What: "review", Message: "it is a draft"},
		{What: "review", Message: "it has conflicts"},
		{What: "lock", Message: "it is locked"},
	}
	const want = "manual: `docs/reference/refusals.md#review`, `docs/reference/refusals.md#lock`"
	for _, got := range []string{report.GateRefusals(refusals), report.RolloutHeading(v1.Rollout{Blockers: refusals})} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
}
