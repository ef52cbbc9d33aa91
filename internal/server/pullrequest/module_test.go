//go:build integration

package pullrequest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/daemon"
)

// The hook reports what a phase gets: the length of KEY, and any settings for Git.
const reportingHook = "#!/bin/sh\necho \"key=${#KEY} git=$(env | grep -c '^GIT_CONFIG_')\"\n"

func TestPrivateModulesAndApplyOnlyVariables(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "tool: tofu\n", ".assize/hooks/post-plan.sh": reportingHook, ".assize/hooks/post-apply.sh": reportingHook},
		func(s *daemon.Settings) { s.Runs.Capacity = 2 })
	host, _, _ := strings.Cut(w.gh.Host, ":")
	w.gh.Repository("acme/inner").Commit("main", files{"main.tf": `resource "terraform_data" "x" { input = "from-inner" }`})
	w.gh.Repository("acme/outer").Commit("main", files{"m/main.tf": fmt.Sprintf(`module "inner" { source = "git::%s/acme/inner.git" }`, w.gh.URL)})
	w.allowSources("acme/outer")
	w.runAssize("variable set --repository acme/infra --env --sensitive --pull-requests KEY=reading")
	w.runAssize("variable set --repository acme/infra --env --sensitive --apply-only KEY=canary-writing")

	p := w.openPull("change", files{"db/main.tf": fmt.Sprintf(`terraform {
		  backend "local" {}
		}
		module "scp" { source = "git@%[1]s:acme/outer.git//m?ref=main&depth=1" }
		module "port" { source = "git::ssh://git@%[1]s:2222/ACME/outer//m" }`, host)})
	p.awaitComment("assize repo allow acme/infra acme/inner")
	p.awaitChecks(forge.Failure, forge.Failure)

	w.allowSources("acme/inner")
	p.postComment("ann", "assize plan")
	p.awaitComment("Ready to apply 1 stack", "2 to create", "from-inner")
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 1 stack")
	run := p.latestRollout().Stacks[0].Run
	w.runAssize("run logs "+run, "key=7 git=0", "key=14 git=0")
}
