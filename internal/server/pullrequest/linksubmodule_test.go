//go:build integration

package pullrequest_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/daemon"
)

func TestLinkWithoutSubmodules(t *testing.T) {
	w := newWorld(t, withoutPolicies(), func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	module := w.gh.Repository("acme/modules").Commit("main", files{"file": "text"})
	tip := w.Commit("main", files{"vendor": githubtest.Submodule(module), ".gitmodules": gitmodulesEntry("vendor", "../modules.git"), "site/main.tf": "# no resources\n"})
	w.createWorkspace("with", `"working-directory":"site","vcs-repo":{"identifier":"acme/infra","ingress-submodules":true}`)
	if got := w.createWorkspace("without", `"working-directory":"site","vcs-repo":{"identifier":"acme/infra","ingress-submodules":false}`).warning; got != "" {
		t.Errorf("got the warning %q", got)
	}
	w.awaitLink("without", tip, "")
	w.awaitLink("with", "", "assize repo allow")

	w.allowSources("acme/*")
	p := w.openPull("probe", files{"site/main.tf": `resource "terraform_data" "probe" {
  lifecycle {
    precondition {
      condition     = fileexists("../vendor/file") == (terraform.workspace == "with")
      error_message = "wrong files"
    }
  }
}`})
	p.awaitComment("site:with", "site:without")
	w.waitUntil("both plans", func() (any, bool) {
		got := w.Check(p.head, "assize/plan")
		return got, got.State == string(forge.Success)
	})
}
