package flow

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file crosses every entry point of the gate with every protection in protections_test.go.

// A gateCase is one attempt to apply ann's change of the stack db.
type gateCase struct {
	*State
	login  string
	stacks []string // the stacks that a command names
	forge  ReviewFacts
	checks []v1.NamedCheck

	branchChecksError error
	shownLate         bool     // the plans were shown only after the request
	approvers         []string // they approve after the merge: by comment, on the issue and on the server
	afterShowing      setup
}

// waits is the answer of an entry point that neither starts an apply nor refuses it yet.
const waits = "(waits)"

// An entryPoint asks for an apply, and returns "" if the apply is admitted, or else the answer.
type entryPoint struct {
	letter, name string
	function     string // the function that states the request
	given        setup
	ask          func(*testing.T, *gateCase) string
}

var entryPoints = []entryPoint{
	{"C", "a comment", "DecideApply", nil, askByComment},
	{"L", "a comment after the merge", "DecideApply", setup{merged}, askByComment},
	{"M", "a merge", "decideMergeApply", setup{merged, mergeWaits}, askByMerge},
	{"R", "a rule", "DecideRuleApply", setup{approvedByRule, withinRule}, askByRule},
	{"N", "a comment for the branch", "DecidePushRequest", setup{onBranch, fromMerge, withinSource}, askOnNotice},
	{"I", "an issue", "DecidePushRequest", setup{onBranch, fromMerge, withinSource}, askOnIssue},
	{"A", "the API or the web UI", "DecidePushRequest", setup{onBranch, fromMerge, withinSource}, askByAPI},
}

func (c *gateCase) answer(a *Apply, refusals []problem.Notice) string {
	if a != nil {
		return ""
	}
	return cmp.Or(strings.Join(append(describeNotices(refusals), c.Published.Replies...), "\n"), waits)
}

// readPullRequest shows the plans, lets the reviewers act, and evaluates the gate as a pass does.
func (c *gateCase) readPullRequest(t *testing.T) *Apply {
	if !c.shownLate {
		shown(c.State)
	}
	if c.PullRequest.Merged {
		c.PullRequest.MergedBy, c.PullRequest.MergedAt = c.login, c.Now
		c.Reviews.acceptMergedPlans(c.Rollout, c.PullRequest)
		for _, login := range c.approvers {
			c.Reviews.recordComment(c.Rollout, login)
		}
	}
	c.ObserveReviews(c.forge.Reviews, staff{})
	expectEqual(t, "objections", c.ObserveObjections(c.forge.Reviews, staff{}), nil)
	c.Rollout.ObserveNamedChecks(c.checks)
	for _, step := range c.afterShowing {
		step(c.State)
	}
	a, err := c.CheckGate(c.forge, staff{})
	expectEqual(t, "error", err, nil)
	return a
}

func askByComment(t *testing.T, c *gateCase) string {
	c.readPullRequest(t)
	command := Command{Command: hosted.Command{Stacks: c.stacks}, login: c.login, unseen: c.listUnseen(hosted.CommentTime{Created: c.Now, After: c.Now})}
	a, err := c.DecideApply(command, staff{})
	expectEqual(t, "error", err, nil)
	return c.answer(a, nil)
}

func askByMerge(t *testing.T, c *gateCase) string { return c.answer(c.readPullRequest(t), nil) }

func askByRule(t *testing.T, c *gateCase) string {
	c.forge.Merge = &approvalrule.MergeFacts{}
	if c.forge.Status != nil {
		c.forge.Merge.Status = *c.forge.Status
	}
	c.readPullRequest(t)
	a, err := c.DecideRuleApply(staff{})
	expectEqual(t, "error", err, nil)
	return c.answer(a, c.admit(&Apply{Selected: c.Rollout.Members.ApplicableKeys(), rule: "r"}, staff{})) // a rule gets no reply
}

func (c *gateCase) askForBranch(request *hosted.PushRequest) string {
	facts := PushFacts{Reviews: map[int]ReviewFacts{5: c.forge}, Checks: map[int][]v1.NamedCheck{5: c.checks}, Within: map[string]bool{}, BranchChecksError: c.branchChecksError}
	if c.forge.Status != nil {
		facts.BranchChecks = c.forge.Status.Checks
	}
	for _, step := range c.afterShowing {
		step(c.State)
	}
	c.CheckPushGate(facts, staff{})
	a := c.DecidePushRequest(hosted.Command{Verb: hosted.VerbApply, Stacks: c.stacks, Push: request}, staff{})
	return c.answer(a, c.Rollout.Refusals)
}

func askOnNotice(_ *testing.T, c *gateCase) string {
	c.Push.Notices[5].Keys = c.Rollout.Members.ApplicableKeys()
	c.Push.observeDestroys(c.Push.Notices[5], digestDestroys(c.Rollout.Members), time.Time{})
	if c.shownLate {
		dbOf(c.State).PlanRead = c.Now
	}
	return c.askForBranch(&hosted.PushRequest{PullRequest: 5, Login: c.login})
}

func askOnIssue(_ *testing.T, c *gateCase) string {
	x := &branchIssue{Number: 9, Keys: c.Rollout.Members.ApplicableKeys()}
	c.Issues.All = []*branchIssue{x}
	x.queuePost(c.Rollout, "")
	for _, login := range c.approvers {
		x.recordApproval(login, x.Post.View)
	}
	command := Command{Command: hosted.Command{Verb: hosted.VerbApply, Stacks: c.stacks}, login: c.login}
	if !c.shownLate {
		command.seen = x.Post.View
	}
	if e := c.RunIssueCommand(IssueCommand{command, x}, nil); e.Request != nil {
		return c.askForBranch(e.Request.Push)
	}
	return strings.Join(x.Replies, "\n")
}

func askByAPI(_ *testing.T, c *gateCase) string {
	for _, login := range c.approvers {
		c.Rollout.Approve(v1.Approver{ID: login})
	}
	request := &hosted.PushRequest{Rollout: "current", User: v1.Approver{ID: c.login}}
	if c.shownLate {
		request.Rollout = "earlier"
	}
	return c.askForBranch(request)
}

func (e entryPoint) try(t *testing.T, steps ...func(*gateCase)) string {
	c := &gateCase{State: e.given.build(needsProtection), login: "cy", forge: ReviewFacts{Status: &forge.MergeStatus{}}}
	for _, step := range steps {
		step(c)
	}
	return e.ask(t, c)
}

// answers maps the letters of entry points to a part of their answer. Every other entry point must admit the apply.
type answers map[string]string

func (all answers) check(t *testing.T, name string, e entryPoint, got string) {
	t.Helper()
	want := ""
	for letters, text := range all {
		if strings.Contains(letters, e.letter) {
			want = text
		}
	}
	if (got == "") != (want == "") || !strings.Contains(plain(got), plain(want)) {
		t.Errorf("%s, by %s (%s): got %q, want %q", name, e.name, e.letter, got, want)
	}
}

// plain removes the code spans that a reply adds.
func plain(text string) string { return strings.ReplaceAll(text, "`", "") }

func TestEveryEntryPointMeetsEveryProtection(t *testing.T) {
	for _, e := range entryPoints {
		answers{}.check(t, "no protection", e, e.try(t))
		for _, p := range protections {
			p.answers.check(t, p.name, e, e.try(t, p.given))
			if p.met != nil {
				p.answersOnceMet.check(t, p.name+", once met", e, e.try(t, p.given, p.met))
			}
		}
	}
}

func TestTableHasEveryEntryPoint(t *testing.T) {
	// These two only concern an apply that the gate has admitted already.
	listed := []string{"SelectLateLocks", "recheckApply"}
	for _, e := range entryPoints {
		listed = append(listed, e.function)
	}
	slices.Sort(listed)
	expectEqual(t, "the functions that state an Apply", readGateSource(t).listBuilders("Apply"), slices.Compact(listed))
}

func TestTableHasEveryRefusal(t *testing.T) {
	var expected []string
	for _, p := range protections {
		for _, text := range p.answers {
			expected = append(expected, text)
		}
	}
	source := readGateSource(t)
	delete(source, "LoweringRefusals") // they hold only a merge
	for _, phrase := range slices.Concat(source.listRefusals("admit"), source.listRefusals("selectPromoted")) {
		if !slices.ContainsFunc(expected, func(text string) bool { return strings.Contains(text, phrase) }) {
			t.Errorf("no protection in the table expects the refusal %q", phrase)
		}
	}
}
