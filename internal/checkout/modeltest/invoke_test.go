//go:build integration && unix

package modeltest

import (
	"math/rand/v2"
	"testing"
)

// This file adds plans that only invoke a Terraform action, and so leave a stack's other work undone.

const (
	actionAddress = "action.cloud_task.flush"
	invokeFlag    = "--invoke=" + actionAddress
)

// TestInvokeHistories invokes actions before, between and after the plans and applies of rollouts.
func TestInvokeHistories(t *testing.T) {
	checkHistories(t, replay, func(w *world, random *rand.Rand) {
		u := user{world: w, random: random, edits: []string{"set", "output", "replace"}}
		u.do("use-terraform")
		for range 3 {
			u.playInvokeRound()
		}
		u.do("settle")
	})
}

func (u *user) playInvokeRound() {
	u.focus = u.pick(u.order...)
	if u.chance(70) {
		u.editStack()
	}
	if u.chance(60) {
		u.run("plan", u.pickSelection())
	}
	if u.chance(30) {
		u.run("apply", "")
	}

	key := u.pick(u.focus, u.focus, u.pick(u.order...))
	u.run("plan "+invokeFlag, key)
	if u.chance(30) {
		u.do("policy", u.pick("none", "no-invoke"))
	}
	if u.chance(20) {
		u.digress()
	}
	for percent := 90; u.chance(percent); percent = 45 {
		u.run("apply", u.pick("", "", key, key, "--all", u.pickSelection()))
	}
}

// checkInvocation checks that an action runs only from the very plan that the user asked for and saw last.
func (w *world) checkInvocation(p *plan) {
	if w.lastShown(p.stack) != p {
		w.violate("consent: unseen action", "the action of %s ran from another plan than the last one shown", p.stack)
	}
}

func invocationsJSON(p *plan) []document {
	if !p.invokes {
		return nil
	}
	return []document{{"address": actionAddress, "type": "cloud_task", "name": "flush", "provider_name": provider, "invoke_action_trigger": document{}}}
}
