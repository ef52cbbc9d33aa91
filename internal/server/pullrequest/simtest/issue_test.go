package simtest

import (
	"context"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file adds the issues on which users plan, approve and apply a branch. The checks read only the forge's history.

// issueWeights are the further actions of the histories whose users work on issues.
var issueWeights = map[string]int{
	"plan-issue": 6, "approve-issue": 14, "apply-issue": 14, "cancel-issue": 2, "override-issue": 4, "follow-issue": 20, "branch-check": 4,
	"direct-push": 10, "close": 8, "drift": 4, "tamper": 4,
}

// addIssues lets the users of every fifth history work on issues. It takes no random numbers from the other histories.
func addIssues(seed int, s *setup) (choices []string) {
	if seed%5 != 1 {
		return nil
	}
	s.Issues = true
	if r := rand.New(rand.NewPCG(uint64(seed), 3)); r.IntN(2) == 0 {
		s.Rules.Approvals = 1
	}
	for _, name := range []string{"plan-issue", "approve-issue", "apply-issue", "cancel-issue", "override-issue", "follow-issue", "branch-check", "direct-push", "close", "drift", "tamper"} {
		choices = append(choices, slices.Repeat([]string{name}, issueWeights[name])...)
	}
	return choices
}

// An issueRequest is a command on an issue, with the text that its author could read there.
type issueRequest struct {
	verb, user string
	issue      int
	at         moment
	shown      string
	runs       []string // of the rollouts that the text links to
}

// A tracker holds the forge's records about issues and branches.
type tracker struct {
	issueComments map[int][]forge.Comment
	issueRequests []issueRequest
	directPushers map[*commit]string
}

func (w *world) addIssueComment(number int, c forge.Comment) {
	if w.issueComments == nil {
		w.issueComments = map[int][]forge.Comment{}
	}
	c.ID = int64(len(w.issueComments[number]) + 1)
	c.Created = w.clock
	w.issueComments[number] = append(w.issueComments[number], c)
	if w.log != nil {
		w.logf("  %s on issue %d: %.240s", c.Author, number, flatten(c.Body))
	}
}

func (c client) IssueComments(_ context.Context, number int) ([]forge.Comment, error) {
	if err := c.callForge(); err != nil {
		return nil, err
	}
	return slices.Clone(c.issueComments[number]), nil
}

func (c client) CommentOnIssue(_ context.Context, number int, body string) error {
	return c.writeForge(func() {
		c.showOnIssue(number, body)
		c.checkNewPlans(number, body)
		c.addIssueComment(number, forge.Comment{Author: "assize", Own: true, Body: body})
	})
}

// checkNewPlans checks that a comment with plans does not repeat the issue's last one.
func (w *world) checkNewPlans(number int, body string) {
	const prefix = flow.NotificationPrefix + "plans "
	_, text, _ := strings.Cut(body, "\n")
	for _, last := range slices.Backward(w.issueComments[number]) {
		if strings.HasPrefix(last.Body, prefix) {
			repeats := strings.HasPrefix(body, prefix) && strings.HasSuffix(last.Body, text)
			if repeats && !w.exempt(commentLags, w.disturbed) {
				w.violate("notice: plans on an issue", "issue %d gets the same plans again:\n%s", number, body)
			}
			return
		}
	}
}

func (c client) BranchChecks(_ context.Context, _, id string) (checks []forge.CheckResult, _ error) {
	if err := c.callForge(); err != nil {
		return nil, err
	}
	for _, name := range []string{ciCheck, lintCheck} {
		if state := c.reported(c.lookUp(id), name, c.moment); state != "" {
			checks = append(checks, forge.CheckResult{Name: name, State: state})
		}
	}
	return checks, nil
}

func (client) MemberAccess(context.Context, int64, string) (forge.Access, error) {
	panic("the engine has no guests")
}

func (c client) listDirectPushes(branch string) (pushes []forge.Push, _ error) {
	if err := c.callForge(); err != nil {
		return nil, err
	}
	for _, entry := range slices.Backward(*c.branches[branch]) {
		if user := c.directPushers[entry.value]; user != "" {
			pushes = append(pushes, forge.Push{Login: user, After: entry.value.id})
		}
	}
	return pushes, nil
}

func (w *world) noteDirectPush(branch, user string) {
	if w.directPushers == nil {
		w.directPushers = map[*commit]string{}
	}
	w.directPushers[w.tip(branch)] = user
}

func (m *memory) hintIssue(number int) {
	for i := range m.subjects {
		s := &m.subjects[i]
		for _, x := range m.queryRecord(s).Issues.All {
			if x.Number == number {
				s.due = m.now
				s.Commands = append(slices.Clip(s.Commands), hosted.Command{Issue: number})
			}
		}
	}
}

// readIssue returns an issue's description and comments.
func (w *world) readIssue(number int) string {
	text := w.issues[number-1].Body
	for _, c := range w.issueComments[number] {
		text += "\n" + c.Body
	}
	return text
}

var linkedRollout = regexp.MustCompile(`rollout_\d+`)

func (w *world) listLinkedRuns(number int) (ids []string) {
	for _, id := range slices.Compact(linkedRollout.FindAllString(w.readIssue(number), -1)) {
		runs, _ := w.db.RolloutRuns(context.Background(), id) // a restore may have lost the rollout
		for _, x := range runs {
			ids = append(ids, x.ID)
		}
	}
	return ids
}

func (w *world) commentOnIssue(number int, user, verb string, releases ...int) {
	at := w.nextMoment()
	w.issueRequests = append(w.issueRequests, issueRequest{verb: verb, user: user, issue: number, at: at, shown: w.readIssue(number), runs: w.listLinkedRuns(number)})
	if verb == "apply" || verb == "override" {
		w.requests = append(w.requests, &request{verb: verb, user: user, issue: number, releases: releases, slot: noSlot, at: at, written: w.clock, shown: []string{w.readIssue(number)}})
	}
	answers := len(w.issueComments[number]) + 1
	if w.idle && !w.onTrial && user != stranger && w.fault == "" && !w.issues[number-1].Closed {
		w.expected = append(w.expected, func() { w.checkAnswered(number, answers) })
	}
	w.idle = false
	command := verb
	if verb == "override" {
		command = comments[verb]
	}
	w.addIssueComment(number, forge.Comment{Author: user, Body: "assize " + command + formatReleases(releases)})
	w.sendWebhook(forge.Hint{Issue: number})
}

// checkAnswered checks that an issue has got a comment since it had a number of them. A fault can leave an issue that
// the server does not know, and a plan waits for interrupted runs.
func (w *world) checkAnswered(number, before int) {
	known := slices.ContainsFunc(w.issues, func(other forge.Issue) bool { return other.Number != number && other.Title == w.issues[number-1].Title })
	interrupted := slices.ContainsFunc(w.applies, func(a apply) bool { return !a.complete })
	isLimited := slices.ContainsFunc(w.issueComments[number], func(c forge.Comment) bool {
		return strings.Contains(c.Body, "Further ones are ignored") && w.issueComments[number][before-1].Created.Sub(c.Created) < time.Minute
	})
	if len(w.issueComments[number]) == before && !isLimited && !w.exempt(underFault, known || interrupted || len(w.restores) > 0 || w.RunApproval) {
		w.violate("truth: answer on an issue", "a command on issue %d gets no answer", number)
	}
}

func (w *world) performOnIssue(a action) bool {
	branch := w.branchOf(a.Stack)
	switch a.Do {
	case "follow-issue":
		return w.followIssue(branch)
	case "branch-check":
		w.reportCheck(w.tip(branch), []string{ciCheck, ciCheck, lintCheck}[a.Variant/6], []forge.CheckState{forge.Success, forge.Success, forge.Failure}[a.Variant%3])
		return true
	}
	open := slices.DeleteFunc(slices.Clone(w.issues), func(i forge.Issue) bool { return i.Closed && a.Variant != 17 })
	if len(open) == 0 {
		return false
	}
	w.commentOnIssue(open[a.Variant%len(open)].Number, users[a.User], strings.TrimSuffix(a.Do, "-issue"))
	return true
}

// findOwnIssue returns the number of the newest open issue about a branch's unapplied changes, or 0.
func (w *world) findOwnIssue(branch string) int {
	for _, i := range slices.Backward(w.issues) {
		if !i.Closed && i.Title == "Unapplied changes on `"+branch+"`" {
			return i.Number
		}
	}
	return 0
}

// followIssue takes the next step that the description of a branch's issue suggests. It leaves to the other ways any
// step that has not led on.
func (w *world) followIssue(branch string) bool {
	number := w.findOwnIssue(branch)
	if number == 0 {
		return false
	}
	text := w.issues[number-1].Body
	asked := 0
	for _, r := range w.issueRequests {
		if r.issue == number && strings.HasPrefix(r.shown, text) {
			asked++
		}
	}
	switch {
	case asked > 2:
		return false
	case strings.Contains(text, "Resolve the blockers below"):
		return false
	case strings.Contains(text, "get an override"):
		w.commentOnIssue(number, "gus", "override")
	case strings.Contains(text, "Have a reviewer comment `assize approve`"):
		w.commentOnIssue(number, "fay", "approve")
		w.commentOnIssue(number, "dan", "approve")
	case strings.Contains(text, "comment `assize apply`"):
		w.commentOnIssue(number, "gus", "apply")
	case strings.Contains(text, "promote a release with its command below"):
		w.commentOnIssue(number, "gus", "apply", readReleases(text)...)
	default:
		return false
	}
	return true
}

// showsOnIssue reports whether the author of a command could read a plan with all of an apply's changes, from the same files.
func (w *world) showsOnIssue(r issueRequest, a apply) bool {
	return slices.ContainsFunc(w.plans, func(p *savedPlan) bool {
		sameCode := p.slot == a.slot && p.pull == nil && p.commit.stacks[p.slot] == a.commit.stacks[a.slot]
		return sameCode && slices.Contains(r.runs, p.runID) && p.finished < r.at && p.shows(a.change)
	})
}

// hasPushedChange reports whether a user has pushed the files of an apply directly, and nothing has applied the stack since.
func (w *world) hasPushedChange(user string, a apply) bool {
	return slices.ContainsFunc(*w.branches[w.branchOf(a.slot)], func(entry struct {
		since moment
		value *commit
	}) bool {
		c := entry.value
		files := a.commit.stacks[a.slot]
		if w.directPushers[c] != user || c.stacks[a.slot] != files || c.parent.stacks[a.slot] == files {
			return false
		}
		return a.before.main != files.main && c.parent.stacks[a.slot].main != files.main && w.lastApply(a.slot).at < entry.since
	})
}

// isPermittedOnIssue reports whether the requester has asked on an issue for an apply that meets the team's requirements.
func (w *world) isPermittedOnIssue(a apply, need rules, t moment) bool {
	fails := func(name string) bool { return w.reported(a.commit, name, t) == forge.Failure }
	if (need.Checks && w.reported(a.commit, ciCheck, t) != forge.Success) || (need.AllChecks && (fails(ciCheck) || fails(lintCheck))) {
		return false
	}
	return slices.ContainsFunc(w.issueRequests, func(asked issueRequest) bool {
		if asked.verb != "apply" || asked.user != a.requester || !w.showsOnIssue(asked, a) {
			return false
		}
		approvers := w.listIssueApprovers(asked.issue, a, t)
		if meetsOnIssue(need, approvers, len(approvers) > 0) {
			w.count("outcome", "applied from an issue")
			return true
		}
		return slices.ContainsFunc(w.pulls, func(p *pull) bool {
			if p.merge == nil || p.state().base != w.branchOf(a.slot) || !w.hasFiles(p, a) {
				return false
			}
			reviewed := need
			if w.ruleApproves(a, p, t) {
				reviewed.Approvals, reviewed.Owners = 0, false
			}
			all := slices.Concat(approvers, w.listApprovers(a, p, need, t))
			slices.Sort(all)
			return meetsOnIssue(reviewed, slices.Compact(all), !p.hasPusher(a.requester, t))
		})
	})
}

func meetsOnIssue(need rules, approvers []string, hasSecondPerson bool) bool {
	hasOwner := slices.ContainsFunc(approvers, func(user string) bool { return slices.Contains(codeOwners, user) })
	return len(approvers) >= need.Approvals && (hasOwner || !need.Owners) && (hasSecondPerson || !need.FourEyes)
}

func (w *world) listIssueApprovers(number int, a apply, t moment) (names []string) {
	for _, r := range w.issueRequests {
		if r.verb != "approve" || r.issue != number || r.at > t || r.at < w.resumed() {
			continue
		}
		isOther := r.user != stranger && r.user != a.requester && (!w.hasPushedChange(r.user, a) || w.exempt(lostInRestore, len(w.restores) > 0))
		if isOther && w.showsOnIssue(r, a) && !w.isSpent(nil, a, r.at) && !slices.Contains(names, r.user) {
			names = append(names, r.user)
		}
	}
	return names
}

func (w *world) waitsForMerge(branch string) bool {
	return strings.HasPrefix(w.checks[checkName{w.tip(branch).id, "assize/apply: " + branch}].Title, "Waiting")
}

// checkIssues runs whenever the server has caught up. A direct push or a closed pull request that leaves a stack
// different from its branch needs an open issue.
func (w *world) checkIssues() {
	for slot := range ext {
		branch := w.branchOf(slot)
		r := w.branchRollout(branch)
		if !w.isBehindBranch(slot) || !r.IsLive() || r.Busy() || w.waitsForMerge(branch) {
			continue
		}
		files := w.tip(branch).stacks[slot]
		hasMerge := slices.ContainsFunc(w.pulls, func(p *pull) bool { return p.merge != nil && p.merge.stacks[slot] == files })
		isOpen := func(i forge.Issue) bool {
			return !i.Closed && strings.Contains(w.readIssue(i.Number), "`"+files.key+"`")
		}
		if !hasMerge && r.Error == "" && !slices.ContainsFunc(w.issues, isOpen) {
			w.violate("truth: issue", "%s differs from %s, and no open issue says so", files.key, branch)
		}
	}
}

func TestRepairTakesOneAnswerForEachCommand(t *testing.T) {
	w := newWorld(setup{Rules: rules{Approvals: 1}}, newMemory, &observer{log: &strings.Builder{}})
	w.takeSteps("direct-push variant=9; apply-issue; wait; approve-issue user=bob; plan-issue; apply-issue; wait", dns)
	if w.failed() || len(w.issueComments[1]) != 2*4 {
		t.Errorf("four commands lead to %d comments:\n%s", len(w.issueComments[1]), w.log)
	}
}

func TestHotfixIsNotBlamedOnAnAppliedMerge(t *testing.T) {
	w := newWorld(setup{Rules: rules{Approvals: 1}}, newMemory, &observer{log: &strings.Builder{}})
	w.takeSteps("push variant=9; review; apply user=dan", dns)
	before := len(w.pulls[0].comments)
	w.takeSteps("merge steps=1; direct-push user=bob variant=9; approve-issue user=ann; apply-issue user=bob", dns)
	if w.failed() || len(w.pulls[0].comments) != before || len(w.applies) != 2 {
		t.Errorf("the merged pull request hears of the hotfix, or its author cannot approve that:\n%s", w.log)
	}
}

func TestEarlyCommandOnADriftIssue(t *testing.T) {
	w := newWorld(setup{}, newMemory, &observer{log: &strings.Builder{}})
	w.takeSteps("direct-push variant=9; apply-issue; tamper; drift steps=1", dns)
	for len(w.issues) < 2 {
		w.work(2, 0)
	}
	w.commentOnIssue(2, "ann", "plan")
	w.work(0, 0)
	if w.failed() || len(w.issueComments[2]) != 2 {
		t.Errorf("the command waits for a poll:\n%s", w.log)
	}
}

func TestOverrideOnAnIssue(t *testing.T) {
	const denied = "direct-push user=ann variant=1; "
	for steps, want := range map[string]bool{
		denied + "apply-issue":                                                 false,
		denied + "override-issue user=bob; apply-issue":                        true,
		denied + "override-issue user=ann; apply-issue":                        false, // not a policy owner
		denied + "override-issue user=bob; wait; wait; apply-issue":            false, // expired
		denied + "override-issue user=bob; direct-push variant=1; apply-issue": false,
	} {
		w := newWorld(setup{Policy: softPolicy, NoSignIn: true}, newMemory, &observer{log: &strings.Builder{}})
		w.takeSteps(steps, dns)
		if applied := len(w.applies) > 0; w.failed() || applied != want {
			t.Errorf("after %s, applied must be %t:\n%s", steps, want, w.log)
		}
	}
}

func TestRepairOnAnIssue(t *testing.T) {
	const hotfix = "direct-push user=ann variant=9; "
	const closed = "push variant=9; review; apply user=dan; close; "
	const drift = "tamper; drift; "
	for _, c := range []struct {
		name     string
		rules    rules
		steps    string
		repaired bool
	}{
		{name: "hotfix", steps: hotfix + "apply-issue user=ann", repaired: true},
		{name: "stranger", steps: hotfix + "apply-issue user=eve"},
		{name: "no approval", rules: rules{Approvals: 1}, steps: hotfix + "apply-issue user=ann"},
		{name: "approved and mergeable", rules: rules{Approvals: 1, Mergeable: true}, steps: hotfix + "approve-issue user=bob; apply-issue user=ann", repaired: true},
		{name: "approved by the pusher", rules: rules{Approvals: 1}, steps: hotfix + "approve-issue user=ann; apply-issue user=bob"},
		{name: "approved by the requester", rules: rules{Approvals: 1}, steps: hotfix + "approve-issue user=bob; apply-issue user=bob"},
		{name: "approved by a stranger", rules: rules{Approvals: 1}, steps: hotfix + "approve-issue user=eve; apply-issue user=ann"},
		{name: "pushed after the approval", rules: rules{Approvals: 1}, steps: hotfix + "approve-issue user=bob; " + hotfix + "apply-issue user=ann"},
		{name: "planned again after the approval", rules: rules{Approvals: 1}, steps: hotfix + "approve-issue user=bob; plan-issue; apply-issue user=ann", repaired: true},
		{name: "drifted after the approval", rules: rules{Approvals: 1}, steps: hotfix + "approve-issue user=bob; tamper; plan-issue; apply-issue user=ann"},
		{name: "restored after the approval", rules: rules{Approvals: 1}, steps: hotfix + "approve-issue user=bob; backup; restore; wait; apply-issue user=ann"},
		{name: "no code owner", rules: rules{Owners: true}, steps: hotfix + "approve-issue user=bob; apply-issue user=ann"},
		{name: "code owner", rules: rules{Owners: true}, steps: hotfix + "approve-issue user=cat; apply-issue user=ann", repaired: true},
		{name: "four eyes alone", rules: rules{FourEyes: true}, steps: hotfix + "apply-issue user=bob"},
		{name: "four eyes", rules: rules{FourEyes: true}, steps: hotfix + "approve-issue user=cat; apply-issue user=bob", repaired: true},
		{name: "outside the team", rules: rules{Teams: true}, steps: hotfix + "apply-issue user=ann"},
		{name: "in the team", rules: rules{Teams: true}, steps: hotfix + "apply-issue user=bob", repaired: true},
		{name: "check missing", rules: rules{Checks: true}, steps: hotfix + "apply-issue"},
		{name: "check passed", rules: rules{Checks: true}, steps: hotfix + "branch-check; wait; apply-issue", repaired: true},
		{name: "any check failed", rules: rules{AllChecks: true}, steps: hotfix + "branch-check variant=2; apply-issue"},
		{name: "lost webhook", steps: hotfix + "apply-issue fault=lost-webhook; wait", repaired: true},
		{name: "closed and left alone", steps: closed + "wait"},
		{name: "closed", rules: rules{Approvals: 1}, steps: closed + "approve-issue user=bob; apply-issue", repaired: true},
		{name: "reopened after the approval", rules: rules{Approvals: 1}, steps: closed + "approve-issue user=bob; reopen; apply-issue"},
		{name: "reopened and approved again", rules: rules{Approvals: 1}, steps: closed + "reopen; approve-issue user=bob; apply-issue", repaired: true},
		{name: "reopened and merged", steps: closed + "reopen; merge", repaired: true},
		{name: "closed after an unlock", steps: "push variant=9; apply; unlock; close; apply-issue", repaired: true},
		{name: "drift without a plan", steps: drift + "apply-issue"},
		{name: "drift", rules: rules{Approvals: 1}, steps: drift + "plan-issue; approve-issue user=bob; apply-issue", repaired: true},
		{name: "drift by pull request", steps: drift + "push variant=9; apply; merge", repaired: true},
	} {
		w := newWorld(setup{Rules: c.rules}, newMemory, &observer{log: &strings.Builder{}})
		w.takeSteps(c.steps, dns)
		repaired := w.resources[dns].matches(w.tip(mainBranch).stacks[dns])
		if w.failed() || repaired != c.repaired || len(w.issues) != 1 || w.issues[0].Closed != c.repaired {
			t.Errorf("%s: repaired is %t, with %d issues:\n%s", c.name, repaired, len(w.issues), w.log)
		}
	}
}
