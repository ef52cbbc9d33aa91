package flow

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/approval"
)

// This file tracks the issues on which a team plans, approves and applies a branch (docs/reference/default-branch.md#issues).

const (
	idleIssuesPerPoll = 5  // the most drift issues without plans whose comments one poll reads
	closedIssuesMax   = 10 // the most closed issues that still answer commands
)

// Issues is the part of a branch's [Record] that holds the issues which take commands for the branch's rollout.
type Issues struct {
	All     []*branchIssue `json:"all,omitempty"`
	Polled  time.Time      `json:"polled,omitzero"`   // when the comments were last polled
	Settled string         `json:"settled,omitempty"` // the [digestSettled] of the rollout that the issues were last compared with
}

// A branchIssue is either the branch's own issue, which reports its unapplied changes, or the drift issue of one of its stacks.
type branchIssue struct {
	Number int    `json:"number,omitempty"` // 0 until the forge has the issue
	Drift  string `json:"drift,omitempty"`  // the key of a drift issue's stack; the drift check owns that issue's description
	Closed bool   `json:"closed,omitempty"`

	Inbox  Inbox           `json:"inbox,omitzero"`
	Read   time.Time       `json:"read,omitzero"`   // when the comments were last read
	Ledger approval.Ledger `json:"ledger,omitzero"` // the plans that the issue has shown, and their approvals

	Keys    []string          `json:"keys,omitempty"`    // the stacks that the issue's commands act on; none for a drift issue until a comment asks for a plan
	Results map[string]string `json:"results,omitempty"` // by stack key, a digest of the result that the issue has last reported
	Body    string            `json:"body,omitempty"`    // the digest of the description as last queued
	Asked   bool              `json:"asked,omitempty"`   // a command has asked for plans, and has had no answer

	// These fields hold what the forge has yet to get, in this order.
	Replies     []string    `json:"replies,omitempty"`
	Post        *issuePost  `json:"post,omitempty"`
	Description *issueDraft `json:"description,omitempty"`

	review issueReview // as counted in this pass
}

// An issuePost is a comment with plans. View says which plans those are.
type issuePost struct {
	Text string        `json:"text"`
	View approval.View `json:"view"`
}

type issueDraft struct {
	Title string `json:"title"`
	Body  string `json:"body"`
}

func (is *Issues) find(number int) *branchIssue {
	i := slices.IndexFunc(is.All, func(x *branchIssue) bool { return x.Number == number })
	if i < 0 || number == 0 {
		return nil
	}
	return is.All[i]
}

// own returns the branch's open issue about unapplied changes, or nil.
func (is *Issues) own() *branchIssue {
	if i := slices.IndexFunc(is.All, func(x *branchIssue) bool { return x.Drift == "" && !x.Closed }); i >= 0 {
		return is.All[i]
	}
	return nil
}

func (is *Issues) addOwn() *branchIssue {
	x := &branchIssue{}
	is.All = append(is.All, x)
	return x
}

// listActive returns the open issues that have stacks in the branch's rollout.
func (is *Issues) listActive() []*branchIssue {
	return slices.DeleteFunc(slices.Clone(is.All), func(x *branchIssue) bool { return !x.isActive() })
}

func (x *branchIssue) isActive() bool { return !x.Closed && (x.Drift == "" || len(x.Keys) > 0) }

// isRepairing reports whether a comment on a stack's drift issue has asked for its plan.
func (is *Issues) isRepairing(key string) bool {
	return slices.ContainsFunc(is.All, func(x *branchIssue) bool { return x.Drift == key && x.isActive() })
}

// ObserveDriftIssues takes over the open issues from the record of the branch's drift check.
func (is *Issues) ObserveDriftIssues(check *Record) {
	open := check.Published.Issues
	for _, x := range is.All {
		if x.Drift != "" && open[x.Drift].Number != x.Number {
			x.Closed = true
		}
	}
	for _, key := range sortedKeys(open) {
		if number := open[key].Number; key != wholeCheck && is.find(number) == nil {
			is.All = append(is.All, &branchIssue{Number: number, Drift: key})
			is.Polled = time.Time{} // the webhook of an early comment has found no branch that knows the issue
		}
	}

	isDone := func(x *branchIssue) bool { return x.Closed && !x.hasWrites() }
	surplus := len(slices.DeleteFunc(slices.Clone(is.All), func(x *branchIssue) bool { return !isDone(x) })) - closedIssuesMax
	is.All = slices.DeleteFunc(is.All, func(x *branchIssue) bool {
		drop := isDone(x) && surplus > 0
		if drop {
			surplus--
		}
		return drop
	})
}

// ObserveDeleted stops reading an issue that the forge no longer has. If stacks are still pending, the branch opens another.
func (is *Issues) ObserveDeleted(number int) {
	x := is.find(number)
	*x = branchIssue{Number: number, Drift: x.Drift, Closed: true}
	is.Settled = ""
}

// SelectIssuesToRead returns the numbers of the issues whose comments the pass must read: those that a webhook has
// named, and at each poll the open ones. It schedules the next poll.
func (st *State) SelectIssuesToRead() (numbers []int) {
	if st.Repository.PlanOnly {
		return nil
	}
	for _, c := range st.Commands {
		if c.Issue != 0 && st.Issues.find(c.Issue) != nil {
			numbers = append(numbers, c.Issue)
		}
	}
	numbers = append(numbers, st.Issues.poll(st.Facts)...)
	slices.Sort(numbers)
	return slices.Compact(numbers)
}

// poll returns the issues with plans, and the other drift issues in turn, unless the last poll was too recent.
func (is *Issues) poll(f Facts) (numbers []int) {
	if f.Now.Sub(is.Polled) < f.Poll {
		return nil
	}
	open := slices.DeleteFunc(slices.Clone(is.All), func(x *branchIssue) bool { return x.Closed || x.Number == 0 })
	slices.SortStableFunc(open, func(a, b *branchIssue) int { return a.Read.Compare(b.Read) })
	idle := 0
	for _, x := range open {
		if !x.isActive() {
			idle++
		}
		if x.isActive() || idle <= idleIssuesPerPoll {
			numbers = append(numbers, x.Number)
		}
	}
	if len(numbers) > 0 {
		is.Polled = f.Now
	}
	return numbers
}

// ScheduleIssues schedules the pass that the issues need next. Call it at the end of a branch's pass.
func (st *State) ScheduleIssues() {
	switch {
	case st.Repository.PlanOnly:
	case st.hasUnsettledIssues():
		st.ScheduleAfter(time.Second)
	case slices.ContainsFunc(st.Issues.All, func(x *branchIssue) bool { return !x.Closed }):
		st.ScheduleAfter(cmp.Or(max(0, st.Poll-st.Now.Sub(st.Issues.Polled)), st.Poll))
	}
}

// spend marks changes of a stack as applied, so that no approval on an issue covers them a second time.
func (is *Issues) spend(key string, used approval.Spent) {
	for _, x := range is.listActive() {
		x.Ledger.Spend(key, used)
	}
}

// voidAll voids the approvals after a restore from a backup, and has the plans shown again.
func (is *Issues) voidAll() {
	for _, x := range is.listActive() {
		x.Ledger.VoidAll()
		x.Post = nil
		x.Body = ""
	}
}

// queueReplies stores replies until the caller sends them. It drops those beyond repliesMax that are not notifications.
func (x *branchIssue) queueReplies(texts ...string) {
	for _, text := range texts {
		if len(x.Replies) < repliesMax || IsNotification(text) {
			x.Replies = append(x.Replies, text)
		}
	}
}

// reportApply sends a notification about an apply to the issues that have one of its stacks.
func (is *Issues) reportApply(selected []string, text string) {
	for _, x := range is.listActive() {
		if x.Number != 0 && x.hasAny(selected) {
			x.queueReplies(text)
		}
	}
}

func (x *branchIssue) hasAny(keys []string) bool {
	return overlaps(x.Keys, keys)
}

func (x *branchIssue) hasWrites() bool {
	return len(x.Replies) > 0 || x.Post != nil || x.Description != nil
}

// An IssueWrite is one request that brings an issue up to date. It is a comment, or else the issue itself.
type IssueWrite struct {
	forge.Issue
	Comment string

	of *branchIssue
}

// NextWrite returns the next request that the issues need, if there is one. The caller must report its result to
// [Issues.ObserveWrite].
func (is *Issues) NextWrite() (_ IssueWrite, found bool) {
	for _, x := range is.All {
		w := IssueWrite{Issue: forge.Issue{Number: x.Number, Closed: x.Closed}, of: x}
		switch {
		case x.Number != 0 && len(x.Replies) > 0:
			w.Comment = x.Replies[0]
		case x.Number != 0 && x.Post != nil:
			w.Comment = x.Post.Text
		case x.Description != nil:
			w.Title = x.Description.Title
			w.Body = x.Description.Body
		default:
			continue
		}
		return w, true
	}
	return IssueWrite{}, false
}

// ObserveWrite notes that the forge has accepted a request, or that the caller has given it up. w.Number must be that
// of an issue that the request has created.
func (is *Issues) ObserveWrite(w IssueWrite, written bool, now time.Time) {
	x := w.of
	switch {
	case w.Comment == "" && x.Number == 0 && !written:
		is.All = slices.DeleteFunc(is.All, func(other *branchIssue) bool { return other == x })
	case w.Comment == "" && x.Number == 0: // a new issue's description shows the plans, so they need no comment
		x.Number = w.Number
		x.Description = nil
		x.observePost(true, now)
	case w.Comment == "":
		x.Description = nil
	case len(x.Replies) > 0:
		x.Replies = x.Replies[1:]
	default:
		x.observePost(written, now)
	}
}

func (x *branchIssue) observePost(written bool, now time.Time) {
	if x.Post != nil && written {
		v := x.Post.View
		v.Since = now
		x.Ledger.Show(v, approval.Progress{})
	}
	x.Post = nil
}

func sortedKeys[T any](all map[string]T) []string { return slices.Sorted(maps.Keys(all)) }
