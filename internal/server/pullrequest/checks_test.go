//go:build integration

package pullrequest_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

// check waits for a check of the head whose title or summary contains text.
func (p *pull) check(name string, want forge.CheckState, text string) {
	p.t.Helper()
	p.until(name+" "+string(want), func() (any, bool) {
		got := p.Check(p.head, name)
		return got, got.State == string(want) && strings.Contains(got.Title+got.Summary, text)
	})
}

func TestRerunAndStackChecks(t *testing.T) {
	w := newWorld(t, nil)
	w.setCloud("net", "bad")
	p := w.open("change", files{"app/main.tf": stackFile("a2", "net"), "dns/main.tf": stackFile("d2", "")})
	p.check("assize/plan: app", forge.Failure, "Denied by policy")
	w.Rerun("check_run", p.head, "stranger")
	p.replied("has no write access")

	w.setCloud("net", "n1")
	w.Rerun("check_run", p.head, "bob")
	p.check("assize/plan: app", forge.Success, "Planned")
	w.setCloud("net", "bad")
	w.Rerun("check_suite", p.head, "bob")
	p.check("assize/plan: app", forge.Failure, "")
	if n, dns := len(p.rollouts()), p.Check(p.head, "assize/plan: dns"); n != 3 || dns.State != "" {
		t.Errorf("got %d rollouts and the check %+v, want 3 and none", n, dns)
	}
}
