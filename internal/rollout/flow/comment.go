package flow

import (
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/remote"
)

const (
	commandsPerMinute = 10
	commandAgeMax     = 24 * time.Hour
	deniedRepliesMax  = 10 // per pull request
	editRepliesMax    = 10 // per pull request
	requestedMax      = 100
)

// A Command is a permitted request of a comment or the API.
type Command struct {
	remote.Command
	Account int64    // the forge's ID of login
	Aliased []string // set by the driver: the keys whose alias on the default branch is Project.Name

	login   string // the comment's author; "" for a command that is not a comment
	audit   int    // for a comment, its index in the pass's audited commands
	written remote.CommentTime
	unseen  []string // stacks whose plans are newer than the comment
	seen    approval.View
	resumed *waitingApply // set if the command has waited since an earlier pass
}

// ReadCommands consumes the new commands, and returns the permitted ones.
func (d Dispatcher) ReadCommands(comments []forge.Comment, users People, lastRead time.Time) (commands []Command) {
	st := d.state
	authorise := func(c remote.Command, from forge.Comment) bool {
		accepted := d.admitCommand(users, from)
		st.Audit = append(st.Audit, remote.AuditedCommand{Command: c, Login: from.Author, Accepted: accepted})
		return accepted
	}
	for _, c := range st.Commands {
		if c.Verb != VerbRewrite && (c.RerunBy == "" || authorise(c, forge.Comment{Author: c.RerunBy, Created: st.Now})) {
			commands = append(commands, Command{Command: c})
		}
	}
	st.Consumed = len(st.Commands)
	st.Publisher().observeSticky(comments)
	for _, comment := range comments {
		isNew := comment.ID > st.LastComment
		if !isNew && !comment.Edited {
			continue
		}
		st.LastComment = max(st.LastComment, comment.ID)
		c, ok := remote.ParseCommand(comment.Body)
		old := st.Now.Sub(comment.Created) > commandAgeMax
		hasFurther := ok && remote.HasLaterCommand(comment.Body)
		deservesReply := isNew && !old && !comment.Own
		if !ok && deservesReply {
			c, ok = remote.ParseMistyped(comment.Body)
		}
		switch {
		case !ok && isNew && !old:
			d.replyToAtlantis(comment.Body)
		case !ok || (old && !isNew):
		case isNew && st.predatesResume(comment.Created):
			st.queueReply(restoredCommandReply)
		case old:
			st.queueReply("**Command ignored:** the server first read it after more than 24 hours. Comment again if you still want it.")
		case comment.Edited || comment.Touched:
			d.replyToEdit(comment.ID)
		case authorise(c, comment):
			written := remote.CommentTime{Created: comment.Created, After: lastRead}
			commands = append(commands, Command{
				Command: c, login: comment.Author, Account: comment.AuthorID, audit: len(st.Audit) - 1,
				written: written, unseen: d.plannedAfter(written), seen: st.Ledger.SeenBy(written.Predates),
			})
			if c.Verb == remote.VerbPlan || c.Verb == remote.VerbApply {
				st.Accepted = append(st.Accepted, comment.ID)
			}
			if hasFurther {
				st.queueReply("**Further commands ignored:** only a comment's first line is a command. Write one comment for each.")
			}
		}
	}
	return commands
}

// plannedAfter returns the stacks whose plans the author of a new comment cannot have seen.
func (d Dispatcher) plannedAfter(written remote.CommentTime) (keys []string) {
	st := d.state
	if st.Rollout == nil {
		return nil
	}
	for _, m := range st.Rollout.Members {
		if m.HasPlan() && (written.Predates(m.PlanRead) || slices.Contains(st.newPlans, m.Key)) {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// predatesPlans reports whether the comment is older than the plan of one of the stacks.
func (c Command) predatesPlans(keys []string) bool {
	return slices.ContainsFunc(c.unseen, func(key string) bool { return slices.Contains(keys, key) })
}

// replyToEdit replies once that edited comments are not run as commands, because other users can edit them.
func (d Dispatcher) replyToEdit(id int64) {
	st := d.state
	if len(st.Edited) < editRepliesMax && !slices.Contains(st.Edited, id) {
		st.Edited = append(st.Edited, id)
		st.queueReply("**Edit ignored:** an edited comment is never a command. Write a new one.")
	}
}

// AnswerReviews replies once to each review that starts with a command. It does not run them: a review
// may have been drafted before the plans, and the forges do not say whether another user has edited it.
func (d Dispatcher) AnswerReviews(reviews []forge.Review) {
	st := d.state
	for _, review := range reviews {
		c, ok := remote.ParseCommand(review.Body)
		if !ok || c.Err != nil {
			continue
		}
		old := st.Now.Sub(review.Submitted) > commandAgeMax
		answered := slices.Contains(st.Reviewed, review.ID)
		if old || answered || len(st.Reviewed) >= editRepliesMax {
			continue
		}
		st.Reviewed = append(st.Reviewed, review.ID)
		st.queueReply("**Command ignored:** " + report.Code(review.Author) + " wrote it in a review. Write it as a comment on the pull request. The review itself counts.")
	}
}

// replyToAtlantis points to Assize's commands only once, because Atlantis may still be running too.
func (d Dispatcher) replyToAtlantis(body string) {
	st := d.state
	words := strings.Fields(strings.ToLower(body))
	verbs := []string{"plan", "apply", "unlock", "import", "state", "help"}
	isCommand := len(words) >= 2 && words[0] == "atlantis" && slices.Contains(verbs, words[1])
	if !isCommand || st.Repository.PlanOnly || st.AtlantisAnswered {
		return
	}
	st.AtlantisAnswered = true
	st.queueReply("**Command ignored:** it is addressed to Atlantis. To address Assize, start the comment with " + report.Code("assize "+words[1]) + ".")
}

// admitCommand checks the permission first, so that strangers cannot use up the rate limit.
func (d Dispatcher) admitCommand(users People, c forge.Comment) bool {
	st := d.state
	switch {
	case users.CanPush(c.Author):
		st.Recent = append(slices.DeleteFunc(st.Recent, func(t time.Time) bool { return c.Created.Sub(t) >= time.Minute }), c.Created)
		if len(st.Recent) == commandsPerMinute+1 {
			st.queueReply("**Command refused:** a pull request accepts 10 commands a minute. Further ones are ignored until it has had fewer.")
		}
		return len(st.Recent) <= commandsPerMinute
	case users.Err() != nil:
		st.queueReply("**Command refused:** the forge did not confirm your permissions. Comment again later.")
	case len(st.Denied) < deniedRepliesMax:
		st.Denied = append(st.Denied, c.Author)
		st.queueReply("**Command refused:** " + report.Code(c.Author) + " has no write access to this repository.")
	}
	return false
}
