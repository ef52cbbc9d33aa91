//go:build integration

package pullrequest_test

import (
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

// driftIssues leaves out the issues about a branch's unapplied changes.
func (w *world) driftIssues() []githubtest.Issue {
	return slices.DeleteFunc(w.Issues(), func(i githubtest.Issue) bool { return !strings.HasPrefix(i.Title, "Drift") })
}

func (w *world) awaitIssue(title string, closed bool) (found githubtest.Issue) {
	w.t.Helper()
	w.waitUntil("the issue "+title, func() (any, bool) {
		all := w.Issues()
		i := slices.IndexFunc(all, func(i githubtest.Issue) bool { return i.Title == title && i.Closed == closed })
		if i >= 0 {
			found = all[i]
		}
		return all, i >= 0
	})
	return found
}

// askOnIssue writes a command, and waits for an answer with the given text.
func (w *world) askOnIssue(issue githubtest.Issue, user, command, answer string) {
	w.t.Helper()
	w.awaitIdle()
	before := len(w.Comments(issue.Number)) + 1
	w.Comment(issue.Number, user, command)
	w.waitUntil("the answer "+answer, func() (any, bool) {
		later := w.Comments(issue.Number)[before:]
		return later, slices.ContainsFunc(later, func(c githubtest.Comment) bool { return strings.Contains(c.Body, answer) })
	})
}

// The simulation has the variants. The server does not poll here, so each answer needs its webhook.
func TestRepairByComments(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "apply: {require_approvals: 1, require_checks: [ci]}\ndrift: {open_issue: true}\n"})
	w.ReportStatus(w.Commit("main", setDNS("hotfix")), "ci", "success")
	pending := w.awaitIssue("Unapplied changes on `main`", false)
	if !containsAll(pending.Body, []string{"hotfix", "`assize approve`"}) {
		t.Errorf("the issue lacks the plan or the next step:\n%s", pending.Body)
	}
	w.askOnIssue(pending, "ann", "assize apply", "need 1 approval")
	w.askOnIssue(pending, "bob", "assize approve", "**Approved**")
	w.askOnIssue(pending, "ann", "assize apply", "Apply succeeded")
	w.awaitIssue(pending.Title, true)
	w.askOnIssue(pending, "ann", "assize plan", "this issue is finished")

	w.setCloud("dns", "edited")
	w.must(w.sendRequest(v1.StartDrift{Repository: w.repository}))
	drift := w.awaitIssue("Drift in `dns`", false)
	w.askOnIssue(drift, "ann", "assize plan", "edited")
	w.askOnIssue(drift, "bob", "assize approve", "**Approved**")
	w.askOnIssue(drift, "ann", "assize apply", "Apply succeeded")
	w.awaitIssue(drift.Title, true)
	w.expectApplied("dns=hotfix", "dns=hotfix")
	if all := w.Issues(); len(all) != 2 {
		t.Errorf("got the issues %+v", all)
	}
}

func TestOverrideOnIssue(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies + "    enforcement: soft_mandatory\npolicy_owners: {users: [bob]}\n"})
	hotfix := w.Commit("main", setDNS("bad"))
	pending := w.awaitIssue("Unapplied changes on `main`", false)
	if !containsAll(pending.Body, []string{"denied unless overridden", "ask `bob` to comment `assize override dns", "- " + hotfix[:10] + " `"}) {
		t.Errorf("the issue lacks the denial, the way on or the commit:\n%s", pending.Body)
	}
	w.askOnIssue(pending, "ann", "assize apply", "ask `bob` to comment")
	w.askOnIssue(pending, "ann", "assize override --reason mine", "`ann` is not a policy owner")
	w.askOnIssue(pending, "bob", "assize override net --reason agreed", "no stack of this issue matches")
	w.expectApplied()
	w.askOnIssue(pending, "bob", "assize override --reason agreed", "then comment `assize apply`")
	w.askOnIssue(pending, "ann", "assize apply", "Apply succeeded")
	w.expectApplied("dns=bad")
}

func TestDeniedMergeGetsAnIssue(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": policies + "    enforcement: soft_mandatory\npolicy_owners: {users: [bob]}\n"})
	p := w.openPull("change", setDNS("bad"))
	p.awaitComment("--reason TEXT")
	w.Merge(p.number, "ann")
	pending := w.awaitIssue("Unapplied changes on `main`", false)
	if !strings.Contains(pending.Body, "**Not applied yet:**\n- #1, by") {
		t.Errorf("the issue does not name the pull request:\n%s", pending.Body)
	}
	w.askOnIssue(pending, "bob", "assize override --reason agreed", "**Overridden** by `bob`")
}
