package flow

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

func TestApplyWaitsForAReplan(t *testing.T) {
	finished := func(st *State) {
		st.Rollout.Status = v1.RolloutPlanned
		dbOf(st).Status = api.StackPlanned
	}
	overtakes := func(st *State) { st.newPlans = []string{"db"} }
	automatic := func(st *State) { st.Rollout.Automatic = true }
	newHead := func(st *State) { st.Rollout.Head, st.PullRequest.Head = "newer", "newer" }
	later := func(st *State) { st.Now = st.Now.Add(2 * time.Hour) }
	for _, tc := range []struct {
		name           string
		given, then    setup
		reply          string
		waits, applies bool
	}{
		{name: "the new plan was shown", then: setup{finished, plannedWithin}, applies: true},
		{name: "it has overtaken the command", given: setup{finished, plannedWithin, overtakes}, applies: true},
		{name: "it has done so with more", given: setup{finished, plannedBeyond, overtakes}, reply: "the plans changed"},
		{name: "it is still being made", waits: true},
		{name: "it has more", then: setup{finished, plannedBeyond}, reply: "the plans changed"},
		{name: "another stack has changes", then: setup{finished, plannedWithin, withDNS}, reply: "the plans changed"},
		{name: "a push", then: setup{finished, plannedWithin, newHead}, reply: "the plans changed"},
		{name: "the gate has closed", then: setup{finished, plannedWithin, needsApproval}, reply: "have 0"},
		{name: "it takes too long", then: setup{later}, reply: "more than an hour"},
		{name: "it goes on to wait for checks", then: setup{finished, plannedWithin, needsCheck}, reply: "starts when they pass", waits: true},
		{name: "a user asked for the plans", given: setup{func(st *State) { st.Rollout.Automatic = false }}, reply: "no plan yet"},
		{name: "the comment shows another head", given: setup{newHead}, reply: "no plan yet"},
		{name: "the command is older than the comment", given: setup{func(st *State) { st.Ledger.Shown.Since = st.Now.Add(time.Minute) }}, reply: "no plan yet"},
		{name: "the stack is locked too", given: setup{lockedByOther}, reply: "locked by"},
		{name: "only an approval is missing", given: setup{finished, needsApproval}, reply: "have 0"},
	} {
		st := tc.given.build(shown, planning, running, automatic)
		dbOf(st).Requires.ChecksWait = time.Hour
		decide := func(c Command) bool {
			mustCheckGate(t, st, ReviewFacts{Status: &forge.MergeStatus{}})
			a, _ := st.DecideApply(c, staff{})
			return a != nil
		}
		applies := decide(st.ReadCommands([]forge.Comment{{ID: 1, Author: "bob", Body: "assize apply", Created: st.Now}}, staff{}, time.Time{})[0])
		for _, step := range tc.then {
			step(st)
		}
		applies = applies || slices.ContainsFunc(st.ResumeWaitingApply(nil, nil), decide)

		replies := strings.Join(st.Published.Replies, "\n")
		if applies != tc.applies || (st.Waiting != nil) != tc.waits || !strings.Contains(replies, tc.reply) {
			t.Errorf("%s: applies %t, waits %+v, replies:\n%s", tc.name, applies, st.Waiting, replies)
		}
	}
}

func TestWaitForChecksKeepsItsDeadline(t *testing.T) {
	st := setup{}.build()
	dbOf(st).Requires.ChecksWait = time.Hour
	st.Gate.waitForChecks(st.Rollout, st.Now, st, Command{resumed: &waitingApply{Until: st.Now}}, nil, []problem.Notice{{Code: hosted.ChecksPending}})
	expectEqual(t, "deadline", st.Waiting.Until, st.Now)
}
