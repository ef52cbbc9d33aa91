//go:build integration

package pullrequest_test

import "testing"

func TestApprovalSurvivesTheBase(t *testing.T) {
	for name, tt := range map[string]struct{ settings, want string }{
		"merged":     {settings: oneApproval, want: "Ready to apply"},
		"up to date": {settings: oneApproval + "  require_up_to_date: true\n", want: "behind its base for: dns"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, files{"assize.yaml": tt.settings})
			p := w.openPull("change", setDNS("d2"))
			p.awaitComment("have 0")
			w.Review(p.number, "bob", "APPROVED")
			p.awaitComment("Ready")

			tip := w.Commit("main", files{"dns/other.tf": "# a colleague's\n"})
			w.waitUntil("the new base", func() (any, bool) { r := p.latestRollout(); return r, r.BaseCommit == tip })
			p.awaitComment(tt.want, p.latestRollout().ID)
		})
	}
}

func TestKeepApprovals(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": oneApproval})
	p := w.openPull("change", setDNS("d2"))
	p.awaitComment("have 0")
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready")
	p.pushChanges(files{"README.md": "edited"})
	p.awaitComment("have 0", "`apply.keep_approvals` would have kept")

	w.Commit("main", files{"assize.yaml": oneApproval + "  keep_approvals: true\n"})
	p.awaitComment("Ready")
	for _, hidden := range []string{"dns/provisioner.tf", ".assize/hooks/pre-apply.sh"} {
		p.pushChanges(files{hidden: "# no plan shows this\n"})
		p.awaitComment("have 0")
		p.pushChanges(files{hidden: ""})
		p.awaitComment("Ready")
	}
	w.Dismiss(p.number, "bob")
	p.awaitComment("have 0")
}
