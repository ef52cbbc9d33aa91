package report

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
)

func TestProposedEntryIsNarrow(t *testing.T) {
	f := api.Finding{Rule: "deny", RuleID: "deny@1a2b3c4d", Address: `aws_route53_record.all["*.example.com"]`}
	want := `{rule: "deny@1a2b3c4d", address: "aws_route53_record.all[\"?.example.com\"]", stacks: ["dns/\\[eu\\]:prod"], reason:`
	if got := formatEntry(f, ExceptionScope{Stack: "dns/[eu]:prod"}); !strings.Contains(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
