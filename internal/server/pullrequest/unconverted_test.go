//go:build integration

package pullrequest_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

func TestUnconvertedRequirementsStopApplies(t *testing.T) {
	unconverted := files{"assize.yaml": "", "atlantis.yaml": "version: 3\nprojects:\n  - dir: dns\n    apply_requirements: [approved]\n"}
	w := newWorld(t, unconverted)
	p := w.openPull("change", setDNS("d2"))
	p.awaitChecks(forge.Success, forge.Pending)
	p.postComment("ann", "assize apply", "Apply refused", "has requirements that Assize would ignore", "assize init")
	w.expectApplied()
}

func TestConvertingPullRequestCanBeMerged(t *testing.T) {
	w := newWorld(t, files{"assize.yaml": "", "atlantis.yaml": "projects: [{dir: dns, apply_requirements: [approved]}]\n"})
	p := w.openPull("convert", files{"assize.yaml": "apply: {require_approvals: 1}\n", "dns/main.tf": stackFile("d2", "")})
	p.awaitComment("this pull request adds it", "assize skip ** --reason setup")
	p.postComment("ann", "assize skip ** --reason setup", "Skipped")
	p.awaitChecks(forge.Success, forge.Success)
	w.must(w.Merge(p.number, "ann"))
	w.awaitIssue("Unapplied changes on `main`", false)
	w.expectApplied()
}
