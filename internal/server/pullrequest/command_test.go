//go:build integration

package pullrequest_test

import (
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
)

func TestApplyDoesNotCoverLaterPlans(t *testing.T) {
	w := newWorld(t, nil)
	planDNS, planNew := w.pauseAt("plan dns"), w.pauseAt("plan new")
	p := w.openPull("change", files{"dns/main.tf": stackFile("d2", ""), "new/main.tf": stackFile("x", "")})
	planDNS()
	planNew()
	w.waitUntil("the announcement", func() (any, bool) {
		check := p.Check(p.head, "assize/plan")
		return check, check.Title == "Planning 2 stacks · dns, new"
	})

	// Without webhooks, the server reads this when the last plan ends.
	w.gh.SetDeliveries(0)
	p.postComment("ann", "assize apply dns")
	time.Sleep(time.Second) // comments have whole seconds
	planDNS()
	w.waitUntil("the plan of dns", func() (any, bool) {
		dns := p.latestRollout().Stacks[0]
		return dns, dns.Status == api.StackPlanned
	})
	planNew()
	p.expectReply("Apply refused")
	p.awaitComment("Ready to apply 2")
	w.expectApplied()

	w.gh.SetDeliveries(1)
	p.postComment("ann", "assize apply")
	p.awaitComment("Applied 2")
}

func TestSecondCommandGetsAReply(t *testing.T) {
	w := newWorld(t, nil)
	p := w.openPull("change", files{"dns/main.tf": stackFile("d2", ""), "new/main.tf": stackFile("x", "")})
	p.awaitComment("Ready to apply 2")
	p.postComment("ann", "assize apply dns\nassize apply new", "Further commands ignored")
	p.awaitComment("Ready to apply 1")
	w.expectApplied("dns=d2")
}
