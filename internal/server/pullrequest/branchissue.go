package pullrequest

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// A conversation holds the comments of an issue, and the time just before they were listed.
type conversation struct {
	issue    int
	comments []forge.Comment
	read     time.Time
}

// fetchIssues returns the conversations of the branch's issues that have new comments. They are listed before the
// branch is fetched, so that a command is never tied to older code than its author knew of.
func (p *pass) fetchIssues(ctx context.Context) (news []conversation, _ error) {
	check, err := p.subjects.readRecord(ctx, p.state.DriftSubject())
	if err != nil {
		return nil, err
	}
	p.state.Issues.ObserveDriftIssues(check)
	if p.state.Push.Scanned == "" {
		return nil, nil
	}

	for _, number := range p.state.SelectIssuesToRead() {
		p.readClock()
		c := conversation{issue: number, read: p.state.Now}
		c.comments, err = p.client.IssueComments(ctx, number)
		switch {
		case isTemporary(ctx, err) && p.state.MayRetry():
			return nil, err
		case errors.Is(err, forge.ErrNotFound):
			p.state.Issues.ObserveDeleted(number)
		case err != nil: // an unreadable issue must not hold up the branch
			p.engine.Log.Warn("cannot read an issue", "repository", p.state.Repository.Name, "issue", number, "error", err)
		case p.state.Issues.HasNews(number, c.comments):
			news = append(news, c)
		default:
			p.state.ReadIssue(number, c.comments, c.read, p.newPeople(ctx))
		}
	}
	return news, nil
}

// startBranch gives a branch that has never had a push the commit from which it follows later ones.
func (p *pass) startBranch(ctx context.Context, envBranch string) error {
	repository, err := p.subjects.readRecord(ctx, "")
	if err != nil {
		return err
	}
	start, known := flow.StartCommand(repository, envBranch)
	if !known {
		p.state.ScheduleAfter(p.state.Poll)
		return nil
	}
	return p.Store.QueueSubject(ctx, p.state.Repository.ID, p.state.Subject, start)
}

// runIssueCommands carries out the commands in the conversations, except those for the gate, which it returns. Nothing
// may be saved between this call and the gate's answer, or an error would lose the commands.
func (p *pass) runIssueCommands(ctx context.Context, news []conversation) (requests []hosted.Command, _ error) {
	var pushes []forge.Push
	for _, c := range news {
		for _, command := range p.state.ReadIssue(c.issue, c.comments, c.read, p.newPeople(ctx)) {
			if pushes == nil && p.state.NeedsPushes(command) {
				var err error
				// A forge may hide pushes, so the gate does not rely on this list alone.
				pushes, err = p.client.BranchPushes(ctx, forge.PullRequest{Branch: p.state.Rollout.Branch})
				if isTemporary(ctx, err) {
					return nil, err
				}
			}
			switch e := p.state.RunIssueCommand(command, pushes); {
			case e.Request != nil:
				requests = append(requests, *e.Request)
			case len(e.Override) > 0:
				if err := p.overrideRuns(ctx, command.Command, e.Override); err != nil {
					return nil, err
				}
				p.state.AnswerOverride(command)
			}
		}
	}
	return requests, nil
}

// summariseCommits reads the subjects and authors of the commits that the issues name.
func (p *pass) summariseCommits(ctx context.Context) error {
	for _, commit := range p.state.Push.SelectCommitsToSummarise(p.state.Rollout) {
		summary, err := p.source.Summarise(ctx, commit)
		if ctx.Err() != nil {
			return ctx.Err()
		} else if err != nil { // a force push may have dropped the commit, which is then named by its ID alone
			summary = hosted.CommitSummary{}
		}
		p.state.Push.ObserveSummary(commit, summary)
	}
	return nil
}

// readBranchChecks adds the checks of the rollout's commit to the facts, if the gate of an issue may need them.
func (p *pass) readBranchChecks(ctx context.Context, facts *flow.PushFacts) error {
	r := p.state.Rollout
	mayApply := r.Selected != nil || len(r.Unapplied())+len(r.Members.SkippedKeys()) > 0
	if !r.NeedsMergeStatus() || !mayApply {
		return nil
	}
	facts.BranchChecks, facts.BranchChecksError = p.client.BranchChecks(ctx, r.BaseBranch(p.state.DefaultBranch), r.Commit)
	if isTemporary(ctx, facts.BranchChecksError) {
		return facts.BranchChecksError
	}
	return nil
}

// queueForBranches queues commands by the name of their branch's subject.
func (k *stackKeeper) queueForBranches(ctx context.Context, commands map[string][]hosted.Command) error {
	for _, subject := range slices.Sorted(maps.Keys(commands)) {
		if err := k.Store.QueueSubject(ctx, k.state.Repository.ID, subject, commands[subject]...); err != nil {
			return err
		}
	}
	return nil
}

// closeDriftIssues tells the drift check which stacks match their branch again, if one of them has a drift issue.
func (k *stackKeeper) closeDriftIssues(ctx context.Context, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	subjects := subjectReader{Store: k.Store, repository: k.state.Repository.ID}
	check, err := subjects.readRecord(ctx, k.state.DriftSubject())
	if err != nil || !check.HasDriftIssue(keys) {
		return err
	}
	return k.Store.QueueSubject(ctx, k.state.Repository.ID, k.state.DriftSubject(), flow.RepairCommand(keys))
}

// publishBranchIssues writes the replies, plans and descriptions that the branch's issues have queued.
func (p *publisher) publishBranchIssues(ctx context.Context) error {
	defer p.state.ScheduleIssues()
	for {
		w, found := p.state.Issues.NextWrite()
		if !found {
			return nil
		}
		err := p.writeIssue(ctx, &w)
		// Any other error is final, as in a repository without issues. The branch's commit status still shows the plans.
		if isTemporary(ctx, err) {
			return err
		}
		p.readClock()
		p.state.Issues.ObserveWrite(w, err == nil, p.state.Now)
		if err := p.saveSubject(ctx); err != nil {
			return err
		}
	}
}

func (p *publisher) writeIssue(ctx context.Context, w *flow.IssueWrite) (err error) {
	if w.Comment == "" {
		w.Number, err = p.client.SaveIssue(ctx, w.Issue)
		return err
	}
	if flow.IsNotification(w.Comment) {
		comments, err := p.client.IssueComments(ctx, w.Number)
		if err != nil || flow.WasSent(w.Comment, comments) {
			return err
		}
	}
	return p.client.CommentOnIssue(ctx, w.Number, w.Comment)
}
