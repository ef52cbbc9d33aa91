package flow

import (
	"slices"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/approval"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

const (
	commandsPerMinute = 10
	commandAgeMax     = 24 * time.Hour
	deniedRepliesMax  = 10 // the most replies about missing write access on one pull request
	editRepliesMax    = 10 // the most replies about edited comments on one pull request, and likewise about commands in reviews and for Atlantis
	requestedMax      = 100
)

// Inbox is the part of a [Record] that remembers which comments and reviews have been read or answered, so that none is answered twice.
type Inbox struct {
	LastComment     int64       `json:"last_comment,omitempty"`     // the ID of the newest comment that has been read
	Edited          []int64     `json:"edited,omitempty"`           // the IDs of the edited comments that have got the reply that edits are ignored
	Reviewed        []int64     `json:"reviewed,omitempty"`         // the IDs of the reviews that have got the reply that commands in reviews are ignored
	Recent          []time.Time `json:"recent,omitempty"`           // the times of recent commands, for the rate limit
	Limited         time.Time   `json:"limited,omitzero"`           // when the last command was written that got the reply about the limit
	Denied          []string    `json:"denied,omitempty"`           // one login for each reply that has told a commenter that they lack write access
	AtlantisReplies int         `json:"atlantis_replies,omitempty"` // the number of replies to commands for Atlantis

	// Undecided means that the pass has read an apply command which it has not answered yet. A pass may save its record in between.
	Undecided bool `json:"undecided,omitempty"`
}

// ObserveDecided notes that the pass has answered or forwarded its apply commands.
func (in *Inbox) ObserveDecided() { in.Undecided = false }

// noteUndecided records whether there is an apply among the commands. It first answers one that an interrupted pass has left.
func (in *Inbox) noteUndecided(out outbox, commands []Command) {
	if in.Undecided {
		out.queueReply("**Apply refused:** the server was interrupted, so the gate was not evaluated. Comment again.")
	}
	in.Undecided = slices.ContainsFunc(commands, func(c Command) bool { return c.Verb == hosted.VerbApply })
}

// markRead notes that a comment has been read, and reports whether the comment is new.
func (in *Inbox) markRead(id int64) (isNew bool) {
	isNew = id > in.LastComment
	in.LastComment = max(in.LastComment, id)
	return isNew
}

// A Command is a request from a comment or from the API, whose author is allowed to give commands.
type Command struct {
	hosted.Command
	Account int64    // the forge's ID of the comment's author
	Aliased []string // set by the caller: the keys of the stacks whose alias on the default branch is Project.Name

	login   string // the comment's author; "" for a command that is not a comment
	audit   int    // for a command from a comment, the index of its entry in Effects.Audit
	written hosted.CommentTime
	unseen  []string // the keys of the stacks whose plans are newer than the comment, so that its author cannot have seen them
	seen    approval.View
	resumed *waitingApply // set if the command is an apply that has been waiting since an earlier pass
}

// ReadCommands consumes the queued commands and the pull request's new comments, and returns the
// commands whose authors may give them. lastRead is when the previous pass read the pull request.
func (st *State) ReadCommands(comments []forge.Comment, users People, lastRead time.Time) (commands []Command) {
	for _, c := range st.Commands {
		if c.Verb != VerbRewrite && (c.RerunBy == "" || st.authorise(&st.Inbox, users, c, forge.Comment{Author: c.RerunBy, Created: st.Now})) {
			commands = append(commands, Command{Command: c})
		}
	}
	st.Consumed = len(st.Commands)
	st.observeSticky(comments)
	commands = append(commands, st.readComments(&st.Inbox, st.Ledger, comments, users, lastRead)...)
	st.Inbox.noteUndecided(st, commands)
	return commands
}

// authorise reports whether a comment's author may give a command, and audits the command.
func (st *State) authorise(in *Inbox, users People, c hosted.Command, from forge.Comment) bool {
	accepted := in.admitCommand(st, users, from)
	st.Audit = append(st.Audit, hosted.AuditedCommand{Command: c, Login: from.Author, Accepted: accepted})
	return accepted
}

// readComments returns the permitted commands among the new comments of a pull request or an issue. ledger says which
// plans have been shown there.
func (st *State) readComments(in *Inbox, ledger *approval.Ledger, comments []forge.Comment, users People, lastRead time.Time) (commands []Command) {
	for _, comment := range comments {
		isNew := in.markRead(comment.ID)
		if !isNew && !comment.Edited {
			continue
		}
		c, ok := hosted.ParseCommand(comment.Body)
		old := st.Now.Sub(comment.Created) > commandAgeMax
		hasFurther := ok && hosted.HasLaterCommand(comment.Body)
		deservesReply := isNew && !old && !comment.Own
		if !ok && deservesReply {
			c, ok = hosted.ParseMistyped(comment.Body)
		}
		switch {
		case !ok && isNew && !old:
			in.replyToAtlantis(st, st.Repository, comment.Body)
		case !ok || (old && !isNew):
		case isNew && st.predatesResume(comment.Created):
			st.queueReply(restoredCommandReply)
		case old:
			st.queueReply("**Command ignored:** the server first read it after more than 24 hours. Comment again if you still want it.")
		case comment.Edited || comment.Touched:
			in.replyToEdit(st, comment.ID)
		case st.authorise(in, users, c, comment):
			written := hosted.CommentTime{Created: comment.Created, After: lastRead}
			commands = append(commands, Command{
				Command: c, login: comment.Author, Account: comment.AuthorID, audit: len(st.Audit) - 1,
				written: written, unseen: st.listUnseen(written), seen: ledger.SeenBy(written.Predates),
			})
			if c.Verb == hosted.VerbPlan || c.Verb == hosted.VerbApply {
				st.Accepted = append(st.Accepted, comment.ID)
			}
			if hasFurther {
				st.queueReply("**Further commands ignored:** only a comment's first line is a command. Write one comment for each.")
			}
		}
	}
	return commands
}

// showingGrace is how long before Assize's comment shows finished plans a command may refer to them. A script that
// waits for the plans through the API is that much ahead of the comment. A plan that destroys anything has no such grace.
const showingGrace = 3 * time.Second

// listUnseen returns the stacks whose plans the author of a new comment cannot have seen, because they were not
// finished, or because the pull request did not show them yet.
func (st *State) listUnseen(written hosted.CommentTime) []string {
	keys := st.plannedAfter(written)
	if st.Rollout == nil || st.Kind != v1.RolloutPullRequest {
		return keys
	}
	for _, m := range st.Rollout.Members {
		grace := showingGrace
		if m.PlansDestroy() {
			grace = 0
		}
		shown := st.Ledger.SeenBy(func(since time.Time) bool { return written.Predates(since.Add(-grace)) })
		run := shown.Runs[m.Key]
		isCovered := run == m.Run || (m.Within[run] && m.Difference == "")
		if m.HasPlan() && needsCover(m) && !isCovered {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// plannedAfter returns the stacks whose plans were not finished when a new comment was written.
func (st *State) plannedAfter(written hosted.CommentTime) (keys []string) {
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

// replyToEdit replies, once for each comment, that an edited comment is not run as a
// command. The reason is that users other than the author can edit a comment.
func (in *Inbox) replyToEdit(out outbox, id int64) {
	if len(in.Edited) < editRepliesMax && !slices.Contains(in.Edited, id) {
		in.Edited = append(in.Edited, id)
		out.queueReply("**Edit ignored:** an edited comment is never a command. Write a new one.")
	}
}

// AnswerReviews replies once to each review whose text starts with a command, saying that the command is ignored. A review
// may have been drafted before the plans were ready, and the forges do not say whether another user has edited it.
func (st *State) AnswerReviews(reviews []forge.Review) {
	for _, review := range reviews {
		c, ok := hosted.ParseCommand(review.Body)
		if !ok || c.Err != nil {
			continue
		}
		if st.Now.Sub(review.Submitted) <= commandAgeMax {
			st.Inbox.replyToReview(st, review)
		}
	}
}

func (in *Inbox) replyToReview(out outbox, review forge.Review) {
	if len(in.Reviewed) < editRepliesMax && !slices.Contains(in.Reviewed, review.ID) {
		in.Reviewed = append(in.Reviewed, review.ID)
		out.queueReply("**Command ignored:** " + report.Code(review.Author) + " wrote it in a review. Write it as a comment on the pull request. The review itself counts.")
	}
}

// replyToAtlantis answers a comment such as "atlantis plan" with the matching Assize command.
// It stays silent during a trial, in which Atlantis itself answers.
func (in *Inbox) replyToAtlantis(out outbox, repository forge.Repository, body string) {
	words := strings.Fields(strings.ToLower(body))
	verbs := []string{"plan", "apply", "cancel", "unlock", "import", "state", "help"}
	isCommand := len(words) >= 2 && words[0] == "atlantis" && slices.Contains(verbs, words[1])
	if !isCommand || repository.PlanOnly || in.AtlantisReplies >= editRepliesMax {
		return
	}
	in.AtlantisReplies++
	out.queueReply("**Command ignored:** it is addressed to Atlantis. To address Assize, start the comment with " + report.Code("assize "+words[1]) + ".")
}

// admitCommand reports whether a comment's author has write access and is within the rate limit
// for commands. It checks the access first, so that strangers cannot use up the rate limit.
func (in *Inbox) admitCommand(out outbox, users People, c forge.Comment) bool {
	switch {
	case users.CanPush(c.Author):
		return in.countCommand(out, c.Created)
	case users.Err() != nil:
		out.queueReply("**Command refused:** the forge did not confirm your permissions. Comment again later.")
	case len(in.Denied) < deniedRepliesMax:
		in.Denied = append(in.Denied, c.Author)
		out.queueReply("**Command refused:** " + report.Code(c.Author) + " has no write access to this repository.")
	}
	return false
}

// countCommand reports whether a command is within the rate limit. An ignored one does not count, or a user who
// repeats it would never get an answer.
func (in *Inbox) countCommand(out outbox, written time.Time) bool {
	isOld := func(t time.Time) bool { return written.Sub(t) >= time.Minute }
	if in.Recent = slices.DeleteFunc(in.Recent, isOld); len(in.Recent) < commandsPerMinute {
		in.Recent = append(in.Recent, written)
		return true
	}
	if isOld(in.Limited) {
		in.Limited = written
		out.queueReply("**Command refused:** a pull request accepts 10 commands a minute. Further ones are ignored until it has had fewer.")
	}
	return false
}
