//go:build integration

package compat

import "strings"

// recordLinks leaves a linked policy set and module with one version each, and a linked stack
// whose run needs approval.
func recordLinks(s forgeSession) {
	s.runAssize("stack create linked")
	s.runAssize("stack set linked --execution-mode remote")
	s.runAssize("repo link acme/infra --stack linked --directory linked")
	s.runAssize("repo link acme/infra --policy-set base --directory policies")
	s.runAssize("repo link acme/infra --module label/any --directory label")
	s.repository.Tag("v1.0.0", s.repository.Tip())
	s.awaitModule("1.0.0")

	commit := s.repository.Commit("main", map[string]string{"linked/main.tf": resourceWith("two")})
	s.awaitOutput("run list linked --json", commit)
	s.writeFile("linked.run", firstID(s.t, s.runAssize("run list linked --json")))
	s.awaitRun("linked", "needs_approval")
}

// continueLinks applies the released run, and checks that each link follows only new commits.
func continueLinks(s forgeSession) {
	// Earlier releases accepted the link without the exclusion, whose absence now holds the waiting run.
	const ban = "a link cannot enforce"
	s.awaitOutput("run list linked --json", ban)
	s.repository.Commit("main", map[string]string{"assize.yaml": repositorySettings})
	s.waitUntil("the end of the hold", func() (any, bool) {
		out := s.runAssize("run list linked --json")
		return out, !strings.Contains(out, ban)
	})
	s.runAssize("run approve " + s.run("linked"))
	s.awaitRun("linked", "applied")
	s.expectOutput(0, "state pull linked", `"two"`)

	commit := s.repository.Commit("main", map[string]string{
		"linked/main.tf": resourceWith("three"), "policies/p.rego": strings.Replace(policyText, "bad input", "reworded", 1),
	})
	s.repository.Tag("v1.1.0", commit)
	s.awaitOutput("run list linked --json", commit)
	s.awaitModule("1.0.0")
	s.awaitModule("1.1.0")

	for _, line := range []string{"run list linked --json", "policy list base --json"} {
		s.waitUntil("two entries from assize "+line, func() (any, bool) {
			out := s.runAssize(line)
			return out, len(asList(decodeAll(s.t, out)[0])) == 2
		})
	}
}

func (s *session) awaitModule(version string) {
	s.t.Helper()
	s.waitUntil("version "+version+" of the module", func() (any, bool) {
		modules := s.adminRequest(200, "GET", "/api/v2/organizations/default/registry-modules", "")
		return modules, strings.Contains(modules, `"`+version+`"`)
	})
}
