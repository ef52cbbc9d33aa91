//go:build integration

package pullrequest_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

func TestNamedApplyPassesUnrelatedFailure(t *testing.T) {
	w := newWorld(t, nil)
	p := w.open("change", files{"one/main.tf": stackFile("broken", ""), "two/main.tf": stackFile("t", ""), "user/main.tf": stackFile("u", "one")})
	p.shows("Ready")
	p.say("ann", "assize apply one")
	p.shows("1 stack failed")
	p.say("ann", "assize apply user", "failed: one")
	p.say("ann", "assize apply two")
	w.until("the apply of two", func() (any, bool) {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.cloud["two"], w.cloud["two"] == "t"
	})
	p.checks(forge.Failure, forge.Failure)
}

func TestRevertAfterUnlockIsPlanned(t *testing.T) {
	w := newWorld(t, nil)
	p := w.open("change", setDNS("d2"))
	p.shows("Ready")
	p.say("ann", "assize apply")
	p.shows("Applied")
	p.say("ann", "assize unlock", "Unlocked")
	p.push(setDNS("d1"))
	p.shows("Ready to apply 1 stack")
}

func TestStackThatNeverStartedMayBeRemoved(t *testing.T) {
	w := newWorld(t, nil)
	grant := w.pause("grant new")
	p := w.open("change", files{"new/main.tf": stackFile("x", ""), "kept/main.tf": stackFile("k", "")})
	p.shows("Ready")
	p.say("ann", "assize apply new")
	grant()
	p.push(files{"new": ""})
	p.shows("Ready to apply 1 stack")
	grant()
}
