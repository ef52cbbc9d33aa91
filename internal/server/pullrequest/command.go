package pullrequest

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
)

const (
	commandsPerMinute = 10
	commandAgeMax     = 24 * time.Hour
	deniedRepliesMax  = 10 // per pull request
	editRepliesMax    = 10 // per pull request
	requestedMax      = 100
)

type command struct {
	rollout.Command
	login   string // "" unless it is a comment
	account int64  // the forge's ID of login
	audit   int    // for a comment, its index in the pass's audited commands

	unseen  []string      // stacks whose plans are newer than the comment
	resumed *waitingApply // set if an earlier pass read it
}

// readCommands consumes the new commands, and returns the permitted ones.
func (p *pass) readCommands(ctx context.Context, lastRead time.Time) (commands []command, err error) {
	comments, err := p.client.Comments(ctx, p.PullRequest.Number)
	if err != nil {
		return nil, err
	}
	users := p.newPeople(ctx)
	authorise := func(c rollout.Command, from forge.Comment) bool {
		accepted := p.admitCommand(users, from)
		p.Metrics.commands.WithLabelValues(c.Verb, strconv.FormatBool(accepted)).Inc()
		p.progress.Commands = append(p.progress.Commands, postgres.AuditedCommand{Command: c, Login: from.Author, Accepted: accepted})
		return accepted
	}
	for _, c := range p.subject.Commands {
		if c.Verb == verbRewriteChecks {
			p.Published.Checks = nil
		} else if c.RerunBy == "" || authorise(c, forge.Comment{Author: c.RerunBy, Created: p.System.Now()}) {
			commands = append(commands, command{Command: c})
		}
	}
	p.progress.Consumed, p.Published.Comment = len(p.subject.Commands), findSticky(comments, p.Published.Comment, p.ownerMarker())
	for _, comment := range comments {
		isNew := comment.ID > p.LastComment
		if !isNew && !comment.Edited {
			continue
		}
		p.LastComment = max(p.LastComment, comment.ID)
		c, ok := rollout.ParseCommand(comment.Body)
		switch old := p.System.Now().Sub(comment.Created) > commandAgeMax; {
		case !ok && isNew && !old:
			p.replyToAtlantis(comment.Body)
		case !ok || old && !isNew:
		case isNew && p.predatesResume(comment.Created):
			p.queueReply(restoredCommandReply)
		case old:
			p.queueReply("**Command ignored:** the server first read it after more than 24 hours. Comment again if you still want it.")
		case comment.Edited:
			p.replyToEdit(comment.ID)
		case authorise(c, comment):
			commands = append(commands, command{
				Command: c, login: comment.Author, account: comment.AuthorID, audit: len(p.progress.Commands) - 1,
				unseen: p.plannedAfter(comment, lastRead),
			})
			if c.Verb == rollout.VerbPlan || c.Verb == rollout.VerbApply {
				p.accepted = append(p.accepted, comment.ID)
			}
			if rollout.HasLaterCommand(comment.Body) {
				p.queueReply("**Further commands ignored:** only a comment's first line is a command. Write one comment for each.")
			}
		}
	}
	return commands, nil
}

// plannedAfter returns the stacks whose plans the author of a new comment cannot have seen.
// The forge's clock may differ and has whole seconds, so it decides only for plans that an
// earlier pass found since the comments were last read.
func (p *pass) plannedAfter(comment forge.Comment, lastRead time.Time) (keys []string) {
	if p.rollout == nil {
		return nil
	}
	for _, m := range p.rollout.Members {
		later := m.PlanRead.After(lastRead) && m.PlanRead.Truncate(time.Second).After(comment.Created)
		if m.HasPlan() && (later || slices.Contains(p.newPlans, m.Key)) {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// predatesPlans reports whether the comment is older than the plan of one of the stacks.
func (c command) predatesPlans(keys []string) bool {
	return slices.ContainsFunc(c.unseen, func(key string) bool { return slices.Contains(keys, key) })
}

// acknowledgeCommand reacts to plans and applies. They may get no reply, and a change to the
// sticky comment is easily missed. A failure is no reason to repeat the pass.
func (p *pass) acknowledgeCommand(ctx context.Context) {
	reactions, ok := p.client.(forge.Reactions)
	for i := 0; ok && i < len(p.accepted); i++ {
		if err := reactions.Acknowledge(ctx, p.accepted[i]); err != nil && ctx.Err() == nil {
			p.Log.Warn("cannot react to a comment", "repository", p.repository.Name, "error", err)
		}
	}
}

// replyToEdit replies once that edited comments are not run as commands, because other users can edit them.
func (p *pass) replyToEdit(id int64) {
	if len(p.Edited) < editRepliesMax && !slices.Contains(p.Edited, id) {
		p.Edited = append(p.Edited, id)
		p.queueReply("**Edit ignored:** an edited comment is never a command. Write a new one.")
	}
}

// replyToAtlantis points to Assize's commands only once, because Atlantis may still be running too.
func (p *pass) replyToAtlantis(body string) {
	words := strings.Fields(strings.ToLower(body))
	if p.AtlantisAnswered || len(words) < 2 || words[0] != "atlantis" || !slices.Contains([]string{"plan", "apply", "unlock", "import", "state", "help"}, words[1]) {
		return
	}
	p.AtlantisAnswered = true
	p.queueReply("**Command ignored:** it is addressed to Atlantis. To address Assize, start the comment with " + report.Code("assize "+words[1]) + ".")
}

// admitCommand checks the permission first, so that strangers cannot use up the rate limit.
func (p *pass) admitCommand(users *people, c forge.Comment) bool {
	switch {
	case users.CanPush(c.Author):
		p.Recent = append(slices.DeleteFunc(p.Recent, func(t time.Time) bool { return c.Created.Sub(t) >= time.Minute }), c.Created)
		if len(p.Recent) == commandsPerMinute+1 {
			p.queueReply("**Command refused:** a pull request accepts 10 commands a minute. Further ones are ignored until it has had fewer.")
		}
		return len(p.Recent) <= commandsPerMinute
	case users.err != nil:
		p.queueReply("**Command refused:** the forge did not confirm your permissions. Comment again later.")
	case len(p.Denied) < deniedRepliesMax:
		p.Denied = append(p.Denied, c.Author)
		p.queueReply("**Command refused:** " + report.Code(c.Author) + " has no write access to this repository.")
	}
	return false
}

// runCommands carries out all commands but applies, which it returns.
func (p *pass) runCommands(ctx context.Context, commands []command) (applies []command, err error) {
	for _, c := range commands {
		if c.Verb == rollout.VerbHelp {
			p.queueReply(helpText(c.Err))
			continue
		}
		if c.Project != (rollout.Project{}) {
			key, err := p.projectKey(ctx, c.Project)
			if err != nil && control.Retryable(err) {
				return nil, err
			} else if err != nil {
				p.refuseCommand(c, explainError(err))
				continue
			}
			c.Stacks = []string{key}
			p.auditOf(c).Stacks = c.Stacks
		}
		if c.Verb == rollout.VerbApply {
			applies = append(applies, c)
		} else if err := p.runCommand(ctx, c); err != nil {
			return nil, err
		}
	}
	return applies, nil
}

func (p *pass) runCommand(ctx context.Context, c command) error {
	switch r := p.rollout; {
	case r != nil && r.Status == v1.RolloutApplying:
		p.refuseCommand(c, "an apply is in progress. Wait for it to end.")
	case c.Verb == rollout.VerbApprove:
		p.approveCommand(c)
	case c.Verb == rollout.VerbUnlock:
		return p.unlockCommand(ctx, c)
	case len(c.Stacks) > requestedMax:
		p.refuseCommand(c, "name at most 100 stacks, or use a glob.")
	case c.Verb == rollout.VerbOverride:
		return p.overrideCommand(ctx, c)
	case c.Verb == rollout.VerbForceUnlock:
		return p.forceUnlockCommand(ctx, c)
	case c.Verb == rollout.VerbReset:
		p.resetCommand(c)
	case c.Operation.HasOptions() || c.Operation.EditsState():
		p.operationCommand(c)
	default:
		p.planCommand(c)
	}
	return nil
}

// auditOf returns a comment's unsaved audit entry. For other commands, changes to the result are lost.
func (p *pass) auditOf(c command) *postgres.AuditedCommand {
	if c.login == "" || c.audit >= len(p.progress.Commands) {
		return &postgres.AuditedCommand{}
	}
	return &p.progress.Commands[c.audit]
}

// refuseCommand replies to a command that has no effect, and audits it as forbidden. reason is Markdown.
func (p *pass) refuseCommand(c command, reason string) {
	p.auditOf(c).Accepted = false
	p.queueReply("**Command refused:** " + reason)
}

// explainError returns an error and its hint in Markdown. Both can quote a comment.
func explainError(err error) string {
	text := report.Code(err.Error())
	if hint := problem.Hint(err); hint != "" {
		text += " → " + report.Code(hint)
	}
	return text
}

func (p *pass) unlockCommand(ctx context.Context, c command) error {
	keys, _ := chooseKeys(p.heldStacks(), c.Stacks)
	applied, _ := chooseKeys(p.appliedStacks(), c.Stacks)
	if err := p.unlockStacks(ctx, keys); err != nil {
		return err
	}
	reply := "Unlocked " + report.StackList(keys) + "."
	if len(applied) > 0 && !p.PullRequest.Merged { // without the lock, closing gives no such warning
		reply += " **This pull request has applied** " + report.StackList(applied) + ". Unless it is merged first, the next apply of these stacks may revert the changes."
	}
	p.queueReply(reply)
	if r := p.rollout; r != nil && r.Error != "" {
		r.Stale = true // the lock may have been the cause
	}
	return nil
}

// requestReplan makes this pass start a new rollout, as a maintainer has asked for.
func (p *pass) requestReplan() {
	p.ForkScanned = p.PullRequest.Head
	if p.rollout != nil {
		p.rollout.Stale = true
	}
}

// knownKeys returns the stacks of the default branch and of all planned pull requests.
func (p *pass) knownKeys() []string { return slices.Sorted(maps.Keys(p.stacks)) }

// projectKey looks for -w alone among the planned stacks, because every directory may have that workspace.
func (p *pass) projectKey(ctx context.Context, project rollout.Project) (string, error) {
	if project.Name != "" {
		if key, err := p.findAlias(ctx, project.Name); key != "" || err != nil {
			return key, err
		}
	}
	if project.Name+project.Directory == "" && p.rollout != nil && len(p.rollout.Members) > 0 {
		return project.Key(p.rollout.Keys())
	}
	return project.Key(p.knownKeys())
}

// chooseKeys returns the keys that match a pattern, or all of them if there is none, and the
// patterns that match nothing.
func chooseKeys(keys, patterns []string) (chosen, unknown []string) {
	unknown = slices.DeleteFunc(slices.Clone(patterns), func(pattern string) bool {
		return slices.ContainsFunc(keys, func(key string) bool { return stack.Selects(pattern, key) })
	})
	return slices.DeleteFunc(keys, func(key string) bool {
		return len(patterns) > 0 && !slices.ContainsFunc(patterns, func(pattern string) bool { return stack.Selects(pattern, key) })
	}), unknown
}
