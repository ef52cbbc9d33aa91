//go:build integration

package pullrequest_test

import (
	"slices"
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
)

func TestEnvironmentBranchIsNeverSilentlyUnapplied(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": liveBranch + oneApproval})
	status := func(commit string, state forge.CheckState, verdict string) {
		t.Helper()
		w.waitUntil("the status "+verdict, func() (any, bool) {
			got := w.Check(commit, "assize/apply: live")
			return []any{got, w.pushRollouts()}, got.State == string(state) && strings.Contains(got.Title, verdict)
		})
	}
	base := w.Reset("live", "main")
	w.waitUntil("the branch to be known", func() (any, bool) {
		return nil, w.queryCount(`SELECT count(*) FROM rollout_subjects WHERE record #>> '{branch_tips,live}' = '`+base+`'`) == 1
	})

	// The branch cannot weaken its gate, and net is not its stack.
	tip := w.Commit("live", files{"dns/main.tf": stackFile("bad", ""), "net/main.tf": stackFile("n2", ""), "assize.yaml": "version: 1\n"})
	status(tip, forge.Failure, "Policy denies 1 stack")
	w.Commit("main", files{"assize.yaml": liveBranch + strings.TrimPrefix(oneApproval, policies)})
	status(tip, forge.Pending, "Unapplied changes in 1 stack")
	live := slices.DeleteFunc(w.pushRollouts(), func(r v1.Rollout) bool { return r.Commit != tip }) // the default branch has one too
	if r := mustCall[v1.Rollout](w, v1.ShowRollout{Rollout: live[0].ID}); len(r.Blockers) != 1 || !strings.Contains(r.Blockers[0].Message, "need 1 approval") {
		t.Errorf("got the blockers %+v", r.Blockers)
	}
	status(w.Commit("live", setDNS("d1")), forge.Success, "Nothing to apply")

	p := w.openInto("live", "change", setDNS("d2"))
	p.awaitComment("have 0")
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	w.must(w.Merge(p.number, "ann"))
	tip = w.Reset("copy", "live")
	p.expectReply("Merged without applying", "`dns`")
	p.postComment("ann", "assize apply")
	status(tip, forge.Success, "Applied 1 stack")
	w.expectApplied("dns=d2")
	w.awaitIdle()
}

func TestFourEyesCountsPushersAsAuthors(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval + "  four_eyes: true\n", "dns/.assize.yaml": "aliases: [net]\n"})
	w.SetRole("cat", "write")
	p := w.openPull("change", setDNS("d2"))
	p.head = w.CommitAs("bob", p.branch, setDNS("d3"))
	p.awaitComment("have 0", "those who pushed: bob")
	w.Review(p.number, "bob", "APPROVED")
	p.postComment("bob", "assize apply", "that you have pushed to", "have 0")
	p.postComment("cat", "assize apply -p net", "have 0") // the alias wins over the directory

	p.mergeAndGetCommit()
	p.expectReply("Merged without applying")
	p.postComment("bob", "assize apply", "that you have pushed to", "have 0")
	w.expectApplied()
}
