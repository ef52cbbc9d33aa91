package comment_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/report/comment"
)

func TestFindingsOfOneRuleAreFolded(t *testing.T) {
	r, s := oneStack()
	for i := range 3 {
		s.Findings = append(s.Findings, fmt.Sprintf("DENY private (policy) a.bucket[%d]: make it private", i))
	}
	for i := range 68 {
		s.Findings = append(s.Findings, fmt.Sprintf("WARN owner (policy) a.queue[%d]: add an owner", i))
	}
	s.Findings = append(s.Findings, "WARN rotate (policy) a.key: rotate it")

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
