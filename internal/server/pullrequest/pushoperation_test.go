//go:build integration

package pullrequest_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/daemon"
)

// newTofuWorld requires an approval and a mergeable pull request, as assize init does.
func newTofuWorld(t *testing.T) *world {
	return newWorld(t, files{"assize.yaml": "tool: tofu\napply: {require_approvals: 1}\n"}, func(s *daemon.Settings) { s.Runs.Capacity = 2 })
}

// approvePlans approves as bob once the comment has all parts.
func (p *pull) approvePlans(parts ...string) {
	p.t.Helper()
	p.awaitComment(append(parts, "Changes in", "have 0")...)
	p.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
}

// mergeUnapplied returns the merge commit and the ID of its rollout.
func (p *pull) mergeUnapplied() (tip, id string) {
	p.t.Helper()
	tip = p.mergeAndGetCommit()
	return tip, p.awaitPushRollout(tip, forge.Pending, "Unapplied").ID
}

// mergeImport leaves an approved import of terraform_data.kept unapplied.
func (w *world) mergeImport() (tip, id string) {
	w.t.Helper()
	p := w.openPull("import", withResources("kept"))
	p.awaitComment("have 0")
	p.postComment("ann", "assize import dns terraform_data.kept abc", "Planning")
	p.approvePlans("`import terraform_data.kept`")
	return p.mergeUnapplied()
}

func TestMergedStateEditsKeepTheirApproval(t *testing.T) {
	w := newTofuWorld(t)
	_, id := w.mergeImport()
	w.rolloutCommand(w.server.Token, "apply "+id, 0, "Applied")

	p := w.openPull("remove", withResources())
	p.assertLacks(p.awaitComment("have 0"), "left unapplied")
	p.postComment("ann", "assize state rm dns terraform_data.kept", "Planning")
	p.approvePlans("forget terraform_data.kept")
	tip, _ := p.mergeUnapplied()
	p.expectReply("Merged without applying")
	p.postComment("ann", "assize apply")
	w.awaitPushRollout(tip, forge.Success, "Applied")
}

func TestLaterPullRequestsInheritAnImport(t *testing.T) {
	inherited := []string{"`import terraform_data.kept`", "left unapplied"}
	t.Run("applied", func(t *testing.T) {
		w := newTofuWorld(t)
		w.mergeImport()
		p := w.openPull("next", withResources("kept", "more"))
		p.approvePlans(inherited...)
		p.postComment("ann", "assize apply")
		p.awaitComment("Applied")
		w.awaitPushRollout(p.mergeAndGetCommit(), forge.Success, "Nothing to apply")
		p = w.openPull("last", withResources("more"))
		p.assertLacks(p.awaitComment("have 0", "destroy terraform_data.kept"), inherited...)
	})
	t.Run("merged", func(t *testing.T) {
		w := newTofuWorld(t)
		w.mergeImport()
		p := w.openPull("next", withResources("kept", "more"))
		p.approvePlans(inherited...)
		_, id := p.mergeUnapplied()
		p.expectReply("Merged without applying", "1 to import")
		w.rolloutCommand(w.server.Token, "apply "+id, 0, "Applied")
	})
	t.Run("declined", func(t *testing.T) {
		w := newTofuWorld(t)
		w.mergeImport()
		p := w.openPull("next", withResources("more"))
		p.awaitComment("1 stack failed", "assize reset dns")
		p.postComment("ann", "assize reset dns", "may now create or destroy")
		p.approvePlans()
		_, id := p.mergeUnapplied()
		w.rolloutCommand(w.server.Token, "apply "+id, 0, "Applied")
	})
}

// The fake runner ignores options, so each plan reads the same on the default branch.
func TestApprovalsOfMergedOptions(t *testing.T) {
	for name, c := range map[string]struct {
		login, command string
		code           int
		want           string
	}{
		"target":    {login: "ann", command: "plan dns -target=terraform_data.x", code: 0, want: "Applied"},
		"replace":   {login: "ann", command: "plan dns -replace=terraform_data.x", code: 3, want: "have 0"},
		"destroy":   {login: "ann", command: "destroy dns", code: 3, want: "have 0"},
		"requester": {login: "bob", command: "plan dns -target=terraform_data.x", code: 3, want: "have 0"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, files{"assize.yaml": oneApproval})
			p := w.openPull("change", setDNS("d2"))
			p.awaitComment("have 0")
			p.postComment(c.login, "assize "+c.command, "Planning")
			p.awaitComment("Changes in", "requested by")
			w.Review(p.number, "bob", "APPROVED")
			_, id := p.mergeUnapplied()
			w.rolloutCommand(w.server.Token, "apply "+id, c.code, c.want)
		})
	}
}
