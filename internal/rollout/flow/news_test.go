package flow

import (
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/support/problem"
)

// notified ends a pass, and delivers its comments.
func notified(st *State) { listNewComments(st) }

// upgraded stores the rollout as a release did, without a gist, and begins a pass.
func upgraded(st *State) {
	st.Settle()
	st.Recover(nil, false)
}

func withBlocker(code problem.NoticeCode) func(*State) {
	return func(st *State) {
		st.Rollout.Reviews = append(st.Rollout.Reviews, problem.Notice{Code: code, What: hosted.LayerReview, Message: "it lacks " + string(code)})
	}
}

func unblocked(st *State) { st.Rollout.Reviews = nil }

func withDestroy(address string) func(*State) {
	return func(st *State) {
		dbOf(st).Summary = &api.Summary{Destroy: 1}
		dbOf(st).Changes = []v1.PlannedChange{{Address: address, Action: "delete"}}
	}
}

func waitingFor(cause wait.Cause) func(*State) {
	return func(st *State) { dbOf(st).SetWait(wait.Wait{Cause: cause, Message: "stocktaking"}) }
}

func heldBy(holder int) func(*State) {
	return func(st *State) {
		dbOf(st).LockedBy = holder
		onServer("db", "", holder)(st)
	}
}

func askedForPlans(st *State) {
	st.RunCommand(Command{Command: hosted.Command{Verb: hosted.VerbPlan}, login: "bob"})
	st.Rollout.Stale = false
}

func overridden(st *State) {
	dbOf(st).RunBlockers = nil
	report.MarkOverridden(&dbOf(st).RolloutStack, []string{"policy"})
}

func frozen(st *State) { st.Rollout.ObservePauses([]v1.Pause{{ID: "freeze"}}) }
func thawed(st *State) { st.Rollout.ObservePauses(nil) }

func unconverted(file string) func(*State) {
	return func(st *State) { st.Rollout.Rules.Unconverted = file }
}

func withoutComment(st *State) { st.Published.Comment = 0 }

func TestOnlyNewsGetsAComment(t *testing.T) {
	unapproved := withBlocker(hosted.ApprovalsMissing)
	paused := waitingFor(wait.Paused)
	for _, tc := range []struct {
		name  string
		given setup
		want  string // "" for no comment
	}{
		{name: "the same result", given: setup{replannedWell}},
		{name: "more creations", given: setup{notified, func(st *State) { dbOf(st).Summary.Create++ }}},
		{name: "another stack", given: setup{notified, withDNS}, want: "`dns`"},
		{name: "a destroy", given: setup{notified, withDestroy("a.old")}, want: "- destroy a.old"},
		{name: "another destroy", given: setup{withDestroy("a.old"), notified, withDestroy("a.older")}, want: "- destroy a.older"},
		{name: "the end of a destroy", given: setup{withDestroy("a.old"), replannedWell}, want: "2 to create"},
		{name: "the same error", given: setup{withError("no value"), notified, withError("no value")}},
		{name: "another error", given: setup{withError("no value"), notified, withError("bad region")}, want: "bad region"},
		{name: "a failure that returns", given: setup{failed, replannedWell, notified, failed}, want: "failed"},
		{name: "an approval", given: setup{unapproved, notified, unblocked}},
		{name: "the end of an approval", given: setup{unapproved, notified, unblocked, notified, unapproved}, want: "ready for review"},
		{name: "an override", given: setup{withDenial(api.SoftMandatory), notified, overridden}},
		{name: "a fix of a soft denial", given: setup{withDenial(api.SoftMandatory), replannedWell}, want: "Ready to apply"},
		{name: "a blocker that another pull request removes", given: setup{unconverted("atlantis.yaml"), notified, unconverted("")}, want: "Ready to apply"},
		{name: "running checks", given: setup{notified, withBlocker(hosted.ChecksPending)}},
		{name: "a failed check", given: setup{withBlocker(hosted.Draft), notified, unblocked, withBlocker(hosted.ChecksFailed)}, want: "not ready to apply"},
		{name: "running plans", given: setup{notified, withDNS, running}},
		{name: "stale plans", given: setup{notified, failed, stale}},
		{name: "plans that wait for an approval", given: setup{notified, held}, want: "approve this commit"},
		{name: "a lock", given: setup{notified, heldBy(7)}, want: "locked by `#7`"},
		{name: "a release", given: setup{heldBy(7), notified, heldBy(0)}, want: "Ready to apply 1 stack · 2 to create.** The lock is released."},
		{name: "another apply", given: setup{notified, heldBy(v1.HeldByDefaultBranch)}},
		{name: "the end of an apply that was not told", given: setup{notified, heldBy(v1.HeldByDefaultBranch), notified, heldBy(0)}},
		{name: "the end of an apply that was told", given: setup{heldBy(v1.HeldByDefaultBranch), notified, heldBy(0)}, want: "The lock is released."},

		{name: "a running apply", given: setup{notified, started}},
		{name: "a stopped apply that is still running", given: setup{started, func(st *State) { st.haltApply([]problem.Notice{justLocked()}) }}},
		{name: "an apply in a freeze", given: setup{notified, started, paused}, want: "To withdraw it, comment `assize cancel`.\n\n- **pause:** stocktaking"},
		{name: "its stack", given: setup{notified, started, paused}, want: "**`db`** · [waiting]"},
		{name: "a branch's apply in a freeze", given: setup{onBranch, started, paused}, want: "To withdraw it, comment `assize cancel`."},
		{name: "a freeze without an apply", given: setup{notified, frozen}},
		{name: "plans in a freeze", given: setup{frozen}, want: "Changes in 1 stack; applies are paused"},
		{name: "the end of a freeze that was told", given: setup{frozen, notified, thawed}, want: "Applies are no longer paused."},
		{name: "the end of a freeze that was not told", given: setup{notified, frozen, notified, thawed}},
		{name: "a freeze that lasts", given: setup{started, paused, notified}},
		{name: "the end of a freeze", given: setup{started, paused, notified, waitingFor("")}},
		{name: "an apply that queues for a sandbox", given: setup{notified, started, waitingFor(wait.Busy)}},
		{name: "no changes after the apply", given: setup{started, succeeded, replannedWell, unchanged}},
		{name: "changes after the apply", given: setup{started, succeeded, replannedWell}, want: "Ready to apply"},
		{name: "a merge that is about to be applied", given: setup{notified, withDNS, merged, mergeWaits}},

		{name: "assize plan", given: setup{notified, askedForPlans}, want: "Ready to apply"},
		{name: "its answer", given: setup{askedForPlans, notified}},
		{name: "assize plan without stacks", given: setup{withoutComment, withoutDB, askedForPlans}, want: "name it: `assize plan STACK`"},
		{name: "assize plan before the first result", given: setup{withoutComment, askedForPlans}},
		{name: "the first result", given: setup{withoutComment}},
		{name: "the pass after the first result", given: setup{withoutComment, notified, func(st *State) { st.Published.Comment = 1 }}},
		{name: "a fork", given: setup{notified, failed, func(st *State) { st.PullRequest.Fork = true }}},

		{name: "plans from before an upgrade", given: setup{unapproved, withDestroy("a.old"), upgraded}, want: "ready for review"},
		{name: "plans that outlast an upgrade", given: setup{running, upgraded, withStatus(api.StackPlanned)}, want: "Ready to apply"},
		{name: "a destroy in the first pass after an upgrade", given: setup{upgraded, withDestroy("a.old")}, want: "- destroy a.old"},
		{name: "a comment that a restore has forgotten", given: setup{notified, func(st *State) {
			st.Resumed = st.Now
			st.observeSticky([]forge.Comment{{ID: 1, Own: true, Body: report.StickyMarker, Created: st.Now.Add(-time.Hour)}})
		}}, want: "Ready to apply"},
	} {
		expectText(t, tc.name, listNewComments(tc.given.build(withChanges)), tc.want)
	}
}

func TestFirstCommentHasAResult(t *testing.T) {
	for name, tc := range map[string]struct {
		given setup
		want  string
	}{
		"running plans":      {given: setup{running}},
		"queued plans":       {given: setup{running, waitingFor(wait.Busy)}},
		"one of two plans":   {given: setup{withDNS, running}},
		"finished plans":     {want: "Ready to apply"},
		"paused plans":       {given: setup{running, waitingFor(wait.Paused)}, want: "stocktaking"},
		"held plans":         {given: setup{held}, want: "Waiting to plan"},
		"an automatic apply": {given: setup{started}, want: "Applying"},
	} {
		st := tc.given.build(withChanges, withoutComment)
		st.Settle()
		if got := st.RenderComment(); !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestChecksAnnounceTheStacks(t *testing.T) {
	st := setup{withoutComment, withDNS, running}.build()
	st.Rollout.Member("dns").Reasons = []api.Reason{api.ReasonRequested}
	st.Settle()
	expectEqual(t, "the title", st.ListChecks()[0].Title, "Planning 2 stacks · db, dns")
	st.ObserveChecks()
	expectEqual(t, "the stacks that an approval covers", st.Ledger.Shown.Announced.Stacks, []string{"db"})
	expectEqual(t, "the plans shown", st.Ledger.Shown.Runs, nil)
}

func TestMissingApprovalIsListedOnce(t *testing.T) {
	for approvals, want := range map[int]string{0: "more approving reviews", 1: "need 1 approval"} {
		st := setup{withChanges, needsProtection}.build()
		dbOf(st).Requires.Approvals = approvals
		mustCheckGate(t, st, ReviewFacts{Status: &forge.MergeStatus{Unmet: []string{forge.ApprovalsRule + " (0 of 1)"}}})
		st.Settle()
		body := st.RenderComment()
		expectText(t, want, []string{body}, want)
		expectEqual(t, want+": blockers", strings.Count(body, "- **review:**"), 1)
	}
}
