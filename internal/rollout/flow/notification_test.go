package flow

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Steps that start bob's apply of all stacks, and that end the run of db.

func started(st *State) {
	a := &Apply{Selected: st.Rollout.Keys(), requester: "bob"}
	if st.Kind == v1.RolloutPush {
		a.request = &hosted.PushRequest{PullRequest: 1, Login: "bob"}
	}
	st.StartApply(a, true)
	dbOf(st).Status, dbOf(st).Granted = api.StackApplying, true
}

func succeeded(st *State) {
	st.Rollout.Applies++
	dbOf(st).Status, dbOf(st).AppliedAt = api.StackApplied, st.Rollout.Applies
}

func withError(summary string) func(*State) {
	return func(st *State) {
		dbOf(st).Status = api.StackFailed
		dbOf(st).Diagnostics = []api.Diagnostic{{Severity: api.SeverityError, Summary: summary}, {Severity: api.SeverityWarning, Summary: "Deprecated"}}
	}
}

func halfDone(st *State) {
	dbOf(st).PartlyApplied = true
	dbOf(st).Apply = &api.ApplyResult{Done: api.AddressList{Count: 1, Addresses: []string{"a.first"}}, Failed: api.AddressList{Count: 1, Addresses: []string{"a.second"}}}
}

func withDenial(enforcement api.Enforcement) func(*State) {
	return func(st *State) {
		m := dbOf(st)
		findings := []api.Finding{{Level: api.Deny, Address: "a.first", Message: "too big"}, {Level: api.Warn, Address: "a.first", Message: "Deprecated"}}
		report.StoreFindings(&m.RolloutStack, report.FindingLines([]api.Verdict{{Path: "policy", Enforcement: enforcement, Findings: findings}}))
		if enforcement == api.HardMandatory {
			m.Status = api.StackRefused
		} else {
			m.RunBlockers = []problem.Notice{{What: "override", Message: "the policy needs an override", Hint: "assize run override RUN"}}
		}
	}
}

// firstPlans makes the pull request's last comment one that has announced a wait for the plans.
func firstPlans(st *State) { st.Published.forgetKnown() }

// replannedWell delivers the comments so far, and begins a rollout whose plan is good.
func replannedWell(st *State) {
	listNewComments(st)
	st.Rollout.Members = hosted.Members{newMember("db")}
	withChanges(st)
}

func withChanges(st *State) {
	st.Rollout.URL = "https://assize.test/rollout"
	dbOf(st).Summary, dbOf(st).RunURL = &api.Summary{Create: 2}, "run"
}

func retired(status string) func(*State) {
	return func(st *State) {
		st.StopRollout()
		st.EndRollout(status)
	}
}

// listNewComments ends a pass, and returns the comments that it would create on pull request 1.
func listNewComments(st *State) []string {
	for _, m := range st.Rollout.Members {
		s := st.Stacks[m.Key]
		s.Stack = m.Stack
		st.Stacks[m.Key] = s
	}
	if !st.Rollout.Retired() {
		st.SettleRuns()
		st.QueueNotifications()
	}
	texts := st.Published.takeReplies()
	for ; len(st.Push.Replies) > 0; st.Push.ObserveReplySent() {
		if st.Push.Replies[0].PullRequest == 1 {
			texts = append(texts, st.Push.Replies[0].Text)
		}
	}
	return texts
}

// listStops returns the reasons for a stopped apply, which its closing comment will give.
func listStops(st *State) []string {
	if st.Rollout.OpenApply == nil {
		return nil
	}
	return describeNotices(st.Rollout.OpenApply.Stops)
}

func TestNotificationsSayWhatHappenedAndWhatToDo(t *testing.T) {
	const retry = "Push a fix, or comment `assize plan` to try again."
	for _, tc := range []struct {
		name           string
		given          setup
		headline, next string
		details        []string
	}{
		{name: "a complete apply", given: setup{started, succeeded},
			headline: "Apply succeeded", details: []string{"`db` [applied](run): 2 created", "Requested by `bob`"}, next: "Merge this pull request."},
		{name: "an apply of one of two stacks", given: setup{started, withDNS, succeeded},
			headline: "Apply succeeded", details: []string{"`db` [applied]"}, next: "Review the plans, then comment `assize apply`."},
		{name: "an apply that fails halfway", given: setup{withDNS, dnsReadsDB, started, withError("quota exceeded"), halfDone},
			headline: "Apply failed", details: []string{"1 done: `a.first`", "1 failed: `a.second`", "Error: quota exceeded", "Not applied: `dns`"}, next: retry},
		{name: "an apply that fails at once", given: setup{started, withError("no credentials")},
			headline: "Apply failed", details: []string{"before it changed anything", "Error: no credentials"}, next: retry},
		{name: "a hook that fails after the apply", given: setup{started, withError("the hook failed"), func(st *State) { dbOf(st).Apply = &api.ApplyResult{Complete: true} }},
			headline: "Apply failed", details: []string{"2 created; a later step failed", "Error: the hook failed"}, next: "Follow the hint in the error."},
		{name: "a lost runner", given: setup{started, withStatus(v1.StackUncertain)},
			headline: "Apply interrupted", details: []string{"may have changed resources"}, next: "Run `assize run recover` for it"},
		{name: "a cancelled run", given: setup{started, failed, halfDone, func(st *State) { dbOf(st).Canceled = true }},
			headline: "Apply cancelled", details: []string{"[was cancelled](run)", "1 done: `a.first`"}, next: retry},
		{name: "a plan that exceeds its preview", given: setup{started, withStatus(api.StackPlanned), exceedsPreview, func(st *State) { st.haltApply([]problem.Notice{unreviewedPlan(dbOf(st))}) }},
			headline: "Apply stopped", details: []string{"Not applied: `db`", "exceeds its preview"}, next: "Review the difference"},
		{name: "a denial during the apply", given: setup{started, withDenial(api.HardMandatory)},
			headline: "Apply stopped", details: []string{"[is denied](run), and was not applied", "too big"}, next: retry},
		{name: "a push during the apply", given: setup{withDNS, started, succeeded, retired(v1.RolloutSuperseded)},
			headline: "Apply stopped", details: []string{"`db` [applied]", "Not applied: `dns`"}, next: "Assize plans again, because the pull request or its branch has changed."},
		{name: "closing during the apply", given: setup{withDNS, started, succeeded, closed, retired(v1.RolloutClosed)},
			headline: "Apply stopped", details: []string{"`db` [applied]", "Not applied: `dns`"}, next: "This pull request is closed."},
		{name: "an apply on merge", given: setup{merged, started, succeeded},
			headline: "Apply succeeded", details: []string{"2 created"}, next: "Nothing is left to do."},
		{name: "a failed apply on merge", given: setup{merged, started, withError("quota exceeded"), halfDone},
			headline: "Apply failed", details: []string{"Error: quota exceeded"}, next: "Open a pull request with a fix"},
		{name: "a failed apply of the base branch", given: setup{onBranch, started, withError("quota exceeded"), halfDone},
			headline: "Apply failed", details: []string{"Error: quota exceeded"}, next: "Open a pull request with a fix, or comment `assize plan`"},
		{name: "an apply that a user of the server asks for after the merge", given: setup{onBranch, func(st *State) {
			st.Push.Notices = map[int]*notice{1: {Keys: []string{"db"}, Comment: 5}}
			st.StartApply(&Apply{Selected: []string{"db"}, requester: "carl", request: &hosted.PushRequest{}}, true)
		}, succeeded},
			headline: "Apply succeeded", details: []string{"Requested on the server"}, next: "Nothing is left to do."},
		{name: "an apply that an older release started", given: setup{applying, func(st *State) { st.Recover(nil, false) }, succeeded},
			headline: "Apply succeeded", details: []string{"2 created"}, next: "Merge this pull request."},

		{name: "the first result", given: setup{firstPlans},
			headline: "Ready to apply 1 stack · 2 to create", next: "Review the plans, then comment `assize apply`."},
		{name: "a first result that awaits a review", given: setup{firstPlans, func(st *State) {
			st.Rollout.Reviews = []problem.Notice{{Code: hosted.ApprovalsMissing, What: hosted.LayerReview, Message: "need 1 approval"}}
		}},
			headline: "Changes in 1 stack, ready for review · 2 to create", next: "Review and approve"},
		{name: "a fix of a failed plan", given: setup{firstPlans, failed, replannedWell},
			headline: "Ready to apply 1 stack · 2 to create", next: "Review the plans"},
		{name: "a fix of a failed apply", given: setup{started, failed, replannedWell},
			headline: "Ready to apply 1 stack · 2 to create", next: "Review the plans"},
		{name: "an apply in the pass of the first result", given: setup{firstPlans, started, succeeded},
			headline: "Apply succeeded", next: "Merge this pull request."},
		{name: "a soft denial with an owner", given: setup{firstPlans, withDenial(api.SoftMandatory), func(st *State) {
			st.Rollout.Rules.PolicyOwners.Users = []string{"ann"}
			dbOf(st).Policies = []run.Policy{{Name: "policy"}}
		}},
			headline: "Policy denies 1 stack, unless overridden · 2 to create", details: []string{"an override → ask `ann` to comment `assize override db --reason TEXT`"}, next: "Fix the findings"},
		{name: "a failed plan", given: setup{firstPlans, withError("Unsupported argument")},
			headline: "The plan of 1 stack failed", details: []string{"Error: Unsupported argument"}, next: retry},
		{name: "a hard denial", given: setup{firstPlans, withDenial(api.HardMandatory)},
			headline: "Policy denies 1 stack · 2 to create", details: []string{"too big"}, next: retry},
		{name: "a soft denial", given: setup{firstPlans, withDenial(api.SoftMandatory)},
			headline: "Policy denies 1 stack, unless overridden · 2 to create", details: []string{"too big", "`assize override db --reason TEXT`"}, next: "Fix the findings, or get an override."},
		{name: "a conflict", given: setup{firstPlans, withoutDB, func(st *State) { st.Rollout.Error = "the pull request has conflicts" }},
			headline: "Not planned", details: []string{"has conflicts"}, next: "Resolve the blockers below."},
	} {
		st := tc.given.build(withChanges)
		texts := listNewComments(st)
		for _, part := range append(tc.details, " **"+tc.headline+".**\n", "\n**Next:** "+tc.next) {
			expectText(t, tc.name, texts, part)
		}
		for _, noise := range []string{"last run failed", "last apply failed", "Deprecated", "carl"} {
			expectEqual(t, tc.name+": has "+noise, strings.Contains(fmt.Sprint(texts), noise), false)
		}
		expectText(t, tc.name+": the next pass", listNewComments(st), "")
	}
}

func TestEachApplyHasItsOwnClosingComment(t *testing.T) {
	st := setup{started, withDNS, succeeded}.build()
	st.Rollout.Settle()
	st.StartApply(&Apply{Selected: []string{"db", "dns"}, requester: "ann"}, true) // in the pass that sees the end of the first apply
	st.Rollout.Member("dns").Status = api.StackFailed
	texts := listNewComments(st)
	if len(texts) != 2 || strings.Contains(texts[0], "`dns` [") || strings.Contains(texts[1], "`db`") {
		t.Fatalf("got %q", texts)
	}

	first := forge.Comment{ID: 1, Own: true, Body: texts[0]}
	expectEqual(t, "the same event", WasSent(texts[0], []forge.Comment{first}), true)
	expectEqual(t, "another event", WasSent(texts[1], []forge.Comment{first}), false)
	expectEqual(t, "a user's copy", WasSent(texts[0], []forge.Comment{{Body: texts[0]}}), false)
	all := []forge.Comment{first, {ID: 2, Body: texts[0]}, {ID: 3, Own: true, Body: texts[1]}, {ID: 4, Own: true, Body: texts[0]}}
	expectEqual(t, "duplicates", listRepeatedNotifications(all), []int64{4})
}

func TestClosingCommentIsShortAndNeverDropped(t *testing.T) {
	st := setup{}.build()
	for i := range 500 {
		st.Rollout.Members = append(st.Rollout.Members, newMember(fmt.Sprint("stack-", i)))
		st.queueReply(fmt.Sprint("reply ", i))
	}
	started(st)
	for _, m := range st.Rollout.Members {
		m.Status, m.Error = api.StackFailed, m.Key+strings.Repeat("\n@everyone ```", 100)
	}
	texts := listNewComments(st)
	if last := texts[len(texts)-1]; !strings.Contains(last, "and 481 more stacks") || len(last) > 8000 {
		t.Errorf("got %d bytes:\n%s", len(last), last)
	}
}

func TestCleanPlanAwaitsReviewWithoutBlockers(t *testing.T) {
	st := setup{withChanges, needsApproval}.build()
	mustCheckGate(t, st, ReviewFacts{})
	st.Settle()
	body, checks := st.RenderComment(), st.ListChecks()
	expectText(t, "headline", []string{body}, "Changes in 1 stack, ready for review · 2 to create\n")
	expectText(t, "the missing approval", []string{body}, "need 1 approval and have 0")
	expectEqual(t, "titles", []string{checks[0].Title, checks[1].Title}, []string{"Planned 1 stack · 2 to create", "Changes in 1 stack, ready for review · 2 to create"})
	expectEqual(t, "blockers", strings.Contains(strings.ToLower(body+fmt.Sprint(st.DecideChecks(checks, nil))), "blockers"), false)
}

func TestDeletedStackIsNamed(t *testing.T) {
	deletes := func(st *State) { st.Rollout.Removed = []api.RemovedStack{{Key: "late"}} }
	previewed := func(status api.StackStatus, resources int) func(*State) {
		return func(st *State) {
			m := newMember("late")
			m.Status, m.Summary = status, &api.Summary{Destroy: resources}
			st.Rollout.DestroyPreview.Members = hosted.Members{m}
		}
	}
	skippedBy := func(login string) func(*State) {
		return func(st *State) {
			st.Rollout.DestroyPreview.Members[0].Requires.Teams = []string{"ops"}
			c := Command{Command: hosted.Command{Verb: hosted.VerbSkip, Stacks: []string{"late"}}, login: login}
			expectEqual(t, "skip", st.DecideSkip(c, staff{}), nil)
			st.Published.takeReplies()
		}
	}
	const counted = "emoves `late`, but leaves 2 resources behind"
	const decide, merge = "`assize destroy late`, or to keep them, `assize skip late --reason TEXT`", "**Merged without destroying** `late`"
	for name, tc := range map[string]struct {
		given               setup
		title, apply, merge string
	}{
		"with a preview":       {setup{withoutDB, previewed(api.StackPlanned, 2)}, counted, decide, merge},
		"beside another stack": {setup{unchanged, previewed(api.StackPlanned, 2)}, counted, decide, merge},
		"without a preview":    {setup{withoutDB}, "emoves `late`, but leaves the resources behind", decide, merge},
		"without resources":    {setup{withoutDB, previewed(api.StackUnchanged, 0)}, "Removes 1 stack without resources", "nothing to apply", ""},
		"skipped":              {setup{withoutDB, previewed(api.StackPlanned, 2), skippedBy("olga")}, counted, "nothing to apply", ""},
		"skipped by another":   {setup{withoutDB, previewed(api.StackPlanned, 2), skippedBy("bob")}, counted, decide, merge},
	} {
		st := tc.given.build(deletes)
		st.Settle()
		expectText(t, name+": headline", []string{st.Rollout.Verdict}, tc.title)
		for _, c := range st.ListChecks() {
			expectText(t, name+": "+c.Name, []string{c.Title}, tc.title)
			expectEqual(t, name+": "+c.Name+" passes", c.State == forge.Success, c.Name == "assize/plan" || tc.apply != decide)
		}
		_, _ = st.DecideApply(Command{login: "bob"}, staff{})
		expectText(t, name+": apply", st.Published.takeReplies(), tc.apply)

		merged(st)
		st.Rollout.Rules.OnMerge = false
		st.ObserveMerge()
		expectText(t, name+": merge", st.Published.takeReplies(), tc.merge)
		st.ObserveMerge()
		expectText(t, name+": the next pass", st.Published.takeReplies(), "")

		destroy := hosted.Command{Verb: hosted.VerbDestroy, Operation: api.Operation{Destroy: true}}
		_, err := st.ForwardCommands([]Command{{Command: destroy, login: "bob"}}, staff{})
		expectEqual(t, name, err, nil)
		expectText(t, name+": a late destroy", st.Published.takeReplies(), "restore its directory")
	}
}

func TestNoticeOfAMergeGivesOneInstruction(t *testing.T) {
	st := setup{onBranch, withChanges}.build()
	st.Settle()
	st.Push.Notices = map[int]*notice{1: {Keys: []string{"db"}, Comment: 5}}
	body := st.Push.RenderNotices(st.Rollout)[0].Body
	expectText(t, "the notice", []string{body}, "Comment `assize apply` here")
	expectEqual(t, "a second instruction", strings.Contains(body, "**Next:**"), false)
}
