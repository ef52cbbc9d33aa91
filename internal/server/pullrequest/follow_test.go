//go:build integration

package pullrequest_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

const (
	twoApprovals = "apply: {require_approvals: 2}\n"
	prodOnLive   = "branches: {live: ['prod/**']}\n"
)

func combine(all ...files) files {
	combined := files{}
	for _, part := range all {
		maps.Copy(combined, part)
	}
	return combined
}

func TestRequirementsFollowTheStack(t *testing.T) {
	db, renamed := stackWithAddress("prod/db", "db"), stackWithAddress("prod/orders", "db")
	strict, deleted := files{"prod/db/.assize.yaml": twoApprovals}, files{"prod/db": ""}
	owned := files{"assize.yaml": prodOnLive + "apply: {require_codeowner_review: true}\n", "CODEOWNERS": "* @bob\n/prod/db/ @dba\n"}
	for name, tt := range map[string]struct {
		both       files
		main, live []files
		want       string
	}{
		"deleted":                  {both: combine(db, strict), main: []files{deleted}, want: "need 2 approvals"},
		"raised, then deleted":     {both: db, main: []files{strict, deleted}, want: "need 2 approvals"},
		"renamed, then raised":     {both: db, main: []files{combine(deleted, renamed), {"prod/orders/.assize.yaml": twoApprovals}}, want: "need 2 approvals"},
		"only on its branch":       {live: []files{combine(db, strict)}, want: "need 2 approvals"},
		"broken on its branch":     {live: []files{combine(db, strict), {"prod/db/.assize.yaml": "apply: ["}}, want: "need 2 approvals"},
		"deleted with its owner":   {both: db, main: []files{owned, combine(deleted, files{"CODEOWNERS": "* @bob\n"})}, want: "dba"},
		"lowered on the default":   {both: combine(db, strict), main: []files{{"prod/db/.assize.yaml": ""}}, want: "Ready to apply"},
		"below the root, and gone": {both: combine(db, files{"assize.yaml": prodOnLive + twoApprovals, "prod/db/.assize.yaml": "apply: {require_approvals: 0}\n"}), main: []files{deleted}, want: "Ready to apply"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, combine(files{"assize.yaml": prodOnLive}, tt.both))
			w.Reset("live", "main")
			for _, change := range tt.main {
				w.Commit("main", change)
			}
			for _, change := range tt.live {
				w.Commit("live", change)
			}
			w.openInto("live", "hotfix", files{"prod/db/.assize.yaml": "apply: {require_approvals: 0} # edited\n"}).awaitComment(tt.want)
		})
	}
}

func TestDeletedStackKeepsRequirementsUnderAnotherKey(t *testing.T) {
	w := newWorld(t, combine(stackWithAddress("db", "db"), files{"db/.assize.yaml": twoApprovals}))
	w.awaitIdle()
	w.Commit("main", files{"db": ""})
	w.openPull("restore", stackWithAddress("old-db", "db")).awaitComment("need 2 approvals")
	w.openPull("unrelated", stackWithAddress("cache", "cache")).awaitComment("Ready to apply")
}

func TestStackOfAnotherBranchKeepsItsRequirements(t *testing.T) {
	w := newWorld(t, nil)
	w.Reset("live", "main")
	db, strict := stackWithAddress("prod/db", "db"), files{"prod/db/.assize.yaml": twoApprovals}
	w.Commit("live", combine(db, strict))
	w.Commit("main", files{"assize.yaml": prodOnLive})
	w.waitUntil("the state of the unplanned stack", func() (any, bool) {
		all, err := w.store.RepositoryStacks(t.Context(), w.repository)
		w.must(err)
		return all, all["prod/db"].State.ID != ""
	})

	w.openPull("copy", files{"copy/main.tf": strings.Replace(db["prod/db/main.tf"], "created", "edited", 1)}).awaitComment("need 2 approvals", "prod/db", "shares_with")
	w.openPull("without-settings", db).awaitComment("lowers the requirements of", "prod/db")
	w.openPull("with-settings", combine(db, strict)).awaitChecks(forge.Success, forge.Success)
}

func TestLoweringNeedsTheStacksApprovals(t *testing.T) {
	for name, root := range map[string]string{"own branch": "{}\n", "environment branch": "branches: {live: [dns]}\n"} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, files{"assize.yaml": root, "dns/.assize.yaml": "apply: {require_approvals: 1}\n"})
			w.openPull("raise", files{"dns/.assize.yaml": twoApprovals}).awaitChecks(forge.Success, forge.Success)

			p := w.openPull("lower", files{"dns/.assize.yaml": ""})
			p.awaitComment("ready to merge", "1 approval")
			p.awaitChecks(forge.Success, forge.Pending)
			w.Review(p.number, "bob", "APPROVED")
			p.awaitChecks(forge.Success, forge.Success)
		})
	}
}

func TestNobodyLowersARequirementAlone(t *testing.T) {
	w := newWorld(t, files{"dns/.assize.yaml": "apply: {require_checks: [ci]}\n", "app/.assize.yaml": "apply: {allowed_teams: [acme/ops]}\n"})
	w.gh.SetTeam("acme/ops", "bob")
	for dir, want := range map[string]string{"dns": "needs 1 approval", "app": "widens apply.allowed_teams"} {
		p := w.openPull(dir, files{dir + "/.assize.yaml": ""})
		p.awaitComment(want)
		p.awaitChecks(forge.Success, forge.Pending)
		w.Review(p.number, "bob", "APPROVED")
		p.awaitChecks(forge.Success, forge.Success)
	}
}

func TestLoweringCoversAStackThatTheBaseAdds(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "apply: {require_all_checks: true}\n"})
	p := w.openPull("lower", files{"assize.yaml": "{}\n"})
	p.awaitComment("1 approval")
	w.Commit("main", combine(stackWithAddress("db", "db"), files{"db/.assize.yaml": twoApprovals}))
	p.awaitComment("2 approvals")
}

func TestUnknownStateKeepsRequirements(t *testing.T) {
	code := strings.Replace(stackFile("x", ""), `"local"`, `"http"`, 1)
	w := newWorld(t, files{"db/main.tf": code, "db/.assize.yaml": twoApprovals, "cache/main.tf": code, "dns/.assize.yaml": twoApprovals})
	w.openPull("rename", files{"db": "", "orders/main.tf": code}).awaitComment("these plans need 2 approvals")
	w.openPull("delete", files{"db": ""}).awaitComment("the merge needs 2 approvals")
	w.openPull("add", files{"queue/main.tf": code}).awaitComment("Ready to apply")
	p := w.openPull("delete-others", files{"cache": "", "dns": ""})
	p.awaitComment("would abandon the resources of: cache")
	p.postComment("ann", "assize skip cache --reason unused", "Skipped")
	p.awaitChecks(forge.Success, forge.Success)
}

func TestRenameOfLocalStateKeepsRequirements(t *testing.T) {
	w := newWorld(t, files{"dns/.assize.yaml": twoApprovals})
	w.setCloud("zone", "d1")
	p := w.openPull("rename", files{"dns": "", "zone/main.tf": stackFile("d1", "")})
	p.awaitComment("Not ready to merge", "need 2 approvals")
}

func TestReplacedOwnerMustApprove(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "apply: {require_codeowner_review: true}\n", "CODEOWNERS": "/dns/ @bob\n"})
	w.openPull("other", files{"CODEOWNERS": "/dns/ @bob\n/docs/ @ann\n"}).awaitChecks(forge.Success, forge.Success)

	p := w.openPull("replace", files{"CODEOWNERS": "/dns/ @eve\n"})
	p.awaitComment("other owners of: dns", "from bob")
	p.awaitChecks(forge.Success, forge.Pending)
	w.Review(p.number, "bob", "APPROVED")
	p.awaitChecks(forge.Success, forge.Success)
}

func TestLockFollowsForcedRename(t *testing.T) {
	w := newWorld(t, stackWithAddress("db", "db"))
	holder := w.openPull("first", files{"db/first.tf": "# edited\n"})
	holder.awaitComment("Ready to apply")
	holder.postComment("ann", "assize apply")
	holder.awaitComment("Applied 1 stack")

	w.Commit("main", files{"db": ""})
	p := w.openPull("second", stackWithAddress("orders", "db"))
	p.awaitComment("locked by #1")
	holder.postComment("ann", "assize unlock orders", "Unlocked `db`")
	p.awaitComment("Ready to apply")
}

func TestObjectionHoldsApplyAndMerge(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "apply: {auto_merge: squash}\n"})
	p := w.openPull("change", setDNS("d2"))
	w.Review(p.number, "bob", "CHANGES_REQUESTED")
	p.awaitComment("not ready to apply; changes requested", "changes are requested by bob")
	p.postComment("ann", "assize apply", "Apply refused", "changes are requested by bob")
	w.Review(p.number, "bob", "APPROVED")
	p.awaitComment("Ready to apply 1 stack")
	p.postComment("ann", "assize apply")
	p.mergedBy("squash")
}
