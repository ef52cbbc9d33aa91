package comment_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/comment"
)

func TestFindingsOfOneRuleAreFolded(t *testing.T) {
	r, s := oneStack()
	v := api.Verdict{Path: "policy", Enforcement: api.HardMandatory}
	for i := range 3 {
		v.Findings = append(v.Findings, api.Finding{Level: api.Deny, Rule: "private", Address: fmt.Sprintf("a.bucket[%d]", i), Message: "make it private"})
	}
	for i := range 68 {
		v.Findings = append(v.Findings, api.Finding{Level: api.Warn, Rule: "owner", Address: fmt.Sprintf("a.queue[%d]", i), Message: "add an owner"})
	}
	v.Findings = append(v.Findings, api.Finding{Level: api.Warn, Rule: "rotate", Address: "a.key", Message: "rotate it"})
	report.StoreFindings(s, report.FindingLines([]api.Verdict{v}))

	text := comment.PullRequest(r)
	inOrder(t, text,
		"- DENY private (policy) 3 findings: make it private\n  - `a.bucket[0]`\n",
		"- WARN owner (policy) 68 findings: add an owner\n\n  <details><summary>Addresses of these 68 findings</summary>\n\n  - `a.queue[0]`\n",
		"  - `a.queue[67]`\n\n  </details>\n\n- WARN rotate (policy) `a.key`: rotate it\n",
		"! update a.web")
	if n := strings.Count(text, "a.queue["); n != 68 {
		t.Errorf("%d of 68 addresses are shown", n)
	}

	inOrder(t, comment.PullRequestWithin(r, 1200), "68 findings: add an owner", "rotate it", "Not shown: ")
}
