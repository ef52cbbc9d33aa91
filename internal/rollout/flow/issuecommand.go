package flow

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// This file carries out the commands on a branch's issues.

const issueUsage = "An issue takes these commands: `assize plan`, `assize approve`, `assize override [STACK...] --reason TEXT`, `assize apply [STACK...] [--release NUMBER] [--environment NAME]` and `assize cancel`. For any other, open a pull request."

// An IssueCommand is a command from a comment on an issue, whose author has write access.
type IssueCommand struct {
	Command
	issue *branchIssue
}

// HasNews reports whether an issue's comments may have a command to answer. Otherwise the caller passes them to
// [State.ReadIssue] at once, which then asks nothing of the forge.
func (is *Issues) HasNews(number int, comments []forge.Comment) bool {
	last := is.find(number).Inbox.LastComment
	return slices.ContainsFunc(comments, func(c forge.Comment) bool { return c.ID > last && !c.Own })
}

// ReadIssue consumes an issue's new comments, and returns the commands whose authors may give them. read is the time
// just before the comments were listed.
func (st *State) ReadIssue(number int, comments []forge.Comment, read time.Time, users People) (commands []IssueCommand) {
	x := st.Issues.find(number)
	others := slices.DeleteFunc(slices.Clone(comments), func(c forge.Comment) bool { return c.Own })
	for _, c := range st.readComments(&x.Inbox, &x.Ledger, others, users, x.Read) {
		commands = append(commands, IssueCommand{c, x})
	}
	st.Accepted = nil // each command on an issue gets a reply, so it needs no reaction
	x.observeRead(read)
	x.queueReplies(st.Published.takeReplies()...)
	return commands
}

func (x *branchIssue) observeRead(at time.Time) {
	x.Read = at
	if x.isActive() {
		x.Ledger.Record(nil, "")
	}
}

// An IssueEffect is the part of a command that [State.RunIssueCommand] leaves to its caller.
type IssueEffect struct {
	Request  *hosted.Command  // an apply or a cancel, for [State.DecidePushRequest]
	Override []*hosted.Member // the stacks whose runs to override; call [State.AnswerOverride] afterwards
}

// RunIssueCommand carries out a command as far as it can without the gate and the runs. pushes are the branch's latest
// pushes, if [State.NeedsPushes].
func (st *State) RunIssueCommand(c IssueCommand, pushes []forge.Push) IssueEffect {
	x := c.issue
	defer func() { x.queueReplies(st.Published.takeReplies()...) }()

	r := st.Rollout
	isKnown := slices.Contains([]string{hosted.VerbPlan, hosted.VerbApprove, hosted.VerbOverride, hosted.VerbApply, hosted.VerbCancel}, c.Verb)
	hasFlags := c.Operation.HasOptions() || c.Project != (hosted.Project{}) || len(c.Except) > 0 || (len(c.Environments) > 0 && c.Verb != hosted.VerbApply)
	from := &hosted.PushRequest{Issue: x.Number, Login: c.login, Written: c.written, Releases: c.Releases, Environments: c.Environments}
	switch {
	case c.Verb == hosted.VerbHelp && c.Err != nil:
		st.queueReply("**Not a command:** " + explainError(c.Err) + "\n\n" + issueUsage)
	case c.Verb == hosted.VerbHelp:
		st.queueReply(issueUsage)
	case x.Closed:
		st.refuseCommand(c.Command, "this issue is finished. Assize opens another when a stack has unapplied changes or drifts again.")
	case !isKnown || hasFlags:
		st.refuseCommand(c.Command, "it does not work on an issue. "+issueUsage)
	case c.Verb == hosted.VerbCancel && r == nil:
		st.queueReply(nothingToCancelOnIssue)
	case c.Verb == hosted.VerbCancel:
		return IssueEffect{Request: &hosted.Command{Verb: c.Verb, Push: from}}
	case r != nil && r.Status == v1.RolloutApplying:
		st.refuseCommand(c.Command, "an apply of this branch is in progress. Comment again when it has ended.")
	case c.Verb == hosted.VerbPlan:
		st.planOnIssue(c)
	case !x.isActive():
		st.planDrift(x)
		st.refuseCommand(c.Command, "a drift check saves no plan. Assize now plans "+report.Code(x.Drift)+", and shows the plan here. Review it, then comment again.")
	case !st.showsPlans(x, c.seen):
		st.refuseCommand(c.Command, "the comment was written before the current plans were shown here. Review them when they are, then comment again.")
	case c.Verb == hosted.VerbApprove:
		st.approveOnIssue(c, pushes)
	case c.Verb == hosted.VerbOverride:
		return IssueEffect{Override: st.selectBlockedOnIssue(c)}
	default:
		return IssueEffect{Request: &hosted.Command{Verb: c.Verb, Stacks: c.Stacks, Push: from}}
	}
	return IssueEffect{}
}

// selectBlockedOnIssue returns the issue's blocked stacks that an override names. If there are none, it refuses the command.
func (st *State) selectBlockedOnIssue(c IssueCommand) []*hosted.Member {
	keys, unknown := chooseKeys(c.issue.Keys, c.Stacks)
	if len(unknown) > 0 {
		st.refuseCommand(c.Command, "no stack of this issue matches "+report.StackList(unknown)+".")
		return nil
	}
	return st.selectBlocked(c.Command, keys)
}

// AnswerOverride moves the replies to an override to its issue. The gate adds the next step.
func (st *State) AnswerOverride(c IssueCommand) {
	for _, reply := range st.Published.takeReplies() {
		if st.auditOf(c.Command).Accepted {
			c.issue.review.announce(reply)
		} else {
			c.issue.queueReplies(reply)
		}
	}
}

const nothingToCancelOnIssue = "There is nothing to cancel: no apply that was requested here is running or waiting."

// planOnIssue has an issue's stacks planned again. The answer is the comment with the new plans.
func (st *State) planOnIssue(c IssueCommand) {
	x := c.issue
	own := slices.Clone(x.Keys)
	if x.Drift != "" {
		own = append(own, x.Drift)
	}
	if _, unknown := chooseKeys(own, c.Stacks); len(unknown) > 0 {
		st.refuseCommand(c.Command, "no stack of this issue matches "+report.StackList(unknown)+". To plan another stack, open a pull request.")
		return
	}
	if x.Drift != "" {
		st.planDrift(x)
	} else if st.Rollout != nil {
		st.Push.replan(st.Rollout)
	}
	x.awaitPlans()
	st.ScheduleAfter(time.Millisecond)
}

func (st *State) planDrift(x *branchIssue) {
	st.Push.requestPlan(st.Rollout, x.Drift)
	x.awaitPlans()
	st.ScheduleAfter(time.Millisecond)
}

// awaitPlans makes the issue report its next plans, even if they equal the last ones.
func (x *branchIssue) awaitPlans() {
	x.Results = nil
	x.Asked = true
	if x.Drift != "" {
		x.Keys = rollout.Union(x.Keys, []string{x.Drift})
	}
}

// explainWait answers the commands whose plans cannot start, because the apply of a merged pull request is held up.
func (is *Issues) explainWait(pullRequest int) {
	for _, x := range is.All {
		if x.Asked {
			x.queueReplies("**Planning waits** for the apply of " + hosted.HolderName(pullRequest) + ", whose comment gives the cause. The plans follow here.")
			x.Asked = false
		}
	}
}

// requestPlan has a stack planned on the branch, even if a pull request has applied its code.
func (b *Branch) requestPlan(r *hosted.Rollout, key string) {
	b.addPending(r, key).Requested = true
	b.Due = true
	b.Requested = true
	outdate(r, requested)
}

// showsPlans reports whether a view of an issue has every change that the rollout plans for the issue's stacks.
func (st *State) showsPlans(x *branchIssue, v approval.View) bool {
	r := st.Rollout
	if !r.IsLive() || r.Busy() || v.Head != r.Commit {
		return false
	}
	return !slices.ContainsFunc(x.listMembers(r), func(m *hosted.Member) bool {
		_, listed := v.Runs[m.Key]
		return !listed || !v.Shows(describePlan(m, nil))
	})
}

func (x *branchIssue) listMembers(r *hosted.Rollout) hosted.Members {
	return slices.DeleteFunc(slices.Clone(r.Members), func(m *hosted.Member) bool { return !slices.Contains(x.Keys, m.Key) })
}

// NeedsPushes reports whether a command's answer depends on who has pushed to the branch.
func (st *State) NeedsPushes(c IssueCommand) bool {
	hasCommits := func(key string) bool { return len(st.Push.pendingOf(key).Commits) > 0 }
	return c.Verb == hosted.VerbApprove && st.Rollout != nil && slices.ContainsFunc(c.issue.Keys, hasCommits)
}

// hasAuthor reports whether a user has pushed one of the stack's unapplied changes, or has opened its pull request.
func (p *pendingStack) hasAuthor(login string, pushes []forge.Push) bool {
	authors := slices.Clone(p.Authors)
	for _, push := range pushes {
		if slices.Contains(p.Commits, push.After) {
			authors = append(authors, push.Login)
		}
	}
	return slices.ContainsFunc(authors, func(author string) bool { return strings.EqualFold(author, login) })
}

// approveOnIssue records an approval of the plans that the commenter could see, except those of the commenter's own changes.
func (st *State) approveOnIssue(c IssueCommand, pushes []forge.Push) {
	x := c.issue
	var own, approved []string
	for _, m := range x.listMembers(st.Rollout) {
		switch {
		case !m.HasPlan() && !m.Is(api.StackDeferred):
		case st.Push.pendingOf(m.Key).hasAuthor(c.login, pushes):
			own = append(own, m.Key)
		default:
			approved = append(approved, m.Key)
		}
	}
	view := c.seen
	view.Runs = maps.Clone(view.Runs)
	maps.DeleteFunc(view.Runs, func(key, _ string) bool { return slices.Contains(own, key) })

	switch {
	case len(approved) == 0 && len(own) > 0:
		st.refuseCommand(c.Command, "you cannot approve your own change of "+report.StackList(own)+". Ask another user with write access.")
	case len(approved) == 0:
		st.refuseCommand(c.Command, "no plan is waiting to be applied.")
	case !x.recordApproval(c.login, view):
		st.refuseCommand(c.Command, "an issue can have at most 1,000 approvals.")
	default:
		reply := "**Approved** by " + report.Code(c.login) + ": " + report.StackList(approved) + "."
		if len(own) > 0 {
			reply += " You cannot approve your own change of " + report.StackList(own) + "."
		}
		x.review.announce(reply)
	}
}

func (x *branchIssue) recordApproval(login string, v approval.View) bool {
	return x.Ledger.RecordComment(login, v)
}

// An issueReview is what one pass has found out for the gate of an issue.
type issueReview struct {
	hosted.IssueReview
	approvals []string // the replies to this pass's approvals and overrides, which lack their next step until the gate has run
}

func (rv *issueReview) announce(reply string) { rv.approvals = append(rv.approvals, reply) }

// countApprovals works out whose approvals on the issue count for its plans.
func (x *branchIssue) countApprovals(r *hosted.Rollout, facts PushFacts, users People) {
	counted := hosted.IssueReview{Approvers: map[string][]string{}, Checks: facts.BranchChecks, ChecksError: facts.BranchChecksError}
	standing := listStanding(&x.Ledger, nil, users)
	for _, m := range x.listMembers(r) {
		listing := slices.DeleteFunc(slices.Clone(standing), func(e approval.Entry) bool {
			_, listed := e.Runs[m.Key]
			return !listed
		})
		covering, _ := splitApprovers(listing, describePlan(m, []string{r.Commit}))
		counted.Approvers[m.Key] = covering
		for _, e := range listing {
			if !slices.Contains(covering, e.Reviewer) {
				counted.Voided = rollout.Union(counted.Voided, []string{e.Reviewer})
			}
		}
	}
	x.review.IssueReview = counted
}

// listShownRuns returns the runs of a stack whose plans the issues have shown or got approvals for.
func (is *Issues) listShownRuns(key string) (runs []string) {
	for _, x := range is.listActive() {
		runs = append(runs, x.Ledger.Shown.Runs[key], x.Ledger.Read.Runs[key])
		for _, e := range x.Ledger.Entries {
			runs = append(runs, e.Runs[key])
		}
	}
	return runs
}

// listApprovers returns the users whose approval of a stack counts for a request, if that was made on an issue.
func (is *Issues) listApprovers(request *hosted.PushRequest, key string) []string {
	if request == nil || is.find(request.Issue) == nil {
		return nil
	}
	approvers := slices.Clone(is.find(request.Issue).review.Approvers[key])
	return slices.DeleteFunc(approvers, func(login string) bool { return login == request.Login })
}
