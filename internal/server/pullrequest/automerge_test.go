//go:build integration

package pullrequest_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge/githubtest"
)

func newProtectedWorld(t *testing.T, ruleKeys, applyKeys string) *world {
	rule := strings.Replace(annsRule, "auto_apply: true", "auto_apply: true"+ruleKeys, 1)
	w := newWorld(t, files{"assize.yaml": oneApproval + "  auto_merge: squash\n" + applyKeys + rule}, enablePolling)
	w.Protect("assize/apply", "test")
	return w
}

func (p *pull) awaitMerge() {
	p.waitUntil("the merge", func() (any, bool) {
		r := p.latestRollout()
		return r, r.PullRequest.Merged
	})
}

func (w *world) countRequests(route string) int {
	return len(slices.DeleteFunc(w.gh.Traffic(), func(e githubtest.Exchange) bool { return !strings.HasSuffix(e.Route, route) }))
}

func TestRuleSuppliesTheForgesReview(t *testing.T) {
	w := newProtectedWorld(t, ", forge_review: true", "")
	p := w.openPull("bump", setDNS("traced"))
	p.awaitComment("which waits", "no ruleset dismisses stale approvals")

	w.AddReviewRule(map[string]any{"dismiss_stale_reviews_on_push": true})
	w.ReportCheck(p.head, "test", "failure")
	p.awaitComment("which waits: required checks failed: test")
	w.expectApplied()

	w.ReportCheck(p.head, "test", "success")
	p.awaitMerge()
	w.expectApplied("dns=traced")
	if n := w.countRequests("/dismissals"); n != 0 {
		t.Errorf("%d approvals were withdrawn", n)
	}
}

func TestExemptionFromReviewsKeepsTheChecks(t *testing.T) {
	w := newProtectedWorld(t, "", "  require_mergeable: false\n")
	p := w.openPull("bump", setDNS("traced"))
	w.ReportCheck(p.head, "test", "success")
	p.awaitComment("the merge could not follow", "more approving reviews")
	w.expectApplied()
	w.ExemptApp()
	p.awaitMerge()

	manual := w.openPull("manual", setNet("n2"))
	w.ReportCheck(manual.head, "test", "failure")
	manual.awaitComment("need 1 approval")
	w.Review(manual.number, "bob", "APPROVED")
	manual.awaitComment("Ready to apply")
	manual.postComment("ann", "assize apply", "Applied, but not merged", "required checks failed: test")
}

func TestRuleWaitsForSignedCommits(t *testing.T) {
	w := newProtectedWorld(t, ", forge_review: true", "")
	w.AddReviewRule(map[string]any{"dismiss_stale_reviews_on_push": true})
	w.RequireSignatures()
	p := w.openPull("bump", setDNS("traced"))
	w.ReportCheck(p.head, "test", "success")
	p.awaitComment("the merge could not follow", "requires signed commits")
	w.expectApplied()
	w.RequireSignatures(p.head)
	p.awaitMerge()
}
