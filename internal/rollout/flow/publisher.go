package flow

import (
	"slices"
	"time"
)

const repliesMax = 20 // the most unsent replies that are stored for one pull request or branch

// Publisher is the part of a [Record] that remembers what the forge already shows, so that a pass writes only the changes.
type Publisher struct {
	Replies []string `json:"replies,omitempty"` // the replies that have not been sent yet

	Comment  int64     `json:"comment,omitempty"`  // the ID of the sticky comment, or 0 before it is created
	Body     string    `json:"body,omitempty"`     // the digest of the sticky comment's text
	At       time.Time `json:"at,omitzero"`        // when the sticky comment was last written
	Headline string    `json:"headline,omitempty"` // the rollout ID and the verdict that the sticky comment shows
	Since    time.Time `json:"since,omitzero"`     // when the sticky comment first showed Headline
	Delayed  time.Time `json:"delayed,omitzero"`   // when an edit that only reports work in progress was first put off

	Known gist `json:"known,omitzero"`  // what a user knows who reads only new comments
	Asked bool `json:"asked,omitempty"` // a command has asked for new plans, whose result is its answer
	// First is the digest of the sticky comment's first text, if Known describes that text.
	First string `json:"first,omitempty"`

	urgent bool // this pass writes the sticky comment even while plans are running; not stored

	Checks  map[string]string `json:"checks,omitempty"` // by check name, the digest of the check as last written
	Issues  map[string]issue  `json:"issues,omitempty"` // the open drift issues, by stack key
	Repairs *repairs          `json:"repairs,omitempty"`

	Commit string   `json:"commit,omitempty"`
	Stacks []string `json:"stacks,omitempty"` // the keys of the stacks that have failed on Commit, and so have a check of their own

	// Pull requests with the same head commit share its checks. These fields record what the other pull requests have been told.
	Announced     string `json:"announced,omitempty"` // the [State.ResultsDigest] that was last announced
	AnnouncedHead string `json:"announced_head,omitempty"`
	Reset         string `json:"reset,omitempty"` // a commit whose checks were made pending; cleared once the commit's other pull requests have been told
}

// queueReply stores a reply until the caller sends it. It drops a duplicate, and any reply beyond repliesMax that is
// not a notification.
func (pub *Publisher) queueReply(text string) {
	hasRoom := len(pub.Replies) < repliesMax || IsNotification(text)
	if hasRoom && !slices.Contains(pub.Replies, text) {
		pub.Replies = append(pub.Replies, text)
	}
}

// ObserveReplySent removes the oldest unsent reply.
func (pub *Publisher) ObserveReplySent() { pub.Replies = pub.Replies[1:] }

// takeReplies removes and returns all unsent replies.
func (pub *Publisher) takeReplies() []string {
	replies := pub.Replies
	pub.Replies = nil
	return replies
}

// SetCommentID records which comment on the pull request is the sticky comment. 0 means that it must be created.
func (pub *Publisher) SetCommentID(id int64) { pub.Comment = id }

// forgetComment makes the pass write the sticky comment again, even if its text is unchanged.
func (pub *Publisher) forgetComment() { pub.Body = "" }

// showAtOnce makes the pass show the finished plans without waiting for the others, because a user wants to apply them.
func (pub *Publisher) showAtOnce() { pub.urgent = true }

// forgetChecks forgets which checks were published, so that every check is written to the forge again, even if it is
// unchanged.
func (pub *Publisher) forgetChecks() { pub.Checks = nil }
